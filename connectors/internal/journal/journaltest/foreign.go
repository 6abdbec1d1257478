package journaltest

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// ForeignColumns checks that only a requested copy loses the values of a column that a user has added. annotate adds the integer column
// note to a table, and sets it to 5 in the row whose v is 1.
func (x Target) ForeignColumns(t *testing.T, annotate func(t *testing.T, table string)) {
	copied := func(table *replica.Table, rows ...string) []replica.Batch {
		return []replica.Batch{Event(replica.Reload, table), Rows(table, rows...), Event(replica.SnapshotEnd, table)}
	}
	t.Run("a user's values follow their keys", func(t *testing.T) {
		j, table, text := x.Start(t, replica.Evolve), Table(1, "noted", "id:int*", "v:int"), Table(1, "noted", "id:text*", "v:int")
		j.Commit(Rows(table, "+1|1", "+2|2"), Event(replica.Reload, text))
		annotate(t, "noted") // after the copy has begun
		j.Commit(Rows(text, "+1|3", "+a|4"), Event(replica.SnapshotEnd, text))
		j.Commit(copied(text, "+1|6", "+b|7")...)
		x.Has(t, "noted", "id=1 note=5 v=6", "id=b v=7")
		j.Stops("its column note is not the pipeline's", copied(table, "+100|6")...)
		x.Has(t, "noted", "id=1 note=5 v=6", "id=b v=7")
		j.Commit(Requested(table), Rows(table, "+1|8"), Event(replica.SnapshotEnd, table))
		x.Has(t, "noted", "id=1 note=5 v=8")
		j.Commit(copied(table, "+2|9")...)
		x.Has(t, "noted", "id=2 v=9")
	})
	t.Run("a user's values without a key", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), Table(1, "noted_log", "v:int")
		j.Commit(Rows(table, "+1", "+2"))
		annotate(t, "noted_log")
		j.Stops("its column note is not the pipeline's", copied(table, "+1")...)
		x.Has(t, "noted_log", "note=5 v=1", "v=2")
		j.Commit(Requested(table), Rows(table, "+1"), Event(replica.SnapshotEnd, table))
		j.Commit(copied(table, "+3")...)
		x.Has(t, "noted_log", "v=3")
	})
	t.Run("a user has filled a column ahead of the source", func(t *testing.T) {
		for name, c := range map[string]struct {
			v                   string
			before, after, want []string
		}{
			"backfilled":      {"v:int*", []string{"+1", "+2"}, []string{"+1|5", "+2|6"}, []string{"note=5 v=1", "note=6 v=2"}},
			"backfilled_gone": {"v:int*", []string{"+1", "+2"}, []string{"+2|6"}, []string{"note=6 v=2"}},
			"backfilled_log":  {"v:int", []string{"+1"}, []string{"+1|5", "+2|6"}, []string{"note=5 v=1", "note=6 v=2"}},
		} {
			j := x.Start(t, replica.Evolve)
			j.Commit(Rows(Table(1, name, c.v), c.before...))
			annotate(t, name)
			j.Commit(copied(Table(1, name, c.v, "note:int"), c.after...)...)
			x.Has(t, name, c.want...)
		}
	})
	t.Run("the source adds a column that a user has", func(t *testing.T) {
		j, wider := x.Start(t, replica.Evolve), Table(1, "claimed", "v:int*", "note:int=9")
		j.Commit(Rows(Table(1, "claimed", "v:int*"), "+1", "+2"))
		annotate(t, "claimed")
		j.Stops("the source has a new column note", Event(replica.Schema, wider))
		j.Stops("the source has a new column note", copied(wider, "+1|9")...)
		x.Has(t, "claimed", "note=5 v=1", "v=2")
		j.Commit(Requested(wider), Rows(wider, "+1|9"), Event(replica.SnapshotEnd, wider))
		x.Has(t, "claimed", "note=9 v=1")
	})
}
