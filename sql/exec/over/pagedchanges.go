package over

import (
	"encoding/binary"
	"slices"
	"sort"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
)

// One row can change the results of a whole paged partition, and all retractions must precede the first addition. So a long replay emits
// its retractions as it advances, and moves its additions to a third tree, which is empty again at the end of the batch:
//
//	tree      key                      number
//	toEmit    position, row, result    the length of the row, plus one
//
// The changelog is the same as without that.
const toEmit = 2

// maxChangedRows is how many retractions and additions a replay of a paged partition collects in memory. Tests lower it.
var maxChangedRows = 1 << 16

// pageOutBefore is called when a replay has passed all rows below a sort key. Their changes leave memory if there are many.
func (t *pagedPartition) pageOutBefore(sortKey string) {
	c := &t.changes
	if len(c.retracted)+len(c.added) < max(maxChangedRows, 2*c.left) {
		return
	}
	passed := func(rows []overRow) []overRow {
		return rows[:sort.Search(len(rows), func(i int) bool { return rows[i].sortKey >= sortKey })]
	}
	c.sortRetracted()
	retracted, added := passed(c.retracted), passed(c.added)
	t.emitRetractions(retracted, added)
	w := overflow.Writer{Tree: t.pages.Tree(t.rows.Tree.Owner, toEmit)}
	for _, r := range added {
		if r.result != "" {
			var position [serialBytes]byte
			binary.BigEndian.PutUint64(position[:], uint64(c.inTree))
			w.Set(string(position[:])+r.row+r.result, int64(len(r.row))+1)
			c.inTree++
		}
	}
	w.Flush()
	c.retracted, c.added = slices.Delete(c.retracted, 0, len(retracted)), slices.Delete(c.added, 0, len(added))
	c.early, c.left = c.early+len(retracted), len(c.retracted)+len(c.added)
}

// emitFromTree emits and removes the additions that pageOutBefore has stored.
func (o *overAggregate) emitFromTree(key string) {
	tree := o.pages.Tree(key, toEmit)
	for e := range tree.From("") {
		both := e.Key[serialBytes:]
		o.emitRow(operators.Insert, both[:e.N-1], both[e.N-1:])
		o.pages.Trim()
	}
	tree.Drop()
}
