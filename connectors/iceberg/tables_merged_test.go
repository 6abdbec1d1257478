package iceberg

import (
	"math"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func TestTablesMergeSources(t *testing.T) {
	j := newTablesJob(t, replica.Evolve)
	j.start(2, false)
	one, two := sourceTable(1, "t", "1 id int", "2 a string"), sourceTable(2, "t", "1 b string", "2 id long")
	j.announce(one)
	j.row(one, operators.Insert, int64(1), "a")
	j.announce(two)
	j.row(two, operators.Insert, "b", int64(1)<<40)
	j.row(one, operators.Insert, int64(1), "again")
	j.commitAll()
	j.want("t", "id, a, b", "[1 again <nil>]", "[1099511627776 <nil> b]")
	j.wantWarning("if their keys are equal")
	j.row(two, operators.Insert, "first in the checkpoint", int64(2))
	j.row(one, operators.Delete, int64(1), nil)
	j.row(two, operators.Insert, "moved", int64(1))
	j.commitAll()
	j.want("t", "id, a, b", "[1 <nil> moved]", "[1099511627776 <nil> b]", "[2 <nil> first in the checkpoint]")
}

func TestDeleteSparesOneTarget(t *testing.T) {
	j, source := newTablesJob(t, replica.Evolve), sourceTable(1, "t", "1 id int")
	source.Targets = append(source.Targets, replica.Name{Database: "db", Table: "u"})
	j.start(1, false)
	j.row(source, operators.Insert, int64(1))
	b := column.Builder{Types: source.Types()}
	b.Row(operators.Delete, int64(1))
	j.pass(replica.Batch{Table: source, Rows: b.Take(), Spared: source.Targets[:1]})
	j.commitAll()
	j.want("t", "id", "[1]")
	j.want("u", "id")
}

func TestDeletesWithoutKeyFindTheirOwnRows(t *testing.T) {
	j := newTablesJob(t, replica.Evolve)
	j.start(1, false)
	one, two := sourceTable(1, "t", "1 v double"), sourceTable(2, "t", "1 v double", "2 w int")
	j.announce(one)
	j.row(two, operators.Insert, 1.0, int64(7))
	for _, v := range []float64{1, 0, math.Copysign(0, -1)} {
		j.row(one, operators.Insert, v)
	}
	j.send(replica.Drop, two, column.Batch{})
	j.commitAll()
	j.start(1, false)
	j.row(one, operators.Delete, 1.0)
	j.row(one, operators.Delete, math.Copysign(0, -1))
	j.commitAll()
	j.want("t", "v, w", "[0 <nil>]", "[1 7]")
}

func TestMergedTablesWithoutKeyLoseAColumn(t *testing.T) {
	// deleteAfter changes the columns of the first n of two sources, and then deletes the row of the first.
	deleteAfter := func(n uint64, columns ...string) *tablesJob {
		j := newTablesJob(t, replica.Evolve)
		j.start(1, false)
		for id := range uint64(2) {
			j.row(sourceTable(id+1, "t", "1 v int", "2 w int"), operators.Insert, int64(id), int64(7))
		}
		for id := range n {
			j.announce(sourceTable(id+1, "t", columns...))
		}
		j.row(sourceTable(1, "t", columns...), operators.Delete, []types.Value{int64(0), int64(7)}[:len(columns)]...)
		j.commitAll()
		return j
	}
	deleteAfter(1, "1 v int").wantStop("the column w was dropped or renamed")
	deleteAfter(2, "1 v int", "2 x int").wantStop("the column x was dropped or renamed")
	deleteAfter(2, "1 v int").want("t", "v, w", "[1 7]")
}

func (j *tablesJob) reloadGroup(group string, tables ...*replica.Table) {
	for _, table := range tables {
		j.pass(replica.Batch{Kind: replica.Reload, Group: group, Table: table})
	}
}

// copyRow sends a snapshot with one row.
func (j *tablesJob) copyRow(table *replica.Table, values ...types.Value) {
	j.row(table, operators.Insert, values...)
	j.send(replica.SnapshotEnd, table, column.Batch{})
}

// mergedJob has the rows of three sources in the table t. The third was dropped.
func mergedJob(t *testing.T) (j *tablesJob, one, two *replica.Table) {
	j = newTablesJob(t, replica.Evolve)
	j.start(2, false)
	for id := range uint64(3) {
		j.copyRow(sourceTable(id+1, "t", "1 id int", "2 v int"), int64(id+1), int64(0))
	}
	j.send(replica.Drop, sourceTable(3, "t"), column.Batch{})
	j.commitAll()
	return j, sourceTable(1, "t", "1 id int", "2 v int"), sourceTable(2, "t", "1 id int", "2 v int")
}

func TestMergedTablesAreCopiedAgainTogether(t *testing.T) {
	j, _, _ := mergedJob(t)
	columns := []string{"1 id string", "2 v string"} // another key, and a type that Iceberg cannot convert
	one, two, newcomer := sourceTable(1, "t", columns...), sourceTable(2, "t", columns...), sourceTable(4, "t", columns...)
	j.announce(one)
	j.wantStop("cannot convert")
	j.reloadGroup("a", one, two, newcomer)
	j.copyRow(one, "void", "x")
	j.reloadGroup("b", two, newcomer, one)
	for i, table := range []*replica.Table{two, newcomer, one} {
		j.commitAll()
		j.want("t", "id, v", "[1 0]", "[2 0]", "[3 0]")
		j.start(1+i, false)
		j.copyRow(table, table.Source, "x")
	}
	j.row(two, operators.Delete, two.Source, nil)
	j.commitAll()
	j.want("t", "id, v", "[public.s1 x]", "[public.s4 x]")
	j.wantWarning("lacks the rows of [public.s3]")
	if stops := j.own.life.Stops.States(); stops != nil {
		t.Errorf("tables are stopped: %s", stops)
	}
}

func TestIncompleteCopyOfMergedTablesStopsThem(t *testing.T) {
	for _, kind := range []replica.Kind{replica.Halt, replica.Drop, replica.Truncate, replica.Reload, replica.Rows} {
		j, one, two := mergedJob(t)
		if kind == replica.Rows { // the group lacks a source
			j.reloadGroup("a", one)
			j.copyRow(one, int64(1), int64(1))
		} else {
			j.reloadGroup("a", one, two)
			j.copyRow(one, int64(1), int64(1))
			j.send(kind, two, column.Batch{})
		}
		j.commitAll()
		j.start(1, false)
		later := sourceTable(5, "t", "1 id int", "2 v int")
		j.copyRow(later, int64(5), int64(1))
		j.commitAll()
		j.want("t", "id, v", "[1 0]", "[2 0]", "[3 0]")
		if !j.own.life.Stops.Stopped(one.ID) || !j.own.life.Stops.Stopped(later.ID) {
			t.Errorf("after a batch of kind %d, only these are stopped: %s", kind, j.own.life.Stops.States())
		}
		j.reloadGroup("b", later, one, two)
		for _, table := range []*replica.Table{later, one, two} {
			j.copyRow(table, int64(table.ID), int64(2))
		}
		j.commitAll()
		j.want("t", "id, v", "[1 2]", "[2 2]", "[5 2]")
	}
}
