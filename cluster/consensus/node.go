package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
)

// Log compaction: the state is small, so a snapshot is cheap, and a server that is behind by more gets one.
const (
	snapshotThreshold = 2048 // entries since the last snapshot
	trailingLogs      = 1024 // entries that stay behind a snapshot
	keptSnapshots     = 2
)

var (
	// ErrClosed is returned by calls on a node that was closed or has broken.
	ErrClosed = errors.New("consensus is closed on this node")
	// ErrUncertain is wrapped by errors of a Propose whose command may or may not have been carried out: leadership was
	// lost meanwhile, or the context ended.
	ErrUncertain = errors.New("it is not known whether the command was applied")
)

// NotLeaderError says that another node must be asked.
type NotLeaderError struct{ Leadership }

func (e *NotLeaderError) Error() string {
	if e.LeaderID == "" {
		return "this node does not lead, and no leader is known at the moment: repeat the request"
	}
	if e.Control == "" {
		return fmt.Sprintf("this node does not lead: ask node %s", e.LeaderID)
	}
	return fmt.Sprintf("this node does not lead: ask node %s at %s", e.LeaderID, e.Control)
}

// Node is this process's part in consensus.
type Node struct {
	cfg   Config
	log   *slog.Logger // our own messages
	quiet *slog.Logger // those that would repeat themselves
	raft  *raft.Raft
	store *store
	disk  *watchedLog
	trans *transport
	net   *stream

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	// counts the goroutines that Close waits for
	running sync.WaitGroup
	once    sync.Once
	closing error
	stopped chan struct{} // closed by Close when raft has shut down
	started atomic.Bool   // raft is set; its goroutines begin before that
	resigns atomic.Bool   // nothing is changed about servers meanwhile

	look  chan struct{} // wakes the goroutine of leadership.go
	weigh chan struct{} // wakes the goroutine of reconcile.go

	// guards what is below
	mu      sync.Mutex
	peers   []peer
	control map[string]string // control addresses by node id
	raftAt  map[string]string // the last known raft addresses by node id; the map is replaced, never changed
	current Leadership
	changed chan struct{} // closed at the next change of current
	broken  error
	done    chan struct{}
}

// Start opens the log in cfg.Dir, listens, and takes part. With cfg.Expect 1 and an empty log it makes a cluster of its own
// at once; otherwise it waits for Observe.
func Start(cfg Config) (*Node, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Log.With("part", "consensus"),
		look: make(chan struct{}, 1), weigh: make(chan struct{}, 1),
		changed: make(chan struct{}), done: make(chan struct{}), stopped: make(chan struct{}),
	}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.quiet = cluster.Quiet(n.log, cfg.Clock)
	quiet := raftLog{log: n.quiet}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("raft directory: %w", err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(cfg.Dir, keptSnapshots, quiet)
	if err != nil {
		return nil, fmt.Errorf("raft directory %s: %w", cfg.Dir, err)
	}
	if err := n.openLog(snaps); err != nil {
		return nil, err
	}
	if n.net, err = listen(&n.cfg, quiet.log); err != nil {
		return nil, errors.Join(err, n.store.close())
	}
	n.trans = &transport{n: n, followers: map[raft.ServerID]follower{}}
	n.trans.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: quiet, Stream: n.net, MaxPool: poolSize, Timeout: max(ioTimeout, cfg.ElectionTimeout),
		MaxRPCsInFlight: 1, // Raft's pipeline can deadlock when the leader steps down, and would bypass transport
	})
	n.Observe(nil)
	fail := func(err error) (*Node, error) {
		n.cancel()
		return nil, errors.Join(err, n.trans.Close(), n.store.close())
	}
	var entries raft.LogStore = n.store
	if cfg.Mirror != nil {
		if entries, err = cfg.Mirror.open(n, snaps); err != nil {
			return fail(err)
		}
	}
	had, err := raft.HasExistingState(n.store, n.store, snaps)
	if err != nil {
		return fail(fmt.Errorf("raft directory %s: %w", cfg.Dir, err))
	}
	if err := n.store.checkOwner(cfg.NodeID); err != nil && had {
		return fail(err)
	}
	if !had && cfg.Expect == 1 {
		if err := n.store.SetUint64(aloneKey, 1); err != nil {
			return fail(fmt.Errorf("raft directory %s: %w", cfg.Dir, err))
		}
	}
	n.disk = &watchedLog{LogStore: guardedLog{entries, snaps, n}, clock: cfg.Clock}
	fsm := &machine{sm: cfg.Machine, broken: n.breakOff}
	if n.raft, err = raft.NewRaft(n.raftConfig(quiet), fsm, n.disk, n.store, snaps, n.trans); err != nil {
		return fail(fmt.Errorf("raft directory %s cannot be read: %w", cfg.Dir, err))
	}
	n.started.Store(true)
	n.claimLog()
	if !had && cfg.Expect == 1 {
		n.bootstrap([]raft.Server{{ID: raft.ServerID(cfg.NodeID), Address: n.trans.LocalAddr()}})
	}
	if !n.Bootstrapped() {
		n.log.Info("waits for a cluster", "expect", cfg.Expect)
	}
	n.running.Add(3)
	// stopped by Close, through ctx
	go n.elect()
	// stopped by Close, through ctx
	go n.watchLeader()
	// stopped by Close, through ctx
	go n.reconcile()
	return n, nil
}

