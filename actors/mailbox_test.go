package actors

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/cockroachdb/datadriven"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// mailboxScript runs the directives of one file in testdata/mailbox against one mailbox: it is its dispatcher, its actor
// and all who post to it.
//
//	new [lanes=N] [plain] [throughput=N]   a mailbox; plain: of an actor that has no lanes and never polls
//	system A B ...   control A B ...       post messages of that name; stop, restart, suspend and continue are Proto.Actor's
//	frames lane=N [n=N] [seq=N]            post the next n frames of a lane; or one with that number
//	hold lane=N   release                  as the actor does at a barrier
//	gate open|closed                       of the outputs; opening it wakes the mailbox, as credit that comes back does
//	next [pending=N] [poll=N] [idle]      what Hooks.Next has to say from now on
//	when msg=A [hold=N] [post=B] [panic=C] [close]  what the actor does in the turn of message A
//	last post=A                            post A at the end of the next pass: it has found nothing more to do by then
//	wake   pass   run                      one pass; passes until none is scheduled
type mailboxScript struct {
	box        *Mailbox
	throughput int
	passes     []func()
	seqs       []uint64
	open       bool
	pending    int
	polls      int
	idle       bool
	when       map[string]func()
	last       string
	out        strings.Builder
}

func TestScriptsMailbox(t *testing.T) {
	datadriven.Walk(t, "testdata/mailbox", func(t *testing.T, path string) {
		s := &mailboxScript{}
		datadriven.RunTest(t, path, s.run)
	})
}

// note is a message that is only a name.
type note string

func (s *mailboxScript) run(t *testing.T, d *datadriven.TestData) string {
	s.out.Reset()
	number := func(name string, missing int) int {
		n := missing
		if d.HasArg(name) {
			d.ScanArgs(t, name, &n)
		}
		return n
	}
	switch d.Cmd {
	case "new":
		s.make(number("lanes", 0), number("throughput", Throughput), d.HasArg("plain"))
	case "system", "control":
		for _, a := range d.CmdArgs {
			s.post(d.Cmd, a.Key)
		}
	case "frames":
		lane := number("lane", 0)
		for range number("n", 1) {
			s.seqs[lane]++
			seq := number("seq", int(s.seqs[lane]))
			s.seqs[lane] = uint64(seq)
			s.box.PostUserMessage(&flow.Frame{Lane: number("to", lane), Seq: uint64(seq)})
		}
	case "hold":
		s.box.hold(number("lane", 0), true)
	case "release":
		for i := range s.box.lanes {
			s.box.hold(i, false)
		}
	case "gate":
		if s.open = d.HasArg("open"); s.open {
			s.box.Wake()
		}
	case "next":
		s.pending, s.polls, s.idle = number("pending", 0), number("poll", 0), d.HasArg("idle")
	case "when":
		s.onTurn(t, d)
	case "last":
		d.ScanArgs(t, "post", &s.last)
	case "wake":
		s.box.Wake()
	case "pass":
		s.pass()
	case "run":
		for len(s.passes) > 0 {
			s.pass()
		}
	default:
		t.Fatalf("no directive %s", d.Cmd)
	}
	return s.out.String() + s.state()
}

func (s *mailboxScript) make(lanes, throughput int, plain bool) {
	*s = mailboxScript{throughput: throughput, open: true, seqs: make([]uint64, lanes+1), when: map[string]func(){}}
	var hooks Hooks
	if !plain {
		hooks = s
	}
	s.box = newMailbox(lanes, hooks, func() { s.say("interrupt, on the poster's goroutine") }, newMeter(s))
	s.box.RegisterHandlers(s, s)
	s.box.Start()
}

func (s *mailboxScript) say(format string, args ...any) { fmt.Fprintf(&s.out, format+"\n", args...) }

func (s *mailboxScript) post(kind, name string) {
	special := map[string]any{"stop": &actor.Stop{}, "restart": &actor.Restart{}, "suspend": &actor.SuspendMailbox{}, "continue": &actor.ResumeMailbox{}}
	switch m, known := special[name]; {
	case known:
		s.box.PostSystemMessage(m)
	case kind == "system":
		s.box.PostSystemMessage(note(name))
	default:
		s.box.PostUserMessage(note(name))
	}
}

func (s *mailboxScript) onTurn(t *testing.T, d *datadriven.TestData) {
	var msg, post, fault string
	lane := -1
	d.ScanArgs(t, "msg", &msg)
	for name, into := range map[string]any{"post": &post, "panic": &fault, "hold": &lane} {
		if d.HasArg(name) {
			d.ScanArgs(t, name, into)
		}
	}
	shut := d.HasArg("close")
	s.when[msg] = func() {
		delete(s.when, msg)
		if shut {
			s.open = false
		}
		if lane >= 0 {
			s.box.hold(lane, true)
		}
		if post != "" {
			s.post("control", post)
		}
		if fault != "" {
			panic(errors.New(fault))
		}
	}
}

func (s *mailboxScript) pass() {
	if len(s.passes) == 0 {
		s.say("no pass is scheduled")
		return
	}
	p := s.passes[0]
	s.passes = s.passes[1:]
	s.say("pass")
	p()
}

func (s *mailboxScript) turn(kind string, msg any) {
	name := fmt.Sprintf("%s %v", kind, msg)
	key := fmt.Sprint(msg)
	switch m := msg.(type) {
	case *flow.Frame:
		key = fmt.Sprintf("%d:%d", m.Lane, m.Seq)
		name = "frame " + key
	case *protocolViolation:
		name = "protocol violation: " + m.what
	case resume, poll, idle, *actor.Stop, *actor.Restart:
		name = strings.TrimPrefix(fmt.Sprintf("%T", m), "actors.")
		key = name
	}
	s.say("  %s", name)
	if f := s.when[key]; f != nil {
		f()
	}
}

