package node

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

const eachSecond = " FRESHNESS = INTERVAL '1' SECOND AS "

// createFeed declares the table feed over a new directory, which it returns.
func createFeed(s *pgSession) (dir string) {
	dir = s.t.TempDir()
	s.expect(`CREATE TABLE feed (g STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv',
		'source.monitor-interval' = '200 ms')`, "")
	return dir
}

// runningJobs counts those of the cluster.
func runningJobs(s *pgSession) int { return strings.Count(s.run("SHOW JOBS"), "|RUNNING|") }

// awaitNotice repeats a query until it gets a notice with a text.
func awaitNotice(s *pgSession, query, text string) {
	s.t.Helper()
	wait.Until(s.t, "the notice "+text, func() bool {
		s.notices = ""
		s.run(query)
		return strings.Contains(s.notices, text)
	})
}

// awaitState waits until SHOW MATERIALIZED TABLES has a state for a table.
func awaitState(s *pgSession, table, state string) {
	s.t.Helper()
	wait.Until(s.t, table+" is "+state, func() bool {
		return strings.HasPrefix(s.run("SHOW MATERIALIZED TABLES LIKE '"+table+"'"), table+"|"+state+"|")
	})
}

// Tables join the job of those that they read, and are filled from its state.
func TestStackedTablesShareOneJob(t *testing.T) { bubble.Test(t, testStackedTablesShareOneJob) }

func testStackedTablesShareOneJob(t *testing.T) {
	port := startPostgresNode(t, 2)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,1\nb,5\n,7\n"+strings.Repeat("c,0\n", 1000))
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	s.await("SELECT COUNT(*) FROM bag", "1004")
	s.expect("CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT NULLIF(g, '') AS g, SUM(n) AS n FROM bag GROUP BY NULLIF(g, '')", "")
	s.expect("SELECT * FROM sums ORDER BY n", "c|0 a|2 b|5 |7") // the first answer is complete

	var creators sync.WaitGroup
	for name, query := range map[string]string{
		"total": "SELECT COUNT(*) AS c, SUM(n) AS n FROM sums", "big": "SELECT * FROM sums WHERE n > 2",
		"pairs": "SELECT COUNT(*) AS c FROM sums a JOIN sums b ON a.n < b.n", "counted": "SELECT COUNT(*) AS c FROM bag",
	} {
		other := pgConnect(t, port, "")
		creators.Go(func() { other.expect("CREATE MATERIALIZED TABLE "+name+" AS "+query, "") })
	}
	creators.Wait()
	const all = "SELECT t.c, t.n, p.c, k.c, (SELECT SUM(n) FROM big) FROM total t, pairs p, counted k"
	s.expect(all, "4|14|6|1004|12")
	if n := runningJobs(s); n != 1 {
		t.Errorf("%d jobs run", n)
	}
	addInput(t, dir, "2", "a,3\nd,1\n")
	s.await(all, "5|18|9|1006|17")

	// A suspended table and its readers keep their rows, and the others go on.
	s.expect("ALTER MATERIALIZED TABLE sums SUSPEND", "")
	addInput(t, dir, "3", "b,-5\n")
	s.await("SELECT c FROM counted", "1007")
	s.expect("SELECT * FROM total", "5|18")
	awaitNotice(s, "TABLE total", "total is not being refreshed")
	awaitState(s, "total", "SUSPENDED")
	awaitState(s, "bag", "RUNNING")
	s.expect("ALTER MATERIALIZED TABLE total RESUME", "!reads sums, which is not being refreshed")
	s.expect("ALTER MATERIALIZED TABLE sums RESUME; "+all, "5|13|9|1007|12")

	// Readers keep their columns, and refuse to lose them.
	const sums = "ALTER MATERIALIZED TABLE sums AS SELECT NULLIF(g, '') AS g, %s FROM %s GROUP BY NULLIF(g, '')"
	s.expect(fmt.Sprintf(sums, "SUM(n) AS other", "bag"), "!cannot be planned")
	s.expect(fmt.Sprintf(sums, "SUM(n) AS n", "big"), "!cannot read big, which depends on it")
	s.expect(fmt.Sprintf(sums, "COUNT(*) AS c, SUM(2 * n) AS n", "bag")+"; SELECT * FROM big ORDER BY n", "a|10 |14")
	s.expect(all, "5|26|9|1007|24")

	s.expect("DROP MATERIALIZED TABLE sums RESTRICT", "!sums is read by big, pairs, total")
	s.expect("DROP MATERIALIZED TABLE sums CASCADE; CREATE MATERIALIZED TABLE sums AS SELECT MAX(n) AS n FROM bag; TABLE sums", "7")
	s.expect("ALTER MATERIALIZED TABLE bag SUSPEND; DROP MATERIALIZED TABLE sums; CREATE MATERIALIZED TABLE late AS TABLE counted", "")
	s.expect("TABLE late", "!is not being filled")
	addInput(t, dir, "4", "e,1\n")
	s.expect("ALTER MATERIALIZED TABLE bag RESUME", "")
	s.await("TABLE late", "1008")
	s.notices = ""
	s.expect("DROP MATERIALIZED TABLE bag CASCADE; SHOW MATERIALIZED TABLES", "")
	if n := runningJobs(s); n != 0 || strings.Contains(s.notices, "remain") {
		t.Errorf("%d jobs run; notices: %s", n, s.notices)
	}
}

