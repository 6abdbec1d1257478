package replica

import (
	"fmt"
	"slices"
)

// This file protects archives: targets that are told to keep rows which their source no longer has. Those rows exist nowhere else, so
// only a copy that a user has requested may replace them. Any other snapshot is written over the rows by key, or stops the table.
// A truncation or a drop of the source leaves them too, unless the change is in Policy.Explicit.

// Archive tracks whether a target may have rows that exist nowhere else. Its zero value assumes that there are some.
type Archive struct {
	// Filling means that the job has begun the target with a snapshot, which has not ended. Blank means that it has written no row yet.
	Filling bool `json:"filling,omitempty"`
	Blank   bool `json:"blank,omitempty"`
	// Inherited means that the target has kept the rows of a dropped table, whose name its source has taken.
	Inherited bool `json:"inherited,omitempty"`
	// Interrupted means that a source was stopped, so the target has missed changes.
	Interrupted bool `json:"interrupted,omitempty"`
	// SoftDeletes is that of the source that was announced last. The Table of a Drop may lack it.
	SoftDeletes bool `json:"soft-deletes,omitempty"`
}

// NewArchive returns the Archive of a target that a job writes for the first time.
func NewArchive(o Options) Archive { return Archive{Filling: o.Snapshots, Blank: o.Snapshots} }

// Requested reports whether b is the Reload of a copy that a user has asked for.
func (b *Batch) Requested() bool { return b.Kind == Reload && b.Group != "" }

// ignores reports whether the targets stay as they are at a change, while the job goes on.
func (p Policy) ignores(c Change) bool { return p.Behavior == Ignore || slices.Contains(p.Excluded, c) }

// Archives reports whether the targets of a source keep rows that it has lost.
func (p Policy) Archives(source *Table) bool { return source.SoftDeletes || p.ignores(TruncateTable) }

// archives reports whether a snapshot must spare the rows of the target. It need not while a requested copy is under way.
func (l *Layout) archives(source *Table, p Policy) bool {
	return (p.Archives(source) || l.Inherited) && len(l.Awaited) == 0
}

// spares reports whether the target keeps its rows at a TruncateTable or a DropTable that the policy applies to mirrors.
func (l *Layout) spares(c Change, source *Table, p Policy) bool {
	isArchive := p.Archives(source) || c == DropTable && l.SoftDeletes || l.Inherited && p.ignores(DropTable)
	return isArchive && !slices.Contains(p.Explicit, c)
}

// keptWarning says that a target keeps the rows that its source has lost. what describes the occasion.
func (l *Layout) keptWarning(what, reason string) string {
	text := what + "; the target keeps its rows, because " + reason
	if len(l.Key) > 0 {
		text += ". A new row replaces a kept one with the same key, as after RESTART IDENTITY"
	}
	return text
}

// NoteRows records that the target gets rows, and reports whether that has changed l.
func (l *Layout) NoteRows() bool {
	changed := l.Emptied || l.Blank
	l.Emptied, l.Blank = false, false
	return changed
}

// recopy decides what a snapshot that nobody has requested does to an archive. It reports whether the rows are deleted first, which
// is so only if the snapshot is certain to bring them all again. what describes the occasion.
func (l *Layout) recopy(source *Table, what string, warn func(string)) (deletes bool, _ error) {
	const cure = "a requested copy replaces all rows, so first save those that only the target has"
	switch {
	case l.Interrupted:
		return false, fmt.Errorf("%s, but it was stopped before, and its target keeps rows that the source no longer has; %s", what, cure)
	case len(source.Key) > 0:
		warn(what + "; the snapshot replaces rows by key, and those that the source no longer has stay")
		return false, nil
	case l.Filling || l.Blank:
		l.Emptied, l.Filling = true, true
		return true, nil
	}
	return false, fmt.Errorf("%s, and without a key its rows cannot be told from those that the target keeps although the source no "+
		"longer has them; %s", what, cure)
}
