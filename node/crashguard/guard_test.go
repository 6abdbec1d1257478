package crashguard

import (
	"context"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
)

// The test binary is a node that ends in the way that crashEnv names, with its data in dirEnv.
const crashEnv, dirEnv = "WEIR_TEST_CRASH", "WEIR_TEST_CRASH_DIR"

func config(dir string) Config {
	return Config{Dir: dir, JobLabel: "job", Log: slog.New(slog.DiscardHandler)}
}

func asJob(job string, f func()) {
	pprof.Do(context.Background(), pprof.Labels("job", job, "vertex", "0"), func(context.Context) { f() })
}

var kept []byte

func recurse(n int) int {
	if n < 0 {
		return 0
	}
	return recurse(n+1) + 1
}

func signalSelf(s os.Signal) {
	if self, err := os.FindProcess(os.Getpid()); err == nil && self.Signal(s) == nil {
		for begun := time.Now(); time.Since(begun) < time.Minute; { // the job is running when the signal comes
		}
	}
}

var endings = map[string]func(){
	"memory": func() { kept = make([]byte, 1<<47) },
	"stack":  func() { debug.SetMaxStack(1 << 20); os.Exit(recurse(0)) },
	"panic":  func() { go func() { panic("a bad record") }(); select {} },
	"kill":   func() { signalSelf(os.Kill) },
	"quit":   func() { signalSelf(syscall.SIGQUIT) },
	"no job": func() { pprof.SetGoroutineLabels(context.Background()); panic("a bug") },
}

func TestMain(m *testing.M) {
	if how := os.Getenv(crashEnv); how != "" {
		if Open(config(os.Getenv(dirEnv)), time.Now()).Capture() == nil {
			asJob("poison-1", endings[how])
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

func crashIn(t *testing.T, dir, how string) {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux's signals and address space")
	}
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), crashEnv+"="+how, dirEnv+"="+dir)
	if out, err := cmd.CombinedOutput(); err == nil {
		t.Fatalf("%s: the process has not crashed\n%s", how, out)
	}
}

func TestWhichEndsCount(t *testing.T) {
	for how, want := range map[string]string{
		"memory": "out of memory while allocating", "stack": "stack overflow, in crashguard.recurse", "panic": "panic: a bad record",
		"kill": "", "quit": "", "no job": "",
	} {
		dir := t.TempDir()
		crashIn(t, dir, how)
		c := Open(config(dir), time.Now()).Crashes()
		if want == "" && c.Count != 0 || want != "" && (c.Count != 1 || c.Job != "poison-1" || !strings.HasPrefix(c.Cause, want)) {
			trace, err := readTrace(dir + "/" + LastTraceFile)
			t.Errorf("%s: %+v, want %q; %v\n%.3000s", how, c, want, err, trace)
		}
	}
}

func TestWhatEndsARowOfCrashes(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	for _, how := range []string{"panic", "kill", "stack"} {
		crashIn(t, dir, how)
	}
	g := Open(config(dir), now)
	if g.Step(now.Add(forgetAfter / 2)); g.Crashes().Count != 2 {
		t.Errorf("after two crashes and a kill: %+v", g.Crashes())
	}
	if g.Step(now.Add(forgetAfter)); g.Crashes().Count != 0 {
		t.Errorf("an hour later: %+v", g.Crashes())
	}
	crashIn(t, dir, "panic")
	Open(config(dir), now).Close()
	if c := Open(config(dir), now).Crashes(); c.Count != 0 {
		t.Errorf("after an orderly end: %+v", c)
	}
}

func TestJobOfAGoroutine(t *testing.T) {
	for header, want := range map[string]flow.JobID{
		`[running] {job: orders, vertex: 0}`:            "orders",
		`[running] {job: "orders-1"}`:                   "orders-1",
		`[running] {actor: "\", job: b", job: "a \"]"}`: `a "]`,
		`[running] {subjob: a}`:                         "",
		`[running]`:                                     "",
		`[running labels:{"job": "a", "vertex": "0"}]`:  "a", // from a release that was built with Go 1.26
	} {
		if got := parseCrash("goroutine 9 "+header+":\nmain.f()\n", "job").job; got != want {
			t.Errorf("%s: got %q, want %q", header, got, want)
		}
	}
}

