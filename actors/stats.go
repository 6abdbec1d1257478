package actors

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/actors/internal/workpool"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
)

// Stats is what the subtasks of a process measure. Subtasks write their own entries, anybody reads.
type Stats struct {
	mu       sync.Mutex // guards the maps, not the entries
	subtasks byJob[*SubtaskStats]
	foreign  byJob[Reading] // of subtasks in other processes, as they were last reported
	tidied   flow.JobID     // the newest

	foreignInsights byJob[Insight] // that came with foreign
}

// JobReadings are those of the subtasks of a job in one process.
type JobReadings struct {
	Job      flow.JobID
	Readings []Reading
}

// byJob has a value for each subtask. Reading one job takes no longer when there are many.
type byJob[V any] map[flow.JobID]map[flow.SubtaskID]V

func (m byJob[V]) set(job flow.JobID, id flow.SubtaskID, v V) {
	if m[job] == nil {
		m[job] = map[flow.SubtaskID]V{}
	}
	m[job][id] = v
}

// SubtaskStats is one subtask's, over all its attempts. Counts go on over restarts: they say what was done, repeated work
// included.
type SubtaskStats struct {
	id        flow.SubtaskID
	uids      []string // of its operators
	steps     []*operators.Counters
	in, out   atomic.Int64
	bytesIn   atomic.Int64 // from and to other processes
	bytesOut  atomic.Int64
	sourced   atomic.Int64 // records that a source has read
	written   atomic.Int64 // records that sinks have taken
	watermark atomic.Int64
	phase     atomic.Int32
	attempt   atomic.Int64
	started   atomic.Int64 // when the attempt was
	ended     atomic.Int64 // and when that was over; 0 before
	failed    atomic.Bool
	at        atomic.Pointer[runsAt]
	meter     atomic.Pointer[Meter]
	mailbox   atomic.Pointer[Mailbox] // while the attempt lives
	details   atomic.Pointer[details]
	// earlier attempts' totals
	rates                                                                          rateMeter
	pastSourced, pastIn, pastOut, pastBytesIn, pastBytesOut, pastBusy, pastBlocked atomic.Int64

	writeRates  rateMeter
	pastWritten atomic.Int64

	turns     workpool.Account
	turnRates rateMeter
}

// NewStats makes an empty Stats.
func NewStats() *Stats {
	return &Stats{subtasks: byJob[*SubtaskStats]{}, foreign: byJob[Reading]{}, foreignInsights: byJob[Insight]{}}
}

// report lists what a JobManager in another process does not see by itself.
func (s *Stats) report(elsewhere bool) []JobReadings {
	if !elsewhere {
		return nil
	}
	s.mu.Lock()
	jobs := slices.Collect(maps.Keys(s.subtasks))
	s.mu.Unlock()
	out := make([]JobReadings, len(jobs))
	for i, id := range sortedIDs(jobs) {
		out[i] = s.export(id)
	}
	return out
}

// take notes what another process has reported.
func (s *Stats) take(reports []JobReadings) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range reports {
		for _, reading := range r.Readings {
			if old, ok := s.foreign[r.Job][reading.Subtask]; !ok || old.Attempt <= reading.Attempt {
				plain, insight := cutInsight(reading)
				s.foreign.set(r.Job, reading.Subtask, plain)
				s.foreignInsights.set(r.Job, reading.Subtask, insight)
			}
		}
	}
}

// Forget drops what is known of a job that runs no more.
func (s *Stats) Forget(job flow.JobID) {
	s.forgetForeign(job)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.subtasks, job)
}

// The numbers and the graphs of ended jobs are kept for those who ask what came of them.
const (
	keptJobs = 100
	// A SQL job takes some 10 KB for each vertex, and each statement on a job of hundreds of materialized tables leaves one behind. So
	// the jobs with largeJobVertices or more may have keptVertices in all. The newest keptLargeJobs of them stay at any size.
	largeJobVertices, keptVertices, keptLargeJobs = 50, 2000, 5
)

// surplusJobs returns those of the ended jobs, which are listed from the oldest, that are no longer kept.
func surplusJobs(ended []flow.JobID, verticesOf func(flow.JobID) int) (surplus []flow.JobID) {
	large, vertices := 0, 0
	for i, job := range slices.Backward(ended) {
		n := verticesOf(job)
		if n >= largeJobVertices {
			large, vertices = large+1, vertices+n
		}
		if len(ended)-i > keptJobs || n >= largeJobVertices && large > keptLargeJobs && vertices > keptVertices {
			surplus = append(surplus, job)
		}
	}
	return surplus
}

