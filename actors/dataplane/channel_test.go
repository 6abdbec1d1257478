package dataplane

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// All kinds of elements arrive in order, and as many as credit allows.
func TestElementsArriveInOrder(t *testing.T) {
	p := newPlane(t, nil)
	const window = 8
	_, c := p.register(t, reduceOne, lanesOf(t, 2, window))
	ch, pr := p.open(t, reduceOne, 1)
	sent := []flow.Element{
		events(1000, 7), flow.Watermark{Time: 99}, flow.Barrier{Checkpoint: 5, Kind: flow.Stop}, events(0, 0),
		flow.Watermark{Time: flow.MinTime, Idle: true}, events(3, 1), flow.EndOfInput{}, flow.Barrier{Checkpoint: 6, Kind: flow.Final},
	}
	if n := await(t, "credit", pr.grants); n != window || ch.Credit() != window {
		t.Fatalf("credit %d and %d, want %d", n, ch.Credit(), window)
	}
	for i, e := range sent {
		send(t, ch, uint64(i)+1, e)
	}
	for i, want := range sent {
		f := await(t, "frame", c.frames)
		if f.Seq != uint64(i)+1 || f.Lane != 1 {
			t.Errorf("frame %d of lane %d, want %d of 1", f.Seq, f.Lane, i+1)
		}
		sameElement(t, f.Element, want)
		f.Origin.Recycle(f)
	}
	repaid := 0
	for repaid < window {
		repaid += await(t, "credit", pr.grants)
	}
	if repaid != window {
		t.Errorf("%d came back for %d frames", repaid, window)
	}
	if err := ch.Send(9, flow.EndOfInput{}); err != nil {
		t.Error(err)
	}
	await(t, "frame", c.frames)
	nothing(t, "failure", pr.failed)
	nothing(t, "failure", c.failed)
}

func sameElement(t *testing.T, got, want flow.Element) {
	t.Helper()
	w, ok := want.(*flow.Records[event])
	if !ok {
		if got != want {
			t.Errorf("%v arrived for %v", got, want)
		}
		return
	}
	g := got.(*flow.Records[event])
	if g.Len() != w.Len() {
		t.Errorf("%d records, want %d", g.Len(), w.Len())
		return
	}
	for i := range w.Values {
		if g.Values[i] != w.Values[i] || g.Times[i] != w.Times[i] {
			t.Errorf("record %d is %+v, want %+v", i, g.Values[i], w.Values[i])
		}
	}
}

// Batches and their frames are used again (I6), and nothing is without credit.
func TestBatchesAreRecycled(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 2))
	ch, pr := p.open(t, reduceOne, 0)
	seen := map[*flow.Frame]bool{}
	credit := 0
	for i := range 100 {
		for credit == 0 {
			credit += await(t, "credit", pr.grants)
		}
		send(t, ch, uint64(i)+1, events(10, int64(i)))
		credit--
		f := await(t, "frame", c.frames)
		sameElement(t, f.Element, events(10, int64(i)))
		seen[f] = true
		f.Origin.Recycle(f)
	}
	if len(seen) > 2 {
		t.Errorf("%d frames were made for a credit of 2", len(seen))
	}
	for credit < 2 {
		credit += await(t, "credit", pr.grants)
	}
	send(t, ch, 101, flow.EndOfInput{})
	send(t, ch, 102, flow.EndOfInput{})
	if err := ch.Send(103, flow.EndOfInput{}); err == nil || !strings.Contains(err.Error(), "without credit") {
		t.Errorf("error %v", err)
	}
}

// Channels take both connections to a peer, whichever lanes a placement brings together.
func TestChannelsAreSpread(t *testing.T) {
	p := newPlane(t, nil)
	p.register(t, reduceOne, lanesOf(t, 8, 8))
	for lane := 0; lane < 8; lane += 2 {
		_, pr := p.open(t, reduceOne, lane)
		await(t, "credit", pr.grants)
	}
	for _, c := range p.pool.Connections() {
		if c.Channels != 4/DefaultLimits.PerPeer {
			t.Errorf("%d of 4 channels have one connection", c.Channels)
		}
	}
}

// Many channels share a connection, and each keeps its order.
func TestChannelsAreMultiplexed(t *testing.T) {
	p := newPlane(t, nil)
	const channels, frames = 20, 50
	_, c := p.register(t, reduceOne, lanesOf(t, channels, 8))
	for lane := range channels {
		ch, pr := p.open(t, reduceOne, lane)
		go func() { // ends when all is sent
			credit := 0
			for i := range frames {
				for credit == 0 {
					credit += <-pr.grants
				}
				if err := ch.Send(uint64(i)+1, events(5, int64(lane*1000+i))); err != nil {
					t.Error(err)
				}
				credit--
			}
		}()
	}
	next := make([]uint64, channels)
	for range channels * frames {
		f := await(t, "frame", c.frames)
		if next[f.Lane]++; f.Seq != next[f.Lane] {
			t.Fatalf("lane %d: frame %d, want %d", f.Lane, f.Seq, next[f.Lane])
		}
		sameElement(t, f.Element, events(5, int64(f.Lane*1000)+int64(f.Seq)-1))
		f.Origin.Recycle(f)
	}
	out, in := p.pool.Connections(), p.server.Connections()
	if len(out) != DefaultLimits.PerPeer || len(in) != DefaultLimits.PerPeer {
		t.Fatalf("%d and %d connections for one peer", len(out), len(in))
	}
	const each = channels / 2 // they are dealt over both
	for _, o := range out {
		if o.Member != "consumers" || o.Address != p.peer.Address || o.Channels != each || o.SentBytes < each*frames*headerBytes || o.ReceivedBytes < headerBytes {
			t.Errorf("producers' end: %+v", o)
		}
	}
	for _, i := range in {
		if i.Member != "producers" || i.Channels != each || i.SentBytes < headerBytes || i.ReceivedBytes < each*frames*headerBytes {
			t.Errorf("consumers' end: %+v", i)
		}
	}
}

