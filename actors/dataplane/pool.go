package dataplane

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"slices"
	"sync"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/internal/rawconn"
)

// Peer is a process that channels lead to.
type Peer struct {
	// Address is host:port of its server. If it is empty, the pool asks Options.Locate.
	Address string
	// Member is the incarnation that must answer there.
	Member string
}

// Pool is the producers' end: the connections that this process has dialed.
type Pool struct {
	opt *Options

	// mu guards what follows.
	mu     sync.Mutex
	links  map[way]*link
	closed bool
	// running counts the goroutines of links; Close waits for them.
	running sync.WaitGroup
}

// way is one of the connections to a peer, by number.
type way struct {
	peer   Peer
	number int
}

// NewPool makes the producers' end of a process.
func NewPool(o Options) (*Pool, error) {
	opt, err := o.complete()
	if err != nil {
		return nil, err
	}
	return &Pool{opt: opt, links: map[way]*link{}}, nil
}

// Open begins a channel to a lane of a subtask in another process, and dials that if need be. It does not wait: the channel
// is open when its producer is told of the first credit.
func (p *Pool) Open(peer Peer, at Open, c codec.BatchCodec, to Producer) (*Channel, error) {
	o := opening{at, c.Fingerprint()}
	if len(at.To.Job) > maxName || len(o.fingerprint) > maxFingerprint {
		return nil, fmt.Errorf("%v: the job's name has %d bytes and the codec's fingerprint %d; at most %d and %d can be sent", at, len(at.To.Job), len(o.fingerprint), maxName, maxFingerprint)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, ErrClosed
	}
	by := p.leastUsed(peer)
	if l := p.links[by]; l != nil {
		if ch, err := l.open(o, c, to); !errors.Is(err, errDead) {
			return ch, err
		}
	}
	l := newLink(p, by)
	p.links[by] = l
	ch, err := l.open(o, c, to)
	p.running.Add(1)
	// Ends when the link fails, at the latest with Close.
	go func() {
		defer p.running.Done()
		l.fail(l.run())
	}()
	return ch, err
}

// leastUsed is the connection to a peer with the fewest channels: a new one, while there are not all. p.mu is held.
func (p *Pool) leastUsed(peer Peer) (by way) {
	fewest := math.MaxInt
	for n := range p.opt.Limits.PerPeer {
		w := way{peer, n}
		l := p.links[w]
		if l == nil {
			return w
		}
		if used := l.used(); used < fewest {
			by, fewest = w, used
		}
	}
	return by
}

// Close fails all channels and waits for the pool's goroutines. Producers are called back meanwhile.
func (p *Pool) Close() {
	p.mu.Lock()
	p.closed = true
	links := make([]*link, 0, len(p.links))
	for _, l := range p.links {
		links = append(links, l)
	}
	p.mu.Unlock()
	for _, l := range links {
		l.fail(ErrClosed)
	}
	p.running.Wait()
}

func (p *Pool) drop(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.links[l.way] == l {
		delete(p.links, l.way)
	}
}

// link is one connection to a peer, from before it is dialed until it fails.
type link struct {
	conn
	pool *Pool
	way

	// These are guarded by conn.mu.
	channels map[uint32]*Channel
	next     uint32
	idle     int // ticks without channels
}

func newLink(p *Pool, by way) *link {
	who := "data connection to " + by.peer.Member
	if by.peer.Address != "" {
		who += " at " + by.peer.Address
	}
	return &link{conn: newConn(p.opt, who), pool: p, way: by, channels: map[uint32]*Channel{}}
}

// used is the number of channels.
func (l *link) used() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.channels)
}

var errDead = errors.New("the connection has failed")

func (l *link) open(o opening, c codec.BatchCodec, to Producer) (*Channel, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case l.err != nil:
		return nil, errDead
	case len(l.channels) >= l.opt.Limits.MaxChannels:
		return nil, fmt.Errorf("%s: %d channels are open, which is the limit; lower the parallelism or spread the job over more processes", l.who, len(l.channels))
	}
	l.next++
	ch := &Channel{link: l, id: l.next, at: o.Open, codec: c, to: to}
	l.channels[ch.id] = ch
	l.out.control(header{kind: open, channel: ch.id}, o.append(nil))
	return ch, nil
}

// run dials, says hello, and reads until something fails.
func (l *link) run() error {
	address, err := l.locate()
	if err != nil {
		return err
	}
	l.failAfterHelloTimeout("no answer", "")
	raw, err := l.dial(address)
	if err != nil {
		return err
	}
	if !l.attach(raw) {
		return errDead
	}
	r := newFrameReader(l, 0) // no DATA comes this way
	if err := l.hello(raw, address, r); err != nil {
		return err
	}
	l.after(l.opt.Limits.Ping, func() { l.tick(l.fail, l.look) })
	l.pool.running.Add(1)
	// Ends when the link fails.
	go func() {
		defer l.pool.running.Done()
		if err := l.out.run(l.tls, l.dead); err != nil {
			l.fail(err)
		}
	}()
	return l.read(r)
}

func (l *link) read(r *frameReader) error {
	for {
		h, payload, err := r.next()
		if err != nil {
			return lost(err)
		}
		if err := l.handle(h, payload); err != nil {
			return err
		}
	}
}

// dial connects; a link that fails meanwhile ends that.
func (l *link) dial(address string) (net.Conn, error) {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	// Ends with dial.
	go func() {
		select {
		case <-l.dead:
			stop()
		case <-ctx.Done():
		}
	}()
	return network.OrSystem(l.opt.Network).Dial(ctx, address)
}

