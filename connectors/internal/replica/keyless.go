package replica

import (
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file says which row a delete removes from a table without a key.

// LacksRow is the reason to stop a table that has had a snapshot, if a delete finds no row in it.
const LacksRow = "the table has no key, and lacks a row that the source has deleted: someone else has changed it, its types do not keep " +
	"the values, or a computed column does not always give the same result"

// AppendRow appends some columns of a row, so that equal rows have equal bytes. Unlike in SQL, -0 differs from 0.
func AppendRow(buf []byte, b *column.Batch, ts []types.Type, columns []int, row int) []byte {
	buf = b.AppendKey(buf, ts, columns, row)
	for _, at := range columns {
		if c := &b.Columns[at]; ts[at].IsFloating() && !c.Null(row) && c.Floats[row] == 0 {
			buf = append(buf, byte(math.Float64bits(c.Floats[row])>>63))
		}
	}
	return buf
}

// InUse reports whether rows are written with a field, which is NULL if their source lacks it. In a target without a key, a delete must
// match all such fields, or it could remove the row of another source. There they include those of the merged sources that have left.
func (l *Layout) InUse(field int) bool {
	for _, m := range l.Sources {
		if m.ColumnOf(field) >= 0 {
			return true
		}
	}
	return l.Merged && len(l.Key) == 0 && slices.Contains(l.Orphaned, field)
}

// CheckDeletes returns an error if some rows of a source have a delete whose row cannot be identified in the target.
func (l *Layout) CheckDeletes(source *Table, rows *column.Batch) error {
	if len(l.Outdated) == 0 || !slices.ContainsFunc(rows.Selected(), func(row int32) bool { return rows.Op(int(row)).Retracts() }) {
		return nil
	}
	for _, field := range l.Outdated[source.ID] {
		if l.InUse(field) {
			return fmt.Errorf("a row of %s was updated or deleted, and cannot be told from those of the other tables that are routed here: "+
				"it has no key, and the column %s was dropped or renamed; a requested copy reads them all", source.Source,
				l.Fields[l.IndexOf(field)].Name)
		}
	}
	return nil
}

// outdate records that the source's rows in the target may have other values in a field than its deletes will.
func (f *follower) outdate(field int) {
	id := f.source.ID
	f.Orphaned = slices.DeleteFunc(f.Orphaned, func(other int) bool { return other == field })
	if !f.Merged || len(f.Key) > 0 || f.Emptied || slices.Contains(f.Awaited, id) || slices.Contains(f.Outdated[id], field) {
		return
	}
	if f.Outdated == nil {
		f.Outdated = map[uint64][]int{}
	}
	f.Outdated[id] = append(slices.Clip(f.Outdated[id]), field)
}
