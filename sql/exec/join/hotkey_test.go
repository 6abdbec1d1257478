package join

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// Hints about conditions over exectest.JoinTypes, by which a join narrows its candidates.
var (
	equalOrNullColumns = []opspec.Comparison{{Columns: [2]int{1, 1}, Op: "=", OrNull: true}, {Columns: [2]int{2, 2}, Op: "="}}
	nearBand           = &opspec.Band{Columns: [2]int{1, 1}, Low: -5}
)

// near is the condition 0 ≤ b - a ≤ 5 ms on two timestamps. It counts the pairs that it sees.
func near(a, b int, pairs *int) func(*opspec.Runtime) opspec.Filter {
	return func(*opspec.Runtime) opspec.Filter {
		return func(x *column.Batch, rows []int32) (pass []int32) {
			*pairs += len(rows)
			for _, i := range rows {
				l, r := &x.Columns[a], &x.Columns[b]
				if d := r.Ints[i] - l.Ints[i]; d >= 0 && d <= 5000 && !l.Null(int(i)) && !r.Null(int(i)) {
					pass = append(pass, i)
				}
			}
			return pass
		}
	}
}

// equalOrNull is a condition on two rows of JoinTypes: their times are equal or NULL, or their strings are both "b".
func equalOrNull(pairs *int) func(*opspec.Runtime) opspec.Filter {
	return func(*opspec.Runtime) opspec.Filter {
		return func(x *column.Batch, rows []int32) (pass []int32) {
			*pairs += len(rows)
			for _, i := range rows {
				c := x.Columns
				if c[1].Null(int(i)) || c[4].Null(int(i)) || c[1].Ints[i] == c[4].Ints[i] || c[2].Texts[i] == "b" && c[5].Texts[i] == "b" {
					pass = append(pass, i)
				}
			}
			return pass
		}
	}
}

func intervalJoinOf(kind opspec.JoinKind, pairs *int) opspec.JoinSpec {
	spec := exectest.JoinOf(kind)
	spec.Interval, spec.Condition, spec.Band = true, near(1, 4, pairs), nearBand
	spec.Left.Rowtime, spec.Left.Keep, spec.Right.Rowtime, spec.Right.Keep = 1, 6, 1, 1
	return spec
}

// Indexes over a large side do not change the output of any kind of join.
func TestJoinIndexesChangeNothing(t *testing.T) {
	for kind := opspec.Inner; kind <= opspec.Anti; kind++ {
		for _, shape := range []string{"keys", "band", "ttl", "interval", "or", "exists", "exists or", "exists band"} {
			if shape == "interval" && kind >= opspec.Semi || strings.HasPrefix(shape, "exists") && kind < opspec.Semi {
				continue
			}
			t.Run(fmt.Sprint(kind, "/", shape), func(t *testing.T) {
				rng, spec := rand.New(rand.NewPCG(uint64(kind), 7)), exectest.JoinOf(kind)
				row := func() string {
					if rng.IntN(20) == 0 {
						return "1 - a"
					}
					return fmt.Sprintf("%d %d %c", rng.IntN(8)/7, rng.IntN(20)-5, 'a'+rng.IntN(2))
				}
				script := exectest.Interleaved(exectest.Churn(rng, 0, 150, row), exectest.Churn(rng, 1, 100, row))
				spec.Right.AppendOnly = strings.HasPrefix(shape, "exists")
				if spec.Right.AppendOnly {
					var right []ot.Event
					for i := range 40 {
						right = append(right, exectest.OneRow(1, fmt.Sprintf("%d %d x", i%2, (i*7+3)%25-5)))
					}
					script = exectest.Interleaved(exectest.Churn(rng, 0, 200, row), append(right, exectest.OneRow(1, "1 - x")))
				}
				switch shape {
				case "or", "exists or":
					spec.Condition, spec.AnyOf = equalOrNull(new(int)), equalOrNullColumns
				case "exists":
					spec.Condition = near(1, 4, new(int))
				case "band", "exists band":
					spec.Condition, spec.Band = near(1, 4, new(int)), nearBand
				case "ttl":
					spec.Left.TTL, spec.Right.TTL = 1600, 200
					script = exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Clock(flow.Time(10_000 + 30*i))} })
				case "interval":
					spec, script = intervalJoinOf(kind, new(int)), nil
					for i := range 300 {
						script = append(script, exectest.OneRow(rng.IntN(2), fmt.Sprintf("%d %d a", rng.IntN(8)/7, i+rng.IntN(50))))
					}
					script = exectest.EveryTenth(script, func(i int) []ot.Event {
						return []ot.Event{ot.Watermark(0, flow.Time(i)), ot.Watermark(1, flow.Time(i))}
					})
				}
				newJoin := func() operators.Operator { return exectest.InBatches(exectest.JoinByRow(New(spec), kind)) }
				exectest.SameWithIndexes(t, newJoin, script, !spec.Right.AppendOnly)
			})
		}
	}
}

