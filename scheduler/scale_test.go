package scheduler

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
)

// plane is a control plane without actors: one job, its coordinator and the pool, and TaskManagers that answer at once.
type plane struct {
	pool   *SlotPool
	job    *Job
	plan   *Plan
	graph  *jobgraph.JobGraph
	coord  *checkpoint.Coordinator
	now    flow.Time
	queue  []Event
	starts []int64 // incarnations of the slots
	// attempts and running are what the job's actor keeps.
	attempts  map[flow.SubtaskID]flow.Attempt
	running   map[RegionID]bool
	manifests []*checkpoint.Manifest
	events    int
}

const (
	slotsPerTaskManager = 4
	verticesPerSlot     = 5
)

// newPlane makes a job of 20 subtasks per TaskManager, in one region or in one per slot, and one TaskManager to spare.
func newPlane(t testing.TB, taskManagers int, edges string) *plane {
	shares := taskManagers * slotsPerTaskManager
	var lines []string
	for v := range verticesPerSlot {
		lines = append(lines, fmt.Sprint("vertex ", shares))
		if v > 0 {
			lines = append(lines, fmt.Sprintf("edge %d %d %s", v-1, v, edges))
		}
	}
	p := &plane{pool: NewSlotPool(Spread), graph: graphOf(lines...), attempts: map[flow.SubtaskID]flow.Attempt{}, running: map[RegionID]bool{}}
	p.plan = NewPlan(p.graph)
	p.starts = make([]int64, len(p.plan.Slots))
	var err error
	if p.job, err = NewJob("a", p.plan, Config{Restart: RestartConfig{Type: FixedDelay, Attempts: 10, Delay: 100}}); err != nil {
		t.Fatal(err)
	}
	if p.coord, err = checkpoint.New(checkpoint.DefaultConfig(), checkpoint.Job{Name: "a", Run: "r", Term: 1}); err != nil {
		t.Fatal(err)
	}
	for i := range taskManagers + 1 {
		p.replies(p.pool.Join(TaskManager{ID: TaskManagerID(fmt.Sprintf("tm%05d", i)), Address: fmt.Sprintf("host%05d", i), Slots: slotsPerTaskManager}))
	}
	return p
}

func (p *plane) replies(rs []Reply) {
	for _, r := range rs {
		p.queue = append(p.queue, r.Event)
	}
}

// handle gives an event to the job and carries on until nothing is left to do.
func (p *plane) handle(ev Event) {
	p.queue = append(p.queue, ev)
	for i := 0; i < len(p.queue); i++ {
		p.events++
		for _, fx := range p.job.Handle(p.now, p.queue[i]) {
			p.do(fx)
		}
	}
	p.queue = p.queue[:0]
}

func (p *plane) pull(s SlotID, at Place) {
	p.starts[s]++
	p.queue = append(p.queue, PullDeployment{Slot: s, Place: at, Incarnation: p.starts[s]})
}

func (p *plane) do(fx Effect) {
	switch fx := fx.(type) {
	case AllocateSlots:
		p.replies(p.pool.Request("a", fx.Wants))
	case FreeSlots:
		p.replies(p.pool.Release("a", fx.Places))
	case StartSlot:
		p.pull(fx.Slot, fx.Place)
	case RestartSlot:
		p.pull(fx.Slot, fx.Place)
	case Deploy:
		p.queue = append(p.queue, SlotReady{fx.Slot, fx.Deployment.Attempt})
	case RegionRestored:
		for _, s := range fx.Subtasks {
			p.attempts[s] = fx.Attempt
		}
	case RegionFailed:
		delete(p.running, fx.Region)
		p.coordinate(checkpoint.Suspend{Reason: fx.Cause})
		p.queue = append(p.queue, CheckpointsSettled{fx.Next})
	case RegionRunning:
		if p.running[fx.Region] = true; len(p.running) < p.plan.Regions {
			return
		}
		if p.coord.State() == checkpoint.Created {
			p.coordinate(checkpoint.Start{Plan: p.deployed()})
		} else {
			p.coordinate(checkpoint.Resume{Plan: p.deployed()})
		}
	}
}

func (p *plane) deployed() checkpoint.Plan {
	var plan checkpoint.Plan
	for _, v := range p.graph.Vertices {
		pv := checkpoint.PlanVertex{ID: v.ID, UIDs: []string{fmt.Sprint("op", v.ID)}, MaxParallelism: flow.MaxKeyGroups}
		for i := range v.Parallelism {
			pv.Attempts = append(pv.Attempts, p.attempts[flow.SubtaskID{Vertex: v.ID, Index: i}])
		}
		plan.Vertices = append(plan.Vertices, pv)
	}
	return plan
}

