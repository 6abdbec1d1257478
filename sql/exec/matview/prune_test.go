package matview

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func TestPrunedRowsEqualRowsWithNulls(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		var b column.Builder
		var whole, pruned []types.Value
		var unused []int
		for c := range 1 + random.IntN(18) {
			kind := random.IntN(2)
			v := []types.Value{random.Int64(), strings.Repeat("x", random.IntN(1<<random.IntN(9)))}[kind]
			if random.IntN(12) == 0 {
				v = nil
			}
			b.Types, whole, pruned = append(b.Types, idAndName[kind]), append(whole, v), append(pruned, v)
			if random.IntN(2) == 0 {
				unused, pruned[c] = append(unused, c), nil
			}
		}
		b.Row(operators.Insert, whole...)
		b.Row(operators.Insert, pruned...)
		form, copies := rowdata.FormOf(b.Types...), 1+random.Int64N(2)
		pack := func(i int) []byte { return form.Append(nil, &b.Batch, rowdata.UpTo(len(form)), i) }
		p := newPruner(form, unused)
		row, n, rest := cutStoredRow(p.append([]byte{9}, pack(0), copies)[1:])
		if !bytes.Equal(row, pack(1)) || n != copies || len(rest) > 0 {
			t.Fatalf("%v without %v gives %d copies of %q", whole, unused, n, row)
		}
	}
}
