package jars

import (
	"math"

	"github.com/weirstream/weir/operators"
)

// The kinds in replyMetrics. Counters and meters come as their change.
const (
	metricCounter = iota
	metricGauge
	metricLate
	metricMeter
)

func applyMetrics(b *body, to *operators.Counters) {
	for b.more() {
		switch kind, name, value := b.int8(), string(b.bytes()), b.int64(); kind {
		case metricCounter:
			to.User.Counter(name).Add(value)
		case metricGauge:
			to.User.Gauge(name).Set(math.Float64frombits(uint64(value)))
		case metricMeter:
			to.User.Meter(name).Mark(value)
		case metricLate:
			to.LateDropped.Add(value)
		}
	}
}
