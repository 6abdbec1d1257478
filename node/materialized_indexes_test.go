package node

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
)

var indexQueries = flag.Int("indexes.queries", 150, "how many random queries TestIndexesEqualScans compares")

// Two tables have the same rows, and one has indexes.
func TestIndexesEqualScans(t *testing.T) { bubble.Test(t, testIndexesEqualScans) }

func testIndexesEqualScans(t *testing.T) {
	port := startPostgresNode(t, 2)
	s, dialect, random := pgConnect(t, port, ""), pgConnect(t, port, "dbname=postgres"), rand.New(rand.NewPCG(1, 2))
	dir, lines := createFeed(s), 0
	feed := func() {
		var rows strings.Builder
		for range 600 {
			fmt.Fprintf(&rows, "%d,%d\n", random.IntN(500), random.IntN(60)-25)
		}
		lines += 600
		addInput(t, dir, fmt.Sprint(lines), rows.String())
		s.await("SELECT SUM(c) FROM sums", fmt.Sprint(lines))
	}
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE sums"+eachSecond+
		"SELECT CAST(g AS INT) AS id, SUM(n) AS n, COUNT(*) AS c FROM feed GROUP BY CAST(g AS INT)", "")
	s.expect(`CREATE MATERIALIZED TABLE scanned AS SELECT id, NULLIF(n % 4, 3) AS a, NULLIF(n, 5) AS b, REPEAT('é', NULLIF(id % 5, 4)) AS s,
		CAST(n * 0.25 AS DECIMAL(30, 2)) AS d, n / 2e0 AS f, n > 3 AS ok, TIMESTAMPADD(DAY, n, TIMESTAMP '2026-01-01 00:00:00') AS ts,
		CAST(CASE n WHEN 0 THEN '-0' WHEN 2 THEN 'NaN' WHEN 3 THEN 'Infinity' ELSE CAST(n * 0.1 AS STRING) END AS FLOAT) AS r
		FROM sums WHERE n % 7 <> 1; CREATE MATERIALIZED TABLE indexed AS TABLE scanned`, "")
	feed()
	for _, columns := range []string{"b DESC", "a, b DESC NULLS FIRST", "s NULLS LAST, ts, id", "d", "f DESC, s", "ok, a", "ts", "id", "r"} {
		s.expect("CREATE INDEX ON indexed ("+columns+")", "")
	}
	feed()
	compare := func(s *pgSession, rest string) (indexed bool) {
		t.Helper()
		want := s.run("SELECT * FROM scanned " + rest)
		if strings.HasPrefix(want, "!") {
			t.Fatal(rest, want)
		}
		s.expect("SELECT * FROM indexed "+rest, want)
		return strings.Contains(s.run("EXPLAIN SELECT * FROM indexed "+rest), "index=[")
	}
	for rest, indexed := range map[string]bool{
		"WHERE b > CAST(NULL AS INT) ORDER BY id":        false, // tursodatabase/turso 4132
		"ORDER BY -b DESC, id LIMIT 30":                  false, // pingcap/tidb 69480
		"WHERE a = 1 AND b >= 2 ORDER BY id":             true,  // yugabyte/yugabyte-db 4498
		"WHERE a = 1 AND b < 20 ORDER BY id":             true,  // yugabyte/yugabyte-db 15795
		"WHERE b BETWEEN 3 AND 9 ORDER BY id":            true,  // dolthub/doltlite 1146
		"ORDER BY b DESC NULLS FIRST, id LIMIT 30":       true,  // dolthub/doltlite 2107
		"ORDER BY s, id LIMIT 20 OFFSET 70":              true,  // orientechnologies/orientdb 10807
		"ORDER BY id DESC LIMIT 10":                      true,
		"WHERE id % 50 = 0 ORDER BY ts DESC, id LIMIT 3": true,
		"WHERE b IS NULL ORDER BY id":                    true,
		"WHERE a IS NULL AND b > 3 ORDER BY id":          true,
		"WHERE s IS NULL ORDER BY ts, id LIMIT 5":        true,
		"WHERE f > 2.5 ORDER BY id":                      true,
		"WHERE f BETWEEN -3 AND 0 ORDER BY id":           true,
		"WHERE r >= 0.7 ORDER BY id":                     true,
		"WHERE r = 0 ORDER BY id":                        true,
		"ORDER BY r DESC, id LIMIT 30":                   true,
		"WHERE d > 2.5 ORDER BY id":                      true,
		"WHERE s IN ('', 'éé') ORDER BY id":              true,
		"WHERE ts >= '2026-01-20' ORDER BY id":           true,
	} {
		if flink, postgres := compare(s, rest), compare(dialect, rest); flink != indexed || postgres != indexed {
			t.Errorf("%s: an index is used: %v in Flink's dialect, %v in PostgreSQL's", rest, flink, postgres)
		}
	}

	for _, join := range []string{
		"x JOIN sums y ON x.b = y.n WHERE y.id IN (1, 2, 3, 4)", "x JOIN sums y ON x.a = y.c WHERE y.id = 7 AND x.id % 2 = 0",
		"x RIGHT JOIN (VALUES (1, 9), (2, 6), (0, 1000)) y (id, n) ON x.a = y.id AND x.b = y.n", "x JOIN sums y ON x.b = y.n WHERE y.id = -1",
		"x JOIN scanned y ON x.d = y.d WHERE y.b > 50",
	} {
		join += " ORDER BY x.id, y.id"
		if flink, postgres := compare(s, join), compare(dialect, join); !flink || !postgres {
			t.Errorf("%s: an index is used: %v in Flink's dialect, %v in PostgreSQL's", join, flink, postgres)
		}
	}
	s.expect("SELECT b AS id FROM indexed WHERE b > 50 ORDER BY id", s.run("SELECT b AS id FROM scanned WHERE b > 50 ORDER BY id"))
	var got, want int
	const page = " WHERE a = $1 AND b < $2 AND ts > $3 ORDER BY b DESC, id LIMIT 1"
	for table, id := range map[string]*int{"indexed": &got, "scanned": &want} {
		if err := dialect.QueryRow(t.Context(), "SELECT id FROM "+table+page, 1, 20, time.Unix(0, 1000)).Scan(id); err != nil {
			t.Error(err)
		}
	}
	if got != want {
		t.Errorf("with parameters, the index gives %d and the scan %d", got, want)
	}

	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	condition := func() string {
		op, number := pick(" = ", " = ", " < ", " <= ", " > ", " >= ", " <> "), pick("-1", "0", "1", "2", "9", "1.5", "0.125", "5000000000")
		return pick(pick("a", "b", "d", "f", "id")+op+number, pick("a", "b", "f", "r")+op+number, "s"+op+pick("''", "'é'", "'éé'", "'z'"),
			pick("a", "s")+" IS NULL",
			"ts"+op+"TIMESTAMP '2026-01-03 00:00:00'", pick("ok", "ok = FALSE", "a IN (0, 2, 0)", "b IS NULL", "(a = 1 OR b = 2)", "id % 9 = 0"))
	}
	used := 0
	for i := range *indexQueries {
		rest := pick("", "WHERE "+condition(), "WHERE "+condition()+" AND "+condition()) + " ORDER BY "
		for _, column := range strings.Fields(pick("b", "a b", "s ts", "d", "f s", "ts", "a", "ok a", "a -b", "")) {
			rest += column + pick("", " DESC") + pick("", "", " NULLS FIRST", " NULLS LAST") + ", "
		}
		if compare([]*pgSession{s, dialect}[i%2], rest+pick("id", "id DESC")+pick("", " LIMIT 1", " LIMIT 12", " LIMIT 5 OFFSET 90")) {
			used++
		}
	}
	if used < *indexQueries/2 {
		t.Errorf("%d of %d queries have used an index", used, *indexQueries)
	}
}

