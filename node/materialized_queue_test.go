package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	queuedNote = "it is queued"
	// largeJob is the number of tables from which a job queues further ones.
	largeJob = 16
)

// growJob adds tables over base to its job, which has no others, until the job is large.
func growJob(s *pgSession, base string) {
	s.t.Helper()
	for i := 1; i < largeJob; i++ {
		s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE m%d%sSELECT COUNT(*) AS n FROM %s", i, eachSecond, base), "")
	}
	if strings.Contains(s.notices, queuedNote) {
		s.t.Fatalf("a small job has queued a table: %s", s.notices)
	}
}

// queue creates a table, which must be queued.
func queue(s *pgSession, name, query string) {
	s.t.Helper()
	s.notices = ""
	s.expect("CREATE MATERIALIZED TABLE "+name+eachSecond+query, "")
	if !strings.Contains(s.notices, queuedNote) {
		s.t.Fatalf("%s is not queued: %s", name, s.notices)
	}
}

func (r *changeRig) createLargeJob() *pgSession {
	s := r.createBag()
	growJob(s, "bag")
	return s
}

func (r *changeRig) changes() int { return len(r.last().p.Metadata.Records.Changes()) }

func TestSeriesOfCreatesSharesAChange(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		s := r.createLargeJob()
		before := r.changes()
		queue(s, "z9", "SELECT COUNT(*) AS n FROM bag")
		for i := 8; i > 0; i-- { // the order of their names is not that of their inputs
			queue(s, fmt.Sprint("z", i), fmt.Sprint("SELECT SUM(n) AS n FROM z", i+1))
		}
		// None of these needs the job.
		s.expect("CREATE VIEW v AS TABLE z1; ALTER VIEW v RENAME TO w; DROP MATERIALIZED TABLE IF EXISTS nothing", "")
		s.expect("DESCRIBE z1", "~n|")
		s.expect("CREATE MATERIALIZED TABLE z1 AS TABLE bag", "!already exists")
		r.cli(0, "about to join its job", "why", "z1")
		if r.changes() != before {
			t.Fatal("a statement has not left the queue alone")
		}
		wait.Until(t, "the leader starts them unasked", func() bool { return r.changes() > before })
		awaitState(s, "z1", "RUNNING")
		if r.changes() != before+1 || runningJobs(s) != 1 || jobOfTable(s, "z1") != jobOfTable(s, "bag") {
			t.Errorf("nine tables took %d changes: %s", r.changes()-before, s.run("SHOW MATERIALIZED TABLES"))
		}
		r.advances("TABLE w")

		began := time.Now()
		queue(s, "polled", "TABLE m1")
		s.expect("SHOW MATERIALIZED TABLES LIKE 'polled'", "polled|FILLING|||||it is queued, and about to join its job")
		wait.Until(t, "it has started", func() bool { return r.changes() > before+1 })
		if time.Since(began) >= 500*time.Millisecond {
			t.Errorf("a table whose state was asked for has stayed in the queue for %v", time.Since(began))
		}

		began = time.Now()
		wait.Until(t, "the series is over", func() bool { return time.Since(began) > 31*time.Second })
		s.notices = ""
		s.expect("CREATE MATERIALIZED TABLE lone AS TABLE bag", "")
		if !strings.Contains(s.notices, "refreshes it") {
			t.Errorf("a lone table has not started at once: %s", s.notices)
		}
	})
}

// Each statement that needs a queued table, or the readers of its input, behaves as if the table had started.
func TestStatementsWaitForQueuedTables(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=2")
		s := r.createLargeJob()
		s.expect("CREATE TABLE once (k INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '"+t.TempDir()+"')", "")
		s.expect("CREATE DATABASE other", "")
		for i, c := range [][3]string{
			{"TABLE m1", "SELECT @.n - m1.n FROM @, m1", "0"},
			{"SELECT g, COUNT(*) AS n FROM bag GROUP BY g", "SELECT n FROM @ WHERE g = 'a'", "1"},
			{"TABLE m2", "DROP MATERIALIZED TABLE m2", "!is read by @"},
			{"TABLE m3", "DROP MATERIALIZED TABLE m3 CASCADE; SHOW MATERIALIZED TABLES LIKE '@'", ""},
			{"SELECT n FROM m1, once", "DROP TABLE once", "!is read by the materialized table @"},
			{"TABLE m4", "ALTER MATERIALIZED TABLE m4 RENAME TO renamed; TABLE @", "1"},
			{"TABLE m5", "ALTER MATERIALIZED TABLE m5 AS SELECT n FROM @", "!which depends on it"},
			{"TABLE m6", "ALTER MATERIALIZED TABLE @ SUSPEND; SHOW MATERIALIZED TABLES LIKE '@'", "~SUSPENDED"},
			{"TABLE m6", "CREATE OR ALTER MATERIALIZED TABLE @ AS SELECT n + 1 AS n FROM m6; TABLE @", "2"},
			{"TABLE bag", "CREATE INDEX by_n ON @ (n); SELECT g FROM @ WHERE n = 1", "a"},
			{"TABLE m7", "CREATE MATERIALIZED TABLE apart AS TABLE @ UNION ALL SELECT n FROM feed WHERE n < 0; TABLE apart", "1"},
			{"TABLE m8", "DROP MATERIALIZED TABLE @; SHOW MATERIALIZED TABLES LIKE '@'", ""},
		} {
			name := fmt.Sprint("q", i)
			queue(s, name, c[0])
			s.expect(strings.ReplaceAll(c[1], "@", name), strings.ReplaceAll(c[2], "@", name))
		}
		queue(s, "other.q", "TABLE m1")
		s.expect("DROP DATABASE other CASCADE", "!write DROP MATERIALIZED TABLE first")
		r.cli(0, "1 row", "sql", "-e", "TABLE other.q")
		r.advances("TABLE q5")
	})
}

