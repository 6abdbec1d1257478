package web

import "github.com/weirstream/weir/flow"

// This file says Weir's states and times in Flink's words.

// flinkJobState names the state that Flink's tools know for s.
func flinkJobState(s JobState) string {
	switch s {
	case "WAITING_FOR_SLOTS":
		return "CREATED"
	case "DEPLOYING", "DRAINING", "STOPPING", "COMMITTING":
		return "RUNNING"
	case "STOPPED": // as after Flink's stop with a savepoint
		return "FINISHED"
	case "CANCELLED":
		return "CANCELED"
	}
	return string(s)
}

// flinkJobStates are all, in the order of Flink.
var flinkJobStates = []string{"INITIALIZING", "CREATED", "RUNNING", "FAILING", "FAILED", "CANCELLING", "CANCELED", "FINISHED",
	"RESTARTING", "SUSPENDED", "RECONCILING"}

// subtaskStates are all, in the order of Flink.
var subtaskStates = []SubtaskState{"CREATED", "SCHEDULED", "DEPLOYING", "RUNNING", "FINISHED", "CANCELING", "CANCELED", "FAILED",
	"RECONCILING", "INITIALIZING"}

// countSubtasks counts them by state, all states named.
func countSubtasks(v *Vertex) map[SubtaskState]int {
	n := make(map[SubtaskState]int, len(subtaskStates))
	for _, s := range subtaskStates {
		n[s] = 0
	}
	for i := range v.Subtasks {
		n[v.Subtasks[i].State]++
	}
	return n
}

// vertexState sums up the states of a vertex' subtasks.
func vertexState(v *Vertex) SubtaskState {
	n := countSubtasks(v)
	for _, s := range subtaskStates {
		if len(v.Subtasks) > 0 && n[s] == len(v.Subtasks) {
			return s
		}
	}
	for _, s := range []SubtaskState{"FAILED", "CANCELING", "CANCELED", "INITIALIZING", "RUNNING", "FINISHED", "DEPLOYING", "SCHEDULED"} {
		switch {
		case n[s] == 0:
		case s == "FINISHED":
			return "RUNNING" // some have, some have not
		default:
			return s
		}
	}
	return "CREATED"
}

// flinkTime is -1 for what has not come.
func flinkTime(t flow.Time) int64 {
	if t == 0 {
		return -1
	}
	return int64(t)
}

// flinkDuration is from started to ended, or to now.
func flinkDuration(started, ended, now flow.Time) int64 {
	switch {
	case started == 0:
		return -1
	case ended == 0:
		return max(0, int64(now-started))
	}
	return max(0, int64(ended-started))
}

// vertexTimes are from the first subtask that started to the last that ended, 0 where one has not.
func vertexTimes(v *Vertex) (started, ended flow.Time) {
	open := len(v.Subtasks) == 0
	for i := range v.Subtasks {
		s := &v.Subtasks[i]
		if s.Started != 0 && (started == 0 || s.Started < started) {
			started = s.Started
		}
		ended = max(ended, s.Ended)
		open = open || s.Ended == 0
	}
	if open {
		ended = 0
	}
	return started, ended
}

// FlinkJobState is the state of a job as Flink calls it.
func FlinkJobState(s JobState) string { return flinkJobState(s) }
