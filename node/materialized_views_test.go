package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
)

// A materialized view retracts the entries of its JSON, and keeps the functions that it was created with.
func TestMaterializedViews(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	t.Parallel()
	port := portblock.For(t)
	startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "dbname=postgres")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\nb,2\n")
	const function = "CREATE OR REPLACE FUNCTION scaled(n bigint) RETURNS bigint RETURN n * "
	s.expect(function+`10; CREATE MATERIALIZED VIEW Sums (j, list) AS SELECT jsonb_object_agg(g, scaled(n)), json_agg(n)
		FROM (SELECT g, sum(n) AS n FROM public.feed GROUP BY g) AS u WITH NO DATA`, "")
	s.await("TABLE sums", `{"a": 10, "b": 20}|[1, 2]`)
	s.expect(function+"0", "")
	if !strings.Contains(s.notices, "WITH NO DATA") || !strings.Contains(s.notices, "keep the previous definition") {
		t.Errorf("the notices are %s", s.notices)
	}
	s.expect("CREATE MATERIALIZED VIEW IF NOT EXISTS above AS SELECT j -> 'a' AS a, list FROM sums", "")
	addInput(t, dir, "2", "a,4\n")
	s.await("REFRESH MATERIALIZED VIEW sums; SELECT * FROM above WHERE a = '50.0'", "50|[2, 5]")
	s.expect("DROP MATERIALIZED VIEW sums CASCADE; DROP MATERIALIZED VIEW IF EXISTS sums; SHOW MATERIALIZED TABLES", "")
}
