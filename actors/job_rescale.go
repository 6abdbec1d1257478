package actors

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
)

// A rescale, the move away from a TaskManager that leaves, and the move to disk (job_move.go) go through these stages:
//
//  1. reserving: the JobManager sets aside the slots that the job lacks.
//  2. checkpointing: the job takes a checkpoint, and no further one.
//  3. loading: TaskManagers restore that checkpoint into standby subtasks (standby.go), while the job still runs.
//  4. recording: the journal gets the new parallelism. Until then a failure leaves the job as it was.
//  5. stopping: the old slots stop, and the JobManager starts a new master in the reserved places.
//
// The new master recovers the job as after any failure, so correctness does not depend on the standbys. A job that is not
// running skips to recording.
type rescaleStage uint8

const (
	reserving rescaleStage = iota
	checkpointing
	loading
	recording
	stopping
)

// RescaleStages lists the values of Status.Rescale, in order.
func RescaleStages() []string {
	return []string{"reserving slots", "checkpointing", "loading state", "recording", "stopping the old slots"}
}

// DefaultPreload is JobSpec.Preload in bytes. Less state is restored within a few milliseconds anyway.
const DefaultPreload = 1 << 20

// rescale is a change of a job's parallelism or places that is under way.
type rescale struct {
	request string
	graph   *jobgraph.JobGraph
	code    Code
	leaving scheduler.TaskManagerID // "" unless the job only moves
	toDisk  string                  // why the state moves to disk; "" if it does not
	stage   rescaleStage
	since   flow.Time // when the stage began
	took    []string  // how long the finished stages took, for people

	placed   []scheduler.Grant
	reserved []scheduler.Place // those of placed that the job did not have
	mixed    bool              // some nodes run another build, which may not know standbys
	paused   bool              // checkpoints are suspended
	prepares []prepareSlot
	waiting  map[scheduler.SlotID]bool
	skipped  string // why some state was not loaded ahead
	// stops and triggers came too late to call the rescale off. The next master gets the stops.
	stops    []StopJob
	triggers []checkpoint.Trigger
}

func (j *job) rescaleRequested(m RescaleJob) {
	if j.rescaling != nil && j.rescaling.request == m.Request {
		return
	}
	graph, err := j.rescaled(m)
	if err != nil {
		first, _, _ := strings.Cut(err.Error(), "\n") // each operator says the same
		j.env.Jobs.answer(j.id, Answer{Request: m.Request, Err: first})
		return
	}
	j.beginRescale(&rescale{request: m.Request, graph: graph, code: j.spec.Code.With(graph.Options()).WithParams(m.Params)})
}

// rescaled is the graph that m asks for, or why the job cannot have it.
func (j *job) rescaled(m RescaleJob) (graph *jobgraph.JobGraph, err error) {
	switch {
	case j.machine == nil || j.machine.State().Terminal():
		return nil, errors.New("the job does not run")
	case j.graph.Batch:
		return nil, errors.New("a batch job cannot be rescaled: cancel it, and submit it with another parallelism")
	case j.rescaling != nil:
		return nil, errors.New("the job is being rescaled already")
	case !j.machine.CanYield():
		return nil, fmt.Errorf("the job is %v: it is about to end", j.machine.State())
	}
	if graph, err = m.Apply(j.graph); err != nil {
		return nil, err
	}
	if m.mixed && j.spec.Code.Program == "" && !graph.Options().Scaling.IsZero() {
		return nil, errors.New("single operators cannot be rescaled while the nodes run different builds: finish the upgrade first")
	}
	if need := len(scheduler.NewPlan(graph).Shares()); need > m.room { // it runs now, and would not then
		most := slices.MaxFunc(graph.Vertices, func(a, b *jobgraph.Vertex) int { return cmp.Compare(a.Parallelism, b.Parallelism) })
		return nil, fmt.Errorf("with parallelism %d it needs %d slots, and there are %d for it: start TaskManagers with more slots first, "+
			"or ask for less", most.Parallelism, need, m.room)
	}
	return graph, nil
}

