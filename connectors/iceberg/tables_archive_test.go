package iceberg

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

func newArchiveJob(t *testing.T) *tablesJob {
	j := newTablesJob(t, replica.Lenient)
	j.options.Excluded = []replica.Change{replica.TruncateTable, replica.DropTable}
	j.start(2, false)
	return j
}

// snapshotOf sends the rows of a table with one integer column, and the end of its snapshot.
func (j *tablesJob) snapshotOf(table *replica.Table, values ...int64) {
	for _, v := range values {
		j.row(table, operators.Insert, v)
	}
	j.send(replica.SnapshotEnd, table, column.Batch{})
	j.commitAll()
}

func TestArchiveKeepsRowsUntilCopyIsRequested(t *testing.T) {
	j, old, wider := newArchiveJob(t), sourceTable(1, "t", "1 id int"), sourceTable(1, "t", "1 id long")
	j.snapshotOf(old, 1, 2)
	j.send(replica.Truncate, old, column.Batch{})
	j.send(replica.Reload, old, column.Batch{})
	j.announce(wider)
	j.snapshotOf(wider, 2, 1<<40)
	j.want("t", "id", "[1099511627776]", "[1]", "[2]")

	j.saved, j.snapshots = 0, nil // another job, whose first batch is such a Reload
	j.start(1, false)
	j.send(replica.Reload, wider, column.Batch{})
	j.snapshotOf(wider, 2)
	j.want("t", "id", "[1099511627776]", "[1]", "[2]")

	j.pass(replica.Batch{Kind: replica.Reload, Group: "requested", Table: wider})
	j.snapshotOf(wider, 2)
	j.want("t", "id", "[2]")
}

func TestTypeThatCannotBeConvertedAsksForCopy(t *testing.T) {
	for _, archive := range []bool{false, true} {
		j, old, next := newTablesJob(t, replica.Evolve), sourceTable(1, "t", "1 id int"), sourceTable(1, "t", "1 id string")
		old.SoftDeletes, next.SoftDeletes = archive, archive
		var requests []replica.Stop
		j.options.Recopy = func(s replica.Stop) { requests = append(requests, s) }
		j.start(1, false)
		j.snapshotOf(old, 1)
		j.announce(next)
		j.commitAll()
		j.start(1, false) // the request may be lost, so it is made again
		if archive && requests != nil || !archive && (len(requests) != 2 || requests[0] != requests[1]) {
			t.Errorf("archive: %t; the requests are %v", archive, requests)
		}
	}
}

func TestArchiveWithoutKeyStops(t *testing.T) {
	j, table := newArchiveJob(t), sourceTable(1, "t", "1 n int")
	j.row(table, operators.Insert, int64(1))
	j.commitAll()
	j.send(replica.Reload, table, column.Batch{}) // its first snapshot begins again
	j.snapshotOf(table, 1, 2)
	j.want("t", "n", "[1]", "[2]")
	j.send(replica.Reload, table, column.Batch{})
	j.snapshotOf(table, 2)
	j.wantStop("without a key its rows cannot be told")
	j.want("t", "n", "[1]", "[2]")

	j.saved, j.snapshots = 0, nil
	j.start(1, false)
	j.announce(table)
	j.send(replica.Reload, table, column.Batch{})
	j.snapshotOf(table, 2)
	j.wantStop("it has rows already")
	j.want("t", "n", "[1]", "[2]")
}
