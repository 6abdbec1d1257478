package checkpoint

import "github.com/weirstream/weir/flow"

// Retune takes the Interval, Timeout and MinPause of cfg, which must be valid. They also apply to the checkpoint that
// is under way or planned. A Tick must follow, so that the Coordinator asks to be woken at the new time.
func (c *Coordinator) Retune(cfg Config) {
	if c.nextAt != flow.MaxTime && cfg.Interval > 0 {
		c.nextAt = c.nextAt.Add(cfg.Interval - c.cfg.Interval)
	}
	if c.pauseUntil != flow.MinTime {
		c.pauseUntil = c.pauseUntil.Add(cfg.MinPause - c.cfg.MinPause)
	}
	c.cfg.Interval, c.cfg.Timeout, c.cfg.MinPause = cfg.Interval, cfg.Timeout, cfg.MinPause
}
