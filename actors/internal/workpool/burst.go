package workpool

import (
	"sync"
	"sync/atomic"
	"time"
)

// A job that keeps up with its input has a few short tasks after each pause. Spreading them over the workers costs more than they do:
// threads are woken to steal them, and each worker sets a watchdog. So tasks that may wait a little run on one goroutine, for a short
// time after each pause. Whatever is left then goes to the workers, so a task that blocks delays the others only for that time.

const (
	// BurstTime is for how long a burst takes tasks, and so about the most by which it delays one. It exceeds 10 ms, because a shorter
	// timer of the wall clock also sets one of the kernel.
	BurstTime = 12 * time.Millisecond
	// burstPause is for how many nanoseconds no task must have been offered before a burst begins.
	burstPause = int64(3 * time.Millisecond)
)

// bursts is the state of a pool's bursts.
type bursts struct {
	current atomic.Pointer[burst] // nil for none
	// offeredAt is about when ScheduleInBurst was last called, in Clock.Nanos. It is rarely written, since all cores read it.
	offeredAt atomic.Int64
}

// burst is a queue of tasks, with a goroutine while there is work.
type burst struct {
	pool  *Pool
	until int64 // in Clock.Nanos

	mu             sync.Mutex // guards all below
	queue          []task
	running, ended bool
}

// ScheduleInBurst is Schedule for a task that may be delayed by BurstTime, and be overtaken by others.
func (c *Client) ScheduleInBurst(run func()) {
	t := c.task(run)
	if b := c.worker.pool.burst(t.since); b == nil || !b.add(t) {
		c.worker.schedule(t)
	}
}

// burst returns the current burst, which it begins after a pause. It returns nil if the pool is busy.
func (p *Pool) burst(now int64) *burst {
	pause := now - p.bursts.offeredAt.Load()
	if pause > burstPause/8 {
		p.bursts.offeredAt.Store(now)
	}
	if b := p.bursts.current.Load(); b != nil || pause < burstPause || !p.allIdle() {
		return b
	}
	b := &burst{pool: p, until: now + int64(BurstTime)}
	if p.bursts.current.CompareAndSwap(nil, b) {
		p.clock.AfterFunc(BurstTime, b.end)
	}
	return p.bursts.current.Load()
}

func (p *Pool) allIdle() bool { return int(p.idle.Load()) == len(p.workers) }

// add reports whether b has taken the task.
func (b *burst) add(t task) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended {
		return false
	}
	b.queue = append(b.queue, t)
	if !b.running {
		b.running = true
		go b.run() // exits when it finds no task
	}
	return true
}

// run runs tasks until there are none. If one blocks or calls runtime.Goexit, the timer passes the others on.
func (b *burst) run() {
	GrowStack()
	p, watch := b.pool, b.pool.threads.stopwatch()
	defer watch.release()
	for t := b.next(); t.run != nil; t = b.next() {
		if p.turn(t, watch, p.clock.Nanos()) >= b.until { // the timer may be waiting for this core
			b.end()
		} else if !p.allIdle() || len(p.workers) == 1 { // otherwise other goroutines have a core, and a yield would only wake a thread
			p.yield()
			watch.yielded()
		}
	}
}

// next removes and returns the oldest task. If there is none, the goroutine must exit.
func (b *burst) next() task {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) == 0 {
		b.running = false
		return task{}
	}
	t := b.queue[0]
	b.queue = b.queue[1:]
	return t
}

// end passes the waiting tasks on to their workers. It may be called again.
func (b *burst) end() {
	b.pool.bursts.current.CompareAndSwap(b, nil)
	b.mu.Lock()
	left := b.queue
	b.queue, b.ended = nil, true
	b.mu.Unlock()
	for _, t := range left {
		t.client.worker.schedule(t)
	}
}
