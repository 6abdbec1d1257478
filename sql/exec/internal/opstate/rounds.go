package opstate

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec"
)

// VisitRounds avoids repeated work in an operator that registers a timer for each row, so that one watermark may fire
// many timers of the same key. The timers are fired in rounds, each of which covers the time up to its Horizon. At a
// key's first timer in a round, the operator processes all rows of the key up to the horizon. It ignores the key's
// other timers in that round.
//
// Normally a watermark is one round, whose horizon is the watermark. After a large advance, the output is then ordered
// by key rather than by time. To keep it roughly in the order of time, an advance can be divided into rounds of
// exec.WatermarkInterval.
type VisitRounds struct {
	number    uint64    // of the current round
	Horizon   flow.Time // a visit processes the rows up to this time
	watermark flow.Time
}

// Begin starts the rounds of a watermark. inTimeOrder divides its advance into several rounds, unless it is the final
// watermark.
func (r *VisitRounds) Begin(watermark flow.Time, inTimeOrder bool) {
	r.number++
	r.Horizon, r.watermark = watermark, watermark
	if inTimeOrder && watermark != flow.MaxTime {
		r.Horizon = flow.MinTime // so the first timer starts a round
	}
}

// IsFirstVisit reports whether a key whose timer is at t has had no visit in this round, and records the visit. visited
// points to a field in the key's state, which has the number of the round of its last visit. A timer after the horizon
// starts the next round.
func (r *VisitRounds) IsFirstVisit(visited *uint64, t flow.Time) bool {
	if t > r.Horizon {
		r.number++
		r.Horizon = min(r.watermark, t.Add(exec.WatermarkInterval))
	}
	first := *visited != r.number
	*visited = r.number
	return first
}
