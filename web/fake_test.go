package web

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/timeservice"
)

// fakeCluster is a Cluster that remembers what it was told and says what it was given.
type fakeCluster struct {
	mu       sync.Mutex // guards what follows
	self     Self
	looked   int
	leading  error
	jobs     []Job
	checks   map[string]Checkpoints
	members  []Member
	managers []TaskManager
	actors   []Actor
	details  map[string]ActorDetail
	lines    []LogLine
	events   []Event
	told     []string
	fails    error // of all calls that may fail
	// hold, if not nil, is waited for by Savepoint, Stop and Rescale.
	hold chan struct{}
	// other makes another graph of jobs than other members.
	other bool
	// panics makes Programs panic.
	panics bool
}

var _ Cluster = (*fakeCluster)(nil)

func (f *fakeCluster) tell(format string, args ...any) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.told = append(f.told, fmt.Sprintf(format, args...))
}

func (f *fakeCluster) heard() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.told)
}

func (f *fakeCluster) lead(err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leading = err
}

func (f *fakeCluster) Self() Self { return f.self }

func (f *fakeCluster) Metrics(context.Context, http.Header) ([]byte, string, error) {
	return []byte("flink_jobmanager_taskSlotsTotal 8\n"), "text/plain", nil
}

func (f *fakeCluster) Leading() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.looked++
	return f.leading
}

// looks is how often the fake was asked whether it leads.
func (f *fakeCluster) looks() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.looked
}

func (f *fakeCluster) Overview(context.Context) (Overview, error) {
	return Overview{TaskManagers: 2, SlotsTotal: 8, SlotsFree: 3, JobsRunning: 1, JobsFinished: 4, JobsCancelled: 5, JobsFailed: 6}, f.fails
}

func (f *fakeCluster) TaskManagers(context.Context) ([]TaskManager, error) {
	return f.managers, f.fails
}

func (f *fakeCluster) Settings(context.Context) ([]Setting, error) {
	return []Setting{{"rest.port", "8081", "default"}, {"taskmanager.numberOfTaskSlots", "4", "file"}}, f.fails
}

func (f *fakeCluster) Jobs(context.Context) ([]Job, error) {
	var all []Job
	for _, j := range f.jobs {
		j.Vertices, j.Edges, j.Failures = nil, nil, nil
		all = append(all, j)
	}
	return all, f.fails
}

func (f *fakeCluster) Job(_ context.Context, id string) (Job, error) {
	for _, j := range f.jobs {
		if j.ID == id {
			j.Vertices = slices.Clone(j.Vertices)
			return j, f.fails
		}
	}
	return Job{}, NotFoundf("job %.64q is not known", id)
}

func (f *fakeCluster) Checkpoints(ctx context.Context, id string) (Checkpoints, error) {
	if _, err := f.Job(ctx, id); err != nil {
		return Checkpoints{}, err
	}
	c := f.checks[id]
	c.History = slices.Clone(c.History)
	return c, nil
}

func (f *fakeCluster) Follow(ctx context.Context, id string, after int64, emit func(Event) error) error {
	for _, e := range f.events {
		if e.Number > after {
			if err := emit(e); err != nil {
				return err
			}
		}
	}
	if id == "endless" {
		<-ctx.Done()
		return ctx.Err()
	}
	return f.fails
}

func (f *fakeCluster) Programs(context.Context) ([]Program, error) {
	if f.panics {
		panic("a fault in the test")
	}
	return []Program{{"auction", "the best bids", []Param{{"bids", "1000", "how many"}}}, {"wordcount", "counts words", nil}}, f.fails
}

func (f *fakeCluster) Graph(_ context.Context, s Submission) (Graph, error) {
	if s.Program == "unknown" {
		return Graph{}, Invalidf("no job %q in this binary: it has auction, wordcount", s.Program)
	}
	d := &jobgraph.Description{Job: s.Program, Nodes: []jobgraph.NodeDescription{{UID: "bids", Name: "bids", Kind: "source", Parallelism: 1}}}
	if f.other {
		d.Nodes = append(d.Nodes, jobgraph.NodeDescription{UID: "best", Name: "best", Kind: "window"})
	}
	return Graph{Fingerprint: d.Fingerprint(), Description: d, Params: s.Params}, f.fails
}

