package leader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/backup"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/tlsfiles"
	"github.com/weirstream/weir/web"
)

// Seat is a node's part in the consensus. Any goroutine may call it, after Open.
type Seat interface {
	metadata.Proposer
	// Open begins to take part. control is the node's control address.
	Open(control string) error
	// Leader says who leads, as far as the node knows.
	Leader() consensus.Leadership
	// Seated is false while the node waits for its vote.
	Seated() bool
	// Describe adds what gossip must tell about the seat.
	Describe(*cluster.Meta)
	// Observe is told the live members after each change.
	Observe([]cluster.Member)
	// Quorum is nil if the node knows no voters.
	Quorum() *web.Quorum
	// Fault is what keeps the node from leading or from finding a leader, or "" if it knows nothing.
	Fault() string
	// Retire gives up the seat for good.
	Retire(context.Context) error
	// Resign transfers leadership. It, RemoveMember and Backup need the leader.
	Resign(context.Context) error
	RemoveMember(ctx context.Context, ref string) error
	Backup(context.Context) ([]byte, error)
}

// Voter is the Seat of a jobmanager: a server of Raft.
type Voter struct {
	*proc.Scope
	*consensus.Node // from Open on

	dir     *cluster.DataDir
	tls     *tlsfiles.Files // nil without certificates
	records *metadata.Store
	peers   *peers.Peers
}

// NewVoter returns a seat that replicates records.
func NewVoter(scope *proc.Scope, dir *cluster.DataDir, files *tlsfiles.Files, records *metadata.Store, p *peers.Peers) *Voter {
	return &Voter{Scope: scope, dir: dir, tls: files, records: records, peers: p}
}

// Open implements Seat. The process ends if the server stops by an error, because the node could neither lead nor
// follow.
func (v *Voter) Open(control string) error {
	path, err := v.dir.Sub(cluster.RaftDir)
	if err != nil {
		return err
	}
	cfg := consensus.Config{
		NodeID: v.dir.NodeID(), Dir: path, Bind: v.Set.Raft.Bind, Advertise: v.Set.Raft.Advertise, Control: control,
		ClusterID: v.ClusterID, Expect: v.Set.BootstrapExpect, HelloTimeout: v.Set.HandshakeTimeout,
		ElectionTimeout: v.Set.ElectionTimeout, RemoveDeadAfter: v.Set.RemoveDeadAfter, Mirror: v.Set.Mirror,
		Machine: v.records, Changed: func(consensus.Leadership) { v.peers.Poke() }, Clock: v.Clock, Log: v.Log, Network: v.Network,
	}
	if v.dir.HadLog() && cfg.Mirror == nil {
		cfg.Expect = 0 // it never founds a second cluster
	}
	if v.tls != nil && v.Set.TLS.Internal {
		cfg.ServerTLS, cfg.ClientTLS = v.tls.Server(), v.tls.Client()
	}
	if v.Node, err = consensus.Start(cfg); err != nil {
		return err
	}
	v.Closing(func() {
		if err := v.Node.Close(); err != nil {
			v.Log.Warn("consensus has not stopped cleanly", "error", err)
		}
	})
	v.Go(func() { // only waits for the end of Raft
		select {
		case <-v.Done():
			v.MustEnd("its part in the consensus has stopped: " + v.Err().Error())
		case <-v.Ctx.Done():
		}
	})
	return v.noteLog()
}

// noteLog records in the data directory that the node has a place in a cluster, once it has one.
func (v *Voter) noteLog() error {
	if v.dir.HadLog() || !v.Bootstrapped() {
		return nil
	}
	if id := v.ClusterID(); id != "" {
		if err := v.dir.SetClusterID(id); err != nil {
			return err
		}
	}
	return v.dir.NoteLog()
}

// Observe implements Seat.
func (v *Voter) Observe(members []cluster.Member) {
	v.Node.Observe(members)
	if err := v.noteLog(); err != nil {
		v.Log.Warn("cannot record that this node has a Raft log", "error", err)
	}
}

// Describe implements Seat.
func (v *Voter) Describe(m *cluster.Meta) { m.Raft, m.Bootstrapped = v.RaftAddress(), v.Bootstrapped() }

