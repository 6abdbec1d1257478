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

// Limit counts the open connections of a server, and tracks which are idle: those that are waiting for their first or next
// request. The server reports the changes through ConnState. A Limit outlives its listeners, as their connections do.
type Limit struct {
	log    *Log
	tokens chan struct{} // a semaphore, with one token for each open connection

	mu       sync.Mutex      // guards all below
	idle     map[*conn]int64 // the idle connections, each with a sequence number: the lowest has been idle for longest
	sequence int64           // the last sequence number that was assigned
}

// New returns a Limit of n connections.
func New(n int, log *Log) *Limit {
	return &Limit{log: log, tokens: make(chan struct{}, n), idle: map[*conn]int64{}}
}

// Listener returns a listener whose connections count towards the limit.
func (l *Limit) Listener(inner net.Listener) net.Listener {
	return &listener{Listener: inner, limit: l, closed: make(chan struct{})}
}

type listener struct {
	net.Listener
	limit     *Limit
	closeOnce sync.Once
	closed    chan struct{} // closed by Close, to wake an Accept that waits for a token
}

// Accept returns the next connection. At the limit, it evicts an idle connection. If none is idle, it waits until a
// connection is closed.
func (l *listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	select {
	case l.limit.tokens <- struct{}{}:
	default:
		l.limit.evictOldestIdle()
		select {
		case l.limit.tokens <- struct{}{}:
		case <-l.closed:
			return nil, errors.Join(net.ErrClosed, accepted.Close())
		}
	}
	c := &conn{Conn: accepted, limit: l.limit}
	c.release = sync.OnceFunc(func() {
		l.limit.remove(c)
		<-l.limit.tokens
	})
	l.limit.setIdle(c, true)
	return c, nil
}

func (l *listener) Close() error {
	l.closeOnce.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// evictOldestIdle closes the connection that has waited longest for a request, if any is idle.
func (l *Limit) evictOldestIdle() {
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

// setIdle makes c the newest idle connection, or marks it as busy with a request.
func (l *Limit) setIdle(c *conn, idle bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.idle, c)
	if idle && !c.closed {
		l.sequence++
		l.idle[c] = l.sequence
	}
}

// remove forgets a closed connection, and keeps a late call of setIdle from adding it again.
func (l *Limit) remove(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.idle, c)
	c.closed = true
}

// conn is an accepted connection. Close releases its token, and logs a client that has sent bytes but no HTTP request.
type conn struct {
	net.Conn
	limit      *Limit
	closed     bool   // guarded by limit.mu
	release    func() // removes the connection from the limit and frees its token; only the first call has an effect
	bytesRead  atomic.Int64
	hadRequest atomic.Bool // set by MarkRequest
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.bytesRead.Add(int64(n))
	return n, err
}

func (c *conn) Close() error {
	err := c.Conn.Close()
	// Close may be called twice. Resetting the count keeps the second call from logging again.
	if n := c.bytesRead.Swap(0); n > 0 && !c.hadRequest.Load() {
		c.limit.log.Warn("closed a connection that sent no HTTP request", "from", c.RemoteAddr().String(), "bytes", n)
	}
	c.release()
	return err
}

// ConnState is the hook for http.Server.ConnState. It tracks which connections are idle.
func ConnState(c net.Conn, state http.ConnState) {
	limited, ok := unwrapTLS(c).(*conn)
	if ok && (state == http.StateIdle || state == http.StateActive) {
		limited.limit.setIdle(limited, state == http.StateIdle)
	}
}

// connKey is the context key of a request's connection.
type connKey struct{}

// ConnContext is the hook for http.Server.ConnContext. It lets MarkRequest find the connection of a request.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, unwrapTLS(c))
}

// MarkRequest records that the connection of a request's context has carried a valid HTTP request. Closing the
// connection then logs no warning.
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