// Apply makes the graph that m asks for.
func (m RescaleJob) Apply(g *jobgraph.JobGraph) (_ *jobgraph.JobGraph, err error) {
	if m.Parallelism != 0 || len(m.Operators) == 0 && len(m.Params) == 0 {
		if g, err = g.Rescale(m.Parallelism, m.All); err != nil {
			return nil, err
		}
	}
	if len(m.Operators) == 0 {
		return g, nil
	}
	return g.RescaleOperators(m.Operators, m.KeepVertices)
}

// slotEvent passes on what the JobManager has for the state machine. A TaskManager that leaves is vacated by way of a
// rescale if all regions have to move anyway, and there is state to load ahead.
func (j *job) slotEvent(ev scheduler.Event) {
	l, leaves := ev.(scheduler.TaskManagerLeaving)
	if !leaves || j.machine == nil {
		j.post(ev)
		return
	}
	tm := l.TaskManager
	if r := j.rescaling; r != nil && r.leaving == tm {
		return // it is repeated with each heartbeat
	}
	j.abandonEarly(fmt.Sprintf("TaskManager %s is leaving", tm))
	first := !j.vacating[tm]
	j.vacating[tm] = true
	if !first || j.rescaling != nil || j.machine.State() != scheduler.Running || !j.machine.CanYield() ||
		j.machine.RegionsAt(tm) < j.slotPlan().Regions || !j.worthPreloading() {
		j.post(ev)
		return
	}
	r := &rescale{request: fmt.Sprintf("vacate %s %s", tm, j.self.Id), graph: j.graph, code: j.spec.Code, leaving: tm}
	j.beginRescale(r)
	j.after(r.since.Add(cmp.Or(j.spec.LeaveTimeout, scheduler.DefaultLeaveTimeout)), func() {
		if j.rescaling == r && r.stage < recording {
			j.record(r)
		}
	})
}

func (j *job) beginRescale(r *rescale) {
	j.rescaling = r
	j.enter(r, reserving)
	var wants []scheduler.Want
	if r.placed, wants = j.machine.Successor(scheduler.NewPlan(r.graph), r.leaving); j.machine.State() != scheduler.Running {
		j.record(r)
		return
	}
	j.env.send(j.jobManager, reserveSlots{j.id, j.self, r.request, wants})
}

// enter begins the next stage, and notes how long the previous one took.
func (j *job) enter(r *rescale, next rescaleStage) {
	now := j.time.Now()
	names := RescaleStages()
	if r.stage != reserving {
		r.took = append(r.took, names[r.stage]+" "+units.Span(time.Duration(now-r.since)*time.Millisecond))
	}
	r.stage, r.since = next, now
	j.publish(func(s *Status) { s.Rescale = names[next] })
}

func (j *job) slotsReserved(m slotsReserved) {
	var places []scheduler.Place
	for _, g := range m.Grants {
		places = append(places, g.Place)
	}
	r := j.rescaling
	if r == nil || r.request != m.Request || r.stage != reserving {
		j.free(places)
		return
	}
	r.placed, r.reserved, r.mixed = append(r.placed, m.Grants...), places, m.Mixed
	if m.Err != nil && (r.leaving != "" || !m.Mixed) { // otherwise the next master may find room on nodes of another build
		j.abandon(r, m.Err.Error())
		return
	}
	j.enter(r, checkpointing)
	j.post(checkpoint.Trigger{Kind: flow.Periodic, Requester: r.request})
}

func (j *job) free(places []scheduler.Place) {
	if len(places) > 0 {
		j.env.send(j.jobManager, freeSlots{j.id, places})
	}
}

