package node

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// A calendar grows, and a periodic condition flips, when the minute changes. That also holds if it changes while the job is down.
func TestAJoinWithTheClock(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs for minutes of virtual time")
	}
	bubble.Test(t, testAJoinWithTheClock)
}

func testAJoinWithTheClock(t *testing.T) {
	start := time.Now().UTC().Truncate(time.Hour).Add(time.Hour)
	wait.Elapse(time.Until(start.Add(40 * time.Second))) // the test begins shortly before a known minute
	s := pgConnect(t, startPostgresNode(t, 4), "dbname=postgres")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,0\nb,1\n")
	s.expect(`SET 'parallelism.default' = '2'; CREATE MATERIALIZED VIEW turns AS SELECT g, sum(n) AS n FROM feed GROUP BY g;
		CREATE MATERIALIZED VIEW on_duty AS SELECT g FROM turns WHERE extract(minute FROM now()) % 2 = n`, "")
	if !strings.Contains(s.notices, "joined with the clock") {
		t.Errorf("the cost is not reported: %s", s.notices)
	}
	s.expect(fmt.Sprintf(`CREATE MATERIALIZED VIEW calendar AS SELECT to_char(m, 'MI') AS m, count(g) AS n
		FROM generate_series('%s'::timestamptz, date_trunc('minute', now()), '1 minute') m LEFT JOIN turns ON n = extract(minute FROM m)
		GROUP BY 1`, start.Format(time.RFC3339)), "")
	const all = "SELECT g FROM on_duty ORDER BY g; SELECT * FROM calendar ORDER BY m"
	s.await(all, "a 00|1") // the feed has no snapshot, so its first checkpoint may precede its first file
	s.await(all, "b 00|1 01|1")
	if late := time.Since(start.Add(time.Minute)); late < 0 || late > 3*time.Second {
		t.Errorf("the rows have changed %v after the minute", late)
	}
	addInput(t, dir, "2", "b,-1\nc,1\n")
	s.await(all, "c 00|2 01|1")
	s.expect("ALTER MATERIALIZED TABLE turns SUSPEND", "")
	wait.Elapse(time.Until(start.Add(2 * time.Minute))) // a minute begins while the job is stopped
	s.expect("ALTER MATERIALIZED TABLE turns RESUME", "")
	s.await(all, "a b 00|2 01|1 02|0")
	s.expect("ALTER MATERIALIZED TABLE on_duty SUSPEND; ALTER MATERIALIZED TABLE on_duty RESUME", "")
	addInput(t, dir, "3", "a,2\n")
	s.await(all, "b 00|1 01|1 02|1")
}

// Rows gain and lose their partners when the minute changes.
func TestAnOuterJoinOnTheClock(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs for minutes of virtual time")
	}
	bubble.Test(t, func(t *testing.T) {
		start := time.Now().UTC().Truncate(time.Hour).Add(time.Hour)
		wait.Elapse(time.Until(start.Add(40 * time.Second))) // the test begins shortly before a known minute
		s := pgConnect(t, startPostgresNode(t, 4), "dbname=postgres")
		dir := createFeed(s)
		addInput(t, dir, "1", "a,0\nb,1\n")
		s.expect(`CREATE MATERIALIZED VIEW turns AS SELECT g, sum(n) AS n FROM feed GROUP BY g;
			CREATE MATERIALIZED VIEW later AS SELECT k, count(g) AS n
			FROM turns RIGHT JOIN (VALUES (0), (1)) v (k) ON n + k > extract(minute FROM now()) GROUP BY k;
			CREATE MATERIALIZED VIEW pairs AS SELECT concat(t.g, '-', u.g) AS p
			FROM turns t FULL JOIN turns u ON t.g = u.g AND (t.n + u.n) / 2 = extract(minute FROM now())`, "")
		const all = "SELECT * FROM later ORDER BY k; SELECT p FROM pairs ORDER BY p"
		s.await(all, "0|1 1|2 -b a-a b-")
		s.await(all, "0|0 1|1 -a a- b-b")
		addInput(t, dir, "2", "a,1\nb,1\n")
		s.await(all, "0|1 1|2 -b a-a b-")
	})
}

// Columns that are computed from the clock advance without a change of their rows. A stamp does not.
func TestColumnsFollowTheClock(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs for minutes of virtual time")
	}
	bubble.Test(t, func(t *testing.T) {
		start := time.Now().UTC().Truncate(time.Hour).Add(time.Hour)
		wait.Elapse(time.Until(start.Add(40 * time.Second))) // the test begins shortly before a known minute
		s := pgConnect(t, startPostgresNode(t, 4), "dbname=postgres")
		dir := createFeed(s)
		addInput(t, dir, "1", "a,30\nb,50\n")
		s.expect(fmt.Sprintf(`SET 'parallelism.default' = '2'; CREATE MATERIALIZED VIEW due AS
				SELECT g, '%s'::timestamptz + sum(n) * interval '1 s' AS ts FROM feed GROUP BY g;
			CREATE MATERIALIZED VIEW minutes AS SELECT g, extract(minute FROM now())::int AS m FROM due;
			CREATE MATERIALIZED VIEW late AS SELECT ts < now() AS late, count(*) AS n FROM due GROUP BY 1;
			CREATE MATERIALIZED VIEW ages AS WITH p AS (SELECT now() AS t) SELECT sum(floor(extract(epoch FROM t - ts) / 20))::int FROM due, p;
			CREATE MATERIALIZED VIEW stamped AS SELECT g, now() AS t FROM due;
			CREATE MATERIALIZED VIEW fixed AS SELECT 4 + count(*) FROM generate_series(0, extract(minute FROM now())::int);
			CREATE MATERIALIZED VIEW recent AS SELECT count(*) AS n, to_char(max(m), 'MI') AS m
				FROM due, generate_series(now(), now() - interval '2 min', '-1 min') m WHERE g = 'b';
			SET 'table.exec.join-clock' = 'false';
			CREATE MATERIALIZED VIEW frozen AS SELECT g, extract(minute FROM now())::int AS m FROM due`, start.Format(time.RFC3339)), "")
		const all = "SELECT * FROM minutes ORDER BY g; SELECT * FROM late ORDER BY 1; SELECT * FROM ages; SELECT * FROM fixed"
		s.await(all, "a|0 b|0 f|1 t|1 -1 5") // a is late already, although its time is after the start of the minute
		s.await(all, "a|1 b|1 t|2 1 6")
		s.await("TABLE recent", "3|01")
		s.expect("SELECT max(m) FROM frozen; SELECT max(extract(minute FROM t))::int FROM stamped", "0 0")
		addInput(t, dir, "2", "a,60\n")
		s.await(all, "a|1 b|1 f|1 t|1 -2 6")
		s.expect("ALTER MATERIALIZED TABLE due SUSPEND", "")
		wait.Elapse(time.Until(start.Add(2 * time.Minute))) // a minute begins while the job is stopped
		s.expect("ALTER MATERIALIZED TABLE due RESUME", "")
		s.await(all, "a|2 b|2 t|2 4 7")
	})
}
