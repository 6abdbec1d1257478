package overflowtest

import (
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// Early makes keys with a few entries overflow into trees of tiny pages, until the test ends.
func Early(t *testing.T) {
	limit, bytes := overflow.MaxLimit, overflow.PageBytes
	overflow.MaxLimit, overflow.PageBytes = 2, 40
	t.Cleanup(func() { overflow.MaxLimit, overflow.PageBytes = limit, bytes })
}