func TestTablesAdvanceDuringASeriesOfStatements(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := pgConnect(t, startPostgresNode(t, 1), "")
		s.expect("CREATE TABLE ticks (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100')", "")
		s.expect("CREATE MATERIALIZED TABLE counted"+eachSecond+"SELECT COUNT(*) AS n FROM ticks", "")
		versions := map[string]bool{}
		for i := range 12 {
			versions[s.run("TABLE counted")] = true
			s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d AS TABLE counted", i), "")
			wait.Elapse(400 * time.Millisecond) // less than an interval
		}
		if len(versions) < 3 {
			t.Errorf("in over four intervals, the table had only the versions %v", versions)
		}
	})
}

// A table keeps the definitions that it was created with, and a failing one is taken out of its job.
func TestTablesKeepTheirDefinitions(t *testing.T) { bubble.Test(t, testTablesKeepTheirDefinitions) }

func testTablesKeepTheirDefinitions(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,500\n")
	s.expect("ALTER TABLE feed ADD twice AS 2 * n; CREATE VIEW small AS SELECT * FROM feed WHERE n < 100", "")
	s.expect("CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(twice) AS n FROM small GROUP BY g", "")
	s.await("TABLE sums", "a|2")
	s.expect("ALTER VIEW small AS TABLE feed; ALTER TABLE feed MODIFY twice AS 3 * n; ALTER MATERIALIZED TABLE sums SUSPEND", "")
	s.expect("ALTER TABLE feed SET ('path' = '"+t.TempDir()+"'); ALTER MATERIALIZED TABLE sums RESUME", "!feed, which now selects other data")
	s.expect("ALTER TABLE feed SET ('path' = '"+dir+"', 'source.monitor-interval' = '300 ms'); ALTER MATERIALIZED TABLE sums RESUME", "")
	s.expect(finalErrors+"CREATE MATERIALIZED TABLE ratio AS SELECT g, 12 / n AS r FROM sums", "")
	addInput(t, dir, "2", "a,2\na,500\n")
	s.await("TABLE ratio", "a|2")

	addInput(t, dir, "3", "a,-3\n")
	awaitState(s, "ratio", "FAILED")
	s.expect("SHOW MATERIALIZED TABLES LIKE 'ratio'", "~ivision by zero")
	awaitNotice(s, "TABLE ratio", "its query has failed")
	s.expect("TABLE ratio", "a|2")
	s.await("TABLE sums", "a|0")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT g, SUM(twice) AS n FROM small GROUP BY g", "")
	s.await("TABLE sums", "a|3000")
	s.expect("ALTER MATERIALIZED TABLE ratio RESUME; TABLE ratio", "a|0")
}

