package session

import (
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/catalog"
)

// This file keeps the rows of a table readable while it is filled again. The leader switches to the new ones.

// switchPatience is how long a statement waits for the new rows of its table, and switchPause the time between two looks.
const switchPatience, switchPause = 30 * time.Second, 100 * time.Millisecond

// lastRows returns the rows that queries get of a stored table whose job has been stopped; nil if it has no complete ones.
func lastRows(ctx context.Context, engine Materializer, e *catalog.Entry) *catalog.Previous {
	if e.Materialized.External {
		return nil
	}
	status, err := awaitEnd(ctx, engine, e, cleanupTime)
	switch p := e.Materialized.Previous; {
	case err != nil: // previous rows that are lost would keep the leader from switching
		return nil
	case p != nil:
		return new(*p)
	case status.Running || status.Location == "" || status.Filling != "": // queries then wait for the new rows
		return nil
	}
	return e.RowsAt(status.Location)
}

// keepRows gives the members that are filled again their previous rows. If those are from the stopped job, the other members
// are read from the same checkpoint, so that a query of several still sees one cut.
func (d *dataflow) keepRows(ctx context.Context, engine Materializer) {
	set := func(name string, p *catalog.Previous) {
		m := *d.tables[name].Materialized
		if m.Previous != p {
			m.Previous = p
			d.tables[name] = d.tables[name].With(m)
		}
	}
	var others []string
	wasFrozen := d.Frozen
	d.Frozen = false
	for _, m := range d.attached() {
		old, was := d.stored[m.Name], d.was.Member(m.Name)
		if old == nil {
			continue
		}
		p := old.Materialized.Previous
		if was == nil || was.RowsScope() != m.RowsScope() {
			p = lastRows(ctx, engine, old)
			if p != nil {
				p.Apart = p.Apart || was == nil || was.Detached
			}
		} else if p == nil {
			others = append(others, m.Name)
		}
		if wasFrozen && old.Materialized.Previous == nil && was != nil && !was.Detached {
			p = nil // it is newer than the checkpoint that is served, and no query has seen it
		}
		set(m.Name, p)
		d.Frozen = d.Frozen || p != nil && !p.Apart
	}
	if d.Frozen && !wasFrozen {
		for _, name := range others {
			set(name, lastRows(ctx, engine, d.stored[name]))
		}
	}
}

// settleDetached makes the members that leave the job name the one with their checkpoint. The stopped job may have completed
// none, and its record, which says where it has started, is not kept for ever.
// It also notes which of them are incomplete: that depends on their inputs, which may change from now on.
func (d *dataflow) settleDetached(ctx context.Context, engine Materializer, checkpoint string) error {
	for _, member := range d.Members {
		e, was := d.tables[member.Name], d.was.Member(member.Name)
		if !member.Detached || was == nil || was.Detached {
			continue
		}
		status, err := engine.TableStatus(ctx, member.Name, d.stored[member.Name].Materialized.ID)
		if err != nil {
			return err
		}
		d.Member(member.Name).Partial = status.Filling != ""
		m := *e.Materialized
		m.Jobs = jobsHolding(m.Jobs, checkpoint)
		if len(m.Jobs) > 0 {
			d.tables[member.Name] = e.With(m)
		}
	}
	return nil
}

// awaitSwitch waits until queries get the new rows of a table, so that the next statement does. It warns if they do not.
func (s *Session) awaitSwitch(ctx context.Context, engine Materializer, path []string) {
	for began := time.Now(); ; {
		all, err := s.Catalog.MaterializedTables()
		e := all.ByName[(&catalog.Entry{Path: path}).Name()]
		if err != nil || e == nil || !isSwitching(e, all) { // the statement has had its effect in any case
			return
		}
		status, err := engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
		if err == nil && !status.Running && !status.Finished && !status.Replacing {
			s.warn("materialized table " + path[2] + " keeps its previous rows: " + status.Stale)
			return
		} else if time.Since(began) > switchPatience {
			s.warn("queries of materialized table " + path[2] + " get its previous rows and columns until the new ones are complete: " +
				"SHOW MATERIALIZED TABLES has the progress")
			return
		}
		select {
		case <-time.After(switchPause):
		case <-ctx.Done():
			return
		}
	}
}

// isSwitching reports whether e has previous rows, or the leader is still writing the entries of its dataflow.
func isSwitching(e *catalog.Entry, all catalog.Tables) bool {
	d := e.Materialized.Dataflow
	return e.Materialized.Previous != nil || d != nil && slices.ContainsFunc(d.Members, func(m catalog.Member) bool {
		other := all.ByName[m.Name]
		if other == nil || other.Materialized.Dataflow == nil {
			return false
		}
		own := other.Materialized.Dataflow
		return own.Frozen || own.Locker == "" && time.Now().Before(own.Locked) // only statements have a Locker
	})
}
