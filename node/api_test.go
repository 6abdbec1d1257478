package node

import (
	"bytes"
	"context"
	"encoding/base64"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/web"
)

// spreadJob has two vertices, so that there are channels to look at.
func spreadJob() Job {
	return Job{
		Name: "spread", Doc: "makes numbers and spreads them", Params: []Param{{Name: "output", Default: "out", Doc: "directory"}},
		Build: func(p map[string]string) (*stream.Job, error) {
			job := stream.NewJob("spread")
			made := stream.From(job, generator.New(100_000_000, nodetest.Fill, generator.Rate(2000)), stream.Monotonous[nodetest.Number](), stream.UID("made"))
			made.Rebalance().Filter(func(*nodetest.Number) bool { return true }, stream.UID("seen")).To(files.JSONSink[nodetest.Number](p["output"]), stream.UID("out"))
			return job, nil
		},
	}
}

// startAlone starts a node that is a cluster of its own, in this process, and waits until it leads.
func startAlone(_ context.Context, t *testing.T, jobs []Job, define ...string) *nodeAPI {
	t.Helper()
	dir := t.TempDir()
	key := nodetest.Put(t, filepath.Join(dir, "keys"), base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{7}, 32))+"\n")
	define = append(define, "weir.node.data-dir="+filepath.Join(dir, "data"), "weir.gossip.keys.file="+key, "taskmanager.numberOfTaskSlots=2")
	for _, port := range []string{"weir.gossip.port", "weir.control.port", "weir.raft.port", "taskmanager.data.port", "rest.port"} {
		define = append(define, port+"=0")
	}
	set, err := settings.Read(settings.Sources{Define: define})
	if err != nil {
		t.Fatal(err)
	}
	p, err := startServer(t, &testClock{}, set, jobs, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	a := apiOf(p)
	wait.Until(t, "it leads and has its slots", func() bool {
		free, _, _ := p.Engine.Env.Jobs.Slots()
		return a.Leading() == nil && free == 2
	})
	return a
}

// apiTest is a job that runs on a node of this process.
type apiTest struct {
	*testing.T
	*nodeAPI
	ctx context.Context
	id  string
}

func TestAPI(t *testing.T) { bubble.Test(t, testAPI) }

func testAPI(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	a := startAlone(ctx, t, []Job{spreadJob()}, "execution.checkpointing.interval=100ms", "restart-strategy.type=fixed-delay",
		"restart-strategy.fixed-delay.attempts=100", "restart-strategy.fixed-delay.delay=10ms")
	id, err := a.Submit(ctx, web.Submission{Program: "spread", Params: map[string]string{"output": t.TempDir()}, Parallelism: 2})
	if err != nil {
		t.Fatal(err)
	}
	x := &apiTest{t, a, ctx, id}
	x.running("it runs")
	wait.Until(t, "it has a checkpoint", func() bool { return x.checkpoints().Completed != nil })
	for _, part := range []func(*testing.T, *apiTest){
		testJobDetails, testMetrics, testTrace, testCheckpoints, testActors, testPanic, testStop, testHang, testKeys, testLogs, testEnd,
	} {
		part(t, x)
	}
}

func (x *apiTest) job() web.Job {
	x.Helper()
	j, err := x.Job(x.ctx, x.id)
	if err != nil {
		x.Fatal(err)
	}
	return j
}

func (x *apiTest) checkpoints() web.Checkpoints {
	x.Helper()
	c, err := x.Checkpoints(x.ctx, x.id)
	if err != nil {
		x.Fatal(err)
	}
	return c
}

// running waits until all subtasks run and records have come to the end of the job.
func (x *apiTest) running(what string) web.Job {
	x.Helper()
	var j web.Job
	wait.Until(x.T, what, func() bool {
		j = x.job()
		return j.State == "RUNNING" && j.Tasks.Running == 4 && j.Vertices[1].Subtasks[0].RecordsIn > 0
	})
	return j
}

// actorOf finds an actor by its kind and a part of its name.
func (x *apiTest) actorOf(kind, name string) web.Actor {
	x.Helper()
	all, err := x.Actors(x.ctx)
	if err != nil {
		x.Fatal(err)
	}
	i := slices.IndexFunc(all, func(a web.Actor) bool { return a.Kind == kind && strings.Contains(a.Name, name) })
	if i < 0 {
		x.Fatalf("no %s named %s in %+v", kind, name, all)
	}
	return all[i]
}

