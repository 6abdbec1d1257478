package actors

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/suspicion"
	"github.com/weirstream/weir/scheduler"
)

// This file is a master's life before it has its state machines: it finds the job's checkpoints (history.go), waits
// for them if need be, and then adopts the running slots (job_adopt.go) or deploys new ones.

const (
	// storeAgain is after how long a checkpoint store that cannot be read is tried again.
	storeAgain = time.Second
	// storePatience is how long the store may take to answer before the job's status says that it waits for it.
	storePatience = 10 * time.Second
	// completingAgain is how often a new master looks whether the last checkpoint of the previous one has completed or failed.
	completingAgain = 50 * time.Millisecond
)

// startup is the state of a master that has not begun yet.
type startup struct {
	searching bool
	// waitsFor is why the job cannot begin; "" until that is known.
	waitsFor string
	// requests are handled once the job has begun or is known to wait.
	requests []any
	// retained are the checkpoints to restore from, oldest first.
	retained []flow.CheckpointID
	// nextID is above the checkpoints that the store has, and that adopted slots have heard of.
	nextID flow.CheckpointID
	ended  bool
	// badReads are the findings of the searches in a row that have met a damaged manifest.
	badReads suspicion.Findings
}

// start looks for the job's checkpoints, on a helper goroutine so that a store that hangs delays only this job.
func (j *job) start() {
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.started, r.journaled = true, j.env.Journal != nil })
	record, ok := j.env.Jobs.get(j.id)
	if !j.env.Jobs.InTerm(j.term) || j.startup.ended {
		return // another JobManager has taken over, and this one is being stopped
	}
	if !ok {
		j.endUnstarted(scheduler.Failed, fmt.Sprintf("no job %s", j.id))
		return
	}
	if record.completing > 0 { // restoring an older checkpoint discards output that this one needs
		j.env.later(j.self, j.life, completingAgain, j.start)
		return
	}
	j.spec, j.graph = record.spec, record.spec.Graph
	if record.status.State.Terminal() { // the previous master died before it could tell the JobManager
		j.endUnstarted(record.status.State, record.status.Reason)
		return
	}
	var err error
	if j.dir = j.spec.Dir; j.dir == "" {
		if j.dir, err = checkpoint.JobDir(j.graph.Name); err != nil {
			j.endUnstarted(scheduler.Failed, err.Error())
			return
		}
	}
	j.storeTerm = max(j.term, record.status.Attempt.Term())
	search := historySearch{env: j.env, dir: j.dir, record: record, term: j.storeTerm}
	search.handedOver = j.recovered != nil && j.recovered.handedOver
	search.badReads = slices.Clone(j.startup.badReads)
	var found history
	var sealed []flow.VertexID
	j.startup.searching = true
	j.env.async(j.self, j.life, func() {
		switch found, err = search.run(); {
		case err != nil:
		case found.newest() < record.proposed:
			err = fmt.Errorf("%s had %v a moment ago, and does not list it now", search.fullName(j.dir), record.proposed)
		case found.unrecorded:
			err = j.recordFound(found.own[len(found.own)-1])
		}
		if err == nil {
			sealed, err = j.findStages()
		}
	}, func() {
		j.startup.searching, j.stages.sealed = false, sealed
		j.searched(record, found, err)
	})
	j.env.later(j.self, j.life, storePatience, func() {
		if j.startup.searching && j.startup.waitsFor == "" {
			j.wait(fmt.Sprintf("waiting for the checkpoint store: %s has not answered for %v", search.fullName(j.dir), storePatience))
		}
	})
}

// recordFound adds a checkpoint that only the store had to the journal. It runs on a helper goroutine, which may outlive the master.
func (j *job) recordFound(m manifestAt) error {
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.completing++ })
	defer j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.completing-- })
	if j.life.ended() { // a successor may have begun without it
		return errors.New("the job's master has ended")
	}
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.proposed = m.ID })
	return j.env.Journal.Complete(j.term, j.id, m.Manifest, m.at)
}

