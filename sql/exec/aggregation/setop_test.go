package aggregation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestRemainingRows(t *testing.T) {
	ts := []types.Type{exectest.Integer}
	script := []ot.Event{
		ot.Record(0, exectest.Inserted("1"), 0), ot.Record(0, exectest.Deleted("2"), 0), ot.Record(0, exectest.Inserted("1"), 0),
		ot.Record(0, exectest.Inserted("2"), 0), ot.Record(0, exectest.Inserted("3"), 0),
		ot.Record(0, exectest.Deleted("3"), 0), ot.Record(0, exectest.Inserted("3"), 0), ot.Record(0, exectest.Deleted("4"), 0),
		ot.Watermark(0, flow.MaxTime),
	}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewSetOp(opspec.SetSpec{Kind: opspec.Remaining, Types: ts, AtEnd: true}), ts, ts)
		},
		Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.CheckInserts(t, got[0], map[string]int{"1": 2, "3": 1})
}

// A set operation over changelogs has the multiplicities that follow from the final counts of its inputs.
func TestSetOperations(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Text}
	for kind := opspec.Distinct; kind <= opspec.ExceptAll; kind++ {
		t.Run(fmt.Sprint(kind), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(uint64(kind), 2))
			row := func() string { return fmt.Sprintf("%d %c", rng.IntN(3), 'a'+rng.IntN(2)) }
			script, l := exectest.Changelog(rng, 0, 30, row)
			routes, inputs := []any{exectest.RouteBy(ts, 0, 1)}, [][]types.Type{ts}
			var r []string
			if kind != opspec.Distinct {
				var other []ot.Event
				other, r = exectest.Changelog(rng, 1, 30, row)
				script, routes, inputs = exectest.Interleaved(script, other), append(routes, routes[0]), append(inputs, ts)
			}
			got := ot.Verify(t, ot.Case{
				New: func() operators.Operator {
					return exectest.ByRow(NewSetOp(opspec.SetSpec{Kind: kind, Types: ts}), ts, inputs...)
				},
				Script: script, Routes: routes, Shuffles: -1, AnyOrder: true,
			})
			want := map[string]int{}
			for _, row := range append(slices.Clone(l), r...) {
				count := func(in []string) (n int64) {
					for _, x := range in {
						if x == row {
							n++
						}
					}
					return n
				}
				if n := kind.Multiplicity(count(l), count(r)); n > 0 {
					want[row] = int(n)
				}
			}
			exectest.Check(t, got[0], want)
		})
	}
}

// A key expires when its last row is older than the time to live, and not before.
func TestTimeToLive(t *testing.T) {
	ts := []types.Type{exectest.Text}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewSetOp(opspec.SetSpec{Kind: opspec.Distinct, Types: ts, TTL: 800}), ts, ts)
		},
		Script: ot.Script(
			ot.Record(0, exectest.Inserted("a"), 0), ot.Record(0, exectest.Inserted("b"), 0), ot.Clock(10_700),
			ot.Record(0, exectest.Inserted("b"), 0), ot.Clock(11_200),
			ot.Record(0, exectest.Inserted("a"), 0), ot.Record(0, exectest.Inserted("b"), 0),
		),
		Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true, Start: 10_000,
	})
	exectest.Check(t, got[0], map[string]int{"a": 2, "b": 1})
}
