package node

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

// A table gives the same answers as its query, whatever is pushed down, and however its checkpoint stores it.
func TestMaterializedReads(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 4), "")
	s.expect(`CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '10000000', 'fields.n.kind' = 'sequence',
			'fields.n.start' = '1', 'fields.n.end' = '20000'); SET 'parallelism.default' = '2';
		CREATE VIEW source AS SELECT NULLIF(n, 7) AS k, MAX(CAST(NULLIF(n % 10, 0) AS STRING)) AS s, MAX(TO_TIMESTAMP_LTZ(n, 0)) AS ts
		FROM numbers GROUP BY NULLIF(n, 7)`, "")
	backends := []string{"heap", "runs", "pebble"}
	for _, name := range backends {
		s.expect(fmt.Sprintf("SET 'state.backend.type' = '%s'; CREATE MATERIALIZED TABLE %[1]s AS SELECT * FROM source", name), "")
	}
	s.expect("RESET 'state.backend.type'", "")
	for _, name := range backends {
		s.await("SELECT COUNT(*) FROM "+name, "20000")
		for k := 11; k < 20000; k += 370 {
			s.expect(fmt.Sprintf("SELECT k, s FROM %s WHERE k = %d", name, k), fmt.Sprint(k, "|1"))
		}
	}
	for _, query := range []string{
		"SELECT * FROM @ WHERE k = 7", "SELECT * FROM @ WHERE k IS NULL", "SELECT * FROM @ WHERE k = 20 AND s = '1'",
		"SELECT * FROM @ WHERE k = 1 AND k = 2", "SELECT * FROM @ WHERE k = 1.5", "SELECT k FROM @ WHERE k = 1 OR k = 2 ORDER BY k",
		"SELECT COUNT(*) FROM @ WHERE s <> '3' AND k >= 100", "SELECT k FROM @ WHERE ts < '1970-01-01T00:00:02.0001Z' ORDER BY k",
		"SELECT s FROM @ WHERE s > '8' LIMIT 3", "SELECT s FROM @ WHERE k > 5 AND k % 1000 = 1 LIMIT 3 OFFSET 2",
		"SELECT k FROM @ ORDER BY k DESC LIMIT 2", "SELECT a.s, b.s FROM @ a, @ b WHERE a.k = 1 AND b.k = 2",
		"SELECT COUNT(*), SUM(k) FROM @ WHERE k BETWEEN 1 AND 3000", "SELECT k, s FROM @ WHERE k IN (7, 8, 20001, 8)",
		"SELECT DISTINCT s FROM @ WHERE k IN (11, 21)", "SELECT a.k, b.s FROM @ a JOIN @ b ON b.k = a.k WHERE a.s = '1' AND a.k < 30 ORDER BY 1",
		"SELECT * FROM (SELECT SUM(k) FROM @ WHERE s = '1') a, (SELECT MAX(ts) FROM @ WHERE k < 5) b",
	} {
		want := s.run(strings.ReplaceAll(query, "@", "source"))
		if strings.HasPrefix(want, "!") {
			t.Error(query, want)
		}
		for _, name := range backends[:2] { // pushdown does not depend on the kind of runs
			s.expect(strings.ReplaceAll(query, "@", name), want)
		}
	}
	s.expect("EXPLAIN SELECT k FROM runs WHERE s > '8' AND ts > '1970-01-01' LIMIT 3", "~filterBy=[s, ts], fetch=[3]")
	s.expect("EXPLAIN SELECT s FROM runs WHERE k = 1 OR k = 2", "~lookup=[2 keys]")
	s.expect("EXPLAIN SELECT * FROM heap JOIN runs USING (k) WHERE heap.s = '1'", "~lookup=[keys of the join]")
	s.expect(`CREATE TABLE ticks (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100');
		CREATE MATERIALIZED TABLE daily FRESHNESS = INTERVAL '1' DAY AS SELECT COUNT(*) AS c FROM ticks; SELECT c FROM daily WHERE c < 0`, "")
	wait.Until(t, "REFRESH brings newer rows", func() bool {
		before := s.run("SELECT c FROM daily")
		s.expect("ALTER MATERIALIZED TABLE daily REFRESH", "")
		return before != "" && s.run("SELECT c > "+before+" FROM daily") == "t"
	})
	s.expect("ALTER MATERIALIZED TABLE daily SUSPEND; ALTER MATERIALIZED TABLE daily REFRESH", "!RESUME it")
}

