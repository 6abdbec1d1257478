package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// wired is a job that wire fills in.
func wired(name string, wire func(job *stream.Job)) Job {
	return Job{Name: name, Build: func(map[string]string) (*stream.Job, error) {
		job := stream.NewJob(name)
		wire(job)
		return job, nil
	}}
}

func integers(job *stream.Job, count int64, opts ...generator.Option) stream.Stream[int64] {
	fill := func(n int64, v *int64) flow.Time { *v = n; return flow.MinTime }
	return stream.From(job, generator.New(count, fill, opts...), stream.NoWatermarks[int64](), stream.Name("integers"))
}

func same(n *int64) int64 { return *n }

// slowSink waits for a server at each record.
type slowSink struct{ connectors.Sink[int64] }

func (s slowSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[int64], error) {
	ctx.DescribeWriter(connectors.WriterInfo{Destination: "table t at db:5432"})
	w, err := s.Sink.Writer(ctx, states)
	return slowWriter{w}, err
}

type slowWriter struct{ connectors.Writer[int64] }

func (slowWriter) Write(*int64, flow.Time) error {
	wait.Elapse(5 * time.Millisecond) // the server's latency
	return nil
}

// why waits until the command's output matches.
func (n *testNode) why(id, want string) {
	n.t.Helper()
	var out string
	defer func() {
		if n.t.Failed() {
			n.t.Logf("why says:\n%s", out)
		}
	}()
	pattern := regexp.MustCompile(want)
	n.await("why says "+want, func() bool {
		_, out, _ = node(n.t, nil, "why", id, "--data-dir", n.dir)
		return pattern.MatchString(out)
	})
}

// The jobs run on another node than the leader, so that all of this crosses the network.
func TestWhyNamesTheCause(t *testing.T) { bubble.Test(t, testWhyNamesTheCause) }

func testWhyNamesTheCause(t *testing.T) {
	if testing.Short() {
		t.Skip("its virtual time takes much CPU")
	}
	dir := t.TempDir()
	jobs := []Job{
		wired("dropping", func(job *stream.Job) {
			kept := stream.Map(integers(job, 0, generator.Rate(50)), same).Filter(func(n *int64) bool { return *n < 0 }, stream.Name("negative"))
			stream.Map(kept, same).To(blackhole.Sink[int64]())
		}),
		wired("slow-map", func(job *stream.Job) {
			slow := stream.Map(stream.Map(integers(job, 0), same), func(n *int64) int64 {
				wait.Elapse(5 * time.Millisecond) // a slow function
				return *n
			}, stream.Name("enrich"))
			stream.Map(slow, same).To(blackhole.Sink[int64]())
		}),
		wired("slow-sink", func(job *stream.Job) {
			stream.Map(integers(job, 0).Rebalance(), same).To(slowSink{blackhole.Sink[int64]()}, stream.Name("store"))
		}),
		wired("bounded", func(job *stream.Job) {
			integers(job, 10_000, generator.Rate(20), generator.Splits(2)).To(blackhole.Sink[int64]())
		}),
	}
	n := startNode(t, jobs, "weir.node.roles=jobmanager", "execution.checkpointing.interval=500ms", "execution.checkpointing.dir="+dir+"/chk")
	startNode(t, jobs, "weir.node.roles=taskmanager", "weir.join="+n.gossip(), "taskmanager.numberOfTaskSlots=7",
		"execution.checkpointing.dir="+dir+"/chk")
	n.leads(7)
	ids := map[string]string{}
	for _, j := range jobs {
		ids[j.Name] = n.submit(j.Name, 1, nil)
	}
	const datagen = "(n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '20', 'fields.n.min' = '%d', 'fields.n.max' = '%d');"
	tables := fmt.Sprintf("CREATE TABLE low "+datagen+"CREATE TABLE high "+datagen, 1, 9, 100, 200) +
		"CREATE TABLE hole (n INT) WITH ('connector' = 'blackhole');" +
		"CREATE TABLE parts (n INT) WITH ('connector' = 'filesystem', 'format' = 'json', 'path' = '" + dir + "/parts'," +
		" 'sink.rolling-policy.rollover-interval' = '1 h');"
	for name, insert := range map[string]string{
		"where": "INSERT INTO hole SELECT n FROM low WHERE n > 50",
		"join":  "INSERT INTO hole SELECT low.n FROM low JOIN high ON low.n = high.n",
		"file":  "INSERT INTO parts SELECT n FROM low",
	} {
		ids[name] = n.submit("sql", 1, map[string]string{"name": name, "script": tables + insert})
	}
	n.why(ids["dropping"], `^negative has received records but emitted none since it started`)
	n.why(ids["where"], `(?s)^filter on \w+ has received records but emitted none.*reads [1-9]`)
	n.why(ids["join"],
		`(?s)^join of low and high has received records but emitted none.*[1-9]\d* from .*[1-9]\d* from .*no records match`)
	n.why(ids["file"], `(?s)parts.* is writing a file that rolls in 5\d min.*rollover-interval`)
	n.why(ids["slow-map"], `(?s)^enrich is the bottleneck.*reads [1-9]`)
	n.why(ids["slow-sink"], `(?s)^store is the bottleneck: writing to table t at db:5432 takes \S+ ms per record.*End-to-end latency is`)

	var j web.Job
	n.await("written rows are counted", func() bool {
		j, _ = n.Job(n.ctx, ids["slow-sink"])
		return j.Vertices[1].Subtasks[0].Written > 0
	})
	if s := j.Vertices[1].Subtasks[0]; j.Progress != nil || len(s.Waits) > 0 {
		t.Errorf("an unbounded job without windows has the progress %+v, and waits for %+v", j.Progress, s.Waits)
	}
	n.await("the bounded job has an estimate", func() bool {
		j, _ = n.Job(n.ctx, ids["bounded"])
		return j.Progress != nil && j.Progress.Left >= 0
	})
	if p := j.Progress; p.Done <= 0 || p.Done > 0.5 || p.Left < 250_000 { // it takes 500 s or more
		t.Errorf("progress %+v", p)
	}
}

