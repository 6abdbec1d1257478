package timeservice_test

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

func TestHold(t *testing.T) {
	ws := timeservice.NewSplitWatermarks(timeservice.Monotonous[int](), flow.MinTime, 0)
	expect := func(want flow.Time) {
		t.Helper()
		if got, _ := ws.Advanced(); got.Time != want {
			t.Errorf("got %d, want %d", got.Time, want)
		}
	}
	read := func(limit, newest flow.Time) {
		ws.Hold(limit)
		s := ws.Open(flow.MinTime, 0)
		s.Saw(newest)
		s.Polled(1, 0)
		ws.Close(s, 0)
	}
	read(10, 101)
	expect(10)
	read(20, 31)
	expect(20)
	read(5, 31) // the watermark never goes back
	expect(20)
	ws.Vacate(flow.Watermark{Time: flow.MinTime})
	expect(100)
}

func TestRecordsWithoutTimestampsAreActivity(t *testing.T) {
	s := timeservice.NewSplitWatermarks(timeservice.Monotonous[int](), flow.MinTime, 0).Open(flow.MinTime, 0)
	s.Polled(0, 5)
	before := s.Emitted()
	s.Polled(1, 7)
	if before || !s.Emitted() || s.Active() != 7 || s.Began() {
		t.Errorf("emitted %v and then %v, at %d; began %v", before, s.Emitted(), s.Active(), s.Began())
	}
}
