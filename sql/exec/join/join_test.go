package join

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// With AtEnd, unmatched rows are emitted at the end of the input, so nothing is retracted. Verify restores and rescales
// the operator after every event.
func TestJoinAtEnd(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	for _, kind := range []opspec.JoinKind{opspec.LeftOuter, opspec.RightOuter, opspec.FullOuter, opspec.Anti} {
		for _, conditional := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v/%v", kind, conditional), func(t *testing.T) {
				rng := rand.New(rand.NewPCG(uint64(kind), 3))
				row := func() string { return fmt.Sprintf("%c %d", "-012345"[rng.IntN(7)], rng.IntN(4)) }
				left, l := exectest.Insertions(0, 9, row)
				right, r := exectest.Insertions(1, 7, row)
				side := opspec.Side{Types: ts, Keys: []int{0}}
				spec := opspec.JoinSpec{Kind: kind, Left: side, Right: side, AtEnd: true}
				result := []types.Type{exectest.Integer, exectest.Integer, exectest.Integer, exectest.Integer}
				if kind == opspec.Anti {
					result = ts
				}
				if conditional {
					spec.Condition = exectest.LessFilter(1, 3)
				}
				got := ot.Verify(t, ot.Case{
					New:    func() operators.Operator { return exectest.ByRow(New(spec), result, ts, ts) },
					Script: exectest.Interleaved(left, right), Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1,
					AnyOrder: true,
				})
				exectest.CheckInserts(t, got[0], nestedLoops(kind, conditional, l, r))
			})
		}
	}
}

// Every kind of join, with and without a condition, equals a nested-loop join of the rows that were not retracted.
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
					spec.Condition = exectest.LessFilter(1, 3)
				}
				got := ot.Verify(t, ot.Case{
					New:    func() operators.Operator { return exectest.ByRow(New(spec), result, ts, ts) },
					Script: exectest.Interleaved(left, right), Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1,
					AnyOrder: true,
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
				n++
				if kind < opspec.Semi {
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

// Each side of a join has its own time to live, which counts from the arrival of a row.
func TestJoinTimeToLive(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	spec := opspec.JoinSpec{Left: opspec.Side{Types: ts, Keys: []int{0}, TTL: 800}, Right: opspec.Side{Types: ts, Keys: []int{0}, TTL: 8000}}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator { return exectest.ByRow(New(spec), append(ts, ts...), ts, ts) },
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("1 1"), 0), ot.Record(1, exectest.Inserted("1 2"), 0), ot.Clock(10_700),
			ot.Record(0, exectest.Inserted("1 3"), 0), ot.Clock(11_200),
			ot.Record(1, exectest.Inserted("1 4"), 0), ot.Clock(11_700), ot.Record(1, exectest.Inserted("1 5"), 0),
			ot.Record(0, exectest.Inserted("1 6"), 0), ot.Clock(19_200), ot.Record(0, exectest.Inserted("1 7"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 0), exectest.RouteBy(ts, 0)}, Shuffles: -1, AnyOrder: true, Start: 10_000,
	})
	exectest.Check(t, got[0], map[string]int{
		"1 1 1 2": 1, "1 3 1 2": 1, "1 3 1 4": 1, "1 6 1 2": 1, "1 6 1 4": 1, "1 6 1 5": 1, "1 7 1 4": 1, "1 7 1 5": 1,
	})
}

// The pairs of an updated row fill several batches of the condition.
func TestJoinRetractsAnUpdatedRowWithManyPartners(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer}
	side := opspec.Side{Types: ts, Keys: []int{0}}
	spec := opspec.JoinSpec{Kind: opspec.Semi, Left: side, Right: side, Condition: exectest.LessFilter(1, 3)}
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return exectest.ByRow(New(spec), ts, ts, ts) }})
	for i := range 2 * column.BatchRows {
		h.Do(ot.Record(1, exectest.Inserted(fmt.Sprint("1 ", i)), 0))
	}
	h.Do(ot.Record(0, exectest.Inserted("1 5"), 0), ot.Record(0, exectest.Change{Op: operators.UpdateBefore, Row: "1 5"}, 0))
	h.Flush()
	got, want := ot.Take[exectest.Change](h, 0), []exectest.Change{exectest.Inserted("1 5"), exectest.Deleted("1 5")}
	if !slices.Equal(got, want) {
		t.Errorf("the output is %v, want %v", got, want)
	}
}
