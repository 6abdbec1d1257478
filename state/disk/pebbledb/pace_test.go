package pebbledb

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestABacklogIsSpreadOverShortPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, previous := open(t, tiny(t, vfs.NewMem(), "state")), time.Duration(-1)
		for sublevels := int64(slowSublevels); sublevels < 30; sublevels += 4 {
			d.sublevels.Store(sublevels)
			d.charge(1 << 20)
			var total, longest time.Duration
			for range 100 {
				start := time.Now()
				for range 3 { // the steps of a turn
					d.pace()
				}
				if d.Paused() != (time.Since(start) > 0) {
					t.Fatalf("Paused is wrong after %v", time.Since(start))
				}
				total, longest = total+time.Since(start), max(longest, time.Since(start))
			}
			if total <= previous || longest > maxPause || (total == 0) != (sublevels == slowSublevels) {
				t.Errorf("%d sublevels: pauses of up to %v, and %v in all; with fewer it was %v", sublevels, longest, total, previous)
			}
			previous = total
		}
		d.charge(1 << 20)
		d.sublevels.Store(0)
		if d.pace(); d.delay != 0 {
			t.Errorf("the backlog is gone, and %v are still due", d.delay)
		}
	})
}
