package consensus

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/cluster"
)

// Limits of connections between servers.
const (
	// helloTimeout is how long the other side has for TLS and hello, unless Config says otherwise.
	helloTimeout = 2 * time.Second
	// ioTimeout is the least time that a request of raft has; more for snapshots, by their size.
	ioTimeout = 2 * time.Second
	// maxGreeting connections may be before their hello at a time; further ones are closed.
	maxGreeting = 64
	// poolSize is how many idle connections are kept to each server.
	poolSize = 3
	// maxOpen connections may be there at a time, of both directions; a cluster of nine has some dozens.
	maxOpen = 512
)

// stream carries connections between servers, with TLS when it is configured. It is raft's StreamLayer.
type stream struct {
	cfg       *Config
	log       *slog.Logger
	listener  net.Listener
	advertise string
	ready     chan net.Conn
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	greeting  chan struct{}
	// counts the goroutines that Close waits for
	running sync.WaitGroup
	// guards open
	mu   sync.Mutex
	open map[*tracked]bool // nil after Close
}

// tracked is a connection that ends with its stream: raft leaves those that it reads from, and idle ones, open.
type tracked struct {
	net.Conn
	s *stream
}

// Close implements net.Conn.
func (c *tracked) Close() error {
	c.s.mu.Lock()
	delete(c.s.open, c)
	c.s.mu.Unlock()
	return c.Conn.Close()
}

func (s *stream) track(c net.Conn) (net.Conn, error) {
	t := &tracked{c, s}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.open == nil:
		return nil, net.ErrClosed
	case len(s.open) >= maxOpen:
		return nil, fmt.Errorf("the limit of %d open connections is reached", maxOpen)
	}
	s.open[t] = true
	return t, nil
}

var _ raft.StreamLayer = (*stream)(nil)

func listen(cfg *Config, log *slog.Logger) (*stream, error) {
	l, err := cfg.Network.Listen(cfg.Bind)
	if err != nil {
		return nil, &cluster.ListenError{What: "raft", Address: cfg.Bind, Err: err}
	}
	s := &stream{
		cfg: cfg, log: log, listener: l, advertise: cfg.Advertise,
		ready: make(chan net.Conn), greeting: make(chan struct{}, maxGreeting),
		open: map[*tracked]bool{},
	}
	if s.advertise == "" {
		addr := l.Addr().(*net.TCPAddr)
		if addr.IP.IsUnspecified() {
			_ = l.Close()
			return nil, fmt.Errorf("raft listens on all addresses (%s): set the address to advertise", cfg.Bind)
		}
		s.advertise = addr.String()
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.running.Add(1)
	// stopped by Close, which closes the listener
	go s.accept()
	return s, nil
}

func (s *stream) accept() {
	defer s.running.Done()
	for {
		c, err := s.listener.Accept()
		if err != nil {
			if s.ctx.Err() != nil {
				return
			}
			s.log.Warn("raft cannot accept a connection", "error", err)
			if !s.pause() {
				return
			}
			continue
		}
		select {
		case s.greeting <- struct{}{}:
		default:
			s.log.Warn("raft closes a connection: too many have said nothing yet", "peer", host(c), "limit", maxGreeting)
			_ = c.Close()
			continue
		}
		s.running.Add(1)
		// ends with the hello, within helloTimeout, or with Close
		go s.welcome(c)
	}
}

// pause keeps a failing Accept from spinning.
func (s *stream) pause() bool {
	over := make(chan struct{})
	alarm := s.cfg.Clock.AfterFunc(100*time.Millisecond, func() { close(over) })
	select {
	case <-over:
		return true
	case <-s.ctx.Done():
		alarm.Stop()
		return false
	}
}

func host(c net.Conn) string {
	h, _, _ := net.SplitHostPort(c.RemoteAddr().String()) // a TCP address has a port
	return h
}

func (s *stream) welcome(raw net.Conn) {
	defer s.running.Done()
	ctx, cancel := context.WithTimeout(s.ctx, s.cfg.HelloTimeout)
	c, err := s.shake(ctx, raw)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("no handshake within %v", s.cfg.HelloTimeout)
	}
	cancel()
	<-s.greeting
	if err != nil {
		s.log.Warn("raft refuses a connection", "peer", host(raw), "error", err)
		_ = raw.Close()
		return
	}
	select {
	case s.ready <- c:
	case <-s.ctx.Done():
		_ = c.Close()
	}
}

