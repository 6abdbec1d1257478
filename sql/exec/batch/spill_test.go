package batch

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// These tests run the batch operators with and without enough memory, and compare them with plain loops.

// boxed is a row: an integer key, a string key, and a value.
type boxed = []types.Value

var boxedTypes = []types.Type{types.Of(types.BigInt), types.Of(types.Varchar), types.Of(types.BigInt)}

// budgets are bytes of memory: none, some, and enough.
var budgets = []int64{0, 1 << 20, 1 << 30}

// failing is a subtask whose failures are panics.
type failing struct{ operators.Runtime }

func (failing) Fail(err error) { panic(err) }

// batchRun feeds the inputs of a batch operator one after the other, beginning with input first.
type batchRun struct {
	pool    *scratch.Pool
	first   int
	result  []types.Type
	stopped chan struct{}
}

func (r batchRun) run(t *testing.T, op operators.Operator, inputs ...[]boxed) (rows []boxed, err error) {
	t.Helper()
	ins, outs := op.Ports()
	sink := &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
		for _, i := range b.Selected() {
			rows = append(rows, b.Values(r.result, int(i)))
		}
	}}
	ctx := &operators.Context{Name: "op", Scratch: r.pool, Task: failing{}, Stopped: r.stopped}
	if err := errors.Join(outs[0].Attach(sink), op.Open(ctx)); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if failure := recover(); failure != nil {
			err = failure.(error)
		}
		if err := op.Close(); err != nil || r.pool.Used() != 0 {
			t.Errorf("after Close, %d bytes are reserved: %v", r.pool.Used(), err)
		}
	}()
	for n := range inputs {
		s := (r.first + n) % len(inputs)
		for some := range slices.Chunk(inputs[s], 700) {
			b := column.Builder{Types: boxedTypes}
			b.Row(operators.Insert, int64(1), "filtered out", int64(1))
			for _, row := range some {
				b.Row(operators.Insert, row...)
			}
			b.Rows = column.All(b.N)[1:]
			ins[s].(*operators.Input[column.Batch]).Record(&b.Batch, 0)
		}
		if ender, ok := op.(operators.InputEnder); ok && n < len(inputs)-1 {
			ender.EndInput(s)
		}
	}
	op.Watermark(flow.Watermark{Time: flow.MaxTime})
	op.Watermark(flow.Watermark{Time: flow.MaxTime})
	return rows, nil
}

