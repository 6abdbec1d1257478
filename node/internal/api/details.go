package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/internal/observe"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// details adds what Jobs leaves out: the graph with what its subtasks measure, failures, times and configuration. A job
// whose graph this binary does not make any more has no vertices.
func (a *jobs) details(j metadata.Job, w *web.Job) {
	graph, err := a.dispatcher.GraphOf(j)
	if err != nil {
		a.Log.Debug("a job is shown without its graph", "job", j.ID, "error", err)
	}
	w.Config = a.jobConfig(j)
	a.measurements(j, graph, w)
}

// measurements is the part of details that changes while a job runs. graph may be nil.
func (a *jobs) measurements(j metadata.Job, graph *jobgraph.JobGraph, w *web.Job) {
	a.states(j, w)
	w.Delivery = deliveryOf(a.env, j.ID, w.State, a.Clock.Now())
	if graph != nil {
		a.vertices(j, graph, w)
		w.Progress, w.Latency = a.progress(j.ID, w.State), a.latency(j.ID, graph)
	}
	w.Failures = withFallback(a.failures(j.ID, graph), w.Fallback)
}

// withFallback adds a fallback that this leader has not seen, or has forgotten, to the failures of a job.
func withFallback(all []web.Failure, f *web.Fallback) []web.Failure {
	if f == nil {
		return all
	}
	cause, rest, _ := strings.Cut(f.Cause, "\n")
	if slices.ContainsFunc(all, func(seen web.Failure) bool { return seen.Cause == cause }) {
		return all
	}
	return append(all, web.Failure{Time: f.Time, Cause: cause, Stack: rest})
}

// states says when the job came into its states. What earlier leaders saw of it is known from its record only.
func (a *jobs) states(j metadata.Job, w *web.Job) {
	w.Entered = map[web.JobState]flow.Time{web.JobState(scheduler.Created.String()): j.Submitted}
	w.Changed = max(j.Submitted, j.Ended)
	if j.Ended != 0 {
		w.Entered[w.State] = j.Ended
	}
	since, entered, ok := a.events.States(j.ID)
	if !ok {
		return
	}
	w.Changed = max(since, j.Ended)
	for s, at := range entered {
		if s != scheduler.Created {
			w.Entered[web.JobState(s.String())] = at
		}
	}
}

func (a *jobs) jobConfig(j metadata.Job) web.JobConfig {
	c := web.JobConfig{Program: j.Name, FromSavepoint: j.Restore, Executable: j.Program, Params: map[string]string{}}
	args, _ := a.meta.ArgsOf(j) // the key of a job that has ended may be gone
	for _, arg := range args {
		k, v, _ := strings.Cut(arg, "=")
		c.Params[k] = secret.HideBy(maskOf(j.ID), k, v)
	}
	var o leader.JobOptions
	if json.Unmarshal(j.Options, &o) == nil { // what cannot be read was refused when the job was submitted
		c.RestartStrategy, c.Settings, c.RescaledSingly = restartStrategy(o.Restart), o.Settings, len(o.Scaling.Operators) > 0
	}
	return c
}

// restartStrategy says it for people.
func restartStrategy(r scheduler.RestartConfig) string {
	ms := func(t flow.Time) string { return units.Span(time.Duration(t) * time.Millisecond) }
	switch r.Type {
	case scheduler.FixedDelay:
		return fmt.Sprintf("%s: %d restarts, each after %s", r.Type, r.Attempts, ms(r.Delay))
	case scheduler.FailureRate:
		return fmt.Sprintf("%s: up to %d failures in %s, restarts after %s", r.Type, r.MaxFailures, ms(r.Interval), ms(r.Delay))
	case scheduler.ExponentialDelay:
		return fmt.Sprintf("%s: restarts after %s to %s, times %g each", r.Type, ms(r.InitialBackoff), ms(r.MaxBackoff), r.BackoffMultiplier)
	}
	return string(r.Type)
}

