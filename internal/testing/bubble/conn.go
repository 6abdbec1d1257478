package bubble

import (
	"bytes"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

// window, in bytes, is how much a connection buffers in each direction before a write blocks.
const window = 1 << 20

// listener implements net.Listener.
type listener struct {
	host    *Host
	address *net.TCPAddr
	changed *signal
	backlog []*conn
	closed  bool
}

func (l *listener) Addr() net.Addr { return l.address }

func (l *listener) Accept() (net.Conn, error) {
	l.host.mu.Lock()
	defer l.host.mu.Unlock()
	for !l.closed && len(l.backlog) == 0 {
		l.host.wait(l.changed, time.Time{})
	}
	if l.closed {
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.address, Err: net.ErrClosed}
	}
	c := l.backlog[0]
	l.backlog = l.backlog[1:]
	return c, nil
}

func (l *listener) Close() error {
	l.host.mu.Lock()
	defer l.host.mu.Unlock()
	if l.closed {
		return &net.OpError{Op: "close", Net: "tcp", Addr: l.address, Err: net.ErrClosed}
	}
	l.shut()
	return nil
}

func (l *listener) shut() {
	if l.closed {
		return
	}
	l.closed = true
	delete(l.host.listeners, l.address.Port)
	for _, c := range l.backlog {
		c.shut()
	}
	l.changed.Broadcast()
}

// conn is one end of a connection. It implements net.Conn.
type conn struct {
	host            *Host
	address         *net.TCPAddr
	peer            *conn
	changed         *signal
	unread          bytes.Buffer
	readBy, writeBy time.Time
	writing         bool // a Write is under way: its bytes stay together
	closed          bool
	reset           bool // it has written to a peer that is closed; as with TCP, only the next write fails
}

func (c *conn) LocalAddr() net.Addr  { return c.address }
func (c *conn) RemoteAddr() net.Addr { return c.peer.address }

func (c *conn) fail(op string, err error) error {
	return &net.OpError{Op: op, Net: "tcp", Source: c.address, Addr: c.peer.address, Err: err}
}

func (c *conn) Read(b []byte) (int, error) {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	for {
		switch {
		case c.closed:
			return 0, c.fail("read", net.ErrClosed)
		case expired(c.readBy):
			return 0, c.fail("read", os.ErrDeadlineExceeded)
		case !c.host.reaches(c.peer.host):
		case c.unread.Len() > 0 || len(b) == 0:
			if c.peer.writing {
				c.peer.changed.Broadcast()
			}
			return c.unread.Read(b)
		case c.peer.closed:
			return 0, io.EOF
		}
		c.host.wait(c.changed, c.readBy)
	}
}

func (c *conn) Write(b []byte) (n int, err error) {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	for c.writing { // that Write ends with the same deadline or Close
		c.host.wait(c.changed, time.Time{})
	}
	c.writing = true
	defer func() { c.writing = false }()
	for {
		switch {
		case c.closed:
			return n, c.fail("write", net.ErrClosed)
		case expired(c.writeBy):
			return n, c.fail("write", os.ErrDeadlineExceeded)
		case c.reset:
			return n, c.fail("write", os.NewSyscallError("write", syscall.EPIPE))
		case c.peer.closed && c.host.reaches(c.peer.host):
			c.reset = true
			return len(b), nil
		}
		fits := min(len(b)-n, window-c.peer.unread.Len())
		c.peer.unread.Write(b[n : n+fits])
		n += fits
		if fits > 0 {
			c.peer.changed.Broadcast()
		}
		if n == len(b) {
			return n, nil
		}
		c.host.wait(c.changed, c.writeBy)
		c.changed.Broadcast() // a further Write may be waiting for its turn
	}
}

func (c *conn) Close() error {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	if c.closed {
		return c.fail("close", net.ErrClosed)
	}
	c.shut()
	return nil
}

func (c *conn) shut() {
	c.closed, c.unread = true, bytes.Buffer{}
	c.changed.Broadcast()
	c.peer.changed.Broadcast()
}

func (c *conn) SetDeadline(t time.Time) error      { return c.setDeadlines(t, &c.readBy, &c.writeBy) }
func (c *conn) SetReadDeadline(t time.Time) error  { return c.setDeadlines(t, &c.readBy) }
func (c *conn) SetWriteDeadline(t time.Time) error { return c.setDeadlines(t, &c.writeBy) }

func (c *conn) setDeadlines(t time.Time, deadlines ...*time.Time) error {
	c.host.mu.Lock()
	defer c.host.mu.Unlock()
	if c.closed {
		return c.fail("set", net.ErrClosed)
	}
	for _, d := range deadlines {
		*d = t
	}
	c.changed.Broadcast()
	return nil
}
