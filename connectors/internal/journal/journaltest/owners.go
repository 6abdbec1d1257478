package journaltest

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// startWithoutState checks that no job silently keeps or removes the rows of an earlier one.
func (x Target) startWithoutState(t *testing.T) {
	own, other := Table(1, "owned", "id:int*"), Table(1, "owned", "id:int*")
	own.Owner, other.Owner = "own", "other"
	end := Event(replica.SnapshotEnd, own)
	j := x.Start(t, replica.Evolve)
	j.Commit(Rows(own, "+1", "+2"), end)
	j.wantPrefilled(0)

	j = x.Start(t, replica.Evolve)
	j.Stops("--resync", Rows(own, "+1", "+3"), end)
	x.Has(t, "owned", "id=1", "id=2")
	j.Commit(Requested(own), Rows(own, "+1", "+3"), end)
	x.Has(t, "owned", "id=1", "id=3")

	// A job without a snapshot continues the table, and one that only takes a snapshot may be repeated.
	for prefilled, snapshots := range []bool{false, true} {
		j = x.Start(t, replica.Evolve)
		j.Sink.Options.Snapshots, j.Sink.Options.Bounded = snapshots, snapshots
		j.Restart()
		j.Commit(Rows(own, "+1"))
		j.wantPrefilled(prefilled)
	}
	x.Start(t, replica.Evolve).Stops("--resync", Rows(own, "+1"), end)

	// Once two pipelines have shared the table, it belongs to neither.
	for _, source := range []*replica.Table{other, other, own} {
		j = x.Start(t, replica.Evolve)
		j.Commit(Rows(source, "+4"), end)
		j.Commit()
		j.Restart()
		j.wantPrefilled(1)
	}
	x.Has(t, "owned", "id=1", "id=3", "id=4")
	j.Commit(Requested(own), Rows(own, "+5"))
	j.wantPrefilled(1)
	j.Commit(end)
	j.wantPrefilled(0)

	x.Start(t, replica.Evolve).Commit(Requested(own), Rows(own, "+6"), end) // as with --resync
	x.Start(t, replica.Evolve).Stops("--resync", Rows(own, "+7"), end)
	x.Has(t, "owned", "id=6")
}

// wantPrefilled checks of how many targets the status would say that they had rows before.
func (j *Job) wantPrefilled(n int) {
	j.t.Helper()
	var names []string
	for _, state := range must(j.writer.Snapshot()) {
		names = append(names, must(replica.DecodePrefilled(state))...)
	}
	if len(names) != n {
		j.t.Fatalf("the targets that had rows are %q, and should be %d", names, n)
	}
}
