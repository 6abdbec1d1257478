package history

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
)

// MaxSeries bounds a Store: with 35 KB each they take 35 MB.
const MaxSeries = 1000

const (
	// maxIdle bounds the series that have had no sample for idleAfter, such as those of ended jobs.
	maxIdle   = 100
	idleAfter = flow.Time(time.Minute / time.Millisecond)
)

// Rings of a series, by the length of their steps in milliseconds.
const (
	fineStep    = flow.Time(10 * time.Second / time.Millisecond)
	fineSteps   = 360
	coarseStep  = flow.Time(2 * time.Minute / time.Millisecond)
	coarseSteps = 720
)

// Sample is what was measured in one step.
type Sample struct {
	In, Out       float32 // records a second
	Busy, Blocked float32 // shares of the time
	Behind        float32 // event time behind the clock, in milliseconds; -1 where that says nothing
}

// Points are the steps of one series, the oldest first; -1 where nothing is known.
type Points struct {
	Name                           string
	In, Out, Busy, Blocked, Behind []float64
}

// Store has the series of a process. The zero value is ready.
type Store struct {
	mu     sync.Mutex // guards all below
	series map[string]*series
	fullAt flow.Time // when there last was no room for another series
}

type series struct {
	began, fed   flow.Time
	fine, coarse ring
}

// ring has the newest steps; a slot belongs to the step that is written beside it.
type ring struct {
	step  flow.Time
	steps []int64
	n     []float32 // samples in a slot
	of    []Sample  // their sum; Behind the greatest
}

func newRing(step flow.Time, slots int) ring {
	return ring{step, make([]int64, slots), make([]float32, slots), make([]Sample, slots)}
}

func (r *ring) add(now flow.Time, s Sample) {
	at := int64(now / r.step)
	i := at % int64(len(r.of))
	if r.steps[i] != at {
		r.steps[i], r.n[i], r.of[i] = at, 0, Sample{Behind: -1}
	}
	sum := &r.of[i]
	r.n[i]++
	sum.In, sum.Out, sum.Busy, sum.Blocked = sum.In+s.In, sum.Out+s.Out, sum.Busy+s.Busy, sum.Blocked+s.Blocked
	sum.Behind = max(sum.Behind, s.Behind)
}

// Add notes what a series has measured at now.
func (h *Store) Add(now flow.Time, name string, s Sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	x := h.series[name]
	if x == nil {
		if h.series == nil {
			h.series = map[string]*series{}
		}
		if !h.makeRoom(now) {
			return
		}
		x = &series{began: now, fine: newRing(fineStep, fineSteps), coarse: newRing(coarseStep, coarseSteps)}
		h.series[name] = x
	}
	x.fed = now
	x.fine.add(now, s)
	x.coarse.add(now, s)
}

// forgetIdle drops the series that no query reaches any more. Of other idle ones it keeps those that cover the most time.
func (h *Store) forgetIdle(now flow.Time) {
	var idle []string
	for name, s := range h.series {
		if now-s.fed > coarseStep*coarseSteps {
			delete(h.series, name)
		} else if now-s.fed > idleAfter {
			idle = append(idle, name)
		}
	}
	slices.SortFunc(idle, func(a, b string) int {
		x, y := h.series[a], h.series[b]
		return cmp.Or(cmp.Compare(y.fed-y.began, x.fed-x.began), cmp.Compare(y.fed, x.fed), cmp.Compare(a, b))
	})
	for _, name := range idle[min(len(idle), maxIdle):] {
		delete(h.series, name)
	}
}

// makeRoom reports whether there is room for another series. It may drop the one that was fed the longest ago, of several the first by
// name. It never drops one that is still being fed: too many of them would replace each other at each step, and none would have a past.
func (h *Store) makeRoom(now flow.Time) bool {
	if len(h.series) >= MaxSeries && now == h.fullAt {
		return false
	}
	h.forgetIdle(now)
	if len(h.series) < MaxSeries {
		return true
	}
	oldest := ""
	for name, s := range h.series {
		if o := h.series[oldest]; o == nil || s.fed < o.fed || s.fed == o.fed && name < oldest {
			oldest = name
		}
	}
	if now-h.series[oldest].fed < 2*fineStep {
		h.fullAt = now
		return false
	}
	delete(h.series, oldest)
	return true
}

// Full reports whether a series has been refused lately for lack of room.
func (h *Store) Full(now flow.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.fullAt != 0 && now-h.fullAt < 2*fineStep
}

// Step is how long a point is when span is shown in at most so many of them: the same for all that ask alike.
func Step(span flow.Time, points int) flow.Time {
	step := fineStep
	if span > fineStep*fineSteps {
		step = coarseStep
	}
	if n := span / flow.Time(max(1, points)); n > step {
		step = (n + step - 1) / step * step
	}
	return step
}

// Read returns the series whose names begin with prefix, by name: the points from to-span to to, which is rounded down to a step.
func (h *Store) Read(prefix string, to, span flow.Time, points int) []Points {
	step := Step(span, points)
	last := int64(to / step)
	n := int64(span / step)
	h.mu.Lock()
	defer h.mu.Unlock()
	var all []Points
	for name, s := range h.series {
		if !strings.HasPrefix(name, prefix) {
			continue
		}
		r := &s.fine
		if span > fineStep*fineSteps {
			r = &s.coarse
		}
		all = append(all, r.read(name, last-n+1, last, step))
	}
	sortPoints(all)
	return all
}

func (r *ring) read(name string, first, last int64, step flow.Time) Points {
	p := Points{Name: name}
	each := int64(step / r.step)
	for at := first; at <= last; at++ {
		var n float32
		sum := Sample{Behind: -1}
		for k := at * each; k < (at+1)*each; k++ {
			if k < 0 {
				continue
			}
			if i := k % int64(len(r.of)); r.steps[i] == k && r.n[i] > 0 {
				s := r.of[i]
				n += r.n[i]
				sum.In, sum.Out, sum.Busy, sum.Blocked = sum.In+s.In, sum.Out+s.Out, sum.Busy+s.Busy, sum.Blocked+s.Blocked
				sum.Behind = max(sum.Behind, s.Behind)
			}
		}
		if n == 0 {
			p.append(-1, -1, -1, -1, -1)
			continue
		}
		p.append(sum.In/n, sum.Out/n, sum.Busy/n, sum.Blocked/n, sum.Behind)
	}
	return p
}
