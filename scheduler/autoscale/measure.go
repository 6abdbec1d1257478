package autoscale

import (
	"slices"
	"time"
)

const (
	// saturated is the share of time from which a source that is busy or backpressured cannot read faster.
	saturated = 0.95
	// unknownDemand is the demand on a saturated source that does not know its backlog, as a multiple of its rate.
	unknownDemand = 2
	// fetchLag is how far behind a source must stay before its idle time counts as waiting for its fetcher.
	fetchLag = 30 * time.Second
	// waitingShare is the backpressured share from which a vertex waits for something of its own, if its consumers have time.
	waitingShare = 0.5
	// leastBusy is the busy share below which a true processing rate is noise.
	leastBusy = 0.001
	// leastHotShare is the share of a subtask's records from which a key counts as hot: far above the error of the sample.
	leastHotShare = 0.05
)

// load is what one vertex has done in a span of samples. Rates are per second, and the others are shares of the time.
type load struct {
	in, out float64
	// busy is that of the busiest subtask, blocked the mean of all, and occupied the largest sum of both.
	busy, blocked, occupied float64
	// hot is the share that a single key takes of the subtask where it takes most.
	hot        float64
	hotSubtask int
	// factor is the demand as a multiple of in.
	factor float64
	// demand is set for sources, which may have a demand and no rate.
	demand float64
	// behind says that a source's backlog is above the threshold, and stuck that it reads none of it.
	behind, stuck bool
}

// measure finds the load of each vertex between the first and the last sample.
func measure(samples []sample, c *Config) []load {
	first, last := &samples[0], &samples[len(samples)-1]
	span := time.Duration(last.at-first.at) * time.Millisecond
	loads := make([]load, len(last.Vertices))
	for i := range loads {
		l, now, then := &loads[i], last.Vertices[i].Subtasks, first.Vertices[i].Subtasks
		for k, s := range now {
			share := func(d time.Duration) float64 { return min(1, max(0, float64(d)/float64(span))) }
			busy, blocked := share(s.Busy-then[k].Busy), share(s.Backpressured-then[k].Backpressured)
			l.in += max(0, float64(s.In-then[k].In)) / span.Seconds()
			l.out += max(0, float64(s.Out-then[k].Out)) / span.Seconds()
			l.busy, l.blocked, l.occupied = max(l.busy, busy), l.blocked+blocked/float64(len(now)), max(l.occupied, busy+blocked)
			if hot := busy * s.HotShare; s.HotShare >= leastHotShare && hot > l.hot {
				l.hot, l.hotSubtask = hot, k
			}
		}
	}
	downstream := make([]float64, len(loads)) // how occupied the consumers of each vertex are
	for i, v := range last.Vertices {
		for _, from := range v.Inputs {
			downstream[from] = max(downstream[from], loads[i].occupied)
		}
	}
	for i, v := range last.Vertices {
		l := &loads[i]
		if l.blocked >= waitingShare && downstream[i] < waitingShare { // for asynchronous calls, say
			l.busy, l.blocked = min(1, l.occupied), 0
		}
		if len(v.Inputs) == 0 {
			l.measureSource(samples, i, span, c)
		}
	}
	propagate(last.Vertices, loads)
	return loads
}

// measureSource finds the demand on source i.
func (l *load) measureSource(samples []sample, i int, span time.Duration, c *Config) {
	backlog := func(s sample) int64 { return s.Vertices[i].Backlog }
	first, last := backlog(samples[0]), backlog(samples[len(samples)-1])
	if l.demand = l.in; first < 0 || last < 0 {
		if l.occupied >= saturated {
			l.demand *= unknownDemand
		}
	} else {
		l.demand = max(0, l.in+float64(last-first)/span.Seconds())
		if c.CatchUp > 0 {
			l.demand += (float64(last) + l.demand*c.RestartTime.Seconds()) / c.CatchUp.Seconds()
		}
		l.behind, l.stuck = float64(last) > l.in*c.LagThreshold.Seconds(), l.in == 0 && first > 0 && last > 0
		caughtUp := func(s sample) bool { return float64(backlog(s)) <= l.in*fetchLag.Seconds() }
		if !slices.ContainsFunc(samples, caughtUp) && l.blocked < waitingShare {
			l.busy = max(l.busy, 1-l.blocked)
		}
	}
	if l.factor = 1; l.in > 0 {
		l.factor = l.demand / l.in
	}
}

// propagate derives the factor of each other vertex from those of its inputs, weighted by what they send.
func propagate(vertices []Vertex, loads []load) {
	for i, v := range vertices {
		if len(v.Inputs) == 0 {
			continue
		}
		sent, wanted := 0.0, 0.0
		for _, from := range v.Inputs {
			sent, wanted = sent+loads[from].out, wanted+loads[from].out*loads[from].factor
		}
		if loads[i].factor = 1; sent > 0 { // without input it may still be busy with timers
			loads[i].factor = wanted / sent
		}
	}
}

func (l *load) utilization() float64 { return l.busy * l.factor }

func (l *load) capacity() float64 {
	if l.busy < leastBusy {
		return 0
	}
	return l.in / l.busy
}
