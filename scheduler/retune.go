package scheduler

// SetRestart replaces the restart strategy. A different strategy counts failures from now on.
func (j *Job) SetRestart(c RestartConfig) error {
	if c == j.cfg.Restart {
		return nil
	}
	strategy, err := c.Strategy(j.cfg.Rand)
	if err == nil {
		j.cfg.Restart, j.restart = c, strategy
	}
	return err
}
