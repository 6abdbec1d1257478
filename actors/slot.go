package actors

import (
	"cmp"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
)

// slot runs the subtasks of one deployment: it is the unit of restart. It is itself the supervisor of its subtasks: the
// first failure is escalated once, the rest of the attempt's failures are ignored, and the TaskManager's restart of the
// slot stops all subtasks, waits for them, and makes a new incarnation, which asks the job what to run.
type slot struct {
	env         *Env
	job         flow.JobID
	id          scheduler.SlotID
	place       scheduler.Place
	incarnation int64
	master      Ref // of the job
	taskManager *actor.PID
	cause       string // why the incarnation before ended
	pulls       int
	lease       *writeLease
	runs        *atomic.Int64 // heldActor.runs

	progress slotProgress
	suspects []string // of suspectRuns
	deployed *deploy
	period   flow.Time // of pacedDeploy
	graph    *jobgraph.JobGraph
	subtasks map[flow.SubtaskID]*actor.PID
	ready    map[flow.SubtaskID]bool
	hosted   *hostedCoordinator // nil for none
	running  bool
	failed   bool
	watched  bool // see watchWork
	life     *lifetime
}

// slotName is the last part of a slot actor's id.
func slotName(job flow.JobID, id scheduler.SlotID) string { return fmt.Sprintf("slot/%s.%d", job, id) }

// Receive implements actor.Actor.
func (s *slot) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		s.life, s.taskManager = newLifetime(), c.Parent()
		s.pull(c.Self())
	case *actor.Stopping, *actor.Restarting:
		s.life.end()
		s.failed = true // what its subtasks have to say does not count any more
		if s.hosted != nil {
			s.hosted.close()
		}
	case async:
		m.done()
	case suspectRuns:
		s.suspects = m.Runs
	case deploy:
		s.deploy(c, m, 0)
	case pacedDeploy:
		s.deploy(c, m.Deploy, m.WavePeriod)
	case subtaskReady:
		s.subtaskReady(c, m.Subtask)
	case start:
		if s.is(m.Attempt) && !s.running {
			s.running = true
			s.runs.Store(int64(m.Attempt))
			s.forward(c, m)
		}
	case triggerCheckpoint:
		if s.is(m.Attempt) && s.running {
			s.progress.sawBarrier(m.Barrier)
			s.toSources(c, m)
		}
	case overtake:
		if s.is(m.Attempt) && (s.running || m.Barrier.Checkpoint == 0) {
			s.progress.sawBarrier(m.Barrier)
			s.forward(c, m)
		}
	case watchWork:
		if s.is(m.Attempt) && !s.watched {
			s.watched = true
			s.forward(c, m)
		}
	case adoptSlot:
		s.adopt(c, m)
	case endInput:
		if s.is(m.Attempt) && s.running {
			s.progress.ending = true
			s.toSources(c, m)
		}
	case closeSlot:
		if s.is(m.Attempt) {
			s.progress.ending = true
			s.forward(c, m)
		}
	case checkpointCompleted:
		if s.is(m.Attempt) {
			s.progress.completed = max(s.progress.completed, m.ID)
			s.forward(c, m)
		}
	case checkpointAborted:
		if s.is(m.Attempt) {
			s.progress.barrier = max(s.progress.barrier, m.ID)
			s.forward(c, m)
		}
	case assignSplits:
		if s.is(m.Attempt) && s.subtasks[m.Subtask] != nil {
			c.Send(s.subtasks[m.Subtask], m)
		}
	case eventSegment:
		if s.is(m.Attempt) && s.subtasks[m.Subtask] != nil {
			c.Send(s.subtasks[m.Subtask], m)
		}
	case hostSegment:
		if s.is(m.Segment.Attempt) && !s.failed {
			s.toCoordinator(c.Self(), m)
		}
	case restartSlot:
		other := m.Master != s.master
		s.master = m.Master
		if m.Incarnation >= s.incarnation || other && s.deployed != nil { // a new master may know of older ones only
			panic(&Failure{Cause: errRestart})
		}
	case startSlot:
		other := m.Master != s.master
		s.master = m.Master
		if other && s.deployed != nil { // a new master that does not know of this attempt: it must not outlive the old one
			panic(&Failure{Cause: errRestart})
		}
	case *actor.Terminated:
		select {
		case <-s.life.over: // at the slot's own wish
		default:
			panic(&Failure{Cause: fmt.Errorf("subtask %s has ended", m.Who.Id)})
		}
	case Inject:
		s.env.inject(c.Self().Id, m, nil)
	}
}

// errRestart fails a slot that the job wants restarted for another slot's failure.
var errRestart = fmt.Errorf("restarted with its region")

func (s *slot) is(a flow.Attempt) bool { return s.deployed != nil && s.attempt() == int64(a) }

// attempt that is deployed, by the number that its master knows; 0 for none.
func (s *slot) attempt() int64 {
	if s.deployed == nil {
		return 0
	}
	return int64(cmp.Or(s.progress.as, s.deployed.Attempt))
}

