package actors

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/weirstream/weir/internal/longlock"
)

// servicePrefix begins the names of services below the root.
const servicePrefix = "service/"

// Service is periodic background work of a process, such as the autoscaler. It runs as a child of the root actor, which restarts it
// after a panic or a stop, and restarts nothing else. Node.RunLoop is for work that does its own waiting.
type Service struct {
	// Name is unique in the process.
	Name string
	// Every is the pause before each step, including the first step of an incarnation. Node.Wake shortens it.
	Every time.Duration
	// Start is called before the first step of each incarnation, and returns the step. Both run outside the actor and may block. They
	// never overlap, even across a restart. spawn runs work beside the steps. That work outlives a restart, and must end by itself
	// or with the process. A panic in any of the three fails the actor.
	Start func(spawn func(work func())) (step func())
}

// Supervise starts a service. No step begins after ctx has ended.
func (n *Node) Supervise(ctx context.Context, s Service) {
	shared := &supervised{Service: s, done: ctx.Done()}
	shared.incarnate = func() actor.Actor { return &service{supervised: shared, env: n.env, life: newLifetime()} }
	n.env.System.Root.Send(n.root, shared)
}

// Wake runs the next step of a service without waiting for its pause. It does nothing if the node has no such service.
func (n *Node) Wake(service string) { n.env.System.Root.Send(n.root, wakeService{service}) }

// supervised is what all incarnations of a service share.
type supervised struct {
	Service
	done         <-chan struct{}
	incarnate    func() actor.Actor
	incarnations atomic.Int64
	stepping     longlock.Mutex // is held during a step, or a run of a loop

	// Only the root uses these.
	pid     *actor.PID // nil while an earlier service has the name
	removed bool
}

// logRestart is called when an incarnation begins its work.
func (s *supervised) logRestart(env *Env) {
	if n := s.incarnations.Load(); n > 1 {
		env.Log.Info("a service runs again", "service", s.Name, "incarnation", n)
	}
}

// wakeService asks for a step.
type wakeService struct{ name string }

// removeService takes a service that has ended out of the tree.
type removeService struct{ *supervised }

func (n *node) removeService(c actor.Context, s *supervised) {
	s.removed = true
	if s.pid != nil {
		c.Stop(s.pid)
	}
	n.spawnServices(c)
}

// spawnServices forgets the removed services whose actors have stopped, and gives an actor to the first service of each name.
func (n *node) spawnServices(c actor.Context) {
	n.services = slices.DeleteFunc(n.services, func(s *supervised) bool { return s.removed && s.pid == nil })
	taken := map[string]bool{}
	for _, s := range n.services {
		if s.pid == nil && !taken[s.Name] && !n.stopping {
			n.spawnService(c, s)
		}
		taken[s.Name] = true
	}
}

func (n *node) spawnService(c actor.Context, s *supervised) {
	props := n.env.props(func() actor.Actor {
		s.incarnations.Add(1)
		return s.incarnate()
	})
	pid, err := c.SpawnNamed(props, servicePrefix+s.Name)
	if err != nil {
		panic(&Failure{Cause: fmt.Errorf("spawn of service %s: %w", s.Name, err)})
	}
	s.pid = pid
}

// service is one incarnation of a Service. The actor schedules the steps, so they pause while it hangs.
type service struct {
	*supervised
	env  *Env
	self *actor.PID
	life *lifetime

	step  func() // the first step sets it, under stepping
	busy  bool   // a step is running
	again bool   // a wake has arrived during that step
	steps int    // how many have begun; a timer that was set before the last one is stale
}

// Receive implements actor.Actor.
func (s *service) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		s.self = c.Self()
		s.pause()
	case *actor.Stopping, *actor.Restarting:
		s.life.end()
	case wakeService:
		s.begin()
	case async:
		m.done()
	case Inject:
		s.env.inject(s.self.Id, m, s.done)
	}
}

func (s *service) pause() {
	steps := s.steps
	s.env.later(s.self, s.life, s.Every, func() {
		if s.steps == steps {
			s.begin()
		}
	})
}

// begin starts a step, or notes that another one must follow the running one.
func (s *service) begin() {
	if s.again = s.busy; s.busy {
		return
	}
	s.busy = true
	s.steps++
	s.env.async(s.self, s.life, s.runStep, func() {
		if s.busy = false; s.again {
			s.begin()
		} else {
			s.pause()
		}
	})
}

func (s *service) runStep() {
	s.stepping.Lock()
	defer s.stepping.Unlock()
	select {
	case <-s.done:
	case <-s.life.over:
	default:
		if s.step == nil {
			s.logRestart(s.env)
			s.step = s.Start(s.spawn)
		}
		s.step()
	}
}

// spawn runs work on its own goroutine. A panic in it fails the incarnation that lives by then.
func (s *service) spawn(work func()) {
	s.env.Go(func() {
		if err := guarded(func() error { work(); return nil }); err != nil {
			s.env.System.Root.Send(s.self, async{func() { panic(err) }})
		}
	})
}
