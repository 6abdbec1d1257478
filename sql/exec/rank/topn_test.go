package rank

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// everything is the End of a Top-N without a limit.
const everything = math.MaxInt

func TestRankAtEnd(t *testing.T) {
	ts, n := []types.Type{exectest.Text, exectest.Integer}, 0
	script, _ := exectest.Insertions(0, 10, func() string { n++; return fmt.Sprintf("%c %d", 'a'+n%2, n) })
	spec := opspec.RankSpec{
		Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1, Desc: true}}, Offset: 1, End: 3, Number: true, DueColumn: -1, AtEnd: true,
	}
	got := ot.Verify(t, ot.Case{
		New: func() operators.Operator {
			return exectest.ByRow(NewTopN(spec), []types.Type{exectest.Text, exectest.Integer, exectest.Integer}, ts)
		},
		Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
	})
	exectest.CheckInserts(t, got[0], map[string]int{"a 8 2": 1, "a 6 3": 1, "b 7 2": 1, "b 5 3": 1})
}

// Top-N over a changelog has the first N of the rows that were not retracted.
func TestRank(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer, exectest.Integer}
	for _, c := range []struct {
		name            string
		offset, end     int
		number, changes bool
	}{
		{"first", 0, 1, false, false}, {"three", 0, 3, false, false}, {"three with numbers", 0, 3, true, false},
		{"changes", 0, 2, false, true}, {"changes with numbers", 0, 2, true, true}, {"offset", 1, 3, false, true}, {"all", 0, everything, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			rng := rand.New(rand.NewPCG(5, 5))
			id := 0
			script, live := exectest.Changelog(rng, 0, 40, func() string {
				id++
				return fmt.Sprintf("%c %d %d", 'a'+rng.IntN(2), rng.IntN(5), id)
			})
			if !c.changes {
				script, live = nil, nil
				for i := range 40 {
					row := fmt.Sprintf("%c %d %d", 'a'+rng.IntN(2), rng.IntN(5), i)
					script, live = append(script, ot.Record(0, exectest.Inserted(row), 0)), append(live, row)
				}
			}
			result := ts
			if c.number {
				result = append(slices.Clone(ts), exectest.Integer)
			}
			spec := opspec.RankSpec{
				Types: ts, Partition: []int{0}, By: []rowdata.Order{{Column: 1, Desc: true}, {Column: 2}}, Offset: c.offset, End: c.end,
				Number: c.number, Updating: c.changes, DueColumn: -1,
			}
			got := ot.Verify(t, ot.Case{
				New:    func() operators.Operator { return exectest.ByRow(NewTopN(spec), result, ts) },
				Script: script, Routes: []any{exectest.RouteBy(ts, 0)}, AnyOrder: true,
			})
			want := map[string]int{}
			for _, p := range []string{"a", "b"} {
				var rows []string
				for _, r := range live {
					if strings.HasPrefix(r, p) {
						rows = append(rows, r)
					}
				}
				slices.SortStableFunc(rows, func(a, b string) int {
					x, y := strings.Fields(a), strings.Fields(b)
					if x[1] != y[1] {
						return strings.Compare(y[1], x[1])
					}
					return len(x[2])*100 + int(x[2][0]) - len(y[2])*100 - int(y[2][0]) + strings.Compare(x[2], y[2])
				})
				for n := c.offset; n < min(c.end, len(rows)); n++ {
					if c.number {
						want[fmt.Sprintf("%s %d", rows[n], n+1)]++
					} else {
						want[rows[n]]++
					}
				}
			}
			exectest.Check(t, got[0], want)
		})
	}
}

func TestFirstRowIsNotStored(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Text}
	first := func(marks bool) operators.Operator {
		return NewTopN(opspec.RankSpec{Types: ts, Partition: []int{0}, End: 1, DueColumn: -1, MarkEmitted: marks, TTL: 800})
	}
	exectest.VerifyByKey(t, func() operators.Operator { return first(true) }, ts, ts, ot.Script(
		exectest.Inserts("1 a", "2 -", "1 b"), ot.Clock(10_500), exectest.Inserts("2 c"), ot.Clock(11_000), exectest.Inserts("1 d", "2 e"),
	), exectest.RowSet("1 a; 2 -; 1 d"))

	// Release 0.5 has no marks. Each kind of state must be understood by the other kind of operator.
	setup := func(marks bool) ot.Setup {
		return ot.Setup{New: func() operators.Operator { return exectest.ByRow(first(marks), ts, ts) }, Start: 10_000}
	}
	for _, marks := range []bool{false, true} {
		h := ot.Open(t, setup(marks))
		h.Do(exectest.Inserts("1 payload")...)
		if stored := strings.Contains(string(h.Snapshot().Bytes()), "payload"); stored == marks {
			t.Errorf("with marks: %v; the row is stored: %v", marks, stored)
		}
		h = exectest.Restart(t, h, setup(!marks))
		h.Do(exectest.Inserts("1 again", "2 new")...)
		exectest.SameRows(t, ot.Take[exectest.Change](h, 0), []exectest.Change{exectest.Inserted("2 new")})
	}
}