func (f *fakeCluster) Submit(_ context.Context, s Submission) (string, error) {
	if s.Program == "unknown" {
		return "", Invalidf("no job %q in this binary: it has auction, wordcount", s.Program)
	}
	f.tell("submit %+v", s)
	return "auction-2", f.fails
}

func (f *fakeCluster) Cancel(ctx context.Context, id string) error {
	if _, err := f.Job(ctx, id); err != nil {
		return err
	}
	f.tell("cancel %s", id)
	return nil
}

func (f *fakeCluster) wait(ctx context.Context) error {
	if f.hold == nil {
		return f.fails
	}
	select {
	case <-f.hold:
		return f.fails
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (f *fakeCluster) Stop(ctx context.Context, id string, s Stop) (string, error) {
	f.tell("stop %s %+v", id, s)
	return "file:///savepoints/stop-1", f.wait(ctx)
}

func (f *fakeCluster) Checkpoint(_ context.Context, id string) (int64, error) {
	f.tell("checkpoint %s", id)
	return 7, f.fails
}

func (f *fakeCluster) Savepoint(ctx context.Context, id, directory string) (string, error) {
	f.tell("savepoint %s %q", id, directory)
	switch directory {
	case "panic":
		panic("a fault in the test")
	case "full":
		return "", Unavailablef("the store is full: 0 bytes are left")
	}
	return "file:///savepoints/1", f.wait(ctx)
}

func (f *fakeCluster) Rescale(ctx context.Context, id string, parallelism int) error {
	f.tell("rescale %s %d", id, parallelism)
	return f.wait(ctx)
}

func (f *fakeCluster) Members(context.Context) ([]Member, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.members), f.fails
}

func (f *fakeCluster) Keys(context.Context) (Keyring, error) {
	return Keyring{Encrypted: true, Keys: []Key{{"0123456789abcdef", 3, 3}}, Members: 3}, f.fails
}

func (f *fakeCluster) ChangeKey(_ context.Context, c KeyChange) (Keyring, error) {
	f.tell("%s a key", c.Operation)
	return Keyring{Encrypted: true, Keys: []Key{{"0123456789abcdef", 3, 2}}, Members: 3, Errors: map[string]string{"c": "no answer"}}, f.fails
}

func (f *fakeCluster) Overrides(_ context.Context, job string) (SettingValues, error) {
	return SettingValues{Job: job, Values: map[string]string{"weir.log.level": "debug"}}, nil
}

func (f *fakeCluster) Override(_ context.Context, c SettingValues) (SettingValues, error) {
	return c, nil
}

func (f *fakeCluster) ObjectsUnder(context.Context, string) (map[string]string, error) {
	return map[string]string{"t": "CREATE TABLE t (a INT)"}, f.fails
}

func (f *fakeCluster) PutObject(_ context.Context, c ObjectChange) error {
	f.tell("define %s", c.Key)
	return f.fails
}

func (f *fakeCluster) Prepare(_ context.Context, p Preparation) (Prepared, error) {
	return Prepared{Submission: p.Submission}, nil
}

func (f *fakeCluster) NewestCheckpoint(_ context.Context, directories []string) (Newest, error) {
	return Newest{ID: 7, Location: directories[0] + "/chk-7"}, nil
}

func (f *fakeCluster) Kept(context.Context) ([]Kept, error) {
	return []Kept{{Job: "old-1", Name: "old", State: "FINISHED", Number: 2, Size: 10, Newest: 5, Location: "old-1/chk-7"}}, f.fails
}

func (f *fakeCluster) DeleteKept(_ context.Context, job string) error {
	f.tell("delete the checkpoints of %s", job)
	return f.fails
}

func (f *fakeCluster) RemoveSavepoint(_ context.Context, path string) error {
	f.tell("remove savepoint %s", path)
	return f.fails
}

func (f *fakeCluster) Actors(context.Context) ([]Actor, error) { return f.actors, f.fails }

func (f *fakeCluster) Actor(_ context.Context, pid string) (ActorDetail, error) {
	d, ok := f.details[pid]
	if !ok {
		return d, NotFoundf("no actor %.256q lives here", pid)
	}
	return d, f.fails
}

func (f *fakeCluster) KillActor(ctx context.Context, pid string, k Kill) error {
	if _, err := f.Actor(ctx, pid); err != nil {
		return err
	}
	f.tell("kill %s %s %v", pid, k.Mode, k.For)
	return nil
}

func (f *fakeCluster) JobLog(_ context.Context, id string, limit int) ([]LogLine, error) {
	var out []LogLine
	for _, l := range f.lines {
		if l.Job == id {
			out = append(out, l)
		}
	}
	return out[max(0, len(out)-limit):], f.fails
}

func (f *fakeCluster) NodeLog(_ context.Context, limit int) ([]LogLine, error) {
	return f.lines[max(0, len(f.lines)-limit):], f.fails
}

// start of the fake's time.
const start flow.Time = 1_700_000_000_000

// newFake makes the fake of a process that leads.
func newFake(name string) *fakeCluster {
	control := name + ":7000"
	subtask := func(i int, state SubtaskState) Subtask {
		return Subtask{Index: i, State: state, Attempt: 2, TaskManager: name, Host: control, PID: control + "/s/" + fmt.Sprint(i), Started: start + 1000,
			RecordsIn: 100 * int64(i+1), RecordsOut: 10, BytesIn: 5, BytesOut: 6, Busy: .25, Backpressured: .3 * float64(i), BusyTime: 500,
			BackpressuredTime: 100, Watermark: flow.MinTime, LateDropped: 1}
	}
	running := Job{
		ID: "auction-1", Name: "auction", State: "RUNNING", Started: start, Changed: start + 2000, Parallelism: 2, MaxParallelism: 128, Attempt: 2, Restarts: 1,
		Fingerprint: "f00d", Tasks: TaskCounts{Running: 3}, Entered: map[JobState]flow.Time{"CREATED": start, "DEPLOYING": start + 1, "RUNNING": start + 2},
		Config: JobConfig{RestartStrategy: "fixed delay, 3 attempts", Params: map[string]string{"bids": "5"}},
		Vertices: []Vertex{
			{ID: "0", Name: "source", Group: "default", Parallelism: 1, MaxParallelism: 128, Subtasks: []Subtask{subtask(0, "RUNNING")}},
			{ID: "1", Name: "window -> sink", Group: "default", Parallelism: 2, MaxParallelism: 128, Subtasks: []Subtask{subtask(0, "RUNNING"), subtask(1, "RUNNING")}},
		},
		Edges: []Edge{{From: "0", To: "1", Ship: "HASH"}},
		Failures: []Failure{
			{Time: start + 900, Cause: "panic: index out of range", Stack: "main.go:12", Region: 1, Attempt: 1, Task: "window (1/2)", TaskManager: name, Host: control},
			{Time: start + 500, Cause: "TaskManager lost"},
		},
	}
	stopped := Job{ID: "wordcount-1", Name: "wordcount", State: "STOPPED", Started: start, Ended: start + 5000, Changed: start + 5000, Parallelism: 1, MaxParallelism: 128}
	done := Checkpoint{ID: 7, Status: Completed, Triggered: start + 100, Completed: start + 150, Size: 1000, Subtasks: 3, Acked: 3, Location: "file:///c/7",
		Vertices: []CheckpointVertex{{ID: "1", Size: 900, Subtasks: 2, Acked: 2, LastAck: start + 149}}}
	failed := Checkpoint{ID: 8, Status: Failed, Triggered: start + 200, FailedAt: start + 300, Subtasks: 3, Acked: 1, Cause: "the store is full"}
	saved := Checkpoint{ID: 9, Status: Completed, Savepoint: true, Triggered: start + 400, Completed: start + 600, Size: 3000, Subtasks: 3, Acked: 3, Location: "file:///s/9"}
	stop := Checkpoint{ID: 5, Status: Completed, Savepoint: true, Stops: true, Triggered: start, Completed: start + 1, Location: "file:///s/5"}
	drained := Checkpoint{ID: 4, Status: Completed, Stops: true, Triggered: start, Completed: start + 1, Location: "file:///c/4"}
	open := Checkpoint{ID: 10, Status: InProgress, Triggered: start + 700, Subtasks: 3}
	return &fakeCluster{
		self: Self{Member: name, Cluster: "c1", Version: "1.0", Roles: "jobmanager+taskmanager", Ready: true, Started: start, Control: control},
		jobs: []Job{running, stopped},
		checks: map[string]Checkpoints{"auction-1": {
			Settings: CheckpointSettings{Interval: 1000, Timeout: 600_000, Retained: 1, Storage: "file:///c", Backend: "heap"},
			Counts:   CheckpointCounts{Restored: 1, Total: 10, InProgress: 1, Completed: 8, Failed: 1}, Completed: &done, Failed: &failed, Savepoint: &saved,
			Restored: &Restoration{6, start + 950, false, "file:///c/6"}, History: []Checkpoint{open, saved, failed, done},
		}, "wordcount-1": {History: []Checkpoint{stop, drained}}},
		managers: []TaskManager{{ID: name, Address: control, Data: name + ":7001", HTTP: "http://" + name + ":8081", Slots: 4, Free: 1, LastHeartbeat: start,
			Cores: 2, MemoryTotal: 8 << 30, MemoryFree: 4 << 30, MemoryUsed: 60 << 20, HeapUsed: 20 << 20, Collections: 3, CollectionMs: 1, Allocated: []string{"auction-1", "auction-1", "auction-1"}}},
		members: []Member{{Name: name, NodeID: "n-" + name, Roles: "jobmanager+taskmanager", State: "alive", Leader: true, Self: true, Slots: 4, Control: control}},
		actors: []Actor{
			{PID: control + "/taskmanager", Kind: "taskmanager", Name: "taskmanager", State: "running"},
			{PID: control + "/taskmanager/slot-1", Parent: control + "/taskmanager", Kind: "slot", State: "running", Job: "auction-1", Attempt: 2, Mailbox: 1},
		},
		details: map[string]ActorDetail{control + "/taskmanager/slot-1": {
			Actor:  Actor{PID: control + "/taskmanager/slot-1", Kind: "slot", State: "running", Job: "auction-1", Restarts: 1},
			Inputs: []Lane{{Number: 0, From: "source (1/1)", Frames: 2, Limit: 8, Held: true}}, History: []ActorRestart{{start, 1, "panic"}},
		}},
		lines:  []LogLine{{Time: start, Level: "INFO", Text: "started"}, {Time: start + 1, Level: "WARN", Job: "auction-1", Text: "restarts <1>"}},
		events: []Event{{1, start, "job", "RUNNING"}, {2, start + 1, "checkpoint", "checkpoint 7 completed\nin 50 ms"}},
	}
}

// logged collects what a server logs.
type logged struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *logged) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(b)
}