func (s *mailboxScript) state() string {
	free := "idle"
	if n := len(s.passes); n == 1 {
		free = "scheduled"
	} else if n > 1 {
		free = fmt.Sprintf("scheduled %d times", n)
	}
	return fmt.Sprintf("%s, %d queued\n", free, s.box.UserMessageCount())
}

// The methods below are those of its dispatcher, actor, hooks and clock.

func (s *mailboxScript) Schedule(pass func())      { s.passes = append(s.passes, pass) }
func (s *mailboxScript) Throughput() int           { return s.throughput }
func (s *mailboxScript) InvokeSystemMessage(m any) { s.turn("system", m) }
func (s *mailboxScript) InvokeUserMessage(m any)   { s.turn("control", m) }
func (s *mailboxScript) EscalateFailure(r, msg any) {
	broken := errors.Unwrap(r.(*Failure).Cause) // without the line of this file
	s.say("  escalate: panic: %v, while handling %v", broken, msg)
}
func (s *mailboxScript) Open() bool { return s.open }

func (s *mailboxScript) Next(pendingOnly bool) any {
	switch {
	case s.pending > 0:
		s.pending--
		return resume{}
	case pendingOnly:
		return nil
	case s.polls > 0:
		s.polls--
		return poll{}
	case s.idle:
		s.idle = false
		return idle{}
	}
	return nil
}

// Nanos is read by the meter when a pass begins, and when it has found nothing more to do but still counts as scheduled.
func (s *mailboxScript) Nanos() int64 {
	if s.box.meter.started.Load() != 0 && s.last != "" {
		s.post("control", s.last)
		s.last = ""
	}
	return 1
}
func (s *mailboxScript) Now() flow.Time { return 0 }
func (s *mailboxScript) AfterFunc(time.Duration, func()) timeservice.Alarm {
	panic("a mailbox has no alarms")
}

// counter is an actor that counts, and posts on when told to.
type counter struct {
	system, user atomic.Int64
	frames       [2]atomic.Int64
}

func (c *counter) InvokeSystemMessage(any) { c.system.Add(1) }
func (c *counter) InvokeUserMessage(m any) {
	if f, ok := m.(*flow.Frame); ok {
		if n := c.frames[f.Lane].Add(1); uint64(n) != f.Seq {
			panic(fmt.Sprintf("frame %d of lane %d came as the %dth", f.Seq, f.Lane, n))
		}
		f.Origin.Recycle(f)
		return
	}
	c.user.Add(1)
}
func (c *counter) EscalateFailure(r, _ any) { panic(r) }
func (c *counter) Open() bool               { return true }
func (c *counter) Next(bool) any            { return nil }

// window is the credit of a lane, as its producer has it.
type window chan struct{}

func (w window) Recycle(*flow.Frame) { w <- struct{}{} }

// TestMailboxWakesUp posts from many goroutines at once; whoever is lost leaves the bubble deadlocked or the counts short
// (I2: nothing but the mailbox' own order decides).
func TestMailboxWakesUp(t *testing.T) {
	const posters, each = 4, 2000
	synctest.Test(t, func(t *testing.T) {
		c := &counter{}
		box := newMailbox(2, c, nil, nil)
		box.RegisterHandlers(c, Goroutines{})
		box.Start()
		var wg sync.WaitGroup
		for range posters {
			wg.Go(func() {
				for range each {
					box.PostUserMessage(note("x"))
				}
			})
			wg.Go(func() {
				for range each {
					box.PostSystemMessage(note("x"))
				}
			})
		}
		for lane := range 2 {
			credit := make(window, laneCapacity)
			for range laneCapacity {
				credit <- struct{}{}
			}
			wg.Go(func() {
				for seq := range uint64(each) {
					<-credit
					box.PostUserMessage(&flow.Frame{Lane: lane, Seq: seq + 1, Origin: credit})
				}
			})
		}
		wg.Wait()
		synctest.Wait()
		if c.user.Load() != posters*each || c.system.Load() != posters*each || c.frames[0].Load() != each || c.frames[1].Load() != each {
			t.Errorf("%d control and %d system messages, frames %d and %d; want %d of each, and %d frames a lane",
				c.user.Load(), c.system.Load(), c.frames[0].Load(), c.frames[1].Load(), posters*each, each)
		}
		if n := box.UserMessageCount(); n != 0 {
			t.Errorf("%d messages are left", n)
		}
	})
}

// A message that comes while its actor is being spawned waits until the actor has started.
func TestMailboxBeforeItsStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, box := &counter{}, newMailbox(0, nil, nil, nil)
		box.PostUserMessage(note("before the handlers"))
		box.RegisterHandlers(c, Goroutines{})
		box.PostUserMessage(note("before Started"))
		synctest.Wait()
		early := c.user.Load()
		box.Start()
		if synctest.Wait(); early != 0 || c.user.Load() != 2 {
			t.Errorf("%d messages came before the start, and %d of 2 in all", early, c.user.Load())
		}
	})
}

// TestMeter measures a pass that takes a while, and then one that finds frames behind full outputs.
func TestMeter(t *testing.T) {
	clock := timeservice.NewManual(0)
	m := newMeter(clock)
	m.begin()
	clock.Set(10)
	m.blocked(true)
	m.end()
	clock.Set(35)
	m.begin()
	clock.Set(36)
	m.end()
	clock.Set(50)
	m.begin()
	m.end()
	if busy, waited := m.busy.Load(), m.backpressure.Load(); busy != 11e6 || waited != 25e6 {
		t.Errorf("busy %v and backpressured %v, want 11ms and 25ms", time.Duration(busy), time.Duration(waited))
	}
}
