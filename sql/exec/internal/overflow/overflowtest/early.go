package overflowtest

import (
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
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
