package heapgoal

import (
	"math"
	"runtime"
	"runtime/metrics"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
)

func TestPercent(t *testing.T) {
	const mb, none = 1 << 20, math.MaxInt64
	for _, c := range []struct {
		live, other, limit uint64
		want               int
	}{
		{0, 0, none, 800}, {mb, 0, none, 800}, {10 * mb, 0, none, 500}, {10 * mb, 50 * mb, none, 100}, {20 * mb, 0, none, 200},
		{32 * mb, 0, none, 100}, {1 << 40, 0, none, 100}, {100 * mb, 0, 2000 * mb, 300}, {500 * mb, 0, 2000 * mb, 150}, {1500 * mb, 0, 2000 * mb, 100},
	} {
		if got := percent(c.live, c.other, c.limit); got != c.want {
			t.Errorf("%d and %d bytes of %d: %d %%, want %d", c.live, c.other, c.limit, got, c.want)
		}
	}
}

var kept []byte

// The percentage follows what is alive from collection to collection.
func TestSet(t *testing.T) {
	await := func(what string, ok func(percent uint64) bool) {
		t.Helper()
		m := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		wait.Until(t, what, func() bool {
			runtime.GC()
			metrics.Read(m)
			return ok(m[0].Value.Uint64())
		})
	}
	(&keeper{collapse: func() {}, limit: math.MaxInt64, percent: normal, pages: hugePages{advise: func(bool) {}}}).collected()
	await("little is alive", func(p uint64) bool { return p > normal })
	kept = make([]byte, 2*floor)
	await("much is alive", func(p uint64) bool { return p == normal })
	kept = nil
	await("little again", func(p uint64) bool { return p > normal })
}