func TestIndexStatements(t *testing.T) { bubble.Test(t, testIndexStatements) }

func testIndexStatements(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 3), "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\na,1\nb,5\nc,3\n")
	const sums = " MATERIALIZED TABLE sums AS SELECT g, %s FROM bag GROUP BY g"
	s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE bag"+eachSecond+"SELECT *, ARRAY[n] AS list FROM feed", "")
	s.expect("CREATE"+fmt.Sprintf(sums, "SUM(n) AS n")+"; CREATE INDEX ON bag (n); CREATE INDEX top ON sums USING btree (n DESC)", "")
	s.await("SELECT g FROM bag ORDER BY n LIMIT 3", "a a c")
	// fetches checks that the leader has the index: its scan would send all rows.
	fetches := func(query, want string) {
		t.Helper()
		s.await(query, want)
		plan := s.run("EXPLAIN ANALYZE " + query)
		if _, scan, _ := strings.Cut(plan, "index=["); !strings.Contains(scan, " rows=[1] ") {
			t.Errorf("%s: %s", query, plan)
		}
	}
	const largest = "SELECT g FROM sums ORDER BY n DESC LIMIT 1"
	fetches(largest, "b")
	s.expect("SHOW INDEXES", "bag_n_idx|bag|n|READY top|sums|n DESC|READY")
	s.expect("SELECT indexdef FROM pg_indexes WHERE indexname = 'top'", "CREATE INDEX top ON sums USING btree (n DESC)")
	s.expect("CREATE INDEX top ON bag (g)", "!index top already exists")
	s.expect("CREATE INDEX ON bag (m)", "!needs the column m, and the table has g, n, list")
	s.expect("CREATE INDEX ON bag (list)", "!whose type is ARRAY")
	s.expect("CREATE INDEX ON bag (n, n)", "!twice")
	s.expect("ALTER"+fmt.Sprintf(sums, "SUM(n) AS other"), "!DROP INDEX it first")
	s.expect("ALTER"+fmt.Sprintf(sums, "COUNT(*) AS c, -SUM(n) AS n"), "")
	fetches(largest, "a")

	// An index that comes back has the rows that it missed.
	s.expect("DROP INDEX top; SHOW INDEXES FROM sums", "")
	addInput(t, dir, "2", "d,-9\n")
	s.await(largest, "d")
	s.expect("ALTER MATERIALIZED TABLE bag SUSPEND; CREATE INDEX top ON sums (n DESC); "+largest, "d")
	s.expect("SHOW INDEXES FROM sums", "top|sums|n DESC|INCOMPLETE")
	s.expect("ALTER MATERIALIZED TABLE bag RESUME; ALTER MATERIALIZED TABLE bag REFRESH", "")
	fetches(largest, "d")

	const fixed = " AS SELECT n, COUNT(*) AS c FROM (VALUES (1), (2), (2), (3)) v (n) GROUP BY n"
	s.expect("CREATE MATERIALIZED TABLE ended"+fixed+"; CREATE MATERIALIZED TABLE hourly REFRESH_MODE = FULL"+fixed, "")
	awaitState(s, "ended", "FINISHED")
	s.expect("CREATE INDEX ON ended (c); CREATE INDEX ON hourly (c); ALTER MATERIALIZED TABLE hourly REFRESH", "")
	fetches("SELECT * FROM ended ORDER BY c DESC LIMIT 1", "2|2")
	fetches("SELECT * FROM hourly ORDER BY c DESC LIMIT 1", "2|2")
	s.expect("DROP INDEX ended_c_idx; SELECT SUM(c) FROM ended", "4")
}

