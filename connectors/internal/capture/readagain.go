package capture

import "fmt"

// This file lets Changes and SharedChanges replace a table's rows, although they have no EventReload. They emit the same Item.Gap as for
// a TRUNCATE. A consumer that keeps a copy of the table then empties it, and any other consumer rejects the gap as a bad record.

// void reports that the rows which were emitted for a table no longer count.
func (f *Follower) void(of *Selection, table QualifiedName, why string) {
	gap := f.Gap(of, table, why)
	gap.Truncated = true
	f.Push(gap)
}

// ReadAgain replaces the rows of a table by those of a new snapshot.
func (f *Follower) ReadAgain(of *Selection, s Snapshot, why string) {
	table := f.At.Captured[s.Table].QualifiedName
	f.Context.Log.Info("a table is read again, because "+why, "table", table.String())
	f.void(of, table, why)
	f.At.Reload(s)
}

// RestartSnapshot voids the rows that the snapshot of a table without a key has emitted so far.
func (f *Follower) RestartSnapshot(from *RowOrigin) error {
	switch {
	case from.Definition != nil:
		f.Push(Item{Kind: EventReload, From: from})
	case f.SnapshotOnly:
		return fmt.Errorf("the read of %s was interrupted, and cannot resume without a key: run the statement again", from.QualifiedName)
	default:
		f.void(from.Of, from.QualifiedName, "the snapshot of a table without a key was interrupted")
	}
	return nil
}
