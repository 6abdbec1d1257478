package over

import (
	"cmp"
	"strings"

	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// history is the in-memory form of a partition in the mode OnEveryChange, in which an inserted or retracted row at once
// updates the results of the rows around it. It holds all rows of the partition in order, each with its result. A
// checkpoint stores only the rows and their results. All else is rebuilt from them, by one full pass after decoding.
//
// A pass slides the frame over the rows to compute their results. After a change, a replay repeats the part of the pass
// that the change affects.
type history struct {
	rows   rowstore.Sequence[overRow] // sorted by rowKey
	serial int64                      // the serial number of the newest row
	// serials maps a packed row to the serial numbers of its copies, ascending. It is nil until a retraction meets many
	// peers.
	serials map[string][]int64
	// tail is the pass that last reached the end of the partition, or nil. It is kept so that an append needs no replay.
	// tailOf is the serial number of the last row that it processed.
	tail   *pass
	tailOf int64
	// paged is set if the rows are in pages instead, with their marks: see pages.go.
	paged *pagedRows
}

// rowKey orders the rows of a partition: by sort key, and peers by arrival.
type rowKey struct {
	sortKey string
	serial  int64
}

func (a rowKey) compare(b rowKey) int {
	return cmp.Or(strings.Compare(a.sortKey, b.sortKey), cmp.Compare(a.serial, b.serial))
}

// overRow is a row of a history.
type overRow struct {
	rowKey
	row    string // packed
	result string // the packed aggregates that were emitted for it; empty for none
	mark   *mark  // the accumulators before this row, from which a replay can start; nil for most rows
}

// find returns the position of the first row that is not before key.
func (h *history) find(key rowKey) int {
	return h.rows.Search(func(r *overRow) bool { return r.compare(key) >= 0 })
}

// insert adds a row after its peers, and returns its key.
func (h *history) insert(sortKey, row string) rowKey {
	h.serial++
	key := rowKey{sortKey, h.serial}
	h.rows.Insert(h.find(key), overRow{rowKey: key, row: row})
	if h.serials != nil {
		h.serials[row] = append(h.serials[row], key.serial)
	}
	return key
}

// remove removes the oldest of the rows that equal the given one.
func (h *history) remove(sortKey, row string) (removed overRow, ok bool) {
	at := h.locate(sortKey, row)
	if at < 0 {
		return removed, false
	}
	removed = *h.rows.At(at)
	h.rows.Remove(at)
	serials := h.serials[row]
	if len(serials) > 1 {
		h.serials[row] = serials[1:]
	} else {
		delete(h.serials, row)
	}
	return removed, true
}

// locate returns the position of the oldest row that equals the given one, or -1. It scans the first few peers. If
// there are more, it builds the index serials, and uses that from then on.
func (h *history) locate(sortKey, row string) int {
	if h.serials == nil {
		first := h.find(rowKey{sortKey: sortKey})
		for at := first; at < first+fewRows; at++ {
			if at == h.rows.Len() || h.rows.At(at).sortKey != sortKey {
				return -1
			}
			if h.rows.At(at).row == row {
				return at
			}
		}
		h.serials = make(map[string][]int64, h.rows.Len())
		for r := range h.rows.From(0) {
			h.serials[r.row] = append(h.serials[r.row], r.serial)
		}
	}
	serials := h.serials[row]
	if len(serials) > 0 {
		return h.find(rowKey{sortKey, serials[0]})
	}
	return -1
}

// flatten returns the rows and their results in the form that is encoded.
func (h *history) flatten() (rows []rowdata.SortedRow, results []string) {
	rows = make([]rowdata.SortedRow, 0, h.rows.Len())
	results = make([]string, 0, h.rows.Len())
	for r := range h.rows.From(0) {
		rows = append(rows, rowdata.SortedRow{SortKey: r.sortKey, Row: r.row})
		results = append(results, r.result)
	}
	return rows, results
}
