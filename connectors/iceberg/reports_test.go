package iceberg

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// This file has faults that users have reported of other systems.

// reportCase is a job with one table t of the columns id and v.
type reportCase struct {
	*tablesJob
	source *replica.Table
}

func newReportCase(t *testing.T, version int, partitioning ...string) reportCase {
	c := reportCase{newTablesJob(t, replica.Evolve), sourceTable(1, "t", "1 id long", "2 v string")}
	c.options.Properties["format-version"], c.source.Partitioning = fmt.Sprint(version), partitioning
	c.start(1, false)
	return c
}

// put upserts the ids from first to last, or deletes them if v is empty.
func (c reportCase) put(first, last int64, v string) {
	b := column.Builder{Types: c.source.Types()}
	for id := first; id <= last; id++ {
		b.Row(map[bool]operators.Op{true: operators.Delete, false: operators.Insert}[v == ""], id, v)
		if id == last || id%column.BatchRows == 0 {
			c.send(replica.Rows, c.source, b.Take())
		}
	}
}

func (c reportCase) commit(first, last int64, v string) {
	c.put(first, last, v)
	c.commitAll()
}

func (c reportCase) has(rows ...string) {
	c.t.Helper()
	c.want("t", append([]string{"id, v"}, rows...)...)
	c.wantValidVectors("t")
}

func (c reportCase) total(key string) string {
	return c.load("t").head(mainBranch).Summary["total-"+key]
}

// apache/flink-cdc 4536: an update of the partition column leaves the old row in its partition.
func TestReportRowMovesToOtherPartition(t *testing.T) {
	c := newReportCase(t, 3, "v")
	c.commit(1, 2, "a")
	c.commit(1, 1, "b")
	c.has("[1 b]", "[2 a]")
}

func TestOnlyTheLastChangeOfAKeyInABatchIsWritten(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 2, "old")
	b := column.Builder{Types: c.source.Types()}
	for _, change := range []string{"1a", "3a", "1", "2a", "4a", "3b", "1b", "2", "4"} { // an id alone is a delete
		b.Row(map[bool]operators.Op{true: operators.Delete, false: operators.Insert}[len(change) == 1], int64(change[0]-'0'), change[1:])
	}
	c.send(replica.Rows, c.source, b.Take())
	c.commitAll()
	c.has("[1 b]", "[3 b]")
	if rows, deletes := c.total("records"), c.total("position-deletes"); rows != "4" || deletes != "2" {
		t.Errorf("the files have %s rows and %s deletes, want 4 and 2", rows, deletes)
	}
	c.commit(1, 4, "c")
	c.has("[1 c]", "[2 c]", "[3 c]", "[4 c]")
}

// apache/iceberg 10431: two versions of a key both stay if the checkpoint between them is aborted.
func TestReportAbortedCheckpoint(t *testing.T) {
	c := newReportCase(t, 2)
	c.put(1, 1, "a")
	c.barrier(true)
	c.commit(1, 1, "b")
	c.has("[1 b]")
}

// apache/iceberg 2308 and StarRocks 77709: a compaction brings back a row that is deleted meanwhile. apache/doris 42240: the deletes of
// the replaced files make counts wrong.
func TestReportDeleteDuringCompaction(t *testing.T) {
	c := newReportCase(t, 3)
	c.commit(1, 1, "a")
	c.commit(2, 3, "a")
	c.put(2, 2, "")
	c.barrier(false)
	c.compact("t", true)
	c.commitOldest()
	c.has("[1 a]", "[3 a]")
	if c.total("records") != "3" || c.total("position-deletes") != "1" {
		t.Errorf("the summary is %v", c.load("t").head(mainBranch).Summary)
	}
}

// MaterializeInc/materialize 36206: the deletes of rows of the same commit are lost beyond 100,000 keys.
func TestReportManyKeysInOneCommit(t *testing.T) {
	c := newReportCase(t, 3)
	c.put(1, 110_000, "a")
	c.commit(2, 109_999, "")
	c.has("[1 a]", "[110000 a]")
}

// apache/iceberg-go 1372 and 1868: a second delete adds a second vector for a file, and no engine reads the table.
func TestReportSecondVector(t *testing.T) {
	c := newReportCase(t, 3)
	c.commit(1, 3, "a")
	c.commit(1, 1, "")
	c.commit(2, 2, "")
	c.has("[3 a]")
	if c.total("delete-files") != "1" || c.total("position-deletes") != "2" {
		t.Errorf("the summary is %v", c.load("t").head(mainBranch).Summary)
	}
}

// apache/iceberg 17334: the vectors in one Puffin file are told apart only by its path.
func TestReportVectorsShareFile(t *testing.T) {
	c := newReportCase(t, 3, "v")
	c.put(1, 4, "a")
	c.commit(5, 8, "b")
	c.commit(4, 5, "")
	c.commit(2, 3, "")
	c.compact("t", true) // it rewrites only partition a, and the other still needs the first Puffin file
	c.has("[1 a]", "[6 b]", "[7 b]", "[8 b]")
	if c.total("delete-files") != "1" {
		t.Errorf("the summary is %v", c.load("t").head(mainBranch).Summary)
	}
}

