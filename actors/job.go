package actors

import (
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/timeservice"
)

// job is the master of one job: the shell around scheduler.Job, checkpoint.Coordinator and scheduler.Splits, which decide.
// It passes them what it hears and carries out what they want. job_start.go, job_effects.go, job_checkpoints.go, job_sinks.go and
// job_sources.go have its parts.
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
	// coordination takes the place of sources in a job that has a coordinator. It is nil between attempts.
	coordination *coordination

	startup  startup
	adoption *adoption // nil for none
	// storeTerm is the term of its attempts, manifests and files. It is above term only if the metadata is from a backup.
	storeTerm flow.Term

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
	moves       int          // how many moves to disk it has begun
	suspects    []string     // see suspectRuns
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

	fellBack  bool // it has gone back past a damaged checkpoint, and completed none since
	draining  bool // what the coordinator was last told
	deletions deletions
	journal   journalState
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
		deletions:  deletions{inUse: map[flow.CheckpointID]bool{}},
		journal:    journalState{withheld: map[scheduler.SlotID]scheduler.Deploy{}, doubtful: map[flow.CheckpointID]bool{}},
	}
}

// Receive implements actor.Actor.
func (j *job) Receive(c actor.Context) {
	if j.succeeded {
		j.passOn(c.Message())
		return
	}
	if j.self == nil {
		j.self, j.ref = c.Self(), refOf(c.Self())
	}
	j.receive(c.Message())
}

func (j *job) receive(msg any) {
	if j.machine == nil && j.beforeBegin(msg) {
		return
	}
	switch m := msg.(type) {
	case *actor.Started:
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
		j.coordination.acknowledged(m.Ack)
		j.post(m.Ack)
	case eventSegment:
		j.coordination.fromSubtask(m)
	case hostSegment:
		j.coordination.fromHostSlot(m)
	case acknowledgeUnaligned:
		j.post(m.UnalignedAck)
	case acknowledgeFailedRows:
		j.post(m.FailedRowsAck)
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

// post hands an event to its state machine, after those that came before.
func (j *job) post(ev any) {
	if j.machine == nil {
		if f, failed := ev.(scheduler.MasterFailed); failed && j.adoption != nil {
			j.restartInstead(f.Cause)
		}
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
		j.followDrain()
		j.publish(func(s *Status) { s.Attempt = max(s.Attempt, j.machine.Attempt()) })
		j.recordAttempts()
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
			_, first := ev.(checkpoint.Start)
			if _, drain := ev.(checkpoint.Drain); !first && !awaited && !drain {
				return // nothing was ever triggered: it is of the master before
			}
		}
		for _, fx := range j.coord.Handle(now, ev) {
			j.doCheckpoint(fx)
		}
	}
}

func (j *job) slotFailed(m slotFailed) {
	if at := j.manifests[m.Damaged]; at.Manifest != nil && at.HasLongChain() && !j.slotSupports(m.Slot, j.slots[m.Slot], suspectsExtension) {
		m.Damaged, m.Unreadable, m.Cause = 0, true, "a node of an earlier release cannot read this checkpoint: upgrade all nodes"
	}
	if j.restoreFailed(m) {
		return
	}
	if !m.Asked {
		j.env.Log.Warn("a subtask has failed", "job", j.id, "actor", m.Subtask, "attempt", int64(m.Attempt), "cause", m.Cause, "stack", m.Stack)
		j.lastFailure = m
	}
	if j.noteSuspect(m.Site); m.Site == heapSite && j.mayMove() {
		m.Permanent = false
		defer j.moveToDisk(outOfMemory)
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
