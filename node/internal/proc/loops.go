package proc

import (
	"context"
	"runtime/debug"
)

// Loop is a service that does its own waiting. It is an actor, which restarts alone. See actors.Service for periodic work.
type Loop struct {
	// Name is unique in the process.
	Name string
	// Run must return when ctx ends, and only then. It is called again after each restart, and the calls never overlap.
	Run func(ctx context.Context)
	// Close releases what outlives the restarts. It is called once, when the loop has ended for good, and may be nil.
	Close func()
}

// Supervisor is the root actor of the process.
type Supervisor interface {
	RunLoop(ctx context.Context, name string, run func(context.Context))
}

// SetSupervisor is called once. Loops that were started earlier begin to run then.
func (s *Scope) SetSupervisor(root Supervisor) {
	s.root = root
	close(s.rooted)
}

// StartLoop runs l until the process ends or stop is called. stop waits for its end.
func (s *Scope) StartLoop(l Loop) (stop func()) {
	ctx, cancel := context.WithCancel(s.Ctx)
	ended := make(chan struct{})
	run := func(ctx context.Context) {
		l.Run(ctx)
		if s.Ctx.Err() != nil {
			<-ctx.Done() // it ends a moment after s.Ctx, and an earlier return would count as a failure
		}
	}
	s.running.Go(func() { // only waits for the service
		defer close(ended)
		select {
		case <-s.rooted:
			s.root.RunLoop(ctx, l.Name, run)
		case <-ctx.Done():
		}
		if l.Close != nil {
			l.Close()
		}
	})
	return func() {
		cancel()
		<-ended
	}
}

// GoGuarded is Go for a short task that the process can do without. A panic in it is only logged.
func (s *Scope) GoGuarded(task string, work func()) {
	s.running.Go(func() { // ends with work
		defer func() {
			if r := recover(); r != nil {
				s.Log.Error("a background task has panicked: this is a bug", "task", task, "panic", r, "stack", string(debug.Stack()))
			}
		}()
		work()
	})
}
