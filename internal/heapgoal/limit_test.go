package heapgoal

import (
	"math"
	"testing"
)

func TestLimitFor(t *testing.T) {
	for _, c := range []struct {
		name             string
		used, live, want int64 // MiB, with a budget of 800
	}{
		{"no state yet", 0, 10, 800},
		{"full tables", 560, 620, 800},
		{"a job on the heap beside them may double", 560, 1660, 2660},
		{"a key that is larger than the budget", 1000, 1000, 1100},
	} {
		if got := limitFor(800<<20, (c.live-c.used)<<20, c.live<<20, 0, math.MaxInt64) >> 20; got != c.want {
			t.Errorf("%s: %d MiB, want %d", c.name, got, c.want)
		}
	}
}

func TestGarbageLeavesRoomBelowTheLimit(t *testing.T) {
	for _, c := range []struct {
		name       string
		live, want int64 // MiB, with a full budget of 128 and a limit of 1,000
	}{
		{"far below the limit", 200, 256},
		{"where doubling would reach the limit", 660, 830},
		{"near the limit, the budget's own share remains", 980, 996},
	} {
		if got := limitFor(128<<20, (c.live-128)<<20, c.live<<20, 0, 1000<<20) >> 20; got != c.want {
			t.Errorf("%s: %d MiB, want %d", c.name, got, c.want)
		}
	}
}

func TestFitsKeepsToTheCap(t *testing.T) {
	defer Cap(0)
	if Cap(1 << 30); Fits(2<<30) || !Fits(1<<20) {
		t.Error("2 GiB fit under a cap of 1 GiB, or 1 MiB does not")
	}
}
