package actors

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"go.uber.org/goleak"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/timeservice"
)

// TestMain sees to it that no test leaves a goroutine behind. Proto.Actor starts one that sleeps for a second when the first
// dead letter comes.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/asynkron/protoactor-go/actor.NewThrottle.func1.1"))
}

// quietly keeps Proto.Actor's log out of the tests'.
var quietly = actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) })

// here is the address of the process on a stage.
const here = "here"

// stage runs the actors of one process on the goroutine of the test: it is their dispatcher, their helper goroutines, their
// clock and the network to all other processes, which the test plays.
type stage struct {
	t       testing.TB
	clock   *timeservice.Manual
	env     *Env
	passes  []func() // of mailboxes, in the order in which they were scheduled
	works   []func() // of helper goroutines
	held    bool     // works wait until they are done one by one
	running bool
	sent    []letter // to other processes
	events  []string
	logged  strings.Builder
	dead    []*actor.DeadLetterEvent
}

// letter is a message that has left the process.
type letter struct {
	to  Ref
	msg any
}

func (l letter) String() string { return fmt.Sprintf("%v ← %T %+v", l.to, l.msg, l.msg) }

// newStage makes a process without actors.
func newStage(t testing.TB) *stage {
	s := &stage{t: t, clock: timeservice.NewManual(1_000_000)}
	s.env = &Env{
		System: actor.NewActorSystem(quietly), Dispatcher: s, Clock: s.clock, Go: func(work func()) { s.works = append(s.works, work) },
		Log: slog.New(slog.NewTextHandler(&s.logged, nil)), Store: checkpoint.NewMemory(nil), Stats: NewStats(), Jobs: NewJobs(),
		Events:  func(e Event) { s.events = append(s.events, e.Text) },
		Members: func() []Ref { return nil },
		Graph:   func(Code) (*jobgraph.JobGraph, error) { return nil, fmt.Errorf("this process has no jobs") },
	}
	s.env.Join(s, here)
	s.env.System.EventStream.Subscribe(func(m any) {
		if d, ok := m.(*actor.DeadLetterEvent); ok {
			s.dead = append(s.dead, d)
		}
	})
	return s
}

// Schedule implements actor.Dispatcher.
func (s *stage) Schedule(pass func()) { s.passes = append(s.passes, pass) }

// Throughput implements actor.Dispatcher: a pass is one message, so that actors take turns.
func (s *stage) Throughput() int { return 1 }

// Send implements Network.
func (s *stage) Send(address, id string, message []byte) {
	msg, err := readMessage(message)
	if err != nil {
		s.t.Errorf("message to %s at %s: %v", id, address, err)
	}
	if m, ok := msg.(requestSplits); ok && m.Request == announceRequest {
		return // it asks for no splits; extensions_test.go covers it
	}
	s.sent = append(s.sent, letter{Ref{address, id}, msg})
}

// maxPasses is far more than any test here needs: beyond it actors run in circles.
const maxPasses = 200_000

// run lets all actors do what they can, and their helpers unless those are held.
func (s *stage) run() {
	s.t.Helper()
	for n := 0; len(s.passes) > 0 || len(s.works) > 0 && !s.held; n++ {
		if n == maxPasses {
			s.t.Fatal("the actors run in circles")
		}
		if len(s.passes) == 0 {
			s.work()
			continue
		}
		s.step()
	}
}

// step runs the pass that was scheduled first.
func (s *stage) step() {
	pass := s.passes[0]
	s.passes = s.passes[1:]
	before := s.running
	s.running = true
	pass()
	s.running = before
}

// work does the oldest work of a helper goroutine.
func (s *stage) work() {
	w := s.works[0]
	s.works = s.works[1:]
	w()
}

// advance moves the clock, in steps that are shorter than all the actors' own periods, until stop says so.
func (s *stage) advance(d time.Duration, stop func() bool) {
	s.t.Helper()
	const step = 50
	for end := s.clock.Now().Add(flow.Time(d.Milliseconds())); s.clock.Now() < end && (stop == nil || !stop()); {
		s.clock.Set(s.clock.Now() + step)
		s.run()
	}
}

// tell sends a message of another process to an actor of this one, over the wire.
func (s *stage) tell(id string, msg any) {
	s.t.Helper()
	b, err := appendMessage(nil, msg)
	if err != nil {
		s.t.Fatal(err)
	}
	if err := s.env.Deliver(id, b); err != nil {
		s.t.Fatal(err)
	}
	s.run()
}

// took returns the letters that were sent since the last call.
func (s *stage) took() []letter {
	l := s.sent
	s.sent = nil
	return l
}

// all picks the messages of one type.
func all[T any](letters []letter) (found []T) {
	for _, l := range letters {
		if m, ok := l.msg.(T); ok {
			found = append(found, m)
		}
	}
	return found
}

// only picks the one message of a type.
func only[T any](t testing.TB, letters []letter) T {
	t.Helper()
	found := all[T](letters)
	if len(found) != 1 {
		var zero T
		t.Fatalf("%d messages of type %T, want one: %v", len(found), zero, letters)
	}
	return found[0]
}

// alive lists the actors whose names begin so, sorted.
func (s *stage) alive(prefix string) []string {
	var ids []string
	for _, shard := range s.env.System.ProcessRegistry.LocalPIDs.LocalPIDs {
		for _, id := range shard.Keys() {
			if strings.HasPrefix(id, prefix) {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// stopAll ends an actor and all below it.
func (s *stage) stopAll(pid *actor.PID) {
	s.t.Helper()
	s.env.System.Root.Stop(pid)
	s.run()
	if left := s.alive(pid.Id); len(left) > 0 {
		s.t.Errorf("these are left: %v", left)
	}
}
