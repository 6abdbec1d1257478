package over

import "github.com/weirstream/weir/sql/exec/rowdata"

// retractions collects the retractions from an append-only list of rows, so that they can be applied in one pass
// instead of a search for each.
type retractions struct {
	// lengths maps a packed row to the length that the list had at each of its retractions. A retraction cancels only a
	// row that arrived before it.
	lengths map[string][]int
	n       int // the number of retractions
}

// add records a retraction of row from a list of the given length.
func (r *retractions) add(row string, length int) {
	if r.lengths == nil {
		r.lengths = map[string][]int{}
	}
	r.lengths[row] = append(r.lengths[row], length)
	r.n++
}

// applied returns the rows that remain when each retraction has cancelled the oldest equal row. It modifies neither the
// list nor r, which may be nil.
func (r *retractions) applied(rows []rowdata.SortedRow) []rowdata.SortedRow {
	if r == nil {
		return rows
	}
	remaining := make([]rowdata.SortedRow, 0, max(0, len(rows)-r.n))
	used := make(map[string]int, len(r.lengths)) // for each row, how many of its retractions are consumed
	for i, row := range rows {
		lengths, k := r.lengths[row.Row], used[row.Row]
		// Skip the retractions that arrived when the list had at most i rows. They precede this row, and cancel nothing.
		for k < len(lengths) && lengths[k] <= i {
			k++
		}
		if k == len(lengths) {
			remaining = append(remaining, row)
		} else {
			k++ // retraction k cancels this row
		}
		if k > 0 {
			used[row.Row] = k
		}
	}
	return remaining
}
