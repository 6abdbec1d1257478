package memguard

import (
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
)

// Interval is the time between two calls of Step. State grows by some tens of megabytes in it, at most.
const Interval = 100 * time.Millisecond

// Periods, as numbers of steps.
const (
	// Subtasks measure their state rarely for the metrics, and often once half of the warning threshold is used.
	measureCalm, measureTight = 100, 5
	// A job takes about a millisecond to measure. With many jobs both periods grow, up to measureRarest, in proportion
	// to their number. A heap that grows is still measured at once.
	jobsPerPeriod, measureRarest = 20, 600
	warnEvery                    = 600
	// settleSteps is how long a failed job may take to release its memory before the next one is considered.
	settleSteps = 50
)

const (
	// A job is blamed only if all jobs together explain a 1/explained share of the live heap.
	explained = 8
	// expansion is the most bytes in memory that one byte of a checkpoint is assumed to become.
	expansion = 64
	// Subtasks also measure as soon as the heap has grown by 1/growth of the limit, which large values do within one step.
	growth = 16
)

// Accounts is the memory of the jobs of a process. actors.Heap implements it.
type Accounts interface {
	Measure()
	Jobs() []actors.JobHeap
	Move(job flow.JobID, reason string)
	Fail(job flow.JobID, onDisk bool, cause error)
	Forgive(job flow.JobID)
}

// Config is what a Guard needs.
type Config struct {
	// Limit is the memory of the process in bytes, and LimitFrom says in a few words what sets it.
	Limit     int64
	LimitFrom string
	// Warn and Fail are fractions of Limit. A Fail of 0 never fails a job.
	Warn, Fail float64
	// Live returns the bytes that were alive at the last garbage collection. Collect runs one, and waits for it.
	Live    func() int64
	Collect func()
	// File is where the suspect is recorded.
	File     string
	Accounts Accounts
	// Queries may be nil.
	Queries Queries
	Log     *slog.Logger
}

// Guard watches the memory of one process. One goroutine may use it at a time.
type Guard struct {
	cfg              Config
	step             int
	measured, warned int   // steps
	least            int64 // the smallest live heap since the last measurement
	jobs             int   // at the last measurement
	// failed are the jobs that were failed, until their subtasks are gone.
	failed   map[flow.JobID]*failure
	settling int // the step until which the memory of a failed job is waited for
	suspect  suspect
	moving   move
	shedding shedding
}

type failure struct{ ran, onDisk bool }

// New makes a Guard. If the process has died repeatedly while one job held most of its memory, New refuses that job.
func New(cfg Config) *Guard {
	g := &Guard{cfg: cfg, failed: map[flow.JobID]*failure{}, measured: -measureCalm, warned: -warnEvery}
	g.recall()
	if cfg.Queries != nil {
		cfg.Queries.Resume() // a previous Guard may have ended while they were paused
	}
	return g
}

// measure begins a step, and returns the live heap.
func (g *Guard) measure() int64 {
	g.step++
	live := g.cfg.Live()
	g.least = min(g.least, live)
	since, grown := g.step-g.measured, g.above(live-g.least, 1.0/growth)
	period := measureCalm
	if g.above(live, g.cfg.Warn/2) {
		period = measureTight
	}
	if grown || since >= min(period*max(g.jobs/jobsPerPeriod, 1), measureRarest) {
		g.measured, g.least, g.jobs = g.step, live, len(g.cfg.Accounts.Jobs())
		g.cfg.Accounts.Measure()
	}
	return live
}

// measureAll precedes the choice of a job to fail. Measure may take seconds to reach all subtasks.
func (g *Guard) measureAll() {
	if all, ok := g.cfg.Accounts.(interface{ MeasureAll() }); ok {
		all.MeasureAll()
		return
	}
	g.cfg.Accounts.Measure()
}

