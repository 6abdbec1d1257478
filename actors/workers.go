package actors

import (
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Workers run the passes of subtasks, as many side by side as there are cores. Each subtask has one
// of them for its home, so that the state it touches stays in the caches of one core. A worker without work takes that of
// others, if it waits there for long. A worker whose pass does not end, because a function of the
// user's waits for something, gets a stand-in.
//
// A worker is a goroutine while it has work, and none while it has not.
type Workers struct {
	all     []*worker
	clock   timeservice.Clock
	resting atomic.Int32 // workers without a goroutine
	flushes flushBudget
}

type worker struct {
	of *Workers
	// life and look are live and stuck: they are made once, since both are called often.
	life, look func()

	mu     sync.Mutex
	queue  []func()
	head   int
	runs   bool
	number int   // of the goroutine that runs; one with another number has been replaced, and ends
	taken  int   // the newest number that a goroutine has taken for its own
	passes int   // how many have begun
	began  int64 // when the last of them did, clock.Nanos
	// What there was when watch set its timer, if looked.
	looked                   bool
	watchedOver, watchedPast int // number and passes
}

// Most passes take 10 to 200 µs.
const (
	// patience is for how long, in nanoseconds, a pass that waits alone is left to its home although others are idle.
	patience = int64(200 * time.Microsecond)
	// stuckAfter is how long a pass may take, with others waiting, before its worker gets a stand-in.
	stuckAfter = time.Millisecond
)

// NewWorkers makes a worker for each core that Go may use now.
func NewWorkers(clock timeservice.Clock) *Workers {
	ws := &Workers{clock: clock}
	for range runtime.GOMAXPROCS(0) {
		w := &worker{of: ws}
		w.life, w.look = w.live, w.stuck
		ws.all = append(ws.all, w)
	}
	ws.resting.Store(int32(len(ws.all)))
	ws.flushes.cores = len(ws.all)
	return ws
}

// For is the dispatcher of a subtask. Neighbours in a slot have different homes, so that a job of parallelism 1 has
// more than one.
func (ws *Workers) For(slot int, vertex flow.VertexID) actor.Dispatcher {
	return ws.all[(slot+int(vertex))%len(ws.all)]
}

// Throughput implements actor.Dispatcher.
func (w *worker) Throughput() int { return Throughput }

// Schedule implements actor.Dispatcher.
func (w *worker) Schedule(pass func()) {
	w.mu.Lock()
	if w.head > 0 && len(w.queue) == cap(w.queue) { // rather than to grow
		n := copy(w.queue, w.queue[w.head:])
		clear(w.queue[n:])
		w.queue, w.head = w.queue[:n], 0
	}
	w.queue = append(w.queue, pass)
	behind := false
	if w.runs {
		w.watch()
		behind = w.behind()
	} else {
		w.start()
	}
	w.mu.Unlock()
	if behind && w.of.resting.Load() > 0 {
		w.of.rouse()
	}
}

// behind reports whether others should take of what waits here: what has the caches of this core should wait for a while
// rather than move. w.mu is held.
func (w *worker) behind() bool {
	n := len(w.queue) - w.head
	return n > 1 || n == 1 && w.of.clock.Nanos()-w.began > patience
}

// rouse starts a worker that rests, which will find what waits.
func (ws *Workers) rouse() {
	for _, w := range ws.all {
		w.mu.Lock()
		rested := !w.runs
		if rested {
			w.start()
		}
		w.mu.Unlock()
		if rested {
			return
		}
	}
}

// start gives w a goroutine. w.mu is held.
func (w *worker) start() {
	w.runs = true
	w.of.resting.Add(-1)
	w.number++
	go w.life() // ends when no worker has anything to do, or when it has been replaced
}

// live is a goroutine. Of several that have not begun, the first takes the newest number, and the others end.
func (w *worker) live() {
	w.mu.Lock()
	number := w.number
	late := w.taken == number
	w.taken = number
	w.mu.Unlock()
	if !late {
		w.run(number)
	}
}

// run runs passes as goroutine number.
func (w *worker) run(number int) {
	ended := false
	defer func() {
		if !ended { // the user's function has ended its goroutine
			w.replace(number)
		}
	}()
	for pass := w.take(number); pass != nil; pass = w.take(number) {
		pass()
		runtime.Gosched() // the control actors have their turns
	}
	ended = true
}

// take is the next pass, of w's own or another worker's; nil ends the goroutine.
func (w *worker) take(number int) func() {
	w.mu.Lock()
	if w.number != number {
		w.mu.Unlock()
		return nil
	}
	pass := w.pop()
	w.passes++
	w.began = w.of.clock.Nanos()
	w.mu.Unlock()
	if pass != nil {
		return pass
	}
	if pass = w.steal(); pass != nil {
		return pass
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.number != number {
		return nil
	}
	if pass = w.pop(); pass == nil {
		w.runs = false
		w.of.resting.Add(1)
	}
	return pass
}

// pop is the oldest pass that waits, or nil. w.mu is held.
func (w *worker) pop() func() {
	if w.head == len(w.queue) {
		return nil
	}
	pass := w.queue[w.head]
	w.queue[w.head] = nil
	if w.head++; w.head == len(w.queue) {
		w.queue, w.head = w.queue[:0], 0
	}
	return pass
}

// steal is a pass that waits for another worker, or nil.
func (w *worker) steal() func() {
	for _, v := range w.of.all {
		if v == w {
			continue
		}
		var pass func()
		v.mu.Lock()
		if v.behind() {
			pass = v.pop()
		}
		v.mu.Unlock()
		if pass != nil {
			return pass
		}
	}
	return nil
}

// watch sees to it that what waits does not do so for ever behind a pass that does not end. w.mu is held.
func (w *worker) watch() {
	if w.looked {
		return
	}
	w.looked, w.watchedOver, w.watchedPast = true, w.number, w.passes
	w.of.clock.AfterFunc(stuckAfter, w.look)
}

// stuck is called when watch's time has come.
func (w *worker) stuck() {
	w.mu.Lock()
	w.looked = false
	stuck := w.runs && w.number == w.watchedOver && w.passes == w.watchedPast
	if w.head < len(w.queue) {
		w.watch()
		if stuck && w.of.resting.Load() == 0 {
			w.of.resting.Add(1)
			w.start()
		}
	}
	w.mu.Unlock()
	if stuck && w.of.resting.Load() > 0 {
		w.of.rouse()
	}
}

// replace goes on with another goroutine for number, which has ended in the middle of a pass.
func (w *worker) replace(number int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.number == number {
		w.of.resting.Add(1)
		w.start()
	}
}
