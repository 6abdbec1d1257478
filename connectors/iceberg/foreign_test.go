package iceberg

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// afterOtherWriter returns a job without state, whose table t has the row (1, 5) with the columns id and note.
func afterOtherWriter(t *testing.T) *tablesJob {
	j := newTablesJob(t, replica.Evolve)
	j.start(1, false)
	j.row(sourceTable(1, "t", "1 id int", "2 note int"), operators.Insert, int64(1), int64(5))
	j.commitAll()
	j.saved, j.snapshots = 0, nil
	j.start(1, false)
	return j
}

func TestOnlyRequestedCopyLosesForeignValues(t *testing.T) {
	j, table := afterOtherWriter(t), sourceTable(1, "t", "1 id int")
	j.snapshotOf(table, 2)
	j.start(2, false)
	j.send(replica.Reload, table, column.Batch{})
	j.snapshotOf(table, 1)
	j.wantStop("its column note is not the pipeline's")
	j.want("t", "id, note", "[1 5]", "[2 <nil>]")

	j.pass(replica.Batch{Kind: replica.Reload, Group: "requested", Table: table})
	j.send(replica.Reload, table, column.Batch{}) // its snapshot begins again
	j.snapshotOf(table, 1)
	j.send(replica.Reload, table, column.Batch{})
	j.snapshotOf(table, 3)
	j.want("t", "id, note", "[3 <nil>]")
}

func TestRefusedTableKeepsItsRows(t *testing.T) {
	j, table := afterOtherWriter(t), sourceTable(1, "t", "1 id string", "2 note int")
	j.announce(table)
	j.wantStop("cannot convert")
	j.send(replica.Reload, table, column.Batch{})
	j.snapshotOf(table)
	j.wantStop("only a requested copy replaces them")
	j.want("t", "id, note", "[1 5]")
}

func TestForeignColumnInReleasedState(t *testing.T) {
	for _, next := range []*replica.Table{sourceTable(1, "t", "1 id int"), sourceTable(1, "t", "1 id int", "2 added int")} {
		j := afterOtherWriter(t)
		j.snapshotOf(sourceTable(1, "t", "1 id int"), 2)
		restored := j.own.life.Targets[0]
		restored.Foreign, restored.ListsForeign = nil, false // release 0.5 has stored neither
		j.announce(next)
		j.send(replica.Reload, next, column.Batch{})
		j.snapshotOf(next)
		j.wantStop("its column note is not the pipeline's")
	}
}