// openLog opens the store, and checks it against the snapshots (I9).
func (n *Node) openLog(snaps raft.SnapshotStore) (err error) {
	if n.store, err = openStore(filepath.Join(n.cfg.Dir, LogFile)); err != nil {
		return err
	}
	if err := verify(n.cfg.Dir, n.store, snaps); err != nil {
		return errors.Join(withWayOut(n.cfg.Dir, err), n.store.close())
	}
	if n.store.oneMeta {
		n.log.Warn("a header of the Raft log is damaged, so its last write may be lost: check the newest jobs and tables", "file", n.store.path)
	}
	return nil
}

func (n *Node) raftConfig(log raftLog) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = raft.ServerID(n.cfg.NodeID), log
	c.HeartbeatTimeout, c.ElectionTimeout = n.cfg.ElectionTimeout, n.cfg.ElectionTimeout
	c.LeaderLeaseTimeout = n.cfg.ElectionTimeout // terms fence an old leader, so the lease may be as long as Raft allows
	c.SnapshotThreshold, c.TrailingLogs = snapshotThreshold, trailingLogs
	c.NoLegacyTelemetry = true
	// A server that was removed while it was cut off may be added again without a restart.
	c.ShutdownOnRemove = false
	return c
}

// RaftAddress is where other servers reach this one.
func (n *Node) RaftAddress() string { return n.net.advertise }

// breakOff ends this server's part: it cannot follow, or must not lead. A goroutine of raft may call it.
func (n *Node) breakOff(err error) {
	n.log.Error("this node takes no part in the cluster's consensus any more", "error", err)
	n.mu.Lock()
	if n.broken == nil {
		n.broken = err
		close(n.done)
	}
	n.mu.Unlock()
	n.raft.Shutdown() // not awaited: it waits for the goroutine we are on
	n.wake(n.look)
}

// Done is closed when this server has broken for good; Err says why. The node should end then.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err is why Done was closed; nil before.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.broken
}

func (n *Node) wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Observe takes the live members of the cluster, this node's own may be among them. Call it after every change.
func (n *Node) Observe(members []cluster.Member) {
	self := peer{id: n.cfg.NodeID, address: string(n.trans.LocalAddr()), clusterID: n.cfg.ClusterID()}
	peers := []peer{self}
	control := map[string]string{self.id: n.cfg.Control}
	raftAt := map[string]string{self.id: self.address}
	started := map[string]flow.Time{}
	for _, m := range members {
		old, twice := started[m.NodeID]
		if !m.Roles.Has(cluster.JobManager) || m.Raft == "" || m.NodeID == self.id || twice && old >= m.Started || superseded(m, members) {
			continue
		}
		p := peer{m.NodeID, m.Raft, m.ClusterID, m.Bootstrapped, m.Retiring}
		if twice {
			for i := range peers {
				if peers[i].id == p.id {
					peers[i] = p
				}
			}
		} else {
			peers = append(peers, p)
		}
		started[m.NodeID], control[m.NodeID], raftAt[m.NodeID] = m.Started, m.Control, m.Raft
	}
	var servers []raft.Server
	if n.started.Load() {
		servers = n.servers()
	}
	n.mu.Lock()
	for _, s := range servers {
		raftAt[string(s.ID)] = cmp.Or(raftAt[string(s.ID)], n.raftAt[string(s.ID)])
	}
	n.peers, n.control, n.raftAt = peers, control, raftAt
	n.mu.Unlock()
	n.wake(n.look)
	n.wake(n.weigh)
}

