package sqlapi

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
)

const (
	// switchLock is how long the leader may take to rewrite the entries of a dataflow.
	switchLock = 20 * time.Second
	// freezeTime is how long the other tables of a job wait for one that is filled again. They then advance without it.
	freezeTime = time.Minute
	// idleLooks is how often in a row the sources of a job must be without a backlog. The first measurements may be empty.
	idleLooks = 2
)

// isFilled is catalog.Member.Filled.
func (e keptEntry) isFilled() bool {
	m := e.table.Materialized.Dataflow.Member(e.table.Name())
	return m != nil && m.Filled
}

// awaitsSwitch reports whether an entry has something that ends when the job has caught up.
func (g group) awaitsSwitch() bool {
	return slices.ContainsFunc(g, func(e keptEntry) bool {
		m := e.table.Materialized
		return m.Dataflow != nil && m.Dataflow.Frozen || e.table.IsAttached() && (m.Previous != nil || e.isFilled())
	})
}

// switchRows removes the previous rows of a job's tables once all their new ones are complete, and the marks Filled once
// the sources have caught up.
func (a *Cluster) switchRows(g group, job string) error {
	previous, filling, streams, caughtUp := false, false, false, true
	for _, e := range g {
		d := e.table.Materialized.Dataflow
		if d != nil && time.Now().Before(d.Locked) {
			return nil
		}
		previous = previous || d != nil && d.Frozen
	}
	if previous && !g.flow().Frozen { // an interrupted switch has had its effect, whatever the job has done since
		return a.storeSwitch(g, false, g.flow().Released, nil)
	}
	failing, marked := map[string]bool{}, slices.ContainsFunc(g.attached(), keptEntry.isFilled)
	overdue := previous && age(&a.keeper.frozen, job) > freezeTime
	for _, e := range g.attached() {
		m := e.table.Materialized
		if m.Previous == nil && !e.isFilled() {
			continue
		}
		at, err := a.ownCheckpoint(e.table)
		if err != nil || at.State.Terminal() && at.State != "FINISHED" || at.State == "" { // a statement may have stopped it
			return err
		} else if m.Previous != nil && at.Failing { // that may last, so the others do not wait
			failing[e.table.Name()] = true
			continue
		} else if m.Previous != nil && at.Filling != "" {
			a.hurry(job, 0)
			if !overdue || e.table.PreviousAfterSwitch(true) == nil { // it would lose its rows
				return nil
			}
			filling = true
		}
		previous = previous || m.Previous != nil
		caughtUp = caughtUp && (at.Failing || at.Filling == "" && at.Stale == "") && strings.HasPrefix(at.Location, job+"/")
		member := m.Dataflow.Member(e.table.Name())
		refilled := m.Previous != nil && (member == nil || m.Previous.Apart || !strings.HasPrefix(m.Previous.Scope, member.Scope))
		streams = streams || refilled && at.State != "FINISHED" &&
			slices.ContainsFunc(m.Inputs, func(in catalog.Input) bool { return in.Streams && !in.Generated })
	}
	if streams && !filling {
		done, err := a.hasReadBacklog(job)
		if !done && !overdue {
			return err
		}
		filling = !done
	}
	if !previous && (!caughtUp || !marked) {
		return nil
	}
	return a.storeSwitch(g, caughtUp, filling, failing)
}

// ownCheckpoint describes a table by the last checkpoint of its job, whatever queries get.
func (a *Cluster) ownCheckpoint(e *catalog.Entry) (at web.TableCheckpoint, err error) {
	err = a.tables.Read(a.Ctx, web.TableQuery{Table: e.Name(), ID: e.Materialized.ID}, func(m web.TableMessage) error {
		at = *m.Checkpoint
		if at.Next != nil {
			at = *at.Next
		}
		return nil
	})
	return at, err
}

// hasReadBacklog reports whether the last checkpoint of a job has the rows that were waiting in its streams. A stream has no
// mark for that, so it goes by the job's measurements, and then takes a checkpoint.
func (a *Cluster) hasReadBacklog(job string) (bool, error) {
	j, err := a.Job(a.Ctx, job)
	if err != nil || j.State != "RUNNING" || hasBacklog(j) {
		a.keeper.idle.Delete(job)
		return false, err
	}
	looks, _ := a.keeper.idle.LoadOrStore(job, 1)
	if looks.(int) < idleLooks {
		a.keeper.idle.Store(job, looks.(int)+1)
		return false, nil
	}
	own, err := a.self()
	if err == nil {
		err = own.Checkpoint(a.Ctx, job)
	}
	return err == nil, err
}

// hasBacklog reports whether a source has more than a second of records before it. If it cannot tell, being occupied counts.
func hasBacklog(j web.Job) bool {
	const occupied = 0.5
	for _, v := range j.Vertices {
		for _, t := range v.Subtasks {
			pending, known := int64(0), t.MoreSplits == 0
			for _, s := range t.Splits {
				if s.Lag == nil || s.Lag.Pending < 0 {
					known = false
				} else {
					pending += s.Lag.Pending
				}
			}
			if float64(pending) > t.Recent.Read || !known && t.Busy+t.Backpressured > occupied {
				return true
			}
		}
	}
	return false
}

// storeSwitch rewrites the entries of a group. The first write switches all tables, and takes the lock of a dataflow.
// released is catalog.Dataflow.Released. Without it, only the failing tables keep their previous rows.
func (a *Cluster) storeSwitch(g group, caughtUp, released bool, failing map[string]bool) (err error) {
	var first keptEntry
	for i, e := range g {
		m := *e.table.Materialized
		m.Previous = e.table.PreviousAfterSwitch(released || failing[e.table.Name()])
		if m.Dataflow != nil {
			d := *m.Dataflow
			d.Frozen, d.Released, d.Members, d.Locked, d.Locker = false, released || len(failing) > 0, slices.Clone(d.Members), time.Time{}, ""
			for k, member := range d.Members { // the source never catches up in the checkpoint of a detached member
				d.Members[k].Filled = member.Filled && (!caughtUp || member.Detached)
			}
			if i == 0 && len(g) > 1 {
				d.Locked = time.Now().Add(switchLock).UTC()
			}
			m.Dataflow = &d
		}
		written, failed := a.rewrite(a.Ctx, e, m)
		if failed != nil && i == 0 {
			return failed
		} else if i == 0 {
			first = written
		}
		err = errors.Join(err, failed)
		if p := e.table.Materialized.Previous; failed == nil && p != nil && m.Previous == nil {
			time.AfterFunc(holdTime, func() { a.discard(e.table.Name(), p) })
		}
	}
	if len(g) > 1 {
		m := *first.table.Materialized
		m.Dataflow.Locked = time.Time{}
		_, failed := a.rewrite(a.Ctx, first, m)
		err = errors.Join(err, failed)
	}
	return err
}

// discard deletes previous rows, as soon as no table or backup needs their job's checkpoints.
func (a *Cluster) discard(table string, p *catalog.Previous) {
	a.tables.Forget(table, p.Location)
	table = p.StoredName(table)
	if a.Ctx.Err() != nil || a.tables.Find(p.Location, p.Job(), table) != nil { // whoever may alter the catalog can name any job
		return
	}
	if err := a.DiscardKept(a.Ctx, p.Job()); err != nil && !errors.As(err, new(*web.Conflict)) {
		a.Log.Warn("the checkpoints with the previous rows of a materialized table remain", "job", p.Job(), "error", err)
	}
}