func testJobDetails(t *testing.T, x *apiTest) {
	j := x.job()
	if len(j.Vertices) != 2 || len(j.Edges) != 1 || j.Edges[0] != (web.Edge{From: "0", To: "1", Ship: "REBALANCE"}) {
		t.Fatalf("vertices %+v, edges %+v", j.Vertices, j.Edges)
	}
	if v := j.Vertices[0]; v.ID != "0" || v.Name == "" || v.Parallelism != 2 || v.MaxParallelism < 2 || len(v.Subtasks) != 2 {
		t.Errorf("vertex %+v", v)
	}
	tms, err := x.TaskManagers(x.ctx)
	if err != nil || len(tms) != 1 {
		t.Fatal(tms, err)
	}
	for _, v := range j.Vertices {
		for i, s := range v.Subtasks {
			if s.Index != i || s.State != "RUNNING" || s.Attempt == 0 || s.TaskManager != tms[0].ID || s.Host != tms[0].Address || s.Started == 0 || s.Ended != 0 {
				t.Errorf("vertex %s: subtask %+v", v.ID, s)
			}
			if s.Busy < 0 || s.Busy > 1 || s.BusyTime < 0 || !strings.Contains(s.PID, "/slot/"+x.id+".") {
				t.Errorf("vertex %s: subtask %+v", v.ID, s)
			}
		}
	}
	if j.Vertices[0].Subtasks[0].RecordsOut == 0 || j.Vertices[1].Subtasks[0].Watermark == flow.MinTime {
		t.Errorf("nothing is counted: %+v", j.Vertices)
	}
	if j.Tasks != (web.TaskCounts{Running: 4}) || j.Entered["CREATED"] == 0 || j.Entered["RUNNING"] == 0 || j.Changed != j.Entered["RUNNING"] || len(j.Failures) != 0 {
		t.Errorf("tasks %+v, entered %v, changed %d, failures %v", j.Tasks, j.Entered, j.Changed, j.Failures)
	}
	if !strings.HasPrefix(j.Config.RestartStrategy, "fixed-delay: 100 restarts") || j.Config.Params["output"] == "" || j.Config.FromSavepoint != "" {
		t.Errorf("config %+v", j.Config)
	}
	if _, err := x.Job(x.ctx, "spraed-1"); err == nil {
		t.Error("there is a job that was never submitted")
	}
}

func testCheckpoints(t *testing.T, x *apiTest) {
	at, err := x.Savepoint(x.ctx, x.id, "kept")
	if err != nil {
		t.Fatal(err)
	}
	c := x.checkpoints()
	if s := c.Settings; s.Interval != 100 || s.Storage == "" || s.Backend != "heap" || s.Retained < 1 {
		t.Errorf("settings %+v", s)
	}
	if c.Completed == nil || c.Completed.Size == 0 || c.Completed.Acked != 4 || !strings.HasPrefix(c.Completed.Location, x.id+"/chk-") || c.Completed.Discarded {
		t.Errorf("completed %+v", c.Completed)
	}
	if c.Savepoint == nil || c.Savepoint.Location != at || !strings.HasPrefix(at, "kept/") {
		t.Errorf("savepoint %+v at %s", c.Savepoint, at)
	}
	if c.Failed != nil || c.Restored != nil || c.Counts.Completed == 0 || c.Counts.Total < c.Counts.Completed || len(c.History) < 2 || c.History[0].ID < c.History[1].ID {
		t.Errorf("checkpoints %+v", c)
	}
}

