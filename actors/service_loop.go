package actors

import (
	"context"
	"errors"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// This file puts a long-running function under the root actor's supervision. The function runs on a helper goroutine. If it fails, the
// root replaces the actor by a new instance, or incarnation, which calls the function again after a pause.

// A loop that fails pauses before its next run. The pause doubles between these bounds, so that a lasting fault neither keeps a core busy
// nor floods the log. A run that has lasted for maxLoopPause resets it.
const minLoopPause, maxLoopPause = 50 * time.Millisecond, 10 * time.Second

// RunLoop runs a service that does its own waiting, such as a listener. run must return when its context ends, and only then: an earlier
// return fails the actor, as a panic does. Each incarnation calls run once, and the calls never overlap.
//
// RunLoop returns when ctx has ended and run has returned. The service then leaves the tree, and its name can be used again.
func (n *Node) RunLoop(ctx context.Context, name string, run func(context.Context)) {
	s := &supervised{Service: Service{Name: name}, done: ctx.Done()}
	shared := &loopRuns{supervised: s, ctx: ctx, run: run}
	s.incarnate = func() actor.Actor { return &loop{loopRuns: shared, env: n.env, life: newLifetime()} }
	n.env.System.Root.Send(n.root, s)
	<-ctx.Done()
	s.stepping.Lock()
	defer s.stepping.Unlock()
	n.env.System.Root.Send(n.root, removeService{s})
}

// loopRuns is what all incarnations of a loop share.
type loopRuns struct {
	*supervised
	ctx   context.Context
	run   func(context.Context)
	pause time.Duration // before the next run; stepping guards it
}

// loop is one incarnation of the service of RunLoop. It gets no messages while the loop works, so it adds no wake-ups.
type loop struct {
	*loopRuns
	env  *Env
	life *lifetime
	stop context.CancelFunc
}

// Receive implements actor.Actor.
func (l *loop) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		ctx, stop := context.WithCancel(l.ctx)
		l.stop = stop
		l.env.async(c.Self(), l.life, func() { l.runOnce(ctx) }, func() {})
	case *actor.Stopping, *actor.Restarting:
		l.life.end()
		if l.stop != nil {
			l.stop()
		}
	case async:
		m.done()
	case Inject:
		l.env.inject(c.Self().Id, m, l.done)
	}
}

// runOnce waits for the previous incarnation's run to return, pauses if that run has failed, and then calls run.
func (l *loop) runOnce(ctx context.Context) {
	l.stepping.Lock()
	defer l.stepping.Unlock()
	if l.pause > 0 {
		paused, resume := context.WithCancel(ctx)
		l.life.after(l.env.Clock, l.pause, resume)
		<-paused.Done()
	}
	if ctx.Err() != nil || l.ctx.Err() != nil { // a child's context ends a moment after its parent's
		return
	}
	began := l.env.Clock.Nanos()
	defer func() {
		if ctx.Err() != nil || time.Duration(l.env.Clock.Nanos()-began) >= maxLoopPause {
			l.pause = 0
		} else {
			l.pause = min(max(2*l.pause, minLoopPause), maxLoopPause)
		}
	}()
	l.logRestart(l.env)
	l.run(ctx)
	if ctx.Err() == nil && l.ctx.Err() == nil {
		panic(&Failure{Cause: errors.New("the service has returned although it was not stopped")})
	}
}
