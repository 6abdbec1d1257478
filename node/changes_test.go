package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/web"
)

// changeRig is a cluster with the table feed, whose leader calls a hook for each step of a change.
type changeRig struct {
	t     *testing.T
	nodes []*testNode // the live ones; the first was the first leader
	ports []int
	feed  string
	rows  int

	mu   sync.Mutex
	hook func(c *metadata.PutChange, propose func() (any, error)) (any, error)
}

func newChangeRig(t *testing.T, nodes int, define ...string) *changeRig {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	r := &changeRig{t: t}
	define = append(define, sharedStore(t), "heartbeat.interval=500ms", "parallelism.default=1")
	for i := range nodes {
		r.ports = append(r.ports, portblock.For(t))
		r.nodes = append(r.nodes, startNode(t, nil, append(define, fmt.Sprint("weir.postgres.port=", r.ports[i]))...))
		if i == 0 {
			r.nodes[0].p.Metadata.Adds = hookedProposer{r, r.nodes[0].p.Metadata.Adds}
			define = append(define, "weir.join="+r.nodes[0].gossip())
		}
	}
	wait.Until(t, "the cluster has formed", func() bool {
		return r.nodes[0].Leading() == nil && !slices.ContainsFunc(r.nodes, func(n *testNode) bool {
			q := n.p.Metadata.Seat.Quorum()
			return q == nil || q.Running != nodes
		})
	})
	r.feed = createFeed(r.session())
	r.addRow()
	return r
}

type hookedProposer struct {
	rig  *changeRig
	real metadata.Proposer
}

func (p hookedProposer) Propose(ctx context.Context, command []byte) (any, error) {
	p.rig.mu.Lock()
	hook := p.rig.hook
	p.rig.mu.Unlock()
	_, decoded, _ := metadata.Decode(command)
	step, isStep := decoded.(*metadata.PutChange)
	if !isStep || hook == nil {
		return p.real.Propose(ctx, command)
	}
	return hook(step, func() (any, error) { return p.real.Propose(ctx, command) })
}

// at lets do take the place of the first proposal of a step.
func (r *changeRig) at(step int, do func(propose func() (any, error)) (any, error)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.hook = func(c *metadata.PutChange, propose func() (any, error)) (any, error) {
		if c.Change.Step != step {
			return propose()
		}
		r.mu.Lock()
		r.hook = nil
		r.mu.Unlock()
		return do(propose)
	}
}

func (r *changeRig) last() *testNode     { return r.nodes[len(r.nodes)-1] }
func (r *changeRig) session() *pgSession { return pgConnect(r.t, r.ports[len(r.ports)-1], "") }

func (r *changeRig) addRow() {
	r.rows++
	addInput(r.t, r.feed, fmt.Sprint(r.rows), fmt.Sprintf("a,%d\n", r.rows))
}

// cli runs a command against the last node, and checks its status and its output.
func (r *changeRig) cli(status int, want string, args ...string) string {
	r.t.Helper()
	code, out, errOut := node(r.t, nil, append(args, "--data-dir", r.last().dir)...)
	if code != status || !strings.Contains(out+errOut, want) {
		r.t.Fatalf("%q: status %d, want %d and %q in\n%s%s", args, code, status, want, out, errOut)
	}
	return out
}

// settled waits until no change is open and one job runs. It returns that job, and the last change.
func (r *changeRig) settled() (j metadata.Job, c metadata.Change) {
	r.t.Helper()
	wait.Until(r.t, "one version runs", func() bool {
		i := slices.IndexFunc(r.nodes, func(n *testNode) bool { return n.Leading() == nil })
		if i < 0 {
			return false
		}
		records := r.nodes[i].p.Metadata.Records
		if len(records.OpenChanges()) > 0 {
			return false
		}
		for _, later := range records.Changes() {
			c = later
		}
		live := records.JobsIf(func(j *metadata.Job) bool { return j.Ended == 0 })
		if len(live) != 1 {
			r.t.Fatalf("%d jobs run", len(live))
		}
		j = live[0]
		return r.nodes[i].state(string(j.ID)) == "RUNNING"
	})
	return j, c
}

