package web

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// limitConnections lets n connections of l be open. When one more comes, the one is closed that has been without a request for
// longest; Accept waits while there is none. So who opens many keeps nobody out.
func limitConnections(l net.Listener, n int, log *noise) net.Listener {
	return &limitedListener{Listener: l, log: log, free: make(chan struct{}, n), closed: make(chan struct{}), idle: map[*limitedConn]int64{}}
}

type limitedListener struct {
	net.Listener
	log    *noise
	free   chan struct{} // one token per open connection
	once   sync.Once
	closed chan struct{}

	mu    sync.Mutex             // guards what follows
	idle  map[*limitedConn]int64 // connections without a request, numbered as they became so
	count int64
}

func (l *limitedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	select {
	case l.free <- struct{}{}:
	default:
		l.closeIdle()
		select {
		case l.free <- struct{}{}:
		case <-l.closed:
			return nil, errors.Join(net.ErrClosed, c.Close())
		}
	}
	lc := &limitedConn{Conn: c, log: l.log, listener: l}
	lc.release = sync.OnceFunc(func() {
		l.forget(lc)
		<-l.free
	})
	l.setIdle(lc, true)
	return lc, nil
}

// closeIdle closes the connection that has waited for a request for longest.
func (l *limitedListener) closeIdle() {
	l.mu.Lock()
	var oldest *limitedConn
	for c, since := range l.idle {
		if oldest == nil || since < l.idle[oldest] {
			oldest = c
		}
	}
	l.mu.Unlock()
	if oldest != nil {
		l.log.say("too many connections: closed one without a request", "from", oldest.RemoteAddr().String())
		_ = oldest.Close()
	}
}

func (l *limitedListener) setIdle(c *limitedConn, idle bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if delete(l.idle, c); idle && !c.closed {
		l.count++
		l.idle[c] = l.count
	}
}

func (l *limitedListener) forget(c *limitedConn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.idle, c)
	c.closed = true
}

// idling is told by net/http when a connection begins a request, and when it waits for the next.
func idling(c net.Conn, state http.ConnState) {
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	lc, ok := c.(*limitedConn)
	if ok && (state == http.StateIdle || state == http.StateActive) {
		lc.listener.setIdle(lc, state == http.StateIdle)
	}
}

func (l *limitedListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Listener.Close()
}

// limitedConn gives its token back when it is closed, and says so when nothing it has sent was a request.
type limitedConn struct {
	net.Conn
	log      *noise
	listener *limitedListener
	closed   bool // guarded by listener.mu
	release  func()
	read     atomic.Int64
	asked    atomic.Bool // a request has come
}

func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.read.Add(int64(n))
	return n, err
}

func (c *limitedConn) Close() error {
	err := c.Conn.Close()
	if n := c.read.Swap(0); n > 0 && !c.asked.Load() {
		c.log.say("closed a connection that sent no HTTP request", "from", c.RemoteAddr().String(), "bytes", n)
	}
	c.release()
	return err
}

type connKey struct{}

// withConn lets a request find its connection.
func withConn(ctx context.Context, c net.Conn) context.Context {
	if t, ok := c.(*tls.Conn); ok {
		c = t.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

// hasAsked notes that a request has come on its connection.
func hasAsked(ctx context.Context) {
	if c, ok := ctx.Value(connKey{}).(*limitedConn); ok {
		c.asked.Store(true)
	}
}

// noise logs what strangers cause: a line a second, and how many were left out since the one before.
type noise struct {
	log   *slog.Logger
	clock timeservice.Clock

	mu      sync.Mutex // guards what follows
	last    flow.Time
	dropped int
}

// noiseEvery is the least time between two lines, in milliseconds.
const noiseEvery flow.Time = 1000

func (n *noise) say(text string, args ...any) {
	n.mu.Lock()
	now := n.clock.Now()
	if n.last != 0 && now >= n.last && now < n.last.Add(noiseEvery) {
		n.dropped++
		n.mu.Unlock()
		return
	}
	if n.dropped > 0 {
		args = append(args, "left-out", n.dropped)
	}
	n.last, n.dropped = now, 0
	n.mu.Unlock()
	n.log.Warn(text, args...)
}

// Write takes what net/http logs, such as TLS handshakes that fail.
func (n *noise) Write(b []byte) (int, error) {
	n.say(strings.TrimSpace(string(b)))
	return len(b), nil
}
