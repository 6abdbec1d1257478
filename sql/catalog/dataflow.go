package catalog

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// Dataflow is a set of materialized tables that one job refreshes. Each of them has a copy of it in its entry, so
// changing it takes the right to alter them all. If the copies differ, the highest Generation counts.
type Dataflow struct {
	ID         string `json:"id"`
	Generation int    `json:"generation"`
	// Members are ordered so that each follows those that it reads.
	Members []Member `json:"members"`
	// Jobs are Materialized.Jobs of the members that are not Detached. Head is the table after which the last one is named.
	Jobs []string `json:"jobs"`
	Head string   `json:"head"`
	// Changed is when a statement has last changed it. It is zero after a client of release 0.5.
	Changed time.Time `json:"changed,omitzero"`
	// Frozen says that queries read the members from the checkpoint of an earlier job, until all with Previous rows are complete.
	Frozen bool `json:"frozen,omitempty"`
	// Released says that the last freeze has ended before that. The members that were being filled have kept their Previous rows.
	Released bool `json:"released,omitempty"`
	// Locked is set in the entry of the first member while a client of release 0.5 changes the dataflow, or the leader switches
	// to new rows. It is when the lock expires. Locker is random, so that no two statements write the same lock.
	Locked time.Time `json:"locked,omitzero"`
	Locker string    `json:"locker,omitempty"`
}

// Member is a table of a Dataflow.
type Member struct {
	// Name is catalog.database.table.
	Name string `json:"name"`
	// StoredAs is Materialized.StoredAs as a full name.
	StoredAs string `json:"stored-as,omitempty"`
	// Scope precedes the UIDs of the table's operators. A new one makes them start empty.
	Scope string `json:"scope,omitempty"`
	// Revision counts the new queries that have kept the state of that Scope.
	Revision int `json:"revision,omitempty"`
	// Filled says that the table was complete in the checkpoint that the job started from, when a source got a further table.
	// The leader clears it when that source has caught up.
	Filled bool `json:"filled,omitempty"`
	// Suspended is set by SUSPEND, or when its query fails. Detached says that the job runs without the table, because it or one
	// of its inputs is suspended. The table then keeps the rows of an earlier job.
	Suspended bool `json:"suspended,omitempty"`
	Detached  bool `json:"detached,omitempty"`
	// Partial says that the table was filling when it was detached.
	Partial bool `json:"partial,omitempty"`
}

// RowsScope precedes the UID of the operator with the table's rows. It tells the rows of two revisions apart.
func (m Member) RowsScope() string {
	if m.Revision == 0 {
		return m.Scope
	}
	return m.Scope + "r" + strconv.Itoa(m.Revision) + "-"
}

// Member finds a table. It returns nil if there is none, or d is nil.
func (d *Dataflow) Member(name string) *Member {
	if d == nil {
		return nil
	}
	if i := slices.IndexFunc(d.Members, func(m Member) bool { return m.Name == name }); i >= 0 {
		return &d.Members[i]
	}
	return nil
}

// Attached are the members that the job refreshes.
func (d *Dataflow) Attached() []Member {
	return slices.DeleteFunc(slices.Clone(d.Members), func(m Member) bool { return m.Detached })
}

// LockedUntil returns until when a statement may be changing d, by the objects of a Store. It is zero if none is, or d is nil.
func (d *Dataflow) LockedUntil(objects map[string]string) (until time.Time) {
	for key, text := range objects {
		if d == nil || !strings.Contains(text, `"locked":`) { // it spares parsing the others
			continue
		}
		e := readMaterialized(key, text)
		if e != nil && d.Member(e.Name()) != nil && e.Materialized.Dataflow != nil && e.Materialized.Dataflow.Locked.After(until) {
			until = e.Materialized.Dataflow.Locked
		}
	}
	return until
}

// Name is catalog.database.table.
func (e *Entry) Name() string { return strings.Join(e.Path, ".") }

// Key is that of e in a Store.
func (e *Entry) Key() string { return keyOf(ofTable, e.Path...) }

// With returns the materialized table e with another description, as PutMaterialized stores it.
func (e *Entry) With(m Materialized) *Entry {
	changed := *e
	changed.Materialized, changed.Text = &m, m.definition(e.Path, *e.Table)+"\nAS "+e.query
	return &changed
}

// SameQuery reports whether two materialized tables have the same query, over the same definitions.
func (e *Entry) SameQuery(other *Entry) bool { return e.query == other.query && e.SameInputs(other) }

// SameInputs reports whether two materialized tables read the same objects, with the same definitions of what they need.
func (e *Entry) SameInputs(other *Entry) bool {
	return slices.EqualFunc(e.Materialized.Inputs, other.Materialized.Inputs, Input.readsAlike)
}

// IsDropped reports whether a table of the Store surely does not exist. One that the user may not see is not dropped.
func (s *Session) IsDropped(name string) bool {
	path := strings.Split(name, ".")
	return len(path) == 3 && s.MayAlter(path, "") == nil
}
