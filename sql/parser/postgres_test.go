package parser

import (
	"slices"
	"testing"
)

var postgresStatements = map[string]string{
	`SELECT "a""b", t.value AS time FROM "T" t; SELECT 2`: "SELECT `a\"b`, t.`value` AS `time` FROM `T` t;",
	`SELECT -(a + 1)::int8::int, '"x" $1 ::'`:             `SELECT - CAST( CAST((a + 1) AS BIGINT) AS INT), '"x" $1 ::'`,
	`SELECT a::float, COUNT(*) FROM t GROUP BY 1`:         `SELECT CAST(a AS DOUBLE), COUNT(*) FROM t GROUP BY CAST(a AS DOUBLE)`,
	`SELECT a FROM t WHERE a NOT ILIKE $1 LIMIT $2::int`:  `SELECT a FROM t WHERE LOWER(a) NOT LIKE LOWER(7) LIMIT 7`,
	`SELECT a > '5', a - INTERVAL '90 days' /* $1 */`:     `SELECT a > 7, a - (90 * INTERVAL '1' DAY) /* $1 */`,
	`SELECT CAST($1 AS TIMESTAMP(3) WITH TIME ZONE)`:      `SELECT CAST(7 AS TIMESTAMP(3) WITH LOCAL TIME ZONE)`,
}

func TestPostgres(t *testing.T) {
	for script, want := range postgresStatements {
		template, err := Postgres(script)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := template.Render(slices.Repeat([]string{"7"}, len(template.Slots))); got != want || err != nil {
			t.Errorf("%s\n got %s, %v\nwant %s", script, got, err, want)
		}
	}
	for _, script := range []string{"SELECT $0", "SELECT * FROM $1", "SET 'a' = $1", "SELECT a FROM t GROUP BY 2", "SELECT INTERVAL '1 x'"} {
		if _, err := Postgres(script); err == nil {
			t.Errorf("%s is accepted", script)
		}
	}
}

// Rendering ends, and a constant never becomes more than one token.
func FuzzPostgres(f *testing.F) {
	for script := range postgresStatements {
		f.Add(script)
	}
	f.Fuzz(func(t *testing.T, script string) {
		template, err := Postgres(script)
		if err != nil {
			return
		}
		count := func(constant string) (n int) {
			rendered, _ := template.Render(slices.Repeat([]string{constant}, len(template.Slots)))
			p := newParser(rendered)
			_ = p.try(func() {
				for ; p.next().kind != eof; n++ {
				}
			})
			return n
		}
		if count("('')") != count("('\n*/ ` \" ; '' a b \\')") {
			t.Error("a value has changed the statement")
		}
	})
}
