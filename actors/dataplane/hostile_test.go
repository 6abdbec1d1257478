package dataplane

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/wait"
)

// dial is a connection to the plane's server that a test writes to by hand.
func (p *plane) dial(t *testing.T) net.Conn {
	t.Helper()
	raw, err := net.Dial("tcp", p.peer.Address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = raw.Close() })
	return raw
}

func message(h header, payload []byte) []byte {
	h.length = len(payload)
	b := append(make([]byte, headerBytes), payload...)
	h.put(b)
	return b
}

func helloOf(cluster, member string) []byte {
	return message(header{kind: hello, number: protocol}, greeting{cluster, member}.append(nil))
}

func openOf(tb testing.TB, id uint32, lane int) []byte {
	return message(header{kind: open, channel: id}, opening{Open{reduceOne, lane}, codecOf[event](tb).Fingerprint()}.append(nil))
}

func dataOf(id uint32, seq uint64, kind elementKind, payload []byte) []byte {
	return message(header{kind: data, element: kind, channel: id, number: seq}, payload)
}

// Whatever a stranger or a broken peer sends closes its connection with a reason, and harms nobody else.
func TestGarbage(t *testing.T) {
	p := newPlane(t, func(from, to *Options) { to.Limits.MaxFrame, to.Limits.MaxChannels = 1<<20, 2 })
	_, c := p.register(t, reduceOne, lanesOf(t, 4, 2))
	good, goodPr := p.open(t, reduceOne, 3)
	await(t, "credit", goodPr.grants)
	hi, opened := helloOf("c1", "evil"), openOf(t, 1, 0)
	short := message(header{kind: hello, number: protocol}, []byte{200, 0, 1})
	for name, x := range map[string]struct {
		say  [][]byte
		want string
	}{
		"http":               {[][]byte{[]byte("GET / HTTP/1.1\r\nHost: example.com\r\n\r\n")}, "it looks like HTTP"},
		"tls":                {[][]byte{append([]byte{22, 3, 1, 2, 0}, make([]byte, 60)...)}, "it looks like TLS"},
		"noise":              {[][]byte{bytes.Repeat([]byte{0xa5}, 100)}, "is no header"},
		"no hello":           {[][]byte{opened}, "a OPEN instead of HELLO"},
		"hello damaged":      {[][]byte{short}, "the payload of HELLO is damaged"},
		"hello too long":     {[][]byte{message(header{kind: hello}, make([]byte, maxControl+1))}, "the limit is 4096"},
		"cut off":            {[][]byte{hi, opened[:30]}, "in the middle of a message"},
		"noise later":        {[][]byte{hi, bytes.Repeat([]byte{0xff}, 100)}, "is no header"},
		"second hello":       {[][]byte{hi, hi}, "a HELLO from a producer's end"},
		"credit":             {[][]byte{hi, message(header{kind: credit, channel: 1, number: 1}, nil)}, "a CREDIT from a producer's end"},
		"open damaged":       {[][]byte{hi, message(header{kind: open, channel: 1}, []byte{1, 2, 3})}, "the payload of OPEN is damaged"},
		"open out of turn":   {[][]byte{hi, openOf(t, 7, 0)}, "channel 7 is opened after channel 0"},
		"too many opens":     {[][]byte{hi, openOf(t, 1, 0), openOf(t, 2, 1), openOf(t, 3, 2)}, "more than 2 channels"},
		"unknown channel":    {[][]byte{hi, dataOf(9, 1, end, nil)}, "channel 9 of 0"},
		"early data":         {[][]byte{hi, message(header{kind: open, channel: 1}, opening{}.append(nil)), dataOf(1, 1, end, nil)}, "before the channel was open"},
		"gap":                {[][]byte{hi, opened, dataOf(1, 2, end, nil)}, "frame 2 came after frame 0"},
		"twice":              {[][]byte{hi, opened, dataOf(1, 1, end, nil), dataOf(1, 1, end, nil)}, "frame 1 came after frame 1"},
		"no credit":          {[][]byte{hi, opened, dataOf(1, 1, end, nil), dataOf(1, 2, end, nil), dataOf(1, 3, end, nil)}, "frame 3 was sent without credit"},
		"batch damaged":      {[][]byte{hi, opened, dataOf(1, 1, batch, []byte{0xff, 0xff, 3, 1})}, "damaged input"},
		"element unknown":    {[][]byte{hi, opened, dataOf(1, 1, 77, make([]byte, signalBytes))}, "an element of kind 77"},
		"watermark short":    {[][]byte{hi, opened, dataOf(1, 1, watermark, make([]byte, 4))}, "an element of kind 2 has 4 bytes"},
		"barrier of no kind": {[][]byte{hi, opened, dataOf(1, 1, barrier, append(append(make([]byte, 8), 9), make([]byte, 8)...))}, "a barrier of kind 9"},
		"large frame":        {[][]byte{hi, opened, message(header{kind: data, channel: 1, number: 1}, make([]byte, 1<<20+1))}, "the limit is 1048576"},
	} {
		raw := p.dial(t)
		for _, b := range x.say {
			if _, err := raw.Write(b); err != nil && !strings.Contains(name, "large") { // the rest of a large one finds nobody
				t.Fatalf("%s: %v", name, err)
			}
		}
		if name == "cut off" {
			if err := raw.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
		}
		if err := raw.SetReadDeadline(time.Now().Add(patience)); err != nil {
			t.Fatal(err)
		}
		if _, err := io.Copy(io.Discard, raw); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: the connection stays open", name)
		}
		p.awaitLog(t, name, x.want)
		_ = raw.Close()
		p.awaitFree(t)
	}
	for len(c.failed) > 0 {
		<-c.failed
	}
	for len(c.frames) > 0 {
		<-c.frames
	}
	send(t, good, 1, flow.EndOfInput{})
	if f := await(t, "frame", c.frames); f.Lane != 3 {
		t.Errorf("lane %d", f.Lane)
	}
	nothing(t, "failure", goodPr.failed)
}

