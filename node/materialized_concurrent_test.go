package node

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
)

func TestConcurrentCreatesShareAChange(t *testing.T) {
	bubble.Test(t, testConcurrentCreatesShareAChange)
}

func testConcurrentCreatesShareAChange(t *testing.T) {
	port := portblock.For(t)
	startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	addInput(t, createFeed(s), "1", numberedRows(10))
	s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE sums"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g", "")
	s.await("SELECT SUM(n) FROM sums", "10")

	const tables = 8 // two statements create the first one
	sessions, results := make([]*pgSession, tables+1), make([]string, tables+1)
	for i := range sessions {
		sessions[i] = pgConnect(t, port, "")
		if i%2 == 1 {
			sessions[i].expect("SET 'state.backend.type' = 'pebble'", "")
		}
	}
	var all sync.WaitGroup
	for i, c := range sessions {
		all.Go(func() {
			results[i] = c.run(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d AS SELECT SUM(n) + %[1]d AS n FROM sums", i%tables))
		})
	}
	all.Wait()
	if (results[0] == "") == (results[tables] == "") || strings.Join(results[1:tables], "") != "" {
		t.Fatalf("only one of the statements with the same name must fail: %q", results)
	}
	jobs := map[string]bool{}
	for i, c := range sessions {
		s.await(fmt.Sprint("TABLE t", i%tables), fmt.Sprint(10+i%tables))
		if strings.Contains(c.notices, "state.backend.type") != (i%2 == 1) {
			t.Errorf("statement %d has the notices %q", i, c.notices)
		}
		if _, job, found := strings.Cut(c.notices, "; job "); found {
			jobs[job] = true
		}
	}
	if len(jobs) == 0 || len(jobs) > tables/2 || runningJobs(s) != 1 {
		t.Errorf("%d tables have started %d jobs, of which %d run", tables, len(jobs), runningJobs(s))
	}
}
