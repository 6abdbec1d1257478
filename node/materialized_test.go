package node

import (
	"fmt"
	"strings"
	"testing"
)

// TestMaterializedTables runs each statement in a session of its own, as separate clients would.
func TestMaterializedTables(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=4").leads(4)
	run := func(script string) string {
		code, out, errOut := node(t, nil, "sql", "--data-dir", n.dir, "--output", "csv", "-e", script)
		return fmt.Sprintf("exit %d\n%s%s", code, out, errOut)
	}
	expect := func(script, want string) {
		t.Helper()
		if got := run(script); !strings.Contains(got, want) {
			t.Fatalf("%s: want %q in %s", script, want, got)
		}
	}
	const batch = "SET 'execution.runtime-mode' = 'batch'; "
	expect(`CREATE TABLE numbers (n BIGINT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1',
		'fields.n.end' = '100'); SET 'parallelism.default' = '2';
		CREATE MATERIALIZED TABLE totals FRESHNESS = INTERVAL '1' SECOND AS SELECT n % 3 AS k, SUM(n) AS total FROM numbers GROUP BY n % 3;
		SET 'state.backend.type' = 'pebble';
		CREATE MATERIALIZED TABLE parity FRESHNESS = INTERVAL '1' SECOND AS SELECT n % 2 AS p FROM numbers`, "exit 0")
	n.await("both jobs have finished", func() bool { return strings.Count(run("SHOW JOBS"), "FINISHED") == 2 })
	for _, c := range [][2]string{
		{batch + "SELECT * FROM totals ORDER BY k", "k,total\n0,1683\n1,1717\n2,1650\n"},
		{batch + "SELECT p, COUNT(*) AS c FROM parity GROUP BY p ORDER BY p", "p,c\n0,50\n1,50\n"},
		{"SELECT total FROM totals WHERE k = 1", "total\n1717\n"},
		{"EXPLAIN SELECT total FROM totals WHERE k = 1", "filterBy=[k]"},
		{batch + "SELECT COUNT(*) AS c FROM totals WHERE total > (SELECT total FROM totals WHERE k = 2)", "c\n2\n"},
		{"SHOW MATERIALIZED TABLES", "name,state,age,lag,size,job id,error\nparity,FINISHED,"},
		{"SHOW CREATE MATERIALIZED TABLE totals", "FRESHNESS = INTERVAL '1' SECOND"},
		{"INSERT INTO totals VALUES (1, 1)", "only its own query writes"},
		{"CREATE MATERIALIZED TABLE totals AS SELECT 1", "already exists"},
		{"CREATE MATERIALIZED TABLE t WITH ('a' = 'b') AS SELECT 1", "need an Iceberg catalog"},
		{"ALTER MATERIALIZED TABLE totals REFRESH PARTITION (k = 1)", "refreshed as a whole"},
		{"ALTER TABLE totals ADD other INT", "is a materialized table"},
		{"DROP TABLE totals", "write DROP MATERIALIZED TABLE"},
		{"DROP MATERIALIZED TABLE totals; DROP MATERIALIZED TABLE parity; SELECT * FROM totals", "there is no table totals"},
	} {
		expect(c[0], c[1])
	}

	count := func() (c int) {
		got := run("SELECT c FROM live")
		if _, err := fmt.Sscanf(got, "exit 0\nc\n%d", &c); err != nil && !strings.HasPrefix(got, "exit 0") {
			t.Log(got)
		}
		return c
	}
	expect(`CREATE TABLE ticks (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '100');
		CREATE MATERIALIZED TABLE live FRESHNESS = INTERVAL '1' SECOND AS SELECT COUNT(*) AS c FROM ticks`, "exit 0")
	n.await("the table has a row", func() bool { return count() > 0 })
	expect("ALTER MATERIALIZED TABLE live RESUME", "is not suspended")
	expect("ALTER MATERIALIZED TABLE live SUSPEND; SELECT * FROM live", "is not being refreshed")
	suspended := count()
	expect("ALTER MATERIALIZED TABLE live RESUME", "exit 0")
	n.await("the count goes on", func() bool {
		now := count()
		if now < suspended {
			t.Fatalf("the count went back from %d to %d", suspended, now)
		}
		return now > suspended
	})
	expect("DROP MATERIALIZED TABLE live", "exit 0")
	if kept, err := n.Kept(t.Context()); err != nil || len(kept) > 0 {
		t.Errorf("checkpoints after DROP: %v, %v", kept, err)
	}
}
