package workpool

import (
	"sync"
	"sync/atomic"
	"time"
)

// Go has no CPU clock for a goroutine. A short turn is therefore charged its duration. A longer one may have been blocked, so it is
// charged the CPU time of the thread on which it began, until it ends or another turn claims that thread. Locking the goroutine to its
// thread would be exact, but ends the process if a function keeps an iter.Pull from one turn to the next.
//
// Each goroutine that runs turns has a stopwatch. To claim a thread is to become its owner, which is charged the thread's CPU time from
// then on. A lap collects the time that was charged to a stopwatch, and claims the current thread.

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

type thread struct {
	id int

	mu    sync.Mutex // guards all below
	read  int64      // the last reading of its clock
	owner *stopwatch // is charged the time since; nil for none
}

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

func (all *threads) stopwatch() *stopwatch { return &stopwatch{threads: all, lapAt: -shortTurn} }

// begin must be called before each turn. It starts a new lap, unless the last one is recent.
func (s *stopwatch) begin(now int64) {
	if now-s.lapAt >= shortTurn && s.threads.clock != nil {
		s.lap(now)
	}
}

// end returns the CPU time of a turn.
func (s *stopwatch) end(began, now int64) int64 {
	if now-began < shortTurn || s.threads.clock == nil {
		return now - began
	}
	earlier := began - s.lapAt // short turns, which have been charged
	return min(max(0, s.lap(now)-earlier), now-began)
}

// yielded must be called after a yield. It gives up the claim if the goroutine has moved to another thread.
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
		s.peek()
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
		used += min(unowned, 2*used) // some of it may be older than the turn
	}
	return used
}

// peek returns the CPU time since the last lap.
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
