package join

import (
	"fmt"
	"testing"

	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// Chunks return the rows that were added, also when they reuse the memory of earlier rows.
func TestChunks(t *testing.T) {
	ts := []types.Type{exectest.Integer, exectest.Integer, exectest.Text}
	var all chunks
	var reader chunkReader
	for _, sizes := range [][]int{{1, 1, 100, 100, 200, 1}, {100, 1, 3, 100, 100}} {
		var got, want []exectest.Change
		for k, n := range sizes {
			for i := range n {
				want = append(want, exectest.Inserted(fmt.Sprint(k, i, " -")))
			}
			b := exectest.BatchOf(ts, want[len(want)-n:]...)
			all.add(rowdata.FormOf(ts...), b, rowdata.RowsOf(b))
		}
		for i := range all {
			got = append(got, exectest.ChangesOf(reader.read(&all[i]), ts)...)
			rowdata.Reset(&all[i])
		}
		all = all[:0]
		exectest.SameRows(t, got, want)
	}
}
