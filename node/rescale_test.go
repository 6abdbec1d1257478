package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// tally says that a key has had Count numbers.
type tally struct{ Key, Count int64 }

// talliedJob counts numbers by key for ever. Its operator "work" takes the time that the parameter cost says for each.
func talliedJob() Job { return refusingTalliedJob(new(atomic.Bool)) }

// refusingTalliedJob is talliedJob, whose operator "work" fails to open while refuseOpen is set.
func refusingTalliedJob(refuseOpen *atomic.Bool) Job {
	return Job{
		Name: "tallied", Params: []registry.Param{{Name: "output"}, {Name: "cost", Default: "0s"}, {Name: "keys", Default: "64"}},
		Build: func(p map[string]string) (*stream.Job, error) {
			var keys int64
			cost, err := time.ParseDuration(p["cost"])
			if _, scanErr := fmt.Sscan(p["keys"], &keys); err != nil || scanErr != nil {
				return nil, errors.Join(err, scanErr)
			}
			type number = nodetest.Number
			job, keyOf := stream.NewJob("tallied"), func(v *number) int64 { return v.N % keys }
			made := stream.From(job, generator.New(0, nodetest.Fill, generator.Rate(500)), stream.Monotonous[number](), stream.Name("made"))
			seen := made.Filter(func(*number) bool { return true }, stream.Name("seen"))
			worked := stream.ProcessKeyed(stream.KeyBy(seen, keyOf), func() stream.KeyedProcessSpec[int64, number, number] {
				return stream.KeyedProcessSpec[int64, number, number]{
					Open: func(*stream.OpenContext) error {
						if refuseOpen.Load() {
							return errors.New("the port is taken")
						}
						return nil
					},
					Process: func(c *stream.KeyedContext[int64, number], v *number) {
						if cost > 0 {
							wait.Elapse(cost) // the work
						}
						c.Emit(*v)
					},
				}
			}, stream.Name("work"))
			count := stream.Aggregate[number, int64]{Add: func(n *int64, _ *number) { *n++ }}
			stream.Fold(stream.KeyBy(worked, keyOf), count, func(key int64, n *int64) tally { return tally{key, *n} }, stream.Name("count")).
				To(files.JSONSink[tally](p["output"]), stream.Name("out"))
			return job, nil
		},
	}
}

// checkTallies ends a job, and checks that each key has counted up from 1 without a gap or a repetition.
func (n *testNode) checkTallies(id, dir string) {
	n.t.Helper()
	counts := map[int64][]int64{}
	for _, line := range n.drained(id, dir) {
		var v tally
		if err := json.Unmarshal([]byte(line), &v); err != nil {
			n.t.Fatal(err)
		}
		counts[v.Key] = append(counts[v.Key], v.Count)
	}
	for key, all := range counts {
		if slices.Sort(all); all[len(all)-1] != int64(len(all)) || len(slices.Compact(all)) != len(all) {
			n.t.Errorf("key %d has the counts %v", key, all)
		}
	}
}

// drained ends a job, and returns the lines that it has committed.
func (n *testNode) drained(id, dir string) (lines []string) {
	n.t.Helper()
	n.moves(id)
	if _, err := n.Stop(n.ctx, id, web.Stop{Drain: true}); err != nil {
		n.t.Fatal(err)
	}
	names, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			n.t.Fatal(err)
		}
		lines = slices.AppendSeq(lines, strings.Lines(string(text)))
	}
	if len(lines) == 0 {
		n.t.Fatalf("there is no output; log:\n%s", n.log)
	}
	return lines
}

// moves waits until a job runs, and its source has read more.
func (n *testNode) moves(id string) {
	n.t.Helper()
	read := func() (sum int64) {
		for _, r := range n.p.Engine.Env.Stats.Read(flow.JobID(id)) {
			sum += r.Read
		}
		return sum
	}
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	before := read()
	n.await("it reads", func() bool { return read() > before+20 })
}

