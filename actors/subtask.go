package actors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"runtime/pprof"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors/internal/workpool"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
)

// Limits of a subtask's turns.
const (
	// pollRecords is how many records a source emits between two looks at control messages.
	pollRecords = 1024
	// flushNanos is how long an open batch may wait while the subtask is busy, in nanoseconds, unless flushes are paced.
	flushNanos = int64(2 * time.Millisecond)
	// askAgain is after how long an unanswered request to the job is repeated.
	askAgain = 500 * time.Millisecond
	// askRarely is the same for a request that only new splits answer, while the subtask has others to read: its answer is lost with its
	// connection only.
	askRarely = 10 * time.Second
	// maxAlarm is how long an alarm may be under way: a clock that is set forward meanwhile is seen then.
	maxAlarm = 10 * time.Second
)

// subtask is the actor around an operators.TaskRunner. It restores in Started, and then does what its mailbox brings.
// It is never restarted itself: its slot is, and makes new ones.
type subtask struct {
	env     *Env
	id      flow.SubtaskID
	graph   *jobgraph.JobGraph
	jobID   flow.JobID
	deploy  *deploy
	job     Ref // its master
	self    *actor.PID
	slot    *actor.PID
	mailbox *Mailbox
	cold    *state.Cold // nil: all state is in memory
	outbox  *Outbox
	loop    *Outbox         // of the feedback edge; nil for none
	remote  []remoteChannel // to be opened
	links   []io.Closer     // to other processes
	// received and sent are those of links that count bytes.
	received, sent []Metered
	runner         *operators.TaskRunner
	ctx            actor.Context // of the message being handled
	stats          *SubtaskStats
	wiring         atomic.Pointer[wiring] // for those who look

	// slots is deploy.slotOf, which the subtasks of a slot share and only read.
	slots map[flow.SubtaskID]Ref

	adoptedAs flow.Attempt // 0 unless a new master has adopted it
	given     givenSplits
	lease     *writeLease
	events    *coordinatorLink // nil unless the job has a coordinator

	life     *lifetime // until the incarnation is told to stop
	files    []io.Closer
	suspects []string // of suspectRuns
	askedAt  int64    // of the last askForCheckpoint
	// lineage is what the restored checkpoint consists of, if the next ones may build on it.
	lineage    []state.SharedFile
	copies     *checkpoint.SubtaskCopies
	fromCopies int               // how many files of the restored checkpoint were local copies
	completed  flow.CheckpointID // the newest that is known to be
	reusable   reusableFile      // of the latest incremental checkpoint

	sizes          []state.Reading // of the states without a disk, in the last snapshot
	largeSnapshots int             // whole ones in a row, of state with a disk

	standby   *standby // nil unless it was restored ahead and is not active yet
	preloaded bool     // it was a standby

	started   bool // the region runs
	closed    bool // nothing is delivered any more: Next must not ask for turns
	pollAt    flow.Time
	alarmAt   flow.Time
	dirty     bool // something was done since the last flush
	flushedAt int64
	turns     *workpool.Client // nil without Env.Workers
	pacing    pacing
	waves     waves
	work      workWatch
	backlog   backlogPhase
	detailing detailing
	heldAt    int64 // when the first lane was held for the barrier on its way; 0 for none
	request   int64 // number of the last request for splits
	asked     bool
	more      bool  // splits may come though there are some
	answered  int64 // newest answer taken
	alignment readerAlignment
	reporting bool // the needs of its reader

	// Until the region runs, frames stay in their lanes, and alarms and results of helper goroutines in deferred. Restored in-flight
	// data must precede them, and a call that waited for credit would keep the subtask from receiving start.
	deferred []any
	// unsent holds the frames that were emitted before the region runs.
	unsent []addressedFrame
}

