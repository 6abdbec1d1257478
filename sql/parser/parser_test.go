package parser

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/ast"
)

func TestStatementsBeforeAFaultAreThere(t *testing.T) {
	parsed, err := Parse("SET 'a' = 'b';\nSELECT 1 FROM t; SELECT id AS value FROM t;")
	if len(parsed) != 2 {
		t.Fatalf("%d statements, want the 2 before the fault", len(parsed))
	}
	if parsed[1].Text != "SELECT 1 FROM t" {
		t.Errorf("text is %q", parsed[1].Text)
	}
	want := "line 2, column 31: VALUE is a reserved word; to use it as a name, quote it with backticks: `value`"
	if err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("error is %v, want %s", err, want)
	}
}

func TestPrecedence(t *testing.T) {
	for text, want := range map[string]string{
		"1 + 2 * 3":                    "(1 + (2 * 3))",
		"a OR b AND NOT c = d":         "(a OR (b AND (NOT (c = d))))",
		"a = b IS NULL":                "((a = b) IS NULL)",
		"a BETWEEN 1 AND 2 AND b":      "((a BETWEEN 1 AND 2) AND b)",
		"- a.b[1].c":                   "(- a.b[1].c)",
		"a || b LIKE c || d":           "((a || b) LIKE (c || d))",
		"x NOT IN (1, 2) OR y - 1 - 2": "((x NOT IN (1, 2)) OR ((y - 1) - 2))",
	} {
		x, err := Expr(text)
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got := show(x); got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
	}
}

// show writes an expression with all its parentheses.
func show(x ast.Expr) string {
	list := func(items []ast.Expr) string {
		var all []string
		for _, i := range items {
			all = append(all, show(i))
		}
		return strings.Join(all, ", ")
	}
	not := func(n bool) string {
		if n {
			return "NOT "
		}
		return ""
	}
	switch x := x.(type) {
	case *ast.Literal:
		return x.Text
	case *ast.Ref:
		return strings.Join(x.Name.Parts, ".")
	case *ast.Unary:
		return "(" + x.Op + " " + show(x.X) + ")"
	case *ast.Binary:
		return "(" + show(x.L) + " " + x.Op + " " + show(x.R) + ")"
	case *ast.Is:
		return "(" + show(x.X) + " IS " + not(x.Not) + x.What + ")"
	case *ast.Between:
		return "(" + show(x.X) + " " + not(x.Not) + "BETWEEN " + show(x.Low) + " AND " + show(x.High) + ")"
	case *ast.In:
		return "(" + show(x.X) + " " + not(x.Not) + "IN (" + list(x.List) + "))"
	case *ast.Like:
		return "(" + show(x.X) + " " + not(x.Not) + "LIKE " + show(x.Pattern) + ")"
	case *ast.Index:
		return show(x.X) + "[" + show(x.Index) + "]"
	case *ast.Field:
		return show(x.X) + "." + x.Name
	}
	return "?"
}

func TestLongAndDeepText(t *testing.T) {
	for name, c := range map[string]struct{ text, fault string }{
		"a million bytes of AND":  {"SELECT 1 FROM t WHERE a = 1" + strings.Repeat(" AND a = 1", 100_000), ""},
		"10,000 columns":          {"SELECT " + strings.Repeat("a, ", 9_999) + "a FROM t", ""},
		"a list of 100,000":       {"SELECT a IN (" + strings.Repeat("1,", 99_999) + "1) FROM t", ""},
		"500 parentheses":         {"SELECT " + strings.Repeat("(", 500) + "1" + strings.Repeat(")", 500), ""},
		"500 queries":             {strings.Repeat("SELECT * FROM (", 300) + "SELECT 1" + strings.Repeat(")", 300), ""},
		"a million parentheses":   {"SELECT " + strings.Repeat("(", 1_000_000), "nested more than 1000 deep"},
		"a million signs":         {"SELECT " + strings.Repeat("- ", 1_000_000), "nested more than 1000 deep"},
		"a million of NOT":        {"SELECT " + strings.Repeat("NOT ", 1_000_000), "nested more than 1000 deep"},
		"a million additions":     {"SELECT 1" + strings.Repeat("+1", 1_000_000), "more than 10000 operators"},
		"a million of ARRAY<":     {"CREATE TABLE t (a " + strings.Repeat("ARRAY<", 1_000_000), "nested more than 1000 deep"},
		"a million of CASE":       {"SELECT " + strings.Repeat("CASE ", 1_000_000), "nested more than 1000 deep"},
		"a million of EXPLAIN":    {strings.Repeat("EXPLAIN ", 1_000_000), "nested more than 1000 deep"},
		"a million of EXECUTE":    {strings.Repeat("EXECUTE ", 1_000_000), "nested more than 1000 deep"},
		"a million of (( in FROM": {"SELECT * FROM " + strings.Repeat("(", 1_000_000), "nested more than 1000 deep"},
	} {
		_, err := Parse(c.text)
		switch {
		case c.fault == "" && err != nil:
			t.Errorf("%s: %v", name, err)
		case c.fault != "" && (err == nil || !strings.Contains(err.Error(), c.fault)):
			t.Errorf("%s: %v, want %q", name, err, c.fault)
		}
	}
}

