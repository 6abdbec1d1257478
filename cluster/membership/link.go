package membership

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-sockaddr"
	"github.com/hashicorp/memberlist"

	"github.com/weirstream/weir/internal/network"
)

const (
	// maxStreams that others have opened may be there at a time; further ones are closed.
	maxStreams = 64
	// maxPacket, in bytes, is the limit of UDP.
	maxPacket = 64 << 10
	// acceptPause keeps a failing socket from spinning.
	acceptPause = 100 * time.Millisecond
)

// link is memberlist's transport on the node's network, with connections that are guarded (guard.go) and calls that end
// with Close.
type link struct {
	m       *Membership
	tcp     net.Listener
	udp     net.PacketConn
	streams chan net.Conn
	packets chan *memberlist.Packet
	open    atomic.Int32
	stopped chan struct{}
	// counts accept and receive, which Shutdown waits for
	running sync.WaitGroup
	once    sync.Once
	closing error
}

var _ memberlist.NodeAwareTransport = (*link)(nil)

func newLink(m *Membership, host string, port int) (l *link, err error) {
	l = &link{m: m, streams: make(chan net.Conn), packets: make(chan *memberlist.Packet), stopped: make(chan struct{})}
	// With port 0 UDP may find the port that TCP was given taken: then another one is tried.
	tries := 1
	if port == 0 {
		tries = 10
	}
	for range tries {
		if err = l.listen(m.cfg.Network, host, port); err == nil {
			l.running.Go(l.accept)
			l.running.Go(l.receive)
			return l, nil
		}
	}
	return nil, err
}

func (l *link) listen(n network.Network, host string, port int) (err error) {
	if l.tcp, err = n.Listen(net.JoinHostPort(host, strconv.Itoa(port))); err != nil {
		return err
	}
	if l.udp, err = n.ListenPacket(net.JoinHostPort(host, strconv.Itoa(l.port()))); err != nil {
		return errors.Join(err, l.tcp.Close())
	}
	return nil
}

// port is that of TCP and UDP.
func (l *link) port() int { return l.tcp.Addr().(*net.TCPAddr).Port }

// survives reports whether to try a socket again after an error.
func (l *link) survives(err error) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	l.m.quiet.Warn("gossip cannot receive", "error", err)
	return l.m.sleep(acceptPause)
}

func (l *link) accept() {
	for {
		c, err := l.tcp.Accept()
		if err != nil {
			if !l.survives(err) {
				return
			}
			continue
		}
		if l.open.Add(1) > maxStreams {
			l.open.Add(-1)
			l.m.quiet.Warn("gossip closes a connection: there are too many", "limit", maxStreams)
			c.Close()
			continue
		}
		g := &guard{Conn: c, encrypted: l.m.ring != nil, closed: func() { l.open.Add(-1) }}
		select {
		case l.streams <- g:
		case <-l.stopped:
			g.Close()
		}
	}
}

func (l *link) receive() {
	b := make([]byte, maxPacket)
	for {
		n, from, err := l.udp.ReadFrom(b)
		if err != nil && !l.survives(err) {
			return
		}
		if n == 0 { // memberlist needs the type in the first byte
			continue
		}
		select {
		case l.packets <- &memberlist.Packet{Buf: slices.Clone(b[:n]), From: from, Timestamp: l.m.cfg.Clock.Now().Std()}:
		case <-l.stopped:
		}
	}
}

// FinalAdvertiseAddr implements memberlist.Transport. Without ip it is the bound address, or a private one of this
// machine if all are bound.
func (l *link) FinalAdvertiseAddr(ip string, port int) (net.IP, int, error) {
	if ip == "" {
		bound := l.tcp.Addr().(*net.TCPAddr)
		if !bound.IP.IsUnspecified() {
			return bound.IP, bound.Port, nil
		}
		private, err := sockaddr.GetPrivateIP()
		if err != nil {
			return nil, 0, fmt.Errorf("cannot list the addresses of this machine: %w", err)
		}
		if private == "" {
			return nil, 0, errors.New("this machine has no private IP address")
		}
		ip, port = private, bound.Port
	}
	parsed := net.ParseIP(ip)
	if parsed == nil {
		return nil, 0, fmt.Errorf("cannot parse %q as an IP address", ip)
	}
	if short := parsed.To4(); short != nil {
		parsed = short
	}
	return parsed, port, nil
}

// PacketCh implements memberlist.Transport.
func (l *link) PacketCh() <-chan *memberlist.Packet { return l.packets }

// StreamCh implements memberlist.Transport.
func (l *link) StreamCh() <-chan net.Conn { return l.streams }

// WriteTo implements memberlist.Transport.
func (l *link) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := net.ResolveUDPAddr("udp", addr)
	if err == nil {
		_, err = l.udp.WriteTo(b, to)
	}
	return l.m.cfg.Clock.Now().Std(), err
}

// WriteToAddress implements memberlist.NodeAwareTransport.
func (l *link) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	return l.WriteTo(b, a.Addr)
}

// DialTimeout implements memberlist.Transport.
func (l *link) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(l.m.ctx, timeout)
	defer cancel()
	c, err := l.m.cfg.Network.Dial(ctx, addr)
	if errors.Is(err, syscall.ECONNREFUSED) {
		l.m.Refused(addr)
	}
	if err != nil {
		return nil, err
	}
	return &guard{Conn: c, encrypted: l.m.ring != nil, closed: func() {}}, nil
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (l *link) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return l.DialTimeout(a.Addr, timeout)
}

// Shutdown implements memberlist.Transport.
func (l *link) Shutdown() error {
	l.once.Do(func() {
		close(l.stopped)
		l.closing = errors.Join(l.tcp.Close(), l.udp.Close())
		l.running.Wait()
	})
	return l.closing
}
