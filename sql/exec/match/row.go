package match

import (
	"cmp"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// matchRow is a row of MATCH_RECOGNIZE, with what has been computed of it. Only the SortedRow is stored.
type matchRow struct {
	rowdata.SortedRow
	time  flow.Time // if timed
	timed bool
	// A bit for each of the first variables: its condition was tested, and it holds.
	tested, fits uint16
}

func byMatchOrder(a, b matchRow) int {
	if a.timed && b.timed && a.time != b.time { // the order begins with the ascending time, which needs no further memory access
		return cmp.Compare(a.time, b.time)
	}
	return rowdata.CompareSortedRows(a.SortedRow, b.SortedRow)
}

// appendMatchRows writes what AppendSortedRows does.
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
	ranked := make([]rowdata.SortedRow, len(rows))
	for i := range rows {
		ranked[i] = rows[i].SortedRow
	}
	return ranked
}