func TestASmallAllocationInAFullHeapBlamesNobody(t *testing.T) {
	const trace = "\ngoroutine 9 [running labels:{\"job\": \"a\"}]:\nruntime.mallocgc(0x40, 0x0, 0x1)\n"
	for live, want := range map[int64]int{100: 1, 900: 0} {
		cfg, now := config(t.TempDir()), time.Now()
		cfg.Limit, cfg.Heap = 1000, func() (int64, int64) { return live, live }
		g := Open(cfg, now)
		g.Step(now.Add(crowdedTime))
		if err := os.WriteFile(g.path(traceFile), []byte(trace), 0o600); err != nil {
			t.Fatal(err)
		}
		if c := Open(cfg, now).Crashes(); c.Count != want {
			t.Errorf("with a live heap of %d: %+v", live, c)
		}
	}
}

// The system kills a process without a trace. Job "waiting" has the oldest call, and "fast" the newest.
func TestAKillCountsOnlyDuringASurge(t *testing.T) {
	t.Setenv("GODEBUG", "tracebacklabels=1")
	started := make(chan bool)
	for _, job := range []string{"waiting", "greedy", "fast"} {
		go asJob(job, func() {
			for started <- true; t.Context().Err() == nil; runtime.Gosched() {
				if job == "waiting" {
					<-t.Context().Done()
				}
			}
		})
		<-started
	}
	wait.Until(t, "the job waits", func() bool { return !computingJobs("job")["waiting"] })
	for name, c := range map[string]struct {
		heaps []int64 // one for each second
		want  flow.JobID
	}{
		"a surge":               {[]int64{100, 100, 1200}, "greedy"},
		"a surge that is over":  {[]int64{100, 100, 1200, 100}, ""},
		"a slow leak":           {[]int64{900, 950, 1000, 1050}, ""},
		"busy within the limit": {[]int64{100, 100, 990}, ""},
	} {
		cfg, now, heap := config(t.TempDir()), time.Now(), int64(0)
		cfg.Limit, cfg.Heap = 1000, func() (int64, int64) { return heap, heap }
		cfg.Busy = func() map[flow.JobID]time.Duration {
			return map[flow.JobID]time.Duration{"waiting": time.Minute, "greedy": time.Second, "fast": time.Millisecond}
		}
		g := Open(cfg, now)
		for _, heap = range c.heaps {
			now = now.Add(time.Second)
			g.Step(now)
		}
		if got := Open(cfg, now).Crashes(); got.Job != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestVerdictsAddUpTheNodes(t *testing.T) {
	member := func(id string, started flow.Time, job flow.JobID, crashes int) cluster.Member {
		sent := cluster.Meta{NodeID: id, Started: started, CrashedBy: job, Crashes: crashes}
		encoded, err := sent.Append(nil)
		got, unread := cluster.ReadMeta(encoded)
		if err != nil || unread != nil {
			t.Fatal(err, unread)
		}
		return cluster.Member{Name: "node-" + id, Meta: got}
	}
	got := Verdicts([]cluster.Member{
		member("a", 1, "spread", 1), member("b", 1, "spread", 1), member("c", 1, "local", 2), member("d", 1, "", 0),
		member("e", 1, "once", 1), member("e", 2, "once", 1),
	}, Crashes{Job: "local", Cause: "stack overflow"})
	if jobs := slices.Sorted(maps.Keys(got)); !slices.Equal(jobs, []flow.JobID{"local", "spread"}) {
		t.Fatal(jobs)
	}
	if !strings.Contains(got["local"].Error(), "stack overflow") || !strings.Contains(got["spread"].Error(), "node-a and node-b") {
		t.Error(got)
	}
}
