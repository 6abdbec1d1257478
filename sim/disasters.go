package sim

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// This file has the faults in which the store and the metadata disagree, and the invariant that they must not break.

// backup is a copy of the metadata.
type backup struct {
	term   flow.Term
	record actors.JobRecord
}

// hideStore makes the store empty, stale or unreadable for a while. Half of the time the job has to read it at once.
func (f *faults) hideStore(p *process) string {
	c, w := f.cluster, f.world
	if c.raft.behind { // nothing else shows what was committed after the backup
		return ""
	}
	o, kind := outage{until: w.nanos + int64(w.upTo(maxOutage))}, "empty store"
	switch w.rand.IntN(3) {
	case 0:
		o.hidden, kind = checkpoint.Directory(cmp.Or(c.raft.record.Spec.Dir, c.graph.Name), c.raft.committed)+"/", "stale store"
	case 1:
		o.fails, kind = true, "unreadable store"
	}
	if w.one(3) {
		o.address = p.address
	}
	c.outage = o
	w.trace.note("outage", "%s: %+v", kind, o)
	if w.one(2) {
		f.crash(p)
	}
	return kind
}

// rollBack takes a backup of the metadata, or kills all nodes and starts them with the one that it has taken before.
func (f *faults) rollBack() string {
	c, w := f.cluster, f.world
	b := f.backup
	if b == nil {
		f.backup = &backup{c.raft.term, c.raft.record}
		f.backup.record.Completed = slices.Clone(c.raft.record.Completed)
		return ""
	}
	// A backup from before a rescale has the old parallelism, which the checks of rescales do not expect.
	if f.backup = nil; w.nanos < c.outage.until || b.record.Spec.Graph != c.raft.record.Spec.Graph {
		return ""
	}
	w.trace.note("rollback", "to term %d with checkpoints %v", b.term, b.record.Completed)
	for _, p := range c.processes {
		if !p.dead {
			f.crash(p)
		}
	}
	c.raft.term, c.raft.record, c.raft.behind = b.term, b.record, true
	return "rolled-back metadata"
}

// checkState fails the run if the leader runs a region from an older checkpoint than one that was committed, unless that is
// recorded as a fallback.
func (c *cluster) checkState(p *process, e actors.Event) {
	if c.damage.fellBack() {
		return
	}
	if e.Kind == actors.RegionRunning && p.env.Jobs.InTerm(c.raft.term) && e.Checkpoint < c.raft.committed && c.world.trace.bug == nil {
		c.world.trace.bug = fmt.Errorf("a region runs from %v, although %v was committed", e.Checkpoint, c.raft.committed)
	}
}