// searched continues with what the store has.
func (j *job) searched(record jobRecord, found history, err error) {
	switch {
	case j.startup.ended:
		return
	case errors.As(err, new(suspectManifest)):
		j.startup.badReads = append(j.startup.badReads, err.Error())
		j.env.Log.Warn("a manifest seems damaged, and is read again", "job", j.id, "error", err)
		j.env.later(j.self, j.life, checkpoint.RereadPause, j.start)
		return
	case err == nil && found.ended != "":
		j.endAsBefore(found.ended)
		return
	case errors.As(err, new(lostCheckpoint)):
		j.endUnstarted(scheduler.Failed, err.Error())
		return
	case err != nil:
		if !errors.As(err, new(missingCheckpoint)) {
			err = fmt.Errorf("waiting for the checkpoint store: %w", err)
		}
		if len(found.damage) == 0 {
			j.startup.badReads = nil
		}
		j.wait(err.Error())
		j.env.later(j.self, j.life, storeAgain, j.start)
		return
	}
	for _, text := range found.damage {
		j.event(CheckpointDamaged, text, "")
	}
	for _, w := range j.graph.Warnings() {
		j.env.Log.Warn(w, "job", j.id)
	}
	j.takeHistory(record, found)
	if found.fallback != "" {
		j.noteFallback(found.fallback)
		record.interrupted = found.fallback
	}
	if j.recovered == nil || !record.inherited || j.fellBack {
		j.deployAll(record)
		return
	}
	if err := j.beginAdoption(record); err != nil {
		j.restartInstead(err.Error())
	}
}

// EndedBefore begins the reason of a job whose record was older than its end.
const EndedBefore = "the job had ended as "

// endAsBefore ends a job whose record is from before its end. Another job may have continued its output since.
func (j *job) endAsBefore(ended string) {
	state := scheduler.Failed
	for _, s := range []scheduler.State{scheduler.Finished, scheduler.Stopped, scheduler.Cancelled} {
		if s.String() == ended {
			state = s
		}
	}
	why := fmt.Sprintf("%s%s after this metadata was copied, so it is not resumed: if no other job has taken its "+
		"place, submit it again with --from-savepoint %s", EndedBefore, ended, j.dir)
	j.env.Log.Warn("the metadata is older than the end of a job", "job", j.id, "cause", why)
	j.endUnstarted(state, why)
}

// takeHistory makes the checkpoints that were found the master's own.
func (j *job) takeHistory(record jobRecord, found history) {
	j.startup.nextID, j.deletions.damaged = found.nextID, found.damaged
	if f := j.spec.Restore; f != nil {
		j.manifests[f.Manifest.ID] = manifestAt{f.At, f.Manifest}
		if len(found.own) == 0 || !record.journaled {
			j.startup.retained = []flow.CheckpointID{f.Manifest.ID}
		}
	}
	j.startup.retained = append(j.startup.retained, found.ids()...)
	used := flow.Term(0) // by earlier leaders
	if record.status.Attempt > 0 {
		used = record.status.Attempt.Term()
	}
	for _, m := range found.own {
		j.manifests[m.ID], used = m, max(used, m.Term)
	}
	if record.inherited { // metadata from a backup repeats terms, and the names of files must not repeat
		j.storeTerm = max(j.term, used+1)
	}
	known := func(s checkpoint.Stats) bool { return s.Savepoint == found.savepoint }
	if found.savepoint != "" && !slices.ContainsFunc(j.env.Jobs.savepoints(j.id), known) { // the next write of the journal records it
		m := found.own[len(found.own)-1]
		j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) {
			r.checkpoints.ended(checkpoint.Stats{
				ID: m.ID, Kind: m.Kind, Started: m.Started, Ended: m.Completed, Bytes: m.Bytes(), Completed: true, Savepoint: found.savepoint,
			})
		})
	}
	if found.unrecorded {
		j.env.Log.Warn("the checkpoint store is ahead of the cluster's metadata: the job resumes from the store's newest checkpoint",
			"job", j.id, "checkpoint", found.newest().String(), "dir", j.dir)
		j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.completed, r.proposed = found.ids(), 0 })
	}
}

