package node

import (
	"slices"
	"sync"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

// maxLost is how many dead nodes are remembered, the newest.
const maxLost = 32

// lostNodes are those that gossip has called dead. The zero value is ready.
type lostNodes struct {
	mu  sync.Mutex // guards all
	all []web.LostNode
}

func (l *lostNodes) note(e cluster.Event, now flow.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = slices.DeleteFunc(l.all, func(n web.LostNode) bool { return n.NodeID == e.Member.NodeID })
	if e.Kind == cluster.Dead {
		l.all = append(newestOf(l.all, maxLost-1), web.LostNode{Name: e.Member.Name, NodeID: e.Member.NodeID, Slots: e.Member.Slots, Since: now})
	}
}

// LostNodes implements web.LossHistory.
func (a *api) LostNodes() []web.LostNode {
	a.p.lost.mu.Lock()
	all := slices.Clone(a.p.lost.all)
	a.p.lost.mu.Unlock()
	alive := a.p.gossip.Members() // a node may be back before its death is known
	return slices.DeleteFunc(all, func(n web.LostNode) bool {
		return slices.ContainsFunc(alive, func(m cluster.Member) bool { return m.NodeID == n.NodeID })
	})
}