func TestOpenWaitsForItsSubtask(t *testing.T) {
	clock := newHandClock()
	const patience = time.Second // less than the silence of a dead peer: nobody pings under this clock
	p := newPlane(t, func(from, to *Options) { to.Clock, to.Limits.OpenTimeout = clock, patience })
	ch, pr := p.open(t, reduceOne, 0)
	_, late := p.open(t, Address{Job: "job", Attempt: 4, Subtask: reduceOne.Subtask}, 0)
	clock.await(patience, 2)
	nothing(t, "credit", pr.grants)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 3))
	if n := await(t, "credit", pr.grants); n != 3 {
		t.Errorf("credit %d", n)
	}
	send(t, ch, 1, flow.Watermark{Time: 5})
	await(t, "frame", c.frames)
	clock.advance(patience)
	err := await(t, "failure", late.failed)
	mustContain(t, "error", err.Error(), "lane 0 of subtask 2.1#4 of job job on consumers", "not there within 1s")
	nothing(t, "failure", pr.failed)
	p.router.mu.Lock()
	defer p.router.mu.Unlock()
	if len(p.router.waiting) != 0 {
		t.Errorf("%d addresses are still waited for", len(p.router.waiting))
	}
}

func TestOpensThatAreRefused(t *testing.T) {
	p := newPlane(t, nil)
	lanes := lanesOf(t, 4, 8)
	lanes[1].Codec, lanes[2].Codec = nil, codecOf[string](t)
	_, c := p.register(t, reduceOne, lanes)
	_, first := p.open(t, reduceOne, 0)
	await(t, "credit", first.grants)
	for lane, want := range map[int]string{
		0: "the lane has a channel already", 1: "fed by its own process", 2: "its records are b1:w1:string, and those of the producer b1:w1:struct{User string",
		4: "it has 4 lanes only", -1: "it has 4 lanes only",
	} {
		ch, pr := p.open(t, reduceOne, lane)
		err := await(t, "failure", pr.failed)
		mustContain(t, "error", err.Error(), want)
		if err := ch.Send(1, flow.EndOfInput{}); err != nil {
			t.Errorf("Send on a dead channel: %v", err)
		}
	}
	ch, pr := p.open(t, reduceOne, 3) // the connection lives
	await(t, "credit", pr.grants)
	send(t, ch, 1, flow.EndOfInput{})
	await(t, "frame", c.frames)
	nothing(t, "failure", first.failed)
}

func TestRegisterRefuses(t *testing.T) {
	p := newPlane(t, nil)
	e, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	if _, err := p.router.Register(reduceOne, nil, c); err == nil {
		t.Error("registered twice")
	}
	if _, err := p.router.Register(Address{}, lanesOf(t, 1, maxCredit+1), c); err == nil {
		t.Error("a lane with too much credit")
	}
	e.Close()
	e.Close()
	p.register(t, reduceOne, nil)
}

// A channel that is closed fails nobody, and what is under way is dropped without harm.
func TestClosingFailsNobody(t *testing.T) {
	p := newPlane(t, nil)
	end, c := p.register(t, reduceOne, lanesOf(t, 3, 8))
	a, prA := p.open(t, reduceOne, 0)
	b, prB := p.open(t, reduceOne, 1)
	await(t, "credit", prA.grants)
	await(t, "credit", prB.grants)
	send(t, a, 1, events(1, 1))
	a.Close()
	a.Close()
	send(t, a, 2, events(1, 1)) // dropped
	held := await(t, "frame", c.frames)
	send(t, b, 1, events(1, 2))
	if f := await(t, "frame", c.frames); f.Lane != 1 { // so the CLOSE before has been read
		t.Errorf("a frame of lane %d", f.Lane)
	}
	held.Origin.Recycle(held)
	end.Close()
	send(t, b, 2, events(1, 3)) // crosses the CLOSE
	other := reduceOne
	other.Attempt++
	_, d := p.register(t, other, lanesOf(t, 1, 8))
	ch, pr := p.open(t, other, 0)
	await(t, "credit", pr.grants)
	send(t, ch, 1, flow.EndOfInput{})
	await(t, "frame", d.frames)
	for _, failed := range []<-chan error{prA.failed, prB.failed, pr.failed, c.failed, d.failed} {
		nothing(t, "failure", failed)
	}
	nothing(t, "frame", c.frames)
	if strings.Contains(p.log.String(), "failed") {
		t.Errorf("log: %s", p.log)
	}
}

