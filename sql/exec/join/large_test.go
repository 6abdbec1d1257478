package join

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow/overflowtest"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// tinyPages makes a side of a few rows move to tiny pages on a disk, until the test ends. The heap also needs checkpoints for that.
func tinyPages(t *testing.T) {
	overflowtest.Early(t)
	rows, huge := minPagedRows, hugeBytes
	minPagedRows, hugeBytes = 3, func(s *keyed.Store) int {
		if !s.Budgeted() {
			return huge(s)
		}
		return 20
	}
	t.Cleanup(func() { minPagedRows, hugeBytes = rows, huge })
}

// pagedJoin opens joins, and remembers the latest one.
type pagedJoin struct {
	spec opspec.JoinSpec
	last *symmetricJoin
}

func (p *pagedJoin) new() operators.Operator {
	switch j := New(p.spec).(type) {
	case *windowJoin:
		p.last = j.symmetricJoin
	case *symmetricJoin:
		p.last = j
	}
	return exectest.InBatches(exectest.JoinByRow(p.last, p.spec.Kind))
}

func (p *pagedJoin) trees() int { return len(p.last.trees.Trees()) }

// play runs a script in rounds, with restores of each kind between them. Without paged it stays on the heap. change may be nil.
func (p *pagedJoin) play(t *testing.T, script []ot.Event, paged bool, change func(round int)) (out []exectest.Change) {
	s, round, most := ot.Setup{New: p.new, Start: 10_000, Kept: true, MaxParallelism: 2}, 0, 0
	var h *ot.Harness
	for events := range slices.Chunk(script, len(script)/6+1) {
		s.Disk, s.Incremental, s.Native = paged && round%5 != 3, paged && round%5 < 2, paged && round%5 == 2
		s.Memory = int64(round%4) << 20
		if paged {
			s.CheckpointInterval = time.Second
		}
		if change != nil {
			change(round)
		}
		h = ot.Open(t, s)
		h.Do(events...)
		s.Restore, s.Start = []*ot.Snapshot{h.Snapshot()}, h.Now()
		out, most, round = append(out, ot.Take[exectest.Change](h, 0)...), max(most, p.trees()), round+1
	}
	h.Do(ot.Clock(1<<40), ot.Watermark(0, flow.MaxTime), ot.Watermark(1, flow.MaxTime))
	h.Flush()
	if paged != (most > 0) {
		t.Errorf("there were up to %d trees", most)
	}
	if keys := p.last.table.Rows.Count(); (p.spec.Left.TTL > 0 || p.last.defersUnmatched()) && p.trees()+keys != 0 {
		t.Errorf("%d trees and %d keys have not expired", p.trees(), keys)
	}
	return append(out, ot.Take[exectest.Change](h, 0)...)
}

var seeds = flag.Uint64("seeds", 1, "how many seeds the tests of paged sides try")

// eachCase runs a test for each kind of join and each combination of two names. A short run takes a sample.
func eachCase(t *testing.T, as, bs string, test func(t *testing.T, rng *rand.Rand, kind opspec.JoinKind, a, b string)) {
	tinyPages(t)
	n := uint64(0)
	for i := range *seeds * uint64(opspec.Anti+1) {
		for a := range strings.FieldsSeq(as) {
			for b := range strings.FieldsSeq(bs) {
				n++
				if kind := opspec.JoinKind(i % uint64(opspec.Anti+1)); !testing.Short() || n%29 == 0 {
					t.Run(fmt.Sprint(kind, "/", a, "/", b), func(t *testing.T) { test(t, rand.New(rand.NewPCG(n, 11)), kind, a, b) })
				}
			}
		}
	}
}

func randomRow(rng *rand.Rand) string {
	value := fmt.Sprint(rng.IntN(40) - 10)
	if rng.IntN(25) == 0 {
		value = "-"
	}
	return fmt.Sprintf("%d %s %c", rng.IntN(8)/7, value, 'a'+rng.IntN(2))
}

// updates returns 25 batches that retract only rows that exist. The input approaches a size.
func updates(rng *rand.Rand, input, size int) (script []ot.Event) {
	var live []string
	for range 25 {
		var batch []exectest.Change
		for range 1 + rng.IntN(8) {
			at := rng.IntN(size)
			if at < len(live) {
				batch, live = append(batch, exectest.Deleted(live[at])), slices.Delete(live, at, at+1)
			}
			if rng.IntN(4) > 0 || batch == nil {
				live = append(live, randomRow(rng))
				batch = append(batch, exectest.Inserted(live[len(live)-1]))
			}
		}
		script = append(script, ot.Record(input, batch, 0))
	}
	return script
}

