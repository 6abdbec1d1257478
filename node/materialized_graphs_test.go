package node

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// graphShapes are queries over two tables with the columns k and v. They have these columns too.
var graphShapes = []string{
	"SELECT k, SUM(v) AS v FROM %[1]s GROUP BY k",
	"SELECT k, COUNT(*) + 1 AS v FROM %[1]s GROUP BY k",
	"SELECT MOD(k, 3) AS k, MAX(v) AS v FROM %[1]s GROUP BY MOD(k, 3)",
	"SELECT k, COUNT(DISTINCT v) AS v FROM %[1]s GROUP BY k HAVING COUNT(*) > 1",
	"SELECT k, v FROM %[1]s WHERE MOD(v, 2) = 0",
	"SELECT k, v FROM %[1]s UNION ALL SELECT k, v FROM %[2]s",
	"SELECT x.k, MIN(x.v + y.v) AS v FROM %[1]s x JOIN %[2]s y ON x.k = y.k GROUP BY x.k",
	"SELECT x.k, COUNT(y.v) AS v FROM %[1]s x LEFT JOIN %[2]s y ON x.v = y.k GROUP BY x.k",
	"SELECT k, v FROM %[1]s WHERE k IN (SELECT v FROM %[2]s)",
	"SELECT COUNT(*) AS k, SUM(v) AS v FROM %[1]s",
}

// tableGraph is a set of materialized tables t0, t1 and so on, over the tables a and b of a PostgreSQL. That numbers its
// transactions in the table tick, and keeps the rows after each of them. Each also adds 1 to a row of the table large.
type tableGraph struct {
	bank
	mu       sync.Mutex // guards versions
	versions [][]string // the queries of the tables, after each statement
}

func openGraph(t *testing.T) *tableGraph {
	g := &tableGraph{bank: bank{servertest.Postgres(t), t}, versions: [][]string{nil}}
	g.exec(`CREATE TABLE a (id int PRIMARY KEY, k bigint, v bigint); CREATE TABLE b (LIKE a INCLUDING ALL);
		CREATE TABLE tick (LIKE a INCLUDING ALL); INSERT INTO tick VALUES (0, 0, 0);
		CREATE TABLE large (LIKE a INCLUDING ALL); INSERT INTO large SELECT i, 0, 0 FROM generate_series(1, 3000) i;
		CREATE TABLE history (tick bigint, name text, k bigint, v bigint); CREATE INDEX ON history (tick)`)
	return g
}

// transact commits random changes of both tables.
func (g *tableGraph) transact(ctx context.Context, random *rand.Rand) error {
	script := fmt.Sprintf("BEGIN; UPDATE tick SET v = v + 1; UPDATE large SET v = v + 1 WHERE id = %d;", 1+random.IntN(3000))
	for range 1 + random.IntN(6) {
		table, id, k, v := "ab"[random.IntN(2)], random.IntN(30), random.IntN(8), random.IntN(10)
		script += fmt.Sprintf([]string{
			"INSERT INTO %c VALUES (%d, %d, NULLIF(%d, 9)) ON CONFLICT (id) DO UPDATE SET k = excluded.k, v = excluded.v;",
			"INSERT INTO %c VALUES (%d, NULLIF(%d, 7), %d) ON CONFLICT DO NOTHING;",
			"UPDATE %c SET v = %[4]d WHERE id > %[2]d AND k = %[3]d;",
			"DELETE FROM %c WHERE id = %d OR k = %d AND v = %d;",
		}[random.IntN(4)], table, id, k, v)
	}
	_, err := g.DB.ExecContext(ctx, script+`INSERT INTO history SELECT tick.v, name, x.k, x.v FROM tick,
		(SELECT 'a' AS name, * FROM a UNION ALL SELECT 'b', * FROM b) x; COMMIT; SELECT pg_sleep(0.05)`)
	return err
}

// change notes a random query for a new or an existing table, and returns the statement for it.
func (g *tableGraph) change(random *rand.Rand, add bool) string {
	g.mu.Lock()
	defer g.mu.Unlock()
	queries := slices.Clone(g.versions[len(g.versions)-1])
	i := len(queries)
	if add {
		queries = append(queries, "")
	} else {
		i = random.IntN(i)
	}
	inputs := []string{"a", "b"}
	for k := range i {
		inputs = append(inputs, fmt.Sprint("t", k), fmt.Sprint("t", k))
	}
	previous := queries[i]
	shape := graphShapes[random.IntN(len(graphShapes))]
	queries[i] = strings.NewReplacer("%[1]s", inputs[random.IntN(len(inputs))], "%[2]s", inputs[random.IntN(len(inputs))]).Replace(shape)
	if strings.Contains(previous, "GROUP BY") && random.IntN(3) > 0 { // a change that may keep the state
		queries[i] = strings.Replace(previous, " AS v", " - 1 AS v", 1)
	}
	g.versions = append(g.versions, queries)
	return fmt.Sprintf("CREATE OR ALTER MATERIALIZED TABLE t%d (k BIGINT, v BIGINT)%s%s", i, eachSecond, queries[i])
}

// allRows selects the rows of the first n tables.
func allRows(n int) string {
	query := "SELECT -1 AS t, k, v FROM clock"
	for i := range n {
		query += fmt.Sprintf(" UNION ALL SELECT %d, COALESCE(k, -1), COALESCE(v, -1) FROM t%[1]d", i)
	}
	return query
}

