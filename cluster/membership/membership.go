package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/longlock"
)

// maxNotes bounds what was noted and not worked off. Beyond it notes are dropped, and what has become of members is
// found by comparing.
const maxNotes = 2 * maxMembers

// updateTimeout bounds how long a change of what this node says waits to be gossiped once.
const updateTimeout = 2 * time.Second

// Membership is this process's part in gossip.
type Membership struct {
	cfg   Config
	log   *slog.Logger
	quiet *slog.Logger // without repetitions
	list  *memberlist.Memberlist
	net   *link
	ring  *memberlist.Keyring // nil without encryption

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	// counts the goroutines that Close waits for
	running sync.WaitGroup
	once    sync.Once
	closing error
	// answering holds a token for each question that is worked on.
	answering chan struct{}
	wake      chan struct{} // for the goroutine that works off notes
	call      chan struct{} // for the goroutine that rejoins

	// wrongKeyReported belongs to the goroutine that rejoins.
	wrongKeyReported bool

	// guards one change of Meta, from the change to gossip's knowing it
	updating longlock.Mutex
	// guards one change of the keyring with its saving
	rotating sync.Mutex

	// guards what is below
	mu      sync.Mutex
	self    cluster.Member
	encoded []byte // self.Meta
	meeting string // the cluster of the first member that was let in, while self has none
	table   *table
	notes   []note
	missed  bool            // notes were dropped
	doubted map[string]bool // the members that are being checked, and whether another check is due
	asked   map[uint64]chan keyAnswer
	nextAsk uint64
	left    bool
}

// Start listens and begins to gossip. It does not wait for seeds: they are called until they answer.
func Start(cfg Config) (*Membership, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	m := &Membership{
		cfg: cfg, log: cfg.Log.With("part", "membership"), table: newTable(cfg.Name),
		wake: make(chan struct{}, 1), call: make(chan struct{}, 1), asked: map[uint64]chan keyAnswer{},
		answering: make(chan struct{}, maxAnswering), doubted: map[string]bool{},
	}
	m.quiet = cluster.Quiet(m.log, cfg.Clock)
	m.ctx, m.cancel = context.WithCancel(context.Background())
	mc, err := m.configure()
	if err != nil {
		m.cancel()
		return nil, err
	}
	if m.encoded, err = m.self.Append(nil); err == nil {
		m.list, err = memberlist.Create(mc)
	}
	if err != nil {
		m.cancel()
		return nil, errors.Join(fmt.Errorf("gossip on %s: %w", cfg.Bind, err), m.net.Shutdown())
	}
	m.log.Info("gossips", "address", m.self.Gossip, "name", cfg.Name, "encrypted", m.ring != nil)
	m.running.Add(2)
	// stopped by Close, through ctx
	go m.work()
	// stopped by Close, through ctx
	go m.rejoin()
	// stopped by Close, through ctx
	m.running.Go(m.callKnown)
	return m, nil
}

// configure binds the ports and makes memberlist's configuration.
func (m *Membership) configure() (*memberlist.Config, error) {
	c := &m.cfg
	mc := tuned(c.Timeout)
	mc.Name, mc.Logger = c.Name, gossipLogger(m.quiet)
	d := delegate{m}
	mc.Delegate, mc.Events, mc.Alive, mc.Merge, mc.Conflict = d, d, d, d, d
	if len(c.Keys) > 0 {
		ring, err := memberlist.NewKeyring(cloneKeys(c.Keys), slices.Clone(c.Keys[0]))
		if err != nil {
			return nil, fmt.Errorf("gossip keys: %w", err)
		}
		m.ring, mc.Keyring = ring, ring
	}
	host, port, err := hostPort("bind", c.Bind)
	if err != nil {
		return nil, err
	}
	if m.net, err = newLink(m, host, port); err != nil {
		return nil, &cluster.ListenError{What: "gossip", Address: c.Bind, Err: err}
	}
	mc.Transport = m.net
	mc.BindAddr, mc.BindPort, mc.AdvertisePort = host, m.net.port(), m.net.port()
	if c.Advertise != "" {
		if mc.AdvertiseAddr, port, err = hostPort("advertise", c.Advertise); err != nil {
			return nil, errors.Join(err, m.net.Shutdown())
		}
		if port != 0 {
			mc.AdvertisePort = port
		}
	}
	ip, p, err := m.net.FinalAdvertiseAddr(mc.AdvertiseAddr, mc.AdvertisePort)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("gossip on %s: %w: set the address to advertise", c.Bind, err), m.net.Shutdown())
	}
	m.self = cluster.Member{Name: c.Name, Gossip: net.JoinHostPort(ip.String(), strconv.Itoa(p)), Meta: c.Meta}
	return mc, nil
}

func (m *Membership) noted(n note) {
	m.mu.Lock()
	if len(m.notes) < maxNotes {
		m.notes = append(m.notes, n)
	} else if n.kind != 0 {
		m.missed = true
	}
	m.mu.Unlock()
	m.poke(m.wake)
}

func (m *Membership) poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// work calls Events with what gossip has told.
func (m *Membership) work() {
	defer m.running.Done()
	for {
		select {
		case <-m.ctx.Done():
			return
		case <-m.wake:
		}
		m.mu.Lock()
		notes, missed := m.notes, m.missed
		m.notes, m.missed = nil, false
		m.mu.Unlock()
		for _, n := range notes {
			if m.ctx.Err() != nil {
				return
			}
			m.take(n)
		}
		if missed {
			m.compare()
		}
	}
}

