package dataplane

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/rawconn"
)

// Server is the consumers' end: the connections that other processes have dialed.
type Server struct {
	opt    *Options
	router *Router
	ln     net.Listener

	// mu guards what follows.
	mu     sync.Mutex
	conns  map[*incoming]struct{}
	closed bool
	// running counts the server's goroutines; Close waits for them.
	running sync.WaitGroup
}

// NewServer serves ln, which it owns from then on, until Close.
func NewServer(ln net.Listener, o Options, r *Router) (*Server, error) {
	opt, err := o.complete()
	if err != nil {
		return nil, err
	}
	s := &Server{opt: opt, router: r, ln: ln, conns: map[*incoming]struct{}{}}
	s.running.Add(1)
	// Ends when ln is closed.
	go func() {
		defer s.running.Done()
		s.accept()
	}()
	return s, nil
}

// Addr is where the server listens.
func (s *Server) Addr() net.Addr { return s.ln.Addr() }

// Close stops listening, fails all channels, and waits for the server's goroutines. Consumers are called back meanwhile.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closed = true
	all := make([]*incoming, 0, len(s.conns))
	for c := range s.conns {
		all = append(all, c)
	}
	s.mu.Unlock()
	err := s.ln.Close()
	for _, c := range all {
		c.fail(ErrClosed)
	}
	s.running.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

func (s *Server) accept() {
	for {
		raw, err := s.ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // no file descriptors, say: there will be again
			s.opt.Log.Error("data server cannot accept a connection", "address", s.Addr().String(), "error", err)
			if !s.pause() {
				return
			}
			continue
		}
		s.serve(raw)
	}
}

// pause waits for a moment. It reports whether the server is still open.
func (s *Server) pause() bool {
	over := make(chan struct{})
	s.opt.Clock.AfterFunc(s.opt.Limits.Ping, func() { close(over) })
	<-over
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.closed
}

// serve runs a connection on a goroutine of its own.
func (s *Server) serve(raw net.Conn) {
	address := raw.RemoteAddr().String()
	c := &incoming{server: s, router: s.router, address: address, channels: map[uint32]*inlet{}, conn: newConn(s.opt, "data connection from "+address)}
	s.mu.Lock()
	full := len(s.conns) >= s.opt.Limits.MaxConnections
	if full || s.closed {
		s.mu.Unlock()
		_ = raw.Close()
		if full {
			s.opt.Log.Warn("data connection refused: too many", "address", address, "limit", s.opt.Limits.MaxConnections)
		}
		return
	}
	s.conns[c] = struct{}{}
	s.running.Add(1)
	s.mu.Unlock()
	c.attach(raw)
	// Ends when the connection fails, at the latest with Close.
	go func() {
		defer s.running.Done()
		c.fail(c.run(raw))
	}()
}

func (s *Server) drop(c *incoming) {
	s.mu.Lock()
	delete(s.conns, c)
	s.mu.Unlock()
}

// incoming is one connection that another process has dialed.
type incoming struct {
	conn
	server  *Server
	router  *Router
	address string

	// These are guarded by conn.mu.
	channels map[uint32]*inlet
	newest   uint32 // channel
	member   string // "" until it has said hello
}

// run says hello and reads until something fails.
func (c *incoming) run(raw net.Conn) error {
	c.after(c.opt.Limits.HelloTimeout, func() {
		c.fail(fmt.Errorf("no HELLO came within %v", c.opt.Limits.HelloTimeout))
	})
	r := newFrameReader(c, 0)
	if err := c.hello(raw, r); err != nil {
		return err
	}
	c.after(c.opt.Limits.Ping, func() { c.tick(c.fail, func() {}) })
	c.server.running.Add(1)
	// Ends when the connection fails.
	go func() {
		defer c.server.running.Done()
		if err := c.out.run(c.tls, c.dead); err != nil {
			c.fail(err)
		}
	}()
	r.max = c.opt.Limits.MaxFrame
	return c.read(r)
}

func (c *incoming) read(r *frameReader) error {
	for {
		h, payload, err := r.next()
		if err != nil {
			return lost(err)
		}
		if err := c.handle(h, payload); err != nil {
			return err
		}
	}
}

