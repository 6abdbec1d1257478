package workpool

import (
	"sync"
	"sync/atomic"
	"time"
)

// This file estimates the CPU time of a turn, which is one run of a task. The pool needs it to share the cores among
// jobs, and must not charge a job for time in which its task was blocked.
//
// The system has a CPU clock for each thread, but Go has none for a goroutine. Locking the goroutine to its thread
// would make that clock exact, but ends the process if a function keeps an iter.Pull from one turn to the next. So a
// short turn is charged its duration. A longer one may have been blocked, so it is charged the CPU time of the thread
// on which it began, until it ends or another turn claims that thread.
//
// The terms are:
//
//   - A stopwatch belongs to one goroutine that runs turns, and collects the time that is charged to it.
//   - To claim a thread is to become its owner. The owner is charged the thread's CPU time from then on. Time in which
//     a thread has no owner is unowned.
//   - A lap takes the time that a stopwatch has collected, resets it, and claims the current thread.

const (
	// shortTurn is the longest turn, in nanoseconds, that is charged its duration. It is also the least time between two readings of a
	// thread's clock, which take system calls.
	shortTurn = int64(400 * time.Microsecond)
	// preemptedAfter is the CPU time, in nanoseconds, after which a turn that has changed threads was probably preempted, not blocked.
	preemptedAfter = int64(2 * time.Millisecond)
)

// threadClock reads the CPU time of the threads of this process.
type threadClock interface {
	// current identifies the calling thread.
	current() int
	// nanos returns 0 for a thread that has ended.
	nanos(thread int) int64
}

// threads are those on which a pool has run turns.
type threads struct {
	clock threadClock // nil if the system has none
	byID  sync.Map    // of *thread
}

// thread records who is charged the CPU time of one thread of the system.
type thread struct {
	id int

	mu    sync.Mutex // guards all below
	read  int64      // the last reading of its clock
	owner *stopwatch // is charged the time since; nil for none
}

// current returns the record of the calling thread, and creates it at the first call. The clock must not be nil.
func (all *threads) current() *thread {
	id := all.clock.current()
	t, known := all.byID.Load(id)
	if !known {
		t, _ = all.byID.LoadOrStore(id, &thread{id: id, read: all.clock.nanos(id)})
	}
	return t.(*thread)
}

// settle charges the time since the last reading to the owner, or returns it if there is none. t.mu is held.
func (t *thread) settle(clock threadClock) (unowned int64) {
	now := clock.nanos(t.id)
	used := max(0, now-t.read)
	t.read = now
	if t.owner == nil {
		return used
	}
	t.owner.used.Add(used)
	return 0
}

// stopwatch estimates the CPU time of the turns of one goroutine. Other goroutines may only call peek.
type stopwatch struct {
	threads *threads
	thread  atomic.Pointer[thread] // that it has claimed last
	used    atomic.Int64           // nanoseconds since lapAt
	lapAt   int64                  // in Clock.Nanos
}

// stopwatch returns a new stopwatch. Its last lap counts as old, so that its first turn begins a lap.
func (all *threads) stopwatch() *stopwatch { return &stopwatch{threads: all, lapAt: -shortTurn} }

// begin must be called before each turn. It starts a new lap, unless the last one is recent.
func (s *stopwatch) begin(now int64) {
	if now-s.lapAt >= shortTurn && s.threads.clock != nil {
		s.lap(now)
	}
}

// end must be called after each turn. It returns the turn's CPU time in nanoseconds, which is at most its duration.
func (s *stopwatch) end(began, now int64) int64 {
	if now-began < shortTurn || s.threads.clock == nil {
		return now - began
	}
	earlier := began - s.lapAt // short turns, which have been charged
	return min(max(0, s.lap(now)-earlier), now-began)
}

// yielded must be called after the goroutine has yielded to Go's scheduler. If it has moved to another thread, the old
// thread now runs other work, so the stopwatch gives up its claim, and the next turn begins a lap.
func (s *stopwatch) yielded() {
	if t := s.thread.Load(); t != nil && t.id != s.threads.clock.current() {
		s.release()
		s.lapAt = -shortTurn
	}
}

// lap claims the current thread, and returns the CPU time since the last lap.
func (s *stopwatch) lap(now int64) int64 {
	t := s.threads.current()
	if s.thread.Load() != t {
		s.peek() // collects the time of the previous thread, before the claim on it ends
		s.release()
	}
	t.mu.Lock()
	unowned := t.settle(s.threads.clock)
	t.owner = s
	used := s.used.Swap(0)
	t.mu.Unlock()
	s.thread.Store(t)
	s.lapAt = now
	if used >= preemptedAfter {
		// A turn that has computed for so long was probably preempted, and has continued on this thread without a claim.
		// So the unowned time is charged too. It is capped, because some of it may be older than the turn.
		used += min(unowned, 2*used)
	}
	return used
}

// peek returns the CPU time since the last lap, without starting a new lap. Any goroutine may call it.
func (s *stopwatch) peek() int64 {
	if t := s.thread.Load(); t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.owner == s {
			t.settle(s.threads.clock)
		}
	}
	return s.used.Load()
}

// release gives up the claim on a thread.
func (s *stopwatch) release() {
	if t := s.thread.Swap(nil); t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.owner == s {
			t.owner = nil
		}
	}
}
