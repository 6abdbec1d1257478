package node

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
)

// A new query that fails leaves its table and the readers with their rows and columns, and the other tables go on.
func TestChangedTablesKeepTheirRows(t *testing.T) { bubble.Test(t, testChangedTablesKeepTheirRows) }

func testChangedTablesKeepTheirRows(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\nb,2\n")
	const sums = "CREATE OR ALTER MATERIALIZED TABLE sums "
	const query = "SELECT g, SUM(n) AS n FROM bag GROUP BY g"
	s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	s.await("SELECT COUNT(*) FROM bag", "2")

	// A table that is alone in its job.
	s.expect("ALTER MATERIALIZED TABLE bag AS SELECT g, n / (n - 1) AS r FROM feed; SELECT g, n FROM bag ORDER BY g", "a|1 b|2")
	awaitState(s, "bag", "FAILED")
	s.expect("ALTER MATERIALIZED TABLE bag AS SELECT g, 2 * n AS n FROM feed; SELECT g, n FROM bag ORDER BY g", "a|2 b|4")

	s.expect(sums+"(note STRING, n BIGINT) START_MODE = FROM_BEGINNING AS "+query+"; SELECT * FROM sums WHERE g = 'a'", "|a|2")
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(n) AS n FROM sums; TABLE total", "6")
	s.notices = ""
	s.expect(strings.Replace(s.run("SHOW CREATE MATERIALIZED TABLE sums"), "CREATE", "CREATE OR ALTER", 1), "")
	s.expect(sums+"(note STRING, n BIGINT)"+eachSecond+query, "")
	if !strings.Contains(s.notices, "sums is unchanged") || !strings.Contains(s.notices, "keeps its rows") {
		t.Errorf("notices: %s", s.notices)
	}

	s.expect(sums+"(n BIGINT) AS SELECT g, SUM(n) AS n, 8 / (SUM(n) - 2) AS r FROM bag GROUP BY g", "")
	const all = "SELECT s.*, t.n FROM sums s, total t ORDER BY g"
	s.expect(all, "|a|2|6 |b|4|6")
	s.expect("SELECT * FROM sums WHERE g = 'b'", "|b|4")
	awaitNotice(s, "TABLE total", "it reads sums, whose query has failed")
	awaitState(s, "total", "FAILED")
	addInput(t, dir, "2", "a,2\n")
	s.await("SELECT COUNT(*) FROM bag", "3")
	s.expect(all, "|a|2|6 |b|4|6")
	s.expect(sums+"(n BIGINT) AS SELECT g, SUM(n) AS n, 8 / NULLIF(SUM(n) - 2, 0) AS r FROM bag GROUP BY g; "+all, "a|6|2|10 b|4|4|10")
	awaitState(s, "total", "RUNNING")
	s.expect("WAIT FOR LSN '0/1' ON total", "!exactly one replication slot")
	s.expect("DROP MATERIALIZED TABLE bag CASCADE", "")
}

// Readers in other jobs know a table from before it got a column. They get its previous rows too, and those that copy them are warned.
func TestEarlierReadersGetPreviousRows(t *testing.T) {
	bubble.Test(t, testEarlierReadersGetPreviousRows)
}

func testEarlierReadersGetPreviousRows(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 3), "")
	dir, probes := createFeed(s), t.TempDir()
	addInput(t, dir, "1", "a,1\nb,2\n")
	s.expect("SET 'parallelism.default' = '1'; CREATE TABLE probes WITH ('path' = '"+probes+"') LIKE feed (OVERWRITING OPTIONS)", "")
	s.expect("CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	s.await("SELECT COUNT(*) FROM sums", "2")
	s.expect("CREATE MATERIALIZED TABLE found"+eachSecond+"SELECT p.g, s.n FROM (SELECT *, PROCTIME() AS pt FROM probes) p "+
		"JOIN sums FOR SYSTEM_TIME AS OF p.pt AS s ON s.g = p.g", "")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT g, SUM(n) AS n, MAX(n) AS m FROM feed GROUP BY g", "")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT g, SUM(n) AS n, MAX(1 / (n - 1)) AS m FROM feed GROUP BY g", "")
	awaitState(s, "sums", "FAILED")
	addInput(t, probes, "1", "b,0\n")
	s.await("TABLE found", "b|2")

	s.expect("SET 'execution.runtime-mode' = 'batch'; CREATE TABLE nowhere (g STRING) WITH ('connector' = 'blackhole')", "")
	s.notices = ""
	s.expect("INSERT INTO nowhere SELECT g FROM sums", "")
	if !strings.Contains(s.notices, "sums, which is not up to date") {
		t.Errorf("notices: %s", s.notices)
	}
}

// A new cluster gets the tables of a dataflow from a backup, also one that has failed, and they go on.
func TestBackupsRestoreDataflows(t *testing.T) {
	skipUnlessTables(t)
	store, port := sharedStore(t), portblock.For(t)
	old := startNode(t, nil, store, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	feed := createFeed(s)
	addInput(t, feed, "1", "a,1\nb,2\n")
	s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	s.await("SELECT COUNT(*) FROM bag", "2")
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(n) AS n FROM bag; TABLE total", "3")
	s.expect("CREATE MATERIALIZED TABLE ratio AS SELECT 6 / (6 - n) AS r FROM total; TABLE ratio", "2")
	addInput(t, feed, "2", "c,3\n")
	awaitState(s, "ratio", "FAILED")
	s.await("TABLE total", "6")
	backup, dir := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "data")
	old.command(0, "", "backup", backup)
	s.expect("ALTER MATERIALIZED TABLE total AS SELECT SUM(-n) AS n FROM bag; TABLE total", "-6") // the backup does not know its job
	old.p.Close()

	if code, _, errOut := node(t, nil, "restore", backup, "--data-dir", dir); code != 0 {
		t.Fatal(errOut)
	}
	port = portblock.For(t)
	startNode(t, nil, store, "weir.node.data-dir="+dir, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s = pgConnect(t, port, "")
	s.await("SELECT n, r FROM total, ratio", "6|2")
	awaitState(s, "ratio", "FAILED")
	s.expect("ALTER MATERIALIZED TABLE bag RESUME", "") // its job was cancelled after the backup
	addInput(t, feed, "3", "d,3\n")
	s.await("TABLE total", "9")
	s.expect("ALTER MATERIALIZED TABLE ratio RESUME; TABLE ratio", "-2")
}
