package actors

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// Programs starts worker processes: those that run the slots of jobs whose code is not in this binary.
type Programs interface {
	// Launch starts a process, and returns at once. started is told where its TaskManager is; ended, once, that the process is gone
	// or could not be started. Any goroutine calls them.
	Launch(w WorkerProcess, started func(taskManager Ref), ended func(error)) Process
}

// Process is a worker process, from before it is started.
type Process interface {
	// Kill ends it at once, and returns when it is gone.
	Kill()
}

// WorkerProcess says what a worker process is for. Its actors have it as Env.Worker.
type WorkerProcess struct {
	Job     flow.JobID
	Program string // the digest of its executable
	// Host is the actor that supervises the process: it is to the process' TaskManager what a JobManager is to others.
	Host Ref
	// TaskManager is the one whose places the slots of the process have.
	TaskManager scheduler.TaskManagerID
	// Incarnations is above the numbers of all slot actors of the processes before.
	Incarnations int64
}

// programWorker is the actor of a worker process: it starts the process, passes on to its TaskManager what the job wants of the slots there,
// and starts it anew, with the same slots, when it has ended. There is one for each job of a TaskManager that is a program.
//
// Masters and slots talk to each other directly. A slot of such a process has a place of the node's TaskManager, as any other has.
type programWorker struct {
	env     *Env
	job     flow.JobID
	program string
	*workerSlots
	owner   scheduler.TaskManagerID
	lease   *writeLease // of the owner
	life    *lifetime
	self    *actor.PID
	parent  *actor.PID
	process Process
	number  int  // of the process, over this incarnation
	at      Ref  // the process' TaskManager; zero until it is there
	heard   bool // it follows this actor
	failed  int  // starts in a row that came to nothing

	preparing *prepareSlot                     // the newest request of a rescale that is under way; nil for none
	prepares  map[scheduler.SlotID]prepareSlot // wait for the process
	loads     bool                             // the process was asked for standbys
}

// workerSlots are the slots of a worker process, over all incarnations of its actor.
type workerSlots struct {
	term  flow.Term
	slots map[scheduler.SlotID]*workerSlot
}

type workerSlot struct {
	start       startSlot // as it was told last
	incarnation int64
	runs        flow.Attempt // as the process has last reported
	held        bool         // the process has said that it has it
	releasing   bool
	// former is the master that it followed until another one released it, whose request may have been delayed.
	former Ref
}

// Pauses between starts of a process that does not come up.
const (
	firstRelaunch = 500 * time.Millisecond
	lastRelaunch  = 30 * time.Second
)

// workerPrefix is before the job in the last part of a worker actor's name.
const workerPrefix = "worker/"

// Receive implements actor.Actor.
func (w *programWorker) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		w.self, w.parent, w.life = c.Self(), c.Parent(), newLifetime()
		w.prepares = map[scheduler.SlotID]prepareSlot{}
		w.forget()
		w.launch()
		if len(w.slots) == 0 { // it may be a restart, after which nobody asks for the process
			w.env.later(w.self, w.life, standbyLease, func() {
				if w.preparing == nil {
					w.endPreparing()
				}
			})
		}
	case *actor.Stopping, *actor.Restarting:
		w.life.end()
		w.process.Kill()
		for _, s := range w.slots {
			s.start.Cause, s.held = "the worker process was ended with its actor", false
		}
	case async:
		m.done()
	case reportSlots:
		w.term = m.Term
		w.introduce()
	case prepareSlot:
		w.prepareSlot(m)
	case dropStandbys:
		if w.loads {
			w.pass(m)
		}
		if w.preparing != nil && w.preparing.Request == m.Request {
			w.endPreparing()
		}
	case startSlot:
		if w.preparing != nil && w.preparing.Deploy.Master != m.Master { // the next master has taken over
			w.preparing = nil
		}
		if s := w.slots[m.Slot]; s == nil || s.start.Place != m.Place {
			w.slots[m.Slot] = &workerSlot{start: m}
		} else {
			s.start.Master = m.Master
		}
		w.start(w.slots[m.Slot])
	case restartSlot:
		s := w.slots[m.Slot]
		if s == nil || s.start.Place != m.Place {
			w.env.send(m.Master, slotStopped{SlotStopped: scheduler.SlotStopped{Slot: m.Slot, Place: m.Place, Incarnation: m.Incarnation}})
			return
		}
		s.start.Master = m.Master
		w.pass(m) // without a process the next one brings a new incarnation
	case releaseSlot:
		w.release(m)
	case adoptSlot:
		w.adoptSlot(m)
	case registerTaskManager:
		w.registered(m)
	case slotStopped:
		switch s := w.slots[m.Slot]; {
		case s == nil || s.start.Place != m.Place:
		case s.releasing:
			w.stopped(s, m)
		default: // The process' TaskManager was restarted. The job's master may wait for this slot, and hears of it when a new one pulls.
			s.held, s.start.Cause = false, "the TaskManager of its worker process was restarted"
			w.start(s)
		}
	case seekMaster:
		w.env.System.Root.Send(w.parent, m)
	case fence:
		w.env.Log.Warn("a worker process is ended: a slot in it does not stop", "job", string(w.job), "cause", m.Text)
		w.process.Kill()
	case Inject:
		w.env.inject(w.self.Id, m, nil)
	}
}