// layout lists a job's vertices with their parallelism.
func (n *testNode) layout(id string) string {
	n.t.Helper()
	j, err := n.Job(n.ctx, id)
	if err != nil {
		n.t.Fatal(err)
	}
	var all []string
	for _, v := range j.Vertices {
		all = append(all, fmt.Sprintf("%s×%d", v.Name, v.Parallelism))
	}
	return strings.Join(all, ", ")
}

func (n *testNode) runsAs(id, layout string) {
	n.t.Helper()
	n.await("it runs as "+layout, func() bool { return n.layout(id) == layout && n.state(id) == "RUNNING" })
}

// command runs a command against this node, and checks its status and a part of its output.
func (n *testNode) command(status int, want string, args ...string) string {
	n.t.Helper()
	code, out, errOut := node(n.t, nil, append(args, "--data-dir", n.dir)...)
	if code != status || !strings.Contains(out+errOut, want) {
		n.t.Fatalf("%q: status %d, want %d and %q:\n%s%s\nlog:\n%s", args, code, status, want, out, errOut, n.log)
	}
	return out
}

func (n *testNode) preloaded() int {
	_, activated := n.p.Engine.Env.Standbys()
	return activated
}

const preloadAll = "weir.rescale.preload-threshold=1b"

func TestRescaleOperators(t *testing.T) { bubble.Test(t, testRescaleOperators) }

func testRescaleOperators(t *testing.T) {
	var refuseOpen atomic.Bool
	jobs, out := []Job{refusingTalliedJob(&refuseOpen)}, t.TempDir()
	define := []string{"taskmanager.numberOfTaskSlots=3", preloadAll, sharedStore(t)}
	n := startNode(t, jobs, define...).leads(3)
	id := n.submit("tallied", 1, map[string]string{"output": out})
	n.moves(id)
	n.command(0, "is rescaled", "rescale", id, "--operator", "seen=2", "--operator", "cou=3")
	const split = "made×1, seen×2, work×1, count×3, out×1"
	if got := n.layout(id); got != split || n.preloaded() == 0 {
		t.Errorf("%s, with %d subtasks loaded ahead", got, n.preloaded())
	}
	n.command(2, `did you mean count?`, "rescale", id, "--operator", "cuont=2")
	n.command(1, "it needs 4 slots, and there are 3", "rescale", id, "--operator", "work=4")
	n.command(2, "it must be NAME=N", "rescale", id, "--operator", "work")

	n.moves(id)
	attempt := n.p.Engine.Env.Jobs.Status(flow.JobID(id)).Attempt
	refuseOpen.Store(true)
	n.command(1, "the rescale is called off, and the job keeps its parallelism", "rescale", id, "--operator", "work=2")
	refuseOpen.Store(false)
	if _, err := n.Checkpoint(n.ctx, id); err != nil || n.layout(id) != split ||
		n.p.Engine.Env.Jobs.Status(flow.JobID(id)).Attempt != attempt {
		t.Errorf("after a failed preparation: %s, %+v, %v", n.layout(id), n.p.Engine.Env.Jobs.Status(flow.JobID(id)), err)
	}
	n.await("the standbys are dropped", func() bool { left, _ := n.p.Engine.Env.Standbys(); return left == 0 })

	n.p.Close()
	n = startNode(t, jobs, append(define, "weir.node.data-dir="+n.dir)...).movedTo(n.dir)
	n.await("it leads", func() bool { return n.Leading() == nil })
	n.runsAs(id, split)
	n.moves(id)
	n.command(0, "runs with parallelism 2", "rescale", id, "--parallelism", "2")
	n.runsAs(id, "made → seen×2, work×2, count → out×2")
	n.checkTallies(id, out)
}

// State may take far more memory than its checkpoint suggests. Loading ahead then stops, and the rescale goes on without it.
func TestLoadingAheadStopsWhenMemoryRunsOut(t *testing.T) {
	bubble.Test(t, testLoadingAheadStopsWhenMemoryRunsOut)
}

