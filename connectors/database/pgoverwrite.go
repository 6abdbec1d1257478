package database

import "slices"

// hasKeyOf reports whether the old rows of a description have the table's present key, or whatever else the consumer finds its rows by.
func (r *pgRelation) hasKeyOf(d pgDescription) bool {
	t := r.table
	return t.schema != nil && (len(t.of.keyAt) > 0 || t.of.capture.needsOldRows(t.schema)) &&
		!slices.ContainsFunc(t.of.keyAt, func(at int) bool { return r.places[at] < 0 || !d.columns[r.places[at]].inKey })
}

// emitSkipped emits what a consumer with CaptureConfig.Overwrites needs of a change that precedes a snapshot; see capture_overwrite.go.
func (f *pgFollower) emitSkipped(r *pgRelation, old, row []*string, letter uint64) {
	t := r.table
	if old == nil {
		return
	} else if letter == 'D' {
		row = nil
	}
	change := t.of.capture.skippedChange(t.schema, old, row, func(at int) bool {
		return r.places[at] < 0 || r.logged[r.places[at]].typ == t.Attributes[t.of.columns[at]].Type
	})
	if change.kind != 0 {
		f.wholeOld = f.wholeOld && change.whole
		f.emit(t, change.kind, change.row, change.before)
	}
}