// checkpointed goes on when the rescale's checkpoint has ended.
func (j *job) checkpointed(r *rescale, a checkpoint.Answer) {
	switch {
	case r.stage != checkpointing:
		return
	case a.Err != "" && r.toDisk != "" && r.toDisk != outOfMemory: // the job is healthy, and must not lose its progress
		j.abandon(r, a.Err)
		return
	case a.Err != "" || r.mixed: // an overloaded job may complete no checkpoint until it is rescaled: it resumes from the previous one
		j.record(r)
		return
	case j.machine.State() == scheduler.Draining: // suspending would abort its last checkpoint, which it does not ask for again
		j.abandon(r, "the job is about to end")
		return
	}
	r.paused = true
	j.post(suspend{"the job is being rescaled"})
	if j.enter(r, loading); r.toDisk != "" { // there is no memory for standbys
		j.recordWhenLoaded(r)
		return
	}
	if err := j.planPrepares(r, a.ID); err != nil {
		j.abandon(r, err.Error())
		return
	}
	j.prepare(r)
	j.after(r.since.Add(j.spec.Checkpointing.Timeout), func() {
		if j.rescaling == r && r.stage == loading {
			j.abandon(r, "the new slots have not loaded their state within execution.checkpointing.timeout")
		}
	})
	j.recordWhenLoaded(r)
}

func (j *job) preload() int64 { return cmp.Or(j.spec.Preload, DefaultPreload) }

// newest is the latest completed checkpoint; its Manifest is nil if there is none.
func (j *job) newest() manifestAt {
	if len(j.manifests) == 0 {
		return manifestAt{}
	}
	return j.manifests[slices.Max(slices.Collect(maps.Keys(j.manifests)))]
}

func (j *job) worthPreloading() bool {
	m := j.newest()
	return m.Manifest != nil && j.supports(standbyExtension) &&
		slices.ContainsFunc(j.graph.Vertices, func(v *jobgraph.Vertex) bool { return stateBytes(m.Manifest, v) >= j.preload() })
}

// stateBytes is the size of the files from which the subtasks of v restore.
func stateBytes(m *checkpoint.Manifest, v *jobgraph.Vertex) (n int64) {
	uids := v.StateUIDs()
	for i := range m.Vertices {
		if old := &m.Vertices[i]; slices.ContainsFunc(old.UIDs, func(uid string) bool { return slices.Contains(uids, uid) }) {
			for _, t := range old.Subtasks {
				n += t.Size
				for _, f := range t.Older {
					n += f.Size
				}
			}
		}
	}
	return n
}

// planPrepares decides what each new slot loads ahead. A program's slots are all told, so that their processes start.
func (j *job) planPrepares(r *rescale, id flow.CheckpointID) error {
	m, known := j.manifests[id]
	if !known {
		return fmt.Errorf("%v is not there any more", id)
	}
	parts, err := checkpoint.Assign(m.Manifest, m.at, r.graph, nil, true)
	if err != nil {
		return err
	}
	places, sizes := map[scheduler.Share]scheduler.Place{}, map[flow.VertexID]int64{}
	for _, g := range r.placed {
		places[g.Share] = g.Place
	}
	able := j.supports(standbyExtension)
	for _, v := range r.graph.Vertices {
		if n := stateBytes(m.Manifest, v); n >= j.preload() && able {
			sizes[v.ID] = max(1, n/int64(v.Parallelism))
		} else if n >= j.preload() {
			r.skipped = "the program was built with an earlier release of Weir"
		}
	}
	r.waiting = map[scheduler.SlotID]bool{}
	for _, s := range scheduler.NewPlan(r.graph).Slots {
		d := deploy{
			Master: j.ref, Code: r.code, Run: j.spec.Run, Dir: j.dir, CheckpointInterval: j.spec.Checkpointing.Interval,
			AllowNonRestored: j.spec.AllowNonRestored, Backend: j.backendFor(j.supports(moveExtension)),
		}
		d.Region, d.Attempt, d.Checkpoint = s.Region, j.machine.Attempt()+1+flow.Attempt(s.Region), id
		p := prepareSlot{Term: j.term, Job: j.id, Request: r.request, Slot: s.ID, Place: places[s.Share]}
		for _, t := range s.Subtasks {
			if sizes[t.Vertex] > 0 {
				d.Subtasks, d.Restore, p.Bytes = append(d.Subtasks, t), append(d.Restore, parts.Part(t)), append(p.Bytes, sizes[t.Vertex])
			}
		}
		if p.Deploy = d; len(d.Subtasks) > 0 || r.code.Program != "" {
			r.prepares, r.waiting[s.ID] = append(r.prepares, p), true
		}
	}
	return nil
}