// duckdb/duckdb-iceberg 1248: vectors are written without the footer of a Puffin file, which only some readers need.
func TestReportPuffinFooter(t *testing.T) {
	c := newReportCase(t, 3)
	c.put(1, 3, "a")
	c.commit(1, 2, "")
	loaded := c.load("t")
	files, err := loaded.headFiles()
	check(t, err)
	v := files[slices.IndexFunc(files, func(f dataFile) bool { return f.blob != nil })]
	data, err := loaded.files.read(v.Path)
	check(t, err)
	end := len(data) - 12
	start := end - int(binary.LittleEndian.Uint32(data[end:]))
	var footer struct {
		Blobs []struct {
			Offset, Length int64
			Properties     map[string]string
		}
	}
	check(t, json.Unmarshal(data[start:end], &footer))
	b, magics := footer.Blobs[0], string(data[:4])+string(data[start-4:start])+string(data[end+8:])
	if magics != "PFA1PFA1PFA1" || (blob{b.Offset, b.Length}) != *v.blob || b.Properties["cardinality"] != "2" || v.Size != int64(len(data)) {
		t.Errorf("the footer is %s, and the manifest has %+v", data[start:end], v)
	}
}

// apache/paimon 9245 and apache/hive 6407: a compaction gives the rows new ids and sequence numbers.
func TestReportCompactionKeepsLineage(t *testing.T) {
	c := newReportCase(t, 3)
	c.commit(1, 3, "a")
	for round := range int64(2) {
		c.commit(2+round, 2+round, "b")
		before := fmt.Sprint(c.lineage("t"))
		c.compact("t", true)
		if after := fmt.Sprint(c.lineage("t")); after != before || c.total("data-files") != "1" {
			t.Errorf("got %s in %s files, want %s", after, c.total("data-files"), before)
		}
	}
}

// Altinity/ClickHouse 2183: position delete files are added to a table of version 3, where a vector hides them.
func TestReportUpgradeUnderJob(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 4, "a")
	c.commit(1, 1, "")
	c.put(2, 2, "")
	c.barrier(false)
	loaded := c.load("t")
	check(t, newHadoop(c.sink.catalog).update(context.Background(), loaded, loaded.LastUpdated, func(m map[string]json.RawMessage) {
		m["format-version"], m["next-row-id"] = mustJSON(3), mustJSON(0)
	}))
	c.commitOldest()
	c.has("[3 a]", "[4 a]")
}

// apache/inlong 8366: after a return to an older checkpoint, commits are skipped until their numbers have caught up. apache/iceberg 2610:
// inserts that are replayed are there twice.
func TestReportOlderCheckpoint(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 1, "a")
	saved, snapshots := c.saved, c.snapshots
	c.commit(1, 2, "b")
	c.saved, c.snapshots = saved, snapshots
	c.start(2, false)
	c.commit(1, 3, "c")
	c.has("[1 c]", "[2 c]", "[3 c]")
}

func TestVectorsRoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for _, n := range []int{1, maxArrayValues, maxArrayValues + 1, 3 << 16} {
		set, back := &rowSet{rows: 4 << 16}, &rowSet{rows: 4 << 16}
		for _, row := range r.Perm(max(n, 1<<16))[:n] {
			set.add(int64(row) + 1<<16) // the first container is empty
		}
		count, err := decodeVector(encodeVector(set), back.add)
		if err != nil || count != int64(n) || !slices.Equal(set.words, back.words) {
			t.Errorf("%d rows: got %d, %v", n, count, err)
		}
	}
}

func TestCopyReplacesRowsInOneCommit(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 2, "old")
	c.source = sourceTable(1, "t", "1 id long", "2 v int")
	c.announce(c.source)
	c.wantStop("cannot convert that")
	c.row(c.source, operators.Insert, int64(9), int64(9))
	c.commitAll()
	c.start(1, false)
	c.send(replica.Reload, c.source, column.Batch{})
	c.row(c.source, operators.Insert, int64(2), int64(2))
	c.row(c.source, operators.Insert, int64(3), int64(3))
	c.commitAll()
	c.start(2, false)
	c.row(c.source, operators.Insert, int64(3), int64(4))
	c.commitAll()
	c.has("[1 old]", "[2 old]")
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	c.commitAll()
	c.has("[2 2]", "[3 4]")
	if n := len(c.load("t").Snapshots); n != 2 {
		t.Errorf("%d snapshots", n)
	}
}

