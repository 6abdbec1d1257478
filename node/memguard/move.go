package memguard

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
)

// moveEvery is after how many steps a request to move is repeated. It may be lost, or find the job busy.
const moveEvery = 10

// move is the latest request to move to disk.
type move struct {
	job         flow.JobID
	first, step int // of the first and the latest request to that job
	// passed are the jobs that have had their turn. A job that an earlier release has accepted never moves, and only its
	// master knows that.
	passed []flow.JobID
}

// askToMove is called while memory is short. It asks one job at a time, because one move may free enough.
func (g *Guard) askToMove(live int64) {
	m, all := &g.moving, g.movable(live)
	since := g.step - m.step
	stays := slices.ContainsFunc(all, func(j actors.JobHeap) bool { return j.Job == m.job })
	if len(all) == 0 || stays && since < moveEvery || !stays && m.job != "" && since < settleSteps {
		return
	}
	if since >= settleSteps { // a new shortage
		*m = move{}
	}
	job := m.choose(all, g.step)
	if job.Job != m.job { // a move is for good, so garbage must not cause it
		g.cfg.Collect()
		if !g.above(g.cfg.Live(), g.cfg.Warn) {
			return
		}
		m.job, m.first = job.Job, g.step
	}
	m.step = g.step
	g.cfg.Accounts.Move(job.Job, holding(job))
}

// choose returns the one of all whose turn it is. Each has settleSteps to move.
func (m *move) choose(all []actors.JobHeap, step int) actors.JobHeap {
	if i := slices.IndexFunc(all, func(j actors.JobHeap) bool { return j.Job == m.job }); i >= 0 {
		if step-m.first < settleSteps {
			return all[i]
		}
		m.passed = append(m.passed, m.job)
	}
	for _, j := range all {
		if !slices.Contains(m.passed, j.Job) {
			return j
		}
	}
	m.passed = nil
	return all[0]
}

// movable returns the jobs that may move, the largest first. A small job is not moved to make room for a larger one.
func (g *Guard) movable(live int64) (all []actors.JobHeap) {
	largest, found := g.largest(live)
	if !found {
		return nil
	}
	if largest.Movable {
		all = append(all, largest)
	}
	for _, j := range g.cfg.Accounts.Jobs() {
		if j.Movable && j.Job != largest.Job && j.Bytes > live/explained {
			all = append(all, j)
		}
	}
	slices.SortStableFunc(all, func(a, b actors.JobHeap) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return all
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
