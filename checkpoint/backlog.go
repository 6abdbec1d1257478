package checkpoint

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// This file applies Config.BacklogInterval. A checkpoint of a job that fills its state writes much that soon changes again, and makes
// operators emit results that are outdated at once.
//
// A database says in the state of its split that it is reading a snapshot, and asks for a checkpoint at its end. Any other reader is
// judged by its subtask, which sends Behind and CaughtUp.

// Behind says that a reader of a job that has started without state is still working off its first backlog, at the barrier of the
// pending checkpoint. It holds until the next checkpoint begins, so a CaughtUp that is lost delays only that one.
type Behind struct{ Subtask flow.SubtaskID }

// CaughtUp withdraws a Behind.
type CaughtUp struct{ Subtask flow.SubtaskID }

func (Behind) event()   {}
func (CaughtUp) event() {}

// backlogGrowth multiplies the interval after each checkpoint with a reader that is Behind. A short backlog so delays little.
const backlogGrowth = 5

// firstBacklog has the readers that are Behind.
type firstBacklog struct {
	at       flow.CheckpointID
	readers  map[flow.SubtaskID]bool
	interval flow.Time // from that checkpoint to the next
}

func (c *Coordinator) onBehind(e Behind) {
	id, b := c.nextID-1, &c.behind
	if b.at != id {
		interval := min(backlogGrowth*max(b.interval, c.cfg.Interval), c.cfg.BacklogInterval)
		*b = firstBacklog{at: id, readers: map[flow.SubtaskID]bool{}, interval: interval}
	}
	b.readers[e.Subtask] = true
}

// noteBacklog looks for a source that reports a backlog in its part of a checkpoint.
func (c *Coordinator) noteBacklog(e Ack) {
	if c.cfg.BacklogInterval <= c.cfg.Interval {
		return
	}
	for _, reader := range e.Info.Readers {
		for _, split := range reader.Splits {
			if progress, _ := cdcprogress.Of(split.State); progress.Backlog {
				c.backlogAt = e.ID
			}
		}
	}
}

// backlogDelay is by how much the next periodic checkpoint is postponed, because a source had a backlog at the last completed one.
func (c *Coordinator) backlogDelay() flow.Time {
	switch {
	case c.backlogAt != 0 && c.backlogAt == c.restore:
		return max(0, c.cfg.BacklogInterval-c.cfg.Interval)
	case len(c.behind.readers) > 0 && c.behind.at == c.restore:
		return max(0, c.behind.interval-c.cfg.Interval)
	}
	return 0
}
