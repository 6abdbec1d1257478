package actors

import (
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/timeservice"
)

// job is the master of one job: the shell around scheduler.Job, checkpoint.Coordinator and scheduler.Splits, which decide.
// It passes them what it hears and carries out what they want. job_effects.go, job_checkpoints.go, job_sinks.go and job_sources.go have
// its parts.
type job struct {
	env        *Env
	id         flow.JobID
	jobManager Ref
	term       flow.Term
	recovered  *recovery // nil for a first start
	self       *actor.PID
	ref        Ref // of itself
	life       *lifetime

	spec    JobSpec
	graph   *jobgraph.JobGraph
	dir     string              // in the checkpoint store
	time    *timeservice.Steady // of the two state machines: their deadlines must not pass because a clock is set
	machine *scheduler.Job
	coord   *checkpoint.Coordinator
	sources map[string]*sourceMaster

	// queue holds events for the two state machines: handling one makes more, and they are handled in turn.
	queue    []any
	handling bool

	plans       *scheduler.Plan
	slotOf      map[flow.SubtaskID]scheduler.SlotID
	slots       map[scheduler.SlotID]scheduler.Place // where each slot was deployed
	actors      map[placedSlot]slotActor             // that have pulled
	understood  map[string][]string                  // extensions, by placedSlot.key
	attempts    map[flow.SubtaskID]flow.Attempt
	running     map[scheduler.RegionID]bool // those that do, and no others
	assigned    map[flow.CheckpointID]*checkpoint.Assignment
	rescaling   *rescale     // nil for none
	positions   uint64       // readSoFar of the last completed checkpoint
	lastFailure slotFailed   // that was the slot's own
	settleFor   flow.Attempt // RegionFailed.Next that waits for the coordinator
	newRestarts int          // restarts that the status does not count yet: see publish
	manifests   map[flow.CheckpointID]manifestAt
	restored    flow.CheckpointID   // the coordinator starts from it
	savepoint   *checkpoint.Promote // the newest one, unless a region was restored after it
	unaligned   unalignedState
	stages      stageFiles
	tick        flow.Time
	timers      map[scheduler.Timer]flow.Time

	vacating  map[scheduler.TaskManagerID]bool // those that have said that they leave
	succeeded bool                             // another master has the job

	saving, unsaved bool     // the journal is being written; it lacks the newest
	saved           []func() // wait for the next write
}

// recovery is what a job's new master is told of what the old one left behind.
type recovery struct {
	held []scheduler.HeldSlot
	// handedOver says that the old master has stopped all slots, and placed has the places that it has left.
	handedOver bool
	placed     []scheduler.Grant
}

// manifestAt is a completed checkpoint and the directory in the store that it lies in.
type manifestAt struct {
	at string
	*checkpoint.Manifest
}

func newJob(env *Env, id flow.JobID, jobManager Ref, term flow.Term, r *recovery) *job {
	return &job{
		env: env, time: timeservice.NewSteady(env.Clock), id: id, jobManager: jobManager, term: term, recovered: r, life: newLifetime(),
		vacating: map[scheduler.TaskManagerID]bool{},
		sources:  map[string]*sourceMaster{}, slots: map[scheduler.SlotID]scheduler.Place{},
		attempts: map[flow.SubtaskID]flow.Attempt{}, running: map[scheduler.RegionID]bool{},
		manifests: map[flow.CheckpointID]manifestAt{}, timers: map[scheduler.Timer]flow.Time{},
		assigned: map[flow.CheckpointID]*checkpoint.Assignment{}, actors: map[placedSlot]slotActor{},
		understood: map[string][]string{},
	}
}

// Receive implements actor.Actor.
func (j *job) Receive(c actor.Context) {
	if j.succeeded {
		j.passOn(c.Message())
		return
	}
	switch m := c.Message().(type) {
	case *actor.Started:
		j.self, j.ref = c.Self(), refOf(c.Self())
		j.start()
	case *actor.Stopping, *actor.Restarting:
		j.life.end()
		j.closeSources()
	case async:
		m.done()
	case slotEvent:
		j.slotEvent(m.Event)
	case pullDeployment:
		j.pulled(m)
	case workerFailed:
		j.post(scheduler.MasterFailed{Cause: m.Cause})
	case slotReady:
		j.post(m.SlotReady)
	case slotStopped:
		j.env.Stats.take(m.Readings) // before the job can have ended
		j.post(m.SlotStopped)
	case slotFailed:
		j.slotFailed(m)
	case acknowledge:
		j.post(m.Ack)
	case acknowledgeUnaligned:
		j.post(m.UnalignedAck)
	case decline:
		j.post(m.Decline)
	case subtaskDrained:
		j.post(m.SubtaskDrained)
	case subtaskClosed:
		j.post(m.SubtaskClosed)
	case requestSplits:
		j.requestSplits(m)
	case StopJob:
		j.stopRequested(m)
	case SavepointJob:
		j.post(checkpoint.Trigger{Kind: flow.Periodic, Requester: m.Request, Target: m.Target})
	case RescaleJob:
		j.rescaleRequested(m)
	case retuneJob:
		j.retune()
	case slotsReserved:
		j.slotsReserved(m)
	case slotPrepared:
		j.slotPrepared(m)
	case CancelJob:
		j.post(scheduler.CancelRequested{})
	case Inject:
		j.env.inject(j.self.Id, m, nil)
	}
}

