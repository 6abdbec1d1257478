package dataplane

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/network"
	"github.com/weirstream/weir/timeservice"
)

// Options are what both ends of a process must know.
type Options struct {
	// Cluster is the id of the cluster, "" as long as it is not known; asked for each connection, by any goroutine.
	// Processes of different clusters refuse each other.
	Cluster func() string
	// Member names this incarnation of the process.
	Member string
	Clock  timeservice.Clock
	Log    *slog.Logger
	// ServerTLS and ClientTLS make the configuration of a new connection, so that files that were replaced are used from
	// then on. Any goroutine calls them. Both nil is plain TCP. For mutual TLS the server's asks for certificates.
	ServerTLS, ClientTLS func() (*tls.Config, error)
	Limits               Limits
	// Network carries the connections of a Pool; nil is that of the operating system.
	Network network.Network
	// Locate finds the address of a member, for a Peer that has none. It may be nil. Any goroutine calls it.
	Locate func(member string) (address string, known bool)
}

// Limits bound what a peer can make a process wait for or keep. Zero fields get their default.
type Limits struct {
	// HelloTimeout bounds everything up to the HELLO: the connection, TLS, and the answer. 5 s: a busy machine takes one.
	HelloTimeout time.Duration
	// OpenTimeout is how long an OPEN waits for its consumer. 10 s: slots of one region are deployed within one.
	OpenTimeout time.Duration
	// Ping is how often each end says that it lives, and looks whether the other does. 300 ms.
	Ping time.Duration
	// DeadAfter is the silence after which a peer is dead. 10 s: a pause of some seconds is no death, and a process
	// that has ended closes its connections.
	DeadAfter time.Duration
	// IdleAfter is when a connection without channels is closed. 1 min: longer than a restart.
	IdleAfter time.Duration
	// MaxFrame is the largest frame in bytes. 256 MiB: four times the longest line that SQL reads by default.
	MaxFrame int
	// MaxChannels is how many channels a connection may have. 65,536: an exchange from 256 subtasks to 256.
	MaxChannels int
	// PerPeer is how many connections there are to one peer, for as many channels at least. 2: the goroutine that reads a connection
	// decodes as well, and is slower than the one at the other end, which only writes.
	PerPeer int
	// MaxConnections is how many connections a server takes. 8,192: those of 2,000 processes, twice over.
	MaxConnections int
}

// DefaultLimits are the limits that zero fields stand for.
var DefaultLimits = Limits{
	HelloTimeout:   5 * time.Second,
	OpenTimeout:    10 * time.Second,
	Ping:           300 * time.Millisecond,
	DeadAfter:      10 * time.Second,
	IdleAfter:      time.Minute,
	MaxFrame:       256 << 20,
	MaxChannels:    1 << 16,
	PerPeer:        2,
	MaxConnections: 1 << 13,
}

func orDefault[N ~int | ~int64](v *N, d N) {
	if *v <= 0 {
		*v = d
	}
}

// complete checks o and fills in defaults.
func (o Options) complete() (*Options, error) {
	switch {
	case o.Cluster == nil:
		return nil, errors.New("data plane: Cluster must be set")
	case o.Member == "" || len(o.Member) > maxName:
		return nil, fmt.Errorf("data plane: the member's name has %d bytes; 1 to %d are allowed", len(o.Member), maxName)
	case o.Clock == nil || o.Log == nil:
		return nil, errors.New("data plane: no clock or no log")
	case (o.ServerTLS == nil) != (o.ClientTLS == nil):
		return nil, errors.New("data plane: TLS is on for one direction only")
	}
	l, d := &o.Limits, DefaultLimits
	orDefault(&l.HelloTimeout, d.HelloTimeout)
	orDefault(&l.OpenTimeout, d.OpenTimeout)
	orDefault(&l.Ping, d.Ping)
	orDefault(&l.DeadAfter, d.DeadAfter)
	orDefault(&l.IdleAfter, d.IdleAfter)
	orDefault(&l.MaxFrame, d.MaxFrame)
	orDefault(&l.MaxChannels, d.MaxChannels)
	orDefault(&l.PerPeer, d.PerPeer)
	orDefault(&l.MaxConnections, d.MaxConnections)
	return &o, nil
}

// Address is a subtask of one attempt.
type Address struct {
	Job     flow.JobID
	Attempt flow.Attempt
	Subtask flow.SubtaskID
}

func (a Address) String() string {
	return fmt.Sprintf("subtask %v#%v of job %s", a.Subtask, a.Attempt, a.Job)
}

// Open is where a channel leads.
type Open struct {
	To   Address
	Lane int
}

func (o Open) String() string { return fmt.Sprintf("lane %d of %v", o.Lane, o.To) }

// ErrClosed fails the channels of a pool or server that is closed.
var ErrClosed = errors.New("the data plane of this process is closed")

// errIdle closes a connection that nobody needs.
var errIdle = errors.New("idle")