// addInput writes a file under a name that hides it until it is complete.
func addInput(t *testing.T, dir, name, rows string) {
	if err := os.Rename(nodetest.Put(t, filepath.Join(dir, "."+name), rows), filepath.Join(dir, name)); err != nil {
		t.Fatal(err)
	}
}

// A large table changes a little, so its checkpoints have newer runs with updates and deletes above older ones.
func TestMaterializedLookupsInIncrementalCheckpoints(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 4), "")
	var keys strings.Builder
	for k := range 20000 {
		fmt.Fprintln(&keys, k)
	}
	dir, backends := t.TempDir(), []string{"runs", "pebble"}
	addInput(t, dir, "all", keys.String())
	s.expect(`CREATE TABLE feed (k INT) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv',
		'source.monitor-interval' = '50 ms')`, "")
	for _, name := range backends {
		s.expect(fmt.Sprintf(`SET 'state.backend.type' = '%s'; CREATE MATERIALIZED TABLE %[1]s FRESHNESS = INTERVAL '1' SECOND AS
			SELECT k, COUNT(*) AS c FROM feed GROUP BY k HAVING COUNT(*) <> 3;
			CREATE MATERIALIZED TABLE %[1]s_apart FRESHNESS = INTERVAL '1' SECOND AS
			SELECT k, COUNT(*) AS c FROM feed GROUP BY k HAVING COUNT(*) <> 3 * COUNT(DISTINCT k)`, name), "")
	}
	for round, want := range []string{"7|1 8|1 19999|1", "7|2 19999|1", "8|5 19999|1"} {
		for _, name := range append(backends, "runs_apart", "pebble_apart") { // with DISTINCT, rows are stored apart from their groups
			s.await(fmt.Sprintf("%s 7; %[1]s 8; %[1]s 19999; %[1]s 20000", "SELECT * FROM "+name+" WHERE k ="), want)
		}
		addInput(t, dir, fmt.Sprint(round), "7\n8\n8\n")
	}
}

// Other jobs follow a table through updates, deletes, their own restart, and a new query of that table.
func TestMaterializedTableAsSource(t *testing.T) { bubble.Test(t, testMaterializedTableAsSource) }