func (l *logged) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// testClock is a clock that tests set; the Server reads it from many goroutines.
type testClock struct {
	timeservice.Wall
	mu  sync.Mutex
	now flow.Time
}

func (c *testClock) Now() flow.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *testClock) set(t flow.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = t
}

// served is a Server behind a listener of its own.
type served struct {
	*Server
	url   string
	fake  *fakeCluster
	log   *logged
	clock *testClock
}

// serve starts a Server over f; more changes its Config.
func serve(t testing.TB, f *fakeCluster, more ...func(*Config)) *served {
	t.Helper()
	log, clock := &logged{}, &testClock{now: start + 10_000}
	cfg := Config{Cluster: f, Clock: clock, Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))}
	for _, m := range more {
		m(&cfg)
	}
	s, err := New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	l := httptest.NewUnstartedServer(nil).Listener
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(l) }() // ends with Shutdown
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := s.Shutdown(ctx); err != nil {
			t.Errorf("shutdown: %v", err)
		}
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	scheme := "http://"
	if cfg.TLS != nil {
		scheme = "https://"
	}
	return &served{s, scheme + l.Addr().String(), f, log, clock}
}

// do sends a request and returns status, body and header.
func (s *served) do(t testing.TB, method, path, body string, header ...string) (int, string, http.Header) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.url+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i+1 < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(b), resp.Header
}

