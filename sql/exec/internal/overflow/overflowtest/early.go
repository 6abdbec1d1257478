package overflowtest

import (
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/state/keyed"
)

// Early makes keys with a few entries overflow into trees of tiny pages, until the test ends.
func Early(t *testing.T) {
	limit, busy, bytes, queued := overflow.MaxLimit, overflow.MaxBusy, overflow.PageBytes, overflow.MaxQueuedBytes
	runKeys := overflow.MinRunKeys
	overflow.MaxLimit, overflow.MaxBusy, overflow.PageBytes, overflow.MaxQueuedBytes = 2, 12, 40, 500
	overflow.MinRunKeys = 2
	t.Cleanup(func() {
		overflow.MaxLimit, overflow.MaxBusy, overflow.PageBytes, overflow.MaxQueuedBytes = limit, busy, bytes, queued
		overflow.MinRunKeys = runKeys
	})
}

// TinySets is Early, and also makes a set of a few values too large for memory.
func TinySets(t *testing.T) {
	Early(t)
	old := overflow.MaxSetBytes
	overflow.MaxSetBytes = func(*keyed.Store, int) int { return 200 }
	t.Cleanup(func() { overflow.MaxSetBytes = old })
}
