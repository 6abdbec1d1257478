package join

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// Verify restores and rescales each operator after every event.
func TestJoinAtEnd(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	for _, kind := range []opspec.JoinKind{opspec.LeftOuter, opspec.RightOuter, opspec.FullOuter, opspec.Anti} {
		for _, conditional := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v/%v", kind, conditional), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(uint64(kind), 3))
				row := func() string { return fmt.Sprintf("%c %d", "-012345"[rng.IntN(7)], rng.IntN(4)) }
				left, l := exectest.Insertions(0, 9, row)
				right, r := exectest.Insertions(1, 7, row)
				spec := opspec.JoinSpec{Kind: kind, Left: opspec.Side{Types: ts, Keys: []int{0}}, Right: opspec.Side{Types: ts, Keys: []int{0}}, AtEnd: true}
				result := []types.Type{exectest.Integer, exectest.Integer, exectest.Integer, exectest.Integer}
				if kind == opspec.Anti {
					result = ts
				}
				if conditional {
					spec.Condition = exectest.Less(1, 3)
				}
				got := ot.Verify(t, ot.Case{
					New:    func() operators.Operator { return exectest.ByRow(New(spec), result, ts, ts) },
					Script: exectest.Interleaved(left, right), Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1, AnyOrder: true,
				})
				exectest.CheckInserts(t, got[0], nestedLoops(kind, conditional, l, r))
			})
		}
	}
}

// The rows of a window are joined when it ends, and those that come later are dropped.
func TestWindowJoin(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{1}, Rowtime: 1, Keep: -1}
	spec := opspec.JoinSpec{Kind: opspec.FullOuter, Left: side, Right: side, Interval: true, Windows: true, Condition: exectest.Less(0, 2)}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator { return exectest.ByRow(New(spec), slices.Concat(ts, ts), ts, ts) },
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("1 10"), 0), ot.Record(0, exectest.Inserted("5 10"), 0), ot.Record(1, exectest.Inserted("3 10"), 0), ot.Record(1, exectest.Inserted("4 20"), 0),
			ot.Watermark(0, 9), ot.Watermark(1, 9), ot.Fence(), ot.Record(1, exectest.Inserted("9 10"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 1), exectest.RouteBy(ts, 1)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], exectest.Once("1 10 3 10; 5 10 - -; - - 4 20"))
}

// fakeLookup is a table that has another value each time that it is asked.
type fakeLookup struct{ asked int }

func (f *fakeLookup) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for i := range keys.N {
		f.asked++
		found(i, exectest.BatchOf([]types.Type{exectest.Integer}, exectest.Inserted(fmt.Sprint(f.asked))))
	}
	return nil
}

func (f *fakeLookup) Close() error { return nil }

// A lookup that remembers takes back what it has emitted, though the table has changed.
func TestLookupRemembers(t *testing.T) {
	ts := []types.Type{exectest.Integer}
	op := NewLookup(opspec.LookupSpec{
		Types: ts, Keys: []int{0}, Found: ts, Outer: true, Condition: exectest.Less(0, 1), Remember: []int{0},
		Open: func() (opspec.LookupConn, error) { return &fakeLookup{}, nil },
	}).(*lookupJoin)
	var got []exectest.Change
	sink := &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) { got = exectest.ChangesOf(b, slices.Concat(ts, ts)) }}
	if err := errors.Join(op.out.Attach(sink), op.Open(&operators.Context{MaxParallelism: 1, Groups: flow.KeyGroupRange{To: 1}})); err != nil {
		t.Fatal(err)
	}
	op.processBatch(exectest.BatchOf(ts, exectest.Inserted("1"), exectest.Inserted("1"), exectest.Deleted("1"), exectest.Deleted("1")), 0)
	if fmt.Sprint(got) != "[+I 1 - +I 1 2 -D 1 - -D 1 2]" || op.results.Rows.Len() > 0 {
		t.Errorf("%v, with %d keys left", got, op.results.Rows.Len())
	}
}

// Held windows give what keyed state gives, wherever a checkpoint moves them there.
func TestWindowJoinOfUniqueKeys(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	for unique := range 2 {
		side := opspec.Side{Types: ts, Keys: []int{0, 2}, Rowtime: 2, Keep: -1}
		spec := opspec.JoinSpec{Left: side, Right: side, Interval: true, Windows: true, Condition: exectest.Less(3*unique+1, 4-3*unique)}
		spec.Left.Unique, spec.Right.Unique = unique == 0, unique == 1
		one := func(row string) ot.Event { return ot.Record(unique, exectest.Inserted(row), 0) }
		many := func(row string) ot.Event { return ot.Record(1-unique, exectest.Inserted(row), 0) }
		got := ot.Verify(t, ot.Case{
			New: func() operators.Operator { return exectest.ByRow(New(spec), slices.Concat(ts, ts), ts, ts) },
			Script: ot.Script(
				one("1 5 20"), one("1 5 10"), one("- 5 10"), many("1 6 10"), many("1 4 10"), many("- 6 10"), many("2 6 10"), many("2 7 10"), many("1 7 10"),
				ot.Watermark(0, 9), ot.Watermark(1, 9), ot.Fence(), many("1 9 10"), many("1 8 20"), many("1 8 30"),
			),
			Routes: []any{exectest.RouteBy(ts, 0, 2), exectest.RouteBy(ts, 0, 2)}, AnyOrder: true,
		})
		exectest.Check(t, got[0], exectest.Once([]string{"1 5 10 1 6 10; 1 5 10 1 7 10; 1 5 20 1 8 20", "1 6 10 1 5 10; 1 7 10 1 5 10; 1 8 20 1 5 20"}[unique]))
	}
}

