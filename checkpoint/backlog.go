package checkpoint

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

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
	if c.backlogAt == 0 || c.backlogAt != c.restore {
		return 0
	}
	return max(0, c.cfg.BacklogInterval-c.cfg.Interval)
}
