package session_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

const legacyPlan = "SET 'table.optimizer.legacy-plan' = 'true';"

// The stored script of a job of release 0.4 must give the operators that it had, which are those without the clause.
func TestRunningJobWithRefusedClauseRestarts(t *testing.T) {
	const tables = `CREATE TABLE t (a INT, b INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'datagen');
		CREATE TABLE o (x INT) WITH ('connector' = 'blackhole');`
	uids := func(job *stream.Job) (all []string) {
		for _, n := range job.Graph().Nodes {
			all = append(all, n.UID)
		}
		return all
	}
	for _, c := range [][2]string{
		{"INSERT INTO o SELECT LAG(a) @ OVER (ORDER BY ts) FROM t", "IGNORE NULLS"},
		{"INSERT INTO o SELECT LAST_VALUE(a) @ FROM t GROUP BY b", "RESPECT NULLS"},
		{"INSERT INTO o SELECT MAX(GREATEST(a, b) @) FROM t", "IGNORE NULLS"},
		{"INSERT INTO o SELECT r.a FROM t RIGHT @ JOIN t r ON t.a = r.b", "SEMI"},
		{"INSERT INTO o SELECT MAX(a) FROM t @", "FOR SYSTEM_TIME AS OF TIMESTAMP '2024-01-01 00:00:00'"},
		{"INSERT INTO o WITH q AS (SELECT * FROM t) SELECT MAX(a) FROM q @", "/*+ OPTIONS('number-of-rows' = '1') */"},
		{"CREATE TEMPORARY VIEW v AS SELECT a FROM t ORDER BY b @ LIMIT 2; INSERT INTO o SELECT a FROM v", "LIMIT 1"},
	} {
		script := tables + strings.Replace(c[0], "@", c[1], 1)
		without, err := session.Replay("job", tables+strings.Replace(c[0], "@", "", 1), nil)
		if err != nil {
			t.Fatal(err)
		}
		with, err := session.Replay("job", script, nil)
		if err != nil {
			t.Errorf("%s: %v", c, err)
			continue
		}
		if !slices.Equal(uids(with), uids(without)) || !strings.Contains(fmt.Sprint(with.Graph().Warnings), "results stay wrong") {
			t.Errorf("%s has %q and %q, and had %q", c, uids(with), with.Graph().Warnings, uids(without))
		}
		if _, err := session.Replay("job", "SET 'table.optimizer.legacy-plan' = 'false';"+script, nil); err == nil {
			t.Errorf("%s is not refused in a new job", c)
		}
	}
}

// A node checks a script's permissions beforehand, and must see all statements that it would run.
func TestRefusedClauseHidesNoFunction(t *testing.T) {
	if !session.RunsWorkers("CREATE VIEW v AS SELECT 1 LIMIT 1 LIMIT 2; CREATE FUNCTION f AS 'm.f' LANGUAGE PYTHON") {
		t.Error("the function is not found")
	}
}

func TestPatternsInGoSyntax(t *testing.T) {
	replace := func(pattern string) string {
		return "SELECT REGEXP_REPLACE(k || '{1}[α]', '" + pattern + "', '#') FROM t WHERE id = 1"
	}
	wantRows(t, []string{legacyPlan}, [][2]string{
		{replace("[[:digit:]]"), "a{#}[α]"},
		{replace("{.*}"), "a#[α]"},
		{replace(`[[\]]`), "a{1}#α#"},
		{replace(`(?P<first_one>\p{Greek})|(?i:A)`), "#{1}[#]"},
		{"SELECT STR_TO_MAP(k || '=1{b=2', '{', '=') FROM t WHERE id = 1", "{a=1, b=2}"},
		{"SELECT REGEXP_EXTRACT('1d', '[[:digit:]]' || SUBSTRING(k, 9)) FROM t WHERE id = 1", "d"},
	})
	wantRows(t, []string{streaming}, [][2]string{
		{replace("[[:alpha:]]"), "#{1}[α]"},
		{replace("{.*}"), "error: SET 'table.optimizer.legacy-plan'"},
	})
}

func TestPatternsThatChangeTheirMeaningWarn(t *testing.T) {
	s := newPlanSession(t)
	for pattern, want := range map[string]string{"[[:digit:]]": "in Java it lists characters", "{(?=a)": "Java rejects it"} {
		if err := s.Run(t.Context(), `CREATE TABLE IF NOT EXISTS t (s STRING) WITH ('connector' = 'datagen');
			CREATE TABLE IF NOT EXISTS o (x BOOLEAN) WITH ('connector' = 'blackhole');
			INSERT INTO o SELECT REGEXP(s, '`+pattern+`') FROM t`); err != nil {
			t.Fatal(err)
		}
		job, err := session.Replay("job", s.engine.job.Script, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(job.Graph().Warnings); !strings.Contains(got, want) || strings.Contains(got, "release 0.4") {
			t.Errorf("%s: %s", pattern, got)
		}
	}
}

// Release 0.4 gave the right result for these.
func TestTableAsOfProcessingTimeInSubquery(t *testing.T) {
	const from = "SELECT id FROM (SELECT id, ts, PROCTIME() AS pt FROM t) AS o WHERE EXISTS (SELECT * FROM t FOR SYSTEM_TIME AS OF "
	wantRows(t, []string{streaming, batch}, [][2]string{
		{from + "o.pt WHERE t.n = 10 * o.id)", "1; 3"},
		{from + "o.ts WHERE t.n = 10 * o.id)", "error: Weir cannot read a table as it was"},
	})
}
