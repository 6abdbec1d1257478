package engine

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestHeapRoomFollowsTheGuard(t *testing.T) {
	for fraction, room := range map[float64]int64{0: 500, 0.5: 100, 1: 600} {
		r := newHeapRoom(1000, fraction, func() int64 { return 400 }, func() {})
		if !r.fits(room) || r.fits(room+1) {
			t.Errorf("the fraction %v does not leave %d bytes", fraction, room)
		}
	}
}

func TestAFullHeapIsNotCollectedForEachQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		size, live, collections := int64(950), int64(950), 0
		r := newHeapRoom(1000, 0.9, func() int64 { return size }, func() { size, collections = live, collections+1 })
		for range 10 {
			if r.fits(0) || collections != 2 {
				t.Fatalf("want a refusal after 2 collections; there were %d", collections)
			}
		}
		live = 500
		time.Sleep(refusalTime)
		if !r.fits(0) {
			t.Error("the refusal has not expired")
		}
	})
}
