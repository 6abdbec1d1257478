package autoscale

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

const (
	// samplesPerWindow is how many snapshots a window has at most. Each one is followed by an evaluation.
	samplesPerWindow = 30
	// maxPatience is how often the scale-down interval of a unit doubles when scale-downs turn out to be premature.
	maxPatience = 3
)

// Policy is the autoscaler of one job. The zero value is ready. It is not safe for concurrent use.
type Policy struct {
	epoch   int64
	running bool
	since   flow.Time // when the epoch began to run
	samples []sample  // oldest first; at most one is older than the window
	units   map[string]*history

	latest     *Decision
	reported   string // the outcome of the last decision that was returned
	reportedAt flow.Time
}

type sample struct {
	at flow.Time
	Snapshot
}

// history is what a Policy remembers of a unit.
type history struct {
	// It has been underused since lowSince at parallelism lowAt, and has needed up to lowPeak subtasks meanwhile.
	low            bool
	lowSince       flow.Time
	lowAt, lowPeak int
	// shrunk says that its last change was a scale-down, at shrunkAt. Its scale-down interval is doubled patience times.
	shrunk   bool
	shrunkAt flow.Time
	patience int
	// grewFrom and capacity are its parallelism and true processing rate before its last scale-up, while that is in question.
	grewFrom int
	capacity float64
}

// Due reports whether Observe has a use for a snapshot now. Calling it more often does no harm.
func (p *Policy) Due(now flow.Time, c *Config) bool {
	return len(p.samples) == 0 || now-p.samples[len(p.samples)-1].at >= flow.Duration(c.Window/samplesPerWindow)
}

// Observe takes a snapshot. It returns a decision to carry out, a new piece of advice, a new reason to hold, or nil.
// After a Rescale it waits for the next window, whether or not the job is rescaled.
func (p *Policy) Observe(now flow.Time, c *Config, s Snapshot) *Decision {
	if !s.Running || !p.running || s.Epoch != p.epoch {
		p.epoch, p.running, p.since, p.samples, p.latest = s.Epoch, s.Running, now, nil, nil
	}
	if !s.Running || s.Stale || now-p.since < flow.Duration(c.Stabilization) || !p.Due(now, c) {
		return nil
	}
	window := flow.Duration(c.Window)
	for p.samples = append(p.samples, sample{now, s}); len(p.samples) > 2 && now-p.samples[1].at >= window; {
		p.samples = p.samples[1:]
	}
	if now-p.samples[0].at < max(1, window) {
		return nil
	}
	e := p.evaluate(now, c)
	d := e.decision()
	p.latest = d
	if d.Action == Rescale {
		e.remember()
		p.since, p.samples, p.reported = now, nil, ""
		return d
	}
	outcome := d.outcome()
	if outcome == p.reported || p.reported != "" && now-p.reportedAt < window {
		return nil
	}
	if p.reported, p.reportedAt = outcome, now; outcome == "" {
		return nil
	}
	return d
}

// Latest is the newest evaluation in this epoch, also if it changed nothing; nil before the first.
func (p *Policy) Latest() *Decision { return p.latest }

// Status says what the policy is doing, for people.
func (p *Policy) Status(now flow.Time, c *Config) string {
	left := func(from flow.Time, d time.Duration) time.Duration {
		return d - time.Duration(now-from)*time.Millisecond
	}
	switch {
	case !p.running:
		return "waiting for the job to run"
	case left(p.since, c.Stabilization) > 0:
		return fmt.Sprintf("stabilizing for another %s", units.Span(left(p.since, c.Stabilization)))
	case len(p.samples) == 0:
		return "waiting for metrics"
	case left(p.samples[0].at, c.Window) > 0:
		return fmt.Sprintf("collecting metrics for another %s", units.Span(left(p.samples[0].at, c.Window)))
	}
	return "watching"
}

func (p *Policy) historyOf(key string) *history {
	if p.units == nil {
		p.units = map[string]*history{}
	}
	if p.units[key] == nil {
		p.units[key] = &history{}
	}
	return p.units[key]
}
