package plan_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

func (c tables) skipping(t *testing.T, insert string, skip bool) *plan.Job {
	t.Helper()
	all, err := parser.Parse(insert)
	job := plan.NewJob(c, plan.Settings{SkipErrors: skip})
	if err == nil {
		err = job.Insert(all[0].Statement.(*ast.Insert))
	}
	if err != nil {
		t.Fatal(err)
	}
	return job
}

// randomChanges returns changes of rows (id, v), and the rows that are left with a v other than 0.
func randomChanges(rng *rand.Rand, kind plan.Changelog) (changes, good string) {
	const keys = 12
	var all, left []string
	rows := map[int]int{}
	for range 80 {
		id, v := rng.IntN(keys), rng.IntN(3)
		old, had := rows[id]
		rows[id] = v
		switch {
		case !had:
			all = append(all, fmt.Sprint("+ ", id, v))
		case rng.IntN(4) == 0:
			all = append(all, fmt.Sprint("x ", id, old))
			delete(rows, id)
		case kind == plan.Retracts:
			all = append(all, fmt.Sprint("< ", id, old), fmt.Sprint("> ", id, v))
		default:
			all = append(all, fmt.Sprint([]string{"+ ", "> "}[rng.IntN(2)], id, v))
		}
	}
	for id := range keys {
		if rows[id] != 0 {
			left = append(left, fmt.Sprint("+ ", id, rows[id]))
		}
	}
	return strings.Join(all, ","), strings.Join(left, ",")
}

// Skipping gives the result that the query has for the final table without its bad rows, whichever way changes take.
func TestSkippedChangesStayConsistent(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, query := range []string{
		"SELECT id, 6 / v FROM a",
		"SELECT id, v FROM a WHERE 6 / v > 1",
		"SELECT id, q FROM a",
		"SELECT id, v FROM a WHERE q > 1",
		"SELECT id % 3, SUM(6 / v) FROM a GROUP BY id % 3",
		"SELECT id % 3, SUM(q) FROM a GROUP BY id % 3",
		"SELECT l.id, r.v FROM a l JOIN a r ON l.id = r.id AND 6 / (l.v * r.v) > 0",
	} {
		for _, kind := range []plan.Changelog{plan.Upserts, plan.Retracts} {
			for _, keyDeletes := range []bool{true, false} {
				run := func(rows string, skip bool) (result, fingerprint string) {
					c := tables{}
					c.source(t, kind, "a (id INT "+primary+", v INT, q AS 6 / v)", rows)
					sink := c.sink(t, "o (id INT "+primary+", v INT NOT NULL)", plan.Sink{KeyDeletes: keyDeletes})
					runJob(t, c.skipping(t, "INSERT INTO o "+query, skip), 1)
					built, err := c.skipping(t, "INSERT INTO o "+query, skip).Build("sql")
					if err != nil {
						t.Fatal(err)
					}
					g, err := built.BuildFor(jobgraph.Options{})
					if err != nil {
						t.Fatal(err)
					}
					return applied(written(sink)), g.Fingerprint
				}
				changes, good := randomChanges(rng, kind)
				got, with := run(changes, true)
				want, without := run(good, false)
				if got != want || with != without {
					t.Errorf("%s, changelog %d, deletes by key %v:\ngot  %s (%s)\nwant %s (%s)", query, kind, keyDeletes, got, with, want, without)
				}
			}
		}
	}
}

// Debezium's delete has zero in a NOT NULL column unless the database logs whole rows.
func TestKeyOnlyDeleteArrivesThoughItFails(t *testing.T) {
	for _, query := range []string{"SELECT id, 6 / v FROM a", "SELECT id, q FROM a", "SELECT id, 6 / v FROM a WHERE v < 9"} {
		c := tables{}
		c.source(t, plan.Retracts, "a (id INT "+primary+", v INT NOT NULL, q AS 6 / v)", "+ 1 2, + 2 3, x 1 0")
		sink := c.sink(t, "o (id INT "+primary+", v INT NOT NULL)", plan.Sink{KeyDeletes: true})
		runJob(t, c.skipping(t, "INSERT INTO o "+query, true), 1)
		if got := applied(written(sink)); got != "2 2" {
			t.Errorf("%s: %s", query, got)
		}
	}
}

// wantSkipping compares the final rows of a query that skips bad rows, or a part of its error after "error: ".
func (c tables) wantSkipping(t *testing.T, query, want string) {
	t.Helper()
	changes, err := c.run(t, query, plan.Settings{SkipErrors: true}, 2)
	if part, fails := strings.CutPrefix(want, "error: "); fails && strings.Contains(fmt.Sprint(err), part) {
		return
	}
	if got := strings.Join(folded(t, changes), ", "); err != nil || got != want {
		t.Errorf("%s\ngot  %s, %v\nwant %s", query, got, err, want)
	}
}

