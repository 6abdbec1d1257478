package overflowtest

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// Early makes keys with a few entries overflow into trees of tiny pages, until the test ends.
func Early(t *testing.T) {
	limit, bytes := overflow.MaxLimit, overflow.PageBytes
	overflow.MaxLimit, overflow.PageBytes = 2, 40
	t.Cleanup(func() { overflow.MaxLimit, overflow.PageBytes = limit, bytes })
}

// Check runs a script in rounds with a restore between them, once on the heap and once on changing backends, and checks that the
// output is the same. op returns the operator of a round. trees counts those of the latest operator, of which there must be some.
func Check(t *testing.T, script []ot.Event, op func(round int) operators.Operator, trees func() int) {
	t.Helper()
	const rounds = 10
	most := 0
	play := func(disk bool) (out []exectest.Change) {
		round := 0
		s := ot.Setup{New: func() operators.Operator { return op(round) }, Start: 10_000, Kept: true, MaxParallelism: 2}
		for events := range slices.Chunk(script, len(script)/rounds+1) {
			s.Disk, s.Incremental, s.Memory = disk && round%5 != 3, disk && round%5 < 2, int64(round%3)<<20
			h := ot.Open(t, s)
			h.Do(events...)
			s.Restore = []*ot.Snapshot{h.Snapshot()}
			out, most, round = append(out, ot.Take[exectest.Change](h, 0)...), max(most, trees()), round+1
		}
		return out
	}
	if want, got := play(false), play(true); most == 0 || !slices.Equal(got, want) {
		t.Errorf("with up to %d trees, the output is\n%v, and not\n%v", most, got, want)
	}
}
