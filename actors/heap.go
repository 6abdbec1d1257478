package actors

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// Heap accounts the memory that the subtasks of a process hold to their jobs, and moves or fails a job that holds too
// much. The zero value is ready, and any goroutine may use it.
type Heap struct {
	mu       sync.Mutex // guards all below
	subtasks map[*subtask]*heapAccount
	refused  map[flow.JobID]refusal
	banned   map[flow.JobID]error
	// unasked are the subtasks that the current measurement has not reached, and pausing says that a timer will resume it.
	unasked []*subtask
	pausing bool
}

// refusal is why a job may not run in this process.
type refusal struct {
	cause  error
	onDisk bool // it also holds for subtasks with a disk backend
}

type heapAccount struct {
	send      func(f func()) // runs f on the subtask's goroutine
	asked     atomic.Bool    // a measurement is in the mailbox
	busy      int64          // the nanoseconds that the subtask had worked when it was last asked; Heap.mu guards it
	onDisk    bool
	movable   bool
	move      atomic.Pointer[string] // the reason of a request to move that is still to be sent
	restoring atomic.Int64           // bytes read by a restore that is under way
}

// JobHeap is the memory that the subtasks of one job hold in this process, as last measured.
type JobHeap struct {
	Job   flow.JobID
	Name  string
	Bytes int64
	// Operator is the name of the operator with the most, and OperatorBytes the sum over its subtasks.
	Operator      string
	OperatorBytes int64
	// OnDisk reports whether the job has a disk-backed state backend.
	OnDisk bool
	// Movable reports that neither the job nor this process has chosen a backend. Its master has the last word.
	Movable bool
	// Restoring is how many bytes of a checkpoint were read by subtasks that are still loading it, and cannot measure.
	// Restorer is the name of the vertex that has read the most.
	Restoring int64
	Restorer  string
}

// The measurements of a thousand jobs would stall all streams for a second. So measuredAtOnce subtasks are asked in each measurePause.
const measuredAtOnce, measurePause = 64, 100 * time.Millisecond

// Measure asks every subtask that may have changed for a new estimate. It does not wait for them. Those that have worked the most
// since their last estimate are asked first, because their state may have grown the most.
func (h *Heap) Measure() { h.measure(measuredAtOnce) }

// MeasureAll is Measure without pauses, for a decision that must not rest on old estimates.
func (h *Heap) MeasureAll() { h.measure(math.MaxInt) }

func (h *Heap) measure(atOnce int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	worked := map[*subtask]int64{}
	for s, a := range h.subtasks {
		if !s.work.measured.Load() && !a.asked.Load() {
			worked[s] = s.busyNanos() - a.busy
		}
	}
	h.unasked = slices.SortedFunc(maps.Keys(worked), func(a, b *subtask) int { return cmp.Compare(worked[b], worked[a]) })
	h.askSome(atOnce)
}

// askSome asks the first of the unasked subtasks, and sets a timer for the others. The caller holds h.mu.
func (h *Heap) askSome(atOnce int) {
	n := min(len(h.unasked), atOnce)
	for _, s := range h.unasked[:n] {
		if a := h.subtasks[s]; !a.asked.Swap(true) {
			a.busy = s.busyNanos()
			a.send(func() {
				defer a.asked.Store(false) // not earlier: requests overtake frames, so slow measurements would follow each other for ever
				s.work.measured.Store(s.runner.Source() == nil && !s.work.worked)
				s.runner.MeasureHeap()
			})
		}
	}
	h.unasked = slices.Delete(h.unasked, 0, n)
	if len(h.unasked) == 0 || h.pausing {
		return
	}
	h.pausing = true
	h.unasked[0].env.Clock.AfterFunc(measurePause, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.pausing = false
		h.askSome(measuredAtOnce)
	})
}

// busyNanos is for how long the subtask has worked. Any goroutine may call it.
func (s *subtask) busyNanos() (busy int64) {
	if m := s.stats.mailbox.Load(); m != nil && m.meter != nil {
		busy, _ = m.meter.totals(m.meter.clock.Nanos())
	}
	return busy
}

// Jobs lists the jobs with subtasks in this process, in the order of their ids.
func (h *Heap) Jobs() []JobHeap {
	type step struct {
		job flow.JobID
		uid string
	}
	jobs, steps, mostRead := map[flow.JobID]JobHeap{}, map[step]int64{}, map[flow.JobID]int64{}
	h.mu.Lock()
	defer h.mu.Unlock()
	for s, a := range h.subtasks {
		j, v := jobs[s.jobID], s.graph.Vertices[s.id.Vertex]
		j.Job, j.Name, j.OnDisk = s.jobID, cmp.Or(s.deploy.Code.Name, s.deploy.Code.Job), j.OnDisk || a.onDisk
		j.Movable = a.movable
		read := a.restoring.Load()
		if j.Restoring += read; read > mostRead[j.Job] {
			mostRead[j.Job], j.Restorer = read, v.Name
		}
		for i, c := range s.stats.steps {
			bytes, id := c.HeapBytes.Load(), step{j.Job, v.Steps[i].UID}
			j.Bytes += bytes
			if steps[id] += bytes; steps[id] > j.OperatorBytes {
				j.Operator, j.OperatorBytes = v.Steps[i].Name, steps[id]
			}
		}
		jobs[j.Job] = j
	}
	return slices.SortedFunc(maps.Values(jobs), func(a, b JobHeap) int { return cmp.Compare(a.Job, b.Job) })
}