func (f *fakeCluster) Executables(context.Context) ([]Executable, error) {
	e, err := f.Executable(context.Background(), strings.Repeat("ab", 32))
	return []Executable{e}, err
}

func (f *fakeCluster) Executable(_ context.Context, digest string) (Executable, error) {
	return Executable{Digest: digest, Complete: true, PieceSize: MaxPiece, Name: "orders", Size: 5, Jobs: []Program{{Name: "orders"}}}, f.fails
}

func (f *fakeCluster) PutPiece(_ context.Context, digest string, piece int, data []byte) error {
	f.tell("piece %d of %s: %s", piece, digest, data)
	return f.fails
}

func (f *fakeCluster) Complete(ctx context.Context, digest string, c Completion) (Executable, error) {
	f.tell("complete %s %s", digest, c.Name)
	return f.Executable(ctx, digest)
}

func (f *fakeCluster) DeleteExecutable(_ context.Context, digest string) error {
	f.tell("delete %s", digest)
	return f.fails
}

func (f *fakeCluster) History(q HistoryQuery) History {
	v := []float64{1, -1}
	return History{To: q.To, Step: 1000, Series: []Series{{ID: "0", In: v, Out: v, Busy: v, Blocked: v, Behind: v}}}
}

func (f *fakeCluster) WorkerStacks(context.Context) []Stacks { return nil }