// hello is everything before the first OPEN.
func (c *incoming) hello(raw net.Conn, r *frameReader) error {
	if c.opt.ServerTLS != nil {
		cfg, err := c.opt.ServerTLS()
		if err != nil {
			return fmt.Errorf("TLS: %w", err)
		}
		secure := tls.Server(rawconn.Wrap(raw), cfg)
		if err := secure.Handshake(); err != nil {
			return fmt.Errorf("TLS: %w", cluster.HandshakeError(err))
		}
		c.tls = secure
	}
	h, payload, err := r.next()
	switch {
	case err != nil:
		return fmt.Errorf("no HELLO: %w", lost(err))
	case h.kind != hello:
		return fmt.Errorf("%w: a %v instead of HELLO", errGarbage, h.kind)
	}
	g, err := parseGreeting(payload)
	if err != nil && h.number == protocol {
		return err
	}
	if why := c.opt.refusal(h.number, g); why != "" {
		if err := sayHello(c.tls, header{kind: refuse}, []byte(why[:min(len(why), maxText)])); err != nil {
			return err
		}
		return errors.New(why)
	}
	c.mu.Lock()
	c.who = fmt.Sprintf("data connection from %s at %s", g.member, c.address)
	c.member = g.member
	c.mu.Unlock()
	return sayHello(c.tls, header{kind: hello, number: protocol}, c.opt.greeting())
}

func (c *incoming) handle(h header, payload []byte) error {
	switch h.kind {
	case ping:
		return c.onPing(h)
	case data:
		i, err := c.find(h.channel)
		if err != nil || i == nil {
			return err
		}
		return i.take(h, payload)
	case open:
		return c.onOpen(h, payload)
	case closing:
		i, err := c.find(h.channel)
		if err != nil || i == nil {
			return err
		}
		c.remove(i.id)
		i.lost(nil)
		return nil
	}
	return fmt.Errorf("%w: a %v from a producer's end", errGarbage, h.kind)
}

// onPing takes a keep-alive, or what Channel.SetBehind has sent. Ends that do not know the latter take it for the former.
func (c *incoming) onPing(h header) error {
	if h.channel == 0 {
		return nil
	}
	i, err := c.find(h.channel)
	if i != nil {
		i.behind.Store(h.number == 1)
	}
	return err
}

// find returns a channel, nil if it is closed, and an error if there never was one.
func (c *incoming) find(id uint32) (*inlet, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if id == 0 || id > c.newest {
		return nil, fmt.Errorf("%w: channel %d of %d", errGarbage, id, c.newest)
	}
	return c.channels[id], nil
}

func (c *incoming) onOpen(h header, payload []byte) error {
	o, err := parseOpening(payload)
	if err != nil {
		return err
	}
	i := &inlet{in: c, id: h.channel, open: o}
	c.mu.Lock()
	switch {
	case c.err != nil: // fail has told all channels, and would not tell this one
		err = errDead
	case h.channel != c.newest+1:
		err = fmt.Errorf("%w: channel %d is opened after channel %d", errGarbage, h.channel, c.newest)
	case len(c.channels) >= c.opt.Limits.MaxChannels:
		err = fmt.Errorf("more than %d channels on one connection", c.opt.Limits.MaxChannels)
	default:
		c.newest = h.channel
		c.channels[i.id] = i
	}
	c.mu.Unlock()
	if err != nil {
		return err
	}
	c.router.open(i)
	return nil
}

func (c *incoming) remove(id uint32) {
	c.mu.Lock()
	delete(c.channels, id)
	c.mu.Unlock()
}

// fail ends the connection and tells its channels (I2).
func (c *incoming) fail(err error) {
	if !c.endIf(nil, err) {
		return
	}
	c.server.drop(c)
	c.mu.Lock()
	all := inOrder(c.channels)
	clear(c.channels)
	who, greeted := c.who, c.member != ""
	c.mu.Unlock()
	err = fmt.Errorf("%s: %w", who, err)
	switch {
	case errors.Is(err, ErrClosed):
	case greeted && len(all) == 0 && errors.Is(err, errLost):
		c.opt.Log.Debug("data connection closed", "error", err)
	default:
		c.opt.Log.Warn("data connection failed", "channels", len(all), "error", err)
	}
	for _, i := range all {
		i.lost(err)
	}
}
