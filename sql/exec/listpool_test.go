package exec

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/weirstream/weir/sql/types"
)

func TestPooledListsShareNothing(t *testing.T) {
	l, random := newLayout(Form{types.Texts}, 0), rand.New(rand.NewPCG(1, 2))
	var pool listPool
	var lists [8]rowList
	var want [8][]string
	for step := range 20_000 {
		k, row := random.IntN(len(lists)), l.nullRow()
		if random.IntN(8<<k) == 0 {
			pool.release(l, &lists[k])
			want[k] = nil
		}
		*row.text(0) = strconv.Itoa(step)
		pool.reserve(l, &lists[k], lists[k].len()+1+random.IntN(3))
		l.add(&lists[k], row)
		want[k] = append(want[k], *row.text(0))
		if _, got := l.memory(&lists[k]); !slices.Equal(got, want[k]) {
			t.Fatalf("step %d: got %v, want %v", step, got, want[k])
		}
	}
	var list rowList
	if n := testing.AllocsPerRun(10, func() { pool.reserve(l, &list, 5); pool.release(l, &list) }); n > 0 {
		t.Errorf("%v allocations for a list of a size that was just released", n)
	}
}