// A statement that was interrupted is completed by the next. Nobody changes a job that has a table which they may not use.
func TestSharedJobsObeyPoliciesAndRecover(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	dir, port := t.TempDir(), portblock.For(t)
	policies := nodetest.Put(t, filepath.Join(dir, "policies.json"), `{"policies": [{"name": "private", "resources": {"table": {"values":
		["default_catalog.default_database.hidden"]}},
		"denyPolicyItems": [{"users": ["bob"], "accesses": [{"type": "use", "isAllowed": true}]}]}]}`)
	access := nodetest.Put(t, filepath.Join(dir, "access.yaml"), "roles: {operator: {users: [ann, bob]}}\nranger: {file: '"+policies+"'}\n"+
		"tables: [{names: [feed, c], alter: {users: [ann, bob]}}]\n")
	logins := map[string]string{}
	for _, user := range []string{"ann", "bob"} {
		_, out, _ := node(t, nil, "token", "new", user, "--access-file", access)
		logins[user] = "sslmode=require user=" + user + " password=" + strings.TrimSpace(out)
	}
	n := startNode(t, nil, newSecret(t).setting(), "weir.access.file="+access, "taskmanager.numberOfTaskSlots=2",
		fmt.Sprint("weir.postgres.port=", port)).leads(2)
	ann, bob := pgConnect(t, port, logins["ann"]), pgConnect(t, port, logins["bob"])
	feed := createFeed(ann)
	addInput(t, feed, "1", "a,1\n")
	ann.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	ann.await("TABLE bag", "a|1")

	const key = "table\x00default_catalog\x00default_database\x00bag"
	ann.expect("CREATE MATERIALIZED TABLE hidden AS SELECT SUM(n) AS n FROM bag; CREATE MATERIALIZED TABLE c AS SELECT COUNT(*) FROM bag", "")
	between, _ := n.Objects(t.Context()) // PutObject fails without them
	ann.expect("ALTER MATERIALIZED TABLE hidden AS SELECT SUM(10 * n) AS n FROM bag; TABLE hidden", "10")
	after, _ := n.Objects(t.Context())
	if err := n.PutObject(t.Context(), web.ObjectChange{Key: key, Old: after[key], Text: between[key]}); err != nil {
		t.Fatal(err)
	}
	awaitNotice(ann, "TABLE bag", "bag is not being refreshed")
	addInput(t, feed, "2", "a,2\n")
	ann.expect("ALTER MATERIALIZED TABLE bag RESUME", "")
	ann.await("SELECT b.n, h.n FROM (SELECT SUM(n) AS n FROM bag) b, hidden h", "3|30")

	bob.expect("DROP MATERIALIZED TABLE c", "!also refreshes a table that you may not use")
	bob.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE own"+eachSecond+"SELECT MAX(n) AS n FROM bag; TABLE own", "2")
	if !strings.Contains(bob.notices, "own cannot join the job of bag") || runningJobs(ann) != 2 {
		t.Errorf("%d jobs run; notices: %s", runningJobs(ann), bob.notices)
	}
	awaitState(ann, "hidden", "RUNNING")

	// The leader restarts the job as its owner.
	ann.expect(finalErrors+"CREATE MATERIALIZED TABLE ratio AS SELECT 1 / (n - 30) AS r FROM hidden; TABLE ratio", "!ivision by zero")
	awaitState(ann, "hidden", "RUNNING")

	// It does not run what somebody else has made of an input with the owner's rights.
	ann.expect("ALTER MATERIALIZED TABLE ratio AS SELECT 60 / (60 - n) AS r FROM hidden", "")
	ann.await("TABLE ratio", "2")
	bob.expect("ALTER TABLE feed SET ('source.monitor-interval' = '300 ms')", "")
	addInput(t, feed, "3", "a,3\n")
	awaitState(ann, "hidden", "FAILED")
}

// A table stores the texts of all views beneath it, which together exceed the limit for one view.
func TestATableOverLongViews(t *testing.T) { bubble.Test(t, testATableOverLongViews) }

func testATableOverLongViews(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 1), "")
	addInput(t, createFeed(s), "1", "a,1\na,2\n")
	other := strings.Repeat("x", 40_000)
	s.expect("CREATE VIEW inner_view AS SELECT g, n FROM feed WHERE g <> '"+other+"';"+
		"CREATE VIEW outer_view AS SELECT g, n FROM inner_view WHERE g <> 'y"+other+"';"+
		"SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM outer_view GROUP BY g", "")
	s.await("TABLE sums", "a|3")
	s.expect("ALTER MATERIALIZED TABLE sums AS SELECT g, MAX(n) AS n FROM outer_view GROUP BY g", "") // the leader rewrites the entry
	s.await("TABLE sums", "a|2")
}

// A multi-way join keeps its state while other tables come and go. A plan that would lose it is refused.
func TestTablesKeepTheirState(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	port := portblock.For(t)
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=2", fmt.Sprint("weir.postgres.port=", port)).leads(2)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,2\n")
	const triples = "SELECT /*+ MULTI_JOIN */ a.g, a.n + b.n + c.n AS n FROM feed a JOIN feed b ON a.g = b.g JOIN feed c ON b.g = c.g"
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE triples"+eachSecond+triples, "")
	s.await("SELECT COUNT(*) FROM triples", "8")
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT COUNT(*) AS c FROM triples; TABLE total", "8")
	s.expect("CREATE MATERIALIZED TABLE large AS SELECT COUNT(*) AS c FROM triples WHERE n > 8; TABLE large", "0")
	s.expect("CREATE MATERIALIZED TABLE above AS SELECT COUNT(*) AS c, MAX(c) AS most FROM large; TABLE above", "1|0")
	s.expect("DROP MATERIALIZED TABLE total", "")
	addInput(t, dir, "2", "a,3\n")
	s.await("SELECT (SELECT COUNT(*) FROM triples), c, most FROM above", "27|1|1")

	s.expect("ALTER MATERIALIZED TABLE triples SUSPEND", "")
	const key = "table\x00default_catalog\x00default_database\x00triples"
	objects, err := n.Objects(t.Context())
	if err == nil {
		binaryJoins := strings.Replace(objects[key], "streaming-plan-version' = '3'", "streaming-plan-version' = '2'", 1)
		err = n.PutObject(t.Context(), web.ObjectChange{Key: key, Old: objects[key], Text: binaryJoins})
	}
	if err != nil {
		t.Fatal(err)
	}
	s.expect("ALTER MATERIALIZED TABLE triples RESUME", "!would lose the state of")
	s.expect("ALTER MATERIALIZED TABLE triples AS "+triples, "")
	s.await("SELECT (SELECT COUNT(*) FROM triples), c, most FROM above", "27|1|1")
}