func TestCopyFailsIfItsFilesWereRemoved(t *testing.T) {
	c := newReportCase(t, 2)
	c.send(replica.Reload, c.source, column.Batch{})
	c.commit(1, 2, "a")
	check(t, os.RemoveAll(c.sink.catalog.Warehouse+"/db/t/data"))
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	c.barrier(false)
	if err := c.committer.Commit(context.Background(), c.pending[0]); err == nil || !strings.Contains(err.Error(), "no longer exists") {
		t.Errorf("got %v", err)
	}
}

func TestRenamedTableIsCopiedToItsNewTarget(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 1, "a")
	c.source = sourceTable(1, "u", "1 id long", "2 v string")
	c.source.Source = "public.renamed"
	c.announce(c.source)
	c.send(replica.Reload, c.source, column.Batch{})
	c.put(1, 2, "b")
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	c.commitAll()
	c.has("[1 a]")
	c.want("u", "id, v", "[1 b]", "[2 b]")
	c.source = sourceTable(2, "t", "1 id long", "2 v string")
	c.source.Source = "public.s1" // the old name
	c.commit(5, 5, "c")
	c.has("[5 c]")
}

func TestNewTableTakesNameOfStoppedOne(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 1, "a")
	c.announce(sourceTable(1, "t", "1 id long", "2 v int"))
	c.source = sourceTable(2, "t", "1 id long", "2 v string")
	c.source.Source = "public.s1"
	c.commit(5, 5, "c")
	c.has("[5 c]")
}

func TestDroppedTargetIsCreatedByCopy(t *testing.T) {
	c := newReportCase(t, 2)
	c.commit(1, 1, "a")
	c.put(1, 1, "b")
	c.barrier(false)
	check(t, Table{c.sink.catalog, "db", "t"}.Drop(context.Background()))
	c.sink.config.SkipLostCommits = true
	c.start(1, false)
	c.commit(1, 1, "c")
	c.wantStop("it was dropped or replaced")
	c.send(replica.Reload, c.source, column.Batch{})
	c.put(2, 2, "b")
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	c.commitAll()
	c.has("[2 b]")
}

func TestSkippedChangesAreAppliedLater(t *testing.T) {
	j := newTablesJob(t, replica.Ignore)
	j.start(1, false)
	j.row(sourceTable(1, "t", "1 id int", "2 a int", "3 b string", "4 c string"), operators.Insert, int64(1), int64(1), "b", "c")
	next := sourceTable(1, "t", "1 id int", "2 a long", "3 renamed string", "5 added string")
	j.announce(next)
	j.commitAll()
	j.want("t", "id, a, b, c", "[1 1 b c]")
	j.options.Behavior = replica.Evolve
	j.start(1, false)
	j.row(next, operators.Insert, int64(2), int64(1)<<40, "r", "n")
	j.commitAll()
	j.want("t", "id, a, renamed, added", "[1 1 b <nil>]", "[2 1099511627776 r n]")
	j.wantWarning("column added of public.s1 was not copied so far")
}

// addColumnsAtOnce lets another engine add columns between a change of the source and its commit.
func addColumnsAtOnce(c reportCase, add func(name string)) {
	c.commit(1, 1, "a")
	next := sourceTable(1, "t", "1 id long", "2 v string", "3 own string")
	c.announce(next)
	c.row(next, operators.Insert, int64(2), "b", "x")
	add("other")
	add("own")
	c.commitAll()
	c.want("t", "id, v, other, own_1, own", "[1 a <nil> <nil> <nil>]", "[2 b <nil> <nil> x]")
	for _, name := range []string{"renamed", "own"} { // the second schema is one that the table has had
		c.announce(sourceTable(1, "t", "1 id long", "2 v string", "3 "+name+" string"))
		c.commitAll()
	}
	c.want("t", "id, v, other, own_1, own", "[1 a <nil> <nil> <nil>]", "[2 b <nil> <nil> x]")
}

func TestOtherEngineAddsColumnsAtOnce(t *testing.T) {
	c := newReportCase(t, 2)
	addColumnsAtOnce(c, func(name string) {
		to := c.source.Columns[1].Field
		to.Name = name
		check(t, Table{c.sink.catalog, "db", "t"}.AlterColumns(context.Background(), ColumnChange{To: to}))
	})
}

func TestReadTables(t *testing.T) {
	c, ctx := newReportCase(t, 2), context.Background()
	c.put(1, 3, "a")
	c.commit(2, 2, "")
	reader, name := ReadTables(c.sink.catalog), c.source.Targets[0]
	uncompared, err := reader.Uncompared(ctx, sourceTable(1, "t", "1 id int", "2 v long", "3 absent int"), name)
	check(t, err)
	source := sourceTable(1, "t", "2 v string", "1 id int")
	var rows []string
	check(t, reader.ReadTarget(ctx, source, name, func(b *column.Batch) error {
		for _, row := range b.Selected() {
			rows = append(rows, fmt.Sprint(b.Values(source.Types(), int(row))))
		}
		return nil
	}))
	if got := strings.Join(append(uncompared, rows...), " "); got != "v absent [a 1] [a 3]" {
		t.Errorf("got %s", got)
	}
}
