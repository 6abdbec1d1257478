package join

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

// fakeLookup is a table that returns a different value for each lookup.
type fakeLookup struct{ asked int }

func (f *fakeLookup) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for i := range keys.N {
		f.asked++
		found(i, exectest.BatchOf([]types.Type{exectest.Integer}, exectest.Inserted(fmt.Sprint(f.asked))))
	}
	return nil
}

func (f *fakeLookup) Close() error { return nil }

// A lookup join with state retracts the rows that it emitted, even though the table has changed.
func TestLookupRemembers(t *testing.T) {
	ts := []types.Type{exectest.Integer}
	op := NewLookup(opspec.LookupSpec{
		Types: ts, Keys: []int{0}, Found: ts, Outer: true, Condition: exectest.LessFilter(0, 1), StoreResultsBy: []int{0},
		Open: func() (opspec.LookupConn, error) { return &fakeLookup{}, nil },
	}).(*lookupJoin)
	var got []exectest.Change
	sink := &operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) { got = exectest.ChangesOf(b, slices.Concat(ts, ts)) }}
	if err := errors.Join(op.out.Attach(sink), op.Open(&operators.Context{MaxParallelism: 1, Groups: flow.KeyGroupRange{To: 1}})); err != nil {
		t.Fatal(err)
	}
	op.processBatch(exectest.BatchOf(ts, exectest.Inserted("1"), exectest.Inserted("1"), exectest.Deleted("1"), exectest.Deleted("1")), 0)
	if fmt.Sprint(got) != "[+I 1 - +I 1 2 -D 1 - -D 1 2]" || op.results.Rows.Len() > 0 {
		t.Errorf("%v, with %d keys left", got, op.results.Rows.Len())
	}
}
