package membership

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strconv"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/timeservice"
)

// Limits.
const (
	// maxMembers bounds a cluster, and what a peer can make us remember.
	maxMembers = 10_000
	// maxSeeds bounds the seeds of one node.
	maxSeeds = 64
	// maxKeys bounds the keyring: each message that fits none is tried with all.
	maxKeys = 8
)

// DefaultRejoinEvery is how often lost members and seeds are called.
const DefaultRejoinEvery = 3 * time.Second

// DefaultTimeout is how long a member may be silent before it counts as dead.
const DefaultTimeout = 10 * time.Second

// Timing of the probes. A member that misses one is suspected, and has Config.Timeout to refute that.
const (
	probeInterval  = 300 * time.Millisecond
	probeTimeout   = 150 * time.Millisecond
	gossipInterval = 50 * time.Millisecond
	streamTimeout  = 2 * time.Second
)

// Config is what a Membership needs.
type Config struct {
	// Name is this process's own: cluster.MemberName. It must never be used by another one, nor again.
	Name string
	// Meta is what this node says of itself; Update changes it. With an empty ClusterID the node takes the id of the first
	// cluster it meets, and tells by ClusterFound.
	Meta cluster.Meta
	// Bind is the host:port to listen on with UDP and TCP; port 0 takes a free one. Advertise is what others use, empty for
	// what was bound. Hosts are IP addresses in both.
	Bind, Advertise string
	// Seeds are host:port of members to join by. They are called until they are members, for as long as this node lives.
	Seeds []string
	// Known are the members that earlier processes of this node have met. Each is called until it is a member, or for a day.
	Known []cluster.Member
	// EarlierTwin is told of a running member with this node's id that was started before this process, which must end
	// then. Any goroutine may call it. Nil for nobody.
	EarlierTwin func(cluster.Member)
	// Keys encrypt gossip, the first is used and all are understood: 16, 24 or 32 bytes each. None for no encryption.
	Keys [][]byte
	// RejoinEvery is how often lost members and seeds are called; 0 is 3 s.
	RejoinEvery time.Duration
	// Timeout is how long a member may be silent before it counts as dead; 0 is 10 s. It grows with the logarithm of
	// the size of a cluster above ten members. A member whose port refuses connections is dead at once.
	Timeout time.Duration
	// Events is told what becomes of the other members, by one goroutine and in order. It may block: others wait. Nil for
	// nobody.
	Events func(cluster.Event)
	// ClusterFound is told the id of the cluster that was found, by the same goroutine, once. Nil for nobody.
	ClusterFound func(id string)
	// WrongKey reports a node that cannot be joined because it shares no key with this one, instead of a warning in Log.
	// It is called once, however many nodes refuse, and again only after a join has succeeded. It may be nil.
	WrongKey func(address string, err error)
	// KeysChanged is told the keyring after each change, the used key first, so that it can be kept over a restart. Its
	// error is the answer to who asked for the change. Nil for nobody.
	KeysChanged func(keys [][]byte) error
	Clock       timeservice.Clock
	Log         *slog.Logger
	// Network carries gossip; nil is that of the operating system.
	Network network.Network
}

func (c *Config) validate() error {
	if c.Name == "" || c.Clock == nil || c.Log == nil {
		return errors.New("membership: Name, Clock and Log must be set")
	}
	if err := cluster.CheckID(c.Meta.NodeID); err != nil {
		return fmt.Errorf("membership: node %w", err)
	}
	if len(c.Seeds) > maxSeeds {
		return fmt.Errorf("membership: %d join addresses exceed the limit of %d: a few are enough", len(c.Seeds), maxSeeds)
	}
	for _, s := range c.Seeds {
		if _, _, err := net.SplitHostPort(s); err != nil {
			return fmt.Errorf("membership: cannot join %q: %w; give HOST:PORT", s, err)
		}
	}
	if len(c.Keys) > maxKeys {
		return fmt.Errorf("membership: %d gossip keys, the limit is %d", len(c.Keys), maxKeys)
	}
	for i, k := range c.Keys {
		if err := checkKey(k); err != nil {
			return fmt.Errorf("membership: gossip key %d: %w", i+1, err)
		}
	}
	c.Network = network.OrSystem(c.Network)
	c.RejoinEvery = cmp.Or(c.RejoinEvery, DefaultRejoinEvery)
	c.Timeout = cmp.Or(c.Timeout, DefaultTimeout)
	if c.Events == nil {
		c.Events = func(cluster.Event) {}
	}
	if c.ClusterFound == nil {
		c.ClusterFound = func(string) {}
	}
	if c.EarlierTwin == nil {
		c.EarlierTwin = func(cluster.Member) {}
	}
	if c.KeysChanged == nil {
		c.KeysChanged = func([][]byte) error { return nil }
	}
	return nil
}

// hostPort splits an address of ours; the host must be an IP address, since listening and being found are by address.
func hostPort(what, addr string) (string, int, error) {
	host, p, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("gossip %s address %q: %w; give HOST:PORT", what, addr, err)
	}
	port, err := strconv.ParseUint(p, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("gossip %s address %q: port %q is no number from 0 to 65535", what, addr, p)
	}
	if host == "" {
		host = "0.0.0.0"
	}
	if net.ParseIP(host) == nil {
		ips, err := net.LookupHost(host)
		if err != nil || len(ips) == 0 {
			return "", 0, fmt.Errorf("gossip %s address %q: host %q is unknown: %w", what, addr, host, err)
		}
		host = ips[0]
	}
	return host, int(port), nil
}

// tuned is the configuration of memberlist.
func tuned(timeout time.Duration) *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.ProbeInterval, c.ProbeTimeout, c.GossipInterval = probeInterval, probeTimeout, gossipInterval
	// Confirmations by other members do not shorten the timeout: a paused member is silent to all of them.
	c.SuspicionMult, c.SuspicionMaxTimeoutMult = int((timeout+probeInterval-1)/probeInterval), 1
	c.TCPTimeout = streamTimeout
	// Compressed messages cannot be checked before they are unpacked (guard.go), and gain little on a few hundred bytes.
	c.EnableCompression = false
	return c
}
