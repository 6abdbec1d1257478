package over

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func aggregateOf(name string, retract bool) opspec.Aggregate {
	f, err := aggregate.Bind(aggregate.Call{Name: name, Args: []types.Type{exectest.Integer}, Retract: retract, Over: true})
	if err != nil {
		panic(err)
	}
	return opspec.Aggregate{Func: f, Args: []int{1}, Filter: -1, Type: f.Result}
}

func orderedOf(accumulator func() opspec.Accumulator, column int) opspec.Aggregate {
	return opspec.Aggregate{New: accumulator, Args: []int{column}, Filter: -1, Type: exectest.Integer}
}

var overTypes = []types.Type{exectest.Datetime, exectest.Integer}

// overShapes are windows over overTypes, ordered by the first column.
func overShapes() map[string]opspec.OverSpec {
	rank, dense := orderedOf(NewRanking(overTypes[:1], false), 0), orderedOf(NewRanking(overTypes[:1], true), 0)
	shapes := map[string]opspec.OverSpec{
		"running sum":   {Preceding: -1, Aggregates: []opspec.Aggregate{aggregateOf("SUM", false)}},
		"running max":   {Preceding: -1, Aggregates: []opspec.Aggregate{aggregateOf("MAX", false)}},
		"max of rows":   {Preceding: 3, Rows: true, Aggregates: []opspec.Aggregate{aggregateOf("MAX", true)}},
		"first of rows": {Preceding: 40, Rows: true, Aggregates: []opspec.Aggregate{aggregateOf("FIRST_VALUE", true)}},
		"sum of range":  {Preceding: 4, Aggregates: []opspec.Aggregate{aggregateOf("SUM", true)}},
		"lag":           {Preceding: -1, Rows: true, Aggregates: []opspec.Aggregate{orderedOf(NewLag(exectest.Integer, 2), 1)}},
		"dense rank":    {Preceding: -1, Rows: true, Aggregates: []opspec.Aggregate{dense}},
		"top ranks":     {Preceding: -1, Rows: true, Aggregates: []opspec.Aggregate{rank}, Top: &opspec.OverTop{Last: 70}},
		"top dense":     {Preceding: -1, Rows: true, Aggregates: []opspec.Aggregate{dense}, Top: &opspec.OverTop{Last: 2}},
	}
	for name, span := range map[string]opspec.Span{
		"around": {From: opspec.Edge{Offset: -2}, To: opspec.Edge{Offset: 1}},
		"ahead":  {From: opspec.Edge{Offset: 2}, To: opspec.Edge{Offset: 5}},
		"onward": {To: opspec.Edge{Unbounded: true}},
		"here":   {},
	} {
		sum := []opspec.Aggregate{aggregateOf("SUM", true)}
		shapes["rows "+name] = opspec.OverSpec{Preceding: -1, Span: &span, Rows: true, Aggregates: sum}
		shapes["range "+name] = opspec.OverSpec{Preceding: -1, Span: &span, Aggregates: sum}
	}
	for name, spec := range shapes {
		spec.Types, spec.By, spec.Time = overTypes, []rowdata.Order{{Column: 0}}, opspec.OnEveryChange
		shapes[name] = spec
	}
	return shapes
}

func overByRow(spec opspec.OverSpec) func() operators.Operator {
	return func() operators.Operator {
		return exectest.InBatches(exectest.ByRow(New(spec), append(slices.Clone(spec.Types), exectest.Integer), spec.Types))
	}
}

// tableOf folds a changelog. With top, it keeps only the rows whose last column is within that limit.
func tableOf(t *testing.T, changes []exectest.Change, top *opspec.OverTop) (rows []string) {
	counts := map[string]int{}
	for _, c := range changes {
		if !c.Op.Retracts() {
			counts[c.Row]++
			continue
		}
		counts[c.Row]--
		if counts[c.Row] < 0 {
			t.Fatalf("%v retracts a row that is not there", c)
		}
	}
	for row, n := range counts {
		var rank int64
		_, _ = fmt.Sscan(row[strings.LastIndex(row, " "):], &rank) // it matters only with top, where the column is an integer
		if top == nil || rank <= top.Last {
			rows = append(rows, slices.Repeat([]string{row}, n)...)
		}
	}
	slices.Sort(rows)
	return rows
}

// Replaying parts of a partition gives what one pass over its final rows gives.
func TestOverByChangeEqualsOnePass(t *testing.T) {
	for name, spec := range overShapes() {
		t.Run(name, func(t *testing.T) {
			for seed, times := range []int{4, 60, 1000} {
				rng := rand.New(rand.NewPCG(uint64(seed), 9))
				script := exectest.Churn(rng, 0, 500, func() string { return fmt.Sprintf("%d %d", rng.IntN(times), rng.IntN(3)*rng.IntN(9)) })
				s, once := ot.Setup{New: overByRow(spec)}, spec
				once.Time, once.Top = opspec.AtTheEnd, nil
				h, changes := ot.Open(t, s), []exectest.Change(nil)
				for step, e := range script {
					h.Do(e)
					if step%20 != 19 {
						continue
					}
					h.Flush()
					done := step + 1
					changes = append(changes, ot.Take[exectest.Change](h, 0)...)
					want, _ := exectest.Play(t, overByRow(once), script[:done], done)
					if !slices.Equal(tableOf(t, changes, nil), tableOf(t, want, spec.Top)) {
						t.Fatalf("%d times: the result differs after %d batches", times, done)
					}
					if step%80 == 79 {
						h = exectest.Restart(t, h, s)
					}
				}
			}
		})
	}
}

