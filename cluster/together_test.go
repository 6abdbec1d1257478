package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/consensus"
	"github.com/weirstream/weir/cluster/membership"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// node is a jobmanager as a process wires it: data directory, gossip, consensus and what is replicated.
type node struct {
	t       *testing.T
	dir     *cluster.DataDir
	gossip  *membership.Membership
	raft    *consensus.Node
	store   *metadata.Store
	tell    chan struct{} // something has changed
	stopped chan struct{}
	cancel  context.CancelFunc
	clock   timeservice.Clock
}

// startNode is the order in which a process starts. expect is how many make a new cluster.
func startNode(t *testing.T, path string, expect int, seeds ...string) *node {
	t.Helper()
	dir, err := cluster.OpenDataDir(path, "test")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &node{t: t, dir: dir, store: metadata.NewStore(), tell: make(chan struct{}, 1), stopped: make(chan struct{}), cancel: cancel, clock: timeservice.Wall{}}
	id, host := dir.NodeID(), bubble.Network(t)
	log := slog.New(slog.DiscardHandler)
	var clusterID atomic.Value
	clusterID.Store(dir.ClusterID())
	poke := func() {
		select {
		case n.tell <- struct{}{}:
		default:
		}
	}
	n.raft, err = consensus.Start(consensus.Config{
		NodeID: id, Dir: filepath.Join(path, "raft"), Bind: "127.0.0.1:0", Control: id + ":6123", Expect: expect,
		ClusterID: func() string { return clusterID.Load().(string) },
		Machine:   n.store, Clock: n.clock, Log: log, Network: host,
		Changed: func(l consensus.Leadership) { poke() },
	})
	if err != nil {
		t.Fatal(err)
	}
	n.gossip, err = membership.Start(membership.Config{
		Name: cluster.MemberName(cluster.JobManager, id, cluster.NewIncarnation()),
		Meta: cluster.Meta{
			NodeID: id, ClusterID: dir.ClusterID(), Roles: cluster.JobManager, Started: n.clock.Now(), Control: id + ":6123",
			Raft: n.raft.RaftAddress(), Bootstrapped: n.raft.Bootstrapped(),
		},
		Bind: "127.0.0.1:0", Seeds: seeds, RejoinEvery: 300 * time.Millisecond,
		Events:       func(cluster.Event) { poke() },
		ClusterFound: func(string) { poke() }, Clock: n.clock, Log: log, Network: host,
	})
	if err != nil {
		t.Fatal(err)
	}
	go n.bridge(ctx, func(id string) { clusterID.Store(id) })
	poke()
	t.Cleanup(n.kill)
	return n
}

// bridge hands members to consensus, and what consensus has found to gossip and disk.
func (n *node) bridge(ctx context.Context, found func(id string)) {
	defer close(n.stopped)
	var led flow.Term
	for {
		changed := n.store.Changed()
		id := n.gossip.Self().ClusterID
		if c := n.store.ClusterID(); c != "" {
			id = c
		}
		if l := n.raft.Leader(); l.IsLeader && l.Term != led {
			led = l.Term
			if err := metadata.Do(ctx, n.raft, l.Term, &metadata.Lead{NodeID: n.dir.NodeID()}); err == nil && n.store.ClusterID() == "" {
				metadata.Do(ctx, n.raft, l.Term, &metadata.SetClusterID{ID: cluster.NewID()})
			}
			continue
		}
		if id != "" && n.dir.ClusterID() == "" {
			if err := n.dir.SetClusterID(id); err != nil {
				n.t.Error(err)
			}
			found(id)
		}
		n.gossip.Update(func(m *cluster.Meta) {
			if m.ClusterID == "" {
				m.ClusterID = id
			}
			m.Bootstrapped = n.raft.Bootstrapped()
		})
		n.raft.Observe(n.gossip.Members())
		select {
		case <-n.tell:
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// kill ends a node without a word to others.
func (n *node) kill() {
	n.cancel()
	<-n.stopped
	n.gossip.Close()
	n.raft.Close()
	n.dir.Close()
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// until waits until the store of n is as wanted.
func (n *node) until(t *testing.T, what string, ok func(*metadata.Store) bool) {
	t.Helper()
	wait.For(t, "node "+n.dir.NodeID()+" has the "+what, func() error {
		if !ok(n.store) {
			return fmt.Errorf("members %v, servers %v, %v", n.gossip.Members(), n.raft.Servers(), n.raft.Leader())
		}
		return nil
	})
}

func has(id flow.JobID) func(*metadata.Store) bool {
	return func(s *metadata.Store) bool { _, ok := s.Job(id); return ok }
}

func hasClusterID(s *metadata.Store) bool { return s.ClusterID() != "" }

// submit goes to whoever leads, as a client would.
func submit(t *testing.T, id flow.JobID, all ...*node) {
	t.Helper()
	wait.Until(t, "a leader takes job "+string(id), func() bool {
		return slices.ContainsFunc(all, func(n *node) bool {
			l := n.raft.Leader()
			return l.IsLeader && metadata.Do(patient(t), n.raft, l.Term, &metadata.AddJob{Job: metadata.Job{ID: id, Run: string(id)}}) == nil
		})
	})
}

func TestANodeAloneIsACluster(t *testing.T) { bubble.Test(t, testANodeAloneIsACluster) }

func testANodeAloneIsACluster(t *testing.T) {
	path := t.TempDir()
	n := startNode(t, path, 1)
	n.until(t, "cluster id", hasClusterID)
	submit(t, "j1", n)
	id := n.store.ClusterID()
	n.kill()
	n = startNode(t, path, 1)
	n.until(t, "job of before the restart", has("j1"))
	if n.store.ClusterID() != id || n.dir.ClusterID() != id {
		t.Errorf("cluster %s, on disk %s, before the restart %s", n.store.ClusterID(), n.dir.ClusterID(), id)
	}
}

func TestThreeNodesFindEachOther(t *testing.T) { bubble.Test(t, testThreeNodesFindEachOther) }

func testThreeNodesFindEachOther(t *testing.T) {
	var all []*node
	var paths, seeds []string
	for i := range 3 {
		paths = append(paths, filepath.Join(t.TempDir(), fmt.Sprint(i)))
		all = append(all, startNode(t, paths[i], 3, seeds...))
		seeds = []string{all[0].gossip.Self().Gossip}
	}
	submit(t, "j1", all...)
	for _, n := range all {
		n.until(t, "job", has("j1"))
		n.until(t, "cluster id", hasClusterID)
	}
	l, err := all[0].raft.WaitLeader(patient(t))
	if err != nil {
		t.Fatal(err)
	}
	dead := 0
	var rest []*node
	for i, n := range all {
		if n.dir.NodeID() == l.LeaderID {
			dead = i
			n.kill()
		} else {
			rest = append(rest, n)
		}
	}
	submit(t, "j2", rest...)
	back := startNode(t, paths[dead], 3, rest[0].gossip.Self().Gossip)
	back.until(t, "job that was added while it was dead", has("j2"))

	late := startNode(t, t.TempDir(), 0, rest[1].gossip.Self().Gossip)
	late.until(t, "job", has("j2"))
	if got, want := late.dir.ClusterID(), rest[0].store.ClusterID(); got != "" && got != want {
		t.Errorf("the late one is in cluster %s, the others in %s", got, want)
	}
}
