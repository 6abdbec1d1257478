package operators

import (
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/partialcommit"
)

// This file handles a commit that has succeeded only in part, which a committer reports with partialcommit.Error. The remaining
// committables stay pending. They are tried again after a pause, or together with those of the next completed checkpoint.

// postpone replaces the committables of the oldest pending commit by those that remain, and schedules the next attempt.
func (s *Sink) postpone(partial *partialcommit.Error) {
	if w, ok := s.writer.(connectors.CommitHearer); ok {
		w.Committed(s.pending[0].committables)
	}
	s.ctx.Counters.Delivery.noteError(partial)
	s.pending[0].committables, s.postponed, s.tries = partial.Rest, true, 0
	s.retryAt = s.ctx.Clock.Now().Add(flow.Time(max(1, partial.Pause.Milliseconds())))
	s.ctx.Task.WakeAt(s.retryAt)
	s.commit()
}

// joinCompleted appends the commits of completed checkpoints to the postponed one, and ends its pause if there are any.
func (s *Sink) joinCompleted() {
	for len(s.pending) > 1 && s.pending[1].id <= s.completed {
		rest, next := &s.pending[0], s.pending[1]
		rest.committables = slices.Concat(rest.committables, next.committables)
		rest.followed = append(rest.followed, next.followed[:min(len(next.followed), maxLinks-len(rest.followed))]...)
		s.pending, s.retryAt = slices.Delete(s.pending, 1, 2), flow.MaxTime
	}
}
