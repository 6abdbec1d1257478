package node

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

func TestCommandsUseTheNamesOfTables(t *testing.T) { bubble.Test(t, testCommandsUseTheNamesOfTables) }

func testCommandsUseTheNamesOfTables(t *testing.T) {
	n := startNode(t, nil).leads(1)
	run := func(args ...string) string {
		_, out, errOut := node(t, nil, append(args, "--data-dir", n.dir)...)
		return out + errOut
	}
	created := run("sql", "-e", `
		CREATE TABLE src (k INT) WITH ('connector' = 'datagen', 'rows-per-second' = '5', 'fields.k.min' = '1', 'fields.k.max' = '3');
		CREATE MATERIALIZED TABLE totals FRESHNESS = INTERVAL '1' SECOND AS SELECT k, COUNT(*) AS n FROM src GROUP BY k;
		CREATE MATERIALIZED TABLE pairs FRESHNESS = INTERVAL '1' SECOND AS SELECT a.k, b.n FROM totals a JOIN totals b ON a.k = b.k`)
	if strings.Contains(created, "unbounded state") || strings.Contains(created, "error") {
		t.Fatal(created)
	}
	wait.Until(t, "the join has state", func() bool { return strings.Contains(run("state", "pairs", "aggregate by"), `"key"`) })
	for command, want := range map[string]string{
		"info pairs":                          "aggregate by k, write totals",
		"actors --job default_database.pairs": "subtask read totals [pairs]",
		"state pairs":                         "join of totals with itself [pairs]",
		"cancel totals":                       "refreshes pairs, totals",
		"info pairz":                          "did you mean pairs?",
		"list":                                "tables totals, pairs",
	} {
		got := run(strings.Fields(command)...)
		if !strings.Contains(got, want) || strings.Contains(got, "(default_catalog") || strings.Contains(got, "CANCELLED") {
			t.Errorf("%s: want %q in\n%s", command, want, got)
		}
	}
	expectText(t, run("list", "--all"), "replaced")
	expectText(t, run("info", "pairs", "--json"), `"name": "TableSourceScan(default_catalog.default_database.src) [totals]"`)
	expectText(t, run("sql", "-e", `CREATE MATERIALIZED TABLE all_pairs FRESHNESS = INTERVAL '1' SECOND AS
		SELECT a.k FROM src a JOIN src b ON a.k = b.k + 9`), "unbounded state: join of src with itself keeps")
	expectText(t, run("cancel", "all_pairs"), "is cancelled")
	expectText(t, run("savepoint", "all_pairs"), "no job is running for the table all_pairs")

	run("sql", "-e", "CREATE TABLE hole (k INT) WITH ('connector' = 'blackhole'); INSERT INTO hole SELECT k FROM src")
	expectText(t, run("cancel", "hole"), "is cancelled")
	run("sql", "-e", "SET 'pipeline.name' = 'totals'; INSERT INTO hole SELECT k FROM src")
	expectText(t, run("cancel", "totals"), "is cancelled")
	expectText(t, run("cancel", "totals"), "no job named totals is running")

	run("sql", "-e", "CREATE MATERIALIZED TABLE negatives FRESHNESS = INTERVAL '1' SECOND AS SELECT k FROM totals WHERE n < 0")
	n.why("negatives", `\[negatives\] has received records but emitted none`)
	if got := run("why", "pairs"); strings.Contains(got, "negatives") {
		t.Error(got)
	}
}