func testMaterializedTableAsSource(t *testing.T) {
	port, dir := startPostgresNode(t, 8), t.TempDir()
	s, other := pgConnect(t, port, ""), pgConnect(t, port, "")
	input := nodetest.Put(t, filepath.Join(dir, "in.csv"), "a,1\nb,2\nb,2\nc,5\n")
	s.expect(fmt.Sprintf(`CREATE TABLE sales (name STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
		CREATE TABLE saved (name STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s/out', 'format' = 'csv');
		CREATE MATERIALIZED TABLE sums AS SELECT name, SUM(n) AS n FROM sales GROUP BY name;
		CREATE MATERIALIZED TABLE bag AS SELECT * FROM sales; SET 'parallelism.default' = '2';
		CREATE MATERIALIZED TABLE overall FRESHNESS = INTERVAL '1' SECOND AS SELECT COUNT(*) AS c, SUM(n) AS total, MAX(name) AS top
		FROM (SELECT * FROM sums UNION ALL SELECT * FROM bag)`, input, dir), "")
	s.await("SELECT * FROM overall", "7|20|c")

	s.expect("ALTER MATERIALIZED TABLE overall SUSPEND", "")
	nodetest.Put(t, input, "a,1\nb,2\naa,30\n")
	s.expect("ALTER MATERIALIZED TABLE sums REFRESH; SELECT * FROM sums ORDER BY name", "a|1 aa|30 b|2")
	s.expect("SET 'table.dml-sync' = 'true'; INSERT INTO saved SELECT * FROM sums WHERE n > 1; SELECT * FROM saved ORDER BY n", "b|2 aa|30")
	const join = "SELECT o.name, s.n FROM (SELECT *, PROCTIME() AS pt FROM sales) o LEFT JOIN sums FOR SYSTEM_TIME AS OF o.pt AS s ON "
	s.expect("CREATE MATERIALIZED TABLE joined AS "+join+"s.name = o.name || 'a'", "")
	s.await("SELECT * FROM joined ORDER BY name", "a|30 aa| b|")
	s.expect(join+"s.name = o.name AND s.n = o.n * o.n ORDER BY 1", "a|1 aa| b|")
	s.expect(join+"s.n = o.n", "!all columns of its key: name")
	s.expect("ALTER MATERIALIZED TABLE overall RESUME; ALTER MATERIALIZED TABLE bag REFRESH", "")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT name, SUM(2 * n) AS n FROM sales GROUP BY name", "")
	s.await("SELECT * FROM overall", "6|99|b")

	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT nothing FROM sales", "!no column nothing")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT * FROM sums", "!cannot read itself")
	other.expect("SELECT * FROM sums WHERE name = 'b'", "b|4")
	const relabel = "ALTER MATERIALIZED TABLE sums AS SELECT name, 'new' AS label, COUNT(*) AS c FROM sales GROUP BY name"
	s.expect(relabel, "!is read by joined, overall")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT name, SUM(3 * n) AS n, COUNT(*) AS c FROM sales GROUP BY name", "")
	s.await("SELECT * FROM overall", "6|132|b")
	s.expect("ALTER MATERIALIZED TABLE overall SUSPEND; ALTER MATERIALIZED TABLE overall RESUME", "")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT name, SUM(n) AS n, COUNT(*) AS c FROM sales GROUP BY name", "")
	s.await("SELECT * FROM overall", "6|66|b")
	s.expect("DROP MATERIALIZED TABLE sums", "!is read by joined, overall")
	s.expect("DROP MATERIALIZED TABLE bag CASCADE; DROP MATERIALIZED TABLE joined", "")
	other.await("SELECT * FROM sums WHERE name = 'b'", "b|2|1")
	s.expect(relabel, "")
	other.expect("SELECT * FROM sums WHERE name = 'b'", "b|new|1")
	s.expect("DROP MATERIALIZED TABLE sums", "")
	other.expect("SELECT * FROM sums WHERE name = 'b'", "!42P01")
}

