package over

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// A partition whose frame is a RANGE of time is dropped once no later row can have any of its rows in its frame.
// In event time a timer does that (expireRange), and in processing time the time to live (dropIdle).

// rangeEnd returns the watermark at which a partition is dropped. It is rounded up, so that a busy partition has few timers.
func (o *overAggregate) rangeEnd(v *partition) flow.Time {
	if len(v.frame) == 0 {
		return flow.MinTime + 1 // at any watermark
	}
	lifetime := o.spec.RangeLifetime() // one and a half times the range, as in Flink
	step := max(1, lifetime/opstate.TTLSteps)
	last := o.timeOf(v.frame[len(v.frame)-1].Row)
	roundedUp := flow.Time(rowdata.FloorDiv(int64(last), int64(step)) * int64(step)).Add(step - 1)
	return roundedUp.Add(lifetime)
}

// expireRange empties a partition if the watermark has passed its range, and otherwise sets a timer for that time.
func (o *overAggregate) expireRange(key string, v *partition, watermark flow.Time) {
	end := o.rangeEnd(v)
	switch {
	case v.waiting.Len() > 0: // the timers of those rows will call this again
	case end <= watermark:
		*v = partition{}
	default:
		v.rangeTimer.Set(o.timers, end, watermark, key)
	}
}

// dropIdle drops a partition whose time to live is over. There is one exception, for a RANGE of processing time: if the
// last row is still within the range, the partition gets a new time to live. That can happen after a restore from a
// release that stored access times rounded further down.
func (o *overAggregate) dropIdle(key string, now flow.Time) {
	if o.spec.Time == opspec.ByArrival && o.spec.EndsWithRange() {
		v, _ := o.table.GetOrCreate(key)
		if n := len(v.frame); n > 0 && o.timeOf(v.frame[n-1].Row).Add(flow.Time(o.spec.Preceding)) >= now {
			o.ttl.Renew(key, &v.lastAccess, o.ttl.Now())
			return
		}
	}
	if v := o.table.Find(key); v != nil && v.isPaged() {
		o.pagesOf(key, v.history).drop()
	}
	o.table.Remove(key)
}
