package actors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
)

// The tests in this file hold Proto.Actor to what Weir takes for granted (docs: actors/doc.go). They are the first to look at
// when its version changes. Each says who relies on what.

// probe is an actor that writes a diary, and does what a test wants of it.
type probe struct {
	*diary
	name   string
	on     func(c actor.Context) // after the entry; may be nil
	decide func(sup actor.Supervisor, child *actor.PID, reason, msg any)
}

// diary is what the probes of a test write, in one order.
type diary struct {
	stage *stage
	lines []string
	made  map[string]int // incarnations
}

func newDiary(t *testing.T) *diary {
	return &diary{stage: newStage(t), made: map[string]int{}}
}

func (d *diary) write(format string, args ...any) {
	d.lines = append(d.lines, fmt.Sprintf(format, args...))
}

// took returns the lines since the last call.
func (d *diary) took() []string {
	l := d.lines
	d.lines = nil
	return l
}

// expect runs the stage and compares the diary.
func (d *diary) expect(want ...string) {
	d.stage.t.Helper()
	d.stage.run()
	if got := d.took(); !slices.Equal(got, want) {
		d.stage.t.Errorf("got\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// props are those of all of Weir's actors, on the dispatcher of the stage or another one.
func (d *diary) props(p probe, on actor.Dispatcher) *actor.Props {
	p.diary = d
	props := d.stage.env.props(func() actor.Actor {
		d.made[p.name]++
		own := p
		if n := d.made[p.name]; n > 1 {
			own.name += fmt.Sprintf("'%d", n)
		}
		return &own
	})
	if on != nil {
		props.Configure(actor.WithDispatcher(on))
	}
	return props
}

// root starts an actor without a parent.
func (d *diary) root(p probe) *actor.PID {
	d.stage.t.Helper()
	pid, err := d.stage.env.System.Root.SpawnNamed(d.props(p, nil), p.name)
	if err != nil {
		d.stage.t.Fatal(err)
	}
	return pid
}

// child starts a child of the actor that has c.
func (d *diary) child(c actor.Context, p probe, on actor.Dispatcher) *actor.PID {
	pid, err := c.SpawnNamed(d.props(p, on), p.name)
	if err != nil {
		d.stage.t.Error(err)
	}
	return pid
}

func (d *diary) send(pid *actor.PID, msg any) { d.stage.env.System.Root.Send(pid, msg) }

// Receive implements actor.Actor.
func (p *probe) Receive(c actor.Context) {
	if !p.stage.running {
		p.stage.t.Errorf("%s runs outside the dispatcher", p.name)
	}
	switch m := c.Message().(type) {
	case *actor.Started, *actor.Stopping, *actor.Stopped, *actor.Restarting:
		p.write("%s %s", p.name, strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", m), "*actor.")))
	case *actor.Terminated:
		p.write("%s hears that %s has ended", p.name, last(m.Who))
	default:
		p.write("%s gets %v", p.name, m)
	}
	if p.on != nil {
		p.on(c)
	}
}

// HandleFailure implements actor.SupervisorStrategy.
func (p *probe) HandleFailure(_ *actor.ActorSystem, sup actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics, reason, msg any) {
	p.write("%s: %s has failed: %v", p.name, last(child), reason)
	if p.decide != nil {
		p.decide(sup, child, reason, msg)
	}
}

// last is the last part of an actor's name.
func last(pid *actor.PID) string { return pid.Id[strings.LastIndexByte(pid.Id, '/')+1:] }

// on runs f when the message is that.
func on(want any, f func(c actor.Context)) func(c actor.Context) {
	return func(c actor.Context) {
		if _, started := want.(*actor.Started); started {
			if _, is := c.Message().(*actor.Started); is {
				f(c)
			}
			return
		}
		if c.Message() == want {
			f(c)
		}
	}
}

// fails panics over the message "fail".
func fails(c actor.Context) {
	if c.Message() == note("fail") {
		panic(&Failure{Cause: errors.New("it broke")})
	}
}

func restart(sup actor.Supervisor, child *actor.PID, _, _ any) { sup.RestartChildren(child) }

// A slot's restart relies on it (I4): the supervisor's restart stops all children, waits for the last of them, and only then
// makes the next incarnation, under the same PID.
func TestRestartAwaitsAllChildren(t *testing.T) {
	d := newDiary(t)
	late := newStage(t) // a child that is slow to stop
	var slot *actor.PID
	spawn := func(c actor.Context) {
		d.child(c, probe{name: "a"}, nil)
		d.child(c, probe{name: "b"}, late)
		d.child(c, probe{name: "c"}, nil)
	}
	top := d.root(probe{name: "top", decide: restart, on: on(&actor.Started{}, func(c actor.Context) {
		slot = d.child(c, probe{name: "slot", on: func(c actor.Context) {
			fails(c)
			on(&actor.Started{}, spawn)(c)
		}}, nil)
	})})
	d.stage.run()
	d.stage.running = true
	late.run()
	d.took()

	d.send(slot, note("fail"))
	d.expect("slot gets fail", "top: slot has failed: it broke", "slot restarting", "c stopping", "c stopped", "a stopping", "a stopped",
		"slot hears that c has ended", "slot hears that a has ended")
	if d.made["slot"] != 1 {
		t.Fatal("the slot was restarted before all of its children had ended")
	}
	if _, alive := d.stage.env.System.ProcessRegistry.GetLocal("top/slot/b"); !alive {
		t.Fatal("b ended before it had its turn")
	}
	late.run()
	d.stage.running = false
	if got := d.took(); !slices.Equal(got, []string{"b stopping", "b stopped"}) {
		t.Errorf("the slow child: %v", got)
	}
	spawn = func(c actor.Context) { d.child(c, probe{name: "a"}, nil) } // the names are free again
	d.expect("slot hears that b has ended", "slot'2 started", "a'2 started")
	d.send(actor.NewPID(here, "top/slot"), note("x"))
	d.expect("slot'2 gets x")
	d.stage.stopAll(top)
}

// slot.HandleFailure relies on it: failures of several children are told one after the other, so that the first can be
// escalated and the rest ignored, and an escalated failure reaches the grandparent once, as one of the child between.
func TestEscalationReachesGrandparentOnce(t *testing.T) {
	d := newDiary(t)
	escalated := false
	var children []*actor.PID
	top := d.root(probe{name: "top", decide: restart, on: on(&actor.Started{}, func(c actor.Context) {
		d.child(c, probe{name: "slot", on: on(&actor.Started{}, func(c actor.Context) {
			for i := range 3 {
				children = append(children, d.child(c, probe{name: fmt.Sprintf("t%d", i), on: fails}, nil))
			}
		}), decide: func(sup actor.Supervisor, _ *actor.PID, reason, msg any) {
			if !escalated {
				escalated = true
				sup.EscalateFailure(reason, msg)
			}
		}}, nil)
	})})
	d.stage.run()
	d.took()
	for _, c := range slices.Clone(children) {
		d.send(c, note("fail"))
	}
	d.stage.run()
	got := strings.Join(d.took(), "\n")
	if n := strings.Count(got, "top: slot has failed: it broke"); n != 1 {
		t.Errorf("the grandparent heard of %d failures, want 1:\n%s", n, got)
	}
	if n := strings.Count(got, "slot: t"); n != 3 {
		t.Errorf("the parent heard of %d failures, want 3:\n%s", n, got)
	}
	if d.made["slot"] != 2 {
		t.Errorf("%d incarnations of the slot, want 2:\n%s", d.made["slot"], got)
	}
	d.stage.stopAll(top)
}

// Slots and TaskManagers rely on it: what was sent to an actor that fails is not lost. It waits while the actor is suspended
// and is handled by the next incarnation, after Started. Messages of an old attempt arrive that way too, which is why every
// one of them carries its attempt (I5).
func TestMailboxSurvivesRestart(t *testing.T) {
	d := newDiary(t)
	decided := false
	var child *actor.PID
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) {
		child = d.child(c, probe{name: "a", on: fails}, nil)
	}), decide: func(actor.Supervisor, *actor.PID, any, any) { decided = true }})
	d.stage.run()
	d.took()
	d.send(child, note("one"))
	d.send(child, note("fail"))
	d.send(child, note("two"))
	d.send(child, note("three"))
	d.expect("a gets one", "a gets fail", "top: a has failed: it broke")
	if !decided {
		t.Fatal("the supervisor was not asked")
	}
	d.send(child, note("four"))
	d.expect() // suspended until the supervisor has decided
	process, _ := d.stage.env.System.ProcessRegistry.GetLocal(child.Id)
	process.SendSystemMessage(child, &actor.Restart{})
	d.expect("a restarting", "a'2 started", "a'2 gets two", "a'2 gets three", "a'2 gets four")
	d.stage.stopAll(top)
}

