package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// An aggregation without GROUP BY has its row before the first input, and again after the last one is retracted.
func TestMaterializedAggregateOfNoRows(t *testing.T) {
	s, dir := pgConnect(t, startPostgresNode(t, 8), ""), t.TempDir()
	s.expect(`CREATE TABLE feed (k INT, v INT) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv',
		'source.monitor-interval' = '50 ms'); SET 'parallelism.default' = '2';
		CREATE VIEW alarms AS SELECT k, SUM(v) AS v FROM feed GROUP BY k HAVING SUM(v) > 100`, "")
	create := func(name, query string) {
		s.notices = ""
		s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE %s FRESHNESS = INTERVAL '1' SECOND AS %s", name, query), "")
	}
	create("counted", "SELECT COUNT(*) + 1 AS n, MAX(v) AS most, SUM(v) / COUNT(*) AS mean FROM alarms")
	create("crossed", "SELECT * FROM (SELECT COUNT(*) AS n FROM alarms) a, (SELECT COUNT(DISTINCT k) AS ks FROM feed) b")
	create("divided", "SELECT 100 / COUNT(*) AS part FROM alarms")
	if !strings.Contains(s.notices, "divide by NULLIF") {
		t.Errorf("the missing row of a division by zero is not reported: %s", s.notices)
	}
	const all = "SELECT * FROM counted; SELECT * FROM crossed; SELECT * FROM divided"
	s.await(all, "1|| 0|0")
	addInput(t, dir, "raised", "1,200\n2,5\n")
	s.await(all, "2|200|200 1|2 100")
	addInput(t, dir, "cleared", "1,-200\n")
	s.await(all, "1|| 0|2")
	s.expect("ALTER MATERIALIZED TABLE counted SUSPEND; ALTER MATERIALIZED TABLE counted RESUME", "")
	addInput(t, dir, "again", "2,300\n")
	s.await(all, "2|305|305 1|2 100")
}

// Extreme floats leave no trace when they are retracted, also after a restore.
func TestMaintainedFloats(t *testing.T) { bubble.Test(t, testMaintainedFloats) }

func testMaintainedFloats(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 4), "")
	dir := createFeed(s)
	const query = eachSecond + `SELECT SUM(v) AS total, AVG(DISTINCT v) AS mean, VAR_POP(v) AS spread
		FROM (SELECT CAST(g AS DOUBLE) AS v FROM feed GROUP BY g HAVING SUM(n) > 0)`
	s.expect("CREATE MATERIALIZED TABLE precise"+query, "")
	s.expect("SET 'table.exec.rounded-float-sums' = 'false'; CREATE MATERIALIZED TABLE asked"+query, "")
	s.expect("SET 'table.exec.rounded-float-sums' = 'true'; CREATE MATERIALIZED TABLE rounded"+query, "")
	const all = "TABLE precise; TABLE asked; TABLE rounded"
	addInput(t, dir, "1", "1.5,1\n1e18,1\nNaN,1\n2.25,1\n")
	s.await(all, "NaN|NaN|NaN NaN|NaN|NaN NaN|NaN|NaN")
	s.expect("ALTER MATERIALIZED TABLE precise SUSPEND; ALTER MATERIALIZED TABLE precise RESUME", "")
	addInput(t, dir, "2", "1e18,-1\nNaN,-1\n")
	s.await(all, "3.75|1.875|0.140625 3.75|1.875|0.140625 NaN|NaN|NaN")
}

// Rows enter and leave tables as time passes, also while their job is down. The tables above them follow.
func TestMaintainedClockFilters(t *testing.T) { bubble.Test(t, testMaintainedClockFilters) }

