package iceberg_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
)

// newestPlan is the default of a cluster and of the command.
const newestPlan = "SET 'table.optimizer.streaming-plan-version' = '3';"

const numbers = `CREATE TEMPORARY TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence',
	'fields.n.start' = '1', 'fields.n.end' = '100');`

// upsertTotals leaves totalRows in the table totals, by three jobs.
func upsertTotals(t *testing.T, lake, options string) {
	must(t, execute(lake+newestPlan+numbers+`CREATE TABLE totals (k BIGINT, n BIGINT, PRIMARY KEY (k) NOT ENFORCED) WITH (`+options+`);
		INSERT INTO totals /*+ OPTIONS('write-parallelism' = '3') */ SELECT MOD(n, 5), COUNT(*) FROM numbers GROUP BY MOD(n, 5);
		INSERT INTO totals VALUES (1, 1), (7, 7);
		SET 'execution.runtime-mode' = 'batch';
		INSERT INTO totals VALUES (2, 2), (2, 2), (8, 8);`))
}

var totalRows = []string{"0|20", "1|1", "2|2", "3|20", "4|20", "7|7", "8|8"}

func TestSQLWritesPositionDeletes(t *testing.T) {
	table := iceberg.Table{Catalog: iceberg.Catalog{Warehouse: t.TempDir()}, Database: "default", Name: "totals"}
	lake := hadoopCatalog(table.Catalog.Warehouse)
	upsertTotals(t, lake, "'write.upsert.enabled' = 'true'")
	expect(t, lake, "k; n", "totals", totalRows...)
	if n := len(snapshotsOf(t, table)); n != 3 || total(t, table, "equality-deletes") != 0 {
		t.Errorf("%d snapshots and %d equality deletes", n, total(t, table, "equality-deletes"))
	}
	if left := filesOf(table, "data/*-deletes.parquet"); len(left) > 0 {
		t.Errorf("the deleted keys are still there: %q", left)
	}
}

func TestSQLMaintainsAtEnd(t *testing.T) {
	table := newTable(t)
	define := connectorTable(table, "id INT, PRIMARY KEY (id) NOT ENFORCED", ", '"+iceberg.ExpireProperty+"' = 'true', '"+expireKey+
		"max-snapshot-age-seconds' = '0', 'snapshot-property.by' = 'me'")
	must(t, execute(define+newestPlan+"INSERT INTO t VALUES (1); INSERT INTO t VALUES (1)"))
	expect(t, define, "id", "t", "1", "1") // it does not upsert
	if all := snapshotsOf(t, table); len(all) != 1 || all[0]["summary"].(object)["by"] != "me" {
		t.Errorf("the snapshots are %v", all)
	}
}

func TestSQLOverwrite(t *testing.T) { testOverwrite(t, hadoopCatalog(t.TempDir())) }

func testOverwrite(t *testing.T, lake string) {
	must(t, execute(lake+`CREATE TABLE days (n INT, d STRING) PARTITIONED BY (d); CREATE TABLE whole (n INT);
		INSERT INTO days VALUES (1, 'a'), (2, 'b'), (3, CAST(NULL AS STRING)), (4, 'c');
		INSERT OVERWRITE days VALUES (5, 'a'), (6, CAST(NULL AS STRING));
		SET 'execution.runtime-mode' = 'batch';
		INSERT OVERWRITE days PARTITION (d = 'b') SELECT n + 10 FROM days WHERE d = 'b';
		INSERT INTO whole VALUES (1);
		INSERT OVERWRITE whole SELECT n FROM whole WHERE n < 0;`))
	expect(t, lake, "n; d", "days", "5|a", "12|b", "6|null", "4|c")
	expect(t, lake, "n", "whole")
	wantError(t, execute(lake+"INSERT OVERWRITE whole SELECT n FROM whole /*+ OPTIONS('streaming' = 'true') */"), "needs a query that ends")
}

// An overwrite is committed once, at the end of the input, across checkpoints, savepoints and restores.
func TestOverwriteWaitsForEnd(t *testing.T) {
	table := newTable(t)
	startOn(t, table).write(items(0, 2)...)
	sink := iceberg.Sink[item](iceberg.SinkConfig{Table: table, Overwrite: true})
	var states [][]byte
	attempt := func(rows []item, ends bool) {
		ctx := connectors.WriterContext{Fresh: states == nil}
		w, err := sink.Writer(ctx, states)
		must(t, err)
		for i := range rows {
			must(t, w.Write(&rows[i], flow.MinTime))
		}
		if ends {
			w.(connectors.WatermarkHearer).Watermark(flow.Watermark{Time: flow.MaxTime})
		}
		prepared, err := w.Prepare(1, true)
		must(t, err)
		states, err = w.Snapshot()
		must(t, err)
		c, _ := sink.Committer(ctx)
		for range 2 {
			must(t, c.Commit(t.Context(), prepared))
		}
	}
	attempt(items(5, 7), false)
	same(t, read(t, iceberg.SourceConfig{Table: table}), lines(items(0, 2))...)
	attempt(items(7, 8), true)
	attempt(nil, true)
	same(t, read(t, iceberg.SourceConfig{Table: table}), lines(items(5, 8))...)
}

func TestSQLAltersColumns(t *testing.T) { testAlter(t, hadoopCatalog(t.TempDir())) }

