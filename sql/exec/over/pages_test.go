package over

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

var pageSeeds = flag.Int("pages.seeds", 1, "the scripts for each shape in TestPagesChangeNothing")

// keeping returns an OVER for batches of changes, and stores the operator itself in last.
func keeping(last **overAggregate, spec opspec.OverSpec) operators.Operator {
	*last = New(spec).(*overAggregate)
	return exectest.InBatches(exectest.ByRow(*last, (*last).resultTypes(), spec.Types))
}

// churn returns changes of rows that tie, repeat, are NULL, or ascend.
func churn(seed int) []ot.Event {
	rng, n := rand.New(rand.NewPCG(uint64(seed), 3)), 0
	return exectest.Churn(rng, 0, 400, func() string {
		n++
		if rng.IntN(20) == 0 {
			return fmt.Sprint("- ", rng.IntN(3))
		}
		return fmt.Sprint([]int{rng.IntN(2), rng.IntN(60), rng.IntN(1000), n / 2}[seed%4], rng.IntN(3)*rng.IntN(30))
	})
}

// The limit on ranks and the offset of LAG change between the rounds. At the end, the time to live removes all rows.
func TestPagesChangeNothing(t *testing.T) {
	overflowtest.Early(t)
	limitChangedRows(t, 3)
	for name, shape := range overShapes() {
		for i := range *pageSeeds {
			seed := i + len(name)
			if testing.Short() && shape.Span != nil && name != "range ahead" {
				continue
			}
			t.Run(fmt.Sprint(name, " ", seed), func(t *testing.T) {
				overflow.MaxBusy = seed % 3 * 30
				var last *overAggregate
				exectest.CheckOverflow(t, append(churn(seed), ot.Clock(flow.Time(20_000))), func(round int) operators.Operator {
					spec := shape
					spec.TTL = 1000
					if spec.Top != nil && round%4 == 2 {
						spec.Top = &opspec.OverTop{Last: 9}
					}
					if name == "lag" && round > 4 {
						spec.Aggregates = []opspec.Aggregate{orderedOf(NewLag(exectest.Integer, 5), 1)}
					}
					return keeping(&last, spec)
				}, func() int { return len(last.pages.Trees()) })
				if n := len(last.pages.Trees()); n > 0 {
					t.Errorf("%d trees have outlived their partition", n)
				}
			})
		}
	}
}

func TestDeferredChangesGiveTheSameTableWithFewerRows(t *testing.T) {
	overflowtest.Early(t)
	spec, script := overShapes()["running sum"], churn(2)[:60]
	want, _ := exectest.Play(t, overByRow(spec), script, len(script))
	spec.Deferred = true
	var o *overAggregate
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return keeping(&o, spec) }, Disk: true})
	for events := range slices.Chunk(script, 20) {
		o.EmitDeferred()
		h.Do(events...)
		h.Flush()
	}
	h.End()
	if got := ot.Take[exectest.Change](h, 0); !slices.Equal(tableOf(t, got, nil), tableOf(t, want, nil)) || len(got) > len(want)/2 {
		t.Errorf("%d deferred changes leave another table than %d immediate ones, or are too many", len(got), len(want))
	}
}

func TestARestoredPartitionIsNotReplayed(t *testing.T) {
	overflowtest.Early(t)
	var rows []exectest.Change
	for i := range 1000 {
		rows = append(rows, exectest.Inserted(fmt.Sprint(i, " 1")))
	}
	for _, name := range []string{"running sum", "sum of range", "lag", "top ranks", "rows around", "range ahead"} {
		var o *overAggregate
		s := ot.Setup{New: func() operators.Operator { return keeping(&o, overShapes()[name]) }, Disk: true, Memory: 1 << 20}
		h := ot.Open(t, s)
		h.Do(ot.Record(0, rows, 0))
		h = exectest.Restart(t, h, s)
		h.Do(ot.Record(0, []exectest.Change{exectest.Deleted("995 1"), exectest.Inserted("1000 2")}, 0))
		h.Flush()
		if o.Visits() > 100 {
			t.Errorf("%s: two changes took %d visits", name, o.Visits())
		}
	}
}

func TestStoredPagesAreRestored(t *testing.T) {
	overflowtest.Early(t)
	var o *overAggregate
	exectest.CheckStored(t, "testdata/over1.snapshot", churn(0),
		func() operators.Operator { return keeping(&o, overShapes()["running sum"]) }, func() int { return len(o.pages.Trees()) })
}

// The second replay of each batch reads a frame of which the first has written only a part to the tree.
func TestAReplayReadsTheFrameThatThePreviousOneRewrites(t *testing.T) {
	overflowtest.Early(t)
	var rows []exectest.Change
	for i := range 200 {
		rows = append(rows, exectest.Inserted(fmt.Sprint(i, i%7)))
	}
	script := []ot.Event{ot.Record(0, rows, 0)}
	for i := range 10 {
		script = append(script, ot.Record(0, []exectest.Change{exectest.Inserted(fmt.Sprint(i, 9)), exectest.Inserted("110 9")}, 0))
	}
	spec := overShapes()["sum of range"]
	spec.Rows, spec.Preceding = true, 80
	var o *overAggregate
	exectest.CheckOverflow(t, script, func(int) operators.Operator { return keeping(&o, spec) }, func() int { return len(o.pages.Trees()) })
}

func limitChangedRows(t *testing.T, rows int) {
	before := maxChangedRows
	maxChangedRows = rows
	t.Cleanup(func() { maxChangedRows = before })
}

func TestTheChangesOfAWholePartitionDoNotStayInMemory(t *testing.T) {
	overflowtest.Early(t)
	const rows, limit = 2000, 50
	limitChangedRows(t, limit)
	var o *overAggregate
	h := ot.Open(t, ot.Setup{New: func() operators.Operator { return keeping(&o, overShapes()["running sum"]) }, Disk: true})
	for i := range rows {
		h.Do(exectest.OneRow(0, fmt.Sprint(i+1, " 1")))
	}
	h.Flush()
	ot.Take[exectest.Change](h, 0)
	h.Do(exectest.OneRow(0, "0 1"))
	h.Flush()
	if n, room := len(ot.Take[exectest.Change](h, 0)), cap(o.changes.retracted)+cap(o.changes.added); n != 2*rows+1 || room > 4*limit {
		t.Errorf("%d changes took room for %d", n, room)
	}
}
