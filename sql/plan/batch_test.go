package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// runBatch returns the sorted rows of a batch query, and the number of rows that its subtasks have received.
func (c tables) runBatch(t *testing.T, text string, s plan.Settings, cfg local.Config) (rows []string, exchanged int64) {
	t.Helper()
	q, err := parser.Query(text)
	if err != nil {
		t.Fatal(err)
	}
	s.Batch, cfg.SpillDir = true, t.TempDir()
	job, sink := plan.NewJob(c, s), memory.Collect[string]()
	query, err := job.Query(q)
	if err != nil {
		t.Fatal(err)
	}
	job.To(query, "test", lines{sink, query.Columns})
	built, err := job.Build("test")
	if err != nil {
		t.Fatal(err)
	}
	result, err := local.Run(t.Context(), built, cfg)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	for _, subtask := range result.Subtasks {
		exchanged += subtask.In
	}
	return sink.Sorted(strings.Compare), exchanged
}

// Spilling, runtime filters and blocking shuffles give the results of the streaming operators. A runtime filter that was built from
// a part of a spilled build side has lost rows in DuckDB (duckdb/duckdb#25702).
func TestBatchExecutionModes(t *testing.T) {
	const n = 6000
	var facts, dims strings.Builder
	for i := range n {
		fmt.Fprintln(&facts, i, []any{i / 2, "-"}[i%97/96], i%7, int64(i/2)<<40)
		if i < n/2 {
			fmt.Fprintln(&dims, []any{i, "-"}[i%1000/999], i%50, int64(i)<<40)
		}
	}
	c := tables{}
	c.add(t, "CREATE TABLE f (id INT, k INT, v INT, sparse BIGINT)", facts.String())
	c.add(t, "CREATE TABLE d (dk INT, kind INT, dsparse BIGINT)", dims.String())
	for _, q := range []struct {
		text     string
		filtered bool
	}{
		{"SELECT id, dk FROM f JOIN d ON k = dk WHERE kind = 1", true},
		{"SELECT id, dk FROM f JOIN d ON sparse = dsparse WHERE kind = 1", true},
		{"SELECT id FROM f WHERE k IN (SELECT dk FROM d WHERE kind < 40)", false},
		{"SELECT id FROM f WHERE k NOT IN (SELECT dk FROM d WHERE kind < 40)", false},
		{"SELECT id, dk FROM f LEFT JOIN (SELECT * FROM d WHERE kind = 1) ON k = dk", false},
		{"SELECT id, dk FROM f JOIN d ON k IS NOT DISTINCT FROM dk WHERE kind = 49", false},
		{"SELECT dk, s FROM (SELECT k, SUM(v) AS s FROM f GROUP BY k) JOIN d ON k = dk WHERE kind = 1", false},
		{"SELECT dk FROM (SELECT k FROM f ORDER BY id DESC LIMIT 500) JOIN d ON k = dk WHERE kind = 1", false},
		{"SELECT a.id, b.id FROM f a JOIN f b ON a.k = b.k WHERE b.v = 0", false}, // both sides read one scan
		{"SELECT a.dk, id FROM (SELECT id, dk FROM f FULL JOIN d ON k = dk) a JOIN d b ON a.id = b.dk WHERE b.kind = 1", false},
	} {
		want, _ := c.runBatch(t, q.text, plan.Settings{BatchVersion: plan.BatchV2}, local.Config{})
		var exchanged []int64
		for i, mode := range []struct {
			plan.Settings
			local.Config
		}{
			{plan.Settings{}, local.Config{Parallelism: 3}},
			{plan.Settings{NoRuntimeFilters: true}, local.Config{Parallelism: 3, StateMemory: 1}},
			{plan.Settings{}, local.Config{StateMemory: 200 << 10}},
			{plan.Settings{Blocking: true}, local.Config{Parallelism: 3, Slots: 1, StateMemory: 1}},
		} {
			got, rows := c.runBatch(t, q.text, mode.Settings, mode.Config)
			if exchanged = append(exchanged, rows); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%s, mode %d: %d rows, want %d", q.text, i, len(got), len(want))
			}
		}
		if q.filtered && exchanged[0] > exchanged[1]/4 {
			t.Errorf("%s: %d rows are exchanged with runtime filters, and %d without", q.text, exchanged[0], exchanged[1])
		}
	}
}
