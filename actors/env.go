package actors

import (
	"cmp"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/actors/internal/workpool"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Env is what all actors of a process share. The simulator passes its own clock, dispatcher and Go, and with them owns
// every source of chance.
type Env struct {
	System     *actor.ActorSystem
	Dispatcher actor.Dispatcher
	// Workers run the subtasks; nil leaves them to the Dispatcher.
	Workers *Workers
	// Overtaking is called by subtasks whose checkpoints may be unaligned, again and again; nil for nobody.
	Overtaking func()
	Clock      timeservice.Clock
	// Go runs work on another goroutine. Whoever starts it is told how to end it; see each use.
	Go  func(work func())
	Log *slog.Logger
	// Store keeps the checkpoints.
	Store checkpoint.Store
	// Cold makes a place on disk for the state of one subtask that memory has no room for; nil keeps all state in memory.
	// backend is JobSpec.Backend or MovedBackend. For the heap it returns nil.
	Cold func(backend string) (*state.Cold, error)
	// MayMove says that this process has no state backend of its own, and can run jobs that have moved to disk.
	MayMove bool
	// Scratch is the memory budget and spill directory of batch operators; nil has no limit.
	Scratch *scratch.Pool
	// Fetch is operators.Context.Fetch.
	Fetch func(digest string, size int64, to io.Writer) error
	// Copies keeps on this machine what subtasks upload, for their recovery; nil keeps nothing.
	Copies *checkpoint.LocalCopies
	// Exchange carries elements to and from other processes; nil where there are none.
	Exchange Exchange
	// Events is told what happens, for logs, metrics and tests; any goroutine calls it.
	Events func(Event)
	// Members are the TaskManagers that the cluster knows of.
	Members func() []Ref
	// Dir is where this process was started.
	Dir string
	// Admit says whether a node of that name may have slots of jobs: nil, or why not. It may block. nil admits all.
	Admit func(node string) error
	// Lost is told of a job that holds slots although the JobManager of term has not loaded it. It may block, and is called
	// again after an error. nil for nobody.
	Lost func(term flow.Term, job flow.JobID) error
	// Reserved lists the slots that are kept for the next versions of jobs. It must not block. nil for none.
	Reserved func() []scheduler.Reservation
	// Build is what this process runs: a job has slots of one build only.
	Build scheduler.Build
	// Placement says how slots are chosen.
	Placement scheduler.Placement
	// Graph makes the graph of a job: the same in every process that has the same jobs.
	Graph func(Code) (*jobgraph.JobGraph, error)
	// Jobs keeps what a JobManager must know of its jobs when it is restarted.
	Jobs *Jobs
	// Journal keeps what must outlive this process; nil if nothing does.
	Journal Journal
	// Stats is where the subtasks of this process publish what they measure.
	Stats *Stats
	// Heap accounts the memory of the subtasks of this process to their jobs.
	Heap Heap
	// Programs starts the worker processes of jobs that are not in this binary; nil where there are none.
	Programs Programs
	// Worker is set in such a process.
	Worker *WorkerProcess
	// Held is told how many slots the TaskManager of this process has, when that has changed; nil for nobody.
	Held func(slots int)
	// Lent is the same for the slots that its worker processes have.
	Lent func(slots int)
	// Heartbeat is how often TaskManagers and JobManager hear of each other; Lease is after what silence a TaskManager stops
	// its slots. 0 is a default. heartbeat.interval, heartbeat.timeout
	Heartbeat, Lease time.Duration
	// CancelTimeout is how long the slots of a TaskManager that starts anew may take to stop before this process is ended; 0 is
	// a default. task.cancellation.timeout
	CancelTimeout time.Duration
	// Debloat bounds the data in flight to each subtask by time. taskmanager.network.memory.buffer-debloat.*
	Debloat operators.Debloat
	// Tracing follows single records through this process; nil: none is.
	Tracing Tracing
	// Usage says what this process takes of its machine; nil where nobody wants to know.
	Usage func() Usage
	// Headroom is how many more bytes of state this process can keep on its heap; nil for no limit.
	Headroom func() int64
	// Followed is told, by the TaskManager's actor, which JobManager it follows from now on; nil for nobody.
	Followed func(jobManager Ref, term flow.Term)
	// Fence ends this process, and says why: something in it does not stop. nil where there is nothing but to say it.
	Fence func(why string)
	// incarnations numbers the incarnations of slots over the whole process.
	incarnations atomic.Int64
	// trails remember what happened to the actors of this process.
	trails trails
	// standbys are the subtasks that were restored ahead of a rescale.
	standbys standbys
}

// incarnation numbers a new slot actor: above all before it in this process, and in the worker processes that it follows. Masters take
// one that is not above the last for the same actor.
func (e *Env) incarnation() int64 {
	n := e.incarnations.Add(1)
	if e.Worker != nil {
		n += e.Worker.Incarnations
	}
	return n
}

// nodeName is the name of an actor of this process as people see it: in a worker process below the actor that supervises it.
func (e *Env) nodeName(id string) string {
	if e.Worker != nil {
		return e.Worker.Host.ID + "/" + id
	}
	return id
}

func (e *Env) heartbeat() time.Duration { return cmp.Or(e.Heartbeat, heartbeatInterval) }
func (e *Env) lease() time.Duration     { return cmp.Or(e.Lease, leaseTimeout) }
func (e *Env) cancelTimeout() time.Duration {
	return cmp.Or(e.CancelTimeout, time.Duration(scheduler.DefaultCancelTimeout)*time.Millisecond)
}

// props are the properties that all actors of Weir have in common: the mailbox, and who runs it.
func (e *Env) props(make func() actor.Actor) *actor.Props {
	return actor.PropsFromProducer(make,
		actor.WithDispatcher(e.Dispatcher),
		actor.WithMailbox(func() actor.Mailbox { return newMailbox(0, nil, nil, newMeter(e.Clock)) }))
}

// later runs f on the goroutine of the actor self when d has passed, unless life is over before.
func (e *Env) later(self *actor.PID, life *lifetime, d time.Duration, f func()) {
	life.after(e.Clock, d, func() { e.System.Root.Send(self, async{life.unless(f)}) })
}

// timerSlack is the distance between the times at which coarse timers fire.
const timerSlack = 50 * time.Millisecond

// laterCoarse is later for periodic work that may be up to timerSlack late. Such timers of all jobs fire together.
func (e *Env) laterCoarse(self *actor.PID, life *lifetime, d time.Duration, f func()) {
	step := flow.Duration(timerSlack)
	t := e.Clock.Now().Add(flow.Duration(d))/step*step + step
	e.at(life, t, func() { e.System.Root.Send(self, async{life.unless(f)}) })
}

// at calls f on any goroutine at processing time t, unless life is over before. It ignores later changes of the machine's clock.
func (e *Env) at(life *lifetime, t flow.Time, f func()) {
	if e.Workers == nil {
		life.after(e.Clock, time.Duration(max(0, t-e.Clock.Now()))*time.Millisecond, f)
		return
	}
	life.arm(func(f func()) timeservice.Alarm { return e.Workers.pool.At(t, f) }, f)
}

// async runs work on another goroutine and then done on the actor's, unless life is over before. The goroutine ends
// when work does; work that may take long watches life.over. Work that panics fails the actor.
func (e *Env) async(self *actor.PID, life *lifetime, work, done func()) {
	e.Go(func() {
		workpool.GrowStack()
		returned := false
		defer func() {
			if returned {
				return
			}
			f := failureOfExit()
			if r := recover(); r != nil {
				f = failureOf(r)
			}
			e.System.Root.Send(self, async{life.unless(func() { panic(f) })})
		}()
		work()
		returned = true
		select {
		case <-life.over:
		default:
			e.System.Root.Send(self, async{life.unless(done)})
		}
	})
}

// Throughput is how many messages an actor handles before others have their turn.
const Throughput = 64

// Goroutines is the dispatcher of real processes: every pass of a mailbox is a goroutine.
type Goroutines struct{}

// Schedule implements actor.Dispatcher. The goroutine ends when the pass does.
func (Goroutines) Schedule(pass func()) {
	go func() {
		workpool.GrowStack()
		pass()
	}()
}

// Throughput implements actor.Dispatcher.
func (Goroutines) Throughput() int { return Throughput }
