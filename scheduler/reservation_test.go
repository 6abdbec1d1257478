package scheduler

import (
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestReservedSlotsGoToTheNextVersion(t *testing.T) {
	p := NewSlotPool(Fill)
	p.Join(TaskManager{ID: "a", Slots: 2})
	holds := func(job flow.JobID, want int) {
		t.Helper()
		if p.Held(job) != want {
			t.Fatalf("%s holds %d slots, want %d", job, p.Held(job), want)
		}
	}
	p.Request("old", make([]Want, 2))
	p.Request("waiting", make([]Want, 1))
	p.SetReservations([]Reservation{{[]flow.JobID{"old", "next"}, 2}, {[]flow.JobID{"of a lost node"}, 2}})
	p.Keep("old", nil)
	if _, err := p.Reserve("rescaled", make([]Want, 1)); err == nil {
		t.Error("a rescale takes a reserved slot")
	}
	p.Request("next", make([]Want, 1))
	holds("next", 1)
	holds("waiting", 0)
	p.SetReservations(nil)
	holds("waiting", 1)
}
