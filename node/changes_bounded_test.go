package node

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
)

// slowNumbers has the numbers from 1 to 30, and takes half a minute.
const slowNumbers = `CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '1', 'fields.n.kind' = 'sequence',
	'fields.n.start' = '1', 'fields.n.end' = '30')`

// A new query of a scheduled table takes effect, and its schedule continues.
func TestScheduledTableSurvivesKills(t *testing.T) {
	eachKill(t, 4, func(r *changeRig, kill func(func(string))) {
		served := pgConnect(r.t, r.ports[1], "")
		served.expect(fmt.Sprintf(`CREATE TABLE sales (g STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
			CREATE MATERIALIZED TABLE total FRESHNESS = INTERVAL '15' SECOND REFRESH_MODE = FULL AS SELECT -COUNT(*) AS n FROM sales`, r.feed), "")
		kill(func(string) { served.run("ALTER MATERIALIZED TABLE total AS SELECT COUNT(*) AS n FROM sales") })
		r.session().await("TABLE total", "1")
		r.advances("TABLE total")
	})
}

// The table is due only in an hour, so the statement must have refreshed it.
func TestRefreshSurvivesKills(t *testing.T) {
	eachKill(t, 4, func(r *changeRig, kill func(func(string))) {
		served := pgConnect(r.t, r.ports[1], "")
		served.expect(fmt.Sprintf(`CREATE TABLE sales (g STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
			CREATE MATERIALIZED TABLE total REFRESH_MODE = FULL AS SELECT COUNT(*) AS n FROM sales`, r.feed), "")
		r.addRow()
		kill(func(string) { served.run("ALTER MATERIALIZED TABLE total REFRESH") })
		r.session().await("TABLE total", "2")
	})
}

// The continuous job of a table runs again if a bounded query fails or is cancelled, and the latter leaves no checkpoints.
func TestBoundedQueryIsUndone(t *testing.T) { bubble.Test(t, testBoundedQueryIsUndone) }

func testBoundedQueryIsUndone(t *testing.T) {
	r := newChangeRig(t, 1)
	s, other := r.createBag(), r.session()
	isUndone := func() {
		t.Helper()
		_, c := r.settled()
		if c.Phase != metadata.PhaseRolledBack {
			t.Fatalf("the change is %s", c.Phase)
		}
		r.advances("SELECT COUNT(*) FROM bag")
		wait.Until(t, "its checkpoints are deleted", func() bool {
			return !strings.Contains(r.cli(0, "", "checkpoints", "--json"), string(c.Next))
		})
	}
	s.expect(slowNumbers+"; ALTER MATERIALIZED TABLE bag AS SELECT 'x' AS g, 1 / (n - 5) AS n FROM slow", "!by zero")
	isUndone()

	var statement sync.WaitGroup
	statement.Go(func() { s.expect("ALTER MATERIALIZED TABLE bag AS SELECT 'x' AS g, n FROM slow", "!57014") })
	wait.Until(t, "the bounded job has a checkpoint", func() bool {
		records := r.last().p.Metadata.Records
		return slices.ContainsFunc(records.OpenChanges(), func(c metadata.Change) bool {
			j, _ := records.Job(c.Next)
			return len(j.Checkpoints) > 0
		})
	})
	other.expect("SELECT MAX(g) FROM bag", "a")
	other.expect("DROP MATERIALIZED TABLE bag", "!another statement is computing")
	other.expect("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE query LIKE 'ALTER%'", "t")
	statement.Wait()
	isUndone()
}

// The leader drops a replication slot before the change ends, so it does not depend on the client.
func TestSlotIsDroppedWithoutTheClient(t *testing.T) {
	b := openBank(t)
	t.Parallel()
	r := newChangeRig(t, 1)
	s := r.session()
	s.expect(b.source("checking")+"; CREATE MATERIALIZED TABLE n AS SELECT COUNT(*) AS n FROM checking; TABLE n", fmt.Sprint(accounts))
	slots := make(chan string, 1)
	r.at(3, func(propose func() (any, error)) (any, error) { // the client learns the outcome from this step
		slots <- b.ask("SELECT COUNT(*) FROM pg_replication_slots")
		return propose()
	})
	s.expect("DROP MATERIALIZED TABLE n", "")
	if <-slots != "0" {
		t.Error("the slot outlives the change")
	}
}

func TestPlanningOfJobsIsWithinTheBudget(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, "weir.query.memory.size=20mb")
		s := r.session()
		const query = " SELECT * FROM (VALUES (REPEAT('x', 50000000), 1)) v (g, n)"
		for _, statement := range []string{"INSERT INTO feed", "CREATE VIEW v AS", "CREATE MATERIALIZED TABLE m AS"} {
			s.expect(statement+query, "!weir.query.memory.size")
		}
		// The command plans these without a budget, and the leader plans them again.
		constants := strings.Repeat("REPEAT('x', 60000) || g, ", 500)
		for _, query := range []string{query, " SELECT COALESCE(" + constants + "g), n FROM feed"} {
			r.cli(1, "weir.query.memory.size", "sql", "-e", "CREATE MATERIALIZED TABLE m AS"+query)
			r.cli(1, "weir.query.memory.size", "sql", "-e", "CREATE TEMPORARY TABLE o (g STRING, n INT) WITH ('connector' = 'blackhole'); "+
				"INSERT INTO o"+query)
		}
		r.createBag()
		if got := r.last().p.Engine.Queries.Totals(); got.Memory != 0 {
			t.Errorf("the totals are %+v", got)
		}
	})
}

// The job of a refresh outlives the leader that has started it.
func TestANewLeaderStartsNoSecondRefresh(t *testing.T) {
	bubble.Test(t, testANewLeaderStartsNoSecondRefresh)
}

func testANewLeaderStartsNoSecondRefresh(t *testing.T) {
	r := newChangeRig(t, 3)
	r.session().expect(slowNumbers+"; CREATE MATERIALIZED TABLE total FRESHNESS = INTERVAL '15' SECOND REFRESH_MODE = FULL AS "+
		"SELECT COUNT(*) AS n FROM slow", "")
	live := func() int {
		return len(r.last().p.Metadata.Records.JobsIf(func(j *metadata.Job) bool { return j.Ended == 0 }))
	}
	wait.Until(t, "a refresh runs", func() bool { return live() == 1 })
	r.nodes[0].p.Network.(*bubble.Host).Crash()
	r.nodes[0].p.Close()
	for range 120 {
		wait.Elapse(time.Second) // the election, the recovered job and further refreshes
		if live() > 1 {
			t.Fatal("two jobs refresh the table")
		}
	}
	if m := r.last().p.Metadata.Records.Jobs(); len(m) < 4 { // of CREATE, of the lost leader, and of its successor
		t.Errorf("the schedule has ended after %d jobs", len(m))
	}
}