// scriptFor adapts a join to a mode, and returns its input.
func scriptFor(rng *rand.Rand, spec *opspec.JoinSpec, mode string) (script []ot.Event) {
	const onlyInserts = 1 << 40
	row := func() string { return randomRow(rng) }
	switch mode {
	case "exact":
		return exectest.Interleaved(updates(rng, 0, 80), updates(rng, 1, 3+rng.IntN(2)*40))
	case "appends":
		spec.Right.AppendOnly = true
		return exectest.Interleaved(updates(rng, 0, 80), updates(rng, 1, onlyInserts))
	case "end":
		spec.AtEnd, spec.Left.AppendOnly, spec.Right.AppendOnly = true, true, true
		return exectest.Interleaved(updates(rng, 0, onlyInserts), updates(rng, 1, onlyInserts)[:5])
	case "interval", "window":
		spec.Interval, spec.Windows, spec.Left.AppendOnly, spec.Right.AppendOnly = true, mode == "window", true, true
		spec.Left.Rowtime, spec.Left.Keep, spec.Right.Rowtime, spec.Right.Keep = 1, 10, 1, 10
		if spec.Windows { // the key is the end of the window
			spec.Left.Rowtime, spec.Right.Rowtime = 0, 0
		}
		script = exectest.Interleaved(updates(rng, 0, onlyInserts), updates(rng, 1, onlyInserts))
		return exectest.EveryTenth(script, func(i int) []ot.Event {
			return []ot.Event{ot.Watermark(0, flow.Time(i/2)), ot.Watermark(1, flow.Time(i/2))}
		})
	case "ttl":
		spec.Left.TTL, spec.Right.TTL = 1200, 400
	default: // a retraction of a missing row lowers counts, which an uncounted side cannot imitate
		spec.IndexDecides, spec.Consolidates = false, rng.IntN(2) == 0
	}
	script = exectest.Interleaved(exectest.Churn(rng, 0, 200, row), exectest.Churn(rng, 1, 120, row))
	return exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Clock(flow.Time(10_000 + 30*i))} })
}

func TestJoinPagesChangeNothing(t *testing.T) {
	const modes, conditions = "exact churn ttl appends interval window end", "keys unindexed band or in " + rangeShapes
	eachCase(t, modes, conditions, func(t *testing.T, rng *rand.Rand, kind opspec.JoinKind, mode, condition string) {
		p, failed := &pagedJoin{spec: exectest.JoinOf(kind)}, 0
		switch condition {
		case "keys":
		case "unindexed":
			p.spec.Condition = near(1, 4, new(int))
		case "band":
			p.spec.Condition, p.spec.Band = near(1, 4, new(int)), nearBand
		case "or", "in":
			p.spec.Condition, p.spec.AnyOf, p.spec.IndexDecides = equalOrNull(new(int)), equalOrNullColumns, condition == "in"
		default:
			randomRange(rng, condition).addTo(&p.spec, &failed)
		}
		script := scriptFor(rng, &p.spec, mode)
		spec := p.spec
		want, wantFailed := p.play(t, script, false, nil), failed
		failed = 0
		got := p.play(t, script, true, func(round int) {
			p.spec = spec
			if round == 2 { // the indexes are rebuilt twice
				p.spec.Left.AppendOnly, p.spec.Band, p.spec.AnyOf, p.spec.Range, p.spec.IndexDecides = true, nil, nil, nil, false
			}
		})
		if mode == "window" || mode == "end" || mode == "interval" { // a restore may reorder the timers of different keys
			for _, out := range [][]exectest.Change{got, want} {
				slices.SortFunc(out, func(a, b exectest.Change) int { return strings.Compare(a.String(), b.String()) })
			}
		}
		if !slices.Equal(got, want) || failed != wantFailed && !p.last.existential() {
			t.Errorf("the output differs: %d changes and %d errors, want %d and %d", len(got), failed, len(want), wantFailed)
		}
	})
}

func TestABusySideLeavesItsTreesUntilItIsQuiet(t *testing.T) {
	p := &pagedJoin{spec: exectest.JoinOf(opspec.Inner)}
	h := ot.Open(t, ot.Setup{New: p.new, CheckpointInterval: time.Millisecond})
	var paged []bool
	step := func(op operators.Op, rows int) {
		for i := range rows {
			h.Do(ot.Record(0, []exectest.Change{{Op: op, Row: fmt.Sprintf("1 %d a", i)}}, 0))
		}
		h.Snapshot()
		paged = append(paged, p.trees() > 0)
	}
	step(operators.Insert, 2000)
	step(operators.Delete, 600)
	step(operators.Insert, 1)
	step(operators.Insert, 1)
	if !slices.Equal(paged, []bool{true, false, false, true}) {
		t.Errorf("after each step, the side is paged: %v", paged)
	}
}

// fromFile restores an operator from the file of a snapshot.
type fromFile struct {
	operators.Operator
	name string
}

