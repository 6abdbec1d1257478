package journaltest

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// Requested returns the Reload of a copy that a user has asked for.
func Requested(t *replica.Table) replica.Batch {
	return replica.Batch{Kind: replica.Reload, Group: "requested", Table: t}
}

// Archives checks that only a requested copy removes the rows that a target was told to keep.
func (x Target) Archives(t *testing.T) {
	lenient := func(t *testing.T) *Job { return x.Start(t, replica.Lenient, replica.TruncateTable, replica.DropTable) }
	t.Run("a snapshot overwrites by key", func(t *testing.T) {
		j, table, wider := lenient(t), Table(1, "archive", "id:int*", "v:int"), Table(1, "archive", "id:bigint*", "v:bigint")
		j.Commit(Rows(table, "+1|1", "+2|2"), Event(replica.SnapshotEnd, table), Event(replica.Truncate, table))
		j.Commit(Event(replica.Reload, table), Event(replica.Schema, wider), Rows(wider, "+2|5000000000"), Event(replica.SnapshotEnd, wider))
		x.Has(t, "archive", "id=1 v=1", "id=2 v=5000000000")
		j.Commit(replica.Batch{Kind: replica.Drop, Table: wider}) // it is selected again
		j.Commit(Rows(wider, "+3|3"), Event(replica.SnapshotEnd, wider))
		x.Has(t, "archive", "id=1 v=1", "id=2 v=5000000000", "id=3 v=3")

		rekeyed := Table(1, "archive", "id:bigint", "v:bigint*")
		j.Stops("another key", Event(replica.Reload, wider), Event(replica.Schema, rekeyed), Event(replica.SnapshotEnd, rekeyed))
		j.Restart()
		j.Stops("stopped before", Event(replica.Reload, rekeyed), Event(replica.SnapshotEnd, rekeyed))
		x.Has(t, "archive", "id=1 v=1", "id=2 v=5000000000", "id=3 v=3")
		j.Commit(Requested(rekeyed), Rows(rekeyed, "+3|3"), Event(replica.SnapshotEnd, rekeyed))
		x.Has(t, "archive", "id=3 v=3")
	})
	t.Run("soft deletes", func(t *testing.T) {
		j, table, other := x.Start(t, replica.Evolve), Table(1, "soft", "id:int*", "v:int"), Table(1, "soft", "id:int*", "v:text")
		table.SoftDeletes, other.SoftDeletes = true, true
		j.Commit(Rows(table, "+1|1"), Event(replica.Reload, table), Event(replica.Schema, other), Rows(other, "+2|b"),
			Event(replica.SnapshotEnd, other))
		x.Has(t, "soft", "id=1 v_1=1", "id=2 v=b")
	})
	t.Run("the rows of a dropped table", func(t *testing.T) {
		j, old, next := x.Start(t, replica.Evolve, replica.DropTable), Table(1, "heir", "id:int*"), Table(2, "heir", "id:int*")
		j.Commit(Rows(old, "+1"), Event(replica.Drop, old), Rows(next, "+2"), Event(replica.SnapshotEnd, next))
		j.Commit(Event(replica.Reload, next), Rows(next, "+2"), Event(replica.SnapshotEnd, next))
		x.Has(t, "heir", "id=1", "id=2")
		j.Commit(Event(replica.Truncate, next))
		x.Has(t, "heir", "id=1", "id=2")
	})
	t.Run("a truncation and a drop", x.removals)
	if x.RefusesKeyless {
		return
	}
	t.Run("without a key", func(t *testing.T) {
		j, table := lenient(t), Table(1, "events", "v:int")
		j.Commit(Event(replica.SnapshotEnd, table), Event(replica.Reload, table), Rows(table, "+1"))       // it has had no row so far
		j.Commit(Event(replica.Reload, table), Rows(table, "+1", "+2"), Event(replica.SnapshotEnd, table)) // the snapshot begins again
		j.Stops("without a key", Event(replica.Reload, table), Rows(table, "+2"), Event(replica.SnapshotEnd, table))
		x.Has(t, "events", "v=1", "v=2")

		// Another pipeline does not know yet that the table has rows when its snapshot begins again.
		lenient(t).Stops("has rows already", Rows(table, "+3"), Event(replica.Reload, table), Rows(table, "+3"),
			Event(replica.SnapshotEnd, table))
		x.Has(t, "events", "v=1", "v=2")
	})
}

// removals truncates and drops the sources of archives whose policy applies such changes to mirrors.
func (x Target) removals(t *testing.T) {
	for name, excluded := range map[string][]replica.Change{"marked": nil, "untruncated": {replica.TruncateTable}} {
		j, old, next := x.Start(t, replica.Evolve, excluded...), Table(1, name, "id:int*"), Table(2, name, "id:int*")
		old.SoftDeletes, next.SoftDeletes = excluded == nil, excluded == nil
		j.Commit(Rows(old, "+1"), Event(replica.SnapshotEnd, old), Event(replica.Truncate, old), Rows(old, "+2"))
		j.Restart()
		j.Commit(Event(replica.Drop, &replica.Table{ID: old.ID, Source: old.Source}))
		j.Commit(Rows(next, "+3"), Event(replica.SnapshotEnd, next))
		x.Has(t, name, "id=1", "id=2", "id=3")

		j.Sink.Options.Excluded, j.Sink.Options.Explicit = nil, []replica.Change{replica.TruncateTable, replica.DropTable}
		j.Restart()
		j.Commit(Event(replica.Truncate, next))
		x.Has(t, name)
		j.Commit(Event(replica.Drop, next))
		if all := x.Tables(t); slices.Contains(all, name) != x.KeepsTables {
			t.Errorf("after an explicit drop, the tables are %q", all)
		}
	}
}