func TestQueuedTablesGetTheSameWarnings(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		s := r.createBag()
		const query = "SELECT a.g FROM bag a JOIN bag b ON a.g = b.g AND ABS(a.n - b.n) < 5"
		s.notices = ""
		s.expect("CREATE MATERIALIZED TABLE t"+eachSecond+query, "")
		direct, _, _ := strings.Cut(s.notices, "materialized table t is created")
		s.expect("DROP MATERIALIZED TABLE t", "")
		growJob(s, "bag")
		queue(s, "t", query)
		if got, _, _ := strings.Cut(s.notices, "materialized table t is created"); got != direct || direct == "" {
			t.Errorf("got %q, want %q", got, direct)
		}
	})
}

// A table whose rows would depend on when it starts, or that would not share the job, is not queued.
func TestOnlyTablesOfTheJobAreQueued(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=4")
		s := r.createLargeJob()
		s.expect("ALTER MATERIALIZED TABLE m1 SUSPEND", "")
		for i, query := range []string{"TABLE m1", "SELECT g FROM bag UNION ALL SELECT g FROM feed", "SELECT t1.g FROM t1, m2"} {
			s.expect(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d AS %s", i, query), "")
		}
		s.expect("DROP MATERIALIZED TABLE m3; TABLE m4; DROP MATERIALIZED TABLE m4; TABLE m5; ALTER MATERIALIZED TABLE m1 RESUME", "~1")
		if strings.Contains(s.notices, queuedNote) || strings.Contains(s.notices, "remain in the store") {
			t.Error(s.notices)
		}
	})
}

func TestConcurrentCreatesShareAChange(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 3)
		s := r.createLargeJob()
		const tables = 8 // two statements create the first one
		before := r.changes()
		sessions, results := make([]*pgSession, tables+1), make([]string, tables+1)
		var all sync.WaitGroup
		for i := range sessions {
			c := pgConnect(t, r.ports[i%3], "")
			if sessions[i] = c; i%2 == 1 {
				c.expect("SET 'state.backend.type' = 'pebble'", "")
			}
			all.Go(func() {
				results[i] = c.run(fmt.Sprintf("CREATE MATERIALIZED TABLE t%d AS SELECT g, SUM(n) + %[1]d AS n FROM bag GROUP BY g", i%tables))
			})
		}
		all.Wait()
		if (results[0] == "") == (results[tables] == "") || strings.Join(results[1:tables], "") != "" {
			t.Fatalf("only one of the statements with the same name must fail: %q", results)
		}
		for i, c := range sessions {
			s.expect(fmt.Sprint("SELECT n FROM t", i%tables), fmt.Sprint(1+i%tables))
			if strings.Contains(c.notices, "state.backend.type") != (i%2 == 1) {
				t.Errorf("statement %d has the notices %q", i, c.notices)
			}
		}
		if n := r.changes() - before; n > 2 || runningJobs(s) != 1 {
			t.Errorf("%d tables took %d changes, and %d jobs run", tables, n, runningJobs(s))
		}
	})
}

func TestQueueSurvivesKills(t *testing.T) {
	for step := 1; step <= 2; step++ {
		for _, after := range []bool{false, true} {
			bubble.Run(t, fmt.Sprint("step ", step, " after ", after), func(t *testing.T) {
				r := newChangeRig(t, 3)
				s := r.createLargeJob()
				r.kill(0, step, after, func(string) {
					queue(s, "one", "TABLE m1")
					queue(s, "two", "TABLE one")
				})
				awaitState(r.session(), "two", "RUNNING")
				r.settled()
				r.advances("TABLE two")
			})
		}
	}
}

