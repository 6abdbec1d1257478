package parser

import (
	"strings"
	"testing"
)

var dialectRenderings = map[string]string{
	`SELECT "A" FROM T WHERE x = $1 LIMIT $2;`:  `POSTGRES (SELECT "A" FROM T WHERE x = FLINK(1) LIMIT 1);`,
	`CREATE VIEW "V" AS(SELECT a ~ 'b' FROM t)`: "CREATE VIEW `V` AS POSTGRES ((SELECT a ~ 'b' FROM t))",
	`INSERT INTO t SELECT 1::int -- the end`:    `INSERT INTO t POSTGRES (SELECT 1::int) -- the end`,
	`EXPLAIN POSTGRES (SELECT 1 = ANY('{1}'))`:  `EXPLAIN POSTGRES (SELECT 1 = ANY('{1}'))`,
	`SHOW TABLES`: `SHOW TABLES`,

	`SELECT $a$;$a$, j->>'a' #> '{b}' FROM json_each(x)`: `POSTGRES (SELECT $a$;$a$, j->>'a' #> '{b}' FROM json_each(x))`,
	`REFRESH MATERIALIZED VIEW CONCURRENTLY V WITH DATA`: "ALTER MATERIALIZED TABLE `v` REFRESH",
	`DROP SCHEMA IF EXISTS "S" CASCADE;`:                 "DROP DATABASE IF EXISTS `S` CASCADE;",
	`CREATE MATERIALIZED VIEW s.V (A) USING heap WITH (fillfactor = 7, freshness = '2 s') AS SELECT 1 WITH DATA`: "CREATE MATERIALIZED " +
		"TABLE `s`.`v` FRESHNESS = INTERVAL '2.000' SECOND AS POSTGRES (SELECT * FROM (SELECT 1) AS renamed (`a`))",
	`CREATE FUNCTION F(a int) RETURNS text AS $$ SELECT 'a' || $1; $$ LANGUAGE sql STRICT`: "CREATE FUNCTION `f` AS " +
		"'(a int) RETURNS text STRICT AS (SELECT ''a'' || $1)' LANGUAGE SQL",
}

func renderDialect(script string) (string, error) {
	template, err := PostgresDialect(script)
	if err != nil {
		return "", err
	}
	return template.Render(strings.Split(strings.Repeat("1", len(template.Slots)), ""))
}

func TestTheDialectIsMarkedInTheText(t *testing.T) {
	for script, want := range dialectRenderings {
		got, err := renderDialect(script)
		if err == nil {
			_, err = Parse(got)
		}
		if got != want || err != nil {
			t.Errorf("%s: got %s, %v", script, got, err)
		}
	}
}

// The shell and the summaries of statements read only tokens.
func TestTheDialectInAScript(t *testing.T) {
	script := "POSTGRES (SELECT \"a;\"::int,\n(b) ~ 'c' FROM t); SELECT `d`;"
	if Complete(script[:len(script)-1]) || !Complete(script) || OneLine(script) != strings.ReplaceAll(script, "\n", " ") {
		t.Errorf("it is read as %s", OneLine(script))
	}
}

func TestATableNamedPostgresIsNoMarker(t *testing.T) {
	for _, head := range []string{"CREATE TABLE postgres (a INT)", "INSERT INTO postgres (SELECT 1)", "INSERT INTO d.postgres (VALUES 1)"} {
		if script := head + " // it's a comment\n;"; !Complete(script) || OneLine(script) != head+" ;" {
			t.Errorf("%s is read as %s", head, OneLine(script))
		}
	}
}

func FuzzDialect(f *testing.F) {
	for script := range dialectRenderings {
		f.Add(script)
	}
	f.Add(`SELECT DISTINCT ON (1) sum(a) OVER w, trim(b), E'\n', interval '1' day FROM generate_series(1, 2) g GROUP BY 1 ORDER BY 2`)
	f.Add("SELECT json_agg(u), FUNCTION `d`.`f` (a int) RETURNS int AS (SELECT a FROM t) (1) FROM (SELECT a::char(2) ORDER BY 1) u")
	f.Fuzz(func(_ *testing.T, script string) {
		if text, err := renderDialect(script); err == nil {
			Parse(text)
		}
	})
}
