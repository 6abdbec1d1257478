package join

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file cancels the changes of equal rows within a batch. An update of columns that the query does not read arrives as such a
// pair, and would otherwise retract and insert each result of its row.

// consolidation is the scratch memory of symmetricJoin.consolidate.
type consolidation struct {
	equal   rowdata.BatchKeys // numbers the distinct rows
	columns []int
	open    []openChanges // for each distinct row
	earlier []int32       // for each change, the previous openChanges.last
	kept    []int32
}

// openChanges are the changes of one row that are not cancelled so far.
type openChanges struct {
	count int32
	last  int32 // its index among the batch's changes, if count is not 0
}

// consolidate returns the rows of a batch of side s that remain, in their order. They leave the same rows in state as all would.
//
// An insertion and a later retraction always cancel. The reverse holds only if the row is stored: a job that began in the middle of
// a changelog first learns of a row by its update.
func (j *symmetricJoin) consolidate(s int, b *column.Batch, rows []int32) []int32 {
	const cancelled = -1
	c, side := &j.consolidation, &j.side[s]
	if b.Ops == nil || !slices.ContainsFunc(rows, func(r int32) bool { return b.Ops[r].Retracts() != b.Ops[rows[0]].Retracts() }) {
		return rows
	}
	if len(c.columns) < len(side.Types) {
		c.columns = rowdata.UpTo(len(side.Types))
	}
	c.equal.AssignNumbers(side.layout.Form, b, c.columns[:len(side.Types)], rows)
	if len(c.equal.FirstRow) == len(rows) {
		return rows
	}
	values := j.loadBatch(side, b, rows)
	isStored := func(i int) bool {
		k := j.batchKeys.KeyOfRow[i]
		return j.isStored(s, j.batchKeys.Keys[k], values[k], side.layout.Row(&side.input, i))
	}
	c.open, c.earlier = rowdata.Resize(c.open, len(c.equal.FirstRow)), rowdata.Resize(c.earlier, len(rows))
	c.kept = append(c.kept[:0], rows...)
	clear(c.open)
	for i, r := range rows {
		open, retracts := &c.open[c.equal.KeyOfRow[i]], b.Ops[r].Retracts()
		if open.count > 0 && b.Ops[rows[open.last]].Retracts() != retracts && (retracts || open.count == 1 && isStored(i)) {
			c.kept[i], c.kept[open.last] = cancelled, cancelled
			*open = openChanges{open.count - 1, c.earlier[open.last]}
		} else {
			c.earlier[i], *open = open.last, openChanges{open.count + 1, int32(i)}
		}
	}
	j.pageOutUnchanged(0, values)
	j.pageOutUnchanged(1, values)
	j.table.RemoveEmpty((*joinState).empty)
	return slices.DeleteFunc(c.kept, func(r int32) bool { return r == cancelled })
}
