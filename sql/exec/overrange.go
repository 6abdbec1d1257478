package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file forgets a partition of OVER whose frame is a RANGE of time, once no later row can have any of its rows in
// its frame.

// EndsWithRange reports whether the operator does so. Such an operator needs no time to live.
func (s *OverSpec) EndsWithRange() bool {
	return (s.Time == ByWatermark || s.Time == ByArrival) && !s.Rows && s.Preceding >= 0 && s.Span == nil &&
		!slices.ContainsFunc(s.Aggregates, func(a Aggregate) bool { return a.Func == nil }) // those count all rows
}

// rangeLifetime is for how long a partition outlives its last row. Like Flink it adds half of the range, in which a
// late row still finds its frame.
func (s *OverSpec) rangeLifetime() flow.Time {
	return flow.Time(s.Preceding).Add(flow.Time(s.Preceding/2) + 1)
}

// lifetime is after how much processing time an idle partition is dropped; 0 for never. A range of processing time
// counts from the arrival of a row, not from its time column: under backpressure that column lags the clock.
func (s *OverSpec) lifetime() flow.Time {
	if s.Time == ByArrival && s.EndsWithRange() {
		return s.rangeLifetime()
	}
	return s.TTL
}

// rangeEnd is the watermark at which the frame of a partition is dropped. It is rounded up, so that a busy partition
// has few timers.
func (o *over) rangeEnd(v *partition) flow.Time {
	if len(v.frame) == 0 {
		return flow.MinTime + 1
	}
	lifetime := o.spec.rangeLifetime()
	step := max(1, lifetime/ttlStep)
	last := o.timeOf(v.frame[len(v.frame)-1].row)
	return flow.Time(FloorDiv(int64(last), int64(step)) * int64(step)).Add(step - 1).Add(lifetime)
}

// leaveRange empties a partition if the watermark has passed its range, and otherwise has it visited at that time.
func (o *over) leaveRange(key string, v *partition, watermark flow.Time) {
	switch end := o.rangeEnd(v); {
	case v.waiting.len() > 0: // their timers lead here again
	case end <= watermark:
		*v = partition{}
	default:
		v.end.ask(o.dues, end, watermark, key)
	}
}

// dropIdle drops a partition whose lifetime is over, unless its last row is still within a range of processing time.
// That happens after a restore: older releases rounded the time of a partition down by a step of the time to live.
func (o *over) dropIdle(key string, now flow.Time) {
	if o.spec.Time == ByArrival && o.spec.EndsWithRange() {
		v, _ := o.table.at(key)
		if n := len(v.frame); n > 0 && o.timeOf(v.frame[n-1].row).Add(flow.Time(o.spec.Preceding)) >= now {
			o.ttl.renew(key, &v.seen, o.ttl.now())
			return
		}
	}
	o.table.drop(key)
}