func testActors(t *testing.T, x *apiTest) {
	all, err := x.Actors(x.ctx)
	if err != nil {
		t.Fatal(err)
	}
	kinds, seen := map[string]int{}, map[string]bool{"": true}
	for _, a := range all {
		kinds[a.Kind]++
		if !seen[a.Parent] {
			t.Errorf("%s comes before its parent %s", a.PID, a.Parent)
		}
		seen[a.PID] = true
		if a.Kind == "subtask" && (a.State != "RUNNING" && a.State != "DRAINED" || a.Attempt == 0 || a.Job != x.id || a.Last == "" || a.LastTime == 0) {
			t.Errorf("subtask %+v", a)
		}
	}
	for kind, n := range map[string]int{"node": 1, "jobmanager": 1, "job": 1, "taskmanager": 1, "slot": 2, "subtask": 4} {
		if kinds[kind] != n {
			t.Errorf("%d of kind %s, want %d", kinds[kind], kind, n)
		}
	}
	if m := x.actorOf("job", "spread"); m.Job != x.id || m.State != "RUNNING" {
		t.Errorf("job %+v", m)
	}
	last := x.job().Vertices[1].Subtasks[1]
	d, err := x.Actor(x.ctx, last.PID)
	if err != nil {
		t.Fatal(err)
	}
	if len(d.Inputs) != 2 || d.Lanes != 2 || d.Inputs[1].Limit == 0 || !strings.HasSuffix(d.Inputs[1].From, "(2/2)") || d.Inputs[0].Remote || d.Inputs[0].Ended || len(d.Events) == 0 {
		t.Errorf("detail %+v", d)
	}
	if d, err = x.Actor(x.ctx, x.job().Vertices[0].Subtasks[0].PID); err != nil || len(d.Channels) != 2 || d.Outputs != 2 || !strings.HasSuffix(d.Channels[1].To, "(2/2)") {
		t.Errorf("detail %+v, %v", d, err)
	}
	wait.Until(t, "frames are counted", func() bool {
		d, err := x.Actor(x.ctx, d.PID)
		return err == nil && d.Channels[0].Sent > 0
	})
	if _, err := x.Actor(x.ctx, "10.0.0.1:1/"+x.p.Name); err == nil {
		t.Error("an actor of another process is here")
	}
}

func testPanic(t *testing.T, x *apiTest) {
	before := x.job()
	victim := before.Vertices[1].Subtasks[0]
	if err := x.KillActor(x.ctx, victim.PID, web.Kill{Mode: web.Panic}); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "it has failed", func() bool { return x.job().Restarts > before.Restarts })
	j := x.running("it runs again")
	if len(j.Failures) != 1 {
		t.Fatalf("failures %+v", j.Failures)
	}
	if f := j.Failures[0]; !strings.Contains(f.Cause, "injected: ") || !strings.HasSuffix(f.Task, "(1/2)") || f.Attempt != victim.Attempt || f.TaskManager != victim.TaskManager || f.Host != victim.Host {
		t.Errorf("failure %+v of %+v", f, victim)
	}
	d, err := x.Actor(x.ctx, j.Vertices[1].Subtasks[0].PID)
	if err != nil || d.Restarts != 1 || len(d.History) != 1 || d.History[0].Attempt != victim.Attempt || !strings.Contains(d.History[0].Cause, "injected") {
		t.Errorf("detail %+v, %v", d, err)
	}
	if c := x.checkpoints(); c.Restored == nil || c.Restored.Savepoint || c.Counts.Restored == 0 || !strings.Contains(c.Restored.Location, "chk-") {
		t.Errorf("restored %+v, counts %+v", c.Restored, c.Counts)
	}
	if err := x.KillActor(x.ctx, victim.PID, web.Kill{Mode: web.Panic}); err == nil {
		t.Error("the actor that has failed is still there")
	}
}

func testStop(t *testing.T, x *apiTest) {
	attempt := x.job().Attempt
	for _, kind := range []string{"slot", "job", "taskmanager", "jobmanager"} {
		if err := x.KillActor(x.ctx, x.actorOf(kind, "").PID, web.Kill{Mode: web.StopActor}); err != nil {
			t.Fatal(err)
		}
		wait.Until(t, "it goes on after the end of a "+kind, func() bool { return x.job().Attempt > attempt })
		attempt = x.running("it runs again").Attempt
	}
	if err := x.KillActor(x.ctx, x.actorOf("node", "").PID, web.Kill{Mode: web.StopActor}); err == nil {
		t.Error("the root was stopped")
	}
}