// superseded reports whether a later process has the Raft address of m. Gossip shows both for a moment.
func superseded(m cluster.Member, all []cluster.Member) bool {
	return slices.ContainsFunc(all, func(o cluster.Member) bool { return o.Raft == m.Raft && o.Started > m.Started })
}

// Propose replicates a command, and returns what the state machine's Apply has returned for it here. Only the leader can:
// on other nodes the error is a *NotLeaderError. An error that wraps ErrUncertain leaves open whether it was carried out.
func (n *Node) Propose(ctx context.Context, command []byte) (any, error) {
	if len(command) > MaxCommand {
		return nil, fmt.Errorf("a command of %d bytes, the limit is %d", len(command), MaxCommand)
	}
	var f raft.ApplyFuture
	err := n.await(ctx, func() error {
		f = n.raft.Apply(command, 0)
		err := n.outcome(f)
		if errors.Is(err, raft.ErrRaftShutdown) && f.Index() > 0 { // it is in the log, so others may apply it
			return raft.ErrLeadershipLost
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return f.Response(), nil
}

// Barrier waits until all that was committed before has been applied here. Only the leader can.
func (n *Node) Barrier(ctx context.Context) error {
	return n.await(ctx, func() error { return n.outcome(n.raft.Barrier(0)) })
}

// Confirm asks a majority whether this node still leads.
func (n *Node) Confirm(ctx context.Context) error {
	if n.LeadsAlone() {
		return nil
	}
	return n.await(ctx, func() error { return n.raft.VerifyLeader().Error() })
}

// LeadsAlone reports whether this node leads and is the majority, so that Confirm would not wait for Raft's goroutine.
func (n *Node) LeadsAlone() bool {
	return n.ctx.Err() == nil && n.raft.State() == raft.Leader && len(n.servers()) == 1 && n.raft.CommitIndex() == n.raft.LastIndex()
}

// outcome waits for an entry of the log, at most until Close. hashicorp/raft never answers entries that are committed and not yet applied
// when it shuts down. Its futures have a field for that case, which it does not set, in a type that it does not export.
func (n *Node) outcome(f raft.Future) error {
	if shutdown := reflect.Indirect(reflect.ValueOf(f)).FieldByName("ShutdownCh"); shutdown.CanSet() {
		shutdown.Set(reflect.ValueOf(n.stopped))
	}
	return f.Error()
}

// await runs a call of raft that cannot be cancelled.
func (n *Node) await(ctx context.Context, call func() error) error {
	if n.ctx.Err() != nil {
		return ErrClosed
	}
	answer := make(chan error, 1)
	// ends when raft has answered, at the latest with Close
	go func() { answer <- call() }()
	select {
	case err := <-answer:
		return n.explain(err)
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrUncertain, context.Cause(ctx))
	}
}

func (n *Node) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		l := n.Leader()
		l.IsLeader = false
		if l.LeaderID == n.cfg.NodeID {
			l.LeaderID, l.Control = "", ""
		}
		return &NotLeaderError{l}
	case errors.Is(err, raft.ErrRaftShutdown):
		if broken := n.Err(); broken != nil {
			return fmt.Errorf("%w: %w", ErrClosed, broken)
		}
		return ErrClosed
	}
	return fmt.Errorf("%w: %w", ErrUncertain, err)
}

// closeTimeout bounds Close. Only a disk, a state machine or a callback that hangs takes that long.
const closeTimeout = 5 * time.Second

// Close ends this node's part, without handing over: Resign does. It waits for cfg.Changed to return. After
// closeTimeout it gives up with an error, and the process should exit.
func (n *Node) Close() error {
	n.once.Do(func() {
		n.cancel()
		done, late := make(chan error, 1), make(chan struct{}, 1)
		defer n.after(closeTimeout, late).Stop()
		// ends when Raft has stopped, or with the process
		go func() {
			closed := n.trans.Close()
			stopped := n.raft.Shutdown().Error()
			close(n.stopped)
			n.running.Wait()
			done <- errors.Join(closed, stopped, n.store.close())
		}()
		select {
		case n.closing = <-done:
		case <-late:
			n.closing = fmt.Errorf("consensus has not stopped within %v", closeTimeout)
		}
	})
	return n.closing
}