func (r batchRun) must(t *testing.T, op operators.Operator, inputs ...[]boxed) []boxed {
	t.Helper()
	rows, err := r.run(t, op, inputs...)
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

// boxedRows makes n rows whose values count up. key gives both keys of a row; a negative number is NULL.
func boxedRows(n int, key func(i int) int64) (rows []boxed) {
	for i := range n {
		row := boxed{nil, nil, int64(i)}
		if k := key(i); k >= 0 {
			row[0], row[1] = k, fmt.Sprint("k", k)
		}
		rows = append(rows, row)
	}
	return rows
}

// digestOf identifies a multiset of rows.
func digestOf(rows []boxed) (digest [2]uint64) {
	for _, row := range rows {
		h := uint64(0)
		for _, v := range row {
			switch v := v.(type) {
			case int64:
				h ^= uint64(v)
			case string:
				h ^= flow.HashString(v)
			default:
				h ^= rowdata.NullMark
			}
			h = flow.HashUint64(h + 1)
		}
		digest = [2]uint64{digest[0] + 1, digest[1] + h}
	}
	return digest
}

func joinResult(kind opspec.JoinKind) []types.Type {
	if kind >= opspec.Semi {
		return boxedTypes
	}
	return slices.Concat(boxedTypes, boxedTypes)
}

// joinedByLoops joins the rows with equal first columns that pass a test.
func joinedByLoops(kind opspec.JoinKind, nullSafe bool, passes func(l, r boxed) bool, left, right []boxed) (rows []boxed) {
	byKey, matched, nulls := map[types.Value][]int{}, make([]bool, len(right)), make(boxed, len(boxedTypes))
	for i, r := range right {
		if r[0] != nil || nullSafe {
			byKey[r[0]] = append(byKey[r[0]], i)
		}
	}
	for _, l := range left {
		found := false
		for _, i := range byKey[l[0]] {
			if passes(l, right[i]) {
				found, matched[i] = true, true
				if kind < opspec.Semi {
					rows = append(rows, slices.Concat(l, right[i]))
				}
			}
		}
		switch {
		case kind == opspec.Semi && found, kind == opspec.Anti && !found:
			rows = append(rows, l)
		case !found && (kind == opspec.LeftOuter || kind == opspec.FullOuter):
			rows = append(rows, slices.Concat(l, nulls))
		}
	}
	for i, r := range right {
		if !matched[i] && (kind == opspec.RightOuter || kind == opspec.FullOuter) {
			rows = append(rows, slices.Concat(nulls, r))
		}
	}
	return rows
}

// pairFilter makes a condition of a function of the two rows' batch, and counts the pairs that it tests.
func pairFilter(tested *int, passes func(b *column.Batch, i int32) bool) func(*opspec.Runtime) opspec.Filter {
	return func(*opspec.Runtime) opspec.Filter {
		return func(b *column.Batch, rows []int32) []int32 {
			*tested += len(rows)
			return slices.DeleteFunc(slices.Clone(rows), func(i int32) bool { return !passes(b, i) })
		}
	}
}

func hashJoinOf(kind opspec.JoinKind, keys ...int) HashJoinSpec {
	side := opspec.Side{Types: boxedTypes, Keys: keys}
	return HashJoinSpec{JoinSpec: opspec.JoinSpec{Kind: kind, Left: side, Right: side}}
}

// Other engines have lost rows after a partition with an empty side (apache/drill#1546), failed at the second level of
// partitioning (databendlabs/databend#20512), and run out of memory on one hot key (ClickHouse/ClickHouse#110527) or on
// NULL keys (facebookincubator/velox#18601).
func TestHashJoinSpills(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	random := func(keys int64) func(int) int64 { return func(int) int64 { return rng.Int64N(keys) - 1 } }
	halfAre := func(key int64) func(int) int64 {
		return func(i int) int64 { return []int64{key, int64(i)}[i%2] }
	}
	extreme := func(i int) int64 { return int64(i%3) * (math.MaxInt64 / 2) }
	shapes := []struct {
		name        string
		left, right []boxed
	}{
		{"uniform", boxedRows(3000, random(4000)), boxedRows(4000, random(4000))},
		{"hot key", boxedRows(4000, halfAre(1)), boxedRows(5000, func(i int) int64 { return int64(i / 2) })},
		{"hot key only", boxedRows(2500, func(int) int64 { return 7 }), boxedRows(3000, func(i int) int64 { return int64(i) })},
		{"null keys", boxedRows(5000, func(i int) int64 { return int64(i) - 2 }), boxedRows(4000, halfAre(-1))},
		{"few keys on one side", boxedRows(2000, random(3)), boxedRows(3000, func(i int) int64 { return int64(i) })},
		{"wide range", boxedRows(30, extreme), boxedRows(20, extreme)},
		{"empty", boxedRows(2000, random(50)), nil},
	}
	for _, shape := range shapes {
		for kind := opspec.Inner; kind <= opspec.Anti; kind++ {
			for round := range 4 {
				left, right := shape.left, shape.right
				if round%2 == 1 {
					left, right = right, left
				}
				spec, passes := hashJoinOf(kind, [][]int{{0}, {1}, {0, 1}}[rng.IntN(3)]...), func(_, _ boxed) bool { return true }
				nullSafe := rng.IntN(3) == 0
				spec.BuildLeft, spec.NullSafe = rng.IntN(2) == 0, []bool{nullSafe, nullSafe}
				if rng.IntN(2) == 0 {
					passes = func(l, r boxed) bool { return (l[2].(int64)+r[2].(int64))%3 == 0 }
					spec.Condition = pairFilter(new(int), func(b *column.Batch, i int32) bool {
						return (b.Columns[2].Ints[i]+b.Columns[5].Ints[i])%3 == 0
					})
				}
				pool := scratch.NewPool(t.TempDir(), budgets[[]int{0, 0, 1, 2}[round]])
				got := batchRun{pool: pool, first: rng.IntN(2), result: joinResult(kind)}.must(t, NewHashJoin(spec), left, right)
				if want := joinedByLoops(kind, nullSafe, passes, left, right); digestOf(got) != digestOf(want) {
					t.Errorf("%s, %v, round %d: %d rows, want %d", shape.name, kind, round, len(got), len(want))
				}
				if spilled := pool.Spilled() > 0; round == 0 && !spilled || round == 3 && spilled {
					t.Errorf("%s, %v, round %d: spilled %d bytes", shape.name, kind, round, pool.Spilled())
				}
			}
		}
	}
}

// A build side far above its estimate stays within the budget, and a hot key is not partitioned again and again
// (matrixorigin/matrixone#26436).
func TestHashJoinKeepsItsBudget(t *testing.T) {
	const budget, n = 1 << 20, 60_000
	left := boxedRows(n, func(i int) int64 { return int64(i%2) * int64(i) })
	right := boxedRows(2*n, func(i int) int64 { return int64(i) })
	spec, pool := hashJoinOf(opspec.Inner, 0), scratch.NewPool(t.TempDir(), budget)
	spec.BuildLeft = true
	got := batchRun{pool: pool, result: joinResult(opspec.Inner)}.must(t, NewHashJoin(spec), left, right)
	const inputBytes = 3 * n * 32
	if len(got) != n || pool.Peak() > budget || pool.Spilled() > 3*inputBytes {
		t.Errorf("%d rows, with %d bytes of memory and %d spilled", len(got), pool.Peak(), pool.Spilled())
	}
}

// One NULL in the subquery of NOT IN empties the result, also after spilling (databendlabs/databend#20511).
func TestNotInSpills(t *testing.T) {
	for _, c := range []struct {
		name  string
		right []boxed
		want  int
	}{
		{"no null", boxedRows(3000, func(i int) int64 { return int64(2 * i) }), 2000},
		{"null at the end", boxedRows(3000, func(i int) int64 { return int64(2998 - i) }), 0},
		{"empty", nil, 4001},
	} {
		for round := range 2 * len(budgets) {
			tested, spec := 0, hashJoinOf(opspec.Anti)
			spec.BuildLeft, spec.AnyOf = round%2 == 0, []opspec.Comparison{{Op: "=", OrNull: true}}
			spec.Condition = pairFilter(&tested, func(b *column.Batch, i int32) bool {
				l, r := &b.Columns[0], &b.Columns[3]
				return l.Null(int(i)) || r.Null(int(i)) || l.Ints[i] == r.Ints[i]
			})
			run := batchRun{pool: scratch.NewPool(t.TempDir(), budgets[round/2]), first: spec.BuildInput(), result: boxedTypes}
			got := run.must(t, NewHashJoin(spec), boxedRows(4001, func(i int) int64 { return int64(i) - 1 }), c.right)
			if len(got) != c.want || tested > 20_000 {
				t.Errorf("%s, round %d: %d rows, want %d; %d pairs were tested", c.name, round, len(got), c.want, tested)
			}
		}
	}
}

// A semi join stops at the first match, whichever side it builds on (duckdb/duckdb#25702 has 25 keys on both sides).
func TestSemiJoinWithHotKeysIsLinear(t *testing.T) {
	const n = 20_000
	rows := boxedRows(n, func(i int) int64 { return int64(i % 25) })
	for round := range 2 * len(budgets) {
		tested, spec := 0, hashJoinOf(opspec.Semi, 0)
		spec.BuildLeft = round%2 == 0
		spec.Condition = pairFilter(&tested, func(b *column.Batch, i int32) bool { return b.Columns[2].Ints[i] != b.Columns[5].Ints[i] })
		run := batchRun{pool: scratch.NewPool(t.TempDir(), budgets[round/2]), first: spec.BuildInput(), result: boxedTypes}
		if got := run.must(t, NewHashJoin(spec), rows, rows); len(got) != n || tested > 10*n {
			t.Errorf("round %d: %d rows; %d pairs were tested", round, len(got), tested)
		}
	}
}

// A join on a range or on an OR tests few pairs although all rows have one key, and emits each pair once.
func TestRangeJoinsAreLinear(t *testing.T) {
	const n = 6000
	rows := boxedRows(n, func(int) int64 { return 1 })
	for i, row := range rows {
		row[2] = int64(i * 7 % n)
	}
	for _, c := range []struct {
		kind   opspec.JoinKind
		anyOf  []opspec.Comparison
		passes func(l, r int64) bool
		want   int
	}{
		{opspec.Semi, []opspec.Comparison{{Columns: [2]int{2, 2}, Op: "<"}}, func(l, r int64) bool { return l < r }, n - 1},
		{opspec.Anti, []opspec.Comparison{{Columns: [2]int{2, 2}, Op: ">"}}, func(l, r int64) bool { return l > r }, 1},
		{opspec.FullOuter, []opspec.Comparison{{Columns: [2]int{2, 2}, Op: "="}, {Columns: [2]int{2, 0}, Op: "="}},
			func(l, r int64) bool { return l == r || l == 1 }, 2*n - 1},
	} {
		for round := range 2 * len(budgets) {
			tested, spec := 0, hashJoinOf(c.kind, 1)
			spec.BuildLeft, spec.AnyOf = round%2 == 0, c.anyOf
			spec.Condition = pairFilter(&tested, func(b *column.Batch, i int32) bool { return c.passes(b.Columns[2].Ints[i], b.Columns[5].Ints[i]) })
			run := batchRun{pool: scratch.NewPool(t.TempDir(), budgets[round/2]), first: spec.BuildInput(), result: joinResult(c.kind)}
			if got := run.must(t, NewHashJoin(spec), rows, rows); len(got) != c.want || tested > 50*n {
				t.Errorf("%v, round %d: %d rows, want %d; %d pairs were tested", c.kind, round, len(got), c.want, tested)
			}
		}
	}
}

func hashGroupOf(t *testing.T, keys ...int) (opspec.GroupSpec, []types.Type) {
	spec, result := opspec.GroupSpec{Types: boxedTypes, Keys: keys}, []types.Type{}
	for _, k := range keys {
		result = append(result, boxedTypes[k])
	}
	for _, call := range []aggregate.Call{{Name: "SUM"}, {Name: "LAST_VALUE"}, {Name: "COUNT", Distinct: true}} {
		call.Args = boxedTypes[2:]
		f, err := aggregate.Bind(call)
		if err != nil {
			t.Fatal(err)
		}
		spec.Aggregates = append(spec.Aggregates, opspec.Aggregate{Func: f, Args: []int{2}, Filter: -1, Type: f.Result})
		result = append(result, f.Result)
	}
	return spec, result
}

// Each group comes out once after spilling (facebookincubator/velox#9219, apache/datafusion#24889), and has seen its rows in order.
func TestHashGroupSpills(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	rows := boxedRows(40_000, func(i int) int64 { return int64(i%2) * (rng.Int64N(30_000) - 10) })
	groups := map[types.Value]boxed{}
	for _, r := range rows {
		if groups[r[0]] == nil {
			groups[r[0]] = boxed{r[0], r[1], int64(0), nil, int64(0)}
		}
		g := groups[r[0]]
		g[2], g[3], g[4] = g[2].(int64)+r[2].(int64), r[2], g[4].(int64)+1
	}
	var want []boxed
	for _, g := range groups {
		want = append(want, g)
	}
	for i, budget := range budgets {
		spec, result := hashGroupOf(t, 0, 1)
		pool := scratch.NewPool(t.TempDir(), budget)
		got := batchRun{pool: pool, result: result}.must(t, NewHashAggregate(spec), rows)
		if digestOf(got) != digestOf(want) || pool.Spilled() > 0 != (i < 2) {
			t.Errorf("budget %d: %d groups, want %d; spilled %d bytes", budget, len(got), len(want), pool.Spilled())
		}
	}
}

// Keys whose hashes are equal stay apart.
func TestBatchOperatorsCompareKeys(t *testing.T) {
	var rows []boxed
	for i := range int64(50) { // rowdata.MixHash is one-to-one in its second argument, so this value cancels the key
		rows = append(rows, boxed{i, "", int64(rowdata.MixHash(0, uint64(i))<<29 | rowdata.MixHash(0, uint64(i))>>35)})
	}
	spec, result := hashGroupOf(t, 0, 2)
	run := batchRun{pool: scratch.NewPool(t.TempDir(), 1<<30), result: result}
	if got := run.must(t, NewHashAggregate(spec), slices.Concat(rows, rows)); len(got) != len(rows) {
		t.Errorf("%d groups, want %d", len(got), len(rows))
	}
	run.result = joinResult(opspec.Inner)
	if got := run.must(t, NewHashJoin(hashJoinOf(opspec.Inner, 0, 2)), rows, rows); len(got) != len(rows) {
		t.Errorf("%d pairs, want %d", len(got), len(rows))
	}
}

func TestBatchSortSpills(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	rows := boxedRows(10_000, func(int) int64 { return rng.Int64N(3000) - 5 })
	want := slices.Clone(rows)
	slices.SortStableFunc(want, func(a, b boxed) int {
		x, _ := a[1].(string)
		y, _ := b[1].(string)
		return cmp.Compare(y, x)
	})
	for _, budget := range budgets {
		for _, c := range [][2]int{{0, -1}, {0, 0}, {3, 10}, {100, 4000}, {9990, math.MaxInt}} {
			spec := opspec.SortSpec{Types: boxedTypes, By: []rowdata.Order{{Column: 1, Desc: true, NullsLast: true}}, Skip: c[0], Limit: c[1]}
			got := batchRun{pool: scratch.NewPool(t.TempDir(), budget), result: boxedTypes}.must(t, NewSort(spec), rows)
			some := want[c[0]:]
			if c[1] >= 0 {
				some = some[:min(len(some), c[1])]
			}
			if !slices.EqualFunc(got, some, slices.Equal) {
				t.Errorf("budget %d, offset and limit %v: %d rows, want %d in their stable order", budget, c, len(got), len(some))
			}
		}
	}
}

// OVER, Top-N and set operations stay within the budget when one key has half of all rows, and give the results that they give
// with enough memory. Ties go by the order of arrival.
func TestSortingOperatorsKeepTheirBudget(t *testing.T) {
	const budget, n = 2 << 20, 30_000
	rows := boxedRows(n, func(i int) int64 { return int64(i % 2 * i) })
	group, _ := hashGroupOf(t)
	numbered := slices.Concat(boxedTypes, boxedTypes[:1])
	over := opspec.OverSpec{Types: boxedTypes, Partition: []int{1}, Aggregates: group.Aggregates[:1]}
	rank := opspec.RankSpec{Types: boxedTypes, Partition: []int{1}, By: []rowdata.Order{{Column: 0}}, End: 2, Number: true, NewestFirst: true}
	set := opspec.SetSpec{Kind: opspec.ExceptAll, Types: boxedTypes}
	for _, c := range []struct {
		op     func() operators.Operator
		inputs [][]boxed
		result []types.Type
		rows   int
		has    boxed
	}{
		{func() operators.Operator { return NewOver(over) }, [][]boxed{rows}, numbered, n,
			boxed{int64(0), "k0", int64(0), int64(n / 2 * (n/2 - 1))}},
		{func() operators.Operator { return NewTopN(rank) }, [][]boxed{rows}, numbered, n/2 + 2,
			boxed{int64(0), "k0", int64(n - 4), int64(2)}},
		{func() operators.Operator { return NewSetOp(set) }, [][]boxed{slices.Concat(rows, rows[:9]), rows}, boxedTypes, 9, rows[8]},
	} {
		pool := scratch.NewPool(t.TempDir(), budget)
		got := batchRun{pool: pool, result: c.result}.must(t, c.op(), c.inputs...)
		if len(got) != c.rows || pool.Peak() > budget*5/8 || pool.Spilled() == 0 {
			t.Errorf("%T: %d rows, want %d, with %d bytes of memory and %d spilled", c.op(), len(got), c.rows, pool.Peak(), pool.Spilled())
		}
		want := batchRun{pool: scratch.NewPool(t.TempDir(), 1<<30), result: c.result}.must(t, c.op(), c.inputs...)
		if digestOf(got) != digestOf(want) || !slices.ContainsFunc(got, func(row boxed) bool { return slices.Equal(row, c.has) }) {
			t.Errorf("%T: the result lacks %v, or depends on the budget", c.op(), c.has)
		}
	}
}

// smallFile is a file on a disk with little room.
type smallFile struct {
	*os.File
	open *int
}

func (f smallFile) WriteAt(data []byte, offset int64) (int, error) {
	if offset > 100<<10 {
		return 0, &os.PathError{Op: "write", Path: f.Name(), Err: syscall.ENOSPC}
	}
	return f.File.WriteAt(data, offset)
}

func (f smallFile) Close() error {
	*f.open--
	return f.File.Close()
}

// A full disk is not overlooked (apache/drill#585), and neither it nor a cancellation leaves files behind
// (pingcap/tidb#63222, xtdb/xtdb#5576).
func TestBatchOperatorsFailCleanly(t *testing.T) {
	rows := boxedRows(10_000, func(i int) int64 { return int64(i) })
	group, _ := hashGroupOf(t, 0)
	for _, c := range []struct {
		op     func() operators.Operator
		inputs [][]boxed
	}{
		{func() operators.Operator { return NewHashJoin(hashJoinOf(opspec.Inner, 0)) }, [][]boxed{rows, rows}},
		{func() operators.Operator { return NewHashAggregate(group) }, [][]boxed{rows}},
		{func() operators.Operator { return NewSort(opspec.SortSpec{Types: boxedTypes, Limit: -1}) }, [][]boxed{rows}},
		{func() operators.Operator { return NewOver(opspec.OverSpec{Types: boxedTypes}) }, [][]boxed{rows}},
		{func() operators.Operator {
			return NewTopN(opspec.RankSpec{Types: boxedTypes, Partition: []int{0}, End: 1})
		}, [][]boxed{rows}},
		{func() operators.Operator { return NewSetOp(opspec.SetSpec{Kind: opspec.Except, Types: boxedTypes}) }, [][]boxed{rows, rows}},
		{func() operators.Operator { return NewSingleValue(opspec.SingleSpec{Types: boxedTypes, Key: []int{0}}) }, [][]boxed{rows}},
	} {
		open, dir := 0, t.TempDir()
		run := batchRun{stopped: make(chan struct{}), pool: scratch.NewPoolOn("/data/state", 0, func() (scratch.File, error) {
			f, err := os.CreateTemp(dir, "")
			open++
			return smallFile{f, &open}, err
		})}
		_, err := run.run(t, c.op(), c.inputs...)
		if !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "op: cannot spill to /data/state") || open != 0 {
			t.Errorf("%T on a full disk: %v; %d files are open", c.op(), err, open)
		}
		close(run.stopped)
		if _, err := run.run(t, c.op(), c.inputs...); !errors.Is(err, scratch.ErrInterrupted) || open != 0 {
			t.Errorf("%T after a stop: %v; %d files are open", c.op(), err, open)
		}
	}
}
