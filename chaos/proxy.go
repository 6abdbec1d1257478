package chaos

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// stranger is the end of a link that is no node: nothing happens to it.
	stranger = -1
	// chunk is how many bytes are passed on at a time.
	chunk = 32 << 10
	// stallPoll is how often a link that is cut is looked at.
	stallPoll = 5 * time.Millisecond
	// slowDelay is what each chunk or packet waits on a slow link.
	slowDelay = 80 * time.Millisecond
	// On a lossy link every lossOneIn-th packet is lost, and a connection stands still for lossStall as often: what was lost
	// is sent again.
	lossOneIn = 6
	lossStall = 300 * time.Millisecond
	// dialLimit is how long a node may take to accept.
	dialLimit = 2 * time.Second
)

// proxy is a network in userspace: each node advertises addresses of this process, which passes on what comes, and tells
// by the sender's port which node it is from. HTTP is not passed through it.
//
// A connection cannot lose bytes, so on a link that is cut it stands still in that direction, as a real one would seem to.
type proxy struct {
	notes  []string
	links  *links
	nodes  []*proxied
	behind *plain         // holds the ports that the nodes listen on
	work   sync.WaitGroup // all goroutines: ended by Close
	ends   context.CancelFunc
	ctx    context.Context
}

// proxied is one node behind the proxy.
type proxied struct {
	own   ports // where it listens
	front ports // where others reach it; no http
	pid   atomic.Int64
}

// links is what happens between nodes.
type links struct {
	n     int
	cuts  []atomic.Int32 // by from*n+to, how many faults cut it
	slow  []atomic.Int32 // by node
	lossy []atomic.Int32 // by sending node
	count atomic.Int64   // of what went over lossy links
}

func newLinks(n int) *links {
	return &links{n: n, cuts: make([]atomic.Int32, n*n), slow: make([]atomic.Int32, n), lossy: make([]atomic.Int32, n)}
}

func (l *links) cut(from, to int) bool {
	return from != stranger && to != stranger && l.cuts[from*l.n+to].Load() > 0
}

// delay is what the next chunk from one node to another waits.
func (l *links) delay(from, to int) (d time.Duration) {
	if from == stranger || to == stranger {
		return 0
	}
	if l.slow[from].Load() > 0 || l.slow[to].Load() > 0 {
		d = slowDelay
	}
	if l.loses(from) {
		d += lossStall
	}
	return d
}

// loses reports whether the next packet of a node is lost.
func (l *links) loses(from int) bool {
	return from != stranger && l.lossy[from].Load() > 0 && l.count.Add(1)%lossOneIn == 0
}

// open waits while a link is cut. It returns false when ctx has ended.
func (l *links) open(ctx context.Context, from, to int) bool {
	for ctx.Err() == nil && l.cut(from, to) {
		pause(ctx, stallPoll)
	}
	return ctx.Err() == nil
}