// tidy forgets the surplus of the jobs that have ended here, when a new one comes. The caller holds mu.
func (s *Stats) tidy(fresh flow.JobID) {
	if fresh == s.tidied {
		return // once for all subtasks of a job
	}
	s.tidied = fresh
	ended, running := map[flow.JobID]int64{}, map[flow.JobID]bool{fresh: true}
	for job, subtasks := range s.subtasks {
		for _, st := range subtasks {
			at := st.ended.Load()
			running[job] = running[job] || at == 0
			ended[job] = max(ended[job], at)
		}
	}
	maps.DeleteFunc(ended, func(job flow.JobID, _ int64) bool { return running[job] })
	oldest := slices.SortedFunc(maps.Keys(ended), func(a, b flow.JobID) int {
		return cmp.Or(cmp.Compare(ended[a], ended[b]), cmp.Compare(a, b))
	})
	for _, job := range surplusJobs(oldest, s.verticesOf) {
		delete(s.subtasks, job)
	}
}

// verticesOf counts the vertices of a job that have had a subtask here. The caller holds mu.
func (s *Stats) verticesOf(job flow.JobID) int {
	vertices := map[flow.VertexID]bool{}
	for id := range s.subtasks[job] {
		vertices[id.Vertex] = true
	}
	return len(vertices)
}

func (s *Stats) subtask(job flow.JobID, id flow.SubtaskID, v *jobgraph.Vertex) *SubtaskStats {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.subtasks[job][id]
	if st == nil || !slices.Equal(st.uids, v.UIDs()) { // a rescale may chain the operators differently
		s.tidy(job)
		st = newSubtaskStats(id, v)
		s.subtasks.set(job, id, st)
	}
	return st
}

func newSubtaskStats(id flow.SubtaskID, v *jobgraph.Vertex) *SubtaskStats {
	st := &SubtaskStats{id: id, uids: v.UIDs()}
	for range v.Steps {
		st.steps = append(st.steps, &operators.Counters{})
	}
	return st
}

// fail notes that a subtask of this process has failed.
func (s *Stats) fail(job flow.JobID, id flow.SubtaskID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.subtasks[job][id]; st != nil {
		st.failed.Store(true)
	}
}

// runsAt is where an attempt runs.
type runsAt struct {
	place  scheduler.Place
	actor  string
	job    string // its name
	vertex *jobgraph.Vertex
}

// attach begins an attempt.
func (s *SubtaskStats) attach(a flow.Attempt, m *Meter, now flow.Time, at runsAt) {
	if old := s.meter.Swap(m); old != nil {
		s.pastBusy.Add(old.busy.Load())
		s.pastBlocked.Add(old.backpressure.Load())
	}
	s.pastSourced.Add(s.sourced.Swap(0))
	s.pastWritten.Add(s.written.Swap(0))
	s.pastIn.Add(s.in.Swap(0))
	s.pastOut.Add(s.out.Swap(0))
	s.pastBytesIn.Add(s.bytesIn.Swap(0))
	s.pastBytesOut.Add(s.bytesOut.Swap(0))
	s.watermark.Store(int64(flow.MinTime))
	s.phase.Store(int32(operators.Created))
	s.started.Store(int64(now))
	s.ended.Store(0)
	s.failed.Store(false)
	s.at.Store(&at)
	s.details.Store(nil)
	s.attempt.Store(int64(a))
}

// Reading is what a subtask's numbers were at one moment.
type Reading struct {
	Subtask                       flow.SubtaskID
	Attempt                       flow.Attempt
	Phase                         operators.Phase
	In, Out                       int64 // records
	Read                          int64 // records that a source has read
	BytesIn, BytesOut             int64 // from and to other processes
	PerSecond, Recent             Rates // over the last minute, and the last seconds
	Inbox, InboxLimit             int   // frames that wait, and how many can
	Idle                          bool  // event time does not count here
	Splits                        []operators.SplitView
	MoreSplits                    int   // beyond those, which are the least far
	Pending                       int64 // records that wait at the source for all splits; -1 where that is not known
	Waits                         []operators.Waits
	Watermark                     flow.Time
	BusyNanos, BackpressuredNanos int64
	LateDropped, Rejected, Fired  int64
	LateByStep, RejectedByStep    []int64
	// RejectReason is where the first rejected input is, and why; "" for none.
	RejectReason string
	// Busy and Backpressured are shares of the recent time.
	Busy, Backpressured float64
	// Started and Ended are when the attempt was; Ended is 0 while it goes on.
	Started, Ended flow.Time
	// Failed: the attempt's region failed here.
	Failed bool
	// Place is the slot that it runs in, Actor its actor's name there.
	Place scheduler.Place
	Actor string
	// HotKeys are the most frequent keys of the recent records.
	HotKeys []operators.HotKey
	// States are the keyed states, if they have a disk.
	States []state.Reading
}