// The simulator and all tests here rely on it (DESIGN §10): an actor runs in a pass that was given to its dispatcher, and
// nowhere else; that includes its start, its stop and what its supervisor does.
func TestDispatcherRunsEverything(t *testing.T) {
	d := newDiary(t)
	top := d.root(probe{name: "top", decide: restart, on: on(&actor.Started{}, func(c actor.Context) {
		c.Watch(d.child(c, probe{name: "a", on: fails}, nil))
	})})
	if len(d.took()) > 0 {
		t.Error("spawning ran an actor")
	}
	d.stage.run()
	d.took()
	d.send(actor.NewPID(here, "top/a"), note("fail"))
	d.stage.env.System.Root.Stop(top)
	if got := d.took(); len(got) > 0 {
		t.Errorf("sending and stopping ran actors: %v", got)
	}
	d.stage.run() // every probe checks that it runs in here
	if got := d.took(); !slices.Contains(got, "top stopped") || !slices.Contains(got, "a stopped") {
		t.Errorf("not all have stopped: %v", got)
	}
	if len(d.stage.works) > 0 {
		t.Error("there is work for other goroutines")
	}
}

// process is a foreign one that counts.
type process struct{ user, system int }

func (p *process) SendUserMessage(*actor.PID, any)   { p.user++ }
func (p *process) SendSystemMessage(*actor.PID, any) { p.system++ }
func (p *process) Stop(*actor.PID)                   {}