func (o fromFile) Open(ctx *operators.Context) error {
	data, err := os.ReadFile(o.name)
	if err != nil {
		return err
	}
	f, err := state.OpenSnapshot(o.name, bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	ctx.Restore = &state.Restore{Files: []*state.SnapshotFile{f}}
	return o.Operator.Open(ctx)
}

// Each fixture has the state of a full join after the insertions of fixtureRows.
func TestJoinRestoresStoredPages(t *testing.T) {
	for _, format := range []string{"joinpages1", "overflow1"} {
		for _, ttl := range []flow.Time{0, 1000} {
			p := &pagedJoin{spec: exectest.JoinOf(opspec.FullOuter)}
			p.spec.Left.TTL = ttl
			rest := func(h *ot.Harness) []exectest.Change {
				h.Do(fixtureRows(operators.Delete)[:20]...)
				h.Do(ot.Clock(20_000))
				h.Do(fixtureRows(operators.Delete)[20:]...)
				return ot.Take[exectest.Change](h, 0)
			}
			h := ot.Open(t, ot.Setup{New: p.new, Start: 10_000})
			h.Do(fixtureRows(operators.Insert)...)
			ot.Take[exectest.Change](h, 0)
			want := rest(h)
			restored := func() operators.Operator { return fromFile{p.new(), "testdata/" + format + ".snapshot"} }
			got := rest(ot.Open(t, ot.Setup{New: restored, Start: 10_000, Disk: ttl > 0}))
			left := p.trees() + p.last.table.Rows.Count() + p.last.oldPages.pages.Rows.Count() + p.last.oldPages.index.Rows.Count()
			if !slices.Equal(got, want) || left != 0 {
				t.Errorf("%s with a time to live of %d: %d changes, want %d; %d entries are left", format, ttl, len(got), len(want), left)
			}
		}
	}
}

func fixtureRows(op operators.Op) (script []ot.Event) {
	for i := range 44 {
		script = append(script, ot.Record(i%4/3, []exectest.Change{{Op: op, Row: fmt.Sprintf("%d %d a", i%4/2, i%7)}}, 0))
	}
	return script
}

// Verify also rescales.
func TestVerifyWithJoinPages(t *testing.T) {
	if testing.Short() {
		t.Skip("it repeats other tests")
	}
	tinyPages(t)
	t.Run("join", TestJoin)
	t.Run("ttl", TestJoinTimeToLive)
}

// One side of one key is many times the budget. Its rows are inserted, joined after a restore, and retracted in another
// order.
func TestJoinSideLargerThanMemory(t *testing.T) {
	const memory, together = 1 << 20, 500
	const rows = 15_000
	if testing.Short() {
		t.Skip("it reads and writes many pages")
	}
	p, text := &pagedJoin{spec: exectest.JoinOf(opspec.LeftOuter)}, strings.Repeat("x", 300)
	s := ot.Setup{New: p.new, Disk: true, Incremental: true, Kept: true, Memory: memory}
	h := ot.Open(t, s)
	feedAll := func(op func(string) exectest.Change, step int) (changes int) {
		for from := 0; from < rows; from += together {
			var batch []exectest.Change
			for i := from; i < from+together; i++ {
				batch = append(batch, op(fmt.Sprintf("7 %d %s", i*step%rows, text)))
			}
			h.Do(ot.Record(0, batch, 0))
			changes += len(ot.Take[exectest.Change](h, 0))
			if v := p.last.table.Find(p.last.batchKeys.Keys[0]); v != nil && v.sides[0].Len()*len(text) > memory/2 {
				t.Fatalf("the key's own value has %d rows", v.sides[0].Len())
			}
		}
		return changes
	}
	feedAll(exectest.Inserted, 1)
	h = exectest.Restart(t, h, s)
	h.Do(exectest.OneRow(1, "7 0 y"))
	if got := len(ot.Take[exectest.Change](h, 0)); got != 2*rows {
		t.Errorf("a right row gave %d changes, want %d", got, 2*rows)
	}
	if cached := p.last.trees.InMemory() * 8 * len(text); cached > 3*memory/2 {
		t.Errorf("%d bytes of pages are in memory", cached)
	}
	visits := p.last.side[0].layout.Visits
	const prime = 7919
	if got := feedAll(exectest.Deleted, prime); got != rows || p.trees() != 0 {
		t.Errorf("%d retractions, want %d; %d trees are left", got, rows, p.trees())
	}
	if each := (p.last.side[0].layout.Visits - visits) / rows; each > 100 {
		t.Errorf("a retraction visits %d rows", each)
	}
}

// Checkpoints depend on both hashes.
func TestPageHashesAreFrozen(t *testing.T) {
	l := rowstore.NewLayout(rowdata.FormOf(exectest.JoinTypes...), 1)
	r, key := l.NullRow(), "key\x00\x00\x00\x00\x00\x00\x00\x03"
	*r.Text(0) = "text"
	if got := fmt.Sprintf("%x %x", opstate.PageHash(&key), l.IndexHash(r)); got != "c16bb3a6df21bf4b 7c72368e" {
		t.Errorf("the hashes are %s", got)
	}
}