// Every kind of join, with and without a condition, gives what nested loops over the rows that are left do.
func TestJoin(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	for kind := opspec.Inner; kind <= opspec.Anti; kind++ {
		for _, conditional := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v/%v", kind, conditional), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(uint64(kind), 1))
				row := func() string {
					if rng.IntN(8) == 0 {
						return fmt.Sprintf("- %d", rng.IntN(4))
					}
					return fmt.Sprintf("%d %d", rng.IntN(3), rng.IntN(4))
				}
				left, l := exectest.Changelog(rng, 0, 25, row)
				right, r := exectest.Changelog(rng, 1, 25, row)
				spec := opspec.JoinSpec{Kind: kind, Left: opspec.Side{Types: ts, Keys: []int{0}}, Right: opspec.Side{Types: ts, Keys: []int{0}}}
				result := append(ts, ts...)
				if kind >= opspec.Semi {
					result = ts
				}
				if conditional {
					spec.Condition = exectest.Less(1, 3)
				}
				got := ot.Verify(t, ot.Case{
					New:    func() operators.Operator { return exectest.ByRow(New(spec), result, ts, ts) },
					Script: exectest.Interleaved(left, right), Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1, AnyOrder: true,
				})
				exectest.Check(t, got[0], nestedLoops(kind, conditional, l, r))
			})
		}
	}
}

func nestedLoops(kind opspec.JoinKind, conditional bool, left, right []string) map[string]int {
	rows := map[string]int{}
	matches := func(l, r string) bool {
		a, b := strings.Fields(l), strings.Fields(r)
		return a[0] == b[0] && a[0] != "-" && (!conditional || a[1] < b[1])
	}
	for _, l := range left {
		n := 0
		for _, r := range right {
			if matches(l, r) {
				if n++; kind < opspec.Semi {
					rows[l+" "+r]++
				}
			}
		}
		switch {
		case kind == opspec.Semi && n > 0, kind == opspec.Anti && n == 0:
			rows[l]++
		case n == 0 && (kind == opspec.LeftOuter || kind == opspec.FullOuter):
			rows[l+" - -"]++
		}
	}
	for _, r := range right {
		if !slices.ContainsFunc(left, func(l string) bool { return matches(l, r) }) && (kind == opspec.RightOuter || kind == opspec.FullOuter) {
			rows["- - "+r]++
		}
	}
	return rows
}

// A row is joined with the version that was valid at its time, however the two come.
func TestTemporalJoin(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Datetime}
	side := opspec.Side{Types: ts, Keys: []int{0}, Rowtime: 2}
	script := ot.Script(
		ot.Record(1, exectest.Inserted("1 10 100"), 0), ot.Record(0, exectest.Inserted("1 1 150"), 0), ot.Record(0, exectest.Inserted("2 2 150"), 0), ot.Record(0, exectest.Inserted("1 3 50"), 0),
		ot.Record(1, exectest.Inserted("1 20 200"), 0), ot.Record(0, exectest.Inserted("1 4 250"), 0), ot.Watermark(0, 160), ot.Watermark(1, 160), ot.Fence(),
		ot.Record(1, exectest.Inserted("2 30 240"), 0), ot.Record(0, exectest.Inserted("1 5 199"), 0), ot.Record(0, exectest.Inserted("2 6 245"), 0), ot.Record(0, exectest.Inserted("- 7 245"), 0),
	)
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewTemporal(opspec.TemporalSpec{Left: side, Right: side, Outer: true}), append(slices.Clone(ts), ts...), ts, ts)
		},
		Script: script, Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.Check(t, got[0], map[string]int{
		"1 3 50 - - -": 1, "1 1 150 1 10 100": 1, "2 2 150 - - -": 1, "1 4 250 1 20 200": 1, "1 5 199 1 10 100": 1,
		"2 6 245 2 30 240": 1, "- 7 245 - - -": 1,
	})
}

// Each side of a join has a time to live of its own, from when a row has come.
func TestJoinTimeToLive(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	spec := opspec.JoinSpec{Left: opspec.Side{Types: ts, Keys: []int{0}, TTL: 800}, Right: opspec.Side{Types: ts, Keys: []int{0}, TTL: 8000}}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator { return exectest.ByRow(New(spec), append(ts, ts...), ts, ts) },
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("1 1"), 0), ot.Record(1, exectest.Inserted("1 2"), 0), ot.Clock(10_700), ot.Record(0, exectest.Inserted("1 3"), 0), ot.Clock(11_200),
			ot.Record(1, exectest.Inserted("1 4"), 0), ot.Clock(11_700), ot.Record(1, exectest.Inserted("1 5"), 0), ot.Record(0, exectest.Inserted("1 6"), 0), ot.Clock(19_200), ot.Record(0, exectest.Inserted("1 7"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1, AnyOrder: true, Start: 10_000,
	})
	exectest.Check(t, got[0], map[string]int{"1 1 1 2": 1, "1 3 1 2": 1, "1 3 1 4": 1, "1 6 1 2": 1, "1 6 1 4": 1, "1 6 1 5": 1, "1 7 1 4": 1, "1 7 1 5": 1})
}
