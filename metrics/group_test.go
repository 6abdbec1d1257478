package metrics

import (
	"fmt"
	"math"
	"testing"
	"time"
)

func TestGroup(t *testing.T) {
	var g Group
	c := g.Counter("orders")
	c.Inc()
	c.Add(4)
	if g.Counter("orders") != c {
		t.Error("a counter is made twice")
	}
	g.Gauge("open").Set(-2.5)
	h := g.Histogram("price")
	for i := range 1000 {
		h.Observe(float64(i + 1))
	}
	h.Observe(math.Inf(1))
	h.Observe(-1)
	g.Gauge("orders").Set(1) // another kind of that name
	got := map[string]float64{}
	g.Read(func(name, quantile string, v float64) { got[name+quantile] = v })
	if got["orders"] != 5 || got["open"] != -2.5 || got["price_count"] != 1002 || g.Refused() != 1 {
		t.Errorf("%v, %d refused", got, g.Refused())
	}
	for q, want := range map[string]float64{"0.5": 500, "0.99": 990} {
		if v := got["price"+q]; math.Abs(v-want) > .07*want {
			t.Errorf("quantile %s is %g, want about %g", q, v, want)
		}
	}
	for i := range 2 * MaxGroup {
		g.Counter(fmt.Sprint("user ", i)).Inc()
	}
	n := 0
	g.Read(func(string, string, float64) { n++ })
	if n > MaxGroup+8 || g.Refused() < MaxGroup {
		t.Errorf("%d values, %d refused", n, g.Refused())
	}
}

func BenchmarkCounter(b *testing.B) {
	var g Group
	c := g.Counter("n")
	for b.Loop() {
		c.Inc()
	}
}

func TestLimitOfAGroup(t *testing.T) {
	for count, refused := range map[int]int{100: 0, 101: 1} {
		var g Group
		for i := range count {
			g.Counter(fmt.Sprint("c", i)).Inc()
		}
		sum := 0.0
		g.Read(func(_, _ string, v float64) { sum += v })
		if sum != 100 || g.Refused() != refused {
			t.Errorf("of %d counters, %g are reported and %d refused", count, sum, g.Refused())
		}
	}
}

func TestMeter(t *testing.T) {
	var g Group
	m, got := g.Meter("orders"), map[string]float64{}
	for i, want := range []float64{0, 10, 10, 10, 5, 0} { // events end after a minute and a half
		g.Tick(time.Duration(i) * 30 * time.Second)
		g.Read(func(name, _ string, v float64) { got[name] = v })
		if got["orders"] != want || got["orders_count"] != float64(300*min(i, 3)) {
			t.Errorf("at tick %d: %v, want a rate of %g", i, got, want)
		}
		if i < 3 {
			m.Mark(300)
		}
	}
}