// wait publishes why the job cannot begin.
func (j *job) wait(why string) {
	if j.startup.waitsFor == why || j.startup.ended {
		return
	}
	j.startup.waitsFor = why
	j.env.Log.Warn("a job cannot start yet", "job", j.id, "cause", why)
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) { r.adoptable = false })
	if j.env.Jobs.Status(j.id).State == scheduler.Cancelling {
		j.endUnstarted(scheduler.Cancelled, "")
		return
	}
	state := scheduler.Restarting
	if j.recovered == nil {
		state = scheduler.Created
	}
	j.status(state, why)
	j.save(nil)
	j.replayRequests()
}

// beforeBegin takes the messages that need special care while there are no state machines, and reports whether msg was one.
func (j *job) beforeBegin(msg any) bool {
	switch m := msg.(type) {
	case slotEvent:
		switch ev := m.Event.(type) {
		case scheduler.TaskManagerLost:
			j.forgetTaskManager(ev.TaskManager, ev.String())
		case scheduler.TaskManagerLeaving: // it is repeated, so a job that is about to begin handles it then
			if j.startup.waitsFor != "" && j.adoption == nil {
				j.vacate(ev.TaskManager)
			}
		}
	case StopJob, SavepointJob, RescaleJob, CancelJob:
		if j.startup.waitsFor == "" || j.adoption != nil {
			j.startup.requests = append(j.startup.requests, m)
		} else {
			j.refuseWhileWaiting(m)
		}
	default:
		return j.adoption != nil && j.whileAdopting(msg)
	}
	return true
}

func (j *job) forgetTaskManager(tm scheduler.TaskManagerID, cause string) {
	r := j.recovered
	if r == nil {
		return
	}
	held := len(r.held)
	r.held = slices.DeleteFunc(r.held, func(h scheduler.HeldSlot) bool { return h.Place.TaskManager == tm })
	r.placed = slices.DeleteFunc(r.placed, func(g scheduler.Grant) bool { return g.Place.TaskManager == tm })
	if j.adoption != nil && len(r.held) < held {
		j.restartInstead(cause)
	}
}

// vacate gives the slots at a TaskManager back, so that a job that waits does not keep its node from stopping.
func (j *job) vacate(tm scheduler.TaskManagerID) {
	if j.recovered == nil {
		return
	}
	var places []scheduler.Place
	for _, h := range j.recovered.held {
		if h.Place.TaskManager == tm {
			j.do(scheduler.ReleaseSlot{Slot: h.Slot, Place: h.Place})
			places = append(places, h.Place)
		}
	}
	for _, g := range j.recovered.placed {
		if g.Place.TaskManager == tm {
			places = append(places, g.Place)
		}
	}
	j.free(places)
	j.forgetTaskManager(tm, "")
}

// refuseWhileWaiting answers a request to a job that cannot begin. A stop that expects no answer, as after Ctrl-C, cancels it.
func (j *job) refuseWhileWaiting(msg any) {
	request := ""
	switch m := msg.(type) {
	case CancelJob:
		j.endUnstarted(scheduler.Cancelled, "")
	case StopJob:
		if request = m.Request; request == "" {
			j.endUnstarted(scheduler.Cancelled, "")
		}
	case SavepointJob:
		request = m.Request
	case RescaleJob:
		request = m.Request
	}
	j.env.Jobs.answer(j.id, Answer{Request: request, Err: "the job does not run: it is " + j.startup.waitsFor, NoMaster: true})
}

func (j *job) replayRequests() {
	requests := j.startup.requests
	j.startup.requests = nil
	for _, m := range requests {
		j.receive(m)
	}
}

