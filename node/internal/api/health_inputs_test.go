package api

import (
	"testing"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// sampleSplit samples one split beside another that keeps up. Fluss reported the lag of the newest one (apache/fluss, report 3304).
func sampleSplit(in *inputHistory, read, pending int64, now flow.Time) {
	var r actors.Reading
	r.Splits = []operators.SplitView{{ID: "slow"}, {ID: "fast"}}
	slow, fast := &r.Splits[0], &r.Splits[1]
	slow.Measured, slow.Records, slow.Pending = true, read, pending
	fast.Measured, fast.Records, fast.Pending = true, 100*int64(now), min(pending, 2)
	in.sample([]actors.Reading{r}, false, now)
}

func TestAgeOfUnreadInput(t *testing.T) {
	const away = connectors.Unreachable
	for name, c := range map[string]struct {
		samples [][2]int64 // read and pending, at the times 1, 2 and so on
		want    flow.Time
	}{
		"stuck":                   {[][2]int64{{0, 10}, {0, 10}, {0, 30}}, 1},
		"always a little behind":  {[][2]int64{{0, 10}, {100, 10}, {200, 10}}, 3},
		"falling behind":          {[][2]int64{{0, 10}, {5, 15}, {10, 20}}, 2},
		"caught up":               {[][2]int64{{0, 10}, {10, 0}}, 0},
		"marker of a transaction": {[][2]int64{{9, 1}, {9, 1}}, 0},
		"count restarts":          {[][2]int64{{500, 10}, {0, 10}, {10, 5}}, 3},
		"outage":                  {[][2]int64{{5, 0}, {5, away}, {5, away}}, 2},
		"outage with a backlog":   {[][2]int64{{5, 9}, {5, away}}, 1},
		"outage is over":          {[][2]int64{{5, away}, {5, -1}}, 0},
	} {
		var in inputHistory
		for i, s := range c.samples {
			sampleSplit(&in, s[0], s[1], flow.Time(i+1))
		}
		if got := in.unreadSince(); got != c.want {
			t.Errorf("%s: unread since %d, want %d", name, got, c.want)
		}
	}
}

func TestAgeOfALongBacklog(t *testing.T) {
	const end = 40_000
	var in inputHistory
	for now := int64(1); now <= end; now++ {
		sampleSplit(&in, 5*now, 5*now, flow.Time(now)) // it reads half as fast as records arrive
	}
	if got := in.unreadSince(); got < end*0.5 || got > end*0.55 || len(in.backlogs[splitKey{id: "slow"}].marks) > maxMarks {
		t.Errorf("unread since %d, want about %d", got, end/2)
	}
}
