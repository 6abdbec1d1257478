package exec

import (
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

func TestPeriodicWatermarksTravelWithWaves(t *testing.T) {
	for _, period := range []flow.Time{15, 75, 100} {
		waves, dues := connectors.Waves{Period: time.Duration(period) * time.Millisecond}, map[flow.Time]bool{}
		for emittedAt := range 5 * WatermarkInterval {
			due, alarm := nextPeriodic(emittedAt, waves)
			dues[due] = true
			if due <= emittedAt+WatermarkInterval/2 || alarm%period != 0 || alarm < due+period || alarm >= due+2*period {
				t.Fatalf("period %d: the watermark after %d is due at %d, with an alarm at %d", period, emittedAt, due, alarm)
			}
		}
		if len(dues) > 6 {
			t.Errorf("period %d: watermarks are due at %d times in five intervals", period, len(dues))
		}
	}
	for period, want := range map[time.Duration]flow.Time{0: 207, time.Second: 200} {
		if due, alarm := nextPeriodic(7, connectors.Waves{Period: period}); due != want || alarm != want {
			t.Errorf("period %v: the watermark is due at %d, with an alarm at %d; want %d", period, due, alarm, want)
		}
	}
}