// awaitLog waits until the log says want, and empties it.
func (p *plane) awaitLog(t *testing.T, name, want string) {
	t.Helper()
	wait.For(t, name+": the log says "+want, func() error {
		if log := p.log.String(); !strings.Contains(log, want) {
			return fmt.Errorf("it says %s", log)
		}
		return nil
	})
	p.log.mu.Lock()
	p.log.lines.Reset()
	p.log.mu.Unlock()
}

// awaitFree waits until only the good connection is left, and gives lane 0 to 2 back.
func (p *plane) awaitFree(t *testing.T) {
	t.Helper()
	wait.Until(t, "one connection is left", func() bool {
		p.server.mu.Lock()
		defer p.server.mu.Unlock()
		return len(p.server.conns) == 1
	})
	p.router.mu.Lock()
	defer p.router.mu.Unlock()
	clear(p.router.endpoints[reduceOne].inlets[:3])
}

// A process of another cluster, release or incarnation is refused at both ends with words that say why.
func TestHelloIsRefused(t *testing.T) {
	p := newPlane(t, func(from, to *Options) { from.Cluster = ofCluster("c2") })
	_, pr := p.open(t, reduceOne, 0)
	want := []string{`member \"producers\" is of cluster \"c2\" and member \"consumers\" of cluster \"c1\"`}
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), append(want, "refused")...)
	p.awaitLog(t, "cluster", "data connection from")

	// A process that does not know its cluster yet is none of another one.
	p = newPlane(t, func(from, to *Options) { from.Cluster = ofCluster("") })
	p.register(t, reduceOne, lanesOf(t, 1, 2))
	_, pr = p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)

	q := newPlane(t, nil)
	q.peer.Member = "consumers-before"
	_, pr = q.open(t, reduceOne, 0)
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "consumers-before", `"consumers" answers at this address: the process was restarted`)

	raw := q.dial(t)
	if _, err := raw.Write(message(header{kind: hello, number: 99}, []byte("of a form unknown"))); err != nil {
		t.Fatal(err)
	}
	h, text, err := newFrameReader(raw, 0).next()
	if err != nil || h.kind != refuse {
		t.Fatalf("%v, %v", h, err)
	}
	mustContain(t, "refusal", string(text), "speaks version 99", "version 5", "run the same release")
}

