package leader

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node/internal/engine"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/web"
)

// Terms begins and ends the terms in which this node leads, and keeps gossip, Raft and the data directory in step.
type Terms struct {
	*proc.Scope
	meta     *Metadata
	recovery *Recovery
	peers    *peers.Peers
	dir      *cluster.DataDir
	env      *actors.Env
	root     *actors.Node
}

// NewTerms returns the leadership of a node.
func NewTerms(e *engine.Engine, meta *Metadata, recovery *Recovery, dir *cluster.DataDir) *Terms {
	return &Terms{Scope: e.Scope, meta: meta, recovery: recovery, peers: meta.peers, dir: dir, env: e.Env, root: e.Root}
}

// Run follows gossip and Raft until the process ends.
func (t *Terms) Run() {
	for {
		changed := t.meta.Records.Changed()
		t.reconcile()
		select {
		case <-t.peers.Changed():
		case <-changed:
		case <-t.Ctx.Done():
			return
		}
	}
}

func (t *Terms) reconcile() {
	t.leadership()
	recorded, met := t.meta.Records.ClusterID(), t.peers.Gossip().Self().ClusterID
	id := cmp.Or(recorded, t.ClusterID(), met)
	if id != "" && t.dir.ClusterID() == "" {
		if err := t.dir.SetClusterID(id); err != nil {
			t.Log.Error("the id of the cluster cannot be stored", "error", err)
		}
		t.SetClusterID(id)
	}
	if met != "" && recorded != "" && met != recorded {
		t.MustEnd(fmt.Sprintf("it belongs to cluster %s but gossips with cluster %s, which it met before its own cluster had an id: "+
			"correct weir.join if that was a mistake, and restart the node; it stays in its own cluster. If this recurs, the file "+
			"CLUSTER_ID in %s is damaged: delete it", recorded, met, t.dir.Path()))
	}
	t.peers.Update(func(m *cluster.Meta) {
		m.ClusterID = cmp.Or(m.ClusterID, id)
		t.meta.Seat.Describe(m)
	})
	t.meta.Seat.Observe(t.peers.Members())
}

// leadership starts and stops this node's JobManager.
func (t *Terms) leadership() {
	l := t.meta.Seat.Leader()
	switch {
	case l.IsLeader && l.Term != t.meta.Term():
		if err := t.lead(l.Term); err != nil {
			t.Log.Warn("cannot take over as leader", "term", int64(l.Term), "error", err)
			time.AfterFunc(leadAgain, t.peers.Poke)
		}
	case !l.IsLeader && t.meta.Term() != 0:
		t.Log.Info("another node leads", "leader", l.LeaderID)
		t.meta.term.Store(0)
		t.root.Follow()
		t.env.Jobs.Begin(0)
	}
}

// leadAgain is after how long a leader that could not begin tries again.
const leadAgain = 200 * time.Millisecond

// lead begins a term: from the first write on older leaders are fenced; then the jobs are recovered.
func (t *Terms) lead(term flow.Term) error {
	ctx, cancel := context.WithTimeout(t.Ctx, proposeTimeout)
	defer cancel()
	_, previous := t.meta.Records.Term()
	if err := metadata.Do(ctx, t.meta.Seat, term, &metadata.Lead{NodeID: t.dir.NodeID()}); err != nil {
		return err
	}
	if t.meta.Records.ClusterID() == "" {
		id := cmp.Or(t.ClusterID(), cluster.NewID())
		if err := metadata.Do(ctx, t.meta.Seat, term, &metadata.SetClusterID{ID: id}); err != nil {
			return err
		}
	}
	t.env.Jobs.Begin(term)
	waiting := t.recovery.recoverJobs(term, t.leaderLoss(previous))
	t.Log.Info("this node leads", "term", int64(term))
	t.recovery.postponed.Store(waiting)
	t.meta.term.Store(int64(term))
	t.root.Lead(term)
	t.root.Wake(changeService)
	if t.meta.keys != nil {
		t.GoGuarded("encrypting the catalog", func() { t.meta.resealCatalog(term) }) // ends after one pass
	}
	return nil
}

// leaderLoss says what became of the previous leader, given by its node id.
func (t *Terms) leaderLoss(previous string) string {
	if previous == t.dir.NodeID() {
		return "the leader " + t.Name + " was restarted or lost its majority, and leads again"
	}
	lost := t.peers.Lost()
	if at := slices.IndexFunc(lost, func(n web.LostNode) bool { return n.NodeID == previous }); at >= 0 {
		return fmt.Sprintf("the leader %s was lost, and %s took over", lost[at].Name, t.Name)
	}
	return "the leader stopped or was lost, and " + t.Name + " took over"
}

// Resign hands over leadership, if this node has it.
func (t *Terms) Resign(most time.Duration) {
	if t.meta.Term() == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(t.Ctx, most)
	defer cancel()
	if err := t.meta.Seat.Resign(ctx); err != nil {
		t.Log.Warn("cannot transfer leadership", "error", err)
		return
	}
	t.Log.Info("leadership was transferred")
}
