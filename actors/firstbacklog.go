package actors

import (
	"time"

	"github.com/weirstream/weir/checkpoint"
)

// This file tells the coordinator while a reader works off the input that existed when its job started without state: see
// checkpoint.Behind. Later backlogs do not count. After a restore, other tables of the job may be up to date, and must stay so.

const (
	// behindRequest and caughtUpRequest mark a requestSplits as those reports. A master of an earlier release ignores them.
	behindRequest, caughtUpRequest = -7, -8
	// catchUpEvery is how often a reader that has reported a backlog looks for its end.
	catchUpEvery = 50 * time.Millisecond
	// firstInputWithin is how soon after its start, in milliseconds, a reader must find input for that to be its first backlog.
	firstInputWithin = 30_000
)

// backlogPhase is how far a reader is with its first backlog.
type backlogPhase uint8

const (
	backlogUnseen backlogPhase = iota
	backlogReported
	backlogOver
)

// reportBacklog is called at each barrier of a source.
func (s *subtask) reportBacklog() {
	switch {
	case s.backlog == backlogOver || s.deploy.Checkpoint != 0:
		return
	case s.runner.Source().Read() == 0:
		if int64(s.env.Clock.Now())-s.stats.started.Load() > firstInputWithin {
			s.backlog = backlogOver
		}
		return
	case s.backlog == backlogUnseen && !s.pacing.polling:
		s.backlog = backlogOver
		return
	case s.backlog == backlogUnseen:
		s.backlog = backlogReported
		s.later(catchUpEvery, s.awaitCatchUp)
	}
	s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix, Attempt: s.attempt(), Request: behindRequest})
}

func (s *subtask) awaitCatchUp() {
	if s.pacing.isBehind(s.env.Clock.Nanos()) {
		s.later(catchUpEvery, s.awaitCatchUp)
		return
	}
	s.backlog = backlogOver
	s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix, Attempt: s.attempt(), Request: caughtUpRequest})
}

// noteBacklog passes a report on to the coordinator.
func (j *job) noteBacklog(m requestSplits) {
	switch {
	case j.coord == nil || j.coord.State() != checkpoint.Running || j.attempts[m.Subtask] != m.Attempt:
	case m.Request == behindRequest:
		j.post(checkpoint.Behind{Subtask: m.Subtask})
	default:
		j.post(checkpoint.CaughtUp{Subtask: m.Subtask})
	}
}
