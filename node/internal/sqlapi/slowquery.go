package sqlapi

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// This file takes a table out of its job if its query holds the other tables back for too long.

const (
	// slowLookEvery is the time between two looks at the subtasks of a job, and calmLookEvery that while no table is slow.
	slowLookEvery, calmLookEvery = 10 * time.Second, 30 * time.Second
	// A subtask is busy or backpressured if it spends the share mostly of its time so, and idle if it works less than rarely.
	mostly, rarely = 0.75, 0.25
)

// slowTables has the tables that have held a job back at each look since some time.
type slowTables map[string]time.Time

// lookIsDue reports whether detachSlow should be called for a job.
func (k *keeper) lookIsDue(job string) bool {
	_, suspected := k.slow.Load(job)
	since := age(&k.looked, job)
	return since >= calmLookEvery || suspected && since >= slowLookEvery
}

// detachSlow looks at a job, and restarts it without a table that has held it back beyond its limit.
func (a *Cluster) detachSlow(g group, job string) error {
	known, _ := a.keeper.slow.LoadAndDelete(job)
	j, err := a.Job(a.Ctx, job)
	if err != nil || j.State != "RUNNING" {
		return err
	}
	before, _ := known.(slowTables)
	slow := slowTables{}
	defer func() {
		if len(slow) > 0 {
			a.keeper.slow.Store(job, slow)
		}
	}()
	for _, e := range g.attached() {
		name := e.table.Name()
		limit, _ := e.table.Materialized.SlowQueryTimeout() // the statement has checked it
		if limit == 0 || busyShare(j, name) < mostly || !a.holdsBack(g.attached(), name, j) {
			continue
		}
		since, seen := before[name]
		if !seen {
			since = time.Now()
		}
		if time.Since(since) < limit {
			slow[name] = since
			continue
		}
		cause := fmt.Sprintf("it has held the other tables of its job back for %v: make it cheaper, or raise its '%s', and RESUME it", limit,
			catalog.OptionSlowQuery)
		ctx, s, err := a.ownersSession(g, j)
		if err == nil {
			err = s.DetachSlow(ctx, name, job, cause)
		}
		if err == nil {
			return nil
		}
		a.Log.Warn("a slow materialized table keeps holding its job back", "job", job, "table", name, "error", secret.Scrub(err.Error()))
	}
	return nil
}

// busyShare returns the share of its time that the busiest subtask of a table works.
func busyShare(j web.Job, table string) (share float64) {
	label := session.TaskLabel(table)
	for _, v := range j.Vertices {
		for i := 0; i < len(v.Subtasks) && strings.HasSuffix(v.Name, label); i++ {
			share = max(share, v.Subtasks[i].Busy)
		}
	}
	return share
}

// holdsBack reports whether a complete table that does not depend on the one with a name is idle, and yet falls behind:
// a source is backpressured, or checkpoints are overdue.
func (a *Cluster) holdsBack(tables group, name string, j web.Job) bool {
	backpressured := slices.ContainsFunc(j.Vertices, func(v web.Vertex) bool {
		isSource := !slices.ContainsFunc(j.Edges, func(e web.Edge) bool { return e.To == v.ID })
		return isSource && slices.ContainsFunc(v.Subtasks, func(t web.Subtask) bool { return t.Backpressured >= mostly })
	})
	depends := map[string]bool{name: true}
	for _, e := range tables {
		other := e.table.Name()
		for _, in := range e.table.Materialized.Inputs {
			depends[other] = depends[other] || depends[in.From]
		}
		if depends[other] || busyShare(j, other) >= rarely {
			continue
		}
		// A table that cannot be read would gain nothing.
		if at, err := a.ownCheckpoint(e.table); err == nil && at.Filling == "" && (backpressured || at.StaleJob == j.ID) {
			return true
		}
	}
	return false
}
