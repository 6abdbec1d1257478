package exec

import (
	"cmp"

	"github.com/weirstream/weir/flow"
)

// matchRow is a row of MATCH_RECOGNIZE, with what has been computed of it. Only the rankedRow is stored.
type matchRow struct {
	rankedRow
	time  flow.Time // if timed
	timed bool
	// A bit for each of the first variables: its condition was tested, and it holds.
	tested, fits uint16
}

func byMatchOrder(a, b matchRow) int {
	if a.timed && b.timed && a.time != b.time { // the order begins with the ascending time, which needs no further memory access
		return cmp.Compare(a.time, b.time)
	}
	return byOrder(a.rankedRow, b.rankedRow)
}

// appendMatchRows writes what appendRanked does.
func appendMatchRows(buf []byte, rows []matchRow) []byte {
	buf = appendInt(buf, int64(len(rows)))
	for i := range rows {
		buf = appendText(appendText(buf, rows[i].order), rows[i].row)
	}
	return buf
}

func readMatchRows(d *decoder) (rows []matchRow) {
	for range d.count() {
		rows = append(rows, matchRow{rankedRow: rankedRow{d.text(), d.text()}})
	}
	return rows
}

func rankedOf(rows []matchRow) []rankedRow {
	ranked := make([]rankedRow, len(rows))
	for i := range rows {
		ranked[i] = rows[i].rankedRow
	}
	return ranked
}