// storeAgain is after how long a checkpoint store that cannot be read is tried again.
const storeAgain = time.Second

// completingAgain is how often a new master looks whether the last checkpoint of the previous one has completed or failed.
const completingAgain = 50 * time.Millisecond

// start looks for the job's checkpoints, and then makes the state machines. A store that cannot be read now may be later.
func (j *job) start() {
	record, ok := j.env.Jobs.get(j.id)
	if !j.env.Jobs.of(j.term) {
		return // another JobManager has taken over, and this one is being stopped
	}
	if !ok {
		j.giveUp(fmt.Errorf("no job %s", j.id))
		return
	}
	if record.completing > 0 { // restoring an older checkpoint discards output that this one needs
		j.env.later(j.self, j.life, completingAgain, j.start)
		return
	}
	j.spec, j.graph = record.spec, record.spec.Graph
	var err error
	if j.dir = j.spec.Dir; j.dir == "" {
		if j.dir, err = checkpoint.JobDir(j.graph.Name); err != nil {
			j.giveUp(err)
			return
		}
	}
	if f := j.spec.Restore; f != nil {
		j.manifests[f.Manifest.ID] = manifestAt{f.At, f.Manifest}
	}
	retained, err := j.ownCheckpoints(record)
	if err == nil {
		err = j.findStages()
	}
	if err != nil {
		j.status(record.status.State, fmt.Sprintf("waiting for the checkpoint store: %v", err))
		j.env.later(j.self, j.life, storeAgain, j.start)
		return
	}
	for _, w := range j.graph.Warnings() {
		j.env.Log.Warn(w, "job", j.id)
	}
	if err := j.begin(record, retained); err != nil {
		j.giveUp(err)
	}
}

// begin makes the state machines.
func (j *job) begin(record jobRecord, retained []flow.CheckpointID) (err error) {
	cfg := scheduler.Config{Restart: j.spec.Restart, Rand: j.spec.Rand, TolerableCheckpointFailures: j.spec.Checkpointing.Tolerable,
		SlotTimeout: j.spec.SlotTimeout, CancelTimeout: j.spec.CancelTimeout, OnDamage: j.spec.OnDamage}
	if j.machine, err = scheduler.NewJob(j.id, scheduler.NewPlan(j.graph), cfg); err != nil {
		return err
	}
	if j.coord, err = checkpoint.New(j.checkpointing(), checkpoint.Job{Name: j.graph.Name, Run: j.spec.Run, Term: j.term}); err != nil {
		return err
	}
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) {
		r.started, r.journaled, r.status.Rescale, r.status.FirstAttempt = true, j.env.Journal != nil, "", r.status.Attempt+1
	})
	if j.recovered == nil {
		j.cleanUpPredecessor()
		j.post(scheduler.Submitted{Retained: retained})
		return nil
	}
	last := flow.Periodic
	if n := len(retained); n > 0 {
		last = j.manifests[retained[n-1]].Kind
		if last != flow.Periodic && j.manifests[retained[n-1]].Run != j.spec.Run {
			last = flow.Periodic // the job was restored from it: it was another run's last
		}
	}
	j.post(scheduler.Recovered{
		Retained: retained, Last: last, AttemptFloor: max(record.status.Attempt, j.term.Floor()),
		Held: j.recovered.held, Placed: j.recovered.placed, Sealed: j.stages.sealed,
	})
	if record.status.State == scheduler.Cancelling {
		j.post(scheduler.CancelRequested{}) // the master before was told so
	}
	return nil
}

// ownCheckpoints lists the checkpoints to restore from, oldest first: those of this run, and the one it was started from.
func (j *job) ownCheckpoints(record jobRecord) ([]flow.CheckpointID, error) {
	ids, err := checkpoint.Latest(j.env.Store, j.dir)
	if err != nil {
		return nil, err
	}
	var own []flow.CheckpointID
	if f := j.spec.Restore; f != nil {
		own = append(own, f.Manifest.ID)
	}
	last, err := j.lastElsewhere(record)
	if err != nil {
		return nil, err
	}
	for i := len(ids) - 1; i >= 0; i-- {
		if _, known := j.manifests[ids[i]]; known {
			continue
		}
		if j.recovered != nil && j.recovered.handedOver && !record.counts(ids[i]) {
			continue // the previous master may still be deleting it
		}
		m, err := checkpoint.Load(j.env.Store, j.dir, ids[i])
		switch {
		case errors.Is(err, checkpoint.ErrDamaged):
			j.event(CheckpointDamaged, err.Error(), "")
		case err != nil:
			return nil, err
		case m.Run == j.spec.Run && record.counts(m.ID):
			j.manifests[m.ID] = manifestAt{checkpoint.Directory(j.dir, m.ID), m}
			own = append(own, m.ID)
		case m.Run == j.spec.Run && m.Term == j.term:
			// The previous master got an error from the journal, which may have recorded it all the same. The next leader must
			// not restore it once this master has gone back to an older one.
			if err := checkpoint.Remove(j.env.Store, j.dir, m.ID, j.term); err != nil {
				return nil, err
			}
		}
	}
	return append(own, last...), nil
}