// pass sends a message on to the process, if it is there: what it has missed it is told when it comes.
func (w *programWorker) pass(m any) {
	if w.at != (Ref{}) {
		w.env.send(w.at, m)
	}
}

// introduceUntilHeard has the process follow this actor, whatever is lost on the way.
func (w *programWorker) introduceUntilHeard() {
	if w.heard || w.at == (Ref{}) {
		return
	}
	w.introduce()
	at := w.at
	w.env.later(w.self, w.life, askAgain, func() {
		if w.at == at {
			w.introduceUntilHeard()
		}
	})
}

func (w *programWorker) introduce() { w.pass(reportSlots{w.term, refOf(w.self)}) }

// launch starts the process.
func (w *programWorker) launch() {
	w.number++
	n := w.number
	tell := func(f func()) {
		w.env.System.Root.Send(w.self, async{w.life.unless(func() {
			if n == w.number {
				f()
			}
		})})
	}
	p := WorkerProcess{Job: w.job, Program: w.program, Host: refOf(w.self), TaskManager: w.owner, Incarnations: w.env.incarnations.Add(1) << processBits}
	w.process = w.env.Programs.Launch(p, func(at Ref) { tell(func() { w.started(at) }) }, func(err error) { tell(func() { w.ended(err) }) })
}

// processBits is how many bits the numbers of slot actors have within one worker process.
const processBits = 32

func (w *programWorker) started(at Ref) {
	w.at, w.failed, w.heard = at, 0, false
	w.env.note(w.self.Id, "its process is there: "+at.Address)
	w.introduceUntilHeard()
	for _, id := range w.sorted() {
		w.start(w.slots[id])
	}
	for _, id := range slices.Sorted(maps.Keys(w.prepares)) {
		w.prepareSlot(w.prepares[id])
	}
	clear(w.prepares)
}

// start tells the process of a slot, which it may know already. The slot may be older than this leader.
func (w *programWorker) start(s *workerSlot) {
	s.start.Term = w.term
	w.pass(s.start)
}