// Env.Join relies on it: PIDs of other addresses go to the resolver, own ones never.
func TestResolverGetsForeignAddresses(t *testing.T) {
	system := actor.NewActorSystem(quietly)
	system.ProcessRegistry.Address = here
	var asked []string
	p := &process{}
	system.ProcessRegistry.RegisterAddressResolver(func(pid *actor.PID) (actor.Process, bool) {
		asked = append(asked, pid.Address+"/"+pid.Id)
		return p, true
	})
	system.Root.Send(actor.NewPID("there", "a"), note("x"))
	system.Root.Send(actor.NewPID(here, "deadletter"), note("x"))
	if want := []string{"there/a"}; !slices.Equal(asked, want) || p.user != 1 {
		t.Errorf("the resolver was asked for %v, and its process got %d messages; want %v and 1", asked, p.user, want)
	}
}

// Ref.pid relies on it, the other way round: a PID remembers the process that it led to once, whatever has become of it, and
// whichever system uses it. So PIDs are made afresh from Refs, and none is shared between systems.
func TestPIDsRememberProcesses(t *testing.T) {
	resolved := 0
	var processes []*process
	system := func() *actor.ActorSystem {
		s := actor.NewActorSystem(quietly)
		s.ProcessRegistry.Address = here
		s.ProcessRegistry.RegisterAddressResolver(func(*actor.PID) (actor.Process, bool) {
			resolved++
			processes = append(processes, &process{})
			return processes[len(processes)-1], true
		})
		return s
	}
	a, b := system(), system()
	pid := actor.NewPID("there", "x")
	a.Root.Send(pid, note("x"))
	a.Root.Send(pid, note("x"))
	b.Root.Send(pid, note("x"))
	if resolved != 1 || processes[0].user != 3 {
		t.Errorf("one PID was resolved %d times; if that is so now, Ref.pid may keep it", resolved)
	}
	ref := Ref{"there", "x"}
	a.Root.Send(ref.pid(), note("x"))
	b.Root.Send(ref.pid(), note("x"))
	if resolved != 3 {
		t.Errorf("fresh PIDs were resolved %d times, want 3", resolved)
	}
}