func testLoadingAheadStopsWhenMemoryRunsOut(t *testing.T) {
	n, out := startNode(t, []Job{talliedJob()}, "taskmanager.numberOfTaskSlots=2", preloadAll).leads(2), t.TempDir()
	var asked atomic.Int64
	n.p.Engine.Env.Headroom = func() int64 { return (3 - 2*asked.Add(1)) << 30 } // enough for the first claim only
	id := n.submit("tallied", 1, map[string]string{"output": out})
	n.moves(id)
	n.command(0, "runs with parallelism 2", "rescale", id, "--parallelism", "2")
	if n.says("too little memory for a second copy"); n.preloaded() > 0 {
		t.Errorf("%d subtasks were loaded ahead", n.preloaded())
	}
	n.checkTallies(id, out)
}

func (n *testNode) movedTo(dir string) *testNode {
	n.dir = dir
	return n
}

func TestRescaleOperatorsOfProgram(t *testing.T) {
	if testing.Short() {
		t.Skip("starts processes")
	}
	t.Parallel()
	shared, out := sharedStore(t), t.TempDir()
	n := startNode(t, nil, shared, preloadAll).leads(1)
	n.command(0, "", "run", os.Args[0], "tallied", "--detached", "--param", "output="+out)
	startNode(t, nil, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager")
	id := n.onlyJob()
	n.moves(id)
	n.await("there are two slots", func() bool { _, total, _ := n.p.Engine.Env.Jobs.Slots(); return total == 2 })
	n.command(0, "is rescaled", "rescale", id, "--operator", "count=2")
	n.runsAs(id, "made → seen×1, work×1, count×2, out×1")
	// A worker process that is slow to answer is left out of a listing.
	n.await("a subtask was loaded ahead", func() bool {
		actors, err := n.Actors(n.ctx)
		return err == nil && slices.ContainsFunc(actors, func(a web.Actor) bool {
			d, _ := n.Actor(n.ctx, a.PID)
			return strings.Contains(fmt.Sprint(d), "loaded ahead")
		})
	})
	n.checkTallies(id, out)
}

func (n *testNode) onlyJob() string {
	n.t.Helper()
	jobs, err := n.Jobs(n.ctx)
	if err != nil || len(jobs) != 1 {
		n.t.Fatal(jobs, err)
	}
	return jobs[0].ID
}

// The second aggregate relies on the partitioning of the first, and both on the order of a changelog.
func TestRescaleOperatorsOfSQL(t *testing.T) { bubble.Test(t, testRescaleOperatorsOfSQL) }

func testRescaleOperatorsOfSQL(t *testing.T) {
	n, out := startNode(t, nil, "taskmanager.numberOfTaskSlots=4", preloadAll).leads(4), t.TempDir()
	n.command(0, "", "sql", "-f", nodetest.Put(t, filepath.Join(t.TempDir(), "job.sql"), `
CREATE TABLE made (k INT) WITH ('connector' = 'datagen', 'rows-per-second' = '2000', 'fields.k.min' = '1', 'fields.k.max' = '20');
CREATE TABLE counts (k INT, n BIGINT, versions BIGINT) WITH ('connector' = 'filesystem', 'path' = '`+out+`', 'format' = 'debezium-json');
INSERT INTO counts SELECT k, MAX(n), COUNT(*) FROM (SELECT k, COUNT(*) * 2 AS n FROM made GROUP BY k) WHERE n > 0 GROUP BY k;`))
	id := n.onlyJob()
	spec, _ := n.p.Engine.Env.Jobs.Spec(flow.JobID(id))
	layouts, to := map[string]bool{}, 0
	for _, v := range spec.Graph.Vertices {
		for _, uid := range v.UIDs() {
			n.moves(id)
			to++
			n.command(0, "is rescaled", "rescale", id, "--operator", fmt.Sprintf("%s=%d", uid, 2+to%3))
			layouts[n.layout(id)] = true
		}
	}
	table := map[string]int{}
	for _, line := range n.drained(id, out) {
		var change struct{ Before, After json.RawMessage }
		if err := json.Unmarshal([]byte(line), &change); err != nil {
			t.Fatal(err)
		}
		table[string(change.After)]++
		table[string(change.Before)]--
	}
	delete(table, "null")
	maps.DeleteFunc(table, func(_ string, times int) bool { return times == 0 })
	keys := map[int]bool{}
	for text, times := range table {
		var row struct{ K, Versions int }
		if err := json.Unmarshal([]byte(text), &row); err != nil || times != 1 || row.Versions != 1 || keys[row.K] {
			t.Fatalf("%s is there %d times, %v, in %v after %v", text, times, err, table, layouts)
		}
		keys[row.K] = true
	}
	if len(layouts) < 3 {
		t.Errorf("the job has only run as %v", layouts)
	}
}

// requirements calls Flink's route. bounds has the lower and the upper one of each vertex; none is GET.
func (n *testNode) requirements(id string, bounds ...[2]int) (status int, answer string) {
	n.t.Helper()
	method, all := http.MethodGet, map[string]any{}
	for i, b := range bounds {
		method, all[web.FlinkVertexID(fmt.Sprint(i))] = http.MethodPut, map[string]any{"parallelism": web.Bounds{Lower: b[0], Upper: b[1]}}
	}
	body, _ := json.Marshal(all)
	url := n.url() + "/jobs/" + id + "/resource-requirements"
	req, _ := http.NewRequestWithContext(n.ctx, method, url, strings.NewReader(string(body)))
	req.Header.Set("Content-Type", "application/json")
	resp, err := httpClient(n.t, nil).Do(req)
	if err != nil {
		n.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var text json.RawMessage
	if err := json.NewDecoder(resp.Body).Decode(&text); err != nil {
		n.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

const settleQuickly = "jobmanager.adaptive-scheduler.executing.resource-stabilization-timeout=200ms"

func TestResourceRequirements(t *testing.T) { bubble.Test(t, testResourceRequirements) }

func testResourceRequirements(t *testing.T) {
	jobs, shared, out := []Job{talliedJob()}, sharedStore(t), t.TempDir()
	n := startNode(t, jobs, shared, "taskmanager.numberOfTaskSlots=2", settleQuickly).leads(2)
	id := n.submit("tallied", 1, map[string]string{"output": out})
	n.moves(id)
	if status, text := n.requirements(id, [2]int{1, 1}, [2]int{2, 3}, [2]int{1, 2}); status != http.StatusOK {
		t.Fatal(status, text)
	}
	n.runsAs(id, "made → seen×1, work×2, count → out×2")
	if _, text := n.requirements(id); !strings.Contains(text, `"lowerBound":2,"upperBound":3`) {
		t.Errorf("GET: %s", text)
	}
	n.await("a slot is missing", func() bool { s, _ := n.Slots(n.ctx); return s.Missing == 1 && s.Required == 3 && len(s.Jobs) == 1 })
	if text, _, err := n.Metrics(n.ctx, nil); err != nil || !regexp.MustCompile(`slots_missing\{.*\} 1(\.0)?\n`).Match(text) {
		t.Errorf("the metric is not there: %v\n%s", err, text)
	}
	startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager")
	n.runsAs(id, "made → seen×1, work×3, count → out×2")
	n.await("no slot is missing", func() bool { s, _ := n.Slots(n.ctx); return s.Missing == 0 })
	n.command(0, "runs with parallelism 1", "rescale", id, "--parallelism", "1")
	n.command(0, "off: set job.autoscaler.enabled", "autoscaler", id)
	n.checkTallies(id, out)
}

func TestReactiveMode(t *testing.T) { bubble.Test(t, testReactiveMode) }

func testReactiveMode(t *testing.T) {
	jobs, shared, out := []Job{talliedJob()}, sharedStore(t), t.TempDir()
	n := startNode(t, jobs, shared, "scheduler-mode=reactive", settleQuickly).leads(1)
	id := n.submit("tallied", 5, map[string]string{"output": out})
	n.runsAs(id, "made → seen×1, work×1, count → out×1")
	second := startNode(t, jobs, shared, "weir.join="+n.gossip(), "weir.node.roles=taskmanager", "taskmanager.numberOfTaskSlots=2")
	n.runsAs(id, "made → seen×3, work×3, count → out×3")
	n.command(1, "uses all slots there are", "rescale", id, "--parallelism", "2")
	n.moves(id)
	second.p.Close()
	n.runsAs(id, "made → seen×1, work×1, count → out×1")
	n.checkTallies(id, out)
}

func TestDrainLoadsStateAhead(t *testing.T) { bubble.Test(t, testDrainLoadsStateAhead) }

func testDrainLoadsStateAhead(t *testing.T) {
	jobs, shared, out := []Job{talliedJob()}, sharedStore(t), t.TempDir()
	n := startNode(t, jobs, shared, preloadAll).leads(1)
	join := []string{shared, "weir.join=" + n.gossip(), "weir.node.roles=taskmanager", "weir.leave.timeout=1m"}
	old := startNode(t, jobs, join...).leadsWith(n, 2)
	id := n.submit("tallied", 2, map[string]string{"output": out})
	n.moves(id)
	if _, err := n.Checkpoint(n.ctx, id); err != nil {
		t.Fatal(err)
	}
	startNode(t, jobs, join...).leadsWith(n, 1)
	old.p.Leave(nil)
	n.says("is leaving: what ran there moves: checkpointing")
	n.checkTallies(id, out)
}

func TestAutoscaler(t *testing.T) { bubble.Test(t, testAutoscaler) }

func testAutoscaler(t *testing.T) {
	n := startNode(t, []Job{talliedJob()}, "taskmanager.numberOfTaskSlots=3", "job.autoscaler.enabled=true",
		"job.autoscaler.stabilization.interval=200ms", "job.autoscaler.metrics.window=1s").leads(3)
	run := func(args ...string) (id, out string) {
		out = t.TempDir()
		code, _, errOut := node(t, []Job{talliedJob()}, append([]string{"run", "tallied", "--detached", "--data-dir", n.dir,
			"--param", "output=" + out, "--param", "cost=10ms"}, args...)...)
		jobs, err := n.Jobs(n.ctx)
		if code != 0 || err != nil {
			t.Fatal(code, errOut, err)
		}
		return jobs[0].ID, out
	}
	hot, out := run("--param", "keys=1", "-D", "job.autoscaler.stabilization.interval=2s") // the first sample of keys takes a while
	n.says("autoscaler: hold", "work stays at 1", "one key has 100% of the records")
	n.checkTallies(hot, out)

	advised, out := run("-D", "job.autoscaler.scaling.enabled=false")
	n.says("autoscaler: advise", "work 1 → ")
	if got := n.layout(advised); got != "made → seen×1, work×1, count → out×1" {
		t.Errorf("advice has changed the job: %s", got)
	}
	n.checkTallies(advised, out)

	id, out := run()
	n.await("it has scaled up", func() bool { return strings.Contains(n.layout(id), "work×3") })
	n.command(0, "1 → ", "autoscaler", id)
	n.await("slots are missing", func() bool { s, _ := n.Slots(n.ctx); return s.Missing > 0 })
	n.command(0, "", "config", "set", "job.autoscaler.vertex.max-parallelism=2")
	n.await("it keeps to its new bounds", func() bool { return strings.Contains(n.layout(id), "work×2") })
	n.checkTallies(id, out)
}