func testHang(t *testing.T, x *apiTest) {
	tm := x.actorOf("taskmanager", "")
	if err := x.KillActor(x.ctx, tm.PID, web.Kill{Mode: web.Hang, For: 2 * time.Second}); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "it hangs", func() bool { return x.actorOf("taskmanager", "").State == "HANGING" })
	wait.Until(t, "it is awake", func() bool { return x.actorOf("taskmanager", "").State == "RUNNING" })
	d, err := x.Actor(x.ctx, tm.PID)
	if err != nil || !slices.ContainsFunc(d.Events, func(e web.ActorEvent) bool { return strings.Contains(e.Text, "hang for 2s") }) {
		t.Errorf("events %+v, %v", d.Events, err)
	}
	for _, k := range []web.Kill{{Mode: web.Hang}, {Mode: web.Hang, For: web.MaxHang + 1}, {Mode: "elephant"}} {
		if err := x.KillActor(x.ctx, tm.PID, k); err == nil {
			t.Errorf("%+v was done", k)
		}
	}
}

func testKeys(t *testing.T, x *apiTest) {
	k, err := x.Keys(x.ctx)
	if err != nil || !k.Encrypted || k.Members != 1 || len(k.Keys) != 1 || k.Keys[0].Primary != 1 {
		t.Fatalf("keys %+v, %v", k, err)
	}
	old := k.Keys[0].Digest
	change := func(o web.KeyOperation, key string) web.Keyring {
		t.Helper()
		k, err := x.ChangeKey(x.ctx, web.KeyChange{Operation: o, Key: key})
		if err != nil || len(k.Errors) > 0 {
			t.Fatalf("%s: %+v, %v", o, k, err)
		}
		return k
	}
	fresh := base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{8}, 16))
	if k = change(web.InstallKey, fresh); len(k.Keys) != 2 {
		t.Fatalf("keys %+v", k)
	}
	use := k.Keys[0].Digest
	if use == old {
		use = k.Keys[1].Digest
	}
	change(web.UseKey, use)
	if k = change(web.RemoveKey, old); len(k.Keys) != 1 || k.Keys[0] != (web.Key{Digest: use, Members: 1, Primary: 1}) {
		t.Errorf("keys %+v", k)
	}
	for _, c := range []web.KeyChange{{Operation: web.RemoveKey, Key: use}, {Operation: web.UseKey, Key: old}, {Operation: web.InstallKey, Key: "x"}, {Operation: "eat", Key: use}} {
		if k, err := x.ChangeKey(x.ctx, c); err == nil {
			t.Errorf("%s was done: %+v", c.Operation, k)
		}
	}
}

func testLogs(t *testing.T, x *apiTest) {
	all, err := x.NodeLog(x.ctx, web.MaxLogLines)
	if err != nil || len(all) == 0 || all[0].Time == 0 || all[0].Level == "" || all[0].Text == "" {
		t.Fatalf("%d lines, %v", len(all), err)
	}
	if two, err := x.NodeLog(x.ctx, 2); err != nil || len(two) != 2 {
		t.Errorf("%d lines, %v", len(two), err)
	}
	own, err := x.JobLog(x.ctx, x.id, web.MaxLogLines)
	if err != nil || len(own) == 0 || len(own) >= len(all) || slices.ContainsFunc(own, func(l web.LogLine) bool { return l.Job != x.id }) {
		t.Errorf("%d lines of %d, %v", len(own), len(all), err)
	}
	byFlink, err := x.JobLog(x.ctx, web.FlinkJobID(x.id), web.MaxLogLines)
	if err != nil || len(byFlink) != len(own) {
		t.Errorf("%d lines by Flink's id, want %d, %v", len(byFlink), len(own), err)
	}
	if none, err := x.JobLog(x.ctx, "elephant", 10); err != nil || len(none) != 0 {
		t.Errorf("a job that never was has %d lines, %v", len(none), err)
	}
}

func testEnd(t *testing.T, x *apiTest) {
	if err := x.Cancel(x.ctx, x.id); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "it is cancelled", func() bool { return x.job().State == "CANCELLED" && x.job().Ended != 0 })
	j := x.job()
	if j.Tasks != (web.TaskCounts{Canceled: 4}) || j.Entered["CANCELLED"] == 0 || j.Changed < j.Entered["RUNNING"] {
		t.Errorf("tasks %+v, entered %v", j.Tasks, j.Entered)
	}
	if c := x.checkpoints(); c.Counts.InProgress != 0 || c.Completed == nil {
		t.Errorf("checkpoints %+v", c)
	}
}