// lastElsewhere is the checkpoint that a job was stopping with, if it lies in a savepoint only.
func (j *job) lastElsewhere(record jobRecord) ([]flow.CheckpointID, error) {
	if record.elsewhere == "" {
		return nil, nil
	}
	m, err := checkpoint.LoadAt(j.env.Store, record.elsewhere)
	switch {
	case checkpoint.IsDamage(err):
		j.event(CheckpointDamaged, err.Error(), "")
		return nil, nil
	case err != nil:
		return nil, err
	case m.Run != j.spec.Run || !record.counts(m.ID):
		return nil, nil
	}
	j.manifests[m.ID] = manifestAt{record.elsewhere, m}
	return []flow.CheckpointID{m.ID}, nil
}

// giveUp ends a job that cannot even be started.
func (j *job) giveUp(err error) {
	j.status(scheduler.Failed, err.Error())
	j.env.send(j.jobManager, jobEnded{j.id})
}

// post hands an event to its state machine, after those that came before.
func (j *job) post(ev any) {
	if j.machine == nil {
		return
	}
	j.queue = append(j.queue, ev)
	if j.handling {
		return
	}
	j.handling = true
	for len(j.queue) > 0 && !j.succeeded {
		ev := j.queue[0]
		j.queue = j.queue[1:]
		j.handle(ev)
	}
	j.handling = false
}

func (j *job) handle(ev any) {
	now := j.time.Now()
	switch ev := ev.(type) {
	case scheduler.Event:
		for _, fx := range j.machine.Handle(now, ev) {
			j.do(fx)
		}
		j.publish(func(s *Status) { s.Attempt = max(s.Attempt, j.machine.Attempt()) })
		j.watchRescale(ev)
	case resumeCheckpoints:
		j.resumeCheckpoints()
	case scheduler.Yielded:
		j.handOver()
	case suspend:
		if j.coord.State() == checkpoint.Running {
			j.handle(checkpoint.Suspend{Reason: ev.cause})
		}
		j.settle()
	case checkpoint.Event:
		if j.refusesTrigger(ev) {
			return
		}
		if j.coord.State() == checkpoint.Created {
			request, _ := ev.(checkpoint.Trigger)
			awaited := request.Requester != "" && request.Kind == flow.Periodic // a savepoint or a rescale needs its answer
			if _, first := ev.(checkpoint.Start); !first && !awaited {
				return // nothing was ever triggered: it is of the master before
			}
		}
		for _, fx := range j.coord.Handle(now, ev) {
			j.doCheckpoint(fx)
		}
	}
}

func (j *job) slotFailed(m slotFailed) {
	if m.Damaged != 0 {
		j.event(CheckpointDamaged, m.Cause, "")
		j.post(scheduler.RestoreFailed{Slot: m.Slot, Attempt: m.Attempt, Checkpoint: m.Damaged, Cause: m.Cause})
		return
	}
	if !m.Asked {
		j.env.Log.Warn("a subtask has failed", "job", j.id, "actor", m.Subtask, "attempt", int64(m.Attempt), "cause", m.Cause, "stack", m.Stack)
		j.lastFailure = m
	}
	j.post(scheduler.SlotFailed{Slot: m.Slot, Attempt: m.Attempt, Cause: m.Cause, Permanent: m.Permanent, Site: m.Site, Unreadable: m.Unreadable})
}

func (j *job) event(kind EventKind, text, stack string) {
	j.tell(Event{Kind: kind, Text: text, Stack: stack})
}

// tell fills in what all events of the job have.
func (j *job) tell(e Event) {
	if j.env.Events != nil {
		e.Time, e.Job = j.env.Clock.Now(), j.id
		j.env.Events(e)
	}
}

// publish changes the status that clients see. A restart is counted in the same step as the state that it leads to:
// otherwise a client could see the new count with the old state RUNNING, and conclude that the job has recovered.
func (j *job) publish(change func(*Status)) {
	restarts := j.newRestarts
	j.newRestarts = 0
	j.env.Jobs.updateIn(j.term, j.id, func(r *jobRecord) {
		r.status.Restarts += restarts
		change(&r.status)
	})
}

func (j *job) status(s scheduler.State, reason string) {
	j.publish(func(st *Status) { st.State, st.Reason = s, reason })
	text := s.String()
	if reason != "" {
		text += ": " + reason
	}
	j.tell(Event{Kind: JobChanged, Text: text, State: s})
}

// after runs f on the job's goroutine when the time of the state machines has come to at.
func (j *job) after(at flow.Time, f func()) {
	d := time.Duration(max(0, at-j.time.Now())) * time.Millisecond
	j.env.later(j.self, j.life, d, f)
}
