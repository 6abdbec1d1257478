package actors

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/scheduler"
)

func TestExtensionsFollowTheReleasedMessages(t *testing.T) {
	const released = 30
	if len(releasedWire) != released {
		t.Fatalf("%d released messages, want %d: append new ones to extensionWire", len(releasedWire), released)
	}
	for i, k := range slices.Concat(releasedWire, extensionWire) {
		if int(numbers[k.typ]) != i {
			t.Errorf("%v has number %d, want %d", k.typ, numbers[k.typ], i)
		}
	}
}

// A job has an extension only while every one of its slots has announced it.
func TestJobSupportsWhatAllSlotsAnnounce(t *testing.T) {
	j := newJob(newStage(t).env, "job", Ref{}, 1, nil)
	j.plans = &scheduler.Plan{Slots: make([]scheduler.Slot, 2)}
	j.plans.Slots[1].ID = 1
	at := func(tm scheduler.TaskManagerID) scheduler.Place {
		return scheduler.Place{TaskManager: tm, Address: "there"}
	}
	check := func(when string, e extension, want bool) {
		t.Helper()
		if got := j.supports(e); got != want {
			t.Errorf("%s: supports(%s) = %v", when, e, got)
		}
	}
	j.requestSplits(announcement(placedSlot{0, at("new")}, []extension{"a", "b"}))
	j.slots[0] = at("new")
	check("one slot is not deployed", "a", false)
	j.slots[1] = at("old")
	check("one slot announces nothing", "a", false)
	j.requestSplits(announcement(placedSlot{1, at("newer")}, []extension{"a", "unknown"}))
	check("the announcement is from another place", "a", false)
	j.slots[1] = at("newer")
	check("both have it", "a", true)
	check("one has it", "b", false)
}
