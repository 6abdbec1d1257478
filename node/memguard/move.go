package memguard

import (
	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
)

// moveEvery is after how many steps a request to move is repeated. It may be lost, or find the job busy.
const moveEvery = 10

// move is the latest request to move to disk.
type move struct {
	job  flow.JobID
	step int
}

// askToMove is called while memory is short. It asks one job at a time, because one move may free enough.
func (g *Guard) askToMove(live int64) {
	job, found := g.movable(live)
	last, since := g.moving.job, g.step-g.moving.step
	if !found || job.Job == last && since < moveEvery || job.Job != last && last != "" && since < settleSteps {
		return
	}
	if job.Job != last { // a move is for good, so garbage must not cause it
		g.cfg.Collect()
		if !g.above(g.cfg.Live(), g.cfg.Warn) {
			return
		}
	}
	g.moving = move{job.Job, g.step}
	g.cfg.Accounts.Move(job.Job, holding(job))
}

// movable returns the largest job that can move. A small job is not moved to make room for a larger one.
func (g *Guard) movable(live int64) (most actors.JobHeap, found bool) {
	if job, found := g.largest(live); !found || job.Movable {
		return job, found
	}
	for _, j := range g.cfg.Accounts.Jobs() {
		if j.Movable && j.Bytes > most.Bytes {
			most = j
		}
	}
	return most, most.Bytes > live/explained
}

// Mover is the part of a Guard that moves jobs to disk. It is for a process whose limit changes, and that has another
// answer to full memory.
type Mover struct{ guard Guard }

// NewMover makes a Mover. It uses Warn, Live, Collect and Accounts of cfg.
func NewMover(cfg Config) *Mover { return &Mover{Guard{cfg: cfg}} }

// Step looks at the heap once. limit is Config.Limit.
func (m *Mover) Step(limit int64) {
	g := &m.guard
	g.cfg.Limit = limit
	if live := g.measure(); g.above(live, g.cfg.Warn) {
		g.askToMove(live)
	}
}