func TestMaterializedTablesInIcebergAndOnSchedule(t *testing.T) {
	s, dir := pgConnect(t, startPostgresNode(t, 6), ""), t.TempDir()
	addInput(t, dir, "1", "a,1\nb,2\n")
	const every, sums = " FRESHNESS = INTERVAL '1' SECOND ", " AS SELECT name, SUM(n) AS n FROM %s GROUP BY name"
	full, live := every+"REFRESH_MODE = FULL"+fmt.Sprintf(sums, "sales"), every+fmt.Sprintf(sums, "feed")
	s.expect(fmt.Sprintf(`CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '%s');
		CREATE DATABASE lake.db; CREATE TABLE sales (name STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
		CREATE TABLE feed WITH ('source.monitor-interval' = '100 ms') LIKE sales`, t.TempDir(), dir), "")
	s.expect("CREATE MATERIALIZED TABLE lake.db.live"+live, "!primary key")
	s.expect("CREATE MATERIALIZED TABLE own REFRESH_MODE = FULL AS TABLE feed", "!needs input that ends")
	s.expect("CREATE TEMPORARY VIEW mine AS TABLE sales; CREATE MATERIALIZED TABLE own REFRESH_MODE = FULL AS TABLE mine", "!no table")
	s.expect("CREATE MATERIALIZED TABLE lake.db.live (PRIMARY KEY (name) NOT ENFORCED)"+live, "")
	s.expect("CREATE MATERIALIZED TABLE lake.db.batch PARTITIONED BY (name)"+full+"; SELECT SUM(n) FROM lake.db.batch", "3")
	s.expect("CREATE MATERIALIZED TABLE own"+full+"; SELECT SUM(n) FROM own", "3")
	s.expect("CREATE MATERIALIZED TABLE lake.db.daily FRESHNESS = INTERVAL '1' DAY AS TABLE sales", "")
	s.expect("SHOW CREATE MATERIALIZED TABLE lake.db.daily", "~REFRESH_MODE = FULL")
	s.await("SELECT SUM(n) FROM lake.db.live", "3")
	for _, script := range []string{"DROP TABLE lake.db.live", "DROP DATABASE lake.db CASCADE", "DROP CATALOG lake"} {
		s.expect(script, "!DROP MATERIALIZED TABLE first")
	}
	s.expect("ALTER MATERIALIZED TABLE lake.db.live SUSPEND; ALTER MATERIALIZED TABLE lake.db.live RESUME", "")
	addInput(t, dir, "2", "a,10\n")
	for _, table := range []string{"lake.db.live", "lake.db.batch", "own"} {
		s.await("SELECT * FROM "+table+" ORDER BY name", "a|11 b|2")
	}
	s.expect("SELECT SUM(n) FROM lake.db.daily; ALTER MATERIALIZED TABLE lake.db.daily REFRESH; SELECT SUM(n) FROM lake.db.daily", "3 13")
	s.expect("ALTER MATERIALIZED TABLE lake.db.live AS SELECT name FROM feed", "!cannot change")
	s.expect("ALTER MATERIALIZED TABLE lake.db.live"+fmt.Sprintf(sums, "feed WHERE n > 5"), "")
	s.await("SELECT * FROM lake.db.live", "a|10")
	s.await("ALTER MATERIALIZED TABLE lake.db.batch"+fmt.Sprintf(sums, "sales WHERE n > 5"), "")
	s.expect("SELECT * FROM lake.db.batch", "a|10")
	addInput(t, dir, "3", "a,20\n")
	s.await("SELECT * FROM lake.db.batch", "a|30")                                 // the schedule goes on
	s.await("ALTER MATERIALIZED TABLE own SUSPEND; SELECT COUNT(*) FROM own", "2") // it may meet a refresh
	for _, table := range []string{"lake.db.live", "lake.db.batch", "lake.db.daily"} {
		s.await("DROP MATERIALIZED TABLE "+table, "")
	}
	if !strings.Contains(s.notices, "own is suspended or overdue") || strings.Contains(s.notices, "remain") {
		t.Errorf("notices: %s", s.notices)
	}
}

// Each refresh takes longer than the freshness, so the statement meets one.
func TestDropWaitsForAScheduledRefresh(t *testing.T) {
	s, warehouse := pgConnect(t, startPostgresNode(t, 2), ""), t.TempDir()
	s.expect(`CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '`+warehouse+`');
		CREATE DATABASE lake.db; CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1', 'number-of-rows' = '4');
		CREATE MATERIALIZED TABLE lake.db.copy FRESHNESS = INTERVAL '1' SECOND REFRESH_MODE = FULL AS TABLE slow`, "")
	refreshes := func() bool { return strings.Contains(s.run("SHOW JOBS"), "RUNNING") }
	wait.Until(t, "a refresh runs", refreshes)
	s.await("DROP MATERIALIZED TABLE lake.db.copy", "")
	if left, _ := filepath.Glob(warehouse + "/db/copy/*"); refreshes() || left != nil || strings.Contains(s.notices, "remain") {
		t.Errorf("files: %q; jobs: %s; notices: %s", left, s.run("SHOW JOBS"), s.notices)
	}
}

