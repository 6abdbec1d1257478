package over

import "github.com/weirstream/weir/sql/exec/rowdata"

// retractions are retractions from a list of rows that only grows at its end. They are applied in bulk, which spares a search
// for each. For a packed row they have the lengths that the list had: a retraction only cancels an earlier row.
type retractions struct {
	lengths map[string][]int
	n       int
}

func (r *retractions) add(row string, length int) {
	if r.lengths == nil {
		r.lengths = map[string][]int{}
	}
	r.lengths[row] = append(r.lengths[row], length)
	r.n++
}

// applied returns the rows that are left when each retraction has cancelled the oldest equal row. It modifies neither the
// list nor r, which may be nil.
func (r *retractions) applied(rows []rowdata.SortedRow) []rowdata.SortedRow {
	if r == nil {
		return rows
	}
	left, used := make([]rowdata.SortedRow, 0, max(0, len(rows)-r.n)), make(map[string]int, len(r.lengths))
	for i, row := range rows {
		lengths, k := r.lengths[row.Row], used[row.Row]
		for k < len(lengths) && lengths[k] <= i {
			k++
		}
		if k == len(lengths) {
			left = append(left, row)
		} else {
			k++
		}
		if k > 0 {
			used[row.Row] = k
		}
	}
	return left
}
