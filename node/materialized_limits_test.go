package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
)

// The table has 32 MB, which exceeds both the memory for state and the buffers of a socket.
func TestMaterializedTableBeyondMemoryWithStalledClients(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	const groups, stalled = 8000, 5 // more clients than may scan at once
	port, dir := portblock.For(t), t.TempDir()
	n := startNode(t, nil, "taskmanager.numberOfTaskSlots=1", "taskmanager.memory.managed.size=8mb", fmt.Sprint("weir.postgres.port=", port))
	n.leads(1)
	var keys strings.Builder
	for k := range groups {
		fmt.Fprintln(&keys, k)
	}
	addInput(t, dir, "first", keys.String())
	s := pgConnect(t, port, "")
	const text = "REPEAT(MD5(CAST(k AS STRING)), 125)"
	s.expect(`CREATE TABLE feed (k INT) WITH ('connector' = 'filesystem', 'path' = '`+dir+`', 'format' = 'csv',
		'source.monitor-interval' = '50 ms');
		CREATE MATERIALIZED TABLE wide FRESHNESS = INTERVAL '1' SECOND AS SELECT k, COUNT(*) AS c, `+text+` AS s FROM feed GROUP BY k`, "")
	last := fmt.Sprint("SELECT c FROM wide WHERE k = ", groups-1)
	s.await(last, "1")

	for range stalled {
		results := pgConnect(t, port, "").PgConn().Exec(t.Context(), "SELECT * FROM wide")
		if !results.NextResult() || !results.ResultReader().NextRow() {
			t.Fatal("no first row:", results.Close())
		}
	}
	addInput(t, dir, "second", keys.String())
	s.await(last, "2")
	s.expect("SELECT COUNT(*), SUM(c) FROM wide WHERE s = "+text, fmt.Sprint(groups, "|", 2*groups))

	job, _, _ := strings.Cut(s.run("SHOW JOBS"), "|")
	_, out, errOut := node(t, nil, "state", job, "MaterializedTable", "--key", "7", "--data-dir", n.dir)
	if !strings.Contains(out, `"rows":2`) {
		t.Errorf("the state of a group: %s%s", out, errOut)
	}

	// A table that joins the job is filled from the rows on its disk.
	s.expect("CREATE MATERIALIZED TABLE stacked AS SELECT COUNT(*) AS n, SUM(c) AS c, SUM(CHAR_LENGTH(s)) AS size FROM wide", "")
	s.await("TABLE stacked", fmt.Sprint(groups, "|", 2*groups, "|", 4000*groups))
}