func TestQueuedTablesFailAlone(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		s := r.createLargeJob()
		dir := t.TempDir()
		addInput(t, dir, "1", "7\n")
		declare := "CREATE TABLE factors (f INT) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '" + dir + "')"
		s.expect(declare, "")
		queue(s, "bad", "SELECT n * f AS n FROM m1, factors")
		queue(s, "above", "TABLE bad")
		queue(s, "dropped", "TABLE bad")
		queue(s, "dropped_too", "TABLE dropped")
		queue(s, "replaced", "TABLE bad")
		queue(s, "altered", "TABLE bad")
		queue(s, "good", "TABLE m1")
		objects, _ := r.last().Objects(t.Context())
		// As a DROP that has looked for readers just before the CREATE.
		if err := r.last().PutObject(t.Context(), web.ObjectChange{Key: tableKey("factors"), Old: objects[tableKey("factors")]}); err != nil {
			t.Fatal(err)
		}
		s.expect("TABLE above", "!its input bad has failed")
		r.advances("TABLE good")
		s.expect("SHOW MATERIALIZED TABLES LIKE 'bad'", "~FAILED|||||it could not be added to its job: materialized table bad reads factors")
		s.expect("CREATE MATERIALIZED TABLE more AS TABLE bad", "!RESUME it, or drop it")
		s.expect("ALTER MATERIALIZED TABLE above RESUME", "!materialized table bad has failed")
		r.cli(0, "ALTER MATERIALIZED TABLE `bad` RESUME", "why", "bad")
		s.expect("SHOW CREATE MATERIALIZED TABLE bad", "~factors")
		s.expect("DROP MATERIALIZED TABLE dropped", "!is read by dropped_too")
		s.expect("DROP MATERIALIZED TABLE dropped CASCADE; SHOW MATERIALIZED TABLES LIKE 'dropped%'", "")
		s.expect("CREATE OR ALTER MATERIALIZED TABLE replaced"+eachSecond+"TABLE m1; ALTER MATERIALIZED TABLE altered AS TABLE replaced", "")
		r.advances("TABLE altered")
		s.expect(declare+"; ALTER MATERIALIZED TABLE bad RESUME; ALTER MATERIALIZED TABLE above RESUME", "")
		s.await("TABLE above", "21")
	})
}

func TestQueueOutlastsRollbacks(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=2")
		s := r.createLargeJob()
		s.expect("CREATE MATERIALIZED TABLE apart AS TABLE feed", "")
		queue(s, "counts", "SELECT g, COUNT(*) AS n FROM bag GROUP BY g")
		r.at(2, func(func() (any, error)) (any, error) { return metadata.ErrExists, nil })
		queue(s, "retried", "TABLE m1")
		r.advances("TABLE retried")

		r.mu.Lock()
		r.hook = func(c *metadata.PutChange, propose func() (any, error)) (any, error) {
			if c.Change.Step == 2 && c.Add != nil {
				return metadata.ErrExists, nil
			}
			return propose()
		}
		r.mu.Unlock()
		before := r.changes()
		queue(s, "undone", "TABLE counts")
		began := time.Now()
		for _, query := range []string{"TABLE undone", "SELECT n FROM undone WHERE g = 'a'"} {
			s.expect("SET statement_timeout = '1s'", "")
			s.expect(query, "!timeout")
		}
		s.expect("SET statement_timeout = 0; DROP MATERIALIZED TABLE apart", "")
		if time.Since(began) > 5*time.Second {
			t.Errorf("the statements have waited for the queue for %v", time.Since(began))
		}
		s.expect("TABLE undone", "!rolled back")
		r.advances("TABLE retried")
		if r.changes() != before+1+5 { // with the DROP
			t.Errorf("a change that is always rolled back was tried %d times", r.changes()-before-1)
		}
		r.at(0, nil)
		s.expect("DROP MATERIALIZED TABLE counts", "!is read by undone")
		s.expect("ALTER MATERIALIZED TABLE counts AS SELECT g, CAST(n AS BIGINT) AS n FROM bag GROUP BY g, n", "") // it has another key
		s.expect("ALTER MATERIALIZED TABLE undone RESUME", "")
		r.advances("SELECT COUNT(*) FROM undone")
	})
}

// A client of release 0.5 would not see that a queued table reads the table that it drops.
func TestOlderClientsGetNoQueuedTables(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		queue(r.createLargeJob(), "late", "TABLE m1")
		c := newClient(t, r.last().url())
		hasQueued := func(objects map[string]string, err error) bool {
			if err != nil {
				t.Fatal(err)
			}
			return slices.ContainsFunc(slices.Collect(maps.Values(objects)), catalog.MayBeQueued)
		}
		if !hasQueued(c.Catalog(t.Context(), "")) {
			t.Error("a client of this release has waited for the queue")
		}
		request := client.Request{Method: "GET", Path: "/weir/v1/catalog"}
		older, err := client.Call[web.ObjectList](t.Context(), c.With(web.SecretsHeader, "include"), request)
		if hasQueued(older.Objects, err) {
			t.Error("an older client has got a queued table")
		}
	})
}