// TaskManagers rely on it when they spawn a slot again under its old name: the PID of the one before leads to the new actor.
func TestLocalPIDFindsSuccessor(t *testing.T) {
	d := newDiary(t)
	pid := d.root(probe{name: "a"})
	d.send(pid, note("x"))
	d.stage.run()
	d.stage.stopAll(pid)
	d.took()
	d.send(pid, note("nobody"))
	d.expect()
	next := d.root(probe{name: "a"})
	d.send(pid, note("y"))
	d.expect("a'2 started", "a'2 gets y")
	d.stage.stopAll(next)
}

// releaseSlot and restarts rely on both: an actor that is told to stop takes messages as long as its children live, so that
// its Receive must expect them; what is queued behind a Stop without children is dropped, so that whoever waits for an
// answer asks again (I6).
func TestStopDropsQueue(t *testing.T) {
	d := newDiary(t)
	late := newStage(t)
	a := d.root(probe{name: "a"})
	b := d.root(probe{name: "b", on: on(&actor.Started{}, func(c actor.Context) { d.child(c, probe{name: "c"}, late) })})
	d.stage.run()
	d.stage.running = true
	late.run()
	d.stage.running = false
	d.took()

	d.send(a, note("x"))
	d.stage.env.System.Root.Stop(a)
	d.send(a, note("y"))
	d.expect("a stopping", "a stopped")
	if len(d.stage.dead) > 0 {
		t.Errorf("dropped messages are dead letters now: %v", d.stage.dead)
	}
	d.send(b, note("x"))
	d.stage.env.System.Root.Stop(b)
	d.send(b, note("y"))
	d.expect("b stopping", "b gets x", "b gets y")
	d.stage.running = true
	late.run()
	d.stage.running = false
	d.expect("c stopping", "c stopped", "b hears that c has ended", "b stopped")
}

// The JobManager relies on it for its TaskManagers, and the node for its children: a watcher and the parent hear of an end,
// once the actor's name is free; a watcher of somebody who is not there hears at once.
func TestTerminatedReachesWatchers(t *testing.T) {
	d := newDiary(t)
	a := d.root(probe{name: "a", on: func(c actor.Context) {
		if _, ended := c.Message().(*actor.Stopped); ended {
			if _, found := d.stage.env.System.ProcessRegistry.GetLocal("a"); found {
				t.Error("a is registered still when it has stopped")
			}
		}
	}})
	w := d.root(probe{name: "w", on: func(c actor.Context) {
		switch c.Message() {
		case note("watch"):
			c.Watch(actor.NewPID(here, "a"))
		case note("missing"):
			c.Watch(actor.NewPID(here, "nobody"))
		}
	}})
	d.stage.run()
	d.took()
	d.send(w, note("watch"))
	d.stage.run()
	d.took()
	d.stage.env.System.Root.Stop(a)
	d.expect("a stopping", "a stopped", "w hears that a has ended")
	d.send(w, note("missing"))
	d.expect("w gets missing", "w hears that nobody has ended")
	d.send(w, note("watch")) // a has gone
	d.expect("w gets watch", "w hears that a has ended")
	d.stage.stopAll(w)
}

