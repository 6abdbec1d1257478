package matview

import (
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// FirstColumns returns stored rows of the types ts with only their first n columns.
func FirstColumns(rows []byte, ts []types.Type, n int) (narrow []byte) {
	form, first := rowdata.FormOf(ts...), rowdata.UpTo(n)
	var cells []string
	var row []byte
	for d := (rowdata.Decoder{Buf: rows}); len(d.Buf) > 0; {
		row = row[:0]
		if whole := d.Text(); whole != "" { // a change may lack one of its two rows
			cells = form.Cells(cells[:0], whole)
			row = packCells(row, cells, first)
		}
		narrow = appendStoredRow(narrow, row, d.Int())
	}
	return narrow
}
