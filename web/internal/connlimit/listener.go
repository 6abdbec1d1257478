package connlimit

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// NewListener returns a listener that keeps at most n connections of l open.
func NewListener(l net.Listener, n int, log *Log) net.Listener {
	return &listener{Listener: l, log: log, tokens: make(chan struct{}, n), closed: make(chan struct{}), idle: map[*conn]int64{}}
}

type listener struct {
	net.Listener
	log       *Log
	tokens    chan struct{} // a semaphore, with one token for each open connection
	closeOnce sync.Once
	closed    chan struct{}

	mu       sync.Mutex      // guards all below
	idle     map[*conn]int64 // connections without a request, and the order in which they became idle
	sequence int64           // the highest value that idle has had
}

func (l *listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	select {
	case l.tokens <- struct{}{}:
	default:
		l.evictOldestIdle()
		select {
		case l.tokens <- struct{}{}:
		case <-l.closed:
			return nil, errors.Join(net.ErrClosed, accepted.Close())
		}
	}
	c := &conn{Conn: accepted, listener: l}
	c.release = sync.OnceFunc(func() {
		l.remove(c)
		<-l.tokens
	})
	l.setIdle(c, true)
	return c, nil
}

func (l *listener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// evictOldestIdle closes the connection that has waited longest for a request, if any is idle.
func (l *listener) evictOldestIdle() {
	l.mu.Lock()
	var oldest *conn
	for c, since := range l.idle {
		if oldest == nil || since < l.idle[oldest] {
			oldest = c
		}
	}
	l.mu.Unlock()
	if oldest != nil {
		l.log.Warn("too many connections: closed one without a request", "from", oldest.RemoteAddr().String())
		_ = oldest.Close() // its token is released even if this fails
	}
}

func (l *listener) setIdle(c *conn, idle bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.idle, c)
	if idle && !c.closed {
		l.sequence++
		l.idle[c] = l.sequence
	}
}

func (l *listener) remove(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.idle, c)
	c.closed = true
}

// conn is an accepted connection. Close releases its token, and logs a client that has sent bytes but no HTTP request.
type conn struct {
	net.Conn
	listener   *listener
	closed     bool // guarded by listener.mu
	release    func()
	bytesRead  atomic.Int64
	hadRequest atomic.Bool
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytesRead.Add(int64(n))
	return n, err
}

func (c *conn) Close() error {
	err := c.Conn.Close()
	if n := c.bytesRead.Swap(0); n > 0 && !c.hadRequest.Load() {
		c.listener.log.Warn("closed a connection that sent no HTTP request", "from", c.RemoteAddr().String(), "bytes", n)
	}
	c.release()
	return err
}

// ConnState is the hook for http.Server.ConnState. It tracks which connections are idle.
func ConnState(c net.Conn, state http.ConnState) {
	limited, ok := unwrapTLS(c).(*conn)
	if ok && (state == http.StateIdle || state == http.StateActive) {
		limited.listener.setIdle(limited, state == http.StateIdle)
	}
}

type connKey struct{}

// ConnContext is the hook for http.Server.ConnContext. It lets MarkRequest find the connection of a request.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, unwrapTLS(c))
}

// MarkRequest records that the connection of a request's context has carried a valid HTTP request.
func MarkRequest(ctx context.Context) {
	if c, ok := ctx.Value(connKey{}).(*conn); ok {
		c.hadRequest.Store(true)
	}
}

func unwrapTLS(c net.Conn) net.Conn {
	if t, ok := c.(*tls.Conn); ok {
		return t.NetConn()
	}
	return c
}
