package postgres

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/timeservice"
)

// This file decides when a dropped table leaves the position. The follower may adopt a catalog that lacks the table
// before it has read the table's last changes from the log. A mirror loses the table anyway, but a log or an archive
// needs those changes. For them the table lingers: it stays in the position with its last definition, until the log has
// passed the drop. The exact LSN of the drop is unknown, so Table.DroppedBy has the end of the log at the time when the
// drop was noticed.

// lingers decides whether a table that the adopted catalog lacks stays in the position. It returns the table's entry,
// or nil if the table is to be released now. gone says that the table was dropped, and not merely deselected. kept has
// the tables of the position that the catalog still has, and now is the end of the log.
//
// A dropped table whose changes have not been read up to the drop lingers, with these exceptions:
//
//   - The consumer is a mirror.
//   - The consumer is a log, and the table's first copy is pending, and has not begun or has no key to tell the emitted rows by.
//   - The consumer is an archive, and the table is stopped, or has no key and a pending snapshot.
//   - The consumer is an archive, and one of kept was renamed, and now has the table's name or target.
func (f *follower) lingers(id string, gone bool, kept []*pgTable, now uint64) *capture.Table {
	entry := *f.At.Captured[id]
	entry.DroppedBy = cmp.Or(entry.DroppedBy, now)
	replaces := func(t *pgTable) bool {
		return t.QualifiedName != f.At.Captured[t.id()].QualifiedName && f.succeeds(t, &entry)
	}
	switch {
	case !gone, f.At.CursorOf(id).LSN >= entry.DroppedBy, f.Logs() && f.At.FirstCopy(id, 0) >= 0 && !f.partlyCopied(id):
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

// noteUncopied warns a log that it lacks rows of a dropped table, if the first copy of the table or of a partition has not ended.
func (f *follower) noteUncopied(id string) {
	if f.Logs() && slices.ContainsFunc(f.At.Snapshots, func(s capture.Snapshot) bool { return s.Table == id && !s.Again }) {
		t := f.At.Captured[id]
		f.NoteMissed(t.QualifiedName, t.Definition, timeservice.Wall{}.Now())
	}
}

// partlyCopied reports whether the pending first copy of a table has emitted the rows up to some key.
func (f *follower) partlyCopied(id string) bool {
	return f.At.UnreadAbove(id, 0) != nil && f.At.Copies[id] != nil
}

// abandonSnapshots cancels the snapshots of a table that lingers. A log still gets the changes of the keys that a first copy has read.
// It has none of the other rows, so one more range, which has seen every transaction, keeps their changes from it.
func (f *follower) abandonSnapshots(id string) {
	if f.Logs() && f.partlyCopied(id) {
		copied := *f.At.Copies[id]
		rest := capture.ReadRange{After: f.At.UnreadAbove(id, 0)}
		rest.Seen = &capture.Visibility{Replayed: math.MaxUint64}
		copied.Ranges = append(slices.Clip(copied.Ranges), rest)
		f.At.Copies = maps.Clone(f.At.Copies)
		f.At.Copies[id] = &copied
	}
	f.At.Snapshots = slices.DeleteFunc(slices.Clone(f.At.Snapshots), func(s capture.Snapshot) bool { return s.Table == id })
}

// succeeds reports whether a table takes the name or the target of a dropped one.
func (f *follower) succeeds(t *pgTable, dropped *capture.Table) bool {
	merges := f.Selections[0].Options.Merges
	return t.QualifiedName == dropped.QualifiedName || merges != nil && merges(t.Definition.TableName, dropped.Definition.TableName)
}

func (f *follower) isDropped(t *pgTable) bool { return f.At.Captured[t.id()].DroppedBy != 0 }
