package checkpoint

import "github.com/weirstream/weir/flow"

// Promote makes a copy of a savepoint the last checkpoint of a job that is ending. Sinks may then commit the savepoint's work (I8): the
// next job goes on from the same state, whether it starts from the savepoint or from the latest checkpoint. The copy gets the next id.
//
// No subtask may have been restored since the savepoint, because a restore discards that work. The event is ignored unless the coordinator
// is Suspended and Quiet, and the savepoint is newer than the last checkpoint.
type Promote struct {
	Manifest *Manifest // as in WriteSavepoint
	Dir      string
}

func (Promote) event() {}

func (c *Coordinator) onPromote(e Promote) {
	if c.state != Suspended || !c.Quiet() || e.Manifest.ID <= c.restore {
		return
	}
	m := *e.Manifest
	m.ID, m.Savepoint = c.nextID, false
	c.nextID++
	p := newPending(m.ID, flow.Periodic, c.now, c.plan, nil)
	p.phase, p.missing = writing, 0
	for i := range m.Vertices {
		for _, t := range m.Vertices[i].Subtasks {
			p.bytes += t.Size
		}
	}
	c.pending = p
	c.do(WriteManifest{Manifest: &m, Savepoint: e.Dir})
}
