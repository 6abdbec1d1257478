package actors

import (
	"cmp"
	"slices"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// details are what a subtask says of itself for people, about once a second: nothing of it is needed to run.
type details struct {
	idle   bool // event time does not count here
	splits []operators.SplitView
	waits  []operators.Waits
	keys   []operators.HotKey
	states []state.Reading
	steps  []operators.StepInsight
	input  *operators.InputLeft
	// running is TaskRunner.Running; nil once the subtask has ended, so that its state can be freed.
	running func() (step int, since int64, ok bool)
}

const (
	// detailNanos is how old details may be while something happens.
	detailNanos = int64(time.Second)
	// maxSplits are the splits of a subtask that other processes hear of, those that are the least far in event time.
	maxSplits = 16
	// Each search for hot keys formats and counts a sample of keys, which would be much of the work of a small job. So after its first
	// eagerKeyLooks, a subtask searches only when it has been busy or blocked for keysBusyNanos, or after keysNanos.
	eagerKeyLooks, keysBusyNanos, keysNanos = 8, int64(20 * time.Millisecond), int64(10 * time.Second)
)

// detailing holds the state that decides when a subtask publishes details.
type detailing struct {
	at    int64 // when they were last published
	armed bool  // a timer will publish them
	stale bool  // a message has come since that timer last did

	keys     []operators.HotKey
	keyLooks int
	// The time, the busy and blocked time, and the number of input records when keys were found.
	keysAt, keysBusy, keysIn int64
}

// detailsChange reports whether details need a timer. The lag of a source, and state on disk, change without any message.
func (s *subtask) detailsChange() bool {
	d := &s.detailing
	return !s.closed && !s.dormant() && (d.stale || d.keysIn != s.stats.in.Load() || s.cold != nil || s.runner.Source() != nil)
}

func (s *subtask) refreshDetails() {
	d := &s.detailing
	d.armed, d.stale = false, s.env.Clock.Nanos()-d.at < detailNanos
	s.detail()
}

func (s *subtask) hotKeys(now int64) []operators.HotKey {
	d, in := &s.detailing, s.stats.in.Load()
	busy, blocked := s.mailbox.meter.totals(now)
	if in != d.keysIn && (d.keyLooks < eagerKeyLooks || busy+blocked-d.keysBusy >= keysBusyNanos || now-d.keysAt >= keysNanos) {
		d.keys, d.keysAt, d.keysBusy, d.keysIn = s.runner.HotKeys(), now, busy+blocked, in
		d.keyLooks++
	}
	return d.keys
}

// detail publishes details, at once or when it is time again. It costs a comparison otherwise.
func (s *subtask) detail() {
	now := s.env.Clock.Nanos()
	if now-s.detailing.at < detailNanos {
		if !s.detailing.armed && s.detailsChange() {
			s.detailing.armed = true
			s.env.laterCoarse(s.self, s.life, time.Duration(detailNanos), s.refreshDetails)
		}
		return
	}
	s.detailing.at = now
	d := &details{idle: s.runner.Watermark().Idle, waits: s.runner.Waits(), keys: s.hotKeys(now)}
	s.stats.feedRates(now)
	if !s.closed {
		d.steps, d.input, d.running = s.runner.Observe(), s.runner.InputLeft(), s.runner.Running
	} else if last := s.stats.details.Load(); last != nil {
		d.steps, d.input = last.steps, last.input
	}
	if s.cold != nil {
		d.states = s.cold.Readings()
	}
	d.states = append(d.states, s.sizes...)
	if src := s.runner.Source(); src != nil {
		d.splits = src.Splits()
		slices.SortFunc(d.splits, func(a, b operators.SplitView) int {
			return cmp.Or(boolOrder(a.Idle, b.Idle), cmp.Compare(a.Watermark, b.Watermark), cmp.Compare(a.ID, b.ID))
		})
	}
	s.stats.details.Store(d)
}

// freezeDetails keeps the last details of a subtask that has ended, without their reference to its operators.
func (s *subtask) freezeDetails() {
	if d := s.stats.details.Load(); d != nil {
		last := *d
		last.running = nil
		if s.cold != nil { // the published figures may be a second old
			last.states = append(s.cold.Readings(), s.sizes...)
		}
		s.stats.details.Store(&last)
	}
}

// pending is how many records wait for all splits together; -1 where not all know.
func (d *details) pending() int64 {
	if len(d.splits) == 0 {
		return -1
	}
	sum := int64(0)
	for i := range d.splits {
		v := &d.splits[i]
		if !v.Measured || v.Pending < 0 {
			return -1
		}
		sum += v.Pending
	}
	return sum
}

// boolOrder puts false first.
func boolOrder(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}

// Usage is what a process takes of its machine, as its node measures it.
type Usage struct {
	Cores                              int
	Load                               float64 // cores that were busy in the recent time
	Machine, MachineFree, Taken, Heap  int64   // bytes
	Collections, CollectionMs, Threads int64
}

func (e *Env) usage() Usage {
	if e.Usage == nil {
		return Usage{}
	}
	return e.Usage()
}

// inboxOf is how many frames wait for a subtask, of how many that can.
func inboxOf(m *Mailbox) (frames, limit int) {
	if m == nil {
		return 0, 0
	}
	limit = len(m.lanes) * (laneCapacity - int(m.withheld.Load()))
	return min(limit, max(0, int(m.queued.Load()))), limit
}
