package actors

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/cockroachdb/datadriven"

	"github.com/weirstream/weir/flow"
)

// outboxScript runs the directives of one file in testdata/outbox against one outbox, and plays the consumers of its
// channels. It prints what is sent, and every wake.
//
//	new channels=N [far=N]               channel far leads to another process
//	open                                 the channel to another process: the region starts, and the consumer gives its credit
//	ship channel=N elements=(b,w,x,e,z)  batches, watermarks, barriers, ends of input, what cannot be encoded
//	drain                                as the mailbox does between two messages
//	recycle channel=N [n=N]              the consumer is done with the oldest frames; far: credit comes back
//	grant channel=N n=N                  credit for several at once
//	empty channel=N                      the producer wants a batch to fill
type outboxScript struct {
	box   *Outbox
	edge  *edge
	far   int
	there []([]*flow.Frame) // what the consumers have not recycled yet
	made  map[flow.Batch]int
	out   strings.Builder
}

func TestScriptsOutbox(t *testing.T) {
	datadriven.Walk(t, "testdata/outbox", func(t *testing.T, path string) {
		s := &outboxScript{}
		datadriven.RunTest(t, path, s.run)
	})
}

func (s *outboxScript) say(format string, args ...any) { fmt.Fprintf(&s.out, format+"\n", args...) }

func (s *outboxScript) run(t *testing.T, d *datadriven.TestData) string {
	s.out.Reset()
	channel, n := 0, 1
	for name, into := range map[string]*int{"channel": &channel, "n": &n} {
		if d.HasArg(name) {
			d.ScanArgs(t, name, into)
		}
	}
	switch d.Cmd {
	case "new":
		s.make(t, d)
	case "ship":
		for _, a := range d.CmdArgs {
			if a.Key == "elements" {
				s.ship(t, channel, a.Vals)
			}
		}
	case "open":
		s.box.channels[s.far].link = remoteLink{s, s.far}
		s.box.channels[s.far].grant(laneCapacity)
	case "drain":
		s.say("gate open: %t", s.box.Drain())
	case "recycle":
		for range n {
			s.recycle(channel)
		}
	case "grant":
		s.box.channels[channel].grant(n)
	case "empty":
		switch b := s.edge.Empty(channel); {
		case b == nil:
			s.say("none")
		case b.Len() > 0:
			s.say("batch %d, with %d records in it", s.made[b], b.Len())
		default:
			s.say("batch %d, empty", s.made[b])
		}
	default:
		t.Fatalf("no directive %s", d.Cmd)
	}
	return s.out.String() + s.state()
}

// ship ships elements as an operator does: what goes wrong fails the subtask.
func (s *outboxScript) ship(t *testing.T, channel int, kinds []string) {
	defer func() {
		if r := recover(); r != nil {
			s.say("the subtask fails: %v", r)
		}
	}()
	for _, kind := range kinds {
		s.edge.Ship(channel, s.element(t, kind))
	}
}

func (s *outboxScript) make(t *testing.T, d *datadriven.TestData) {
	var channels int
	d.ScanArgs(t, "channels", &channels)
	*s = outboxScript{far: -1, there: make([][]*flow.Frame, channels), made: map[flow.Batch]int{}}
	if d.HasArg("far") {
		d.ScanArgs(t, "far", &s.far)
	}
	s.box = newOutbox(func() { s.say("wake") }, func(to *actor.PID, f *flow.Frame) {
		i := f.Lane
		s.say("%s lane %d ← frame %d: %s", to.Id, f.Lane, f.Seq, s.name(f.Element))
		s.there[i] = append(s.there[i], f)
	})
	s.edge = &edge{}
	for i := range channels {
		c := s.box.connect(actor.NewPID(here, fmt.Sprintf("subtask-%d", i)), i)
		if i == s.far {
			c.makeRemote()
		}
		s.edge.channels = append(s.edge.channels, c)
	}
}

// remoteLink is the sending end of a channel to another process.
type remoteLink struct {
	script  *outboxScript
	channel int
}

// unsendable is an element that no format has room for.
var unsendable = flow.Watermark{Time: 13}

func (l remoteLink) Overdraw(seq uint64, e flow.Element) error { return l.Send(seq, e) }

func (l remoteLink) Send(seq uint64, e flow.Element) error {
	if e == flow.Element(unsendable) {
		return errors.New("no room")
	}
	l.script.say("link %d ← %d: %s", l.channel, seq, l.script.name(e))
	l.script.there[l.channel] = append(l.script.there[l.channel], nil)
	return nil
}
func (l remoteLink) Close() error { return nil }

func (s *outboxScript) element(t *testing.T, kind string) flow.Element {
	switch kind {
	case "b":
		b := flow.NewRecords[int](1)
		v := 1
		b.Append(&v, 0)
		s.made[b] = len(s.made) + 1
		return b
	case "w":
		return flow.Watermark{Time: 7}
	case "z":
		return unsendable
	case "x":
		return flow.Barrier{Checkpoint: 3}
	case "e":
		return flow.EndOfInput{}
	}
	t.Fatalf("no element %s", kind)
	return nil
}

func (s *outboxScript) name(e flow.Element) string {
	if b, ok := e.(flow.Batch); ok {
		return fmt.Sprintf("batch %d", s.made[b])
	}
	return fmt.Sprint(e)
}

func (s *outboxScript) recycle(channel int) {
	if len(s.there[channel]) == 0 {
		s.say("the consumer has nothing")
		return
	}
	f := s.there[channel][0]
	s.there[channel] = s.there[channel][1:]
	if f == nil {
		s.box.channels[channel].grant(1)
		return
	}
	f.Origin.Recycle(f)
}

func (s *outboxScript) state() string {
	var b strings.Builder
	for i, c := range s.box.channels {
		fmt.Fprintf(&b, "channel %d: credit %d, %d waiting, %d batches free, %d spare frames\n", i, c.credit.Load(), len(c.queue), len(c.free), len(c.spare))
	}
	if s.box.Full() {
		fmt.Fprintf(&b, "%d blocked\n", s.box.blocked.Load())
	}
	return b.String()
}

// Only a consumer that pays for each batch, and holds its producer back, asks for larger batches. Ordinary backpressure must not.
func TestWantedRows(t *testing.T) {
	for _, c := range []struct{ rows, frames, inFlight, want int }{
		{256, 2, 2, 256}, {256, 2, 1, 0}, {2, 2, 2, 0}, {5, 7, 7, 0}, {0, 8, 8, 0},
	} {
		e := edge{channels: []*channel{{}, {}}}
		for _, ch := range e.channels {
			ch.rows.Store(int32(c.rows))
			ch.withheld.Store(int32(laneCapacity - c.frames))
			ch.credit.Store(int32(c.frames - c.inFlight))
		}
		if all, most := e.WantedRows(); all != 2*c.want || most != c.want {
			t.Errorf("%+v: %d and %d rows", c, all, most)
		}
	}
}
