package memguard

import (
	"math"
	"testing"

	"github.com/weirstream/weir/actors"
)

// fakeQueries is an endless supply of queries.
type fakeQueries struct {
	canceling int
	shed      []int64
	paused    bool
}

func (q *fakeQueries) Count() (admitted, canceling int) { return 1, q.canceling }
func (q *fakeQueries) Resume()                          { q.paused = false }
func (q *fakeQueries) Shed(bytes int64, _ bool) {
	q.shed, q.canceling, q.paused = append(q.shed, bytes), 1, true
}

func TestQueriesEndBeforeAJobMovesOrFails(t *testing.T) {
	for _, live := range []int64{750 * mib, 950 * mib} {
		n, q := &fakeNode{live: live, jobs: []actors.JobHeap{job("a", 500)}}, &fakeQueries{}
		n.jobs[0].Movable = true
		g := n.start(t)
		g.cfg.Queries = q
		steps(g, shedSteps/2)
		q.canceling, n.afterCollection = 0, 550*mib
		steps(g, 100)
		n.expectFailed(t)
		if len(q.shed) != 1 || q.paused || len(n.moved) > 0 {
			t.Errorf("queries: %+v; moved: %v", q, n.moved)
		}
	}
}

func TestQueriesThatDoNotEndCannotShieldAJob(t *testing.T) {
	n, q := &fakeNode{live: 950 * mib, jobs: []actors.JobHeap{job("a", 900)}}, &fakeQueries{}
	g := n.start(t)
	g.cfg.Queries = q
	steps(g, 2*shedSteps+1)
	n.expectFailed(t, "a")
	if len(q.shed) != 2 || q.shed[1] != math.MaxInt64 || q.paused {
		t.Errorf("queries: %+v", q)
	}
}

func TestQueriesSurviveAMoveThatTheyCannotPrevent(t *testing.T) {
	n, q := &fakeNode{live: 750 * mib, jobs: []actors.JobHeap{job("a", 500), job("b", 220)}}, &fakeQueries{}
	n.jobs[0].Movable = true
	g := n.start(t)
	g.cfg.Queries = q
	g.Step()
	if len(q.shed) > 0 || len(n.moved) != 1 {
		t.Errorf("queries: %+v; moved: %v", q, n.moved)
	}
}
