package proc

import "sync"

// Errands tracks goroutines that a process waits for when it ends. Unlike with a sync.WaitGroup, one may start while
// another goroutine waits: timers and Raft's callbacks outlive the actors. The zero value is ready for use.
type Errands struct {
	mu      sync.Mutex // guards the rest
	running int
	waiters []chan struct{}
}

// Go runs f on a new goroutine.
func (e *Errands) Go(f func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.running++
	go func() { // ends with f
		defer e.done()
		f()
	}()
}

func (e *Errands) done() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.running--
	e.wakeIfIdle()
}

// Idle returns a channel that is closed as soon as no goroutine is running.
func (e *Errands) Idle() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	idle := make(chan struct{})
	e.waiters = append(e.waiters, idle)
	e.wakeIfIdle()
	return idle
}

func (e *Errands) wakeIfIdle() {
	if e.running > 0 {
		return
	}
	for _, idle := range e.waiters {
		close(idle)
	}
	e.waiters = nil
}
