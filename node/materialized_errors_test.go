package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// A table that has failed on a bad row resumes with the session's table.exec.on-error, and keeps it.
func TestMaterializedTablesSkipBadRows(t *testing.T) {
	for name, settings := range map[string]string{"retracted": "", "final": finalErrors} {
		t.Run(name, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) { testMaterializedTablesSkipBadRows(t, settings) })
		})
	}
}

func testMaterializedTablesSkipBadRows(t *testing.T, settings string) {
	tables := map[string]string{
		"stored":   "SELECT k, 6 / SUM(n) AS q FROM numbers GROUP BY k",
		"deferred": "SELECT k, 6 / (SUM(n) + 0 * COUNT(DISTINCT n)) AS q FROM numbers GROUP BY k",
	}
	s, dir := pgConnect(t, startPostgresNode(t, 4), ""), t.TempDir()
	s.expect(fmt.Sprintf(`CREATE TABLE numbers (k STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv',
		'source.monitor-interval' = '500 ms'); SET 'parallelism.default' = '1'`, dir), "")
	addInput(t, dir, "1", "a,1\nb,2\n")
	for name, query := range tables {
		s.expect(settings+"CREATE MATERIALIZED TABLE "+name+" FRESHNESS = INTERVAL '1' SECOND AS "+query, "")
	}
	await := func(rows string) {
		for name := range tables {
			s.await("SELECT * FROM "+name+" ORDER BY k", s.run("SELECT * FROM (VALUES "+rows+") AS v (k, q)"))
		}
	}
	await("('a', 6), ('b', 3)")
	addInput(t, dir, "2", "a,-1\nb,1\n")
	for name := range tables {
		awaitState(s, name, "FAILED")
		wait.Until(t, "the job has failed", func() bool { return settings == "" || strings.Contains(s.run("SHOW JOBS"), name+"|FAILED") })
		s.expect("SET 'table.exec.on-error' = 'skip'; ALTER MATERIALIZED TABLE "+name+" RESUME", "")
	}
	await("('b', 2)")
	s.expect("RESET 'table.exec.on-error'; ALTER MATERIALIZED TABLE stored SUSPEND; ALTER MATERIALIZED TABLE stored RESUME", "")
	addInput(t, dir, "3", "a,3\nb,-3\n")
	await("('a', 2)")
}
