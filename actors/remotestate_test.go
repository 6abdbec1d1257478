package actors

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
)

func TestTheNextSlotIsToldOfDamage(t *testing.T) {
	s := newStage(t)
	j := newJob(s.env, testJob, Ref{}, 1, nil)
	damage := &state.DiskError{Err: fmt.Errorf("state: %w", &state.SuspectError{Run: "shared/1@0", Err: errors.New("damaged")})}
	for range 2 {
		j.slotFailed((&slotFailure{cause: failureOf(damage)}).report(0))
	}
	next := scheduler.Deploy{Place: scheduler.Place{TaskManager: "other"}}
	at := placedSlot{next.Slot, next.Place}
	j.actors[at] = slotActor{at: Ref{"elsewhere:1", "slot"}}
	j.sendSuspects(next) // it may be of an earlier release
	j.announced(announcement(at, extensions))
	j.sendSuspects(next)
	if got := only[suspectRuns](t, s.took()).Runs; !slices.Equal(got, []string{"shared/1@0"}) {
		t.Errorf("suspects: %q", got)
	}
}