// pump passes on what one node says to another, until one of them ends or ctx does. The end, too, is only seen once the
// link is open.
func (l *links) pump(ctx context.Context, to io.Writer, from io.Reader, sender, receiver int) {
	b := make([]byte, chunk)
	for {
		n, err := from.Read(b)
		if !l.open(ctx, sender, receiver) {
			return
		}
		if d := l.delay(sender, receiver); d > 0 {
			pause(ctx, d)
		}
		if n > 0 {
			if _, werr := to.Write(b[:n]); werr != nil {
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// newProxy listens for so many nodes.
func newProxy(nodes int) (*proxy, error) {
	behind, err := newPlain(nodes)
	if err != nil {
		return nil, err
	}
	p := &proxy{links: newLinks(nodes), behind: behind}
	p.ctx, p.ends = context.WithCancel(context.Background())
	for _, own := range behind.nodes {
		p.nodes = append(p.nodes, &proxied{own: own})
	}
	for i := range nodes {
		if err := p.listen(i); err != nil {
			return nil, errors.Join(err, p.Close())
		}
	}
	return p, nil
}

// listen opens the front of a node.
func (p *proxy) listen(i int) error {
	n := p.nodes[i]
	packets, gossip, err := both()
	if err != nil {
		return err
	}
	p.passPackets(packets, i)
	n.front.gossip = port(gossip.Addr())
	p.accept(gossip, i, n.own.gossip)
	for _, s := range []struct{ front, own *int }{{&n.front.control, &n.own.control}, {&n.front.raft, &n.own.raft}, {&n.front.data, &n.own.data}} {
		l, err := net.Listen("tcp", local(0))
		if err != nil {
			return err
		}
		*s.front = port(l.Addr())
		p.accept(l, i, *s.own)
	}
	return nil
}

// both opens one port for connections and packets.
func both() (net.PacketConn, net.Listener, error) {
	var last error
	for range 20 { // the port that is free for connections may be taken for packets
		l, err := net.Listen("tcp", local(0))
		if err != nil {
			return nil, nil, err
		}
		u, err := net.ListenPacket("udp", l.Addr().String())
		if err == nil {
			return u, l, nil
		}
		last = errors.Join(err, l.Close())
	}
	return nil, nil, last
}

func port(a net.Addr) int {
	_, text, _ := net.SplitHostPort(a.String())
	n, _ := strconv.Atoi(text)
	return n
}

// spawn runs something until Close.
func (p *proxy) spawn(f func()) {
	// Ended by Close: p.ctx and the connections it closes.
	p.work.Go(f)
}

func (p *proxy) accept(l net.Listener, to, back int) {
	p.spawn(func() { <-p.ctx.Done(); _ = l.Close() })
	p.spawn(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			p.spawn(func() { p.pass(c, to, back) })
		}
	})
}

// pass joins a connection with the node that it is for.
func (p *proxy) pass(c net.Conn, to, back int) {
	defer func() { _ = c.Close() }()
	from := p.owner(port(c.RemoteAddr()))
	if !p.links.open(p.ctx, from, to) {
		return
	}
	n, err := net.DialTimeout("tcp", local(back), dialLimit)
	if err != nil {
		return
	}
	defer func() { _ = n.Close() }()
	ctx, cancel := context.WithCancel(p.ctx)
	p.spawn(func() { p.links.pump(ctx, n, c, from, to); cancel() })
	p.spawn(func() { p.links.pump(ctx, c, n, to, from); cancel() })
	<-ctx.Done()
}

// passPackets passes on gossip. Its sender is told by its port, which is where it listens too.
func (p *proxy) passPackets(u net.PacketConn, to int) {
	p.spawn(func() { <-p.ctx.Done(); _ = u.Close() })
	p.spawn(func() {
		b := make([]byte, 64<<10)
		for {
			n, from, err := u.ReadFrom(b)
			if err != nil {
				return
			}
			target := &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: p.nodes[to].own.gossip}
			sender := stranger
			for i, node := range p.nodes {
				if node.own.gossip == port(from) {
					sender = i
				}
			}
			if p.links.cut(sender, to) || p.links.loses(sender) {
				continue
			}
			packet := append([]byte{}, b[:n]...)
			if d := p.links.delay(sender, to); d > 0 {
				p.spawn(func() { pause(p.ctx, d); _, _ = u.WriteTo(packet, target) })
				continue
			}
			_, _ = u.WriteTo(packet, target) // a node that is down: lost, as packets are
		}
	})
}

// owner is the node whose process has a connection from this port of loopback.
func (p *proxy) owner(from int) int {
	inode := inodeOf("/proc/net/tcp", from)
	if inode == "" {
		return stranger
	}
	want := "socket:[" + inode + "]"
	for i, n := range p.nodes {
		pid := n.pid.Load()
		if pid == 0 {
			continue
		}
		fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
		for _, fd := range fds {
			if at, err := os.Readlink(fd); err == nil && at == want {
				return i
			}
		}
	}
	return stranger
}

// inodeOf finds the socket with that local port that is connected, in a table such as /proc/net/tcp.
func inodeOf(table string, port int) string {
	f, err := os.Open(table)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }()
	end := fmt.Sprintf(":%04X", port)
	const connected = "01"
	for lines := bufio.NewScanner(f); lines.Scan(); {
		fields := strings.Fields(lines.Text())
		if len(fields) > 9 && strings.HasSuffix(fields[1], end) && fields[3] == connected {
			return fields[9]
		}
	}
	return ""
}

// Name implements Network.
func (p *proxy) Name() string { return "a proxy in this process, on loopback" }

// Notes implements Network.
func (p *proxy) Notes() []string {
	if _, err := os.Stat("/proc/net/tcp"); err != nil {
		return append(p.notes, "no /proc/net/tcp: connections cannot be told apart, and only gossip is cut")
	}
	return p.notes
}

// Command implements Network.
func (p *proxy) Command(_ int, argv []string) []string { return argv }

// Settings implements Network.
func (p *proxy) Settings(node int) []string {
	f := p.nodes[node].front
	return append(p.nodes[node].own.settings(),
		"weir.gossip.advertise="+local(f.gossip), "weir.control.advertise="+local(f.control),
		"weir.raft.advertise="+local(f.raft), "weir.data.advertise="+local(f.data))
}

// Gossip implements Network.
func (p *proxy) Gossip(node int) string { return local(p.nodes[node].front.gossip) }

// HTTP implements Network.
func (p *proxy) HTTP(node int) string { return local(p.nodes[node].own.http) }

// Started implements Network.
func (p *proxy) Started(node, pid int) { p.nodes[node].pid.Store(int64(pid)) }

// Cut implements Network.
func (p *proxy) Cut(from, to int, on bool) error {
	p.links.cuts[from*p.links.n+to].Add(step(on))
	return nil
}

// Slow implements Network.
func (p *proxy) Slow(node int, on bool) error {
	p.links.slow[node].Add(step(on))
	return nil
}

// Lossy implements Network.
func (p *proxy) Lossy(ctx context.Context, node int) error {
	p.links.lossy[node].Add(1)
	defer p.links.lossy[node].Add(-1)
	<-ctx.Done()
	return nil
}

func step(on bool) int32 {
	if on {
		return 1
	}
	return -1
}

// CanCut implements Network.
func (p *proxy) CanCut() bool { return true }

// CanSlow implements Network.
func (p *proxy) CanSlow() bool { return true }

// Close implements Network.
func (p *proxy) Close() error {
	p.ends()
	p.work.Wait()
	return p.behind.Close()
}
