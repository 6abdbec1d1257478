package postgres

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// The catalog may be adopted before the log has reached the last changes of a table that was dropped. A mirror loses that table anyway.
// For a log or an archive, it lingers in the position with its last definition, until the log has passed the drop.

// lingers decides whether a table that the adopted catalog lacks stays in the position. It returns the table's entry, or nil if the table
// is to be released now. gone says that the table was dropped, and not merely deselected. kept has the tables that remain, and now is the
// end of the log.
func (f *follower) lingers(id string, gone bool, kept []*pgTable, now uint64) *capture.Table {
	entry := *f.At.Captured[id]
	entry.DroppedBy = cmp.Or(entry.DroppedBy, now)
	replaces := func(t *pgTable) bool {
		return t.QualifiedName != f.At.Captured[t.id()].QualifiedName && f.succeeds(t, &entry)
	}
	switch {
	case !gone, f.At.CursorOf(id).LSN >= entry.DroppedBy, f.Logs() && f.At.FirstCopy(id, 0) >= 0:
		return nil
	case f.Logs():
		return &entry
	case entry.Stopped, !f.Selections[0].Options.OverwritesTable(entry.Definition), len(entry.Definition.Key) == 0 && f.At.Scheduled(id):
		return nil
	case slices.ContainsFunc(kept, replaces): // no two tables may have one name
		if f.adoptsEarly {
			f.NoteMissed(entry.QualifiedName, entry.Definition, f.At.Committed)
		}
		return nil
	}
	return &entry
}

// succeeds reports whether a table takes the name or the target of a dropped one.
func (f *follower) succeeds(t *pgTable, dropped *capture.Table) bool {
	merges := f.Selections[0].Options.Merges
	return t.QualifiedName == dropped.QualifiedName || merges != nil && merges(t.Definition.TableName, dropped.Definition.TableName)
}

func (f *follower) isDropped(t *pgTable) bool { return f.At.Captured[t.id()].DroppedBy != 0 }