func (f *fakeCluster) Profile(context.Context, ProfileQuery) (Profile, error) {
	return Profile{Seconds: 1, Total: 2, Root: Frame{Name: "all", Value: 2}}, nil
}

func (f *fakeCluster) Traces(_ context.Context, q TraceQuery) (SpanList, error) {
	const trace = "0123456789abcdef0123456789abcdef"
	return SpanList{Found: trace, Spans: []Span{
		{Trace: trace, ID: "0123456789abcdef", Name: "clicks", Start: 1000, End: 1010, In: "{}", Key: "7", State: []StateChange{{Name: "n", After: "1"}}, Children: 1, Job: q.Job},
		{Trace: trace, ID: "1123456789abcdef", Parent: "0123456789abcdef", Name: "out, visible", Start: 9000, End: 9000, Waited: 7000, Note: "committed with checkpoint 3", Job: q.Job},
	}}, nil
}

func (f *fakeCluster) Process() TaskManager { return TaskManager{Cores: 2} }

func (f *fakeCluster) RunSQL(_ context.Context, script string, send func(SQLMessage)) error {
	send(SQLMessage{Note: script})
	return nil
}

// Rescales implements RescaleHistory: one has succeeded, one has failed, and one is under way.
func (*fakeCluster) Rescales(string) []Rescale {
	two, three := []Vertex{{ID: "0", Parallelism: 2}, {ID: "1", Parallelism: 1}}, []Vertex{{ID: "0", Parallelism: 3}, {ID: "1", Parallelism: 1}}
	return []Rescale{
		{Number: 1, Started: 100, Ended: 150, Parallelism: 3, Before: two, After: three},
		{Number: 2, Started: 200, Ended: 210, Parallelism: 999, Before: three, Error: "too many", Phases: []Phase{{"RUNNING", 200, 210}}},
		{Number: 3, Started: 300, Parallelism: 1, Before: three},
	}
}