// Quorum implements Seat.
func (v *Voter) Quorum() *web.Quorum {
	if !v.Bootstrapped() {
		return nil
	}
	servers := v.Servers()
	t := consensus.Count(servers)
	q := &web.Quorum{Voters: t.Voters, Running: t.LiveVoters, Survives: t.Survives()}
	for _, s := range servers {
		q.Seats = append(q.Seats, web.Seat{NodeID: s.NodeID, Raft: s.Address, Votes: s.Votes, Running: s.Live})
	}
	return q
}

// Fault returns what keeps this jobmanager from leading or from finding a leader, or "" if it knows nothing.
func (v *Voter) Fault() string {
	q := v.Quorum()
	if q == nil && v.dir.HadLog() {
		return "this node has lost its Raft log, and waits for a leader: start the other jobmanagers, or see node restore --help"
	}
	if q == nil {
		return ""
	}
	if err := cmp.Or(v.Err(), v.DiskError()); err != nil {
		return err.Error()
	}
	if q.Survives < 0 {
		return fmt.Sprintf("gossip shows only %d of the %d voters: start the others, or see node recover --help if their data is lost",
			q.Running, q.Voters)
	}
	return ""
}

// RemoveMember implements Seat.
func (v *Voter) RemoveMember(ctx context.Context, ref string) error {
	servers := v.Servers()
	i := slices.IndexFunc(servers, func(s consensus.Server) bool {
		return s.NodeID == ref || strings.Contains(ref, cluster.NodeInName(s.NodeID))
	})
	if i < 0 {
		return web.NotFoundf("no jobmanager has the node ID or name %.128q: node members lists them; a taskmanager needs no removal", ref)
	}
	err := v.Remove(ctx, servers[i].NodeID)
	switch {
	case errors.Is(err, consensus.ErrNeeded):
		return web.Conflictf("%v: stop it first, or use node members leave", err)
	case err != nil:
		return web.Unavailablef("%v: try it again", err)
	}
	return nil
}

// retireTimeout is how long a node that leaves the cluster waits for the leader to remove it.
const retireTimeout = 20 * time.Second

// Retire has the leader take this jobmanager's seat.
func (v *Voter) Retire(ctx context.Context) error {
	if err := v.MayRetire(); err != nil {
		return web.Conflictf("%s: %v", v.Name, err)
	}
	ask := func(retiring bool) { v.peers.Update(func(m *cluster.Meta) { m.Retiring = retiring }) }
	ask(true)
	ctx, cancel := context.WithTimeout(ctx, retireTimeout)
	defer cancel()
	if err := v.AwaitRemoval(ctx); err != nil {
		ask(false)
		return web.Unavailablef("%s stays in the cluster: %v; try it again, or stop it and use node members remove", v.Name, err)
	}
	v.Log.Info("this node has given up its seat among the jobmanagers")
	return nil
}

// Backup implements Seat.
func (v *Voter) Backup(ctx context.Context) ([]byte, error) {
	if err := v.Confirm(ctx); err != nil { // a deposed leader would give a stale copy
		return nil, web.Unavailablef("%v: try it again", err)
	}
	b, err := backup.Take(v.records, v.Term(), v.Clock.Now())
	if err != nil {
		return nil, err
	}
	return b.Encode()
}

// Bystander is the Seat of a node that is not a jobmanager. It knows the leader from its TaskManager.
type Bystander struct{ jobManager atomic.Pointer[actors.Ref] }

var errNoJobManager = errors.New("this node is not a jobmanager")

// Follow is actors.Env.Followed.
func (b *Bystander) Follow(jobManager actors.Ref, _ flow.Term) { b.jobManager.Store(&jobManager) }

// Leader implements Seat. It knows only the control address.
func (b *Bystander) Leader() (l consensus.Leadership) {
	if jm := b.jobManager.Load(); jm != nil {
		l.Control = jm.Address
	}
	return l
}

func (*Bystander) Open(string) error                            { return nil }
func (*Bystander) Seated() bool                                 { return true }
func (*Bystander) Describe(*cluster.Meta)                       {}
func (*Bystander) Observe([]cluster.Member)                     {}
func (*Bystander) Quorum() *web.Quorum                          { return nil }
func (*Bystander) Fault() string                                { return "" }
func (*Bystander) Retire(context.Context) error                 { return nil }
func (*Bystander) Resign(context.Context) error                 { return errNoJobManager }
func (*Bystander) RemoveMember(context.Context, string) error   { return errNoJobManager }
func (*Bystander) Backup(context.Context) ([]byte, error)       { return nil, errNoJobManager }
func (*Bystander) Propose(context.Context, []byte) (any, error) { return nil, errNoJobManager }
