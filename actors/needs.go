package actors

import (
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// This file carries operators.ReaderNeeds to the job's master. As in alignment.go, requests are requestSplits whose UID names no
// source, so Protocol stays the same. They are repeated until they are met.

const (
	// awaitRequest asks whether the split named after needPrefix has ended. The master answers only if it has.
	awaitRequest = -2
	// checkpointRequest asks for a checkpoint. The master ignores it while it cannot start one.
	checkpointRequest = -3
	needPrefix        = "\x01"
	// needEvery is the pause between two rounds of requests. It grows by needPerRequest for each request of a round and each reader.
	needEvery      = 100 * time.Millisecond
	needPerRequest = time.Millisecond
)

// reportNeeds sends the reader's requests, unless the next round is planned already.
func (s *subtask) reportNeeds() {
	needs := s.runner.Source().Needs()
	if s.reporting || !needs.Any() {
		return
	}
	if needs.Checkpoint() {
		s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix, Attempt: s.attempt(), Request: checkpointRequest})
	}
	awaited := needs.Awaited()
	for _, split := range awaited {
		s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix + split, Attempt: s.attempt(), Request: awaitRequest})
	}
	s.reporting = true
	s.later(needEvery+needPerRequest*time.Duration(len(awaited)*s.graph.Vertices[s.id.Vertex].Parallelism), func() {
		s.reporting = false
		s.reportNeeds()
	})
}

// awaited takes the master's answer, and has all splits polled.
func (s *subtask) awaited(m assignSplits) {
	for _, split := range m.Splits {
		s.runner.Source().Needs().Ended(split.ID)
	}
	if w, ok := s.runner.Source().(interface{ Woken() }); ok {
		w.Woken()
	}
	s.pollAt = flow.MinTime
}

func (j *job) serveNeed(m requestSplits) {
	if attempt, deployed := j.attempts[m.Subtask]; !deployed || attempt != m.Attempt {
		return
	}
	if m.Request == checkpointRequest {
		if !j.awaitsPeriodicCheckpoint() {
			j.checkpointIfReady()
		}
		return
	}
	// A restored enumerator may have to find the awaited split again, so nothing is known before its first look.
	uid := j.graph.Vertices[m.Subtask.Vertex].Steps[0].UID
	s, id := j.sources[uid], strings.TrimPrefix(m.UID, needPrefix)
	if s == nil {
		return
	}
	// A batch job takes no checkpoint before its end, so it never learns that a split has ended, and its readers must not
	// wait.
	if j.graph.Batch || (s.looked || s.splits.Done()) && !s.splits.Unfinished(id) && j.splitDrained(awaitedSplit{uid, id}) {
		s.assign(assignSplits{Attempt: m.Attempt, Subtask: m.Subtask, Request: awaitRequest, Splits: []connectors.Split{{ID: id}}})
	}
}

// checkpointIfReady starts a checkpoint, if one can start now.
func (j *job) checkpointIfReady() {
	if j.coord != nil && j.coord.Ready(j.time.Now()) {
		j.post(checkpoint.Trigger{Kind: flow.Periodic})
	}
}

// awaitsPeriodicCheckpoint reports whether subtasks' requests for checkpoints are ignored until a periodic one has succeeded. They are
// repeated so often that they would use up the tolerated failures within a short outage of the store.
func (j *job) awaitsPeriodicCheckpoint() bool {
	return j.coord != nil && j.coord.Failing() && j.spec.Checkpointing.Interval > 0
}