// Key 1 has the values 2, 0 and 3 in turn, and key 2 has 0 and then 6. A bad version must end the previous one.
func TestSkippingInTemporalJoins(t *testing.T) {
	const (
		join    = "SELECT o.n, r.q FROM o LEFT JOIN r FOR SYSTEM_TIME AS OF o.ts ON o.id = r.id"
		view    = "WITH r AS (SELECT id, 6 / v AS q, ts FROM r %s) "
		exact   = "1 3, 2 -, 3 -, 4 1, 5 2"
		changes = "+ 1 2 1, + 2 0 1, < 1 2 1, > 1 0 3, < 2 0 1, > 2 6 3, < 1 0 3, > 1 3 5"
	)
	c := tables{}
	c.add(t, "CREATE TABLE o (n INT, id INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts)", "1 1 2\n2 2 2\n3 1 4\n4 2 4\n5 1 6")
	c.source(t, plan.Retracts, "r (id INT "+primary+", v INT, since TIMESTAMP(3), q AS 6 / v, "+
		"ts AS since + INTERVAL '0' SECOND, WATERMARK FOR ts AS ts)", changes)
	c.wantSkipping(t, join, exact)
	c.wantSkipping(t, fmt.Sprintf(view, "")+join, exact)
	c.wantSkipping(t, strings.Replace(join, "o.id =", "CAST(o.id AS INT) + 0 =", 1), exact)
	c.wantSkipping(t, strings.Replace(join, "r.q", "r.v", 1)+" AND 6 / r.v > 0", "1 2, 2 -, 3 -, 4 6, 5 3")
	c.wantSkipping(t, "SELECT o.n FROM o JOIN r FOR SYSTEM_TIME AS OF o.ts ON o.id = r.id AND 6 / (r.v * (o.n - 1)) >= 0", "4, 5")
	c.wantSkipping(t, fmt.Sprintf(view, "WHERE v < 9")+join, "error: a temporal join downstream would keep the previous version")
	c.wantSkipping(t, join+" UNION ALL SELECT id, q FROM r", "error: a temporal join downstream would keep the previous version")
}

// doubles is a table for lookups, in which a key k has the rows (k, k - 1) and (k, k - 2).
type doubles struct{ table }

func (d doubles) Scan() (*plan.Scan, error) {
	return &plan.Scan{Lookup: func([]plan.Column, []int) (plan.Lookup, error) { return d, nil }}, nil
}

func (d doubles) Open() (plan.LookupConn, error) { return d, nil }
func (doubles) Close() error                     { return nil }

func (d doubles) Find(keys *column.Batch, found func(int, *column.Batch)) error {
	for i, k := range keys.Columns[0].Ints[:keys.N] {
		b := column.Builder{Types: d.types}
		b.Row(operators.Insert, k, k-1)
		b.Row(operators.Insert, k, k-2)
		found(i, &b.Batch)
	}
	return nil
}

func TestSkippingInLookupJoins(t *testing.T) {
	const join = " JOIN d FOR SYSTEM_TIME AS OF a.pt ON "
	c := tables{}
	d := c.define(t, "d (k INT, w INT)", "")
	d.Connector = doubles{d.Connector.(table)}
	c.source(t, plan.Retracts, "a (id INT, v INT, pt AS PROCTIME())", "+ 1 1, + 2 0, + 3 0, < 3 0, > 3 2, + 4 1, < 4 1, > 4 0")
	c.wantSkipping(t, "SELECT id, w FROM a"+join+"k = id AND 6 / w < 9", "1 -1, 2 1, 3 1, 3 2, 4 2, 4 3")
	c.wantSkipping(t, "SELECT id, w FROM a LEFT"+join+"k = id AND 6 / (v * w) < 9", "1 -1, 2 -, 3 1, 3 2, 4 -")
	c.wantSkipping(t, "SELECT id, w FROM a LEFT"+join+"k = 6 / v", "1 4, 1 5, 3 1, 3 2")
	c.wantSkipping(t, "SELECT id, 6 / w FROM a"+join+"k = id", "error: the expression is not deterministic")
	c.add(t, "CREATE TABLE a (id INT, pt AS PROCTIME())", "1\n3")
	c.wantSkipping(t, "SELECT id, 6 / w FROM a"+join+"k = id", "1 -6, 3 3, 3 6")
}
