package memguard

import (
	"bytes"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
)

const mib = 1 << 20

// fakeNode has a limit of 1000 MiB.
type fakeNode struct {
	live, afterCollection int64
	jobs                  []actors.JobHeap
	failed                map[flow.JobID]error
	moved                 []flow.JobID
	log                   bytes.Buffer
	file                  string
	measurements          int
}

func (n *fakeNode) Measure()                                 { n.measurements++ }
func (n *fakeNode) Jobs() []actors.JobHeap                   { return n.jobs }
func (n *fakeNode) Fail(job flow.JobID, _ bool, cause error) { n.failed[job] = cause }
func (n *fakeNode) Move(job flow.JobID, _ string)            { n.moved = append(n.moved, job) }
func (n *fakeNode) Forgive(job flow.JobID)                   { delete(n.failed, job) }

func (n *fakeNode) start(t *testing.T) *Guard {
	if n.failed = map[flow.JobID]error{}; n.file == "" {
		n.file = filepath.Join(t.TempDir(), "suspect")
	}
	return New(Config{
		Limit: 1000 * mib, LimitFrom: "GOMEMLIMIT", Warn: 0.7, Fail: 0.9, File: n.file, Accounts: n,
		Log: slog.New(slog.NewTextHandler(&n.log, nil)), Live: func() int64 { return n.live },
		Collect: func() {
			if n.afterCollection > 0 {
				n.live = n.afterCollection
			}
		},
	})
}

func (n *fakeNode) expectFailed(t *testing.T, want ...flow.JobID) {
	t.Helper()
	if got := slices.Sorted(maps.Keys(n.failed)); !slices.Equal(got, want) {
		t.Fatalf("failed jobs: %v, want %v\n%s", got, want, &n.log)
	}
}

func job(id flow.JobID, size int64) actors.JobHeap {
	return actors.JobHeap{Job: id, Name: string(id), Bytes: size * mib, Operator: "Join", OperatorBytes: size * mib}
}

func steps(g *Guard, n int) {
	for range n {
		g.Step()
	}
}

func TestFastGrowthIsMeasuredAtOnce(t *testing.T) {
	n := &fakeNode{}
	g := n.start(t)
	for i, c := range []struct{ live, measurements int }{{10, 1}, {50, 1}, {100, 2}, {200, 3}, {20, 3}, {100, 4}} {
		n.live = int64(c.live) * mib
		if g.Step(); n.measurements != c.measurements {
			t.Fatalf("%d measurements after step %d", n.measurements, i+1)
		}
	}
}

// pacedNode learns the current sizes only from MeasureAll.
type pacedNode struct {
	*fakeNode
	current []actors.JobHeap
}

func (n pacedNode) MeasureAll() { n.jobs = n.current }

func TestNoJobIsFailedForItsFormerSize(t *testing.T) {
	n := &fakeNode{live: 950 * mib, jobs: []actors.JobHeap{job("a", 600), job("b", 300)}}
	g := n.start(t)
	g.cfg.Accounts = pacedNode{n, []actors.JobHeap{job("a", 10), job("b", 890)}}
	g.Step()
	n.expectFailed(t, "b")
}

func TestWarnsOnceAndThenFailsOnlyTheLargestJob(t *testing.T) {
	n := &fakeNode{live: 750 * mib, jobs: []actors.JobHeap{job("a", 200), job("b", 500)}}
	g := n.start(t)
	steps(g, 100)
	if n.expectFailed(t); strings.Count(n.log.String(), "memory is running short") != 1 {
		t.Fatalf("want one warning:\n%s", &n.log)
	}
	n.live = 950 * mib
	steps(g, 10*settleSteps) // b does not stop
	n.expectFailed(t, "b")
	if text := n.failed["b"].Error(); !strings.Contains(text, `operator "Join"`) || !strings.Contains(text, "state.backend.type") {
		t.Errorf("the failure names no operator or cure: %s", text)
	}
	n.jobs, n.afterCollection = n.jobs[:1], 250*mib
	steps(g, 10)
	n.expectFailed(t)
}

