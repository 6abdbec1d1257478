package workpool

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cores"
	"github.com/weirstream/weir/timeservice"
)

// A worker normally has one goroutine, which runs the tasks of its queue in turn. If a task blocks, the worker starts
// another goroutine for the remaining tasks. The goroutines of a worker are numbered by generation. Only the newest
// generation takes tasks from the queue; an older goroutine finishes its blocked task, and exits.

// These thresholds suit typical tasks, which take 10 to 200 µs.
const (
	// stealAfter is how long, in nanoseconds, a task must have run before a single task that waits for it may be stolen.
	stealAfter = int64(200 * time.Microsecond)
	// blockedAfter is how long a task may run, while others wait, before it counts as blocked.
	blockedAfter = time.Millisecond
	// A worker yields after yieldAfter nanoseconds or yieldTasks tasks. If it did after each short task, it would get almost no time
	// beside the clients of many sources, which would go on fetching records.
	yieldAfter, yieldTasks = int64(200 * time.Microsecond), 16
	// After a yield that has lasted blockedAfter or more, a worker runs for twice as long, up to longestSlice nanoseconds. Each yield
	// waits for all runnable goroutines, so the checkpoints of many jobs would otherwise leave the workers almost no time.
	longestSlice = int64(10 * time.Millisecond)
)

// Pool is a fixed set of workers.
type Pool struct {
	workers    []*Worker
	clock      timeservice.Clock
	throughput int          // see Client.Throughput
	idle       atomic.Int32 // workers without a goroutine
	ticks      ticks
	bursts     bursts
	tenants    tenants
	crowding   crowding
	threads    threads
	yield      func() // runtime.Gosched, except in tests
}

// Worker is a queue of tasks, with a goroutine while there is work.
type Worker struct {
	pool *Pool
	// The method values of main and checkBlocked, which would otherwise be allocated at each use.
	mainFunc, checkBlockedFunc func()
	// yieldedAt is when the goroutine began to yield, in Clock.Nanos; 0 once it or its successor runs.
	yieldedAt atomic.Int64

	mu      sync.Mutex // guards all below
	queue   queue
	running bool // the worker has a goroutine; false if it is idle
	// generation is the number of the goroutine that may take tasks.
	generation   int
	claimed      int   // the newest generation whose goroutine has begun to run: see main
	tasksStarted int   // changes whenever the goroutine moves on to another task
	taskStart    int64 // when the current task started, in Clock.Nanos

	// See crowding.go for these.
	current     *Client    // of the current task; nil for none
	watch       *stopwatch // of the goroutine that runs it
	heavyWork   bucket
	overtakenAt int64 // when the newest overtaking task began; 0 once there are no more

	// The watchdog is a timer that detects a blocked task. It remembers the values that generation and tasksStarted
	// had when it was set. If both are unchanged when it fires, the same task is still running.
	watchdogSet                     bool
	watchedGeneration, watchedTasks int
}

// New returns a pool with a worker for each core that Go may use now. throughput is the most messages that a
// mailbox may deliver in one task.
func New(clock timeservice.Clock, throughput int) *Pool {
	p := &Pool{clock: clock, throughput: throughput, ticks: ticks{byTime: map[flow.Time]*tick{}}, yield: runtime.Gosched}
	p.tenants.jobs, p.threads.clock = map[flow.JobID]*tenant{}, systemThreads()
	p.crowding.active = activeGoroutines
	for range cores.Count() {
		w := &Worker{pool: p}
		w.mainFunc, w.checkBlockedFunc = w.main, w.checkBlocked
		p.workers = append(p.workers, w)
	}
	p.idle.Store(int32(len(p.workers)))
	return p
}

// Size returns the number of workers.
func (p *Pool) Size() int { return len(p.workers) }

// Worker returns worker i, modulo the size of the pool.
func (p *Pool) Worker(i int) *Worker { return p.workers[i%len(p.workers)] }

// Schedule queues a task that belongs to no job. It never blocks.
func (w *Worker) Schedule(run func()) { w.schedule(task{run: run}) }

func (w *Worker) schedule(t task) {
	w.mu.Lock()
	w.queue.push(w.laneFor(t), t)
	backlog := false
	if w.running {
		w.setWatchdog()
		backlog = w.hasBacklog()
		if w.holdsUp(t) {
			w.startOvertaking()
		}
	} else {
		w.start()
	}
	w.mu.Unlock()
	if backlog && w.pool.idle.Load() > 0 {
		w.pool.wakeIdle()
	}
}

// hasBacklog reports whether other workers may steal from w: several tasks are waiting, or one is waiting behind a task
// that has run for stealAfter. A single task is not stolen sooner, because it would lose its warm caches on another
// core. w.mu is held.
func (w *Worker) hasBacklog() bool {
	n := w.queue.length
	return n > 1 || n == 1 && w.pool.clock.Nanos()-w.taskStart > stealAfter
}

// wakeIdle starts one idle worker, which will then steal a task.
func (p *Pool) wakeIdle() {
	for _, w := range p.workers {
		w.mu.Lock()
		wasIdle := !w.running
		if wasIdle {
			w.start()
		}
		w.mu.Unlock()
		if wasIdle {
			return
		}
	}
}

