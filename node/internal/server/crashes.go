package server

import (
	"context"
	"sync"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/node/crashguard"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
)

// crashWatch bans the jobs that keep crashing nodes from this process. Each node does so, and a job fails wherever it runs.
type crashWatch struct {
	*proc.Scope
	guard  *crashguard.Guard // belongs to run
	peers  *peers.Peers
	heap   *actors.Heap
	nodeID string

	mu  sync.Mutex // guards own, and is held while the bans are replaced
	own crashguard.Crashes
}

// openCrashWatch must come before the node takes a job.
func (s *Server) openCrashWatch() {
	w := &crashWatch{Scope: s.Scope, peers: s.Peers, heap: &s.Engine.Env.Heap, nodeID: s.Dir.NodeID()}
	limit, _ := proc.HardMemoryLimit() // what sets it does not matter
	w.guard = crashguard.Open(crashguard.Config{
		Dir: s.Dir.Path(), JobLabel: actors.JobLabel, Limit: limit, Busy: w.heap.Busy, Log: s.Log,
		Heap: func() (int64, int64) { return proc.HeapObjects(), proc.LiveHeap() },
	}, time.Now())
	if s.ownsProcess {
		if err := w.guard.Capture(); err != nil {
			s.Log.Warn("cannot record crashes: a job that crashes this node will be resumed again and again", "error", err)
		}
	}
	w.own = w.guard.Crashes()
	s.crashes, s.Peers.OnChange = w, w.judge
	w.judge()
}

// judge replaces the bans.
func (w *crashWatch) judge() {
	w.mu.Lock()
	defer w.mu.Unlock()
	self := cluster.Member{Name: w.Name, Meta: cluster.Meta{NodeID: w.nodeID, CrashedBy: w.own.Job, Crashes: w.own.Count}}
	members := []cluster.Member{self}
	for _, m := range w.peers.Members() {
		if m.NodeID != w.nodeID {
			members = append(members, m)
		}
	}
	w.heap.Ban(crashguard.Verdicts(members, w.own))
}

// run steps the guard and gossips its count, until ctx ends. Gossip must have started.
func (w *crashWatch) run(ctx context.Context) {
	for told := (crashguard.Crashes{}); ; {
		if own := w.guard.Crashes(); own != told {
			told = own
			w.mu.Lock()
			w.own = own
			w.mu.Unlock()
			w.judge()
			w.Go(func() { w.peers.Update(func(m *cluster.Meta) { m.CrashedBy, m.Crashes = own.Job, own.Count }) }) // ends within seconds
		}
		if !awaitStep(ctx) {
			return
		}
		w.guard.Step(time.Now())
	}
}