// spawnSubtask starts a subtask as a child of a slot.
func spawnSubtask(c actor.Context, in *slot, id flow.SubtaskID, slots map[flow.SubtaskID]Ref) (*actor.PID, error) {
	env, d, graph := in.env, in.deployed, in.graph
	s := &subtask{
		env: env, id: id, graph: graph, deploy: d, jobID: in.job, job: in.master, slot: c.Self(),
		life: newLifetime(), pollAt: flow.MinTime, alarmAt: flow.MaxTime, suspects: in.suspects,
		stats: env.Stats.subtask(in.job, id, graph.Vertices[id.Vertex]),
	}
	s = s.orStandby()
	s.setWaves(in.period)
	s.slots, s.lease, s.work.timerAt = slots, in.lease, flow.MaxTime
	meter := newMeter(env.Clock)
	meter.label = pprof.WithLabels(context.Background(), pprof.Labels(JobLabel, string(in.job), VertexLabel, strconv.Itoa(int(id.Vertex))))
	s.mailbox = newMailbox(len(graph.Lanes(id)), s, s.interrupt, meter)
	s.stats.mailbox.Store(s.mailbox)
	s.stats.attach(d.Attempt, meter, env.Clock.Now(), runsAt{in.place, env.nodeName(c.Self().Id) + "/" + subtaskName(id, d.Attempt), cmp.Or(d.Code.Name, d.Code.Job), graph.Vertices[id.Vertex]})
	s.outbox = newOutbox(s.mailbox.Wake, s.sendFrame)
	s.outbox.attend, s.mailbox.nudge = s.attend, s.outbox.nudge
	s.serve(c.Self())
	props := actor.PropsFromProducer(func() actor.Actor { return s },
		actor.WithDispatcher(s.dispatcher(in.place.Slot)), actor.WithMailbox(func() actor.Mailbox { return s.mailbox }))
	pid, err := c.SpawnNamed(props, subtaskName(id, d.Attempt))
	if err != nil {
		s.turns.Leave()
	}
	return pid, err
}

func subtaskName(id flow.SubtaskID, attempt flow.Attempt) string {
	return fmt.Sprintf("%v#%v", id, attempt)
}

// attempt is the number by which the master knows this attempt. Channels and operators keep deploy.Attempt.
func (s *subtask) attempt() flow.Attempt { return cmp.Or(s.adoptedAs, s.deploy.Attempt) }

// interrupt runs on the goroutine of whoever stops the subtask.
func (s *subtask) interrupt() { s.life.end() }

// Receive implements actor.Actor.
func (s *subtask) Receive(c actor.Context) {
	if s.closed { // it waits for its children to stop
		return
	}
	s.ctx = c
	if _, stopping := c.Message().(*actor.Stopping); !stopping {
		if err := s.awaitLease(); err != nil {
			s.Fail(err)
		}
	}
	if r := s.runner; r != nil {
		r.BeginTurn()
		defer r.EndTurn()
	}
	if _, flush := c.Message().(idle); !flush {
		s.detailing.stale = true
		if s.waves.busySince == 0 {
			s.waves.busySince = s.env.Clock.Nanos()
		}
	}
	switch m := c.Message().(type) {
	case *flow.Frame:
		if _, barrier := m.Element.(flow.Barrier); !barrier {
			s.noteWork()
		}
		s.pacing.received(m)
		s.runner.Frame(m)
	case resume:
		s.noteWork()
		s.runner.Resume()
	case iterate:
		s.noteWork()
		s.runner.Iterate()
	case catchUp:
		s.catchUp()
	case poll:
		s.poll()
	case idle:
		s.idle()
		return
	case takeSnapshot:
		s.runner.Overtake(s.outbox.unaligned, s.mailbox)
	case async:
		if !s.started {
			s.deferred = append(s.deferred, m)
			return
		}
		m.done()
	case alarm:
		if !s.started {
			s.deferred = append(s.deferred, m)
			return
		}
		s.onAlarm(m.at)
	case *actor.Started:
		s.open(c)
	case *actor.Stopping:
		s.close()
		return
	default:
		if !s.control(m) {
			return
		}
	}
	s.after()
}

// control handles what comes from the slot and the job.
func (s *subtask) control(msg any) (handled bool) {
	switch m := msg.(type) {
	case closeSlot:
		s.runner.CheckpointCompleted(m.Checkpoint)
	case start:
		s.started = true
		if s.env.Workers != nil {
			s.outbox.over = s.life.over
		}
		s.sendEarlyFrames()
		s.dial()
		if !s.deploy.Last {
			s.runner.Start()
			s.readShuffles()
		}
		s.postDeferred()
		s.relayWatermark()
		s.startAlignment()
		if s.deploy.Last {
			s.runner.CloseAfterRestore()
		}
	case endInput:
		s.runner.EndInput()
	case triggerCheckpoint:
		if !s.graph.Staged || s.runner.Phase() >= operators.Drained {
			s.runner.Trigger(m.Barrier)
		}
	case watchWork:
		s.watchWork()
	case overtake:
		s.overtake(m)
	case checkpointCompleted:
		s.checkpointCompleted(m.ID)
	case adoptSlot:
		s.adopt(m)
	case checkpointAborted:
		s.runner.Abort(m.ID)
	case assignSplits:
		s.assign(m)
	case eventSegment:
		s.runner.FromCoordinator(s.events.receive(m))
		s.pollAt = flow.MinTime
	case wake:
		if w, ok := s.runner.Source().(interface{ Woken() }); ok {
			w.Woken()
		}
		s.pollAt = flow.MinTime
	case Inject:
		s.env.inject(s.self.Id, m, s.life.over)
	case *protocolViolation:
		s.Fail(errors.New("protocol violation: " + m.what))
	case *actor.Terminated:
		s.Fail(fmt.Errorf("%s was stopped", m.Who.Id))
	case channelBroken:
		s.Fail(m.err)
	default:
		return false
	}
	return true
}

