package exectest

import (
	"math"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
)

// SetMaxScannedRows sets rowstore.MaxScannedRows, the size above which the rows of a key are indexed, until the
// test ends.
func SetMaxScannedRows(t *testing.T, rows int) {
	before := rowstore.MaxScannedRows
	rowstore.MaxScannedRows = rows
	t.Cleanup(func() { rowstore.MaxScannedRows = before })
}

// SameWithIndexes checks that indexes change neither the changelog nor, with sameState, the bytes of the state.
func SameWithIndexes(t *testing.T, op func() operators.Operator, script []ot.Event, sameState bool) {
	t.Helper()
	for _, restoreEvery := range []int{len(script), 37} { // restore only at the end, and then often
		SetMaxScannedRows(t, math.MaxInt) // no key gets an index
		want, wantState := Play(t, op, script, restoreEvery)
		SetMaxScannedRows(t, 2) // nearly every key gets one
		got, state := Play(t, op, script, restoreEvery)
		if len(want) == 0 || !slices.Equal(got, want) {
			t.Fatalf("restored every %d events: the changelog differs (%d changes, want %d)", restoreEvery, len(got), len(want))
		}
		if sameState && !slices.Equal(state, wantState) {
			t.Fatalf("restored every %d events: the state differs", restoreEvery)
		}
	}
}

// GrowsLinearly checks that eight times the input takes at most twelve times the work, on both state backends. run
// returns the work for n rows.
func GrowsLinearly(t *testing.T, run func(t *testing.T, s ot.Setup, n int) (work int)) {
	t.Helper()
	for _, disk := range []bool{false, true} {
		if disk && testing.Short() {
			continue
		}
		s := ot.Setup{Disk: disk, Memory: 64 << 20, Start: 10_000}
		SetMaxScannedRows(t, 8)
		if small, large := run(t, s, 300), run(t, s, 2400); small == 0 || large > 12*small {
			t.Errorf("disk=%v: the work is %d for 300 rows, and %d for 2400", disk, small, large)
		}
	}
}
