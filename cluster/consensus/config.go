package consensus

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/timeservice"
)

// Limits.
const (
	// MaxCommand, in bytes, bounds one proposed command.
	MaxCommand = 12 << 20
	// MaxSnapshot, in bytes, bounds a snapshot of the state machine: it is held in memory as a whole.
	MaxSnapshot = 256 << 20
	// maxServers bounds a cluster: each write waits for a majority, so more than seven only cost.
	maxServers = 9
)

// Defaults.
const (
	DefaultElectionTimeout = 4 * time.Second
	DefaultRemoveDeadAfter = 10 * time.Minute
)

// StateMachine is what is replicated. One goroutine calls it, one call at a time; none may block for long.
type StateMachine interface {
	// Apply carries out a committed command. It must give the same result on all servers: it may look at nothing but
	// the machine's own state and the command. What it returns is returned by Propose on the node that proposed. A result
	// that is an error wrapping cluster.ErrNewer stops this server: it cannot follow the others any more.
	Apply(index uint64, command []byte) any
	// Snapshot gives the whole state, which must not be changed afterwards.
	Snapshot() ([]byte, error)
	// Restore replaces the whole state.
	Restore(snapshot []byte) error
}

// Leadership is who leads.
type Leadership struct {
	// Term is that of the election. In an event with IsLeader it is the fencing token of all that this node does as the
	// leader: keep it, do not ask again later.
	Term flow.Term
	// IsLeader says that it is this node.
	IsLeader bool
	// LeaderID is the node id of the leader, empty while there is none.
	LeaderID string
	// Control is the leader's control address; empty while there is none, or gossip has not shown it yet.
	Control string
}

func (l Leadership) String() string {
	switch {
	case l.IsLeader:
		return fmt.Sprintf("this node leads term %d", l.Term)
	case l.LeaderID == "":
		return fmt.Sprintf("no leader in term %d", l.Term)
	}
	return fmt.Sprintf("node %s (%s) leads term %d", l.LeaderID, cmp.Or(l.Control, "address unknown"), l.Term)
}

// Config is what a Node needs.
type Config struct {
	// NodeID is that of the data directory.
	NodeID string
	// Dir holds log and snapshots; nobody else uses it.
	Dir string
	// Bind is the host:port to listen on; port 0 takes a free one. Advertise is what other servers connect to, empty for
	// what was bound. After a restart it may differ.
	Bind, Advertise string
	// Control is this node's own control address, for Leadership.
	Control string
	// ClusterID is asked for each connection; empty means not known yet. Any goroutine calls it.
	ClusterID func() string
	// Expect is how many jobmanagers make a new cluster together; 1 is a cluster of this node alone. 0 never makes one: the
	// node waits until the leader of an existing cluster adds it, which is right for a node that was told to join.
	Expect int
	// ServerTLS and ClientTLS encrypt connections between servers; both or none are set. They may change what they
	// present while they run, by their callbacks.
	ServerTLS, ClientTLS *tls.Config
	// HelloTimeout is how long the other end of a new connection has for TLS and for saying who it is; 0 is 2 s.
	HelloTimeout time.Duration
	// ElectionTimeout is how long a server waits for a silent leader before it stands for election; 0 is 4 s. It does
	// not wait for a leader that refuses connections.
	ElectionTimeout time.Duration
	// RemoveDeadAfter is how long a server may be missing from gossip before the leader removes it; 0 is 10 minutes.
	// The last three voters are never removed this way.
	RemoveDeadAfter time.Duration
	// Machine is what is replicated.
	Machine StateMachine
	// Mirror, if not nil, keeps a copy of it elsewhere.
	Mirror Mirror
	// Changed is told of each change of leadership, by one goroutine and in order; it may block, and then misses what is
	// outdated by the time it returns, but never the end of an own leadership. Nil for nobody.
	Changed func(Leadership)
	Clock   timeservice.Clock
	Log     *slog.Logger
	// Network carries the connections between servers; nil is that of the operating system.
	Network network.Network
}

func (c *Config) validate() error {
	if err := cluster.CheckID(c.NodeID); err != nil {
		return fmt.Errorf("consensus: node %w", err)
	}
	if c.Dir == "" || c.Machine == nil || c.Clock == nil || c.Log == nil {
		return errors.New("consensus: Dir, Machine, Clock and Log must be set")
	}
	if c.Expect < 0 || c.Expect > maxServers {
		return fmt.Errorf("consensus: a cluster of %d jobmanagers is expected: give 0 to %d", c.Expect, maxServers)
	}
	if (c.ServerTLS == nil) != (c.ClientTLS == nil) {
		return errors.New("consensus: TLS needs a configuration for both sides")
	}
	if _, _, err := net.SplitHostPort(c.Bind); err != nil {
		return fmt.Errorf("consensus: bind address %q: %w; give HOST:PORT", c.Bind, err)
	}
	if c.ClusterID == nil {
		c.ClusterID = func() string { return "" }
	}
	c.Network = network.OrSystem(c.Network)
	c.ElectionTimeout = cmp.Or(c.ElectionTimeout, DefaultElectionTimeout)
	c.HelloTimeout = cmp.Or(c.HelloTimeout, helloTimeout)
	c.RemoveDeadAfter = cmp.Or(c.RemoveDeadAfter, DefaultRemoveDeadAfter)
	if c.Changed == nil {
		c.Changed = func(Leadership) {}
	}
	return nil
}
