package packed

import (
	"math"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func FuzzSameAsPack(f *testing.F) {
	f.Add("", int64(0), 0.0, false)
	f.Add(string(make([]byte, 300)), int64(math.MinInt64), math.Inf(-1), true)
	f.Add("\x05\x01\x01\xff\xff", int64(70), -1.5, true)
	ts := []types.Type{types.Of(types.Varchar), types.Of(types.BigInt), types.Of(types.Double), types.Of(types.Boolean)}
	row := types.Type{Kind: types.Row}
	for _, t := range ts {
		row.Fields = append(row.Fields, types.Field{Type: t})
	}
	array := types.Type{Kind: types.Array, Elem: &row}
	f.Fuzz(func(t *testing.T, s string, n int64, x float64, ok bool) {
		values, nulls := []types.Value{s, n, x, ok}, make([]types.Value, len(ts))
		b := column.Builder{Types: ts}
		for _, v := range [][]types.Value{values, nulls, values} {
			b.Row(operators.Insert, v...)
		}
		want := types.Pack(array, []types.Value{nulls, values})
		if got := string(AppendRows(nil, row.Fields, b.Columns, 1, 3)); !Flat(array) || got != want {
			t.Errorf("packed %q, want %q", got, want)
		}
	})
}
