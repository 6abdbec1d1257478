package settings

import (
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler/autoscale"
)

// Scaling holds the settings of rescaling and autoscaling.
type Scaling struct {
	Autoscaler autoscale.Config
	// Reactive is scheduler-mode. SlotsSettle is how long the number of slots must stay the same before a job adapts to it.
	Reactive    bool
	SlotsSettle time.Duration
	// Preload is actors.JobSpec.Preload.
	Preload int64
}

const (
	autoscalerPrefix = "job.autoscaler."
	modeKey          = "scheduler-mode"
	settleKey        = "jobmanager.adaptive-scheduler.executing.resource-stabilization-timeout"
	preloadKey       = "weir.rescale.preload-threshold"
	scaleSinksKey    = "weir.autoscaler.scale-sinks"

	// defaultSlotsSettle lets TaskManagers that were started together arrive together.
	defaultSlotsSettle = 10 * time.Second
	// maxScaleUpFactor is Flink's default, which means no limit.
	maxScaleUpFactor = 100_000
	// maxPreload, in bytes, is more state than a vertex has.
	maxPreload = 1 << 50
	// longestScaling allows a weekly cycle.
	longestScaling = 14 * day
)

func defaultScaling() Scaling {
	return Scaling{Autoscaler: autoscale.DefaultConfig(), SlotsSettle: defaultSlotsSettle, Preload: actors.DefaultPreload}
}

// IsScalingKey reports whether a key belongs to rescaling or autoscaling, which only jobs on a cluster have.
func IsScalingKey(key string) bool {
	return strings.HasPrefix(key, autoscalerPrefix) || key == modeKey || key == settleKey || key == preloadKey || key == scaleSinksKey
}

func (s *Settings) checkScaling() []error {
	errs := s.located(s.Scaling.Autoscaler.Validate())
	if s.Scaling.Reactive && s.Scaling.Autoscaler.Enabled {
		errs = append(errs, fmt.Errorf("%s is reactive (%s) and %senabled is true (%s): a job either uses all slots or follows its load; "+
			"turn one of them off", modeKey, s.source(modeKey), autoscalerPrefix, s.source(autoscalerPrefix+"enabled")))
	}
	return errs
}

// operatorList is a list of names, separated by semicolons as Flink's lists are.
func operatorList(f func(*Settings) *[]string) field {
	return field{
		kind: "list of names", allowed: "NAME[;NAME…]",
		set: func(s *Settings, v string) bool {
			*f(s) = nil
			for name := range strings.SplitSeq(v, ";") {
				if name = strings.TrimSpace(name); name != "" {
					*f(s) = append(*f(s), name)
				}
			}
			return true
		},
		show: func(s *Settings) string { return strings.Join(*f(s), ";") },
	}
}

