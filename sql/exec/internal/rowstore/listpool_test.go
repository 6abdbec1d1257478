package rowstore

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func TestPooledListsShareNothing(t *testing.T) {
	l, random := NewLayout(rowdata.Form{types.Texts}, 0), rand.New(rand.NewPCG(1, 2))
	var pool ListPool
	var lists [8]List
	var want [8][]string
	for step := range 20_000 {
		k, row := random.IntN(len(lists)), l.NullRow()
		if random.IntN(8<<k) == 0 {
			pool.Release(l, &lists[k])
			want[k] = nil
		}
		*row.Text(0) = strconv.Itoa(step)
		pool.Reserve(l, &lists[k], lists[k].Len()+1+random.IntN(3))
		l.add(&lists[k], row)
		want[k] = append(want[k], *row.Text(0))
		if _, got := l.memory(&lists[k]); !slices.Equal(got, want[k]) {
			t.Fatalf("step %d: got %v, want %v", step, got, want[k])
		}
	}
	var list List
	if n := testing.AllocsPerRun(10, func() { pool.Reserve(l, &list, 5); pool.Release(l, &list) }); n > 0 {
		t.Errorf("%v allocations for a list of a size that was just released", n)
	}
}