func testMaintainedClockFilters(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 4), "")
	dir, start := createFeed(s), time.Now().Unix()
	addInput(t, dir, "1", fmt.Sprintf("old,%d\na,%d\na,%[2]d\nb,%d\nlater,%d\n", start-60, start-6, start, start+20))
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE newest"+eachSecond+
		"SELECT g, TO_TIMESTAMP_LTZ(MAX(n), 0) AS ts, COUNT(*) AS n, RAND() AS r FROM feed GROUP BY g", "")
	s.expect("CREATE MATERIALIZED TABLE recent AS SELECT g, n FROM newest WHERE ts BETWEEN NOW() - INTERVAL '16' SECOND AND NOW()", "")
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(a.n) AS n FROM recent a JOIN newest b ON a.g = b.g JOIN newest c ON b.g = c.g", "")
	const all = "SELECT g FROM recent ORDER BY g; TABLE total"
	s.await(all, "a b 3")
	s.expect("EXPLAIN SELECT n FROM recent WHERE g = 'a'", "~lookup")
	addInput(t, dir, "2", fmt.Sprintf("b,%d\n", start))
	s.await(all, "a b 4")
	s.await(all, "b 2")
	if passed := time.Now().Unix() - start; passed < 10 || passed > 13 {
		t.Errorf("a has left after %d s", passed)
	}
	s.expect("ALTER MATERIALIZED TABLE newest SUSPEND", "")
	wait.Elapse(10 * time.Second) // b's time ends, and that of later begins
	s.expect("ALTER MATERIALIZED TABLE newest RESUME", "")
	s.await(all, "later 1")
	s.expect("ALTER MATERIALIZED TABLE recent AS SELECT g, n FROM newest WHERE ts + INTERVAL '20' SECOND < NOW() AND g <> 'b'", "")
	s.await(all, "a old 3")

	s.expect("CREATE MATERIALIZED TABLE counted"+eachSecond+"SELECT COUNT(*) AS n FROM feed WHERE UNIX_TIMESTAMP() - n < 8", "")
	s.await("TABLE counted", "1")
	s.await("TABLE counted", "0")
}

// A condition is refused if the table could not follow it as time passes.
func TestMaterializedTablesAndTheClock(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 4), "")
	s.expect(`CREATE TABLE events (k INT, ts TIMESTAMP_LTZ(3), seen AS NOW()) WITH ('connector' = 'datagen', 'rows-per-second' = '1');
		CREATE VIEW aged AS SELECT k, TIMESTAMPDIFF(SECOND, ts, CURRENT_TIMESTAMP) AS age FROM events`, "")
	for query, function := range map[string]string{
		"SELECT k FROM events WHERE k < HOUR(NOW())":                                                    "NOW",
		"SELECT k FROM events WHERE CAST(ts AS DATE) <> CURRENT_DATE":                                   "CURRENT_DATE",
		"SELECT k FROM events JOIN (VALUES (1)) v (n) ON k = n WHERE n > UNIX_TIMESTAMP()":              "UNIX_TIMESTAMP",
		"SELECT k FROM aged WHERE age < 60":                                                             "CURRENT_TIMESTAMP",
		"SELECT k FROM aged GROUP BY k HAVING MIN(age) < 60":                                            "CURRENT_TIMESTAMP",
		"SELECT a.k FROM events a LEFT JOIN aged b ON a.k = b.age":                                      "CURRENT_TIMESTAMP",
		"SELECT k FROM aged WHERE age < UNIX_TIMESTAMP()":                                               "CURRENT_TIMESTAMP",
		"SELECT a.k FROM events a JOIN events b ON a.k = b.k AND a.ts > NOW() - INTERVAL '1' DAY * b.k": "NOW",
	} {
		s.expect("CREATE MATERIALIZED TABLE recent AS "+query, "!cannot filter or join by "+function)
	}
	s.expect("CREATE MATERIALIZED TABLE recent AS SELECT k FROM events WHERE ts > PROCTIME() - INTERVAL '8' SECOND AND seen > ts", "")
	s.expect("ALTER MATERIALIZED TABLE recent AS SELECT k FROM aged WHERE age < 60", "!cannot filter")
	const changing = " FROM (SELECT k, MAX(ts) AS ts FROM events GROUP BY k)"
	s.expect("CREATE MATERIALIZED TABLE stamped AS SELECT MAX(NOW()) AS changed, SUM(k + 1) AS n"+changing, "")
	s.expect("CREATE MATERIALIZED TABLE ages AS SELECT k, MIN(age) AS age FROM aged GROUP BY k HAVING COUNT(*) > 1", "")
	if !strings.Contains(s.notices, "CURRENT_TIMESTAMP is evaluated when a row changes") {
		t.Errorf("a column that depends on the clock is not reported: %s", s.notices)
	}
}