// Step looks at the heap once.
func (g *Guard) Step() {
	live := g.measure()
	if len(g.failed) > 0 && g.releasing() || g.shedQueries(live) {
		return
	}
	if !g.above(live, g.cfg.Warn) && !g.full(live) {
		g.relax()
		return
	}
	if _, found := g.largest(live); found && g.full(live) {
		// A collection counts as alive whatever was allocated while it ran, and may be older than the end of a job.
		g.measureAll()
		g.cfg.Collect()
		live = g.cfg.Live()
	}
	job, found := g.largest(live)
	switch {
	case found && g.full(live):
		g.note(job)
		g.fail(job.Job, job.OnDisk, fmt.Errorf("out of memory: %s, the most of any job. %s. %s",
			holding(job), g.usage(live), cure(job.OnDisk)))
		g.failed[job.Job].ran, g.settling = true, g.step+settleSteps
	case found:
		g.note(job)
		g.warn(live, "memory is running short: "+holding(job)+". "+cure(job.OnDisk), "job", string(job.Job))
		g.askToMove(live)
	default:
		g.warn(live, "memory is running short, and the state of jobs does not explain it: look for data that functions or connectors keep")
	}
}

func (g *Guard) above(live int64, fraction float64) bool {
	return g.cfg.Limit > 0 && float64(live) > fraction*float64(g.cfg.Limit)
}

func (g *Guard) full(live int64) bool { return g.cfg.Fail > 0 && g.above(live, g.cfg.Fail) }

func (g *Guard) fail(job flow.JobID, onDisk bool, cause error) {
	g.cfg.Log.Error("failing a job to protect the node", "job", string(job), "error", cause)
	g.cfg.Accounts.Fail(job, onDisk, cause)
	g.failed[job] = &failure{onDisk: onDisk}
}

// releasing reports whether a failed job is still expected to release memory. It forgives the jobs that are gone,
// or have moved to disk.
func (g *Guard) releasing() bool {
	jobs, waiting := g.cfg.Accounts.Jobs(), false
	for id, f := range g.failed {
		i := slices.IndexFunc(jobs, func(j actors.JobHeap) bool { return j.Job == id })
		if i >= 0 && jobs[i].OnDisk && !f.onDisk {
			i, f.ran = -1, true
		}
		if waiting = waiting || i >= 0; i < 0 && f.ran && g.step >= g.settling {
			delete(g.failed, id)
			g.cfg.Accounts.Forgive(id)
			g.cfg.Collect() // an idle node would not collect by itself, and would look full
			return true
		}
	}
	return waiting && g.step < g.settling
}

// largest returns the job that holds the most memory. Memory that no operator accounts for goes to the jobs that are
// restoring, in proportion to what they have read.
func (g *Guard) largest(live int64) (most actors.JobHeap, found bool) {
	jobs := g.cfg.Accounts.Jobs()
	var total, read int64
	for _, j := range jobs {
		total, read = total+j.Bytes, read+j.Restoring
	}
	loaded := min(max(live-total, 0), read*expansion)
	for _, j := range jobs {
		if j.Restoring > 0 {
			share := int64(float64(loaded) * float64(j.Restoring) / float64(read))
			if j.Bytes += share; share > j.OperatorBytes {
				j.Operator, j.OperatorBytes = j.Restorer, share
			}
		}
		if j.Bytes > most.Bytes {
			most = j
		}
	}
	// A failed job that does not stop still has its memory, and no other job is to blame for that.
	return most, g.failed[most.Job] == nil && most.Bytes > 0 && total+loaded >= live/explained
}

func (g *Guard) warn(live int64, text string, args ...any) {
	if g.step-g.warned >= warnEvery {
		g.warned = g.step
		g.cfg.Log.Warn(text, append(args, "heap", units.Size(live), "limit", units.Size(g.cfg.Limit), "limit_from", g.cfg.LimitFrom)...)
	}
}

func (g *Guard) usage(live int64) string {
	return fmt.Sprintf("The node's live heap is %s, and its limit is %s (%s)", units.Size(live), units.Size(g.cfg.Limit), g.cfg.LimitFrom)
}

func holding(j actors.JobHeap) string {
	return fmt.Sprintf("operator %q holds about %s of the %s that job %q keeps in memory",
		j.Operator, units.Size(j.OperatorBytes), units.Size(j.Bytes), j.Name)
}

func cure(onDisk bool) string {
	const rest = "bound the state (with a window, a TTL or table.exec.state.ttl), or give the node more memory"
	if onDisk {
		return "Lower taskmanager.memory.managed.size, " + rest
	}
	return "Keep state on disk with state.backend.type=pebble, " + rest
}