func scalingRows() []row {
	type config = autoscale.Config
	flag := func(f func(*config) *bool) field {
		return boolean(func(s *Settings) *bool { return f(&s.Scaling.Autoscaler) })
	}
	share := func(most float64, f func(*config) *float64) field {
		return fraction(most, func(s *Settings) *float64 { return f(&s.Scaling.Autoscaler) })
	}
	span := func(least time.Duration, f func(*config) *time.Duration) field {
		return duration(least, longestScaling, func(s *Settings) *time.Duration { return f(&s.Scaling.Autoscaler) })
	}
	subtasks := func(f func(*config) *int) field {
		return whole(1, jobgraph.MaxParallelism, func(s *Settings) *int { return f(&s.Scaling.Autoscaler) })
	}
	const p = autoscalerPrefix
	return []row{
		{name: preloadKey, doc: "A rescale loads the state of a vertex into new slots while the job still runs, if it is at least this large.",
			field: size(1, maxPreload, func(s *Settings) *int64 { return &s.Scaling.Preload })},
		{name: modeKey, doc: "With reactive, a job uses all slots that other jobs leave, and follows TaskManagers that come and go.",
			field: oneOf(func(s *Settings) *bool { return &s.Scaling.Reactive },
				choice[bool]{false, []string{"default"}}, choice[bool]{true, []string{"reactive"}})},
		{name: settleKey, doc: "How long the number of slots must stay the same before a reactive job, or one with resource requirements, " +
			"is rescaled.",
			field: duration(0, longest, func(s *Settings) *time.Duration { return &s.Scaling.SlotsSettle })},
		{name: p + "enabled", doc: "Adapts the parallelism of each vertex of a streaming job to its load.",
			field: flag(func(c *config) *bool { return &c.Enabled })},
		{name: p + "scaling.enabled", doc: "If false, the autoscaler only gives advice.",
			field: flag(func(c *config) *bool { return &c.Apply })},
		{name: p + "stabilization.interval", doc: "How long metrics are ignored after a start, a restart or a rescale.",
			field: span(0, func(c *config) *time.Duration { return &c.Stabilization })},
		{name: p + "metrics.window", doc: "The time over which rates are averaged. Each decision needs a full window.",
			field: span(100*time.Millisecond, func(c *config) *time.Duration { return &c.Window })},
		{name: p + "utilization.target", doc: "The share of time for which the busiest subtask of a vertex should be busy.",
			field: share(1, func(c *config) *float64 { return &c.Target })},
		{name: p + "utilization.min", doc: "A vertex scales down below this utilization. 0 is the target minus the boundary.",
			field: share(1, func(c *config) *float64 { return &c.Min })},
		{name: p + "utilization.max", doc: "A vertex scales up above this utilization. 0 is the target plus the boundary, up to 0.95.",
			field: share(1, func(c *config) *float64 { return &c.Max })},
		{name: p + "target.utilization.boundary", doc: "How far the utilization may be from the target, unless its min and max are set.",
			field: share(1, func(c *config) *float64 { return &c.Boundary })},
		{name: p + "scale-down.interval", doc: "How long a vertex must be underused before it scales down. It grows up to eightfold " +
			"for a vertex that had to scale up again soon.",
			field: span(0, func(c *config) *time.Duration { return &c.ScaleDownInterval })},
		{name: p + "scale-down.max-factor", doc: "The largest fraction of its subtasks that a vertex loses in one decision.",
			field: share(1, func(c *config) *float64 { return &c.ScaleDownFactor })},
		{name: p + "scale-up.max-factor", doc: "The most subtasks that a vertex gains in one decision, as a multiple of those that it has.",
			field: share(maxScaleUpFactor, func(c *config) *float64 { return &c.ScaleUpFactor })},
		{name: p + "vertex.min-parallelism", doc: "The lowest parallelism that the autoscaler gives a vertex.",
			field: subtasks(func(c *config) *int { return &c.MinParallelism })},
		{name: p + "vertex.max-parallelism", doc: "The highest parallelism that the autoscaler gives a vertex.",
			field: subtasks(func(c *config) *int { return &c.MaxParallelism })},
		{name: p + "vertex.exclude.ids", doc: "Vertices that keep their parallelism: by ID, or by the name or UID of an operator.",
			field: operatorList(func(s *Settings) *[]string { return &s.Scaling.Autoscaler.Exclude })},
		{name: p + "catch-up.duration", doc: "The time in which a source's backlog should be worked off. 0 ignores its size.",
			field: span(0, func(c *config) *time.Duration { return &c.CatchUp })},
		{name: p + "restart.time", doc: "The expected pause of a rescale, whose backlog must be worked off too.",
			field: span(0, func(c *config) *time.Duration { return &c.RestartTime })},
		{name: p + "backlog-processing.lag-threshold", doc: "Nothing scales down while a source is further behind than this.",
			field: span(0, func(c *config) *time.Duration { return &c.LagThreshold })},
		{name: p + "scaling.effectiveness.detection.enabled", doc: "A vertex stops growing when its last scale-up has not helped.",
			field: flag(func(c *config) *bool { return &c.DetectIneffective })},
		{name: p + "scaling.effectiveness.threshold", doc: "The fraction of the expected gain in capacity that counts as having helped.",
			field: share(1, func(c *config) *float64 { return &c.Effectiveness })},
		{name: scaleSinksKey, doc: "Lets the autoscaler add subtasks to a vertex that spends most of its time in a sink.",
			field: flag(func(c *config) *bool { return &c.ScaleSinks })},
	}
}
