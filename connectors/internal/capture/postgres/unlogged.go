package postgres

import "github.com/weirstream/weir/connectors/internal/capture"

// A table or a partition can be UNLOGGED for a while, unless the publication names it. That replaces its TOAST table, which TRUNCATE,
// VACUUM FULL and CLUSTER never do. pg_repack does, so the trace proves no loss. A new file is no evidence, because all of these leave one.

const unloggedReason = "it was rewritten, as by pg_repack or SET UNLOGGED"

// addToast records the TOAST table of the table or of a partition. toast is 0 for none.
func (t *pgTable) addToast(relation, toast uint64) {
	if toast == 0 {
		return
	}
	if t.Toasts == nil {
		t.Toasts = map[uint64]uint64{}
	}
	t.Toasts[relation] = toast
}

// mayHaveBeenUnlogged compares a table with its entry in the position.
func (f *follower) mayHaveBeenUnlogged(old *capture.Table, t *pgTable) bool {
	for oid, is := range t.Toasts {
		was, known := old.Toasts[oid]
		if known && was != is {
			return !f.SnapshotOnly
		}
	}
	return false
}

func (f *follower) warnOfUnlogged(t *pgTable) {
	f.Context.Log.Warn("a table was rewritten, which is harmless after pg_repack; if it was changed while UNLOGGED, empty the sink, "+
		"and start the job without its state", "table", t.String())
}
