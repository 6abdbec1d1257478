package node

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// awaitSeries waits until the leader's metrics match a pattern, or no longer do.
func (n *testNode) awaitSeries(pattern string, present bool) {
	n.t.Helper()
	series := regexp.MustCompile(`(?m)^weir_jobmanager_` + pattern)
	n.await(fmt.Sprint("the presence of ", pattern, " is ", present), func() bool {
		text, _, err := n.Metrics(n.ctx, http.Header{})
		if err == nil && n.Leading() == nil && series.Match(text) == present {
			return true
		}
		wait.Elapse(300 * time.Millisecond) // a scrape costs more than that much virtual time
		return false
	})
}

func TestFailedJobKeepsItsMetric(t *testing.T) { bubble.Test(t, testFailedJobKeepsItsMetric) }

func testFailedJobKeepsItsMetric(t *testing.T) {
	port := portblock.For(t)
	n := startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	n.command(0, "", "sql", "-e", `SET 'pipeline.name' = 'my-shares'; SET 'parallelism.default' = '1';
		CREATE TABLE nowhere (x INT) WITH ('connector' = 'blackhole'); INSERT INTO nowhere SELECT 1 / n FROM feed`)
	addInput(t, dir, "1", "a,0\n")
	const failure = `job_problem\{.*"job_failed".*\} 1`
	n.awaitSeries(failure, true)
	n.why("my_shares", `(?s)^This job has failed: .*Status: failed.*#a-job-has-failed`)

	for i := range metadata.MaxEnded + 10 {
		wait.Elapse(10 * time.Millisecond) // each job ends later than the previous one
		j := metadata.Job{ID: flow.JobID(fmt.Sprint("other-", i)), Name: "other", Run: "r", Parallelism: 1, Options: []byte("{}")}
		term, end := n.p.Metadata.Term(), &metadata.SetState{ID: j.ID, State: "FINISHED", Ended: flow.Time(time.Now().UnixMilli())}
		n.succeeds(n.p.Metadata.Do(term, &metadata.AddJob{Job: j}), n.p.Metadata.Do(term, end))
	}
	n = n.restart().leads(1)
	n.awaitSeries(failure, true)
	n.command(0, "is dismissed", "cancel", "my-shares")
	n = n.restart().leads(1)
	n.why("my-shares", `(?s)^This job has failed: .*Status: ended`)
	n.awaitSeries(failure, false)
	if restarted := n.restartedActors(); len(restarted) > 0 {
		t.Error("services have failed:", restarted)
	}
}

func TestFailedTableIsBlamed(t *testing.T) { bubble.Test(t, testFailedTableIsBlamed) }

func testFailedTableIsBlamed(t *testing.T) {
	port := portblock.For(t)
	n := startNode(t, nil, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	s := pgConnect(t, port, "")
	dir := createFeed(s)
	addInput(t, dir, "1", "a,1\n")
	s.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE totals"+eachSecond+"SELECT g, SUM(n) AS n FROM feed GROUP BY g;"+
		finalErrors+"CREATE MATERIALIZED TABLE shares"+eachSecond+"SELECT g, 100 / n AS part FROM totals", "")
	s.await("SELECT part FROM shares", "100")
	addInput(t, dir, "2", "b,0\n")
	awaitState(s, "shares", "FAILED")
	n.awaitSeries(`table_health\{.*"shares",status="failed"\} 1`, true)
	n.awaitSeries(`table_lag\{.*"totals".*\} 0`, true)
	n.awaitSeries(`job_health\{.*"failed"`, false)
	n.why("shares", `^shares has failed: .*by zero`)
	n.why("totals", `^totals is up to date`)
	n.why(jobOfTable(s, "totals"), `^This job no longer refreshes shares: .*by zero`)
	s.expect("DROP MATERIALIZED TABLE shares", "")
	n.awaitSeries(`\w+_problem\{.*\} 1`, false)
}