func TestFailureNamesTheRecord(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	csv := nodetest.Put(t, filepath.Join(dir, "in.csv"), "1\n2\n\n3\nfour\n5\n")
	script := "CREATE TABLE lines (s STRING) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '" + csv + "');"
	fails := func(query, want string) {
		t.Helper()
		if code, _, errOut := node(t, nil, "sql", "--local", "-e", script+query); code != 1 || !strings.Contains(errOut, want) {
			t.Errorf("%s: status %d, want %q in\n%s", query, code, want, errOut)
		}
	}
	fails("SELECT CAST(s AS INT) FROM lines WHERE s <> '' AND s <> '2'", "(while processing "+csv+", line 5)")

	job := wired("picky", func(job *stream.Job) {
		lines := stream.From(job, files.Lines(csv), stream.NoWatermarks[string]())
		stream.FlatMap(lines, func(s *string, out *stream.Collector[string]) {
			if *s == "3" {
				out.Fail(connectors.Permanent(errors.New("no threes\nsecond line")))
			}
		}).To(blackhole.Sink[string]())
	})
	want := "no threes (while processing " + csv + ", line 4)"
	if code, _, errOut := node(t, []Job{job}, "run", "picky", "--local"); code != 1 || !strings.Contains(errOut, want) {
		t.Errorf("status %d, want %q in\n%s", code, want, errOut)
	}

	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(broker.Close)
	script = "CREATE TABLE orders (s STRING) WITH ('connector' = 'kafka', 'topic' = 'orders', 'format' = 'json'," +
		" 'scan.bounded.mode' = 'latest-offset', 'properties.bootstrap.servers' = '" + broker.Address() + "');"
	fails("INSERT INTO orders VALUES ('1'), ('2'), ('three'), ('4'); SELECT CAST(s AS INT) FROM orders",
		"(while processing topic orders, partition 0, offset 2)")
}

func TestDeathOfTheLeaderIsARestart(t *testing.T) { bubble.Test(t, testDeathOfTheLeaderIsARestart) }

func testDeathOfTheLeaderIsARestart(t *testing.T) {
	n := startNodeProcess(t, nil, "execution.checkpointing.interval=200ms")
	ask := func(into any, args ...string) bool {
		code, out, _ := node(t, nil, append(args, "--json", "--data-dir", n.dir)...)
		return code == 0 && json.Unmarshal([]byte(out), into) == nil
	}
	var job web.Submitted
	if !ask(&job, "run", "numbers", "-d", "--param", "output="+t.TempDir(), "--param", "count="+endless, "--param", "rate=20") {
		t.Fatal("the job is not submitted")
	}
	wait.Until(t, "it has a checkpoint", func() bool {
		var c web.Checkpoints
		return ask(&c, "checkpoints", job.ID) && c.Counts.Completed > 1
	})
	n.kill()
	n.again(t)
	var j web.Job
	wait.Until(t, "it runs again", func() bool { return ask(&j, "info", job.ID) && j.State == "RUNNING" && j.Tasks.Running > 0 })
	if j.Restarts != 1 || len(j.Failures) != 1 || !strings.Contains(j.Failures[0].Cause, "the leader") {
		t.Errorf("%d restarts, failures %+v", j.Restarts, j.Failures)
	}
}
