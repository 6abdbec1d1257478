package node

import (
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestWithNamesHaveAScope(t *testing.T) { bubble.Test(t, testWithNamesHaveAScope) }

func testWithNamesHaveAScope(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 1), "")
	addInput(t, createFeed(s), "1", "a,1\nb,20\n")
	for query, want := range map[string]string{
		"WITH feed AS (SELECT * FROM feed WHERE feed.n > 10) SELECT SUM(n) AS n FROM feed":        "20",
		"WITH a AS (TABLE feed), feed AS (SELECT 2 * n AS n FROM a) SELECT SUM(n) AS n FROM feed": "42",
		"SELECT SUM(a.n * b.n) AS n FROM (WITH feed AS (SELECT 3 AS n) TABLE feed) a, feed b":     "63",
	} {
		s.expect("CREATE MATERIALIZED TABLE total"+eachSecond+query, "")
		s.await("TABLE total", want)
		s.expect("DROP TABLE feed", "!is read by the materialized table total")
		s.expect("DROP MATERIALIZED TABLE total", "")
	}
	s.expect("CREATE VIEW v AS SELECT 1 AS n; CREATE VIEW w AS WITH v AS (SELECT n + 1 AS n FROM v) TABLE v", "")
	s.expect("CREATE DATABASE other; USE other; CREATE VIEW v AS SELECT 10 AS n; TABLE default_database.w", "2")
}

func TestNeededDefinitionsStay(t *testing.T) { bubble.Test(t, testNeededDefinitionsStay) }

func testNeededDefinitionsStay(t *testing.T) {
	s := pgConnect(t, startPostgresNode(t, 2), "")
	first, second := t.TempDir(), t.TempDir()
	addInput(t, createFeed(s), "1", "a,1\n")
	addInput(t, first, "1", "a,10\n")
	addInput(t, second, "1", "a,20\n")
	rates := func(dir string) string {
		return " TABLE c.d.rates (g STRING, r INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '" + dir + "')"
	}
	const query = "SELECT SUM(n * r) AS n FROM bag JOIN shown USING (g)"
	s.expect("CREATE CATALOG c WITH ('type' = 'generic_in_memory'); CREATE DATABASE c.d; CREATE"+rates(first), "")
	s.expect("CREATE VIEW shown AS TABLE c.d.rates; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	s.expect("CREATE MATERIALIZED TABLE priced AS "+query, "")
	s.await("TABLE priced", "10")
	s.expect("DROP VIEW shown", "") // the table has kept its text
	move := "ALTER TABLE c.d.rates SET ('path' = '" + second + "')"
	for _, statement := range []string{
		"DROP TABLE c.d.rates", "ALTER TABLE c.d.rates RENAME TO other", "DROP DATABASE c.d CASCADE", "DROP CATALOG c",
		move, "ALTER TABLE c.d.rates RESET ('path')", "CREATE OR REPLACE" + rates(second), "CREATE OR REPLACE VIEW c.d.rates AS SELECT 1",
		"ALTER TABLE c.d.rates SET ('csv.ignore-parse-errors' = 'perhaps')",
	} {
		s.expect(statement, "!is read by the materialized table priced")
	}
	s.expect("CREATE TEMPORARY"+rates(second)+"; DROP TEMPORARY TABLE c.d.rates", "")
	s.expect("ALTER TABLE c.d.rates SET ('csv.ignore-parse-errors' = 'true'); CREATE INDEX ON bag (n)", "")

	// The refusal's advice works.
	s.expect("ALTER MATERIALIZED TABLE priced SUSPEND", "")
	awaitNotice(s, move, "the materialized table priced cannot be resumed")
	s.expect("CREATE INDEX ON bag (g); CREATE VIEW shown AS TABLE c.d.rates; ALTER MATERIALIZED TABLE priced AS "+query, "")
	s.await("TABLE priced", "20")

	s.expect("CREATE MATERIALIZED TABLE hourly REFRESH_MODE = FULL AS TABLE shown", "")
	s.expect("DROP VIEW shown", "!is read by the materialized table hourly")
	s.expect("ALTER VIEW shown RENAME TO other", "!is read by the materialized table hourly")
	s.expect("DROP TABLE c.d.rates", "!is read by the materialized tables hourly, priced")
	s.expect("DROP MATERIALIZED TABLE hourly; DROP MATERIALIZED TABLE priced; DROP CATALOG c", "")
}
