package postgres

import "github.com/weirstream/weir/connectors/internal/capture"

// A table or a partition can be UNLOGGED for a while, unless the publication names it. That leaves two traces: a new file, and a new TOAST
// table. TRUNCATE, VACUUM FULL and CLUSTER keep the TOAST table. Without one, only a TRUNCATE in the log explains a new file.

const unloggedReason = "it was rewritten, and may have been UNLOGGED for a while"

// mayHaveBeenUnlogged compares a table with its entry in the position, which the caller then replaces.
func (f *follower) mayHaveBeenUnlogged(old *capture.Table, t *pgTable) (suspect bool) {
	for oid, is := range t.Storage {
		was, known := old.Storage[oid]
		switch {
		case !known, was.File == is.File:
		case was.Toast != 0:
			suspect = suspect || was.Toast != is.Toast
		default:
			suspect = suspect || !f.truncated[oid] && !t.hidesTruncate // see whyShrunk
			delete(f.truncated, oid)
		}
	}
	return suspect && !f.SnapshotOnly
}

// noteTruncated records a TRUNCATE in the log.
func (f *follower) noteTruncated(oid uint64) {
	if f.truncated == nil {
		f.truncated = map[uint64]bool{}
	}
	f.truncated[oid] = true
}
