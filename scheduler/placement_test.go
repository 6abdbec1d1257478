package scheduler

import (
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestPlacement(t *testing.T) {
	type step struct {
		job   flow.JobID
		first Want
		want  string // the TaskManager of each slot
	}
	for name, c := range map[string]struct {
		placement Placement
		loadOfA   float64
		steps     []step
	}{
		"idle jobs alternate":      {ByLoad, 0.05, []step{{job: "1", want: "aa"}, {job: "2", want: "b"}, {job: "3", want: "b"}}},
		"load outweighs slots":     {ByLoad, 0.9, []step{{job: "1", want: "bbb"}, {job: "2", want: "b"}, {job: "3", want: "a"}}},
		"a job stays on one node":  {ByLoad, 0.9, []step{{job: "1", want: "bbb"}, {job: "2", want: "aa"}, {job: "2", want: "a"}}},
		"a wide job fills a node":  {ByLoad, 0.9, []step{{job: "1", want: "bbbbaa"}}},
		"local recovery":           {ByLoad, 0.9, []step{{"1", Want{Prefer: "a"}, "aa"}}},
		"a failing disk":           {ByLoad, 0.9, []step{{job: "1", want: "b"}, {"1", Want{Avoid: "b"}, "a"}}},
		"Fill ignores the load":    {Fill, 0.9, []step{{job: "1", want: "a"}, {job: "2", want: "a"}}},
		"Spread breaks ties by it": {Spread, 0.9, []step{{job: "1", want: "bab"}}},
	} {
		p := NewSlotPool(c.placement)
		p.Join(TaskManager{ID: "a", Address: "a", Slots: 4})
		p.Join(TaskManager{ID: "b", Address: "b", Slots: 4})
		p.SetLoad("a", c.loadOfA)
		p.SetLoad("gone", 1)
		for i, s := range c.steps {
			wants, got := make([]Want, len(s.want)), ""
			wants[0] = s.first
			for _, g := range p.Request(s.job, wants)[0].Event.(SlotsGranted).Grants {
				got += g.Place.Address
			}
			if got != s.want {
				t.Errorf("%s: request %d is placed on %s, want %s", name, i, got, s.want)
			}
		}
	}
}