// A range is read as a lookup, as a large read, or by a scan, depending on its size. So are the changes of a subscriber.
func TestLargeRangesAndChanges(t *testing.T) { bubble.Test(t, testLargeRangesAndChanges) }

func testLargeRangesAndChanges(t *testing.T) {
	port := startPostgresNode(t, 2)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE wide (PRIMARY KEY (n) NOT ENFORCED)"+eachSecond+
		"SELECT n, -n AS m, REPEAT(g, IF(n < 1000, 2000, 1)) AS g FROM feed; CREATE INDEX ON wide (m)", "")
	changes := subscribe(t, port, "wide")
	changes.gets("RESET")
	var rows strings.Builder
	for n := range 5000 {
		fmt.Fprintf(&rows, "x,%d\n", n)
	}
	addInput(t, dir, "1", rows.String())
	s.await("SELECT COUNT(*) FROM wide", "5000")
	for _, n := range []int{10, 900, 4000} {
		s.expect(fmt.Sprint("SELECT COUNT(g), MAX(n) FROM wide WHERE m > ", -n), fmt.Sprint(n, "|", n-1))
		s.expect(fmt.Sprint("SELECT n FROM wide WHERE m < ", n-5000+1, " ORDER BY n LIMIT 1"), fmt.Sprint(5000-n))
	}
	s.expect("SELECT COUNT(g), MAX(n) FROM (SELECT * FROM wide ORDER BY m DESC LIMIT 900)", "900|899")
	s.expect("SELECT COUNT(g), MAX(n) FROM wide WHERE n BETWEEN 0 AND 1999", "2000|1999")
	all := subscribe(t, port, "wide AFTER '"+changes.position+"' WITH (SNAPSHOT = FALSE)").run("FETCH ALL FROM c")
	if n := strings.Count(all, "+I|"); n != 5000 {
		t.Errorf("the subscriber gets %d rows: %.200s", n, all)
	}
}

// The table is too large for one step of a build, and has no input that would cause a checkpoint.
func TestIndexOfALargeIdleTable(t *testing.T) { bubble.Test(t, testIndexOfALargeIdleTable) }

func testIndexOfALargeIdleTable(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 1), "")
	var rows strings.Builder
	for n := range 70000 {
		fmt.Fprintf(&rows, "%d,%d\n", n, -n)
	}
	addInput(t, createFeed(s), "1", rows.String())
	s.expect("CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	s.await("SELECT COUNT(*) FROM sums", "70000")
	s.expect("CREATE INDEX ON sums (n); SHOW INDEXES; SELECT g FROM sums ORDER BY n LIMIT 2", "sums_n_idx|sums|n|READY 69999 69998")
}