func TestGarbageAndUnexplainedMemoryFailNobody(t *testing.T) {
	for _, n := range []*fakeNode{
		{live: 990 * mib, afterCollection: 600 * mib, jobs: []actors.JobHeap{job("a", 500)}},
		{live: 990 * mib, jobs: []actors.JobHeap{job("a", 20)}},
	} {
		steps(n.start(t), 100)
		n.expectFailed(t)
	}
}

func TestARestoreThatDoesNotFitIsBlamed(t *testing.T) {
	n := &fakeNode{live: 950 * mib, jobs: []actors.JobHeap{job("a", 300), {Job: "b", Restoring: 80 * mib, Restorer: "Deduplicate"}}}
	n.start(t).Step()
	if n.expectFailed(t, "b"); !strings.Contains(n.failed["b"].Error(), "Deduplicate") {
		t.Errorf("the failure names no operator: %v", n.failed["b"])
	}
}

func TestANodeThatKeepsDyingRefusesTheJob(t *testing.T) {
	n := &fakeNode{live: 750 * mib, jobs: []actors.JobHeap{job("a", 100), job("b", 600)}}
	for range maxDeaths {
		n.start(t).Step() // and is killed
		n.expectFailed(t)
	}
	n.live, n.jobs = 0, nil
	steps(n.start(t), 10*settleSteps) // the job is deployed much later
	n.expectFailed(t, "b")

	n.live, n.jobs = 750*mib, []actors.JobHeap{job("b", 600)}
	for range 2 * maxDeaths { // ends on purpose do not count
		g := n.start(t)
		g.Step()
		g.Close()
		n.expectFailed(t)
	}
}

func movable(id flow.JobID, size int64) actors.JobHeap {
	j := job(id, size)
	j.Movable = true
	return j
}

func TestWhichJobIsAskedToMove(t *testing.T) {
	for name, c := range map[string]struct {
		jobs      []actors.JobHeap
		collected int64
		want      []flow.JobID
	}{
		"the largest":             {[]actors.JobHeap{movable("a", 200), movable("b", 500)}, 0, []flow.JobID{"b"}},
		"the largest that can":    {[]actors.JobHeap{movable("a", 200), job("b", 500)}, 0, []flow.JobID{"a"}},
		"no small one":            {[]actors.JobHeap{movable("a", 20), job("b", 700)}, 0, nil},
		"none because of garbage": {[]actors.JobHeap{movable("a", 500)}, 600 * mib, nil},
	} {
		n := &fakeNode{live: 750 * mib, afterCollection: c.collected, jobs: c.jobs}
		if steps(n.start(t), 2*moveEvery); !slices.Equal(n.moved, slices.Repeat(c.want, 2)) {
			t.Errorf("%s: asked %v, want %v twice", name, n.moved, c.want)
		}
	}
}

func TestAJobThatRestartsOnDiskIsGuardedAgain(t *testing.T) {
	n := &fakeNode{live: 950 * mib, jobs: []actors.JobHeap{movable("a", 900)}}
	g := n.start(t)
	g.Step()
	n.expectFailed(t, "a")
	n.live, n.jobs[0].OnDisk, n.jobs[0].Movable = 400*mib, true, false
	steps(g, 2*settleSteps)
	n.expectFailed(t)
	n.live = 950 * mib
	g.Step()
	n.expectFailed(t, "a")
}

func TestAJobThatNeverMovesBlocksNoOther(t *testing.T) {
	n := &fakeNode{live: 750 * mib, jobs: []actors.JobHeap{movable("new", 200), movable("old", 500), movable("small", 10)}}
	steps(n.start(t), 3*settleSteps)
	if got, want := slices.Compact(n.moved), []flow.JobID{"old", "new", "old"}; !slices.Equal(got, want) {
		t.Errorf("asked %v, want %v", got, want)
	}
}

func TestManyJobsAreMeasuredLessOften(t *testing.T) {
	for _, c := range []struct{ jobs, live, want int }{{1, 10, 12}, {100, 10, 3}, {1000, 10, 2}, {1, 400, 240}, {1000, 400, 5}} {
		n := &fakeNode{live: int64(c.live) * mib, jobs: make([]actors.JobHeap, c.jobs)}
		if steps(n.start(t), 1200); n.measurements != c.want {
			t.Errorf("%+v: %d measurements in two minutes", c, n.measurements)
		}
	}
}
