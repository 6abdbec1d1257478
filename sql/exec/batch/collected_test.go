package batch

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
)

func TestAHotGroupCountsOnce(t *testing.T) {
	const budget, hotRows = 32 << 20, 10_000
	f, err := aggregate.Bind(aggregate.Call{Name: "LISTAGG", Args: boxedTypes[1:2]})
	if err != nil {
		t.Fatal(err)
	}
	spec := opspec.GroupSpec{Types: boxedTypes, Keys: []int{0}}
	spec.Aggregates = []opspec.Aggregate{{Func: f, Args: []int{1}, Filter: -1, Type: f.Result}}
	rows, text := boxedRows(30_000, func(i int) int64 { return int64(i) }), strings.Repeat("x", 1000)
	for range hotRows {
		rows = append(rows, boxed{int64(0), strings.Clone(text), int64(0)})
	}
	pool := scratch.NewPool(t.TempDir(), budget).Share(func(int64) error { return nil })
	batchRun{pool: pool, result: boxedTypes[:2]}.must(t, NewHashAggregate(spec), rows)
	if peak := pool.Peak(); peak < int64(hotRows*len(text)) || peak > budget {
		t.Errorf("%d bytes were counted for a group of %d", peak, hotRows*len(text))
	}
}