// prepare repeats the requests until the next master takes over: TaskManagers drop standbys that nobody asks for.
func (j *job) prepare(r *rescale) {
	if j.rescaling != r {
		return
	}
	for _, p := range r.prepares {
		j.env.send(taskManagerAt(p.Place), p)
	}
	j.env.later(j.self, j.life, askAgain, func() { j.prepare(r) })
}

func (j *job) slotPrepared(m slotPrepared) {
	r := j.rescaling
	if r == nil || r.request != m.Request || r.stage != loading || m.Err == "" && !r.waiting[m.Slot] {
		return
	}
	if m.Err != "" {
		j.abandon(r, m.Err)
		return
	}
	delete(r.waiting, m.Slot)
	r.skipped = cmp.Or(r.skipped, m.Skipped)
	j.recordWhenLoaded(r)
}

// recordWhenLoaded also waits for savepoints that are still being written.
func (j *job) recordWhenLoaded(r *rescale) {
	switch {
	case j.rescaling != r || r.stage != loading || len(r.waiting) > 0:
	case !j.coord.Quiet():
		j.env.later(j.self, j.life, quietPoll, func() { j.recordWhenLoaded(r) })
	default:
		j.record(r)
	}
}

// record makes the new parallelism the job's, and stops the old slots.
func (j *job) record(r *rescale) {
	if m := j.newest(); m.Manifest != nil {
		if _, err := checkpoint.Assign(m.Manifest, m.at, r.graph, nil, true); err != nil && m.Run == j.spec.Run {
			j.abandon(r, err.Error())
			return
		}
	}
	j.enter(r, recording)
	var err error
	j.env.async(j.self, j.life, func() { err = j.journalRescale(r) }, func() {
		if err != nil {
			j.abandon(r, err.Error())
			return
		}
		j.env.Jobs.updateIn(j.term, j.id, func(record *jobRecord) {
			record.spec.Graph, record.spec.Code, record.spec.Assigned = r.graph, r.code, nil // Assigned was made for the old graph
			if r.toDisk != "" {
				record.spec.movedToDisk()
			}
		})
		answer := Answer{Request: r.request, Checkpoint: j.restored}
		if !j.machine.CanYield() { // it was cancelled or has ended meanwhile
			j.env.Jobs.answer(j.id, answer)
			j.abandon(r, fmt.Sprintf("the job is %v", j.machine.State()))
			return
		}
		j.enter(r, stopping)
		clear(j.running)
		j.post(suspend{"the job is being rescaled"})
		j.post(scheduler.Yield{Reason: r.purpose()})
		j.env.Jobs.answer(j.id, answer)
	})
}

func (r *rescale) purpose() string {
	if r.leaving != "" {
		return fmt.Sprintf("TaskManager %s is leaving: what ran there moves", r.leaving)
	}
	if r.toDisk != "" {
		return fmt.Sprintf("memory is short, so the state moves from the heap to the backend pebble (%s)", r.toDisk)
	}
	return "rescaling"
}

// handOver ends this master once no checkpoint can complete any more.
func (j *job) handOver() {
	r := j.rescaling
	if r == nil || j.machine.State() != scheduler.Restarting {
		return
	}
	if _, settled := j.coord.Restore(); !settled {
		j.env.later(j.self, j.life, quietPoll, j.handOver)
		return
	}
	j.enter(r, stopping)
	text := r.purpose() + ": " + strings.Join(r.took, ", ")
	if r.skipped != "" {
		text += "; state is loaded during the pause, because " + r.skipped
	}
	j.event(JobRescaled, text, "")
	j.handle(checkpoint.Close{How: checkpoint.Moved}) // answers those who wait for a savepoint
	j.life.end()
	j.closeSources()
	j.succeeded = true
	j.env.send(j.jobManager, handOver{j.id, j.self, r.placed, r.stops})
}

// passOn forwards requests to the JobManager once this master has handed the job over.
func (j *job) passOn(msg any) {
	switch msg.(type) {
	case StopJob, SavepointJob, RescaleJob, CancelJob, retuneJob:
		j.env.send(j.jobManager, msg)
	}
}