func (r *changeRig) createBag() *pgSession {
	s := r.session()
	s.expect("CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	s.await("TABLE bag", "a|1")
	return s
}

// advances checks that a query counts all rows once, also a new one.
func (r *changeRig) advances(query string) {
	r.t.Helper()
	r.addRow()
	r.session().await("SET 'execution.runtime-mode' = 'batch'; "+query, fmt.Sprint(r.rows))
}

// copyScript is a version of the job copy. It defines the view version, and fails at once if that is 0.
func copyScript(out string, version int) string {
	return fmt.Sprintf(`SET 'pipeline.name' = 'copy'; SET 'execution.checkpointing.interval' = '2s'; CREATE VIEW version AS SELECT %[2]d AS v;
		CREATE TABLE copied (g STRING, n INT) WITH ('connector' = 'filesystem', 'path' = '%[1]s', 'format' = 'csv',
			'sink.rolling-policy.rollover-interval' = '1 ms');
		CREATE TABLE ticks (k INT) WITH ('connector' = 'datagen', 'rows-per-second' = '5', 'fields.k.min' = '1', 'fields.k.max' = '9');
		CREATE TABLE nowhere (k INT, n BIGINT) WITH ('connector' = 'blackhole');
		EXECUTE STATEMENT SET BEGIN INSERT INTO copied TABLE feed;
			INSERT INTO nowhere SELECT k, COUNT(*) / (k * %[2]d) FROM ticks GROUP BY k; END;`, out, version)
}

func (r *changeRig) startCopy() (out string) {
	out = r.t.TempDir()
	r.cli(0, "", "sql", "-e", copyScript(out, 1))
	r.settled()
	return out
}

// kill makes a node vanish at a step of the change that run begins through the second node. It returns when run has.
func (r *changeRig) kill(victim, step int, after bool, run func(dir string)) {
	n, dead := r.nodes[victim], make(chan struct{})
	r.at(step, func(propose func() (any, error)) (result any, err error) {
		if after {
			result, err = propose()
		}
		n.p.Network.(*bubble.Host).Crash()
		close(dead)
		if victim == 0 {
			return nil, consensus.ErrUncertain
		}
		return result, err
	})
	var client sync.WaitGroup
	client.Go(func() { run(r.nodes[1].dir) })
	<-dead
	n.p.Close()
	client.Wait()
	r.nodes, r.ports = slices.Delete(r.nodes, victim, victim+1), slices.Delete(r.ports, victim, victim+1)
}

// eachKill runs a test for each moment at which the leader, or the node of the client, can be lost.
func eachKill(t *testing.T, steps int, test func(r *changeRig, kill func(run func(dir string)))) {
	for step := 1; step <= steps; step++ {
		for i, moment := range []string{"leader before", "leader after", "client after"} {
			bubble.Run(t, fmt.Sprint(moment, " step ", step), func(t *testing.T) {
				r := newChangeRig(t, 3)
				test(r, func(run func(string)) { r.kill(i/2, step, i > 0, run) })
			})
		}
	}
}

func TestCreateSurvivesKills(t *testing.T) {
	eachKill(t, 3, func(r *changeRig, kill func(func(string))) {
		r.createBag()
		served := pgConnect(r.t, r.ports[1], "")
		kill(func(string) { served.run("CREATE MATERIALIZED TABLE total AS SELECT COUNT(*) AS n FROM bag") })
		j, _ := r.settled()
		r.advances("TABLE total")
		r.session().expect("SHOW MATERIALIZED TABLES", "~"+string(j.ID))
		r.session().expect("DROP MATERIALIZED TABLE bag CASCADE", "")
		if kept := r.cli(0, "", "checkpoints", "--json"); strings.Contains(kept, "sql-") {
			r.t.Errorf("checkpoints are left: %s", kept)
		}
	})
}

func TestUpgradeSurvivesKills(t *testing.T) { testUpgradeKills(t, 4, 2, metadata.PhaseDone, "2") }
func TestRollbackSurvivesKills(t *testing.T) {
	testUpgradeKills(t, 6, 0, metadata.PhaseRolledBack, "1")
}

func testUpgradeKills(t *testing.T, steps, version int, outcome metadata.ChangePhase, inCatalog string, flags ...string) {
	eachKill(t, steps, func(r *changeRig, kill func(func(string))) {
		out := r.startCopy()
		kill(func(dir string) {
			node(r.t, nil, append([]string{"sql", "-e", copyScript(out, version), "--upgrade", "copy", "--data-dir", dir}, flags...)...)
		})
		_, c := r.settled()
		if c.Phase != outcome || c.Step != steps {
			r.t.Fatalf("the change is %s after %d steps: %s", c.Phase, c.Step, c.Reason)
		}
		r.session().expect("TABLE version", inCatalog)
		r.advances(copiedOnce)
	})
}

// The old job runs again if the new one is refused, panics, or is cancelled. A lost answer changes nothing.
func TestStatementsAreUndone(t *testing.T) { bubble.Test(t, testStatementsAreUndone) }

func testStatementsAreUndone(t *testing.T) {
	r := newChangeRig(t, 1)
	s := r.createBag()
	for want, fault := range map[string]func(func() (any, error)) (any, error){
		"it already exists": func(func() (any, error)) (any, error) { return metadata.ErrExists, nil },
		"has panicked":      func(func() (any, error)) (any, error) { panic("injected") },
		"was cancelled": func(propose func() (any, error)) (any, error) {
			if _, err := r.last().CancelChange(t.Context(), string(r.last().p.Metadata.Records.OpenChanges()[0].Old[0].Job)); err != nil {
				t.Error(err)
			}
			return propose()
		},
	} {
		r.at(2, fault)
		s.expect("CREATE MATERIALIZED TABLE total AS SELECT COUNT(*) AS n FROM bag", "!"+want)
		r.advances("SELECT COUNT(*) FROM bag")
	}
	r.at(2, func(propose func() (any, error)) (any, error) { _, _ = propose(); return nil, consensus.ErrUncertain })
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT COUNT(*) AS n FROM bag", "")
	r.advances("TABLE total")

	s.expect("ALTER MATERIALIZED TABLE total SUSPEND", "")
	before, _ := r.settled()
	s.expect("ALTER MATERIALIZED TABLE total SUSPEND", "")
	r.last().p.Peers.Update(func(m *cluster.Meta) { m.KnowsChanges = false })
	wait.Until(t, "gossip has it", func() bool { return !r.last().p.Peers.Members()[0].KnowsChanges })
	s.expect("CREATE INDEX ON bag (n)", "!upgrade all nodes")
	r.last().p.Peers.Update(func(m *cluster.Meta) { m.Roles = cluster.TaskManager })
	wait.Until(t, "gossip has it", func() bool { return r.last().p.Peers.Members()[0].Roles == cluster.TaskManager })
	s.expect("ALTER MATERIALIZED TABLE total RESUME", "!cannot plan the job of these tables")
	if r.last().state(string(before.ID)) != "RUNNING" {
		t.Error("a statement without an effect has ended the job")
	}
}

func TestTablesKeepTheirTuning(t *testing.T) { bubble.Test(t, testTablesKeepTheirTuning) }

func testTablesKeepTheirTuning(t *testing.T) {
	const timeout = "execution.checkpointing.timeout"
	r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=3")
	s := r.createBag()
	has := func(parallelism int) string {
		t.Helper()
		j, _ := r.settled()
		if j.Parallelism != parallelism || leader.OptionsOf(j).Checkpointing.Timeout != 77_000 {
			t.Fatalf("the job has the parallelism %d, and %s", j.Parallelism, j.Options)
		}
		r.advances("SELECT COUNT(*) FROM bag")
		return string(j.ID)
	}
	j, _ := r.settled()
	r.cli(0, "", "rescale", string(j.ID), "--parallelism", "3")
	r.cli(0, "", "config", "set", "--job", string(j.ID), timeout+"=77s")
	r.cli(0, "", "sql", "-e", copyScript(t.TempDir(), 1)) // it waits for a slot
	r.at(2, func(propose func() (any, error)) (any, error) {
		slots, err := r.last().Slots(t.Context())
		if err != nil || slots.Required < 3 {
			t.Errorf("between two versions, an elastic cluster sees %+v: %v", slots, err)
		}
		return propose()
	})
	s.expect("CREATE INDEX ON bag (n)", "")
	r.advances("SELECT COUNT(*) FROM bag")
	r.cli(0, "", "cancel", "copy")
	id := has(3)

	resume := web.ResumeStatement(web.Job{Name: web.TableJobPrefix + "default_catalog.default_database.bag"})
	r.cli(1, "CREATE OR ALTER", "sql", "-e", "INSERT INTO copied TABLE feed", "--upgrade", id)
	r.cli(0, resume, "stop", id)
	r.cli(1, resume, "resume", id, "--from-savepoint", id)
	s.expect(resume, "")
	has(3)
	s.expect("SET 'parallelism.default' = '2'; CREATE OR ALTER MATERIALIZED TABLE bag AS TABLE feed", "")
	has(2)
	s.expect("SET 'parallelism.default' = '1'; ALTER MATERIALIZED TABLE bag SUSPEND; "+resume, "")
	r.cli(0, "version 5 runs as job "+has(1), "changes", id, "--watch")
}

func TestUpgradesKeepTheirTuning(t *testing.T) { bubble.Test(t, testUpgradesKeepTheirTuning) }

func testUpgradesKeepTheirTuning(t *testing.T) {
	r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=3")
	out := r.startCopy()
	isTuned := func(version int) string {
		t.Helper()
		j, _ := r.settled()
		o := leader.OptionsOf(j)
		if j.Parallelism != 1 || len(o.Scaling.Operators) == 0 || o.Checkpointing.Interval != 3_600_000 || o.Version != version {
			t.Fatalf("the job has the parallelism %d, and %s", j.Parallelism, j.Options)
		}
		return string(j.ID)
	}
	r.cli(0, "", "rescale", "copy", "--operator", "GroupAggregate=3")
	r.cli(0, "", "config", "set", "--job", "copy", "execution.checkpointing.interval=1h")
	r.cli(0, "keeps the execution.checkpointing.interval", "sql", "-e", copyScript(out, 2), "--upgrade", "copy")
	r.cli(1, "is not being changed", "changes", isTuned(2), "--cancel")

	var client sync.WaitGroup
	client.Go(func() { r.cli(1, "was cancelled", "sql", "-e", copyScript(out, 3), "--upgrade", "copy") })
	wait.Until(t, "the new version runs", func() bool { return strings.Contains(r.cli(0, "", "changes"), "verifying") })
	r.session().expect("DROP VIEW version", "!has just changed it")
	r.cli(0, "the old version is running again", "changes", "copy", "--cancel")
	client.Wait()
	id := isTuned(2)
	r.cli(0, "", "stop", id)
	r.cli(0, "is resumed as", "resume", id, "--from-savepoint", id)
	r.cli(1, "two versions would repeat their output", "resume", id, "--from-savepoint", id)
	isTuned(2)
	r.cli(0, "", "sql", "-e", strings.Replace(copyScript(out, 4), "'2s'", "'1s'", 1), "--upgrade", "copy")
	r.advances(copiedOnce)
}

// The next job builds on the files of a large table. They outlive the directories of the earlier jobs.
func TestStatementsDoNotRewriteState(t *testing.T) { bubble.Test(t, testStatementsDoNotRewriteState) }

func testStatementsDoNotRewriteState(t *testing.T) {
	r := newChangeRig(t, 1, "taskmanager.numberOfTaskSlots=2")
	s := r.session()
	const big = "MATERIALIZED TABLE big (PRIMARY KEY (n) NOT ENFORCED)" + eachSecond + "SELECT * FROM texts UNION ALL SELECT n, g FROM feed"
	s.expect(`CREATE TABLE texts (n INT, g STRING) WITH ('connector' = 'datagen', 'rows-per-second' = '100000', 'fields.g.length' = '4000',
		'fields.n.kind' = 'sequence', 'fields.n.start' = '1001', 'fields.n.end' = '13000');
		CREATE `+big, "")
	s.await("SELECT COUNT(*) FROM big", "12001")
	const digest = "SELECT COUNT(*), MIN(MD5(g)), MAX(MD5(g)) FROM big WHERE n > 1000"
	want := s.run(digest)
	for _, statement := range []string{
		"CREATE MATERIALIZED TABLE total AS SELECT COUNT(*) AS n FROM big", "CREATE INDEX ON big (n DESC)", "DROP MATERIALIZED TABLE total",
		"SET 'parallelism.default' = '2'; CREATE OR ALTER " + big,
	} {
		s.expect(statement, "")
		r.advances("SELECT COUNT(*) FROM big WHERE n < 1000")
		j, _ := r.settled()
		all, err := r.last().Checkpoints(t.Context(), string(j.ID))
		rewrites := func(c web.Checkpoint) bool { return c.Size > 8<<20 }
		if err != nil || len(all.History) == 0 || j.Parallelism == 1 && slices.ContainsFunc(all.History, rewrites) {
			t.Errorf("%s: the job starts from %s, and has written %+v: %v", statement, j.Restore, all.History, err)
		}
		s.expect(digest, want)
		r.cli(0, "", "checkpoints", "verify", "big")
	}
}