// compare notes what makes the table the same as gossip's own list.
func (m *Membership) compare() {
	shown := map[string]bool{}
	for _, n := range m.list.Members() {
		shown[n.Name] = true
		delegate{m}.shown(cluster.Updated, n)
	}
	m.mu.Lock()
	names := m.table.names()
	for name := range m.table.stale {
		names = append(names, name)
	}
	m.mu.Unlock()
	slices.Sort(names)
	for _, name := range names {
		if !shown[name] {
			m.noted(note{kind: cluster.Dead, member: cluster.Member{Name: name}})
		}
	}
}

func (m *Membership) take(n note) {
	if n.kind == 0 {
		m.takeMessage(n.msg)
		return
	}
	if n.kind == cluster.Dead && !n.checked && m.doubt(n.member.Name) {
		return
	}
	m.mu.Lock()
	var events []cluster.Event
	found := ""
	switch {
	case n.kind == cluster.Dead:
		events = m.table.gone(m.cfg.Clock.Nanos(), n.member.Name)
	case n.checked:
		events = m.table.revive(n.member.Name)
	default:
		events = m.table.alive(n.member)
		if id := n.member.ClusterID; id != "" && m.self.ClusterID == "" && n.member.Name != m.cfg.Name {
			found = id
		}
	}
	m.mu.Unlock()
	if n.kind == cluster.Joined { // an earlier process at this address has ended
		m.checkAt(n.member.Gossip, n.member.Name)
	}
	if n.kind == cluster.Joined && n.member.NodeID == m.cfg.Meta.NodeID {
		m.watchTwin(n.member)
	}
	if n.kind == cluster.Dead && len(events) > 0 {
		m.revive(events[0].Member)
	}
	if found != "" {
		m.adopt(found)
	}
	m.announce(events)
}

func (m *Membership) announce(events []cluster.Event) {
	for _, e := range events {
		if e.Kind != cluster.Updated {
			m.log.Info("member "+e.Kind.String(), "name", e.Member.Name, "address", e.Member.Gossip, "roles", e.Member.Roles)
		}
		if e.Kind == cluster.Dead {
			m.poke(m.call)
		}
		m.cfg.Events(e)
	}
}

// adopt makes a cluster that was met this node's own.
func (m *Membership) adopt(id string) {
	adopted := false
	err := m.Update(func(meta *cluster.Meta) {
		if meta.ClusterID == "" {
			meta.ClusterID, adopted = id, true
		}
	})
	if err != nil {
		m.log.Warn("the cluster's id is not known to others yet", "error", err)
	}
	if adopted {
		m.log.Info("found its cluster", "cluster", id)
		m.cfg.ClusterFound(id)
	}
}

// Update changes what this node says of itself, and tells the others. NodeID, and a ClusterID that is not empty, cannot be
// changed.
func (m *Membership) Update(change func(*cluster.Meta)) error {
	m.updating.Lock()
	defer m.updating.Unlock()
	m.mu.Lock()
	meta := m.self.Meta
	m.mu.Unlock()
	before := meta
	change(&meta)
	if meta == before {
		return nil
	}
	if meta.NodeID != before.NodeID || before.ClusterID != "" && meta.ClusterID != before.ClusterID {
		return fmt.Errorf("member %s cannot change from node %s of cluster %s to node %s of cluster %s: restart it instead",
			m.cfg.Name, before.NodeID, before.ClusterID, meta.NodeID, meta.ClusterID)
	}
	b, err := meta.Append(nil)
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.self.Meta, m.encoded = meta, b
	left := m.left
	m.mu.Unlock()
	if left || m.ctx.Err() != nil {
		return nil
	}
	if err := m.list.UpdateNode(updateTimeout); err != nil {
		return fmt.Errorf("gossip: %w", err)
	}
	return nil
}

// Self is this process as others see it.
func (m *Membership) Self() cluster.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.self
}

// Members are the live members, this one included, by name.
func (m *Membership) Members() []cluster.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.table.members(m.self)
}

// Leave tells the others that this node goes, so that they need not find out. Close must follow.
func (m *Membership) Leave(ctx context.Context) error {
	timeout := updateTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = max(time.Millisecond, min(timeout, deadline.Sub(m.cfg.Clock.Now().Std())))
	}
	m.mu.Lock()
	m.left = true
	m.mu.Unlock()
	if m.ctx.Err() != nil {
		return nil
	}
	// What gossip says of one that leaves looks like a death. The word may be lost, and then it is taken for one.
	bye := message{kind: leaveMessage, from: m.cfg.Name}.encode()
	for _, n := range m.list.Members() {
		if n.Name != m.cfg.Name {
			if err := m.list.SendBestEffort(n, bye); err != nil {
				m.log.Debug("a member could not be told that this one leaves", "name", n.Name, "error", err)
			}
		}
	}
	if err := m.list.Leave(timeout); err != nil {
		return fmt.Errorf("gossip: leaving: %w", err)
	}
	return nil
}

// Close ends this process's part, silently: the others take it for dead unless Leave was called. It waits for callbacks to
// return, and must not be called by one.
func (m *Membership) Close() error {
	m.once.Do(func() {
		m.mu.Lock() // no check begins after this
		m.cancel()
		m.mu.Unlock()
		m.updating.Lock() // an Update that waits for gossip would not hear of it any more, and wait for nothing
		m.closing = m.list.Shutdown()
		m.updating.Unlock()
		m.running.Wait()
	})
	return m.closing
}
