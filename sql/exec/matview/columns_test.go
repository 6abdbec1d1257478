package matview

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// randomValue has about so many bits.
func randomValue(random *rand.Rand, t types.Type, bits int) types.Value {
	switch n := int64(random.Uint64()) >> (64 - bits); {
	case random.IntN(20) == 0:
		return nil
	case t.Kind == types.BigInt:
		return n
	case t.Kind == types.Double:
		return []float64{float64(n) / 3, math.Inf(-1), 0}[random.IntN(3)]
	default:
		return strings.Repeat(fmt.Sprint(n), random.IntN(bits))
	}
}

func TestColumnBlocksKeepAllValues(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for bits := 1; bits <= 64; bits++ {
		var ts []types.Type
		var unused []int
		for c := range 1 + random.IntN(11) {
			ts = append(ts, types.Of([]types.Kind{types.BigInt, types.Double, types.Varchar}[random.IntN(3)]))
			if random.IntN(3) == 0 || bits == 16 {
				unused = append(unused, c)
			}
		}
		text := func(b *column.Batch, row int) (s string) {
			for c := range ts {
				if !slices.Contains(unused, c) {
					s += fmt.Sprint(b.Columns[c].Value(ts[c], row), "|")
				}
			}
			return s
		}
		scan, err := NewStoreScan(ts, StoreFilter{Unused: unused})
		if err != nil {
			t.Fatal(err)
		}
		scan.UseBlocks()
		missing, rows := map[string]int64{}, bits-1
		if bits%16 == 0 || bits == 3 {
			rows += 2 * column.BatchRows
		}
		for range rows {
			b, values, copies := column.Builder{Types: ts}, []types.Value{}, 1+random.Int64N(10)/9
			for _, typ := range ts {
				values = append(values, randomValue(random, typ, bits))
			}
			b.Row(operators.Insert, values...)
			scan.Add(nil, appendStoredRow(nil, scan.form.Append(nil, &b.Batch, rowdata.UpTo(len(ts)), 0), copies))
			missing[text(&b.Batch, 0)] += copies
		}
		scan.Finish()
		r := NewStoredRows(ts, slices.Clip(scan.Rows))
		for r.Unused, r.Reuse = unused, true; r.More(); {
			b, err := r.Next()
			if err != nil {
				t.Fatal(err)
			}
			for i := range b.N {
				missing[text(&b, i)]--
			}
		}
		for row, n := range missing {
			if n != 0 {
				t.Fatalf("%v without %v lacks %d copies of %s", ts, unused, n, row)
			}
		}
	}
}
