package match

import (
	"cmp"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// matchRow is an input row with cached values. Only the SortedRow is stored in checkpoints.
type matchRow struct {
	rowdata.SortedRow
	time  flow.Time // valid if timed
	timed bool
	// These have a bit for each of the first 16 variables: whether its condition was tested, and whether it holds.
	tested, fits uint16
}

// compareRows orders rows by their sort keys.
func compareRows(a, b matchRow) int {
	// The sort key starts with the ascending time, and comparing the cached times avoids a memory access.
	if a.timed && b.timed && a.time != b.time {
		return cmp.Compare(a.time, b.time)
	}
	return rowdata.CompareSortedRows(a.SortedRow, b.SortedRow)
}

// appendMatchRows encodes rows in the format of rowdata.AppendSortedRows.
func appendMatchRows(buf []byte, rows []matchRow) []byte {
	buf = rowdata.AppendInt(buf, int64(len(rows)))
	for i := range rows {
		buf = rowdata.AppendText(rowdata.AppendText(buf, rows[i].SortKey), rows[i].Row)
	}
	return buf
}

func readMatchRows(d *rowdata.Decoder) (rows []matchRow) {
	for range d.Count() {
		rows = append(rows, matchRow{SortedRow: rowdata.SortedRow{SortKey: d.Text(), Row: d.Text()}})
	}
	return rows
}

func sortedRowsOf(rows []matchRow) []rowdata.SortedRow {
	sorted := make([]rowdata.SortedRow, len(rows))
	for i := range rows {
		sorted[i] = rows[i].SortedRow
	}
	return sorted
}
