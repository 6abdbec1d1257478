package autoscale

import (
	"errors"
	"fmt"
	"time"
)

// Config holds the settings job.autoscaler.*. Each comment begins with the rest of the key.
type Config struct {
	// Enabled is enabled. Apply is scaling.enabled: without it, decisions are only advice.
	Enabled, Apply bool
	// Stabilization is stabilization.interval: how long counters are ignored after the job has started or restarted.
	Stabilization time.Duration
	// Window is metrics.window: the time over which rates are averaged.
	Window time.Duration
	// Target is utilization.target: the share of time for which the busiest subtask of a vertex should be busy.
	Target float64
	// Min and Max are utilization.min and utilization.max: nothing changes while the utilization is between them. If 0,
	// they are Boundary (target.utilization.boundary) away from Target.
	Min, Max, Boundary float64
	// ScaleDownInterval is scale-down.interval: how long a vertex must be underused before it shrinks.
	ScaleDownInterval time.Duration
	// ScaleDownFactor and ScaleUpFactor are scale-down.max-factor and scale-up.max-factor: the largest change of one
	// decision, as a fraction of the current parallelism.
	ScaleDownFactor, ScaleUpFactor float64
	// MinParallelism and MaxParallelism are vertex.min-parallelism and vertex.max-parallelism.
	MinParallelism, MaxParallelism int
	// Exclude is vertex.exclude.ids. The owner of a Policy applies it: see Unit.Fixed.
	Exclude []string
	// CatchUp is catch-up.duration: the time in which a backlog should be worked off; 0 ignores backlogs.
	CatchUp time.Duration
	// RestartTime is restart.time: the pause of a rescale, whose backlog must be worked off too.
	RestartTime time.Duration
	// LagThreshold is backlog-processing.lag-threshold: while a source is this far behind, nothing scales down.
	LagThreshold time.Duration
	// DetectIneffective and Effectiveness are scaling.effectiveness.detection.enabled and .threshold: a vertex stops
	// growing if its last scale-up brought less than this fraction of the expected gain.
	DetectIneffective bool
	Effectiveness     float64
	// ScaleSinks is weir.autoscaler.scale-sinks: a vertex grows even if a sink takes most of its time.
	ScaleSinks bool
}

// DefaultConfig has Flink's defaults, except that a restart is short, ineffective scaling is detected, and see maxUtilization.
func DefaultConfig() Config {
	return Config{
		Apply: true, Stabilization: 5 * time.Minute, Window: 15 * time.Minute, Target: 0.7, Boundary: 0.3,
		ScaleDownInterval: time.Hour, ScaleDownFactor: 0.6, ScaleUpFactor: 100_000, MinParallelism: 1, MaxParallelism: 200,
		CatchUp: 30 * time.Minute, RestartTime: 10 * time.Second, LagThreshold: 5 * time.Minute, DetectIneffective: true, Effectiveness: 0.1,
	}
}

// maxUtilization bounds the derived upper boundary. A saturated subtask measures slightly less than 1, so 1 would never be exceeded.
const maxUtilization = 0.95

// Bounds are the utilizations between which nothing changes.
func (c *Config) Bounds() (low, high float64) {
	if low = c.Min; low == 0 {
		low = max(c.Target-c.Boundary, c.Target/4)
	}
	if high = c.Max; high == 0 {
		high = max(c.Target, min(c.Target+c.Boundary, maxUtilization))
	}
	return low, high
}

// Validate reports settings that contradict each other.
func (c *Config) Validate() error {
	var errs []error
	if low, high := c.Bounds(); c.Target <= 0 || low > c.Target || high < c.Target {
		errs = append(errs, fmt.Errorf("job.autoscaler.utilization.target is %g: it must be above 0, and between "+
			"job.autoscaler.utilization.min (%g) and job.autoscaler.utilization.max (%g)", c.Target, low, high))
	}
	if c.MinParallelism > c.MaxParallelism {
		errs = append(errs, fmt.Errorf("job.autoscaler.vertex.min-parallelism is %d: it must not be above "+
			"job.autoscaler.vertex.max-parallelism (%d)", c.MinParallelism, c.MaxParallelism))
	}
	return errors.Join(errs...)
}