// start gives w a goroutine of a new generation. w.mu is held.
func (w *Worker) start() {
	w.running = true
	w.pool.idle.Add(-1)
	w.generation++
	w.current = nil
	go w.mainFunc() // exits when it finds no task, or has been replaced
}

// startSuccessor is start for a worker that is not idle, but whose goroutine is blocked or has exited. w.mu is held.
func (w *Worker) startSuccessor() {
	w.pool.idle.Add(1) // cancels the decrement in start: the number of idle workers does not change
	w.start()
}

// main is the body of a worker's goroutine. It takes no argument, so that starting it allocates nothing, and reads its
// generation from w instead. Two goroutines may thus read the same generation, if the second was started before the
// first began to run. The one that reads it first claims it, and the other exits.
func (w *Worker) main() {
	w.mu.Lock()
	generation := w.generation
	alreadyClaimed := w.claimed == generation
	w.claimed = generation
	w.mu.Unlock()
	if !alreadyClaimed {
		GrowStack()
		w.run(generation)
	}
}

// GrowStack gives a new goroutine the 16 KiB of stack that most tasks need. Go would otherwise double the stack several times within
// the first task, and adjust all of its frames each time.
func GrowStack() { largeFrame(0) }

// largeFrame takes an index, which keeps the compiler from removing the array.
//
//go:noinline
func largeFrame(index int) byte {
	var frame [10 << 10]byte
	return frame[index]
}

// run runs tasks until there are none, or the generation has been replaced.
func (w *Worker) run(generation int) {
	returned, watch := false, w.pool.threads.stopwatch()
	defer func() {
		watch.release()
		if !returned { // a task has called runtime.Goexit
			w.replace(generation)
		}
	}()
	since, slice := w.beginSlice()
	tasks := 0
	for t, began := w.next(generation, watch); t.run != nil; t, began = w.next(generation, watch) {
		now := w.pool.turn(t, watch, began)
		tasks++
		if now-since >= slice || int64(tasks) >= slice/yieldAfter*yieldTasks {
			w.yieldedAt.Store(now)
			w.pool.yield() // a busy worker must not starve goroutines outside the pool, such as the actors that control jobs
			watch.yielded()
			since, slice = w.beginSlice()
			tasks = 0
		}
	}
	returned = true
}

// beginSlice returns the time, and for how many nanoseconds the goroutine may run before it yields.
func (w *Worker) beginSlice() (now, slice int64) {
	now = w.pool.clock.Nanos()
	if at := w.yieldedAt.Swap(0); at != 0 && now-at >= int64(blockedAfter) {
		return now, min(2*(now-at), longestSlice)
	}
	if w.pool.crowding.spare.Load() {
		return now, crowdedSlice
	}
	return now, yieldAfter
}

// next returns a task from w's queue, or else a stolen one, and the time. If there is none, the goroutine must exit.
func (w *Worker) next(generation int, watch *stopwatch) (t task, now int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.generation != generation {
		return task{}, 0
	}
	t, now = w.queue.pop(), w.pool.clock.Nanos()
	w.tasksStarted++
	w.taskStart = now
	if t.run == nil {
		w.mu.Unlock()
		t = w.steal()
		w.mu.Lock()
		if w.generation != generation {
			return t, now
		}
	}
	if t.run == nil {
		t = w.queue.pop() // one may have been scheduled while the lock was released
	}
	w.current, w.watch = t.client, watch
	if t.run == nil {
		w.running = false
		w.pool.idle.Add(1)
	}
	return t, now
}

// steal takes a task from another worker that has a backlog, if there is one.
func (w *Worker) steal() (t task) {
	for _, victim := range w.pool.workers {
		if victim == w {
			continue
		}
		victim.mu.Lock()
		if victim.hasBacklog() {
			t = victim.queue.pop()
		}
		victim.mu.Unlock()
		if t.run != nil {
			break
		}
	}
	return t
}

// setWatchdog starts the timer that keeps queued tasks from waiting forever for a blocked one. w.mu is held.
func (w *Worker) setWatchdog() {
	if w.watchdogSet {
		return
	}
	w.watchdogSet, w.watchedGeneration, w.watchedTasks = true, w.generation, w.tasksStarted
	w.pool.clock.AfterFunc(blockedAfter, w.checkBlockedFunc)
}

// checkBlocked runs when the watchdog fires. If the same task is still running, it wakes an idle worker to steal the
// queued tasks. If no worker is idle, it replaces w's goroutine, unless that would take a spare thread of a crowded pool.
func (w *Worker) checkBlocked() {
	w.mu.Lock()
	w.watchdogSet = false
	blocked := w.running && w.generation == w.watchedGeneration && w.tasksStarted == w.watchedTasks
	if w.queue.length > 0 {
		w.setWatchdog()
		if stuck := blocked && w.pool.idle.Load() == 0; stuck && w.computing() {
			w.startOvertaking()
		} else if stuck {
			w.startSuccessor()
		}
	}
	w.mu.Unlock()
	if blocked && w.pool.idle.Load() > 0 {
		w.pool.wakeIdle()
	}
}

// replace starts a successor for a goroutine that has exited within a task, unless it has one already.
func (w *Worker) replace(generation int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.generation == generation {
		w.startSuccessor()
	}
}
