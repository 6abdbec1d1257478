package bubble

import (
	"context"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// firstFreePort is where port 0 starts.
const firstFreePort = 40_000

// fabric is the network of one test.
type fabric struct {
	// mu guards the fabric, and all of its hosts and sockets.
	mu        sync.Mutex
	listeners map[int]*listener
	packets   map[int]*packetConn
	owners    map[int]*Host // who has listened on a port last
	cuts      map[[2]*Host]bool
	waiting   map[*signal]int // all that a repair may concern
	nextPort  int
}

func newFabric() *fabric {
	return &fabric{
		listeners: map[int]*listener{}, packets: map[int]*packetConn{}, owners: map[int]*Host{}, cuts: map[[2]*Host]bool{},
		waiting: map[*signal]int{}, nextPort: firstFreePort,
	}
}

// signal wakes those who wait for a socket.
type signal struct{ sync.Cond }

func (f *fabric) newSignal() *signal { return &signal{sync.Cond{L: &f.mu}} }

// wake is Broadcast for a caller that does not hold the lock.
func (s *signal) wake() {
	s.L.Lock()
	defer s.L.Unlock()
	s.Broadcast()
}

// wait releases f.mu until s is signalled, or until the deadline if that is not zero.
func (f *fabric) wait(s *signal, deadline time.Time) {
	if !deadline.IsZero() {
		defer time.AfterFunc(time.Until(deadline), s.wake).Stop()
	}
	f.waiting[s]++
	s.Wait()
	f.waiting[s]--
	if f.waiting[s] == 0 {
		delete(f.waiting, s)
	}
}

func expired(deadline time.Time) bool { return !deadline.IsZero() && !time.Now().Before(deadline) }

func (f *fabric) freePort() int {
	for f.nextPort++; f.owners[f.nextPort] != nil; {
		f.nextPort++
	}
	return f.nextPort
}

// Host is one machine. It implements network.Network.
type Host struct {
	*fabric
	isolated, crashed bool
	sockets           []func() // each closes one
}

// Isolate cuts h off from all other hosts, or reconnects it. To the others it is a dead machine: packets are lost, and
// connections and attempts to connect hang until the repair. A process that has only ended refuses connections instead.
func (h *Host) Isolate(isolated bool) { h.change(func() { h.isolated = isolated }) }

// Cut is like Isolate, for only the link between h and other.
func (h *Host) Cut(other *Host, cut bool) {
	h.change(func() { h.cuts[[2]*Host{h, other}], h.cuts[[2]*Host{other, h}] = cut, cut })
}

// Crash closes all sockets of h, as the kernel does for a process that is killed. h cannot connect any more, so what
// runs on it can then be stopped without a word to the others.
func (h *Host) Crash() {
	h.change(func() {
		h.crashed = true
		for _, shut := range h.sockets {
			shut()
		}
	})
}

func (f *fabric) change(fault func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	fault()
	for s := range f.waiting {
		s.Broadcast()
	}
}

// reaches reports whether traffic passes between h and other, which is nil for a port that nobody has used.
func (h *Host) reaches(other *Host) bool {
	return h == other || !h.isolated && (other == nil || !other.isolated) && !h.cuts[[2]*Host{h, other}]
}

var loopback = net.IPv4(127, 0, 0, 1)

// parse splits an address. foreign is the error for one that is not of this machine.
func parse(address string, foreign syscall.Errno) (net.IP, int, error) {
	host, p, err := net.SplitHostPort(address)
	if err != nil {
		return nil, 0, err
	}
	port, err := strconv.ParseUint(p, 10, 16)
	if err != nil {
		return nil, 0, &net.AddrError{Err: "invalid port", Addr: address}
	}
	ip := net.ParseIP(host)
	switch {
	case host == "":
		ip = net.IPv4zero
	case host == "localhost":
		ip = loopback
	case ip == nil:
		return nil, 0, &net.DNSError{Err: "no such host", Name: host, IsNotFound: true}
	case !ip.IsLoopback() && !ip.IsUnspecified():
		return nil, 0, foreign
	}
	return ip, int(port), nil
}

// bind finds the port for a new socket among those that are open.
func bind[Socket any](h *Host, protocol, address string, open map[int]*Socket) (net.IP, int, error) {
	ip, port, err := parse(address, syscall.EADDRNOTAVAIL)
	if err == nil && open[port] != nil {
		err = os.NewSyscallError("bind", syscall.EADDRINUSE)
	}
	if err != nil {
		return nil, 0, &net.OpError{Op: "listen", Net: protocol, Err: err}
	}
	if port == 0 {
		port = h.freePort()
	}
	h.owners[port] = h
	return ip, port, nil
}

// Listen implements network.Network.
func (h *Host) Listen(address string) (net.Listener, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	ip, port, err := bind(h, "tcp", address, h.listeners)
	if err != nil {
		return nil, err
	}
	l := &listener{host: h, address: &net.TCPAddr{IP: ip, Port: port}, changed: h.newSignal()}
	h.listeners[port], h.sockets = l, append(h.sockets, l.shut)
	return l, nil
}

// Dial implements network.Network.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	ip, port, err := parse(address, syscall.ENETUNREACH)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
	}
	to, ended := &net.TCPAddr{IP: ip, Port: port}, h.newSignal()
	defer context.AfterFunc(ctx, ended.wake)()
	h.mu.Lock()
	defer h.mu.Unlock()
	for ctx.Err() == nil && !h.reaches(h.owners[port]) {
		h.wait(ended, time.Time{})
	}
	l := h.listeners[port]
	switch {
	case ctx.Err() != nil:
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: to, Err: ctx.Err()}
	case h.crashed:
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: to, Err: net.ErrClosed}
	case l == nil:
		return nil, &net.OpError{Op: "dial", Net: "tcp", Addr: to, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
	}
	near := &conn{host: h, address: &net.TCPAddr{IP: loopback, Port: h.freePort()}, changed: h.newSignal()}
	far := &conn{host: l.host, address: to, changed: h.newSignal(), peer: near}
	near.peer, l.backlog = far, append(l.backlog, far)
	h.sockets = append(h.sockets, near.shut)
	l.host.sockets = append(l.host.sockets, far.shut)
	l.changed.Broadcast()
	return near, nil
}

// ListenPacket implements network.Network.
func (h *Host) ListenPacket(address string) (net.PacketConn, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	ip, port, err := bind(h, "udp", address, h.packets)
	if err != nil {
		return nil, err
	}
	c := &packetConn{host: h, address: &net.UDPAddr{IP: ip, Port: port}, changed: h.newSignal()}
	h.packets[port], h.sockets = c, append(h.sockets, c.shut)
	return c, nil
}
