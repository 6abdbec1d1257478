package tables

import (
	"cmp"
	"errors"
	"time"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/web"
)

// thawed is catalog.Entry.Thawed, by the stored entry of the first member.
func (l *loader) thawed(e *catalog.Entry) *catalog.Entry {
	d := e.Materialized.Dataflow
	if d == nil || !d.Frozen || len(d.Members) == 0 {
		return e
	}
	return e.Thawed(l.tables.Find(d.Members[0].Name, func(*catalog.Materialized) bool { return true }))
}

// served returns the version that a reader gets who knows the table e by id. That has the previous rows while there are some.
func (l *loader) served(e *catalog.Entry, id, at string) (*version, error) {
	m := e.Materialized
	old, err := e.Served()
	if err != nil {
		return nil, err
	}
	oldID := old.Materialized.ID
	narrower := m.Earlier[id] > 0 && (oldID == m.ID || m.Earlier[oldID] > m.Earlier[id]) // the reader knows fewer columns than they have
	wantsOld := m.Previous != nil && (oldID == id || narrower) && cmp.Or(at, m.Previous.Location) == m.Previous.Location
	if !wantsOld && !m.Serves(id) {
		return nil, errNoTable(e.Name(), id)
	}
	if wantsOld {
		at = ""
	}
	next, err := l.version(e, at)
	alone := m.Dataflow == nil || len(m.Dataflow.Members) == 1 && m.Previous != nil && m.Previous.Apart
	if lost, ok := errors.AsType[*lostRows](err); ok && alone && at == "" && m.Previous != nil && lost.version.Location == "" {
		// The job has ended before its first checkpoint, and has left the records. No other table had state in it.
		next = lost.version
		next.Filling = "job " + next.Job + " has not completed a checkpoint with its rows"
		next.deadlines = []deadline{{why: "job " + next.Job + " is over"}}
	} else if err != nil {
		return nil, err
	}
	next.columns = m.Earlier[id]
	if at != "" || m.Previous == nil && (m.Dataflow == nil || !m.Dataflow.Frozen || !e.IsAttached()) {
		return next, nil
	}
	v := *next
	v.next, v.LSN, v.Lag = next, 0, 0
	if !wantsOld {
		v.Filling = cmp.Or(v.Filling, "a table of its job is being filled again")
		return &v, nil
	}
	v.describe(old, m.Previous.Scope)
	v.Location, v.Filling, v.Failing = m.Previous.Location, "", false
	if !narrower {
		v.columns = 0
	}
	if _, err := l.open(&v, old.Materialized); err != nil {
		return nil, err
	} else if v.vertex == nil {
		return nil, errNotKept(m.Previous.Job(), v.table)
	}
	why := "it or a table of its job is being filled again, and until then its rows are as of " +
		time.UnixMilli(v.Completed).UTC().Format(time.RFC3339)
	v.deadlines = append(v.deadlines[:len(v.deadlines):len(v.deadlines)], deadline{why: why})
	return &v, nil
}

func errNoTable(table, id string) error {
	return web.Conflictf("there is no materialized table %.256s with the id %.64q", table, id)
}

// Forget drops the previous rows of a table, which queries that began before the switch could still read.
func (r *Reader) Forget(table, location string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.previous[table]; v != nil && v.Location == location {
		delete(r.previous, table)
	}
}
