package window

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// assigning opens session assigners of valueTypes, and remembers the latest one.
type assigning struct {
	window opspec.WindowSpec
	last   *sessionAssigner
}

func (a *assigning) new() operators.Operator {
	a.window.Types, a.window.Partition = valueTypes, []int{0}
	a.last = New(a.window).(*sessionAssigner)
	return exectest.InBatches(exectest.ByRow(a.last, append(slices.Clone(valueTypes), a.window.Columns()...), valueTypes))
}

func (a *assigning) trees() int { return len(a.last.pages.trees.Trees()) }

// byKey keeps the order of each key's rows, on which aggregates such as LISTAGG depend.
func byKey(out []exectest.Change) {
	slices.SortStableFunc(out, func(a, b exectest.Change) int { return strings.Compare(a.Row[:1], b.Row[:1]) })
}

// changingRows is valueRows in which recent rows are repeated and retracted, some of them more often than they were inserted.
func changingRows(rng *rand.Rand, batches int) (script []ot.Event) {
	var rows []string
	for now := range flow.Time(batches) {
		var batch []exectest.Change
		for range 1 + rng.IntN(6) {
			rows = append(rows, fmt.Sprint(rng.IntN(8)/7, rng.IntN(3), " a ", 10_000+2*int(now)+rng.IntN(250)+400*int(now/70), " -"))
			recent := rows[max(0, len(rows)-1-rng.IntN(60))]
			batch = append(batch, exectest.Inserted(rows[len(rows)-1]), exectest.Change{Row: recent})
			if rng.IntN(2) == 0 {
				batch[len(batch)-1].Op = operators.Delete
			}
		}
		at := 10_000 + 2*now + 400*(now/70)
		script = append(script, ot.Clock(at), ot.Watermark(0, at), ot.Record(0, batch, 0))
	}
	return append(script, ot.Clock(20_000), ot.Watermark(0, 20_000))
}

func TestPagedSessionsChangeNothing(t *testing.T) {
	tinyParts(t)
	for _, window := range valueWindows[:2] {
		for seed := range 2 * *overflowSeeds {
			a, rows := &assigning{window: window}, valueRows
			if seed%2 == 1 {
				rows = changingRows
			}
			script := rows(rand.New(rand.NewPCG(uint64(seed), 0)), 200)
			exectest.CheckOverflow(t, script, func(int) operators.Operator { return a.new() }, a.trees, byKey)
			if n := a.trees(); n > 0 {
				t.Errorf("seed %d: %d trees have outlived their sessions", seed, n)
			}
		}
	}
}

func TestStoredSessionPagesAreRestored(t *testing.T) {
	tinyParts(t)
	a := &assigning{window: sessions}
	exectest.CheckStored(t, "testdata/sessionrows1.snapshot", changingRows(rand.New(rand.NewPCG(1, 2)), 80), a.new, a.trees, byKey)
}

// Each change merges a new session into the large one, in turn an earlier and a later one, and retracts an old row.
func TestAChangeOfManySessionRowsIsCheap(t *testing.T) {
	const batches, rows, budget = 20, 1000, 256 << 10
	a := &assigning{window: sessions}
	h := ot.Open(t, ot.Setup{New: a.new, Disk: true, Memory: budget, CheckpointInterval: time.Millisecond})
	for i := range batches {
		h.Do(newValues(i*rows, rows, 1000))
	}
	beQuiet(h)
	first, last := int64(1000), int64(1000)
	const changes = 20
	for i := range changes {
		far, between := last+14, last+7
		if i%2 == 0 {
			far, between = first-14, first-7
		}
		first, last = min(first, far), max(last, far)
		before := a.last.pages.trees.Visits
		old := exectest.Deleted(fmt.Sprint("0 ", 1+(1+i*1000)*7919%1_000_003, " a 1000 0.5"))
		h.Do(newValues(0, 1, far), newValues(0, 1, between), ot.Record(0, []exectest.Change{old}, 0))
		visits := a.last.pages.trees.Visits - before
		entry := a.last.codec().Encode(nil, a.last.table.Find(a.last.batchKeys.Keys[0]))
		if i > 0 && (visits > maxVisits || len(entry) > maxEntryBytes) { // the first retraction builds the hashes
			t.Errorf("change %d has read %d pages, and left an entry of %d bytes", i, visits, len(entry))
		}
		if pages := a.last.pages.trees.InMemory(); pages > budget>>9 {
			t.Errorf("after change %d, %d pages are in memory", i, pages)
		}
		h.Snapshot()
	}
	h.Do(ot.Watermark(0, 10_000))
	if n, want := len(ot.Take[exectest.Change](h, 0)), batches*rows+quietRows+changes; n != want {
		t.Errorf("the session has %d rows, and not %d", n, want)
	}
}

// A checkpoint may interrupt the emission. After a restore, rows can then arrive before the watermark does.
func TestAPartlyEmittedSessionTakesNoChanges(t *testing.T) {
	tinyParts(t)
	const rows = 100
	a := &assigning{window: sessions}
	s := ot.Setup{New: a.new, Disk: true, Memory: 1 << 20, Full: func() bool { return true }}
	h := ot.Open(t, s)
	h.Do(newValues(0, rows, 1000))
	if a.last.fireTimers(2000) {
		t.Fatal("the emission has not paused")
	}
	s.Full = nil
	restored := exectest.Restart(t, h, s)
	out := ot.Take[exectest.Change](h, 0)
	if len(out) == 0 || len(out) > rows/10 {
		t.Fatalf("%d rows were emitted before the pause", len(out))
	}
	last := exectest.Deleted(fmt.Sprint("0 ", 1+(rows-1)*7919, " a 1000 0.5"))
	restored.Do(newValues(0, 1, 1005), ot.Record(0, []exectest.Change{last}, 0), ot.Watermark(0, 2000))
	var want []exectest.Change
	for i := range rows {
		want = append(want, exectest.Inserted(fmt.Sprint("0 ", 1+i*7919, " a 1000 0.5 1000 1008 1007")))
	}
	want = append(want, exectest.Inserted("0 1 a 1005 0.5 1005 1013 1012"))
	if got := append(out, ot.Take[exectest.Change](restored, 0)...); !slices.Equal(got, want) {
		t.Errorf("the output is\n%v, and not\n%v", got, want)
	}
}