// Env.Join relies on it: foreign actors are not watched, and a watch of one says nothing, ever. Heartbeats say who lives.
func TestForeignWatchIsSilent(t *testing.T) {
	d := newDiary(t)
	w := d.root(probe{name: "w", on: on(note("watch"), func(c actor.Context) { c.Watch(actor.NewPID("there", "a")) })})
	d.send(w, note("watch"))
	d.expect("w started", "w gets watch")
	if len(d.stage.sent) > 0 {
		t.Errorf("a watch went out: %v", d.stage.sent)
	}
	d.stage.stopAll(w)
}

// spawnSlot and spawnSubtask rely on it: a name that is taken is an error, and what has it stays as it is. A name is free as
// soon as its actor has stopped, which is before its parent hears of it.
func TestNamesAreUnique(t *testing.T) {
	d := newDiary(t)
	stopping := false // a child that is spawned then keeps its parent from ending: node.terminated looks too
	p := d.root(probe{name: "p", on: func(c actor.Context) {
		switch m := c.Message().(type) {
		case note:
			if m == "again" {
				if _, err := c.SpawnNamed(d.props(probe{name: "second"}, nil), "a"); !errors.Is(err, actor.ErrNameExists) {
					t.Errorf("a second child called a: %v", err)
				}
			}
		case *actor.Started:
			d.child(c, probe{name: "a"}, nil)
		case *actor.Stopping:
			stopping = true
		case *actor.Terminated:
			if stopping {
				return
			}
			if _, err := c.SpawnNamed(d.props(probe{name: "third"}, nil), "a"); err != nil {
				t.Errorf("a child called a after the first has ended: %v", err)
			}
		}
	}})
	d.send(p, note("again"))
	d.expect("p started", "a started", "p gets again")
	d.send(actor.NewPID(here, "p/a"), note("x"))
	d.expect("a gets x")
	d.stage.env.System.Root.Stop(actor.NewPID(here, "p/a"))
	d.expect("a stopping", "a stopped", "p hears that a has ended", "third started")
	d.stage.stopAll(p)
}

// subtask.close recovers because of it: a panic in Stopping is a failure like any other. A supervisor that restarts brings
// the actor back to life, one that ignores leaves a zombie that is never gone.
func TestPanicInStopping(t *testing.T) {
	d := newDiary(t)
	var a *actor.PID
	revive := true
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) {
		a = d.child(c, probe{name: "a", on: func(c actor.Context) {
			if _, stopping := c.Message().(*actor.Stopping); stopping && d.made["a"] < 3 {
				panic(&Failure{Cause: errors.New("stuck")})
			}
		}}, nil)
	}), decide: func(sup actor.Supervisor, child *actor.PID, _, _ any) {
		if revive {
			sup.RestartChildren(child)
		}
	}})
	d.stage.run()
	d.took()
	d.stage.env.System.Root.Stop(a)
	d.expect("a stopping", "top: a has failed: stuck", "a restarting", "a'2 started")
	revive = false
	d.stage.env.System.Root.Stop(a)
	d.expect("a'2 stopping", "top: a has failed: stuck")
	d.stage.env.System.Root.Stop(a) // a second Stop is not heard
	d.expect()
	if _, alive := d.stage.env.System.ProcessRegistry.GetLocal(a.Id); !alive {
		t.Error("a panic in Stopping does not leave a zombie any more: subtask.close need not recover")
	}
	process, _ := d.stage.env.System.ProcessRegistry.GetLocal(a.Id)
	process.SendSystemMessage(a, &actor.Restart{}) // the one way out
	d.expect("a'2 restarting", "a'3 started")
	d.stage.stopAll(top)
}