func testAlter(t *testing.T, lake string) {
	must(t, execute(lake+`CREATE TABLE altered (id INT, p INT, a FLOAT, b STRING, PRIMARY KEY (id) NOT ENFORCED) PARTITIONED BY (p);
		INSERT INTO altered VALUES (1, 1, 1.5, 'b');
		ALTER TABLE altered MODIFY (id BIGINT, a DOUBLE FIRST);
		ALTER TABLE altered RENAME a TO x; ALTER TABLE altered RENAME x TO y; ALTER TABLE altered RENAME y TO x;
		ALTER TABLE altered DROP b;
		ALTER TABLE altered ADD (b STRING AFTER id, r ROW<n INT>);
		INSERT INTO altered VALUES (2.5, 5000000000, 'new', 2, ROW(3));`))
	expect(t, lake, "x; id; b; r.n", "altered", "1.5|1|null|null", "2.5|5000000000|new|3")
	for change, want := range map[string]string{
		"DROP id": "in the primary key", "DROP p": "partitioned by it", "DROP z": "there is no column z", "RENAME b TO x": "already",
		"MODIFY x FLOAT": "only widens", "MODIFY b STRING NOT NULL": "cannot become NOT NULL", "ADD c AS p + 1": "no computed",
		"DROP PRIMARY KEY": "primary key of an Iceberg table", "ADD c INT AFTER z": "there is no column z",
	} {
		wantError(t, execute(lake+"ALTER TABLE altered "+change), want)
	}
}

func TestResumedSinkAddsColumns(t *testing.T) {
	table := newTable(t)
	column := func(name string) types.Field { return types.Field{Name: name, Type: types.Of(types.Int)} }
	open := func(fresh bool, columns ...types.Field) error {
		_, err := iceberg.RowSink(iceberg.SinkConfig{Table: table, Create: true}, columns).Writer(connectors.WriterContext{Fresh: fresh}, nil)
		return err
	}
	must(t, open(true, column("a")))
	wantError(t, open(true, column("a"), column("b")), "there is no column b")
	must(t, open(false, column("a"), column("b")))
	must(t, table.AlterColumns(t.Context(), iceberg.ColumnChange{Name: "b", Drop: true}))
	wantError(t, open(false, column("a"), column("b")), "there is no column b")
	must(t, table.AlterColumns(t.Context(), iceberg.ColumnChange{Name: "a", To: types.Field{Name: "c"}}))
	alter(t, table, func(m object) { all := m["schemas"].([]any); m["schemas"] = all[len(all)-1:] })
	wantError(t, open(false, column("a")), "there is no column a")
}

func TestSQLInRESTCatalog(t *testing.T) {
	iceberg.OutsideCI(t)
	server := testserver.IcebergREST(t)
	lake := "CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'rest', 'uri' = 'http://" + server.Address + "');"
	lake += "USE CATALOG lake;"
	java := func(table, command string) []string { return server.Do(t, "rest", "default."+table, command) }
	for _, version := range []int{2, 3} {
		upsertTotals(t, lake, fmt.Sprintf("'write.upsert.enabled' = 'true', 'partitioning' = 'bucket(2, n)', 'format-version' = '%d'", version))
		metadata := java("totals", "metadata")[0]
		same(t, java("totals", "read"), slices.Clone(totalRows)...)
		same(t, server.PyIceberg(t, metadata), slices.Clone(totalRows)...)
		same(t, server.DuckDB(t, "FROM iceberg_scan('"+strings.TrimPrefix(metadata, "file:")+"')"), slices.Clone(totalRows)...)
		must(t, execute(lake+"DROP TABLE totals"))
	}
	testOverwrite(t, lake)
	same(t, java("days", "read"), "5|a", "12|b", "6|null", "4|c")
	testAlter(t, lake)
	same(t, java("altered", "read"), "1.5|1|null|1|null", "2.5|5000000000|new|2|(3)")
}

// choosing is an engine whose new jobs get the newest plan. It only notes them.
type choosing struct {
	engine
	job *session.Job
}

func (choosing) ChoosesPlan() bool { return true }

func (e choosing) Start(_ context.Context, j session.Job) (session.Execution, error) {
	*e.job = j
	return e.engine, nil
}

// The state of release 0.4 selects the plan that it has had.
func TestSQLKeepsReleasedSink(t *testing.T) {
	const released = "Sink-f425986f82f32a82" // the UID in its checkpoints
	var job session.Job
	s := session.New(session.Config{Store: catalog.NewMemory(), Engine: choosing{job: &job}})
	must(t, s.Run(t.Context(), hadoopCatalog(t.TempDir())+numbers+`CREATE TABLE prior (k BIGINT, c BIGINT, PRIMARY KEY (k) NOT ENFORCED);
		INSERT INTO prior SELECT MOD(n, 300), COUNT(*) FROM numbers GROUP BY MOD(n, 300);`))
	script, differs := session.OlderScript(job.Script)
	older, err := session.Replay(job.Name, script, nil)
	must(t, err)
	nodes := older.Graph().Nodes
	if !differs || nodes[len(nodes)-1].UID != released || len(job.Graph.Graph().Nodes) != len(nodes)+2 {
		t.Errorf("the older plan ends with %s: %s", nodes[len(nodes)-1].UID, job.Script)
	}
	if !session.NeedsOlder(job.Graph, older, func(uid string) bool { return uid == released }) {
		t.Error("a released savepoint gets the new plan")
	}
}
