package exectest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// ScanUpTo sets the size from which the rows of a key are indexed, until the test ends.
func ScanUpTo(t *testing.T, rows int) {
	before := rowstore.MaxScannedRows
	rowstore.MaxScannedRows = rows
	t.Cleanup(func() { rowstore.MaxScannedRows = before })
}

// batched is an operator of ByRow whose records are whole batches.
type batched struct {
	*rowwise
	in []operators.InputPort
}

func InBatches(op operators.Operator) operators.Operator {
	b := &batched{rowwise: op.(*rowwise)}
	for _, in := range b.rowwise.in {
		b.in = append(b.in, &operators.Input[[]Change]{Record: func(v *[]Change, t flow.Time) { in.Many(*v, []flow.Time{t}) }})
	}
	return b
}

func (b *batched) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return b.in, []operators.OutputPort{&b.out}
}

// One is a batch of one inserted row.
func One(lane int, row string) ot.Event { return ot.Record(lane, []Change{Inserted(row)}, 0) }

// Play runs a script, and restores the operator after every so many events. It returns the output and the last snapshot.
func Play(t *testing.T, op func() operators.Operator, script []ot.Event, restoreEvery int) (out []Change, state []byte) {
	s := ot.Setup{New: op, Start: 10_000}
	h := ot.Open(t, s)
	for events := range slices.Chunk(script, restoreEvery) {
		h.Do(events...)
		snapshot := h.Snapshot()
		out, state = append(out, ot.Take[Change](h, 0)...), snapshot.Bytes()
		s.Restore, s.Start = []*ot.Snapshot{snapshot}, h.Now()
		h = ot.Open(t, s)
	}
	h.End()
	return append(out, ot.Take[Change](h, 0)...), state
}

// SameWithIndexes checks that indexes change neither the changelog nor, with sameState, the bytes of the state.
func SameWithIndexes(t *testing.T, op func() operators.Operator, script []ot.Event, sameState bool) {
	t.Helper()
	for _, restoreEvery := range []int{len(script), 37} {
		ScanUpTo(t, math.MaxInt)
		want, wantState := Play(t, op, script, restoreEvery)
		ScanUpTo(t, 2)
		got, state := Play(t, op, script, restoreEvery)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Fatalf("restored every %d events: the changelog differs (%d changes, want %d)", restoreEvery, len(got), len(want))
		}
		if sameState && !slices.Equal(state, wantState) {
			t.Fatalf("restored every %d events: the state differs", restoreEvery)
		}
	}
}

// Churn is a script of n changes in small batches, whose set of rows grows and then shrinks. Some retractions have no row.
func Churn(rng *rand.Rand, lane, n int, row func() string) (script []ot.Event) {
	var live []string
	var batch []Change
	for i := range n {
		switch {
		case rng.IntN(30) == 0:
			batch = append(batch, Deleted(row()))
		case len(live) > 0 && rng.IntN(n) < i:
			at := rng.IntN(len(live))
			batch, live = append(batch, Deleted(live[at])), slices.Delete(live, at, at+1)
		default:
			live = append(live, row())
			batch = append(batch, Inserted(live[len(live)-1]))
		}
		if rng.IntN(4) == 0 {
			script, batch = append(script, ot.Record(lane, batch, 0)), nil
		}
	}
	return script
}

// Spaced inserts an event after every tenth.
func Spaced(script []ot.Event, between func(i int) []ot.Event) (all []ot.Event) {
	for i, e := range script {
		all = append(all, e)
		if i%10 == 9 {
			all = append(all, between(i)...)
		}
	}
	return all
}

var (
	EqualOrNullColumns = []opspec.Comparison{{Columns: [2]int{1, 1}, Op: "=", OrNull: true}, {Columns: [2]int{2, 2}, Op: "="}}

	JoinTypes = []types.Type{Integer, Datetime, Text}
	NearBand  = &opspec.Band{Columns: [2]int{1, 1}, Low: -5}
)

func JoinOf(kind opspec.JoinKind) opspec.JoinSpec {
	side := opspec.Side{Types: JoinTypes, Keys: []int{0}}
	return opspec.JoinSpec{Kind: kind, Left: side, Right: side}
}

func JoinByRow(op operators.Operator, kind opspec.JoinKind) operators.Operator {
	if kind >= opspec.Semi {
		return ByRow(op, JoinTypes, JoinTypes, JoinTypes)
	}
	return ByRow(op, slices.Concat(JoinTypes, JoinTypes), JoinTypes, JoinTypes)
}

// GrowsLinearly checks that eight times the input takes at most twelve times the work, on both backends.
func GrowsLinearly(t *testing.T, run func(t *testing.T, s ot.Setup, n int) (work int)) {
	t.Helper()
	for _, disk := range []bool{false, true} {
		if disk && testing.Short() {
			continue
		}
		s := ot.Setup{Disk: disk, Memory: 64 << 20, Start: 10_000}
		ScanUpTo(t, 8)
		if small, large := run(t, s, 300), run(t, s, 2400); small == 0 || large > 12*small {
			t.Errorf("disk=%v: the work is %d for 300 rows, and %d for 2400", disk, small, large)
		}
	}
}

// Feed runs n steps, and discards their output.
func Feed(h *ot.Harness, n int, step func(i int)) {
	for i := range n {
		step(i)
		if i%16 == 15 {
			h.Flush()
			ot.Take[Change](h, 0)
		}
	}
	h.Flush()
}

// Counts changes the count of each of n items from 1 to 2, so that nearly all rows are tied.
func Counts(h *ot.Harness, n, sign int) {
	Feed(h, n, func(i int) { ot.Push(h, 0, Inserted(fmt.Sprint(sign, " ", i)), 0) })
	Feed(h, n, func(i int) {
		item := i * 7919 % n
		ot.Push(h, 0, Deleted(fmt.Sprint(sign, " ", item)), 0)
		ot.Push(h, 0, Inserted(fmt.Sprint(2*sign, " ", item)), 0)
	})
}