// postDeferred delivers what has waited for the region to start.
func (s *subtask) postDeferred() {
	for _, m := range s.deferred {
		s.mailbox.PostUserMessage(m)
	}
	s.deferred = nil
}

func (s *subtask) checkpointCompleted(id flow.CheckpointID) {
	s.completed = max(s.completed, id)
	s.given.completed(id)
	if s.cold != nil {
		s.cold.Completed(id)
	}
	s.runner.CheckpointCompleted(id)
}

// after ends every turn.
func (s *subtask) after() {
	s.dirty = true
	now := s.env.Clock.Nanos()
	s.runner.Measure(now)
	if behind := s.pacing.endTurn(now); behind != s.outbox.behind.Load() {
		s.outbox.behind.Store(behind)
	}
	if now-s.flushedAt > flushNanos {
		s.flushedAt = now
		if !s.inWave(now) {
			s.paced(s.runner.Flush)
		}
		s.publish()
		s.askForCheckpoint(now)
	}
}

// Open implements Hooks.
func (s *subtask) Open() bool {
	if s.runner == nil {
		return true
	}
	s.attend()
	drained := s.outbox.Drain()
	if s.outbox.urgent {
		return !s.runner.SnapshotStalled(s.outbox.unaligned, s.mailbox)
	}
	return drained && !s.runner.Blocked() && s.started
}

// Next implements Hooks.
func (s *subtask) Next(pendingOnly bool) any {
	if s.runner == nil || s.closed {
		return nil
	}
	if s.outbox.urgent {
		return takeSnapshot{}
	}
	if s.runner.Pending() {
		return resume{}
	}
	if pendingOnly {
		return nil
	}
	if s.started && s.runner.Source() != nil && s.runner.Phase() == operators.Running && s.pollAt == flow.MinTime {
		return poll{}
	}
	if s.started && s.runner.CanIterate() {
		return iterate{}
	}
	if s.dirty {
		s.dirty = false
		return idle{}
	}
	s.runner.Starved()
	if s.work.catchingUp && s.cold != nil {
		return catchUp{}
	}
	return nil
}

// publish makes the numbers of the runner visible to other goroutines.
func (s *subtask) publish() {
	in, out := s.runner.Records()
	s.stats.in.Store(in)
	s.stats.out.Store(out)
	s.stats.sourced.Store(s.runner.RowsRead())
	s.stats.written.Store(s.runner.Written())
	s.stats.bytesIn.Store(bytesOf(s.received))
	s.stats.bytesOut.Store(bytesOf(s.sent))
	s.stats.watermark.Store(int64(s.runner.Watermark().Time))
	s.stats.phase.Store(int32(s.runner.Phase()))
	s.mailbox.withheld.Store(int32(laneCapacity - s.runner.LaneFrames()))
	s.detail()
	for _, c := range s.channels() {
		c.shownSent.Store(int64(c.seq))
		c.shownWaiting.Store(int32(len(c.queue)))
	}
}

func bytesOf(links []Metered) (n int64) {
	for _, l := range links {
		n += l.Bytes()
	}
	return n
}

func (s *subtask) poll() {
	src := s.runner.Source()
	read, watermark := src.Read(), s.runner.Watermark()
	next := s.runner.Poll(pollRecords)
	if src.Read() != read || s.runner.Watermark() != watermark {
		s.noteWork()
	}
	s.pollAt, s.pacing.polling = next, next == flow.MinTime
	s.reportNeeds()
	if (src.Wants() || s.more) && !s.asked && s.runner.Phase() == operators.Running {
		s.request++
		s.asked = true
		s.ask(s.request)
	}
	if next != flow.MinTime && next != flow.MaxTime {
		s.setAlarm(next)
	}
}

