package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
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
	awaitNotice(s, "TABLE total", "it reads sums, where its query fails for a row")
	awaitState(s, "total", "FAILED")
	addInput(t, dir, "2", "b,2\n")
	s.await("SELECT COUNT(*) FROM bag", "3")
	s.expect(all, "|a|2|6 |b|4|6")
	s.expect(sums+"(n BIGINT) AS SELECT g, SUM(n) AS n, 8 / NULLIF(SUM(n) - 2, 0) AS r FROM bag GROUP BY g; "+all, "a|2||10 b|8|1|10")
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
	s.expect(finalErrors+"CREATE MATERIALIZED TABLE ratio AS SELECT 6 / (6 - n) AS r FROM total; TABLE ratio", "2")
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

// Tables resume from a job that their backup does not know, unless a query has changed. The input is gone, as from a slot.
func TestBackupsResumeFromSuccessors(t *testing.T) {
	for statement, want := range map[string]string{
		"CREATE INDEX ON sums (n); CREATE MATERIALIZED TABLE more AS TABLE sums":          "a|111",
		"ALTER MATERIALIZED TABLE sums AS SELECT g, SUM(n) + 0 AS n FROM feed GROUP BY g": "a|101",
	} {
		bubble.Run(t, statement[:5], func(t *testing.T) {
			store, port := sharedStore(t), portblock.For(t)
			old := startNode(t, nil, store, fmt.Sprint("weir.postgres.port=", port)).leads(1)
			s := pgConnect(t, port, "")
			feed := createFeed(s)
			addInput(t, feed, "1", "a,1\n")
			s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
			s.await("TABLE sums", "a|1")
			backup, dir := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "data")
			old.command(0, "", "backup", backup)
			s.expect(statement, "")
			addInput(t, feed, "2", "a,10\n")
			s.await("TABLE sums", "a|11")
			old.p.Close()

			code, _, errOut := node(t, nil, "restore", backup, "--data-dir", dir)
			if err := os.Remove(filepath.Join(feed, "2")); code != 0 || err != nil {
				t.Fatal(errOut, err)
			}
			startNode(t, nil, store, "weir.node.data-dir="+dir, fmt.Sprint("weir.postgres.port=", port)).leads(1)
			s = pgConnect(t, port, "")
			awaitState(s, "sums", "SUSPENDED")
			s.expect("ALTER MATERIALIZED TABLE sums RESUME", "")
			addInput(t, feed, "3", "a,100\n")
			s.await("TABLE sums", want)
		})
	}
}

// A new select list or HAVING is computed from the stored groups, so it needs no input that is gone.
func TestChangedQueriesKeepTheirGroups(t *testing.T) {
	bubble.Test(t, testChangedQueriesKeepTheirGroups)
}

func testChangedQueriesKeepTheirGroups(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,2\nb,8\n"+numberedRows(10_000))
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE sums"+eachSecond+
		"SELECT g, SUM(n) AS n FROM feed GROUP BY g HAVING COUNT(*) > 1; CREATE INDEX ON sums (n)", "")
	s.await("TABLE sums", "a|3")
	wait.Elapse(time.Second) // virtual time passes only when the file has been read to its end
	s.expect("ALTER MATERIALIZED TABLE sums REFRESH", "")
	if err := os.Remove(filepath.Join(dir, "1")); err != nil {
		t.Fatal(err)
	}
	const alter, top = "ALTER MATERIALIZED TABLE sums AS SELECT g, ", "; SELECT * FROM sums WHERE n > 2 ORDER BY n"
	s.expect(alter+"SUM(n) AS n, SUM(n) / COUNT(*) AS mean FROM feed GROUP BY g"+top, "a|3|1 b|8|8")
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(n) AS n FROM sums; TABLE total", "10011")

	// A revision that fails loses nothing.
	s.expect(alter+"SUM(n) AS n, 1 / (COUNT(*) - 2) AS r FROM feed GROUP BY g"+top, "a|3|1 b|8|8")
	awaitState(s, "sums", "FAILED")
	s.expect(alter+"UPPER(g) || CAST(COUNT(*) AS STRING) AS label, 2 * SUM(n) AS n FROM feed GROUP BY g"+top, "a|A2|6 b|B1|16")
	s.expect("TABLE total", "20022")
	addInput(t, dir, "2", "b,4\n")
	s.expect("ALTER MATERIALIZED TABLE sums SUSPEND; ALTER MATERIALIZED TABLE sums RESUME", "")
	s.await("SELECT t.n, label FROM total t, sums WHERE g = 'b'", "20030|B2")

	const again = "CREATE OR ALTER MATERIALIZED TABLE sums START_MODE = FROM_BEGINNING AS SELECT g, "
	s.expect(again+"SUM(n) AS n, COUNT(*) AS c FROM feed GROUP BY g"+top, "b|4|1")
	s.expect(alter+"SUM(n + 1) AS n, COUNT(*) AS c FROM feed GROUP BY g"+top, "b|5|1")
	s.expect(alter+"SUM(n + 2) AS n, COUNT(*) AS c FROM feed GROUP BY g"+top, "b|6|1")
	s.expect(alter+"SUM(n + 2) AS n, COUNT(*) AS c FROM feed WHERE n < 4 GROUP BY g"+top, "")
	const pairs = "CREATE OR ALTER MATERIALIZED TABLE pairs AS " +
		"SELECT x.g, SUM(%s.n) AS n FROM feed x JOIN (SELECT g, -n AS n FROM feed) y ON x.n > y.n AND x.g = y.g GROUP BY x.g"
	s.expect("DROP MATERIALIZED TABLE sums CASCADE;"+fmt.Sprintf(pairs, "x"), "")
	s.await("TABLE pairs", "b|4")
	s.expect(fmt.Sprintf(pairs, "y")+"; TABLE pairs", "b|-4")

	// These plans differ only in the offset of LAG.
	addInput(t, dir, "3", "b,5\nb,7\nb,10\n")
	const steps = "CREATE OR ALTER MATERIALIZED TABLE steps AS SELECT g, SUM(%s) AS n FROM (SELECT g, n - LAG(n, 1) OVER w AS d1, " +
		"n - LAG(n, 2) OVER w AS d2 FROM feed WINDOW w AS (PARTITION BY g ORDER BY n)) GROUP BY g"
	s.expect("DROP MATERIALIZED TABLE pairs;"+fmt.Sprintf(steps, "d1"), "")
	s.await("TABLE steps", "b|6")
	s.expect(fmt.Sprintf(steps, "d2"), "")
	s.await("TABLE steps", "b|8")
}
