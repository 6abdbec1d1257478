package session

import (
	"context"
	"errors"
	"sync"
	"time"
)

// turnPatience is how long a statement waits for its turn. After that it competes with the others.
const turnPatience = 5 * time.Minute

// Turns queues the statements of several sessions that change one dataflow. Without it each plans the whole job, the leader accepts one,
// and the others plan again. It only saves that work: the leader still checks each change. The zero value is ready for use.
type Turns struct {
	mu     sync.Mutex
	queues map[string]*turnQueue // by the id of the dataflow
}

type turnQueue struct {
	taken      chan struct{}
	statements int
}

// take waits until it is the caller's turn, or until ctx ends.
func (t *Turns) take(ctx context.Context, dataflow string) (release func(), waited bool) {
	q, statements := t.count(dataflow, 1)
	select {
	case q.taken <- struct{}{}:
		return func() { <-q.taken; t.count(dataflow, -1) }, statements > 1
	case <-ctx.Done():
		return func() { t.count(dataflow, -1) }, true
	}
}

// count changes the number of statements that use the queue of a dataflow, and returns both.
func (t *Turns) count(dataflow string, change int) (*turnQueue, int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.queues == nil {
		t.queues = map[string]*turnQueue{}
	}
	q := t.queues[dataflow]
	if q == nil {
		q = &turnQueue{taken: make(chan struct{}, 1)}
		t.queues[dataflow] = q
	}
	q.statements += change
	if q.statements == 0 {
		delete(t.queues, dataflow)
	}
	return q, q.statements
}

// retryInTurn is retryChanges for a change of a dataflow. It keeps the turn that awaitTurn takes until the last attempt has ended.
func (s *Session) retryInTurn(ctx context.Context, change func() error) error {
	defer func() {
		if s.releaseTurn != nil {
			s.releaseTurn()
		}
		s.releaseTurn = nil
	}()
	err := change() // its wait for the turn does not count against retryTime
	if !errors.Is(err, ErrOutdated) || ctx.Err() != nil {
		return err
	}
	return retryChanges(ctx, change)
}

// awaitTurn is for the attempts of retryInTurn. It reports whether others came first, so that the catalog must be read again.
func (s *Session) awaitTurn(ctx context.Context, dataflow string) (waited bool) {
	if s.config.Turns == nil || s.releaseTurn != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, turnPatience)
	defer cancel()
	s.releaseTurn, waited = s.config.Turns.take(ctx, dataflow)
	return waited
}
