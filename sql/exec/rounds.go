package exec

import "github.com/weirstream/weir/flow"

// rounds spares visits in an operator whose keys are on the agenda once for each row. The first visit of a key in a round deals with
// all its rows up to the round's horizon. A watermark is one round. If it is stepwise, each watermarkInterval of it is one, so that
// the output stays roughly in the order of time after a source has coalesced its watermarks.
type rounds struct {
	number             uint64
	horizon, watermark flow.Time
}

// begin is called for each watermark.
func (r *rounds) begin(watermark flow.Time, stepwise bool) {
	if r.number, r.horizon, r.watermark = r.number+1, watermark, watermark; stepwise && watermark != flow.MaxTime {
		r.horizon = flow.MinTime
	}
}

// first reports whether a key that is due at t has had no visit in this round. visited is the round of its last one.
func (r *rounds) first(visited *uint64, t flow.Time) bool {
	if t > r.horizon {
		r.number, r.horizon = r.number+1, min(r.watermark, t.Add(watermarkInterval))
	}
	first := *visited != r.number
	*visited = r.number
	return first
}