func (p *plane) coordinate(ev checkpoint.Event) {
	if p.coord.State() == checkpoint.Suspended {
		if _, again := ev.(checkpoint.Suspend); again {
			return
		}
	}
	for _, fx := range p.coord.Handle(p.now, ev) {
		switch fx := fx.(type) {
		case checkpoint.SendTrigger:
			for _, v := range p.graph.Vertices {
				for i := range v.Parallelism {
					s := flow.SubtaskID{Vertex: v.ID, Index: i}
					p.coordinate(checkpoint.Ack{ID: fx.ID, Subtask: s, Attempt: p.attempts[s], Info: checkpoint.AckInfo{File: checkpoint.StateFile(s, p.attempts[s]), Size: 1 << 20}})
				}
			}
		case checkpoint.WriteManifest:
			p.manifests = append(p.manifests, fx.Manifest)
			p.coordinate(checkpoint.ManifestWritten{ID: fx.Manifest.ID})
		case checkpoint.NotifyComplete:
			p.handle(CheckpointCompleted{ID: fx.ID, Kind: fx.Kind, Retained: []flow.CheckpointID{fx.ID}})
		}
	}
}

func (p *plane) deploy(t testing.TB) {
	p.handle(Submitted{})
	p.must(t, Running)
}

func (p *plane) checkpoint(t testing.TB) {
	p.coordinate(checkpoint.Trigger{})
	if n := p.coord.Counters().Completed; n == 0 || len(p.manifests) != int(n) {
		t.Fatalf("%d checkpoints completed, %d manifests", n, len(p.manifests))
	}
	data, err := p.manifests[len(p.manifests)-1].Encode()
	if err != nil || len(data) == 0 {
		t.Fatal(err)
	}
}

// failOver loses a TaskManager with slots of the job and waits until all runs again.
func (p *plane) failOver(t testing.TB) {
	lost := p.job.shares[0].place.TaskManager
	if jobs := p.pool.Lose(lost); len(jobs) != 1 {
		t.Fatalf("%v has slots of %v", lost, jobs)
	}
	p.handle(TaskManagerLost{lost, "killed"})
	p.now += 100
	p.handle(TimerFired{RestartTimer})
	p.must(t, Running)
}

func (p *plane) must(t testing.TB, s State) {
	if p.job.State() != s {
		t.Fatalf("the job is %v: %s", p.job.State(), p.job.reported.Reason)
	}
}

// BenchmarkControlPlane is the curve of docs: what the pure machines cost for 10, 100 and 1,000 TaskManagers of 20
// subtasks each, joined all to all (one region) or side by side (a region per slot).
func BenchmarkControlPlane(b *testing.B) {
	for _, n := range []int{10, 100, 1000} {
		for _, edges := range []string{"hash", "forward"} {
			b.Run(fmt.Sprintf("%d/%s", n, edges), func(b *testing.B) {
				var deploy, check, fail time.Duration
				events := 0
				b.ReportAllocs()
				for b.Loop() {
					p := newPlane(b, n, edges)
					t0 := time.Now()
					p.deploy(b)
					t1 := time.Now()
					p.checkpoint(b)
					t2 := time.Now()
					p.failOver(b)
					deploy, check, fail = deploy+t1.Sub(t0), check+t2.Sub(t1), fail+time.Since(t2)
					events += p.events
				}
				ms := func(d time.Duration) float64 { return d.Seconds() * 1e3 / float64(b.N) }
				b.ReportMetric(ms(deploy), "deploy-ms")
				b.ReportMetric(ms(check), "checkpoint-ms")
				b.ReportMetric(ms(fail), "failover-ms")
				b.ReportMetric(float64(events)/float64(b.N), "events")
			})
		}
	}
}

// TestControlPlaneGrowsLinearly: ten times the TaskManagers take about ten times the events and the memory. Time is not
// measured: what is quadratic in time without being so in one of these would show as a test that never ends.
func TestControlPlaneGrowsLinearly(t *testing.T) {
	for _, edges := range []string{"hash", "forward"} {
		var events, bytes [2]float64
		for i, n := range []int{100, 1000} {
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			p := newPlane(t, n, edges)
			p.deploy(t)
			p.checkpoint(t)
			p.failOver(t)
			runtime.ReadMemStats(&after)
			events[i], bytes[i] = float64(p.events), float64(after.TotalAlloc-before.TotalAlloc)
		}
		if r := events[1] / events[0]; r > 11 {
			t.Errorf("%s: %.1f times the events", edges, r)
		}
		if r := bytes[1] / bytes[0]; r > 20 {
			t.Errorf("%s: %.1f times the memory, %.0f MB", edges, r, bytes[1]/1e6)
		}
		if bytes[1] > 500e6 {
			t.Errorf("%s: %.0f MB for 1,000 TaskManagers", edges, bytes[1]/1e6)
		}
	}
}