// fakeServer answers one connection as say tells it.
func fakeServer(t *testing.T, say func(raw net.Conn)) (addr string, done <-chan struct{}) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	over := make(chan struct{})
	go func() {
		defer close(over)
		raw, err := ln.Accept()
		if err != nil {
			t.Error(err)
			return
		}
		say(raw)
		_ = raw.Close()
		_ = ln.Close()
	}()
	return ln.Addr().String(), over
}

// What a consumer's end must not say fails the connection.
func TestHostileServers(t *testing.T) {
	hi := helloOf("c1", "s")
	grant := func(id uint32, n uint64) []byte { return message(header{kind: credit, channel: id, number: n}, nil) }
	for name, x := range map[string]struct {
		say  []byte
		want string
	}{
		"silence":        {nil, "no HELLO came back: the other end has closed the connection"},
		"http":           {[]byte("HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\n\r\n"), "it looks like HTTP"},
		"refused":        {message(header{kind: refuse}, []byte("no \x1b[31mroom")), `refused: "no \x1b[31mroom"`},
		"ping first":     {message(header{kind: ping}, nil), "a PING instead of HELLO"},
		"data":           {append(hi, dataOf(1, 1, end, nil)...), "a DATA from a consumer's end"},
		"too much":       {append(hi, grant(1, maxCredit+1)...), "more frames were granted"},
		"too much added": {append(append(hi, grant(1, maxCredit)...), grant(1, 1)...), "more frames were granted"},
		"huge":           {append(hi, grant(1, math.MaxUint64)...), "more frames were granted"},
		"unknown":        {append(hi, grant(2, 1)...), "channel 2 of 1"},
		"large":          {append(hi, message(header{kind: closing, channel: 1}, make([]byte, maxControl+1))...), "the limit is 4096"},
	} {
		addr, done := fakeServer(t, func(raw net.Conn) {
			_, _, err := newFrameReader(raw, 0).next()
			if err != nil {
				t.Error(err)
			}
			if _, err := raw.Write(x.say); err != nil {
				t.Error(err)
			}
			if name != "silence" {
				_, _ = io.Copy(io.Discard, raw)
			}
		})
		pool, err := NewPool(options("producers", &journal{}))
		if err != nil {
			t.Fatal(err)
		}
		pr := newProducer()
		if _, err := pool.Open(Peer{addr, "s"}, Open{}, codecOf[event](t), pr); err != nil {
			t.Fatal(err)
		}
		mustContain(t, name, await(t, "failure", pr.failed).Error(), x.want)
		await(t, "end", done)
		pool.Close()
	}
}

func TestNobodyListens(t *testing.T) {
	p := newPlane(t, nil)
	p.peer.Address = portblock.Address(portblock.For(t))
	_, pr := p.open(t, reduceOne, 0)
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "connection refused", p.peer.Address)
	p.peer.Address = "no address"
	_, pr = p.open(t, reduceOne, 0)
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "missing port")
}

// A peer that says nothing any more is dead after DeadAfter, and both ends notice. Their own pause does not count.
func TestSilentPeerIsDead(t *testing.T) {
	clock := newHandClock()
	silence := make(chan struct{})
	addr, done := fakeServer(t, func(raw net.Conn) {
		if _, err := raw.Write(helloOf("c1", "s")); err != nil {
			t.Error(err)
		}
		<-silence
	})
	opt := options("producers", &journal{})
	opt.Clock, opt.Limits.DeadAfter = clock, 1100*time.Millisecond
	pool, err := NewPool(opt)
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	pr := newProducer()
	if _, err := pool.Open(Peer{addr, "s"}, Open{}, codecOf[event](t), pr); err != nil {
		t.Fatal(err)
	}
	p := newPlane(t, func(from, to *Options) { to.Clock, to.Limits.DeadAfter = clock, opt.Limits.DeadAfter })
	_, c := p.register(t, reduceOne, lanesOf(t, 1, 2))
	raw := p.dial(t)
	if _, err := raw.Write(append(helloOf("c1", "evil"), openOf(t, 1, 0)...)); err != nil {
		t.Fatal(err)
	}
	r := newFrameReader(raw, 0)
	for _, want := range []messageType{hello, credit} {
		if h, _, err := r.next(); err != nil || h.kind != want {
			t.Fatalf("%v, %v", h.kind, err)
		}
	}
	for i := range 4 {
		nothing(t, "failure", pr.failed)
		nothing(t, "failure", c.failed)
		clock.await(DefaultLimits.Ping, 2)
		for _, l := range pool.snapshot() {
			awaitReading(t, &l.conn)
		}
		p.server.mu.Lock()
		accepted := slices.Collect(maps.Keys(p.server.conns))
		p.server.mu.Unlock()
		awaitReading(t, &accepted[0].conn) // silence counts from there
		if i == 1 {
			clock.advance(time.Minute) // this process was paused
		} else {
			clock.advance(DefaultLimits.Ping)
		}
		if i < 3 {
			if h, _, err := r.next(); err != nil || h.kind != ping {
				t.Fatalf("%v, %v; want a PING", h.kind, err)
			}
		}
	}
	mustContain(t, "error", await(t, "failure", pr.failed).Error(), "nothing was heard for 1.1s")
	mustContain(t, "error", await(t, "failure", c.failed).Error(), "nothing was heard for 1.1s", "evil")
	close(silence)
	await(t, "end", done)
}

