package postgres

import "slices"

// hasKeyOf reports whether the old rows of a description have the table's present key, or whatever else the consumer finds its rows by.
func (r *pgRelation) hasKeyOf(d pgDescription) bool {
	t := r.table
	return t.Definition != nil && (len(t.Of.KeyAt) > 0 || t.Of.Options.WantsOldRows(t.Definition)) &&
		!slices.ContainsFunc(t.Of.KeyAt, func(at int) bool { return r.places[at] < 0 || !d.columns[r.places[at]].inKey })
}

// emitSkipped emits what a consumer with CaptureConfig.Overwrites needs of a change that precedes a snapshot; see capture/overwrite.go.
func (f *follower) emitSkipped(r *pgRelation, old, row []*string, letter uint64) {
	t := r.table
	if old == nil {
		return
	} else if letter == 'D' {
		row = nil
	}
	change := t.Of.Options.SkippedChange(t.Definition, old, row, func(at int) bool {
		return r.places[at] < 0 || r.logged[r.places[at]].typ == t.Attributes[t.Of.Columns[at]].Type
	})
	if change.Kind != 0 {
		f.wholeOld = f.wholeOld && change.Whole
		f.emit(t, change.Kind, change.Row, change.Before)
	}
}