// abandonEarly calls off a rescale that is not being recorded yet.
func (j *job) abandonEarly(why string) {
	if r := j.rescaling; r != nil && r.stage < recording {
		j.abandon(r, why)
	}
}

// abandon lets the job continue as it was.
func (j *job) abandon(r *rescale, why string) {
	if j.rescaling != r {
		return
	}
	j.rescaling = nil
	j.publish(func(s *Status) { s.Rescale = "" })
	for _, p := range r.prepares {
		j.env.send(taskManagerAt(p.Place), dropStandbys{j.term, j.id, r.request})
	}
	j.free(r.reserved)
	if r.paused {
		j.post(resumeCheckpoints{})
	}
	for _, t := range r.triggers {
		j.post(t)
	}
	for _, m := range r.stops {
		j.stopRequested(m)
	}
	if r.leaving != "" {
		j.tell(Event{Kind: JobRescaled, Text: "the job moves without preparation: " + why, Cause: why})
		j.post(scheduler.TaskManagerLeaving{TaskManager: r.leaving})
		return
	}
	if r.toDisk != "" {
		j.tell(Event{Kind: JobRescaled, Text: "the move of the state to disk is called off: " + why, Cause: why})
		return
	}
	why = "the rescale is called off, and the job keeps its parallelism: " + why
	j.tell(Event{Kind: JobRescaled, Text: why, Cause: why})
	j.env.Jobs.answer(j.id, Answer{Request: r.request, Err: why})
}

// resumeCheckpoints is queued after the suspend of a rescale that was called off.
type resumeCheckpoints struct{}

// resumeCheckpoints leaves it to allRunning if a region is down.
func (j *job) resumeCheckpoints() {
	if j.coord.State() != checkpoint.Suspended || len(j.running) < j.slotPlan().Regions || !j.machine.CanCheckpoint() {
		return
	}
	if _, settled := j.coord.Restore(); !settled {
		j.env.later(j.self, j.life, quietPoll, func() {
			if j.rescaling == nil || !j.rescaling.paused {
				j.post(resumeCheckpoints{})
			}
		})
		return
	}
	j.handle(checkpoint.Resume{Plan: j.plan()})
}

// watchRescale calls a rescale off if an event has taken away what it builds on.
func (j *job) watchRescale(ev scheduler.Event) {
	r := j.rescaling
	if r == nil {
		return
	}
	lost, isLost := ev.(scheduler.TaskManagerLost)
	switch s := j.machine.State(); {
	case r.stage == stopping && s >= scheduler.Cancelling:
		j.abandon(r, fmt.Sprintf("the job is %v", s))
	case r.toDisk != "" && r.stage < recording && s == scheduler.Restarting: // on the heap it would run out of memory again
		j.record(r)
	case isLost:
		j.abandonEarly(fmt.Sprintf("TaskManager %s is lost", lost.TaskManager))
	case s != scheduler.Running && s != scheduler.Draining:
		j.abandonEarly(fmt.Sprintf("the job is %v", s))
	}
}

func (j *job) stopRequested(m StopJob) {
	if j.stopBatch(m) {
		return
	}
	if err := checkpoint.CheckSavepointTarget(m.Savepoint, j.spec.Run); err != nil { // the coordinator would refuse it too late
		j.env.Jobs.answer(j.id, Answer{Request: m.Request, Err: err.Error()})
		return
	}
	if j.abandonEarly("the job is being stopped"); j.rescaling != nil {
		j.rescaling.stops = append(j.rescaling.stops, m)
		return
	}
	j.post(scheduler.StopRequested{Drain: m.Drain, Savepoint: m.Savepoint, Requester: m.Request})
}

// requestCheckpoint asks for a checkpoint that the state machine needs. It waits while a rescale has suspended checkpoints.
func (j *job) requestCheckpoint(t checkpoint.Trigger) {
	if r := j.rescaling; r != nil && r.paused {
		r.triggers = append(r.triggers, t)
		return
	}
	j.post(t)
}