func TestFaults(t *testing.T) {
	for text, want := range map[string]string{
		"SELEC 1":                          "line 1, column 1: expected a statement that begins with SELECT",
		"SELECT a FROM t WHERE":            "expected an expression, but found the end of the text",
		"SELECT 'a":                        "has no end; close it with '",
		`SELECT "a"`:                       "quote names with backticks",
		"CREATE TABLE t (a TEXT)":          "there is no type TEXT; write STRING",
		"CREATE TABLE t (a BIGNT)":         "did you mean BIGINT?",
		"SELECT 1 WHERE TRUE":              "WHERE needs a FROM before it",
		"SELECT * FROM a JOIN b":           "expected ON after the joined table",
		"INSERT t SELECT 1":                "expected INTO or OVERWRITE, but found 't'",
		"SELECT a FROM t LIMIT -1":         "expected a number of rows",
		"CREATE TABLE t (a DECIMAL(50,2))": "the precision of DECIMAL must be between 1 and 38",
		"SELECT * FROM t GRUOP BY a":       "expected a semicolon, or the end of the statement, but found 'BY'",
		"/* SELECT 1":                      "this comment has no end",
	} {
		if _, err := Parse(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestSettingsWithAndWithoutQuotes(t *testing.T) {
	parsed, err := Parse("SET 'a.b' = 'c'; set a.b-c.d = 10 s -- seconds\n; SET sql-client.x=it's;\nRESET a.b; SET")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range parsed {
		switch s := p.Statement.(type) {
		case *ast.Set:
			got = append(got, s.Key+"="+s.Value)
		case *ast.Reset:
			got = append(got, "reset "+s.Key)
		}
	}
	want := "a.b=c|a.b-c.d=10 s|sql-client.x=it's|reset a.b|="
	if strings.Join(got, "|") != want {
		t.Errorf("got %s, want %s", strings.Join(got, "|"), want)
	}
}

// FuzzParse looks for texts that hang the parser, or that end it otherwise than with an *ast.Error.
func FuzzParse(f *testing.F) {
	for _, s := range []string{
		"CREATE TABLE t (a INT, b ROW<x ARRAY<INT>> COMMENT 'c', ts AS TO_TIMESTAMP(c), WATERMARK FOR ts AS ts - INTERVAL '5' SECOND) WITH ('a' = 'b')",
		"SELECT a, SUM(b) FILTER (WHERE c) OVER (PARTITION BY d ORDER BY e ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) FROM t /*+ OPTIONS('a'='b') */",
		"SELECT * FROM t MATCH_RECOGNIZE (PARTITION BY a ORDER BY b MEASURES A.x AS y PATTERN (A+ (B | C){1,2}? D*) DEFINE A AS TRUE) AS m",
		"WITH a AS (SELECT 1) ((SELECT * FROM a) UNION ALL VALUES (1, 'x')) ORDER BY 1 LIMIT 3",
		"BEGIN STATEMENT SET; INSERT INTO a SELECT U&'\\00e9', X'00', JSON_VALUE(a, 'b' RETURNING INT NULL ON EMPTY) FROM b; END;",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		parsed, err := Parse(s)
		if err != nil && err.Error() == "" {
			t.Error("an error without words")
		}
		for _, p := range parsed {
			if !strings.Contains(s, p.Text) {
				t.Errorf("text %q is no part of the script", p.Text)
			}
		}
	})
}

func TestOneLine(t *testing.T) {
	if got, want := OneLine("-- it's\nSELECT\t'a  b', f(x) -- why\nFROM t /*+ H */;\n"), "SELECT 'a  b', f(x) FROM t /*+ H */;"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
