package dataplane

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/internal/rawconn"
	"github.com/weirstream/weir/timeservice"
)

// conn is what both ends of a connection have in common: the reader, the writer, pings, and one end.
type conn struct {
	opt  *Options
	who  string // the peer, for messages
	out  *writer
	dead chan struct{} // closed with the first failure
	// waits is the clock's reading at which the reader began to wait for the peer; 0 while it is at work.
	waits    atomic.Int64
	waited   atomic.Int64 // waits at the last tick
	quiet    atomic.Int64 // ticks since the reader began to wait
	received atomic.Int64 // bytes

	// mu guards what follows, and the channels of the connection.
	mu    sync.Mutex
	raw   net.Conn      // nil until there is one
	tls   io.ReadWriter // what is read and written: raw, or TLS over it
	alarm timeservice.Alarm
	err   error
}

func newConn(opt *Options, who string) conn {
	return conn{opt: opt, who: who, out: newWriter(opt.Clock), dead: make(chan struct{})}
}

// attach gives c its connection. It reports whether c is alive, and closes raw if it is not.
func (c *conn) attach(raw net.Conn) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.err != nil {
		_ = raw.Close()
		return false
	}
	c.raw, c.tls = raw, rawconn.Wrap(raw)
	return true
}

// endIf ends c with its first error if cond, which is asked under c.mu; nil is always. It reports whether it did: then the
// caller tells the channels.
func (c *conn) endIf(cond func() bool, err error) bool {
	c.mu.Lock()
	if c.err != nil || cond != nil && !cond() {
		c.mu.Unlock()
		return false
	}
	c.err = err
	raw, alarm := c.raw, c.alarm
	c.mu.Unlock()
	if alarm != nil {
		alarm.Stop()
	}
	if raw != nil {
		_ = raw.Close() // not by TLS: that would wait for a peer that may be dead
	}
	c.out.close()
	close(c.dead)
	return true
}

// Read implements io.Reader for the connection's frameReader.
func (c *conn) Read(p []byte) (int, error) {
	c.waits.Store(c.opt.Clock.Nanos() | 1)
	n, err := c.tls.Read(p)
	c.waits.Store(0)
	c.received.Add(int64(n))
	return n, err
}

// silent reports whether the peer has been silent for too long. What has arrived and is not read yet is no silence.
// It counts ticks, not elapsed time, so a pause of this process is not held against the peer.
func (c *conn) silent() bool {
	since := c.waits.Load()
	if before := c.waited.Swap(since); since == 0 || since != before {
		c.quiet.Store(0)
	}
	return since != 0 && time.Duration(c.quiet.Add(1))*c.opt.Limits.Ping > c.opt.Limits.DeadAfter
}

// after runs f once when d has passed, unless c has failed before. A later call replaces the earlier one.
func (c *conn) after(d time.Duration, f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.alarm != nil {
		c.alarm.Stop()
	}
	if c.err == nil {
		c.alarm = c.opt.Clock.AfterFunc(d, f)
	}
}

// tick is what happens every Limits.Ping. fail is called when the peer is dead.
func (c *conn) tick(fail func(error), each func()) {
	if c.silent() {
		fail(fmt.Errorf("nothing was heard for %v: the process, its machine or the network is down (weir.data.timeout)",
			c.opt.Limits.DeadAfter))
		return
	}
	c.out.ping()
	each()
	c.after(c.opt.Limits.Ping, func() { c.tick(fail, each) })
}

// errLost is a connection that the other end has closed.
var errLost = errors.New("the other end has closed the connection")

// lost says in words what a read error means.
func lost(err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return errLost
	case errors.Is(err, io.ErrUnexpectedEOF):
		return fmt.Errorf("%w in the middle of a message", errLost)
	}
	return err
}

// sayHello writes one message to a connection that has no writer yet.
func sayHello(to io.Writer, h header, payload []byte) error {
	h.length = len(payload)
	b := make([]byte, headerBytes, headerBytes+len(payload))
	h.put(b)
	_, err := to.Write(append(b, payload...))
	return err
}

func (o *Options) greeting() []byte {
	own := o.Cluster()
	return greeting{own[:min(len(own), maxName)], o.Member}.append(nil)
}
