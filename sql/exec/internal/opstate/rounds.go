package opstate

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec"
)

// VisitRounds spares visits in an operator whose keys are on the agenda once for each row. The first visit of a key in a round deals with
// all its rows up to the round's horizon. A watermark is one round. If it is stepwise, each WatermarkInterval of it is one, so that
// the output stays roughly in the order of time after a source has coalesced its watermarks.
type VisitRounds struct {
	number             uint64
	Horizon, watermark flow.Time
}

// Begin is called for each watermark.
func (r *VisitRounds) Begin(watermark flow.Time, stepwise bool) {
	r.number, r.Horizon, r.watermark = r.number+1, watermark, watermark
	if stepwise && watermark != flow.MaxTime {
		r.Horizon = flow.MinTime
	}
}

// IsFirstVisit reports whether a key that is due at t has had no visit in this round. visited is the round of its last one.
func (r *VisitRounds) IsFirstVisit(visited *uint64, t flow.Time) bool {
	if t > r.Horizon {
		r.number, r.Horizon = r.number+1, min(r.watermark, t.Add(exec.WatermarkInterval))
	}
	first := *visited != r.number
	*visited = r.number
	return first
}