// Busy returns, by job, for how long its subtasks have been in their current pass, at most. Jobs that are in none are missing.
func (h *Heap) Busy() map[flow.JobID]time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	busy := map[flow.JobID]time.Duration{}
	for s := range h.subtasks {
		if m := s.stats.mailbox.Load(); m != nil && m.meter != nil {
			if since := m.meter.passing.Load(); since != 0 {
				busy[s.jobID] = max(busy[s.jobID], time.Duration(m.meter.clock.Nanos()-since))
			}
		}
	}
	return busy
}

// Move asks the master of a job to move its state to disk. There is no answer.
func (h *Heap) Move(job flow.JobID, reason string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for s, a := range h.subtasks {
		if s.jobID == job && a.movable && a.move.Swap(&reason) == nil {
			a.send(func() { a.sendMove(s) })
		}
	}
}

// sendMove runs on the goroutine of s.
func (a *heapAccount) sendMove(s *subtask) {
	if reason := a.move.Swap(nil); reason != nil {
		s.env.send(s.job, requestSplits{Request: moveRequest, UID: movePrefix + *reason})
	}
}

func (s *subtask) movable() bool { return s.env.MayMove && s.deploy.Backend == "" && !s.graph.Batch }

// Fail fails a job: its subtasks in this process now, and any that are deployed here until Forgive. onDisk is
// JobHeap.OnDisk. The failure is permanent, unless the job is on the heap and can restart on disk.
func (h *Heap) Fail(job flow.JobID, onDisk bool, cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.refused == nil {
		h.refused = map[flow.JobID]refusal{}
	}
	h.refused[job] = refusal{connectors.Permanent(cause), onDisk}
	h.recheck(job)
}

// Ban fails each of these jobs permanently with its error, on any backend: now, or when it is deployed in this process.
// It replaces the previous bans, and keeps the map.
func (h *Heap) Ban(jobs map[flow.JobID]error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.banned = jobs
	for job := range jobs {
		h.recheck(job)
	}
}

// recheck makes the subtasks of a job look at its refusal. The caller holds h.mu.
func (h *Heap) recheck(job flow.JobID) {
	for s, a := range h.subtasks {
		if s.jobID == job {
			a.send(s.checkHeap)
		}
	}
}

// Forgive lets a job run in this process again.
func (h *Heap) Forgive(job flow.JobID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.refused, job)
}

func (s *subtask) refusal() error {
	h := &s.env.Heap
	h.mu.Lock()
	defer h.mu.Unlock()
	r, refused := h.refused[s.jobID]
	switch {
	case h.banned[s.jobID] != nil:
		return connectors.Permanent(h.banned[s.jobID])
	case !refused || s.cold != nil && !r.onDisk:
		return nil
	case s.movable():
		return &heapError{r.cause}
	}
	return r.cause
}

// accountHeap adds a subtask that is about to restore to the accounts of its process.
func (s *subtask) accountHeap(restore *state.Restore) *heapAccount {
	h := &s.env.Heap
	a := &heapAccount{onDisk: s.cold != nil, movable: s.movable(), send: func(f func()) {
		s.env.System.Root.Send(s.self, async{s.life.unless(func() {
			if s.runner != nil {
				f()
			}
		})})
	}}
	h.mu.Lock()
	if h.subtasks == nil {
		h.subtasks = map[*subtask]*heapAccount{}
	}
	h.subtasks[s] = a
	h.mu.Unlock()
	s.checkHeap()
	if s.cold == nil {
		restore.BeforeRead(func(bytes int) error {
			a.restoring.Add(int64(bytes))
			a.sendMove(s)
			return s.refusal()
		})
	}
	return a
}

// restored replaces the bytes that a restore has read by a measurement.
func (a *heapAccount) restored(r *operators.TaskRunner) {
	const worthMeasuring = 1 << 20 // bytes; the next regular measurement is soon enough for less
	if a.restoring.Load() > worthMeasuring {
		r.MeasureHeap()
	}
	a.restoring.Store(0)
}

// checkHeap fails the subtask if its job is refused.
func (s *subtask) checkHeap() {
	if err := s.refusal(); err != nil {
		s.Fail(err)
	}
}

// closeHeap removes the subtask from the accounts.
func (s *subtask) closeHeap() {
	h := &s.env.Heap
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.subtasks[s] != nil {
		delete(h.subtasks, s)
		h.unasked = slices.DeleteFunc(h.unasked, func(other *subtask) bool { return other == s }) // or its state would stay alive
		for _, c := range s.stats.steps {
			c.HeapBytes.Store(0)
		}
	}
}
