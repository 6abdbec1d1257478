package opstate

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec"
)

// VisitRounds avoids repeated visits in an operator that registers a timer for each row. The first visit of a key in a
// round processes all its rows up to the round's horizon, and further timers of that key are ignored.
//
// A watermark is one round. In stepwise mode, each exec.WatermarkInterval of its advance is one, so that the output
// stays roughly in the order of time after a source has coalesced its watermarks.
type VisitRounds struct {
	number    uint64    // of the current round
	Horizon   flow.Time // a visit processes the rows up to this time
	watermark flow.Time
}

// Begin starts the rounds of a watermark.
func (r *VisitRounds) Begin(watermark flow.Time, stepwise bool) {
	r.number++
	r.Horizon, r.watermark = watermark, watermark
	if stepwise && watermark != flow.MaxTime {
		r.Horizon = flow.MinTime
	}
}

// IsFirstVisit reports whether a key whose timer is at t has had no visit in this round, and records the visit. visited
// is the round of the key's last visit. A timer after the horizon starts the next round.
func (r *VisitRounds) IsFirstVisit(visited *uint64, t flow.Time) bool {
	if t > r.Horizon {
		r.number++
		r.Horizon = min(r.watermark, t.Add(exec.WatermarkInterval))
	}
	first := *visited != r.number
	*visited = r.number
	return first
}