// answer is PostgreSQL's for allRows(n) after a transaction.
func (g *tableGraph) answer(queries []string, n, tick int) string {
	with := fmt.Sprintf(`WITH a AS (SELECT k, v FROM history WHERE tick = %d AND name = 'a'),
		b AS (SELECT k, v FROM history WHERE tick = %[1]d AND name = 'b'), clock AS (SELECT 0 AS k, %[1]d AS v)`, tick)
	for i, query := range queries {
		with += fmt.Sprintf(", t%d AS (%s)", i, query)
	}
	return g.ask(with + " SELECT string_agg(t || '|' || k || '|' || v || E'\\n', '' ORDER BY t, k, v) FROM (" + allRows(n) + ") x")
}

// graphReader checks that each answer is PostgreSQL's at one commit, and no older in its data or its queries than the previous one.
type graphReader struct {
	*tableGraph
	tick, version, checked, failed int
}

// read reads the first n tables, and reports whether it got an answer.
func (r *graphReader) read(url string, n int) bool {
	got, err := pgQuery(r.t, url, "SELECT t, CAST(k AS STRING) || '|' || CAST(v AS STRING) FROM ("+allRows(n)+") x ORDER BY t, k, v")
	if err != nil {
		r.failed++
		r.t.Log(err)
		return false
	}
	var tick int
	if _, err := fmt.Sscanf(got, "-1|0|%d\n", &tick); err != nil || tick < r.tick {
		r.t.Errorf("after transaction %d, a read is %q", r.tick, got)
	}
	r.mu.Lock()
	versions := r.versions
	r.mu.Unlock()
	i := slices.IndexFunc(versions[r.version:], func(queries []string) bool { return len(queries) >= n && r.answer(queries, n, tick) == got })
	if i < 0 {
		r.t.Errorf("a read is %q, which none of these queries gives: %q", got, versions[r.version:])
	}
	r.tick, r.version, r.checked = tick, r.version+max(i, 0), r.checked+1
	return true
}

// TestRandomGraphs is part of make test-tables. Each round adds or changes a table, adds one that fails, and kills a node
// during the backfill of a third.
func TestRandomGraphs(t *testing.T) {
	skipUnlessTables(t)
	const first = 4 // tables, which a reader checks all the time
	g, random := openGraph(t), rand.New(rand.NewPCG(*transferSeed, 2))
	nodes, urls, addresses := startTableCluster(t)
	run := func(script string) {
		t.Log(script)
		wait.For(t, script, func() error {
			_, err := pgQuery(t, urls[0], "SET 'parallelism.default' = '2';"+script)
			return err
		})
	}
	for _, table := range []string{"a", "b", "tick", "large"} {
		run(strings.Replace(g.source(table), "branch INT, cents BIGINT, transfers BIGINT", "k BIGINT, v BIGINT", 1))
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer func() { cancel(); running.Wait() }()
	running.Go(func() {
		for random := rand.New(rand.NewPCG(*transferSeed, 3)); ctx.Err() == nil; {
			if err := g.transact(t.Context(), random); err != nil {
				t.Error(err)
				return
			}
		}
	})
	run("CREATE OR ALTER MATERIALIZED TABLE clock" + eachSecond + "SELECT k, v FROM tick")
	run("CREATE OR ALTER MATERIALIZED TABLE copies AS SELECT MOD(id, 1000) AS k, v FROM large") // it has no key
	tables := 0
	for ; tables < first; tables++ {
		run(g.change(random, true))
	}
	running.Go(func() {
		r := &graphReader{tableGraph: g}
		for i := 0; ctx.Err() == nil && !t.Failed(); i++ {
			r.read(urls[i%len(urls)], first)
			wait.Elapse(200 * time.Millisecond) // a node that is down refuses at once
		}
		t.Logf("%d reads were checked beside the statements; %d failed", r.checked, r.failed)
	})
	r, c := &graphReader{tableGraph: g}, newClient(t, addresses...)
	readOwnWrites := func() {
		var tick int
		_, _ = fmt.Sscan(g.ask("SELECT v FROM tick"), &tick) // it is a number
		run("WAIT FOR LSN '" + g.ask("SELECT pg_current_wal_lsn()") + "' ON clock")
		r.tick = max(r.tick, tick)
		wait.Until(t, "a read succeeds", func() bool { return r.read(urls[0], tables) })
	}
	for round := 0; round < *transferKills && !t.Failed(); round++ {
		run(g.change(random, round%3 == 2))
		if round%3 == 2 {
			tables++
		}
		readOwnWrites()
		run(fmt.Sprintf("CREATE OR ALTER MATERIALIZED TABLE bad%d AS SELECT 1 / GREATEST(%d - v, 0) AS v FROM clock", round, r.tick+60))
		readOwnWrites()
		input := []string{"large", "copies"}[round/2%2]
		run("CREATE OR ALTER MATERIALIZED TABLE slow AS SELECT COUNT(*) AS n, SUM(delayed(v, 4)) AS v FROM " + input)
		readOwnWrites()
		victim := nodes[random.IntN(len(nodes))]
		if round%2 == 0 {
			victim = leaderAmong(t, nodes, c.Members)
		}
		victim.kill()
		victim.again(t)
		readOwnWrites()
		wait.For(t, "the backfill is complete", func() error {
			got, err := pgQuery(t, urls[0], "SELECT s.n, s.v - c.v FROM slow s, clock c")
			if err == nil && got != "3000|0\n" {
				t.Errorf("the first read after a backfill is %q", got)
			}
			return err
		})
		run("DROP MATERIALIZED TABLE IF EXISTS slow")
	}
	var port int
	_, _ = fmt.Sscanf(urls[0], "postgres://weir@127.0.0.1:%d", &port) // weirURL has made it
	awaitState(pgConnect(t, port, ""), "bad0", "FAILED")
	readOwnWrites()
	t.Logf("%d reads of own writes were checked; %d failed", r.checked, r.failed)
}