// Batch mode expresses the same frame as a Span.
func TestBoundedRangeOfAnyTypeEqualsBatchMode(t *testing.T) {
	for _, c := range []struct {
		by    types.Type
		reach int64
	}{{types.Of(types.Date), 2 * rowdata.MillisPerDay}, {exectest.Datetime, 2}, {exectest.Integer, 2}, {exectest.Text, 0}} {
		for _, order := range []rowdata.Order{{}, {Desc: true}, {NullsLast: true}} {
			rng, ts := rand.New(rand.NewPCG(1, 2)), []types.Type{c.by, exectest.Integer}
			script := exectest.Churn(rng, 0, 200, func() string { return fmt.Sprintf("%c %d", "-0123569"[rng.IntN(8)], rng.IntN(9)) })[:25]
			run := func(spec opspec.OverSpec) []string {
				spec.Types, spec.By, spec.Aggregates = ts, []rowdata.Order{order}, []opspec.Aggregate{aggregateOf("SUM", true)}
				out, _ := exectest.Play(t, overByRow(spec), script, len(script))
				return tableOf(t, out, nil)
			}
			got := run(opspec.OverSpec{Time: opspec.OnEveryChange, Preceding: c.reach})
			want := run(opspec.OverSpec{Time: opspec.AtTheEnd, Preceding: -1, Span: &opspec.Span{From: opspec.Edge{Offset: -c.reach}}})
			if !slices.Equal(got, want) {
				t.Errorf("%v, %+v: got %q, want %q", c.by, order, got, want)
			}
		}
	}
}

// A mark that became the first row of its partition is stale, even if the retracted rows come back.
func TestOverWhenTheFirstRowsReturn(t *testing.T) {
	var all, first, back []ot.Event
	for i := range 10 * minMarkSpacing {
		all = append(all, exectest.OneRow(0, fmt.Sprint(i, " 1")))
		if i < minMarkSpacing {
			first = append(first, ot.Record(0, []exectest.Change{exectest.Deleted(fmt.Sprint(i, " 1"))}, 0))
			back = append(back, all[i])
		}
	}
	op := overByRow(overShapes()["running sum"])
	h := ot.Open(t, ot.Setup{New: op})
	for _, events := range [][]ot.Event{all, first, back} {
		h.Do(events...)
		h.Flush()
	}
	if want, _ := exectest.Play(t, op, all, len(all)); !slices.Equal(tableOf(t, ot.Take[exectest.Change](h, 0), nil), tableOf(t, want, nil)) {
		t.Error("the results are not those of all rows")
	}
}

// The limit on ranks is not part of the state: a query with another limit, or none, corrects the result at the next
// change.
func TestOverRestoresWithAnotherLimit(t *testing.T) {
	spec := overShapes()["top ranks"]
	var changes []exectest.Change
	var restore []*ot.Snapshot
	for i, top := range []*opspec.OverTop{nil, {Last: 3}, {Last: 8}, nil} {
		spec.Top = top
		h := ot.Open(t, ot.Setup{New: overByRow(spec), Restore: restore})
		for k := range 10 {
			h.Do(exectest.OneRow(0, fmt.Sprint(10*i+k, " 0")))
		}
		restore = []*ot.Snapshot{h.Snapshot()}
		changes = append(changes, ot.Take[exectest.Change](h, 0)...)
		if got, want := len(tableOf(t, changes, nil)), []int{10, 3, 8, 40}[i]; got != want {
			t.Errorf("run %d has %d rows, want %d", i, got, want)
		}
	}
}

// counting is an accumulator that counts the rows that it is given.
type counting struct {
	opspec.Accumulator
	rows *int
}

func (c counting) Add(args []*column.Column, i int) { *c.rows++; c.Accumulator.Add(args, i) }

func TestOverWorkFollowsTheChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("takes two seconds")
	}
	ascending := func(h *ot.Harness, n int) {
		exectest.Feed(h, n, func(i int) { ot.Push(h, 0, exectest.Inserted(fmt.Sprint(i/3, " ", i)), 0) })
	}
	descending := func(h *ot.Harness, n int) {
		exectest.Feed(h, n, func(i int) { ot.Push(h, 0, exectest.Inserted(fmt.Sprint(-i, " ", i)), 0) })
	}
	scattered := func(h *ot.Harness, n int) {
		exectest.Feed(h, n, func(i int) { ot.Push(h, 0, exectest.Inserted(fmt.Sprint(i*7919%n, " ", i%5)), 0) })
	}
	tied := func(h *ot.Harness, n int) {
		exectest.Feed(h, 80, func(i int) { ot.Push(h, 0, exectest.Inserted(fmt.Sprint(-10-i, " 0")), 0) })
		exectest.UpdateCounts(h, n, -1)
	}
	for _, c := range []struct {
		shape string
		play  func(h *ot.Harness, n int)
	}{
		{"running sum", ascending}, {"running max", scattered}, {"max of rows", scattered}, {"sum of range", scattered}, {"lag", scattered},
		{"top ranks", descending}, {"top ranks", tied},
	} {
		t.Run(c.shape, func(t *testing.T) {
			exectest.GrowsLinearly(t, func(t *testing.T, s ot.Setup, n int) (rows int) {
				spec := overShapes()[c.shape]
				counter := func() opspec.Accumulator { return counting{NewLag(exectest.Integer, 0)(), &rows} }
				spec.Aggregates = append(spec.Aggregates, orderedOf(counter, 1))
				s.New = func() operators.Operator {
					return exectest.ByRow(New(spec), append(slices.Clone(overTypes), exectest.Integer, exectest.Integer), overTypes)
				}
				c.play(ot.Open(t, s), n)
				return rows
			})
		})
	}
}
