package postgres

import "slices"

// An archive keeps the rows that a new snapshot lacks. While a table waits for that snapshot, the archive must therefore still get the
// deletes, and the updates that change a key. This file emits those. They may have been logged with other columns than the table has now.

// hasKeyOf reports whether the changes that follow the description d identify their rows for the consumer. They do if their old rows are
// logged with all columns of the table's present key. For a table without a key, the consumer must find its rows by their whole content.
func (r *pgRelation) hasKeyOf(d pgDescription) bool {
	t := r.table
	return t.Definition != nil && (len(t.Of.KeyAt) > 0 || t.Of.Options.WantsOldRows(t.Definition)) &&
		!slices.ContainsFunc(t.Of.KeyAt, func(at int) bool { return r.places[at] < 0 || !d.columns[r.places[at]].inKey })
}

// emitSkipped handles a change that precedes its table's snapshot, and emits an event if the archive needs one to remove the old row.
// letter is the kind of the message: 'I', 'U' or 'D'.
func (f *follower) emitSkipped(r *pgRelation, old, row []*string, letter uint64) {
	t := r.table
	if old == nil {
		return
	} else if letter == 'D' {
		row = nil
	}
	loggedWithPresentType := func(at int) bool {
		return r.places[at] < 0 || r.logged[r.places[at]].typ == t.Attributes[t.Of.Columns[at]].Type
	}
	change := t.Of.Options.SkippedChange(t.Definition, old, row, loggedWithPresentType)
	if change.Kind != 0 {
		f.wholeOld = f.wholeOld && change.Whole
		f.emit(t, change.Kind, change.Row, change.Before)
	}
}