func TestAQueueThatKeepsLosingIsReported(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		r := newChangeRig(t, 1)
		s := r.createLargeJob()
		r.mu.Lock()
		r.hook = func(*metadata.PutChange, func() (any, error)) (any, error) {
			wait.Elapse(3 * time.Second) // each attempt plans all tables
			return metadata.ErrChanged, nil
		}
		r.mu.Unlock()
		queue(s, "late", "TABLE m1")
		wait.Elapse(3 * time.Minute) // beyond the time for which a table may be queued
		if _, out, _ := node(t, nil, "why", "late", "--data-dir", r.last().dir); !strings.Contains(out, "has not joined its job for minutes") {
			t.Errorf("weir why says: %s", out)
		}
		r.at(0, nil)
		r.advances("TABLE late")
	})
}

// A statement is refused when the job is full, and no table that was accepted fails for that.
func TestQueueStaysWithinTheLimitOfAJob(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		s := newChangeRig(t, 1).createLargeJob()
		comment, answer := strings.Repeat("x", 60_000), ""
		for i := 0; i < 130 && answer == ""; i++ {
			answer = s.run(fmt.Sprintf("CREATE MATERIALIZED TABLE wide%d COMMENT '%s'%sTABLE m1", i, comment, eachSecond))
		}
		expectText(t, answer, "split a script into several jobs")
		wait.Until(t, "all tables run", func() bool { return !strings.Contains(s.run("SHOW MATERIALIZED TABLES"), "FILLING") })
		if all := s.run("SHOW MATERIALIZED TABLES"); strings.Contains(all, "FAILED") || strings.Count(all, "RUNNING") < 120 {
			t.Errorf("the tables are %.500s", all)
		}
	})
}

func TestQueuedTablesHaveTheirAuthorsRights(t *testing.T) {
	bubble.Test(t, func(t *testing.T) {
		c := startTeams(t, twoTeams)
		ann, root := c.pg("ann"), c.pg("root")
		createPay(ann)
		growJob(ann, "pay")
		queue(root, "by_root", "TABLE pay")
		queue(ann, "by_ann", "TABLE by_root")
		forged := strings.ReplaceAll(c.definition("by_ann"), "by_ann", "forged") // with ann's signature
		login := c.rest("bob")
		put := login.call("POST", "https://"+c.Access.Address+"/weir/v1/catalog", web.ObjectChange{Key: tableKey("forged"), Text: forged})
		if !strings.Contains(put, ofBilling) || c.definition("forged") != "" {
			t.Errorf("bob has queued a table for the job of another team: %s", put)
		}
		ann.expect("TABLE by_ann", "a|4711")
		c.editRules(twoTeams, twoTeams+"tables: [{names: [pay, m1, 'o*'], alter: {groups: [billing, oncall]}}]\n")
		otto := c.pg("otto") // he may alter only some tables of the job
		otto.expect("CREATE MATERIALIZED TABLE own"+eachSecond+"TABLE pay; TABLE own; DROP MATERIALIZED TABLE own", "a|4711")
		if !strings.Contains(otto.notices, "cannot join the job") {
			t.Errorf("otto's table has not got a job of its own: %s", otto.notices)
		}
		c.expectOwner("group:billing", "by_root", "by_ann")
		if users := c.weir("root", "changes"); !strings.Contains(users, "root") || runningJobs(root) != 1 {
			t.Errorf("root's table was not added as root: %s", users)
		}
	})
}

func TestQueuedTablesCopyTheirSources(t *testing.T) {
	a := attachShop(t, shopSchema+"; CREATE TABLE extra (id int PRIMARY KEY); INSERT INTO extra VALUES (1)")
	a.create("ids", "SELECT id FROM shop.public.orders", "")
	growJob(a.s, "ids")
	queue(a.s, "totals", "SELECT name, sum(cents) AS cents FROM shop.public.orders JOIN shop.public.customers c ON c.id = customer GROUP BY 1")
	a.exec("UPDATE orders SET cents = 11 WHERE id = 1; INSERT INTO extra VALUES (2)")
	queue(a.s, "total", "SELECT sum(cents) + (SELECT count(*) FROM shop.public.extra) AS n FROM totals")
	a.s.await("TABLE total", "63")
	a.exec("DELETE FROM orders WHERE id = 3")
	a.s.await("TABLE total", "33")
	if runningJobs(a.s) != 1 {
		t.Error(a.s.run("SHOW JOBS"))
	}
}
