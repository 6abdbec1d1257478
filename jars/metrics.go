package jars

import (
	"math"

	"github.com/weirstream/weir/operators"
)

func applyMetrics(b *body, to *operators.Counters) {
	for b.more() {
		switch m := readMessage[metricReport](b); m.Kind {
		case metricCounter:
			to.User.Counter(m.Name).Add(m.Value)
		case metricGauge:
			to.User.Gauge(m.Name).Set(math.Float64frombits(uint64(m.Value)))
		case metricMeter:
			to.User.Meter(m.Name).Mark(m.Value)
		case metricLate:
			to.LateDropped.Add(m.Value)
		}
	}
}
