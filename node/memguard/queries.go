package memguard

import "math"

// Queries are the queries of a node, which end before a job is moved or failed.
type Queries interface {
	// Count returns how many queries may hold memory, and how many of these have been canceled.
	Count() (admitted, canceling int)
	// Shed cancels the largest queries that hold so many bytes together, or all. New queries then wait for Resume.
	Shed(bytes int64, subscriptions bool)
	Resume()
}

// shedSteps is how long canceled queries may take to release their memory. A job's state may be growing meanwhile.
const shedSteps = 20

// shedding is an attempt to end a shortage at the expense of queries. Its first round cancels the largest of them, and its second
// all, because a query may hold more than it has counted.
type shedding struct {
	round int // 0 between attempts
	until int // the step at which the wait for this round ends
}

// shedQueries begins or continues an attempt to free memory by canceling queries. live is the size of the live heap. It reports whether
// the jobs are to be left alone in this step, because canceled queries are still ending, or because the shortage is over.
func (g *Guard) shedQueries(live int64) bool {
	queries, s := g.cfg.Queries, &g.shedding
	if queries == nil || s.round == 0 && !g.threatensJob(live) {
		return false
	}
	admitted, canceling := queries.Count()
	if s.round == 0 && admitted == 0 {
		return false
	}
	if s.round > 0 && canceling > 0 && g.step < s.until {
		return true
	}
	g.cfg.Collect()
	live = g.cfg.Live()
	threatens := g.threatensJob(live)
	if threatens && s.round < 2 {
		excess := int64(math.MaxInt64)
		if s.round == 0 {
			excess = max(live-int64(g.cfg.Warn*float64(g.cfg.Limit)), 1)
		}
		queries.Shed(excess, g.full(live))
		_, canceling = queries.Count()
		if canceling > 0 {
			s.round, s.until = s.round+1, g.step+shedSteps
			return true
		}
	}
	s.round = 0
	queries.Resume()
	return !threatens
}

// threatensJob reports whether canceling queries could spare a job. That is so if the node is full, or if a job is about to be asked to
// move its state to disk, which restarts the job. A move does not count if it has been asked for already, or if the jobs alone exceed the
// threshold.
func (g *Guard) threatensJob(live int64) bool {
	asked := g.moving.job != "" && g.step-g.moving.step < settleSteps
	return g.full(live) || !asked && g.above(live, g.cfg.Warn) && len(g.movable(live)) > 0 && !g.above(g.heldByJobs(), g.cfg.Warn)
}

func (g *Guard) heldByJobs() (bytes int64) {
	for _, j := range g.cfg.Accounts.Jobs() {
		bytes += j.Bytes
	}
	return bytes
}
