package aggregate

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unsafe"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// The loops over rows, groups and accumulators leave the bytes and the results that single calls do.
func TestLoopsEqualSingleCalls(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	ts := []types.Type{types.Of(types.BigInt), types.Of(types.Double), {Kind: types.Decimal, Precision: 38, Scale: 2}, types.Of(types.Varchar)}
	b := column.Builder{Types: ts}
	for range 150 {
		n := random.Int64N(19) - 9
		row := []types.Value{n << 59, 1 / float64(n), types.Product(n*1e18, 9e18>>(random.IntN(2)*62)), strings.Repeat("x", int(n*n))}
		row[random.IntN(len(row))] = nil
		b.Row([]operators.Op{operators.Insert, operators.UpdateAfter, operators.Delete}[random.IntN(3)], row...)
	}
	for _, name := range []string{"COUNT", "SUM", "$SUM0", "AVG", "MIN", "MAX"} {
		for k := range 3 {
			compareLoops(t, Call{Name: name, Args: ts[k : k+1]}, b.N, nil, &b.Columns[k])
			compareLoops(t, Call{Name: name, Args: ts[k : k+1], Retract: true}, b.N, b.Ops, &b.Columns[k])
			for _, distinct := range []bool{false, true} {
				compareScan(t, Call{Name: name, Args: ts[k : k+1], Distinct: distinct}, b.N, nil, &b.Columns[k])
				compareScan(t, Call{Name: name, Args: ts[k : k+1], Distinct: distinct, Retract: true}, b.N, b.Ops, &b.Columns[k])
			}
		}
	}
	compareLoops(t, Call{Name: "COUNT", Args: ts[2:], Distinct: true}, b.N, nil, &b.Columns[2], &b.Columns[3])
	compareLoops(t, Call{Name: "LISTAGG", Args: ts[3:], Distinct: true}, b.N, nil, &b.Columns[3])
}

func compareLoops(t *testing.T, c Call, rows int, ops []operators.Op, args ...*column.Column) {
	const groups = 24
	f, err := Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	var looped, single, ofRow []unsafe.Pointer
	for range groups {
		looped, single = append(looped, f.New()), append(single, f.New())
	}
	for r := range rows {
		g := r * r % (groups - 1) // half of them stay empty
		ofRow = append(ofRow, looped[g])
		f.add(single[g], args, r, sign(ops, int32(r)))
	}
	for from, n := 0, 1; from < rows; from, n = from+n, n+3 {
		to := min(from+n, rows)
		f.Add(ofRow[from:to], 0, args, column.All(to)[from:], ops)
	}
	var m Merger
	if m.Include(f, 0) {
		for g := range groups - 1 {
			m.Merge(looped[g], looped[g+1])
			f.Merge(single[g], single[g+1], 0)
		}
	}
	var got, want column.Column
	got.Grow(f.Result.Physical(), groups)
	f.Value(looped, 0, &got)
	for g := range groups {
		a, b := &Accumulator{f, looped[g]}, &Accumulator{f, single[g]}
		b.Result(&want, g)
		if x, y := fmt.Sprint(got.Value(f.Result, g), a.Append(nil)), fmt.Sprint(want.Value(f.Result, g), b.Append(nil)); x != y {
			t.Fatalf("%+v, group %d: got %s, want %s", c, g, x, y)
		}
	}
}

func compareScan(t *testing.T, c Call, rows int, ops []operators.Op, args ...*column.Column) {
	f, err := Bind(c)
	if err != nil {
		t.Fatal(err)
	}
	scanned, single := []unsafe.Pointer{f.New(), f.New()}, []*Accumulator{f.Accumulator(), f.Accumulator()}
	var got, want column.Column
	s := Steps{Args: args, Ops: ops, Out: &got, First: 1}
	for r := range int32(rows) {
		a := single[r%2]
		s.Accs, s.Rows = append(s.Accs, scanned[r%2]), append(s.Rows, NoRow)
		if r%11 != 0 {
			s.Rows[r] = r
			f.Add([]unsafe.Pointer{a.acc}, 0, args, []int32{r}, ops)
		}
		a.Result(&want, int(r))
	}
	got.Grow(f.Result.Physical(), 1+rows)
	f.Scan(s, 0)
	for r := range rows {
		if x, y := fmt.Sprint(got.Value(f.Result, 1+r)), fmt.Sprint(want.Value(f.Result, r)); x != y {
			t.Fatalf("%+v, row %d: got %s, want %s", c, r, x, y)
		}
	}
	if x, y := (&Accumulator{f, scanned[0]}).Append(nil), single[0].Append(nil); string(x) != string(y) {
		t.Fatalf("%+v: stored as %x, want %x", c, x, y)
	}
}