func TestMaterializedTableObeysPolicies(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	const name = "default_catalog.default_database.salaries"
	dir, port := t.TempDir(), portblock.For(t)
	policies := nodetest.Put(t, filepath.Join(dir, "policies.json"), `{"policies": [{"name": "private", "resources": {"table": {"values":
		["`+name+`", "lake.db.hidden"]}}, "denyPolicyItems": [{"users": ["bob"], "accesses": [{"type": "use", "isAllowed": true}]}]},
		{"name": "frozen", "resources": {"table": {"values": ["lake.db.*"]}},
		"denyPolicyItems": [{"users": ["bob"], "accesses": [{"type": "alter", "isAllowed": true}]}]}]}`)
	access := nodetest.Put(t, filepath.Join(dir, "access.yaml"), "roles: {operator: {users: [ann, bob]}}\nranger: {file: '"+policies+"'}\n")
	tokens := map[string]string{}
	for _, user := range []string{"ann", "bob"} {
		_, out, _ := node(t, nil, "token", "new", user, "--access-file", access)
		tokens[user] = strings.TrimSpace(out)
	}
	n := startNode(t, nil, newSecret(t).setting(), "weir.access.file="+access, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	ann := pgConnect(t, port, "sslmode=require user=ann password="+tokens["ann"])
	bob := pgConnect(t, port, "sslmode=require user=bob password="+tokens["bob"])
	ann.expect("CREATE MATERIALIZED TABLE salaries (PRIMARY KEY (k) NOT ENFORCED) FRESHNESS = INTERVAL '1' SECOND REFRESH_MODE = FULL "+
		"AS SELECT 1 AS k; CREATE VIEW v AS TABLE salaries", "")
	n.await("the leader refreshes the table as its author", func() bool {
		jobs, _ := n.Jobs(t.Context())
		return len(jobs) > 1 && jobs[0].Owner == "ann" && jobs[1].Owner == "ann"
	})
	ann.await("ALTER MATERIALIZED TABLE salaries SUSPEND; SELECT k FROM salaries WHERE k = 1", "1")
	for _, script := range []string{"SELECT k FROM salaries WHERE k = 1", "SELECT * FROM v", "CREATE MATERIALIZED TABLE c AS TABLE salaries"} {
		bob.expect(script, "!there is no table")
	}
	bob.expect("SELECT table_name FROM information_schema.tables", "v")

	http := userOf{testNode: n, token: tokens["bob"]}
	get := func(path string) string { return http.call("GET", "https://"+n.Access.Address+"/weir/v1/"+path, nil) }
	objects, _ := n.Objects(t.Context())
	id := regexp.MustCompile(`'id' = '(\w+)'`).FindStringSubmatch(fmt.Sprint(objects))[1]
	submit := func(table string) string {
		return http.post("jobs", web.Submission{Program: "sql", Params: map[string]string{"script": `CREATE TABLE ` + table + ` (k INT) WITH (
			'connector' = 'materialized', 'freshness' = '1s', 'id' = '` + id + `'); CREATE TABLE o (k INT) WITH ('connector' = 'blackhole');
			INSERT INTO o SELECT k FROM salaries`}})
	}
	for _, c := range [][2]string{
		{get("tables/" + name + "?id=" + id), "private"}, {submit(name), "private"}, {submit("salaries"), "internal"},
	} {
		if !strings.Contains(c[0], c[1]) {
			t.Errorf("want %q in %s", c[1], c[0])
		}
	}

	ann.expect(`CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '`+t.TempDir()+`');
		CREATE DATABASE lake.db; CREATE MATERIALIZED TABLE lake.db.shown REFRESH_MODE = FULL AS SELECT 1 AS k;
		CREATE MATERIALIZED TABLE lake.db.hidden REFRESH_MODE = FULL AS SELECT 1 AS k`, "")
	bob.expect("ALTER MATERIALIZED TABLE lake.db.shown AS SELECT 2 AS k", "!frozen")
	bob.expect("DROP MATERIALIZED TABLE lake.db.shown", "!frozen")
	bob.expect("SHOW TABLES FROM lake.db", "hidden shown")
	bob.expect("DROP TABLE lake.db.hidden", "!DROP MATERIALIZED TABLE first")
	bob.expect("DROP MATERIALIZED TABLE lake.db.hidden", "!not a materialized table")
	bob.expect("CREATE TABLE lake.db.plain (k INT); DROP TABLE lake.db.plain", "")
	ann.expect("SELECT k FROM lake.db.shown; SELECT k FROM lake.db.hidden", "1 1")
	ann.expect("ALTER MATERIALIZED TABLE lake.db.shown AS SELECT 3 AS k; SELECT k FROM lake.db.shown", "3")
}