// The operators with indexes pass Verify on both backends.
func TestJoinWithIndexes(t *testing.T) {
	if testing.Short() {
		t.Skip("repeats a slow test")
	}
	exectest.SetMaxScannedRows(t, 1)
	TestJoin(t)
}

// The work for a single hot key grows linearly with its rows.
func TestJoinWorkOnAHotKey(t *testing.T) {
	row := func(i int) string { return fmt.Sprintf("1 %d a", i) }
	both := func(h *ot.Harness, n int) {
		exectest.Feed(h, n, func(i int) {
			ot.Push(h, 0, exectest.Inserted(row(i)), 0)
			ot.Push(h, 1, exectest.Inserted(row(i)), 0)
			h.Watermark(0, flow.Time(i-n/2))
			h.Watermark(1, flow.Time(i-n/2))
		})
	}
	update := func(h *ot.Harness, n int) {
		ot.Push(h, 1, exectest.Inserted(row(0)), 0)
		exectest.Feed(h, n, func(i int) { ot.Push(h, 0, exectest.Inserted(row(i)), 0) })
		exectest.Feed(h, n, func(i int) { ot.Push(h, 0, exectest.Deleted(row(i)), 0); ot.Push(h, 0, exectest.Inserted(row(n+i)), 0) })
	}
	pairs := 0
	banded := exectest.JoinOf(opspec.Anti)
	banded.Condition, banded.Band = near(1, 4, &pairs), nearBand
	notIn, exists := exectest.JoinOf(opspec.Anti), exectest.JoinOf(opspec.Semi)
	notIn.Condition, notIn.AnyOf, notIn.Right.AppendOnly = equalOrNull(&pairs), equalOrNullColumns[:1], true
	exists.Condition, exists.Right.AppendOnly = equalOrNull(&pairs), true
	latest := exectest.JoinOf(opspec.Anti) // NOT EXISTS a later row
	latest.Right.AppendOnly, latest.AnyOf = true, []opspec.Comparison{{Columns: [2]int{1, 1}, Op: "<"}}
	latest.Condition = func(r *opspec.Runtime) opspec.Filter {
		return func(b *column.Batch, rows []int32) []int32 {
			pairs += len(rows)
			return exectest.LessFilter(1, 4)(r)(b, rows)
		}
	}
	nulls := func(h *ot.Harness, n int) {
		exectest.Feed(h, n, func(i int) {
			ot.Push(h, i%2, exectest.Inserted("1 - a"), 0)
			ot.Push(h, 1-i%2, exectest.Inserted(row(i)), 0)
		})
	}
	for name, c := range map[string]struct {
		spec opspec.JoinSpec
		play func(h *ot.Harness, n int)
	}{
		"updates":           {exectest.JoinOf(opspec.LeftOuter), update},
		"semi":              {exectest.JoinOf(opspec.Semi), both},
		"anti":              {exectest.JoinOf(opspec.Anti), both},
		"band":              {banded, both},
		"not in":            {notIn, both},
		"not in with nulls": {notIn, nulls},
		"exists":            {exists, nulls},
		"latest":            {latest, both},
		"interval":          {intervalJoinOf(opspec.Inner, &pairs), both},
		"outer interval":    {intervalJoinOf(opspec.FullOuter, &pairs), both},
	} {
		t.Run(name, func(t *testing.T) {
			exectest.GrowsLinearly(t, func(t *testing.T, s ot.Setup, n int) int {
				var j *symmetricJoin
				pairs = 0
				s.New = func() operators.Operator {
					j = New(c.spec).(*symmetricJoin)
					return exectest.JoinByRow(j, c.spec.Kind)
				}
				c.play(ot.Open(t, s), n)
				return pairs + j.side[0].layout.Visits + j.side[1].layout.Visits
			})
		})
	}
}

// A join that stopped counting matches refuses retractions of the rows that it did not count.
func TestExistentialStateRefusesRetractions(t *testing.T) {
	exectest.SetMaxScannedRows(t, 2)
	spec := exectest.JoinOf(opspec.Semi)
	spec.Condition, spec.Right.AppendOnly = near(1, 4, new(int)), true
	s := ot.Setup{New: func() operators.Operator { return exectest.JoinByRow(New(spec), opspec.Semi) }}
	h := ot.Open(t, s)
	exectest.Feed(h, 5, func(int) { ot.Push(h, 1, exectest.Inserted("1 1 a"), 0) })
	ot.Push(h, 0, exectest.Inserted("1 1 a"), 0)
	spec.Right.AppendOnly = false
	h = exectest.Restart(t, h, s)
	ot.Push(h, 1, exectest.Inserted("1 2 a"), 0)
	ot.Push(h, 1, exectest.Deleted("1 2 a"), 0)
	if err := h.Fails(func() { ot.Push(h, 1, exectest.Deleted("1 1 a"), 0) }); err == nil || !strings.Contains(err.Error(), "append-only") {
		t.Errorf("got %v", err)
	}
}
