package consensus

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/timeservice"
)

const (
	// weighEvery is how often a leader looks at its servers without being told.
	weighEvery = time.Second
	// settle is how long the founders of a cluster must stay the same before one of them bootstraps it: gossip may still
	// be spreading.
	settle = 300 * time.Millisecond
	// changeTimeout bounds how long one change of servers waits to be taken up.
	changeTimeout = 5 * time.Second
)

// after wakes c when d has passed.
func (n *Node) after(d time.Duration, c chan struct{}) timeservice.Alarm {
	return n.cfg.Clock.AfterFunc(d, func() { n.wake(c) })
}

// reconcile bootstraps the cluster, once, and as the leader adds and removes servers (I2).
func (n *Node) reconcile() {
	defer n.running.Done()
	plan := newCensus(n.cfg.NodeID, n.cfg.RemoveDeadAfter)
	var wish []raft.Server
	var since int64
	led := false
	for {
		pause := weighEvery
		switch leads := n.raft.State() == raft.Leader; {
		case leads:
			if !led { // what was missed long ago, in another leadership, may have been back since
				plan = newCensus(n.cfg.NodeID, n.cfg.RemoveDeadAfter)
			}
			led = true
			n.settleAddresses()
			n.change(plan)
			n.settleAddresses()
		case !n.Bootstrapped():
			f, now := n.founders(), n.cfg.Clock.Nanos()
			if !slices.Equal(f, wish) {
				wish, since = f, now
			}
			if len(f) > 0 {
				pause = settle
				if now-since >= int64(settle) {
					n.bootstrap(f)
				}
			}
		default:
			led = false
		}
		tick := n.after(pause, n.weigh)
		select {
		case <-n.ctx.Done():
			tick.Stop()
			return
		case <-n.weigh:
		}
		tick.Stop()
	}
}

// settleAddresses lets the leader use each address of gossip that the log does not contradict.
func (n *Node) settleAddresses() {
	servers := n.servers()
	n.mu.Lock()
	defer n.mu.Unlock()
	settled := maps.Clone(n.raftAt)
	for _, s := range servers {
		if id := string(s.ID); settled[id] != string(s.Address) && settled[id] != n.settled[id] {
			delete(settled, id)
		}
	}
	n.settled = settled
}

func (n *Node) founders() []raft.Server {
	n.mu.Lock()
	defer n.mu.Unlock()
	return founders(n.cfg.NodeID, n.cfg.Expect, n.peers)
}

func (n *Node) bootstrap(servers []raft.Server) {
	err := n.raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error()
	switch {
	case errors.Is(err, raft.ErrCantBootstrap): // somebody has been faster
	case err != nil:
		n.log.Error("the cluster could not be made", "error", err)
	default:
		ids := make([]string, len(servers))
		for i, s := range servers {
			ids[i] = string(s.ID)
		}
		n.log.Info("made a new cluster", "jobmanagers", ids)
	}
}

// Bootstrapped reports whether this server has a place in a cluster, or had one.
func (n *Node) Bootstrapped() bool { return len(n.servers()) > 0 }

func (n *Node) servers() []raft.Server {
	f := n.raft.GetConfiguration()
	if f.Error() != nil {
		return nil
	}
	return f.Configuration().Servers
}

// standAlone makes a server that has the only vote stand for election at once: there is nobody whose silence it would have
// to wait for. If it does not work the election comes with its timeout.
func (n *Node) standAlone() {
	s := slices.DeleteFunc(n.servers(), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
	if len(s) != 1 || string(s[0].ID) != n.cfg.NodeID {
		return
	}
	self := raft.RPCHeader{
		ProtocolVersion: raft.ProtocolVersionMax,
		ID:              []byte(n.cfg.NodeID), Addr: n.trans.EncodePeer(s[0].ID, n.trans.LocalAddr()),
	}
	var answer raft.TimeoutNowResponse
	if err := n.trans.TimeoutNow(s[0].ID, n.trans.LocalAddr(), &raft.TimeoutNowRequest{RPCHeader: self}, &answer); err != nil {
		n.log.Debug("no election at once", "error", err)
	}
}

// change carries out what the census says.
func (n *Node) change(plan *census) {
	if n.resigns.Load() {
		return
	}
	n.mu.Lock()
	peers, gone := n.peers, n.gone
	n.gone = nil
	n.mu.Unlock()
	for _, id := range gone {
		plan.forget(id)
	}
	for _, c := range plan.next(n.cfg.Clock.Nanos(), n.cfg.ClusterID(), n.servers(), peers) {
		if n.ctx.Err() != nil {
			return
		}
		if err := n.carryOut(c); err != nil {
			if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipLost) || errors.Is(err, raft.ErrRaftShutdown) {
				return
			}
			n.quiet.Warn("the jobmanagers of the cluster could not be changed, it is tried again", "node", c.server.ID, "peer", c.server.Address, "error", err)
		}
	}
}

func (n *Node) carryOut(c change) error {
	switch {
	case c.step == remove:
		if err := n.outcome(n.raft.RemoveServer(c.server.ID, 0, changeTimeout)); err != nil {
			return err
		}
		n.log.Info("removed a jobmanager", "node", c.server.ID, "why", c.why)
		return nil
	case c.step == standby && c.server.Suffrage == raft.Voter:
		if err := n.outcome(n.raft.DemoteVoter(c.server.ID, 0, changeTimeout)); err != nil {
			return err
		}
		n.log.Info("a jobmanager stands by, without a vote", "node", c.server.ID, "why", c.why)
		return nil
	}
	if string(c.server.ID) != n.cfg.NodeID {
		// A server that cannot be reached would count for the majority and never answer.
		conn, err := n.net.Dial(c.server.Address, n.cfg.HelloTimeout)
		if err != nil {
			return err
		}
		if err := conn.Close(); err != nil {
			return err
		}
	}
	if c.step == standby {
		if err := n.outcome(n.raft.AddNonvoter(c.server.ID, c.server.Address, 0, changeTimeout)); err != nil {
			return err
		}
		n.log.Info("a jobmanager stands by, without a vote", "node", c.server.ID, "address", c.server.Address, "why", c.why)
		return nil
	}
	if err := n.outcome(n.raft.AddVoter(c.server.ID, c.server.Address, 0, changeTimeout)); err != nil {
		return err
	}
	n.log.Info("a jobmanager has its place", "node", c.server.ID, "address", c.server.Address, "why", c.why)
	return nil
}

// Server is one jobmanager that has its place.
type Server struct {
	NodeID, Address string
	// Live says that gossip shows it, Votes that it counts for the majority.
	Live, Votes bool
}

// Servers lists the jobmanagers of the cluster, by id, as far as this one knows.
func (n *Node) Servers() []Server {
	n.mu.Lock()
	live := map[string]bool{}
	for _, p := range n.peers {
		live[p.id] = true
	}
	n.mu.Unlock()
	var out []Server
	for _, s := range sortedServers(n.servers()) {
		out = append(out, Server{string(s.ID), string(s.Address), live[string(s.ID)], s.Suffrage == raft.Voter})
	}
	return out
}
