package rowstore_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Rows with more columns than a word has bits come out of a snapshot as they went in, over several batches.
func TestWideStoredRows(t *testing.T) {
	ts, rng := slices.Repeat([]types.Type{exectest.Integer, exectest.Text}, 96), rand.New(rand.NewPCG(1, 1))
	var want, got []exectest.Change
	for range 700 {
		row := make([]string, len(ts))
		for k := range row {
			row[k] = []string{"-", "0", "17"}[rng.IntN(3)]
		}
		want = append(want, exectest.Inserted(strings.Join(row, " ")))
	}
	l, b := rowstore.NewLayout(rowdata.FormOf(ts...), 1), exectest.BatchOf(ts, want...)
	var rows rowstore.List
	l.Load(&rows, b, rowdata.RowsOf(b))
	rows = l.Read(&rowdata.Decoder{Buf: l.Append(nil, &rows)})
	out := rowstore.NewOutput(l.Form, func(b *column.Batch) { got = append(got, exectest.ChangesOf(b, ts)...) })
	for i := range rows.Len() {
		out.Put(0, l, l.Row(&rows, i))
		out.EndRow(operators.Insert)
	}
	out.Flush()
	if !slices.Equal(got, want) {
		t.Errorf("%d rows came that are not the %d that were stored", len(got), len(want))
	}
}