func (s *stream) shake(ctx context.Context, raw net.Conn) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() }) // wakes whatever reads
	defer stop()
	c := raw
	if s.cfg.ServerTLS != nil {
		t := tls.Server(raw, s.cfg.ServerTLS)
		if err := t.HandshakeContext(ctx); err != nil {
			return nil, fmt.Errorf("TLS: %w", cluster.HandshakeError(err))
		}
		c = t
	}
	if _, err := receive(c, s.cfg.ClusterID(), s.cfg.NodeID); err != nil {
		return nil, err
	}
	return s.track(c)
}

// Dial implements raft.StreamLayer. If to is an endpoint, only that server accepts the connection.
func (s *stream) Dial(to raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	id, address := splitEndpoint(to)
	if id == s.cfg.NodeID {
		return s.dialSelf(ctx)
	}
	if strings.HasPrefix(address, unlogged) {
		return nil, fmt.Errorf("gossip has not shown the address of node %s yet", id)
	}
	c, err := s.dial(ctx, id, address)
	if err != nil && ctx.Err() != nil { // whatever the closed connection has reported
		return nil, fmt.Errorf("raft of %s: %w", address, ctx.Err())
	}
	return c, err
}

// dialSelf connects to this server within the process, because its advertised address may not be reachable from here.
func (s *stream) dialSelf(ctx context.Context) (net.Conn, error) {
	near, far := net.Pipe()
	c, err := s.track(near)
	if err != nil {
		return nil, err
	}
	select {
	case s.ready <- far:
		return c, nil
	case <-ctx.Done():
		return nil, errors.Join(ctx.Err(), c.Close())
	}
}

func (s *stream) dial(ctx context.Context, id, address string) (net.Conn, error) {
	raw, err := s.cfg.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	defer stop()
	c := raw
	if s.cfg.ClientTLS != nil {
		cfg := s.cfg.ClientTLS
		if cfg.ServerName == "" && !cfg.InsecureSkipVerify {
			cfg = cfg.Clone()
			cfg.ServerName, _, _ = net.SplitHostPort(address) // it has just been dialed
		}
		t := tls.Client(raw, cfg)
		if err := t.HandshakeContext(ctx); err != nil {
			_ = raw.Close()
			return nil, fmt.Errorf("TLS with %s: %w", address, cluster.HandshakeError(err))
		}
		c = t
	}
	if err := greet(c, hello{s.cfg.ClusterID(), s.cfg.NodeID + calls + id}); err != nil {
		_ = raw.Close()
		return nil, fmt.Errorf("raft of %s: %w", address, cluster.HandshakeError(err))
	}
	if c, err = s.track(c); err != nil {
		_ = raw.Close()
	}
	return c, err
}

// Accept implements net.Listener.
func (s *stream) Accept() (net.Conn, error) {
	select {
	case c := <-s.ready:
		return c, nil
	case <-s.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (s *stream) Close() error {
	s.cancel()
	err := s.listener.Close()
	s.running.Wait()
	s.mu.Lock()
	open := s.open
	s.open = nil
	s.mu.Unlock()
	for c := range open {
		_ = c.Conn.Close() // others have given it up
	}
	return err
}

// Addr implements net.Listener.
func (s *stream) Addr() net.Addr { return address(s.advertise) }

// address is a host:port that others connect to; it need not be one of this machine.
type address string

func (a address) Network() string { return "tcp" }
func (a address) String() string  { return string(a) }