func (p *Pool) snapshot() (all []*link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, l := range p.links {
		all = append(all, l)
	}
	return all
}

// awaitReading waits until a connection's reader waits for its peer.
func awaitReading(t *testing.T, c *conn) {
	t.Helper()
	wait.Until(t, "the reader reads", func() bool { return c.waits.Load() != 0 })
}

func TestHelloTimeout(t *testing.T) {
	clock := newHandClock()
	p := newPlane(t, func(from, to *Options) { to.Clock = clock })
	raw := p.dial(t)
	clock.await(DefaultLimits.HelloTimeout, 1)
	clock.advance(DefaultLimits.HelloTimeout)
	if _, err := io.Copy(io.Discard, raw); err != nil && !strings.Contains(err.Error(), "reset") {
		t.Error(err)
	}
	p.awaitLog(t, "hello", "no HELLO came within 5s")
}

func TestTooManyConnections(t *testing.T) {
	p := newPlane(t, func(from, to *Options) { to.Limits.MaxConnections = 1 })
	p.register(t, reduceOne, lanesOf(t, 1, 2))
	_, pr := p.open(t, reduceOne, 0)
	await(t, "credit", pr.grants)
	if _, err := io.Copy(io.Discard, p.dial(t)); err != nil {
		t.Error(err)
	}
	p.awaitLog(t, "limit", "too many")
	nothing(t, "failure", pr.failed)
}

// What a header says about its length takes no memory (I3).
func TestLengthsTakeNoMemory(t *testing.T) {
	b := make([]byte, headerBytes, headerBytes+100)
	header{kind: data, length: 64 << 20}.put(b)
	b = append(b, make([]byte, 100)...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, _, err := newFrameReader(bytes.NewReader(b), 64<<20).next()
	runtime.ReadMemStats(&after)
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Error(err)
	}
	if got := after.TotalAlloc - before.TotalAlloc; got > 2*readBytes {
		t.Errorf("%d bytes allocated", got)
	}
}

// quiet is a connection whose other end has said all there is.
type quiet struct {
	net.Conn
	in io.Reader
}

func (q quiet) Read(b []byte) (int, error)  { return q.in.Read(b) }
func (q quiet) Write(b []byte) (int, error) { return len(b), nil }
func (q quiet) Close() error                { return nil }

// counter counts what is delivered, recycles it, and looks into it.
type counter struct{ frames, failed int }

func (c *counter) Deliver(f *flow.Frame) {
	c.frames++
	if b, ok := f.Element.(flow.Batch); ok && b.Len() > len(f.Element.(*flow.Records[event]).Times) {
		panic("more records than times")
	}
	f.Origin.Recycle(f)
}
func (c *counter) Fail(int, error) { c.failed++ }