func (w *programWorker) sorted() []scheduler.SlotID {
	var ids []scheduler.SlotID
	for id := range w.slots {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids
}

// ended follows the end of the process: nothing of its slots lives any more. Their jobs hear why from the next incarnations, or from here
// when there was nothing to be restarted.
func (w *programWorker) ended(err error) {
	up := w.at != (Ref{})
	w.at = Ref{}
	cause := fmt.Sprintf("the worker process of job %s: %v", w.job, err)
	w.env.Log.Warn("a worker process has ended", "job", string(w.job), "error", err)
	w.env.noteEnd(w.self.Id, 0, cause)
	if p := w.preparing; p != nil {
		w.env.send(p.Deploy.Master, slotPrepared{Request: p.Request, Slot: p.Slot, Err: cause})
	}
	w.endPreparing()
	w.forget()
	var master Ref
	for _, s := range w.slots {
		s.start.Cause, s.held, master = cause, false, s.start.Master
	}
	switch {
	case len(w.slots) == 0:
	case up:
		w.launch()
	default:
		w.env.send(master, workerFailed{w.job, cause})
		w.env.later(w.self, w.life, min(lastRelaunch, firstRelaunch<<min(w.failed, 10)), func() {
			if len(w.slots) > 0 {
				w.launch()
			}
		})
		w.failed++
	}
}

// forget lets go of the slots that were to stop: their process is gone.
func (w *programWorker) forget() {
	for _, id := range w.sorted() {
		if s := w.slots[id]; s.releasing {
			w.stopped(s, slotStopped{SlotStopped: scheduler.SlotStopped{Slot: id, Place: s.start.Place, Incarnation: s.incarnation}})
		}
	}
}

func (w *programWorker) release(m releaseSlot) {
	s := w.slots[m.Slot]
	if s == nil || s.start.Place != m.Place {
		w.env.send(m.Master, slotStopped{SlotStopped: scheduler.SlotStopped{Slot: m.Slot, Place: m.Place}})
		return
	}
	if s.start.Master != m.Master {
		s.former = s.start.Master
	}
	s.start.Master, s.releasing = m.Master, true
	if w.at == (Ref{}) {
		w.stopped(s, slotStopped{SlotStopped: scheduler.SlotStopped{Slot: m.Slot, Place: m.Place}})
		return
	}
	w.pass(m)
}

// stopped says that a slot is gone for good. That goes by the TaskManager, which must not count it any more.
func (w *programWorker) stopped(s *workerSlot, m slotStopped) {
	delete(w.slots, m.Slot)
	w.env.System.Root.Send(w.parent, workerStopped{w.job, s.start.Master, m})
	if s.former != (Ref{}) && s.former != s.start.Master {
		// The process may have died before it reported the slot's incarnation, so the news covers all that there were.
		gone := scheduler.SlotStopped{Slot: m.Slot, Place: m.Place, Incarnation: (w.env.incarnations.Load()+1)<<processBits - 1}
		w.env.send(s.former, slotStopped{SlotStopped: gone})
	}
	if len(w.slots) == 0 && w.preparing == nil {
		w.env.System.Root.Send(w.parent, workerIdle{w.job})
	}
}

// registered takes the heartbeat of the process' TaskManager.
func (w *programWorker) registered(r registerTaskManager) {
	if r.Actor != w.at {
		return // of a process before
	}
	if r.Term != w.term {
		w.introduce()
		return
	}
	w.heard = true
	there := map[scheduler.SlotID]scheduler.HeldSlot{}
	for _, h := range r.Held {
		there[h.Slot] = h.HeldSlot
	}
	for _, id := range w.sorted() {
		s := w.slots[id]
		reported, held := there[id]
		if s.held && !held && !s.releasing { // its TaskManager was restarted
			w.env.Log.Warn("a worker process has lost a slot and is restarted", "job", string(w.job), "slot", int(id))
			w.process.Kill()
			return
		}
		if s.releasing && !held { // the news that it has stopped was lost, or it was never there
			w.stopped(s, slotStopped{SlotStopped: scheduler.SlotStopped{Slot: id, Place: s.start.Place, Incarnation: s.incarnation}})
			continue
		}
		s.held, s.incarnation, s.runs = held, reported.Incarnation, reported.Attempt
		if !held { // what it was told was lost, or is on its way
			w.start(s)
		}
	}
	if w.lease == nil || w.lease.left() > w.env.writeLeaseTime()-2*w.env.heartbeat() { // the process' lease must end with the node's
		w.pass(registered{w.term})
	}
	w.env.System.Root.Send(w.parent, workerReport{w.job, w.holds(), r.Readings})
}

// holds are the slots, as a new leader must know them: also those that the process has only been told to start.
func (w *programWorker) holds() []heldSlot {
	var all []heldSlot
	for _, id := range w.sorted() {
		s := w.slots[id]
		all = append(all, heldSlot{w.job, scheduler.HeldSlot{Slot: id, Place: s.start.Place, Incarnation: s.incarnation, Attempt: s.runs}})
	}
	return all
}

// Worker → TaskManager, in one process.
type (
	// workerReport is what its process has, and has measured.
	workerReport struct {
		Job      flow.JobID
		Held     []heldSlot
		Readings []JobReadings
	}
	// workerStopped says that a slot is gone for good.
	workerStopped struct {
		Job    flow.JobID
		Master Ref
		slotStopped
	}
	// workerIdle says that no slot is left: the process may go.
	workerIdle struct{ Job flow.JobID }
)

// heldWorker is a worker actor as its TaskManager knows it.
type heldWorker struct {
	pid      *actor.PID
	program  string
	slots    *workerSlots
	held     []heldSlot
	readings []JobReadings
	ending   bool
}

// toWorker hands a slot to the worker of its job, which is made if there is none.
func (t *taskManager) toWorker(c actor.Context, m startSlot) {
	if t.env.Programs == nil {
		t.env.send(m.Master, workerFailed{m.Job, fmt.Sprintf("%s runs no programs", t.id)})
		return
	}
	w := t.worker(c, m.Job, m.Program)
	if w.ending {
		return // the job asks again
	}
	if !slices.ContainsFunc(w.held, func(h heldSlot) bool { return h.Slot == m.Slot }) {
		w.held = append(w.held, heldSlot{m.Job, scheduler.HeldSlot{Slot: m.Slot, Place: m.Place}})
	}
	c.Send(w.pid, m)
}

// worker is that of a job, which is made if there is none.
func (t *taskManager) worker(c actor.Context, job flow.JobID, program string) *heldWorker {
	w := t.workers[job]
	if w == nil {
		w = &heldWorker{program: program, slots: &workerSlots{slots: map[scheduler.SlotID]*workerSlot{}}}
		t.workers[job] = w
		t.spawnWorker(c, job, w)
	}
	return w
}

func (t *taskManager) spawnWorker(c actor.Context, job flow.JobID, w *heldWorker) {
	props := t.env.props(func() actor.Actor {
		return &programWorker{env: t.env, job: job, program: w.program, workerSlots: w.slots, owner: t.id, lease: t.lease}
	})
	pid, err := c.SpawnNamed(props, workerPrefix+string(job))
	if err != nil {
		panic(&Failure{Cause: fmt.Errorf("spawn of the worker of job %s: %w", job, err)})
	}
	w.pid = pid
	c.Send(pid, reportSlots{Term: t.term}) // a predecessor may have ended before it heard of this term
}

// ofWorker takes what a worker tells.
func (t *taskManager) ofWorker(c actor.Context, msg any) {
	switch m := msg.(type) {
	case workerReport:
		if w := t.workers[m.Job]; w != nil {
			w.held, w.readings = m.Held, m.Readings
		}
	case workerStopped:
		if w := t.workers[m.Job]; w != nil {
			w.held = slices.DeleteFunc(w.held, func(h heldSlot) bool { return h.Slot == m.Slot })
		}
		t.env.send(m.Master, m.slotStopped)
	case workerIdle:
		if w := t.workers[m.Job]; w != nil && !w.ending {
			w.ending = true
			c.Stop(w.pid)
		}
	}
}

// workerEnded follows the end of a worker actor: one that was not told to end is made anew.
func (t *taskManager) workerEnded(c actor.Context, who *actor.PID) bool {
	for job, w := range t.workers {
		if w.pid.Id != who.Id {
			continue
		}
		if w.ending {
			delete(t.workers, job)
			return true
		}
		t.spawnWorker(c, job, w)
		return true
	}
	return false
}

// workerHolds are the slots in worker processes, and what was measured there.
func (t *taskManager) workerHolds() (held []heldSlot, readings []JobReadings) {
	for _, w := range t.workers {
		held, readings = append(held, w.held...), append(readings, w.readings...)
	}
	slices.SortFunc(readings, func(a, b JobReadings) int { return cmp.Compare(a.Job, b.Job) })
	return held, readings
}
