package history

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
)

const second = flow.Time(1000)

func TestStore(t *testing.T) {
	var h Store
	hour := 3600 * second
	begin := flow.Time(1_700_000_000_000) / hour * hour
	for s := flow.Time(0); s < 24*3600; s += 10 { // a day, of which an hour is busy
		busy := float32(0)
		if s >= 3600 && s < 7200 {
			busy = 1
		}
		h.Add(begin+s*second, "a", Sample{In: float32(s), Busy: busy, Behind: float32(s)})
	}
	end := begin + 24*3600*second - 1
	day := h.Read("a", end, 24*3600*second, 24)
	if len(day) != 1 || len(day[0].In) != 24 {
		t.Fatalf("%d series, %+v", len(day), day)
	}
	if want := []float64{0, 1, 0}; !slices.Equal(day[0].Busy[:3], want) {
		t.Errorf("busy in the first hours: %v, want %v", day[0].Busy[:3], want)
	}
	last := h.Read("", end, hour, 1000)[0]
	if n := len(last.In); n != fineSteps || last.In[n-1] != 86400 || last.Behind[0] != 82800 {
		t.Errorf("%d steps, in the last %g records, behind at first %g", n, last.In[n-1], last.Behind[0])
	}
	if later := h.Read("", end+7200*second, 3600*second, 10)[0]; later.In[9] != -1 {
		t.Errorf("what nobody measured is %g", later.In[9])
	}
}

func TestLimitOfADay(t *testing.T) {
	const day = 24 * 3600 * second
	var h Store
	first := func() float64 { return h.Read("a", 2*day-1, day, coarseSteps)[0].In[0] }
	for at := day; at < 2*day; at += coarseStep {
		h.Add(at, "a", Sample{In: 7})
	}
	if got := first(); got != 7 {
		t.Errorf("the first step of the day is %g", got)
	}
	h.Add(2*day, "a", Sample{In: 9})
	if got := first(); got != -1 {
		t.Errorf("a step that is more than a day old is %g", got)
	}
}

func TestStoreForgets(t *testing.T) {
	var h Store
	for i := range MaxSeries + 5 {
		h.Add(flow.Time(i), fmt.Sprintf("job %06d", i), Sample{})
	}
	all := h.Read("", 5000*second, 10*second, 1)
	if len(all) != MaxSeries || all[0].Name != "job 000000" {
		t.Errorf("while all are updated, %d series are kept, the first is %s", len(all), all[0].Name)
	}
	if !h.Full(5*second) || h.Full(30*second) || new(Store).Full(0) {
		t.Errorf("full after a refusal: %v, and later: %v", h.Full(5*second), h.Full(30*second))
	}
	for i := range 5 {
		h.Add(30*second, fmt.Sprint("new ", i), Sample{})
	}
	all = h.Read("", 5000*second, 10*second, 1)
	if len(all) != MaxSeries || all[0].Name != "job 000005" {
		t.Errorf("%d series are kept, the first is %s", len(all), all[0].Name)
	}
}

func TestShort(t *testing.T) {
	for in, want := range map[float32]float64{0: 0, -1: -1, 1234.5: 1230, 0.12345: 0.123, 99.96: 100, 12.34: 12.3} {
		if got := short(in); got != want {
			t.Errorf("%g is written as %g, want %g", in, got, want)
		}
	}
}

func TestIdleSeriesAreBounded(t *testing.T) {
	var h Store
	h.Add(0, "long", Sample{})
	h.Add(10*idleAfter, "long", Sample{})
	for i := range 3 * maxIdle {
		h.Add(flow.Time(20+2*i)*idleAfter, fmt.Sprint("short ", i), Sample{})
	}
	if len(h.series) != maxIdle+1 || h.series["long"] == nil {
		t.Errorf("%d series are kept; the long one: %t", len(h.series), h.series["long"] != nil)
	}
	if h.Add(3*coarseStep*coarseSteps, "days later", Sample{}); len(h.series) != 1 {
		t.Errorf("%d series are kept after two days", len(h.series))
	}
}
