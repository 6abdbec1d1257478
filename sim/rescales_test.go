package sim

import (
	"testing"

	"github.com/weirstream/weir/actors"
)

func (r *Rescales) add(o Rescales) {
	r.Asked, r.Drains, r.Done, r.Preloaded = r.Asked+o.Asked, r.Drains+o.Drains, r.Done+o.Done, r.Preloaded+o.Preloaded
	for stage, n := range o.Struck {
		r.Struck[stage] += n
	}
}

// check fails if so many seeds should have reached a path that they have not.
func (r *Rescales) check(t *testing.T, seeds uint64) {
	t.Helper()
	t.Logf("%d rescales and %d drains: %d took effect, %d subtasks were loaded ahead; faults by stage: %v",
		r.Asked, r.Drains, r.Done, r.Preloaded, r.Struck)
	if seeds >= 40 && (r.Done == 0 || r.Preloaded == 0) {
		t.Error("no rescale has loaded state ahead")
	}
	for _, stage := range append(actors.RescaleStages(), takingOver) {
		if seeds >= 200 && r.Struck[stage] == 0 {
			t.Errorf("no fault came in the stage %q", stage)
		}
	}
}