// endUnstarted ends a job that has no state machines. It deletes no checkpoint.
func (j *job) endUnstarted(s scheduler.State, reason string) {
	if j.startup.ended {
		return
	}
	j.startup.ended, j.startup.waitsFor = true, s.String()
	if j.recovered != nil {
		for _, h := range j.recovered.held { // if this is lost, the slot's own question to the JobManager releases it
			j.do(scheduler.ReleaseSlot{Slot: h.Slot, Place: h.Place})
		}
	}
	j.replayRequests()
	j.status(s, reason)
	j.save(func() { j.env.send(j.jobManager, jobEnded{j.id}) })
}

// begin makes the state machines and gives them their first event. The job's readings are those of firstAttempt and later.
func (j *job) begin(firstAttempt flow.Attempt, first ...any) {
	cfg := scheduler.Config{Restart: j.spec.Restart, Rand: j.spec.Rand, TolerableCheckpointFailures: j.spec.Checkpointing.Tolerable,
		SlotTimeout: j.spec.SlotTimeout, CancelTimeout: j.spec.CancelTimeout, LeaveTimeout: j.spec.LeaveTimeout, OnDamage: j.spec.OnDamage}
	machine, err := scheduler.NewJob(j.id, scheduler.NewPlan(j.graph), cfg)
	if err == nil {
		j.coord, err = checkpoint.New(j.checkpointing(), checkpoint.Job{Name: j.graph.Name, Run: j.spec.Run, Term: j.storeTerm})
	}
	if err != nil {
		j.endUnstarted(scheduler.Failed, err.Error())
		return
	}
	j.machine = machine
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) {
		r.inherited, r.adoptable, r.interrupted = false, false, ""
		r.status.Rescale, r.status.FirstAttempt = "", firstAttempt
	})
	for _, ev := range first {
		j.post(ev)
	}
	j.replayRequests()
}

// deployAll begins with a new attempt of every region.
func (j *job) deployAll(record jobRecord) {
	retained, firstAttempt := j.startup.retained, record.status.Attempt+1
	if j.recovered == nil {
		j.cleanUpPredecessor()
		j.begin(firstAttempt, scheduler.Submitted{Retained: retained})
		return
	}
	if record.interrupted != "" {
		j.newRestarts++
		if !j.fellBack {
			j.env.Log.Warn("a job restarts from its last checkpoint", "job", j.id, "cause", record.interrupted)
		}
		j.tell(Event{Kind: RegionFailed, Attempt: record.status.Attempt, Cause: record.interrupted, Text: record.interrupted})
	}
	events := []any{scheduler.Recovered{
		Retained: retained, Last: j.lastKind(), AttemptFloor: max(record.status.Attempt, j.storeTerm.Floor()),
		Held: j.recovered.held, Placed: j.recovered.placed, Sealed: j.stages.sealed, NeverRan: j.neverRan(record),
	}}
	if record.status.State == scheduler.Cancelling {
		events = append(events, scheduler.CancelRequested{}) // the previous master was told so
	}
	j.begin(firstAttempt, events...)
}

// neverRan reports whether nothing shows that a recovered job has had its slots before.
func (j *job) neverRan(r jobRecord) bool {
	return len(r.completed)+r.status.Restarts+len(j.recovered.held)+len(j.recovered.placed) == 0 && r.interrupted == "" &&
		r.status.State != scheduler.Running
}

// restorePoint is the checkpoint that the job starts from. Its Manifest is nil if there is none.
func (j *job) restorePoint() manifestAt {
	if n := len(j.startup.retained); n > 0 {
		return j.manifests[j.startup.retained[n-1]]
	}
	return manifestAt{}
}

// lastKind is the kind of the restore point if this run ended with it, and otherwise Periodic.
func (j *job) lastKind() flow.BarrierKind {
	if m := j.restorePoint(); m.Manifest != nil && m.Run == j.spec.Run {
		return m.Kind
	}
	return flow.Periodic
}