// A connection that breaks fails all of its channels at both ends (I2), and those of others live on.
func TestLostConnectionFailsItsChannels(t *testing.T) {
	p := newPlane(t, func(from, _ *Options) { from.Limits.PerPeer = 1 })
	_, c := p.register(t, reduceOne, lanesOf(t, 3, 8))
	var producers []*producer
	var channels []*Channel
	for _, lane := range []int{0, 2} {
		ch, pr := p.open(t, reduceOne, lane)
		await(t, "credit", pr.grants)
		channels, producers = append(channels, ch), append(producers, pr)
	}
	opt := options("others", p.log)
	others, err := NewPool(opt)
	if err != nil {
		t.Fatal(err)
	}
	defer others.Close()
	otherPr := newProducer()
	other, err := others.Open(p.peer, Open{reduceOne, 1}, codecOf[event](t), otherPr)
	if err != nil {
		t.Fatal(err)
	}
	await(t, "credit", otherPr.grants)
	if err := channels[0].link.raw.Close(); err != nil { // as if the network did it
		t.Fatal(err)
	}
	for _, pr := range producers {
		mustContain(t, "error", await(t, "failure", pr.failed).Error(), "data connection to consumers at 127.0.0.1")
	}
	lanes := await(t, "failure", c.failed).Error() + await(t, "failure", c.failed).Error()
	mustContain(t, "errors", lanes, "lane 0", "lane 2", "data connection from producers at 127.0.0.1", errLost.Error())
	send(t, channels[1], 1, flow.EndOfInput{}) // dropped
	send(t, other, 1, flow.EndOfInput{})
	if f := await(t, "frame", c.frames); f.Lane != 1 {
		t.Errorf("a frame of lane %d", f.Lane)
	}
	nothing(t, "failure", otherPr.failed)

	again := Address{Job: "job", Attempt: 4} // the next attempt gets a new connection
	_, d := p.register(t, again, lanesOf(t, 1, 8))
	ch, pr := p.open(t, again, 0)
	await(t, "credit", pr.grants)
	send(t, ch, 1, flow.EndOfInput{})
	await(t, "frame", d.frames)
}

func TestCloseOfPoolAndServer(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	_, pr := p.open(t, reduceOne, 0)
	_, waiting := p.open(t, Address{}, 0)
	await(t, "credit", pr.grants)
	if err := p.server.Close(); err != nil {
		t.Fatal(err)
	}
	if err := await(t, "failure", c.failed); !errors.Is(err, ErrClosed) {
		t.Errorf("error %v", err)
	}
	await(t, "failure", pr.failed)
	await(t, "failure", waiting.failed)
	p.pool.Close()
	if _, err := p.pool.Open(p.peer, Open{}, codecOf[event](t), pr); !errors.Is(err, ErrClosed) {
		t.Errorf("error %v", err)
	}
	nothing(t, "second failure", pr.failed)
}

func TestBatchThatIsTooLarge(t *testing.T) {
	p := newPlane(t, func(from, to *Options) { from.Limits.MaxFrame = 1000 })
	p.register(t, reduceOne, lanesOf(t, 1, 8))
	ch, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	if err := ch.Send(1, events(1000, 1)); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "the limit of a frame is 1000") {
		t.Errorf("error %v", err)
	}
	if err := ch.Send(1, flow.NewRecords[string](1)); err == nil {
		t.Error("a batch of another type was sent")
	}
}

// A frame that is larger than the reader's memory arrives, and the memory goes again.
func TestLargeFrames(t *testing.T) {
	p := newPlane(t, nil)
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 8))
	ch, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	large := events(60_000, 1)
	for i, e := range []flow.Element{large, flow.Watermark{Time: 1}, large, flow.EndOfInput{}} {
		send(t, ch, uint64(i)+1, e)
	}
	for range 2 {
		sameElement(t, await(t, "frame", c.frames).Element, large)
		await(t, "frame", c.frames)
	}
}

func TestIdleConnectionIsClosed(t *testing.T) {
	clock := newHandClock()
	p := newPlane(t, func(from, to *Options) {
		from.Clock, from.Limits.IdleAfter, from.Limits.DeadAfter = clock, 3*time.Second, time.Hour
	})
	p.register(t, reduceOne, lanesOf(t, 1, 8))
	ch, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	tick := func() {
		clock.await(DefaultLimits.Ping, 1)
		clock.advance(DefaultLimits.Ping)
	}
	for range 20 { // it is in use
		tick()
	}
	nothing(t, "failure", pr.failed)
	ch.Close()
	for range 11 {
		tick()
	}
	<-ch.link.dead
	p.pool.mu.Lock()
	defer p.pool.mu.Unlock()
	if len(p.pool.links) != 0 {
		t.Error("the pool keeps the connection")
	}
	nothing(t, "failure", pr.failed)
}