// vertices shows the graph, and each subtask as it was last read.
func (a *jobs) vertices(j metadata.Job, g *jobgraph.JobGraph, w *web.Job) {
	readings := map[flow.SubtaskID]actors.Reading{}
	for _, r := range a.env.Stats.Read(j.ID) {
		readings[r.Subtask] = r
	}
	insights := a.env.Stats.Insights(j.ID)
	live := map[scheduler.TaskManagerID]bool{}
	for _, tm := range a.env.Jobs.TaskManagers() {
		live[tm.ID] = true
	}
	w.TablesRead, w.TablesWritten = g.Tables()
	titles, writes := g.Titles(), g.Writes()
	for _, v := range g.Vertices {
		wv := web.Vertex{
			ID: observe.VertexID(v.ID), Name: v.PlanName, Group: v.Group, Parallelism: v.Parallelism, MaxParallelism: v.MaxParallelism,
			Subtasks: make([]web.Subtask, v.Parallelism), Title: v.Name, Titles: titles[v.ID], Writes: writes[v.ID],
		}
		for i := range wv.Subtasks {
			r, read := readings[flow.SubtaskID{Vertex: v.ID, Index: i}]
			s := observe.SubtaskOf(i, r, read)
			s.State = subtaskState(w.State, r, read, live[r.Place.TaskManager])
			in := insights[flow.SubtaskID{Vertex: v.ID, Index: i}]
			s.Written, s.WrittenPerSecond, s.CostlyKeys = in.Written, in.WrittenPerSecond, costlyKeysOf(v, in)
			for _, x := range r.Waits {
				if x.Step < len(v.Steps) {
					s.Waits = append(s.Waits, web.StepWaits{Step: v.Steps[x.Step].PlanName, Kind: x.Kind, Next: x.Next, Count: x.Count})
				}
			}
			if s.State == "CREATED" || s.State == "SCHEDULED" {
				s.TaskManager, s.Host, s.PID = "", "", ""
			}
			countTask(&w.Tasks, s.State)
			wv.Subtasks[i] = s
		}
		wv.Operators = operatorsOf(g, v, wv.Subtasks, insights)
		w.Vertices = append(w.Vertices, wv)
	}
	for _, e := range g.Edges {
		if e.Feedback { // tools expect a graph without cycles
			continue
		}
		w.Edges = append(w.Edges, web.Edge{From: observe.VertexID(e.From), To: observe.VertexID(e.To), Ship: e.Strategy.String(), Input: e.Input})
	}
}

// subtaskState is Flink's word for what a subtask does: by the state of its job and its newest reading. live reports
// whether the TaskManager that it was read at still is.
func subtaskState(job web.JobState, r actors.Reading, read, live bool) web.SubtaskState {
	switch job {
	case "CREATED":
		return "CREATED"
	case "WAITING_FOR_SLOTS":
		return "SCHEDULED"
	case "FINISHED", "STOPPED":
		return "FINISHED"
	case "CANCELLED":
		return "CANCELED"
	case "FAILED":
		if r.Failed {
			return "FAILED"
		}
		return "CANCELED"
	case "CANCELLING", "FAILING":
		if !read || !live || r.Ended != 0 {
			return "CANCELED"
		}
		return "CANCELING"
	}
	switch {
	case !read, !live:
		return "SCHEDULED"
	case r.Phase == operators.Closed:
		return "FINISHED"
	case r.Failed:
		return "FAILED"
	case r.Ended != 0:
		return "CANCELED" // with its region
	case r.Phase == operators.Created:
		return "INITIALIZING"
	}
	return "RUNNING"
}

func countTask(c *web.TaskCounts, s web.SubtaskState) {
	n := map[web.SubtaskState]*int{
		"CREATED": &c.Created, "SCHEDULED": &c.Scheduled, "DEPLOYING": &c.Deploying, "INITIALIZING": &c.Initializing, "RUNNING": &c.Running,
		"FINISHED": &c.Finished, "CANCELING": &c.Canceling, "CANCELED": &c.Canceled, "FAILED": &c.Failed,
	}[s]
	*n++
}

// failures are those of the regions of a job, the newest first. graph may be nil.
func (a *jobs) failures(id flow.JobID, graph *jobgraph.JobGraph) []web.Failure {
	var all []web.Failure
	for _, e := range a.events.Failures(id) {
		cause, rest, _ := strings.Cut(e.Cause, "\n")
		f := web.Failure{
			Time: e.Time, Cause: cause, Stack: strings.TrimSpace(rest + "\n" + e.Stack), Region: e.Region, Attempt: int64(e.Attempt),
			TaskManager: observe.MemberOf(e.TaskManager),
		}
		if m, known := a.peers.Member(f.TaskManager); known { // of one that is gone nothing is known
			f.Host = m.Control
		}
		if sub, ok := observe.SubtaskNamed(e.Subtask); ok && graph != nil && observe.Within(graph, sub) {
			v := graph.Vertices[sub.Vertex]
			f.Task, f.TaskTitle = fmt.Sprintf("%s (%d/%d)", v.PlanName, sub.Index+1, v.Parallelism), actors.SubtaskTitle(graph, sub)
		}
		all = append(all, f)
	}
	return all
}
