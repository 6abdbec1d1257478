package workpool

import (
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"time"
)

// This file keeps the rest of the process responsive while heavy jobs keep all workers of a shared pool busy. Such a
// pool is crowded. client.go explains turns and shared pools, and queue.go light and heavy jobs.
//
// When all threads are busy, Go polls the network only every 10 ms, and each further busy goroutine delays all others
// by its time slice. So a crowded pool does three things:
//
//   - It borrows spare threads for the rest of the process (noteCrowding), until the crowding has ended (awaitCalm).
//   - It keeps heavy jobs off those threads. The watchdog of pool.go normally takes a long turn for a blocked one, and
//     gives the worker another goroutine. It does not if the turn is computing, that is, using its core.
//   - It lets light jobs overtake such a turn: an extra goroutine runs their tasks meanwhile (startOvertaking).

const (
	// A worker is loaded while its heavy jobs have used 1/crowdedShare of a core, and more than crowdedBurst nanoseconds
	// of CPU time on top of that. Client.charge calls noteCrowding if a worker is loaded and none is idle.
	crowdedShare, crowdedBurst = 3, int64(30 * time.Millisecond)
	// crowdedFor is the least time for which a pool stays crowded. Changing the number of threads stops all goroutines for a moment.
	crowdedFor = 5 * time.Second
	// crowdedSlice replaces yieldAfter while there are spare threads, since each yield wakes one of them.
	crowdedSlice = int64(2 * time.Millisecond)
	// A turn counts as computing while its CPU time is at least 1/computingShare of its duration. The kernel may give its
	// core away just as it begins. So the CPU time of the client's previous turn, up to trustedCPU nanoseconds, is used
	// instead if that is higher.
	computingShare, trustedCPU = 4, int64(25 * time.Millisecond)
	// longestTurn is after how many nanoseconds any turn counts as blocked: its thread may be working for other goroutines.
	longestTurn = int64(200 * time.Millisecond)
)

// crowding records whether a pool is crowded (on), and whether it has borrowed threads (spare).
type crowding struct {
	borrow    func() (giveBack func())
	active    func() int // activeGoroutines, except in tests
	on, spare atomic.Bool
	seenAt    atomic.Int64 // about when the pool was last found crowded, in Clock.Nanos
}

// BorrowThreads sets the function with which a crowded pool gets spare threads. borrow returns the function that gives
// them back, or nil if it has got none. BorrowThreads must be called before the first task is scheduled.
func (p *Pool) BorrowThreads(borrow func() (giveBack func())) { p.crowding.borrow = borrow }

// noteCrowding begins or prolongs the crowding. Only the call that begins it borrows threads.
func (p *Pool) noteCrowding(now int64) {
	c := &p.crowding
	if now-c.seenAt.Load() > int64(crowdedFor/8) {
		c.seenAt.Store(now)
	}
	if c.on.Load() || c.on.Swap(true) {
		return
	}
	var giveBack func()
	if c.borrow != nil {
		giveBack = c.borrow()
	}
	c.spare.Store(giveBack != nil)
	p.awaitCalm(giveBack)
}

// awaitCalm ends the crowding once it has not been seen for crowdedFor.
func (p *Pool) awaitCalm(giveBack func()) {
	p.clock.AfterFunc(crowdedFor, func() {
		c := &p.crowding
		if p.clock.Nanos()-c.seenAt.Load() < int64(crowdedFor) {
			p.awaitCalm(giveBack)
			return
		}
		if c.spare.Swap(false) {
			giveBack()
		}
		c.on.Store(false)
	})
}

// computing reports whether the pool is crowded, and the current task of w seems to use its core instead of being blocked. CPU time shows
// only that the task has computed earlier. So Go must also report an active goroutine for each worker, besides the caller. w.mu is held.
func (w *Worker) computing() bool {
	p := w.pool
	if !p.crowding.on.Load() || w.current == nil || p.threads.clock == nil {
		return false
	}
	took := p.clock.Nanos() - w.taskStart
	return took < longestTurn && took <= computingShare*max(w.watch.peek(), min(w.current.lastCPU.Load(), trustedCPU)) &&
		p.crowding.active() > len(p.workers)
}

// activeGoroutines is about how many goroutines run or wait for a thread.
func activeGoroutines() int {
	samples := []metrics.Sample{{Name: "/sched/goroutines/running:goroutines"}, {Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(samples)
	return int(samples[0].Value.Uint64() + samples[1].Value.Uint64())
}

// holdsUp reports whether the new task t will probably wait for a long turn: the pool has spare threads, and the worker
// is running another client, whose last turn took more than lightBurst. The caller then starts overtaking at once. The
// watchdog would do so only after a delay, which a row would suffer at each subtask that it passes. w.mu is held.
func (w *Worker) holdsUp(t task) bool {
	c := w.current
	return w.pool.crowding.spare.Load() && c != nil && c != t.client && c.lastCPU.Load() > lightBurst
}

// startOvertaking starts a goroutine that runs the waiting tasks of light jobs beside the current turn. If there is one
// already, it starts another only if that one has spent more than lightBurst in a task. w.mu is held.
func (w *Worker) startOvertaking() {
	if now := w.pool.clock.Nanos(); now-w.overtakenAt > lightBurst && w.lightLane() >= 0 {
		w.overtakenAt = now
		go w.overtake(w.tasksStarted) // exits when it finds no such task, or the long turn has ended
	}
}

// lightLane returns the index of a waiting lane that may overtake the current task, or -1. w.mu is held.
func (w *Worker) lightLane() int {
	now := w.pool.clock.Nanos()
	return slices.IndexFunc(w.queue.waiting, func(l *lane) bool {
		c := l.tasks[l.head].client
		return l == &w.queue.light || !l.heavy(now) && c.lastCPU.Load() < lightBurst
	})
}

// overtake runs light tasks until none waits, or the worker starts another task. longTurn is w.tasksStarted during the overtaken turn.
func (w *Worker) overtake(longTurn int) {
	GrowStack()
	watch := w.pool.threads.stopwatch()
	defer watch.release()
	for t := w.nextLight(longTurn); t.run != nil; t = w.nextLight(longTurn) {
		w.pool.turn(t, watch, w.pool.clock.Nanos())
	}
}

// nextLight removes and returns the next task for overtake. If it returns none, the goroutine must exit.
func (w *Worker) nextLight(longTurn int) task {
	w.mu.Lock()
	defer w.mu.Unlock()
	if i := w.lightLane(); i >= 0 && w.tasksStarted == longTurn {
		w.overtakenAt = w.pool.clock.Nanos()
		return w.queue.take(i)
	}
	w.overtakenAt = 0
	return task{}
}
