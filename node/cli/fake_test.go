package cli

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

// fakeCluster is a web.Cluster that says what it was given and remembers what it was told.
type fakeCluster struct {
	jobs    []web.Job
	members []web.Member
	actors  []web.Actor
	events  []web.Event
	keys    web.Keyring
	end     web.JobState  // of a submitted job; "" for one that goes on
	traced  *web.SpanList // replaces the complete trace
	server  *httptest.Server

	mu   sync.Mutex // guards what follows
	told []string
	logs int // how often logs were asked for
}

// serve starts the API over the cluster and returns where.
func (f *fakeCluster) serve(t *testing.T) string {
	t.Helper()
	s, err := web.New(web.Config{Cluster: f, Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	f.server = httptest.NewServer(s)
	t.Cleanup(func() {
		f.server.Close()
		if err := s.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return f.server.URL
}

func (f *fakeCluster) tell(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.told = append(f.told, fmt.Sprintf(format, args...))
}

// heard returns what the cluster was told since it was asked last.
func (f *fakeCluster) heard() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	told := f.told
	f.told = nil
	return told
}

func (f *fakeCluster) Self() web.Self { return web.Self{Member: "node-1", Ready: true} }
func (f *fakeCluster) Leading() error { return nil }

func (f *fakeCluster) Metrics(context.Context, http.Header) ([]byte, string, error) {
	return nil, "text/plain", nil
}

func (f *fakeCluster) Overview(context.Context) (web.Overview, error) { return web.Overview{}, nil }

func (f *fakeCluster) TaskManagers(context.Context) ([]web.TaskManager, error) { return nil, nil }

func (f *fakeCluster) Settings(context.Context) ([]web.Setting, error) { return nil, nil }

func (f *fakeCluster) Jobs(context.Context) ([]web.Job, error) { return slices.Clone(f.jobs), nil }

func (f *fakeCluster) Job(_ context.Context, id string) (web.Job, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, j := range f.jobs {
		if j.ID == id {
			if slices.Contains(f.told, "cancel "+id) {
				j.State = "CANCELLED"
			}
			return j, nil
		}
	}
	if id == "copy-9" {
		j := testJob("copy-9", "copy", "RUNNING")
		if f.end != "" {
			j.State, j.Ended = f.end, 3500
		}
		if f.end == "FAILED" {
			j.Reason = "restarts are used up: disk full"
		}
		return j, nil
	}
	return web.Job{}, web.NotFoundf("there is no job %s", id)
}

func (f *fakeCluster) Checkpoints(context.Context, string) (web.Checkpoints, error) {
	last := web.Checkpoint{ID: 7, Status: web.Completed, Triggered: 2000, Completed: 2012, Size: 2048, Subtasks: 2, Acked: 2, Location: "copy-1/chk-7"}
	failed := web.Checkpoint{ID: 6, Status: web.Failed, Savepoint: true, Triggered: 1000, Cause: "the disk is full\nmore", Subtasks: 2, Acked: 1}
	return web.Checkpoints{
		Settings: web.CheckpointSettings{Interval: 1000, Storage: "/chk"}, Counts: web.CheckpointCounts{Total: 7, Completed: 6, Failed: 1},
		Completed: &last, History: []web.Checkpoint{last, failed},
	}, nil
}

func (f *fakeCluster) Follow(ctx context.Context, _ string, after int64, emit func(web.Event) error) error {
	for _, e := range f.events {
		if e.Number <= after {
			continue
		}
		if err := emit(e); err != nil {
			return err
		}
	}
	if f.end == "" {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (f *fakeCluster) Programs(context.Context) ([]web.Program, error) { return nil, nil }

func (f *fakeCluster) Graph(context.Context, web.Submission) (web.Graph, error) {
	return web.Graph{}, nil
}

func (f *fakeCluster) Submit(_ context.Context, s web.Submission) (string, error) {
	if s.Program == "elsewhere" {
		return "", web.Invalidf("unknown job %q", s.Program)
	}
	f.tell("submit %s %v parallelism %d from %q %v", s.Program, s.Params, s.Parallelism, s.FromSavepoint, s.AllowNonRestored)
	return "copy-9", nil
}

func (f *fakeCluster) Cancel(_ context.Context, id string) error {
	f.tell("cancel %s", id)
	return nil
}

func (f *fakeCluster) Stop(_ context.Context, id string, s web.Stop) (string, error) {
	f.tell("stop %s %v %q", id, s.Drain, s.Directory)
	return "/sp/1", nil
}

func (f *fakeCluster) Checkpoint(context.Context, string) (int64, error) { return 0, nil }

func (f *fakeCluster) Savepoint(_ context.Context, id, directory string) (string, error) {
	if directory == "full" {
		return "", web.Conflictf("the disk is full")
	}
	f.tell("savepoint %s %q", id, directory)
	return "/sp/2", nil
}

func (f *fakeCluster) Rescale(_ context.Context, id string, parallelism int) error {
	f.tell("rescale %s %d", id, parallelism)
	return nil
}

func (f *fakeCluster) Members(context.Context) ([]web.Member, error) { return f.members, nil }

func (f *fakeCluster) Keys(context.Context) (web.Keyring, error) { return f.keys, nil }

func (f *fakeCluster) ChangeKey(_ context.Context, c web.KeyChange) (web.Keyring, error) {
	f.tell("%s key %s", c.Operation, c.Key)
	return f.keys, nil
}

func (f *fakeCluster) Actors(context.Context) ([]web.Actor, error) {
	return slices.Clone(f.actors), nil
}

func (f *fakeCluster) Actor(_ context.Context, pid string) (web.ActorDetail, error) {
	for _, a := range f.actors {
		if a.PID == pid {
			return web.ActorDetail{
				Actor: a, Inputs: []web.Lane{{Number: 3, From: "source (1/1)", Frames: 2, Limit: 8, Held: true, Watermark: flow.MinTime}},
				Channels: []web.Output{{Number: 0, To: "sink (1/1)", Remote: true, Credit: 5, Waiting: 1, Sent: 12}},
				Events:   []web.ActorEvent{{Time: 1000, Text: "restored from chk-6"}}, History: []web.ActorRestart{{Time: 900, Attempt: 1, Cause: "a panic"}},
				Notes: []string{"waits for credit"},
			}, nil
		}
	}
	return web.ActorDetail{}, web.NotFoundf("no actor %s", pid)
}

func (f *fakeCluster) KillActor(_ context.Context, pid string, k web.Kill) error {
	f.tell("kill %s %s %v", pid, k.Mode, k.For)
	return nil
}

func (f *fakeCluster) JobLog(context.Context, string, int) ([]web.LogLine, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.logs++
	all := []web.LogLine{{Time: 1000, Level: "INFO", Text: "first"}, {Time: 1000, Level: "INFO", Text: "second"}, {Time: 1000, Level: "WARN", Text: "third"}, {Time: 2000, Level: "INFO", Text: "fourth"}}
	return all[:min(2*f.logs, len(all))], nil
}

func (f *fakeCluster) NodeLog(context.Context, int) ([]web.LogLine, error) {
	return []web.LogLine{{Time: 1000, Level: "INFO", Text: "node started"}}, nil
}

// testJob has a source with one subtask and a sink with two.
func testJob(id, name string, state web.JobState) web.Job {
	sub := func(index int, in, out int64) web.Subtask {
		return web.Subtask{Index: index, State: "RUNNING", RecordsIn: in, RecordsOut: out, Busy: 0.5, Watermark: 60_000, Rejected: 1}
	}
	return web.Job{
		ID: id, Name: name, State: state, Started: 1000, Parallelism: 2, MaxParallelism: 128, Attempt: 1<<32 + 3, Restarts: 2,
		Vertices: []web.Vertex{
			{ID: "a", Name: "lines", Parallelism: 1, Subtasks: []web.Subtask{sub(0, 0, 700)}},
			{ID: "b", Name: "copies", Parallelism: 2, Subtasks: []web.Subtask{sub(0, 300, 0), sub(1, 400, 0)}},
		},
		Edges:    []web.Edge{{From: "a", To: "b", Ship: "REBALANCE"}},
		Failures: []web.Failure{{Time: 900, Cause: "a panic on purpose", Task: "copies (1/2)", TaskManager: "node-1"}},
		Config:   web.JobConfig{Params: map[string]string{"input": "x", "output": "y"}},
	}
}

// Nobody hands a program to it.

func (f *fakeCluster) Executables(context.Context) ([]web.Executable, error) { return nil, nil }

func (f *fakeCluster) Executable(context.Context, string) (web.Executable, error) {
	return web.Executable{}, web.NotFoundf("none")
}

func (f *fakeCluster) PutPiece(context.Context, string, int, []byte) error { return nil }

func (f *fakeCluster) Complete(context.Context, string, web.Completion) (web.Executable, error) {
	return web.Executable{}, web.NotFoundf("none")
}

func (f *fakeCluster) DeleteExecutable(context.Context, string) error { return nil }

func (f *fakeCluster) History(q web.HistoryQuery) web.History {
	v := []float64{1, -1}
	return web.History{To: q.To, Step: 1000, Series: []web.Series{{ID: "0", In: v, Out: v, Busy: v, Blocked: v, Behind: v}}}
}

func (f *fakeCluster) WorkerStacks(context.Context) []web.Stacks { return nil }

func (f *fakeCluster) Profile(context.Context, web.ProfileQuery) (web.Profile, error) {
	return web.Profile{Seconds: 1, Total: 2, Root: web.Frame{Name: "all", Value: 2}}, nil
}

func (f *fakeCluster) Traces(_ context.Context, q web.TraceQuery) (web.SpanList, error) {
	if f.traced != nil {
		return *f.traced, nil
	}
	const trace = "0123456789abcdef0123456789abcdef"
	return web.SpanList{Found: trace, Spans: []web.Span{
		{Trace: trace, ID: "0123456789abcdef", Name: "clicks", Start: 1000, End: 1010, In: "{}", Key: "7", State: []web.StateChange{{Name: "n", After: "1"}}, Children: 1, Job: q.Job},
		{Trace: trace, ID: "1123456789abcdef", Parent: "0123456789abcdef", Name: "out, visible", Start: 9000, End: 9000, Waited: 7000, Note: "committed with checkpoint 3", Job: q.Job},
	}}, nil
}

func (f *fakeCluster) Process() web.TaskManager { return web.TaskManager{} }