// hello is everything before the first OPEN.
func (l *link) hello(raw net.Conn, address string, r *frameReader) error {
	if l.opt.ClientTLS != nil {
		cfg, err := l.opt.ClientTLS()
		if err != nil {
			return fmt.Errorf("TLS: %w", err)
		}
		secure := tls.Client(rawconn.Wrap(raw), serverName(cfg, address))
		if err := secure.Handshake(); err != nil {
			return fmt.Errorf("TLS: %w", cluster.HandshakeError(err))
		}
		l.tls = secure
	}
	if err := sayHello(l.tls, header{kind: hello, number: protocol}, l.opt.greeting()); err != nil {
		return err
	}
	h, payload, err := r.next()
	switch {
	case err != nil:
		return fmt.Errorf("no HELLO came back: %w", lost(cluster.HandshakeError(err)))
	case h.kind == refuse:
		return fmt.Errorf("refused: %q", payload[:min(len(payload), maxText)])
	case h.kind != hello:
		return fmt.Errorf("%w: a %v instead of HELLO", errGarbage, h.kind)
	}
	g, err := parseGreeting(payload)
	if err != nil && h.number == protocol {
		return err
	}
	if why := l.opt.refusal(h.number, g); why != "" {
		return errors.New(why)
	}
	if g.member != l.peer.Member {
		return fmt.Errorf("%q answers at this address: the process was restarted, or another one has its address", g.member)
	}
	return nil
}

// serverName is cfg for the host of address, unless cfg says itself what name to expect.
func serverName(cfg *tls.Config, address string) *tls.Config {
	if cfg.ServerName != "" || cfg.InsecureSkipVerify {
		return cfg
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil { // dialing refuses such an address
		return cfg
	}
	cfg = cfg.Clone()
	cfg.ServerName = host
	return cfg
}

// refusal says why a peer cannot be talked to; "" for nothing.
func (o *Options) refusal(version uint64, g greeting) string {
	own := o.Cluster()
	switch {
	case version != protocol:
		return fmt.Sprintf("member %q speaks version %d of the data protocol and member %q version %d: run the same release on all nodes", g.member, version, o.Member, protocol)
	case own != "" && g.cluster != "" && g.cluster != own:
		return fmt.Sprintf("member %q is of cluster %q and member %q of cluster %q: a node joined the wrong seeds, or two clusters share an address", g.member, g.cluster, o.Member, own)
	}
	return ""
}

func (l *link) handle(h header, payload []byte) error {
	switch h.kind {
	case ping:
		return nil
	case credit:
		return l.onCredit(h)
	case limiting:
		return l.onLimit(h)
	case closing:
		return l.onClose(h.channel, payload)
	}
	return fmt.Errorf("%w: a %v from a consumer's end", errGarbage, h.kind)
}

// find returns a channel, nil if it is closed, and an error if there never was one.
func (l *link) find(id uint32) (*Channel, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if id == 0 || id > l.next {
		return nil, fmt.Errorf("%w: channel %d of %d", errGarbage, id, l.next)
	}
	return l.channels[id], nil
}

func (l *link) onCredit(h header) error {
	ch, err := l.find(h.channel)
	if err != nil || ch == nil {
		return err
	}
	if h.number == 0 || h.number > maxCredit || ch.balance.Add(int32(h.number)) > maxCredit {
		return fmt.Errorf("%v: %d more frames were granted; the limit is %d in all", ch.at, h.number, maxCredit)
	}
	ch.to.Grant(int(h.number))
	return nil
}

func (l *link) onLimit(h header) error {
	ch, err := l.find(h.channel)
	if err != nil || ch == nil {
		return err
	}
	rows, frames := int32(h.number>>32), uint32(h.number)
	if rows < 0 || frames == 0 || frames > maxCredit {
		return fmt.Errorf("%w: %v: a limit of %d frames with %d rows", errGarbage, ch.at, frames, rows)
	}
	ch.limited.Store(isLimited(int(frames)))
	if p, ok := ch.to.(LimitedProducer); ok {
		p.Limit(int(rows), int(frames))
	}
	return nil
}

func (l *link) onClose(id uint32, text []byte) error {
	ch, err := l.find(id)
	if err != nil || ch == nil || !ch.end() {
		return err
	}
	if len(text) > 0 {
		ch.to.Fail(fmt.Errorf("%v on %s: %s", ch.at, l.peer.Member, plain(text)))
	}
	return nil
}

// look closes a link that nobody needs.
func (l *link) look() {
	unused := func() bool {
		if l.idle++; len(l.channels) > 0 {
			l.idle = 0
		}
		return int64(l.idle)*int64(l.opt.Limits.Ping) > int64(l.opt.Limits.IdleAfter)
	}
	if l.endIf(unused, errIdle) {
		l.pool.drop(l)
	}
}

// fail ends the link and tells its channels (I2).
func (l *link) fail(err error) {
	if !l.endIf(nil, err) {
		return
	}
	l.pool.drop(l)
	l.mu.Lock()
	all := inOrder(l.channels)
	clear(l.channels)
	l.mu.Unlock()
	err = fmt.Errorf("%s: %w", l.who, err)
	if !errors.Is(err, ErrClosed) {
		l.opt.Log.Warn("data connection failed", "peer", l.peer.Member, "address", l.peer.Address, "channels", len(all), "error", err)
	}
	for _, ch := range all {
		if ch.closed.CompareAndSwap(false, true) {
			ch.to.Fail(err)
		}
	}
}

// inOrder are the channels of a connection by their numbers.
func inOrder[C any](channels map[uint32]C) []C {
	all := make([]C, 0, len(channels))
	for _, id := range slices.Sorted(maps.Keys(channels)) {
		all = append(all, channels[id])
	}
	return all
}