// Any bytes from a producer end in an error, and fail the channels that were open, once each.
func FuzzProducer(f *testing.F) {
	first := openOf(f, 1, 0)
	payload, _, err := appendElement(nil, codecOf[event](f), events(3, 1))
	if err != nil {
		f.Fatal(err)
	}
	for _, all := range [][][]byte{
		{first, dataOf(1, 1, batch, payload), dataOf(1, 2, watermark, make([]byte, 9)), dataOf(1, 3, end, nil)},
		{first, openOf(f, 2, 1), message(header{kind: closing, channel: 1}, nil), dataOf(1, 1, end, nil)},
		{first, openOf(f, 2, 0), message(header{kind: ping}, nil), dataOf(2, 1, barrier, make([]byte, 9))},
		{first, dataOf(1, 1, batch, payload), dataOf(1, 2, batch, payload[:20])},
	} {
		f.Add(bytes.Join(all, nil), true)
	}
	f.Fuzz(func(t *testing.T, in []byte, mend bool) {
		if mend {
			mendHeaders(in)
		}
		opt, err := options("consumers", &journal{}).complete()
		if err != nil {
			t.Fatal(err)
		}
		router := NewRouter(opt.Clock)
		to := &counter{}
		e, err := router.Register(reduceOne, []Lane{{codecOf[event](t), 2}, {codecOf[event](t), 8}}, to)
		if err != nil {
			t.Fatal(err)
		}
		s := &Server{opt: opt, router: router, conns: map[*incoming]struct{}{}}
		c := &incoming{server: s, router: router, channels: map[uint32]*inlet{}, conn: newConn(opt, "fuzz")}
		c.attach(quiet{in: bytes.NewReader(in)})
		err = c.read(newFrameReader(c, 1<<20))
		if err == nil {
			t.Fatal("the end of input is no error")
		}
		isOpen := 0
		for _, i := range e.inlets {
			if i != nil && i.state.Load() == opened {
				isOpen++
			}
		}
		c.fail(err)
		if to.failed != isOpen || len(router.waiting) != 0 {
			t.Fatalf("%d channels were open, %d were failed; %d addresses waited for", isOpen, to.failed, len(router.waiting))
		}
	})
}

// Any bytes from a consumer's end fail the connection, or have not failed its channels.
func FuzzConsumer(f *testing.F) {
	hi := helloOf("c1", "s")
	grant := message(header{kind: credit, channel: 1, number: 5}, nil)
	f.Add(bytes.Join([][]byte{hi, grant, message(header{kind: ping}, nil), grant, message(header{kind: closing, channel: 2}, []byte("no"))}, nil), true)
	f.Add(bytes.Join([][]byte{message(header{kind: refuse}, []byte("no")), grant}, nil), true)
	f.Fuzz(func(t *testing.T, in []byte, mend bool) {
		if mend {
			mendHeaders(in)
		}
		pool, err := NewPool(options("producers", &journal{}))
		if err != nil {
			t.Fatal(err)
		}
		l := newLink(pool, way{peer: Peer{"127.0.0.1:1", "s"}})
		producers := []*producer{newProducer(), newProducer()}
		for lane, pr := range producers {
			if _, err := l.open(opening{Open{reduceOne, lane}, ""}, codecOf[event](t), pr); err != nil {
				t.Fatal(err)
			}
		}
		raw := quiet{in: bytes.NewReader(in)}
		l.attach(raw)
		r := newFrameReader(l, 0)
		if err = l.hello(raw, "", r); err == nil {
			err = l.read(r)
		}
		if err == nil {
			t.Fatal("the end of input is no error")
		}
		l.fail(err)
		for lane, pr := range producers {
			granted := 0
			for len(pr.grants) > 0 {
				granted += <-pr.grants
			}
			if len(pr.failed) > 1 || granted > maxCredit {
				t.Fatalf("lane %d was granted %d frames and failed %d times", lane, granted, len(pr.failed))
			}
		}
	})
}

// mendHeaders sets the checksums in a damaged stream, so that fuzzing gets past the first message.
func mendHeaders(b []byte) {
	for len(b) >= headerBytes {
		b[0], b[3], b[6], b[7] = magic, 0, 0, 0
		b[1] = b[1]%byte(lastType) + 1
		h := header{kind: messageType(b[1]), element: elementKind(b[2]), length: int(b[4]) | int(b[5])<<8}
		old, err := parseHeader(b)
		if err != nil {
			h.channel, h.number = old.channel, old.number
			h.put(b)
		}
		b = b[headerBytes:]
		b = b[min(len(b), h.length):]
	}
}

func TestHeadersPrint(t *testing.T) {
	if got := fmt.Sprint(closing, messageType(0), messageType(40)); got != "CLOSE message of type 0 message of type 40" {
		t.Error(got)
	}
}
