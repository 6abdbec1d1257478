package checkpoint

import "github.com/weirstream/weir/flow"

// Worked says that a subtask may have changed since the last barrier. Only Config.IdleInterval depends on it, so one that is
// lost delays a checkpoint, and one too many costs a checkpoint.
type Worked struct{}

func (Worked) event() {}

// Idles reports whether a job without work takes fewer checkpoints.
func (c Config) Idles() bool { return c.Interval > 0 && c.IdleInterval > c.Interval }

// idleDelay is by how much the next periodic checkpoint is postponed, because the last one has all that the job has done.
func (c *Coordinator) idleDelay() flow.Time {
	if !c.cfg.Idles() || c.idleSince == 0 || c.idleSince != c.restore {
		return 0
	}
	return c.cfg.IdleInterval - c.cfg.Interval
}
