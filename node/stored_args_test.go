//go:build !weir_lean || weir_sql

package node

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

const blackholeScript = `CREATE TEMPORARY TABLE src (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '10');
CREATE TEMPORARY TABLE dst (n BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO dst SELECT n FROM src;`

// The script is submitted over HTTP, replicated, sent to a slot in another node, and read again by the next leader.
func TestAScriptOfSeveralMegabytes(t *testing.T) { bubble.Test(t, testAScriptOfSeveralMegabytes) }

func testAScriptOfSeveralMegabytes(t *testing.T) {
	opts := []string{sharedStore(t), "weir.node.roles=jobmanager", "weir.raft.election-timeout=1min"}
	a := startNode(t, nil, opts...).leads(0)
	b := startNode(t, nil, append(opts, "weir.join="+a.gossip())...)
	worker := startNode(t, nil, opts[0], "weir.join="+a.gossip(), "weir.node.roles=taskmanager")
	a.leads(1)
	size := 3 << 20
	if testing.Short() { // each megabyte takes most of a second
		size = 1<<20 + 1
	}
	var noise strings.Builder
	for r := rand.New(rand.NewPCG(1, 2)); noise.Len() < size; {
		fmt.Fprintf(&noise, "%x ", r.Uint64())
	}
	script := "/* " + noise.String() + "*/\n" + blackholeScript
	c := newClient(t, worker.url())
	id, err := c.Submit(a.ctx, web.Submission{Program: "sql", Params: map[string]string{"script": script}})
	if err != nil {
		t.Fatalf("%.300v", err)
	}
	a.await("it runs", func() bool { return a.p.Engine.Env.Jobs.Status(flow.JobID(id)).State == scheduler.Running })
	b.await("the other jobmanager has the script", func() bool {
		j, _ := b.p.Metadata.Find(id)
		args, err := b.p.Metadata.ArgsOf(j)
		return err == nil && slices.Contains(args, "script="+script)
	})
}

// A script that fits into no URL runs on all nodes, also at the limit, and with characters that JSON may escape.
func TestLongScriptsRunExactlyOnceOnThreeNodes(t *testing.T) {
	bubble.Test(t, testLongScriptsRunExactlyOnceOnThreeNodes)
}

func testLongScriptsRunExactlyOnceOnThreeNodes(t *testing.T) {
	shared := sharedStore(t)
	a := startNode(t, nil, shared)
	b := startNode(t, nil, shared, "weir.join="+a.gossip())
	startNode(t, nil, shared, "weir.join="+a.gossip())
	c := newClient(t, b.url())
	const rows = 300
	submit := func(size int, out string) (string, error) {
		script := fmt.Sprintf(`CREATE TEMPORARY TABLE src (n BIGINT) WITH ('connector' = 'datagen', 'fields.n.kind' = 'sequence',
  'fields.n.start' = '1', 'fields.n.end' = '%d');
CREATE TEMPORARY TABLE dst (n BIGINT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv');
INSERT INTO dst SELECT n FROM src; -- `, rows, out)
		script += strings.Repeat("<", size-len(script))
		return c.Submit(a.ctx, web.Submission{Program: "sql", Parallelism: 3, Params: map[string]string{"script": script, "name": "long"}})
	}
	sizes := []int{10_000, 5_000_000, leader.MaxParamBytes}
	if testing.Short() { // planning megabytes takes seconds
		sizes = []int{10_000, 100_000}
	}
	for _, size := range sizes {
		a.leads(3)
		b.await("it knows the leader", func() bool { return b.p.Metadata.LeaderURL() != "" })
		out := t.TempDir()
		id, err := submit(size, out)
		if err != nil {
			t.Fatalf("%d bytes: %.300v", size, err)
		}
		a.await("it ends", func() bool { // state would mask the secrets of the script at each poll
			j, _ := a.p.Metadata.Records.Job(flow.JobID(id))
			return j.Ended != 0
		})
		got := committedLines(t, out)
		if distinct := slices.Compact(slices.Clone(got)); a.state(id) != "FINISHED" || len(got) != rows || len(distinct) != rows {
			t.Errorf("%d bytes: the job is %s with %d rows, of which %d differ", size, a.state(id), len(got), len(distinct))
		}
	}
	if testing.Short() {
		return
	}
	if _, err := submit(leader.MaxParamBytes+1, t.TempDir()); err == nil || !strings.Contains(err.Error(), "split a script") {
		t.Errorf("one byte above the limit: %.300v", err)
	}
}

func TestStopPrintsOneShortCommandThatResumesASQLJob(t *testing.T) {
	bubble.Test(t, testStopPrintsOneShortCommandThatResumesASQLJob)
}

func testStopPrintsOneShortCommandThatResumesASQLJob(t *testing.T) {
	a := startNode(t, nil).leads(1)
	asked := web.Submission{
		Program: "sql", Params: map[string]string{"script": blackholeScript, "name": "orders"},
		Settings: map[string]string{"execution.checkpointing.interval": "7s"},
	}
	id, err := a.Submit(a.ctx, asked)
	if err != nil {
		t.Fatal(err)
	}
	a.await("it runs", func() bool { return a.state(id) == "RUNNING" })
	a.command(1, "only a job that has ended", "resume", id, "--from-savepoint", id)
	code, text, errOut := node(t, nil, "stop", id, "--data-dir", a.dir)
	_, line, found := strings.Cut(strings.TrimSpace(text), "resume with: node ")
	if code != 0 || !found || strings.Contains(line, "\n") || strings.Contains(line, "INSERT") {
		t.Fatalf("status %d\n%s%s", code, text, errOut)
	}
	if code, text, errOut = node(t, nil, words(line)...); code != 0 {
		t.Fatalf("%s\nstatus %d\n%s%s", line, code, text, errOut)
	}
	next := strings.TrimSpace(text[strings.LastIndexByte(text, ' '):])
	a.await("it runs again", func() bool { return a.state(next) == "RUNNING" })
	j, err := a.Job(a.ctx, next)
	if c := j.Config; err != nil || c.FromSavepoint == "" || c.Params["name"] != "orders" || !maps.Equal(c.Settings, asked.Settings) {
		t.Errorf("%+v %v", c, err)
	}
}

// committedLines returns the lines of a file sink's finished parts, sorted.
func committedLines(t *testing.T, dir string) (lines []string) {
	t.Helper()
	parts, err := filepath.Glob(filepath.Join(dir, "part-*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range parts {
		text, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.Fields(string(text))...)
	}
	slices.Sort(lines)
	return lines
}

func TestANewClusterListsTheNamesOfSQLJobs(t *testing.T) {
	bubble.Test(t, testANewClusterListsTheNamesOfSQLJobs)
}

func testANewClusterListsTheNamesOfSQLJobs(t *testing.T) {
	shared := sharedStore(t)
	old := startNode(t, nil, shared, "execution.checkpointing.interval=100ms").leads(1)
	id := old.submit("sql", 1, map[string]string{"script": blackholeScript, "name": "orders"})
	fresh := startNode(t, nil, shared).leads(1)
	fresh.await("the listing has the job's name", func() bool {
		all, err := fresh.Kept(fresh.ctx)
		return err == nil && len(all) == 1 && all[0].Job == id && all[0].Name == "orders"
	})
}