// Read returns the numbers of all subtasks of a job, by vertex and index.
func (s *Stats) Read(job flow.JobID) []Reading {
	s.mu.Lock()
	newest := map[flow.SubtaskID]Reading{}
	maps.Copy(newest, s.foreign[job])
	for id, st := range s.subtasks[job] {
		if r := st.read(); r.Attempt >= newest[id].Attempt {
			newest[id] = r
		}
	}
	s.mu.Unlock()
	return slices.SortedFunc(maps.Values(newest), func(a, b Reading) int {
		return cmp.Or(cmp.Compare(a.Subtask.Vertex, b.Subtask.Vertex), cmp.Compare(a.Subtask.Index, b.Subtask.Index))
	})
}

// DeadLetters is how many of the rows that a job has rejected in this process it has kept as dead letters. It is not in
// Reading, which is part of the frozen messages.
func (s *Stats) DeadLetters(job flow.JobID) (n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, st := range s.subtasks[job] {
		for _, c := range st.steps {
			n += c.DeadLetters.Load()
		}
	}
	return n
}

// Task is a subtask whose attempt runs in this process.
type Task struct {
	Job     flow.JobID
	Program string // the job's name
	Vertex  *jobgraph.Vertex
	Steps   []*operators.Counters // of Vertex.Steps
	// AllSplits are those of a source, also beyond Splits: the least far in event time first.
	AllSplits []operators.SplitView
	Usage     SubtaskUsage
	Reading
}

// Tasks are the subtasks that run in this process, by job, vertex and index.
func (s *Stats) Tasks() []Task {
	var all []Task
	s.mu.Lock()
	for job, subtasks := range s.subtasks {
		for _, st := range subtasks {
			if at := st.at.Load(); at != nil && st.ended.Load() == 0 {
				t := Task{Job: job, Program: at.job, Vertex: at.vertex, Steps: st.steps, Usage: st.usage(), Reading: st.read()}
				if d := st.details.Load(); d != nil {
					t.AllSplits = d.splits
				}
				all = append(all, t)
			}
		}
	}
	s.mu.Unlock()
	slices.SortFunc(all, func(a, b Task) int {
		return cmp.Or(cmp.Compare(a.Job, b.Job), cmp.Compare(a.Subtask.Vertex, b.Subtask.Vertex), cmp.Compare(a.Subtask.Index, b.Subtask.Index))
	})
	return all
}

func (s *SubtaskStats) read() Reading {
	r := Reading{
		Subtask: s.id, Attempt: flow.Attempt(s.attempt.Load()), Phase: operators.Phase(s.phase.Load()),
		In: s.pastIn.Load() + s.in.Load(), Out: s.pastOut.Load() + s.out.Load(), Watermark: flow.Time(s.watermark.Load()),
		BytesIn: s.pastBytesIn.Load() + s.bytesIn.Load(), BytesOut: s.pastBytesOut.Load() + s.bytesOut.Load(),
		BusyNanos: s.pastBusy.Load(), BackpressuredNanos: s.pastBlocked.Load(),
		Started: flow.Time(s.started.Load()), Ended: flow.Time(s.ended.Load()), Failed: s.failed.Load(),
		Pending: -1, Read: s.pastSourced.Load() + s.sourced.Load(),
	}
	r.Inbox, r.InboxLimit = inboxOf(s.mailbox.Load())
	if d := s.details.Load(); d != nil {
		shown := min(len(d.splits), maxSplits)
		r.Idle, r.Splits, r.MoreSplits, r.Waits, r.Pending = d.idle, d.splits[:shown], len(d.splits)-shown, d.waits, d.pending()
		r.HotKeys, r.States = d.keys, d.states
	}
	if at := s.at.Load(); at != nil {
		r.Place, r.Actor = at.place, at.actor
	}
	if m := s.meter.Load(); m != nil {
		r.Busy, r.Backpressured = m.shares()
		now := m.clock.Nanos()
		busy, blocked := m.totals(now)
		r.BusyNanos += busy
		r.BackpressuredNanos += blocked
		r.PerSecond, r.Recent = s.rates.read(totals{now, r.In, r.Out, r.BytesIn, r.BytesOut, r.Read})
	}
	for _, c := range s.steps {
		late, rejected := c.LateDropped.Load(), c.Rejected.Load()
		r.LateDropped += late
		r.Rejected += rejected
		r.Fired += c.Fired.Load()
		if first := c.FirstReject.Load(); first != nil && r.RejectReason == "" {
			r.RejectReason = shorten(first.String(), maxRejectReason)
		}
		r.LateByStep, r.RejectedByStep = append(r.LateByStep, late), append(r.RejectedByStep, rejected)
	}
	return r
}