// later runs f on the subtask's goroutine when d has passed, unless the subtask has been stopped.
func (s *subtask) later(d time.Duration, f func()) {
	s.env.later(s.self, s.life, d, f)
}

func (s *subtask) onAlarm(at flow.Time) {
	now := s.env.Clock.Now()
	if now < at { // it is a long way, or the clock was set back
		s.alarm(at)
		return
	}
	if at == s.alarmAt {
		s.alarmAt = flow.MaxTime
	}
	if s.pollAt <= now {
		s.pollAt = flow.MinTime
	} else if s.pollAt != flow.MaxTime {
		s.setAlarm(s.pollAt) // this alarm stood in for it, and came late: the subtask was busy
	}
	if s.work.timerAt <= now {
		s.work.timerAt = flow.MaxTime
		s.noteWork()
	}
	s.runner.ProcessingTime(now)
}

// The methods below are operators.Host.

// Fail implements operators.Runtime.
func (s *subtask) Fail(err error) { panic(&Failure{Cause: err}) }

// locate adds the position of the current record to a failure that a record may have caused.
func (s *subtask) locate(f *Failure) {
	if s.runner == nil || f.Stack == "" && !errors.As(f.Cause, new(*operators.Failed)) && !connectors.IsPermanent(f.Cause) {
		return
	}
	_ = guarded(func() error { // it calls a connector that has just been interrupted; the failure is reported in any case
		f.record = s.runner.FailedRecord()
		return nil
	})
}

// WakeAt implements operators.Runtime.
func (s *subtask) WakeAt(t flow.Time) {
	if b := s.standby; b != nil {
		b.wakeAt = min(b.wakeAt, t)
		return
	}
	s.work.timerAt = min(s.work.timerAt, t)
	s.setAlarm(t)
}

// setAlarm asks for an alarm at t, unless an earlier one is under way.
func (s *subtask) setAlarm(t flow.Time) {
	if t >= s.alarmAt {
		return
	}
	s.alarmAt = t
	s.alarm(t)
}

// alarm sends an alarm when t has come, or after maxAlarm.
func (s *subtask) alarm(t flow.Time) {
	now := s.env.Clock.Now()
	s.env.at(s.life, min(max(t, now), now.Add(flow.Duration(maxAlarm))), func() { s.mailbox.PostUserMessage(alarm{t}) })
}

// EmitWatermark is never called: the runner answers it itself.
func (s *subtask) EmitWatermark(flow.Watermark) { panic("subtask: watermark past the runner") }

// Go implements operators.Runtime. The goroutine ends by itself or when stop is closed.
func (s *subtask) Go(work func(stop <-chan struct{}), done func()) {
	if b := s.standby; b != nil {
		b.work = append(b.work, func() { s.Go(work, done) })
		return
	}
	s.env.async(s.self, s.life, func() { work(s.life.over) }, func() {
		s.noteWork()
		done()
	})
}

// Full implements operators.Runtime.
func (s *subtask) Full() bool { return s.outbox.backpressured() }

// Hold implements operators.Host.
func (s *subtask) Hold(lane int) {
	if s.heldAt == 0 {
		s.heldAt = s.env.Clock.Nanos()
	}
	s.mailbox.hold(lane, true)
}

// Release implements operators.Host.
func (s *subtask) Release() {
	s.heldAt = 0
	for i := range s.mailbox.lanes {
		s.mailbox.hold(i, false)
	}
}

// Drained implements operators.Host.
func (s *subtask) Drained() {
	s.tell(func() any {
		if s.runner.Phase() != operators.Drained {
			return nil
		}
		return subtaskDrained{scheduler.SubtaskDrained{Subtask: s.id, Attempt: s.attempt()}}
	})
}

// Closed implements operators.Host.
func (s *subtask) Closed() {
	s.tell(func() any { return subtaskClosed{scheduler.SubtaskClosed{Subtask: s.id, Attempt: s.attempt()}} })
}

// tell sends a report to the job again and again until it is nil or the subtask is stopped: a lost one would leave the
// job waiting for ever.
func (s *subtask) tell(report func() any) {
	if m := report(); m != nil {
		s.env.send(s.job, m)
		s.later(askAgain, func() { s.tell(report) })
	}
}
