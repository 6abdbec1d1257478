package timeservice

import (
	"time"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// WatermarkStrategy assigns timestamps to a source's records and generates watermarks. The zero value keeps the
// records' own timestamps, assumes that they never decrease, and never marks a split idle. All subtasks share a
// strategy, so its methods return modified copies.
type WatermarkStrategy[T any] struct {
	// Timestamp returns the event time of a record; nil keeps the timestamp that the source gave it.
	Timestamp func(v *T) flow.Time
	// Delay is the maximum out-of-orderness, in milliseconds: a split's watermark is its highest timestamp − Delay − 1.
	// It is ignored if New is set.
	Delay flow.Time
	// New creates the generator of one split; nil uses Delay.
	New func() WatermarkGenerator[T]
	// Idleness is how long a split may be without records before it no longer holds back the others; 0 means forever.
	Idleness flow.Time
	// PerRecord emits a watermark after every record that advances it, instead of once per batch.
	PerRecord bool
}

// Periodic reports whether watermarks are emitted only after batches, and depend only on the highest timestamp.
func (s *WatermarkStrategy[T]) Periodic() bool { return s.New == nil && !s.PerRecord }

// WatermarkGenerator generates the watermarks of one split. The source's subtask calls it. A watermark lower than an
// earlier one is ignored (I3).
type WatermarkGenerator[T any] interface {
	// OnRecord is called for every record. If it returns true, the watermark is emitted right after the record.
	OnRecord(v *T, t flow.Time) (w flow.Time, ok bool)
	// OnPeriodic is called after every batch.
	OnPeriodic() flow.Time
}

// Monotonous returns a strategy for timestamps that never decrease within a split.
func Monotonous[T any]() WatermarkStrategy[T] { return WatermarkStrategy[T]{} }

// BoundedOutOfOrderness returns a strategy for records that are out of order by at most d.
func BoundedOutOfOrderness[T any](d time.Duration) WatermarkStrategy[T] {
	return WatermarkStrategy[T]{Delay: max(0, flow.Duration(d))}
}

// Punctuated returns a strategy for streams whose records signal the progress of event time. mark is called for every
// record, and returns a watermark or false.
func Punctuated[T any](mark func(v *T, t flow.Time) (flow.Time, bool)) WatermarkStrategy[T] {
	return Custom(func() WatermarkGenerator[T] { return punctuated[T](mark) })
}

// Custom returns a strategy that uses a custom generator. make is called once per split.
func Custom[T any](make func() WatermarkGenerator[T]) WatermarkStrategy[T] {
	return WatermarkStrategy[T]{New: make}
}

// NoWatermarks returns a strategy for jobs that do not use event time. The only watermark is emitted at the end of the
// input.
func NoWatermarks[T any]() WatermarkStrategy[T] {
	return Punctuated(func(*T, flow.Time) (flow.Time, bool) { return flow.MinTime, false })
}

// WithTimestamp extracts each record's timestamp with f.
func (s WatermarkStrategy[T]) WithTimestamp(f func(v *T) flow.Time) WatermarkStrategy[T] {
	s.Timestamp = f
	return s
}

// WithIdleness marks a split idle when it has had no records for d.
func (s WatermarkStrategy[T]) WithIdleness(d time.Duration) WatermarkStrategy[T] {
	s.Idleness = flow.Duration(d)
	return s
}

// EveryRecord emits watermarks after each record instead of each batch.
func (s WatermarkStrategy[T]) EveryRecord() WatermarkStrategy[T] {
	s.PerRecord = true
	return s
}

type punctuated[T any] func(v *T, t flow.Time) (flow.Time, bool)

func (p punctuated[T]) OnRecord(v *T, t flow.Time) (flow.Time, bool) { return p(v, t) }
func (p punctuated[T]) OnPeriodic() flow.Time                        { return flow.MinTime }

// SplitWatermarks makes the watermark of one source subtask of those of its splits: the least over all that are not idle.
// A split that has ended is out of it. With no split at all the watermark stands still and is not idle, unless that has
// lasted for the strategy's Idleness as well, or Vacate says otherwise.
//
// The source calls Record for every record and emits what that returns, Polled behind every poll, and CheckIdle when
// processing time has come to what CheckIdle returned; behind the last two it emits what Advanced returns.
type SplitWatermarks struct {
	delay, idleness flow.Time
	perRecord       bool
	newGenerator    func() (generator, onRecord) // nil for delay
	merger          *Merger
	splits          []*SplitWatermark // in the order of Open
	since           flow.Time         // processing time at which the last split was closed
	none            bool              // no split for the strategy's Idleness
	vacant          bool              // no split, and none to be had
	limit           flow.Time         // see Hold
	told            flow.Watermark    // what was said to be emitted last
}

// generator and onRecord are a WatermarkGenerator whose type is forgotten.
type (
	generator interface{ OnPeriodic() flow.Time }
	onRecord  func(v unsafe.Pointer, t flow.Time) (flow.Time, bool)
)

// SplitWatermark is the part of one split.
type SplitWatermark struct {
	owner     *SplitWatermarks
	input     int
	seen      flow.Time // largest time of a record
	watermark flow.Time
	generator generator
	onRecord  onRecord
	active    flow.Time // processing time at which it last gave something
	idle      bool
	emitted   bool // it has given a record, with or without a timestamp
}

// NewSplitWatermarks starts at from: flow.MinTime, or the watermark of the subtask that was restored. now is the processing
// time.
func NewSplitWatermarks[T any](s WatermarkStrategy[T], from, now flow.Time) *SplitWatermarks {
	ws := &SplitWatermarks{
		delay: s.Delay, idleness: s.Idleness, perRecord: s.PerRecord,
		merger: newMerger(from), since: now, limit: flow.MaxTime, told: flow.Watermark{Time: from},
	}
	if s.New != nil {
		ws.newGenerator = func() (generator, onRecord) {
			g := s.New()
			return g, func(v unsafe.Pointer, t flow.Time) (flow.Time, bool) { return g.OnRecord((*T)(v), t) }
		}
	}
	return ws
}

// Open adds a split that stands at restored, the watermark that it had when it was last read, or flow.MinTime. It holds
// back the subtask's watermark from now on, though that never goes back.
func (ws *SplitWatermarks) Open(restored, now flow.Time) *SplitWatermark {
	s := &SplitWatermark{owner: ws, input: ws.merger.add(restored), seen: flow.MinTime, watermark: restored, active: now}
	if ws.newGenerator != nil {
		s.generator, s.onRecord = ws.newGenerator()
	}
	ws.none, ws.vacant = false, false
	ws.splits = append(ws.splits, s)
	return s
}

// Hold keeps the subtask's watermark at or below limit, until the next Hold or Vacate. The watermark never goes back.
func (ws *SplitWatermarks) Hold(limit flow.Time) { ws.limit = limit }

// Vacate says that there is nothing to read for this subtask until Open is called. If it has no split, it goes on to w, or turns idle if w is.
func (ws *SplitWatermarks) Vacate(w flow.Watermark) {
	if len(ws.splits) > 0 {
		return
	}
	ws.limit = flow.MaxTime
	if ws.vacant = w.Idle; !w.Idle {
		ws.merger.current = max(ws.merger.current, w.Time)
	}
}

// Close takes out a split that has come to its end.
func (ws *SplitWatermarks) Close(s *SplitWatermark, now flow.Time) {
	ws.merger.Remove(s.input)
	for i := range ws.splits {
		if ws.splits[i] == s {
			ws.splits = append(ws.splits[:i], ws.splits[i+1:]...)
			break
		}
	}
	ws.since = now
}

// Advanced is Current, and whether that differs from what Advanced or Record returned the last time: whether there is
// something to emit.
func (ws *SplitWatermarks) Advanced() (w flow.Watermark, changed bool) {
	w = ws.Current()
	changed = w != ws.told
	ws.told = w
	return w, changed
}

// Current is the subtask's watermark.
func (ws *SplitWatermarks) Current() flow.Watermark {
	w := ws.merger.Current()
	w.Time = min(w.Time, max(ws.limit, ws.told.Time))
	w.Idle = w.Idle || ws.none || ws.vacant
	return w
}

// CheckIdle finds splits that have gone idle by now. It returns when to be called again at the latest; flow.MaxTime for
// never.
func (ws *SplitWatermarks) CheckIdle(now flow.Time) (next flow.Time) {
	limit := ws.idleness
	if limit <= 0 {
		return flow.MaxTime
	}
	if len(ws.splits) == 0 {
		if ws.none = now >= ws.since.Add(limit); ws.none {
			return flow.MaxTime
		}
		return ws.since.Add(limit)
	}
	next = flow.MaxTime
	for _, s := range ws.splits {
		switch due := s.active.Add(limit); {
		case s.idle:
		case due <= now:
			s.idle = true
			ws.merger.set(s.input, flow.MinTime, true)
		default:
			next = min(next, due)
		}
	}
	return next
}

// Time returns the event time of a record to which the source gave the timestamp t.
func (s *WatermarkStrategy[T]) Time(v *T, t flow.Time) flow.Time {
	if s.Timestamp != nil {
		return s.Timestamp(v)
	}
	return t
}

// Record notes a record of time t, as of WatermarkStrategy.Time. A watermark that it returns with true is to be emitted
// behind the record; it is the subtask's, not the split's. For a strategy with a Delay and a watermark a batch this is one
// comparison. v is a *T of the strategy.
func (s *SplitWatermark) Record(v unsafe.Pointer, t flow.Time) (w flow.Time, ok bool) {
	if s.generator == nil && !s.owner.perRecord {
		s.Saw(t)
		return 0, false
	}
	return s.record(v, t)
}

// Saw is Record for a strategy that is Periodic.
func (s *SplitWatermark) Saw(t flow.Time) {
	if t > s.seen {
		s.seen = t
	}
}

func (s *SplitWatermark) record(v unsafe.Pointer, t flow.Time) (w flow.Time, ok bool) {
	s.seen = max(s.seen, t)
	switch {
	case s.generator == nil:
		w, ok = s.bound(), true
	default:
		if w, ok = s.onRecord(v, t); !ok && s.owner.perRecord {
			w, ok = s.generator.OnPeriodic(), true
		}
	}
	if !ok || w <= s.watermark {
		return 0, false
	}
	s.advance(w)
	merged, changed := s.owner.Advanced()
	return merged.Time, changed
}

// Polled is called when a poll of the split has given n records.
func (s *SplitWatermark) Polled(n int, now flow.Time) {
	if n > 0 {
		s.active, s.idle, s.emitted = now, false, true
	}
	if s.idle {
		return
	}
	if s.generator != nil {
		s.advance(s.generator.OnPeriodic())
	} else {
		s.advance(s.bound())
	}
}

// Watermark is the largest watermark that was made of this split: what a snapshot keeps as connectors.Split.Watermark.
func (s *SplitWatermark) Watermark() flow.Time { return s.watermark }

// Emitted reports whether the split has given any record since it was opened.
func (s *SplitWatermark) Emitted() bool { return s.emitted }

// Began reports whether the split has given a record with a timestamp since it was opened.
func (s *SplitWatermark) Began() bool { return s.seen != flow.MinTime }

// Active is the processing time at which the split last gave a record, or was opened.
func (s *SplitWatermark) Active() flow.Time { return s.active }

// Idle reports whether the split holds back nothing because it gives nothing.
func (s *SplitWatermark) Idle() bool { return s.idle }

// SetIdle makes the split idle, or active again, whatever it has given.
func (s *SplitWatermark) SetIdle(idle bool) {
	s.idle = idle
	s.owner.merger.set(s.input, flow.MinTime, idle)
}

func (s *SplitWatermark) bound() flow.Time {
	return s.seen.Add(-s.owner.delay).Add(-1)
}

func (s *SplitWatermark) advance(w flow.Time) {
	s.watermark = max(s.watermark, w)
	s.idle = false
	s.owner.merger.set(s.input, s.watermark, false)
}