// TaskManager.HandleFailure and JobManager.HandleFailure rely on it: a supervisor may answer a failure by stopping the
// child, which is suspended; it stops, its queue is dropped, and the parent hears of the end.
func TestFailedChildCanBeStopped(t *testing.T) {
	d := newDiary(t)
	var a *actor.PID
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) {
		a = d.child(c, probe{name: "a", on: fails}, nil)
	}), decide: func(sup actor.Supervisor, child *actor.PID, _, _ any) { sup.StopChildren(child) }})
	d.stage.run()
	d.took()
	d.send(a, note("fail"))
	d.send(a, note("x"))
	d.expect("a gets fail", "top: a has failed: it broke", "a stopping", "a stopped", "top hears that a has ended")
	d.stage.stopAll(top)
}

// The mailbox sees to this: a restart that is decided while the failed actor is being stopped does not revive it.
func TestStopOutweighsRestart(t *testing.T) {
	d := newDiary(t)
	var a *actor.PID
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) {
		a = d.child(c, probe{name: "a", on: fails}, nil)
	}), decide: func(sup actor.Supervisor, child *actor.PID, _, _ any) {
		sup.StopChildren(child)
		sup.RestartChildren(child)
	}})
	d.stage.run()
	d.took()
	d.send(a, note("fail"))
	d.expect("a gets fail", "top: a has failed: it broke", "a stopping", "a stopped", "top hears that a has ended")
	d.stage.stopAll(top)
}

// Node.TaskManagers and the simulator rely on it: the registry knows every actor by its full name from its spawning to its
// end, a message to nobody is a dead letter with its PID, and GetLocal says so without one.
func TestRegistryKnowsWhoLives(t *testing.T) {
	d := newDiary(t)
	registry := d.stage.env.System.ProcessRegistry
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) { d.child(c, probe{name: "a/b"}, nil) })})
	if _, found := registry.GetLocal("top"); !found {
		t.Error("an actor is not registered before its first message")
	}
	d.stage.run()
	if got, want := d.stage.alive("top"), []string{"top", "top/a/b"}; !slices.Equal(got, want) {
		t.Errorf("registered are %v, want %v", got, want)
	}
	d.stage.stopAll(top)
	if _, found := registry.GetLocal("top/a/b"); found {
		t.Error("an actor is registered after its end")
	}
	d.send(actor.NewPID(here, "top/a/b"), note("x"))
	if len(d.stage.dead) != 1 || d.stage.dead[0].PID.Id != "top/a/b" || d.stage.dead[0].Message != note("x") {
		t.Errorf("dead letters: %v, want x for top/a/b", d.stage.dead)
	}
}

// Node.Shutdown relies on it: StopFuture is done when the actor and all below it have ended.
func TestStopFutureAwaitsAll(t *testing.T) {
	d := newDiary(t)
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) {
		d.child(c, probe{name: "a", on: on(&actor.Started{}, func(c actor.Context) { d.child(c, probe{name: "b"}, nil) })}, nil)
	})})
	d.stage.run()
	f := d.stage.env.System.Root.StopFuture(top)
	if len(d.stage.alive("top")) != 3 {
		t.Error("an actor has ended without its turn")
	}
	d.stage.run()
	if err := f.Wait(); err != nil {
		t.Error(err)
	}
	if left := d.stage.alive("top"); len(left) > 0 {
		t.Errorf("these are left: %v", left)
	}
}

// node.terminated and TaskManager.terminated rely on it: the parent hears of every child that ends, watched or not, exactly
// once.
func TestParentHearsOfChildren(t *testing.T) {
	d := newDiary(t)
	var a *actor.PID
	top := d.root(probe{name: "top", on: on(&actor.Started{}, func(c actor.Context) { a = d.child(c, probe{name: "a"}, nil) })})
	d.stage.run()
	d.took()
	d.stage.env.System.Root.Stop(a)
	d.stage.env.System.Root.Stop(a)
	d.expect("a stopping", "a stopped", "top hears that a has ended")
	d.stage.stopAll(top)
}