// seekAfter is after how many pulls without a deployment a slot asks who its master is: that may have ended before it could
// release the slot.
const seekAfter = 10

// pull asks for a deployment, and again until there is one.
func (s *slot) pull(self *actor.PID) {
	if s.deployed != nil {
		return
	}
	if s.pulls++; s.pulls%seekAfter == 0 {
		s.env.System.Root.Send(s.taskManager, seekMaster{s.job, s.id, s.place})
	}
	s.announce()
	s.env.send(s.master, pullDeployment{scheduler.PullDeployment{Slot: s.id, Place: s.place, Incarnation: s.incarnation, Cause: s.cause}, refOf(self)})
	s.env.later(self, s.life, askAgain, func() { s.pull(self) })
}

func (s *slot) deploy(c actor.Context, d deploy, wavePeriod flow.Time) {
	if s.deployed != nil || d.Incarnation != s.incarnation || d.Master != s.master {
		return // of a master that has been followed by another, among others
	}
	s.deployed, s.progress.base, s.period = &d, d.Checkpoint, wavePeriod
	s.subtasks, s.ready = map[flow.SubtaskID]*actor.PID{}, map[flow.SubtaskID]bool{}
	var err error
	if s.graph, err = s.env.graph(d.Code); err != nil {
		panic(&Failure{Cause: err})
	}
	slots := d.slotOf()
	for _, id := range d.Subtasks {
		pid, err := spawnSubtask(c, s, id, slots)
		if err != nil {
			panic(&Failure{Cause: fmt.Errorf("spawn of subtask %v: %w", id, err)})
		}
		s.subtasks[id] = pid
	}
	s.env.note(c.Self().Id, fmt.Sprintf("attempt %d is deployed: %d subtasks", s.attempt(), len(d.Subtasks)))
	s.seek(c.Self())
}

// seekEvery is after how long a slot that runs asks again who its master is. One that a master has given up, and that did not hear of it,
// would else run for ever.
const seekEvery = 10 * time.Second

func (s *slot) seek(self *actor.PID) {
	s.env.laterCoarse(self, s.life, seekEvery, func() {
		s.env.System.Root.Send(s.taskManager, seekMaster{s.job, s.id, s.place})
		s.announce()
		s.seek(self)
	})
}

func (s *slot) subtaskReady(c actor.Context, id flow.SubtaskID) {
	if s.ready == nil {
		return
	}
	s.ready[id] = true
	if len(s.ready) == len(s.deployed.Subtasks) {
		s.reportReady(c.Self())
	}
}

// reportReady tells the job that all subtasks are restored, and again until they are started.
func (s *slot) reportReady(self *actor.PID) {
	if s.running {
		return
	}
	s.announce()
	s.env.send(s.master, slotReady{scheduler.SlotReady{Slot: s.id, Attempt: s.deployed.Attempt}})
	s.env.later(self, s.life, askAgain, func() { s.reportReady(self) })
}

func (s *slot) forward(c actor.Context, m any) {
	for _, id := range s.deployed.Subtasks {
		c.Send(s.subtasks[id], m)
	}
}

// toSources sends to the subtasks that have no channels for barriers to arrive on.
func (s *slot) toSources(c actor.Context, m any) {
	for _, id := range s.deployed.Subtasks {
		if s.graph.Vertices[id.Vertex].Source != nil || s.graph.Staged {
			c.Send(s.subtasks[id], m)
		}
	}
}

// slotFailure is what a slot escalates to its TaskManager.
type slotFailure struct {
	attempt flow.Attempt
	cause   *Failure
	subtask string
}

// report is what the job is told of it.
func (f *slotFailure) report(id scheduler.SlotID) slotFailed {
	m := slotFailed{
		Slot: id, Attempt: f.attempt, Subtask: f.subtask, Cause: f.cause.Error(), Stack: f.cause.Stack,
		Asked: errors.Is(f.cause, errRestart), Permanent: connectors.IsPermanent(f.cause) || state.Undecodable(f.cause), Site: f.cause.site(),
	}
	var damaged *RestoreError
	if errors.As(f.cause, &damaged) {
		m.Damaged = damaged.Checkpoint
	}
	m.Unreadable = errors.As(f.cause, new(*storeError))
	return m
}

// HandleFailure implements actor.SupervisorStrategy for the slot's subtasks.
func (s *slot) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, msg any) {
	if s.failed {
		return
	}
	s.failed = true
	s.env.noteEnd(child.Id, s.attempt(), failureOf(reason).Error())
	for id, pid := range s.subtasks {
		if pid.Id == child.Id {
			s.env.Stats.fail(s.job, id)
		}
	}
	f := &slotFailure{attempt: flow.Attempt(s.attempt()), cause: failureOf(reason), subtask: child.Id}
	sup.EscalateFailure(f, msg)
}
