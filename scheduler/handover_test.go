package scheduler

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/jobgraph"
)

func planOfParallelism(t *testing.T, parallelism int) *Plan {
	t.Helper()
	g := &jobgraph.Graph{Name: "a"}
	g.AddNode(&jobgraph.Node{Name: "only", UID: "only"})
	j, err := g.Job(jobgraph.Options{Parallelism: parallelism})
	if err != nil {
		t.Fatal(err)
	}
	return NewPlan(j)
}

// placedJob has three slots, each on a TaskManager of its own.
func placedJob(t *testing.T) (*Job, []Grant) {
	t.Helper()
	j, err := NewJob("a", planOfParallelism(t, 3), Config{Restart: DefaultRestartConfig(), Rand: func() float64 { return 0 }})
	if err != nil {
		t.Fatal(err)
	}
	var placed []Grant
	for i := range 3 {
		placed = append(placed, Grant{Share{jobgraph.DefaultGroup, i}, Place{TaskManager: TaskManagerID(fmt.Sprint("tm", i))}})
	}
	if fx := j.Handle(1, Recovered{Placed: placed}); has[AllocateSlots](fx) || !has[StartSlot](fx) {
		t.Fatalf("a successor does not start in the places that it is given: %v", fx)
	}
	return j, placed
}

func has[E Effect](all []Effect) bool {
	return slices.ContainsFunc(all, func(fx Effect) bool { _, ok := fx.(E); return ok })
}

func TestYieldWaitsForAllSlotsAndKeepsTheirPlaces(t *testing.T) {
	j, placed := placedJob(t)
	events := []Event{
		Yield{"rescaling"}, SlotStopped{Slot: 0, Place: placed[0].Place}, MasterFailed{Cause: "too late to matter"},
		PullDeployment{Slot: 1, Place: placed[1].Place, Incarnation: 1}, TaskManagerLost{TaskManager: "tm2"},
		SlotStopped{Slot: 1, Place: placed[1].Place},
	}
	for i, ev := range events {
		fx := j.Handle(2, ev)
		if has[Yielded](fx) != (i == len(events)-1) || has[FreeSlots](fx) || has[AllocateSlots](fx) || has[Deploy](fx) || has[StartSlot](fx) {
			t.Errorf("%v: %v", ev, fx)
		}
	}
}

func TestCancelOvertakesYield(t *testing.T) {
	j, placed := placedJob(t)
	fx := append(j.Handle(2, Yield{"rescaling"}), j.Handle(2, CancelRequested{})...)
	for i, g := range placed {
		fx = append(fx, j.Handle(3, SlotStopped{Slot: SlotID(i), Place: g.Place})...)
	}
	if j.State() != Cancelled || has[Yielded](fx) || !has[FreeSlots](fx) {
		t.Errorf("%v after %v", j.State(), fx)
	}
}

func TestSuccessor(t *testing.T) {
	j, _ := placedJob(t)
	for _, c := range []struct {
		parallelism int
		avoid       TaskManagerID
		want        string
	}{
		{4, "", "[default/0→tm0[0] default/1→tm1[0] default/2→tm2[0]] [default/3]\n"},
		{3, "tm1", "[default/0→tm0[0] default/2→tm2[0]] [default/1]\n"},
		{2, "tm0", "[default/0→tm2[0] default/1→tm1[0]] []\n"},
	} {
		if got := fmt.Sprintln(j.Successor(planOfParallelism(t, c.parallelism), c.avoid)); got != c.want {
			t.Errorf("parallelism %d without %q: %swant %s", c.parallelism, c.avoid, got, c.want)
		}
	}
}
