package catalog

import (
	"slices"
	"strings"
)

// Previous names the rows that queries of a materialized table get while its job is filling it again. The leader removes it
// from the entry when the new rows are complete.
type Previous struct {
	// Location is the checkpoint with the rows, and Scope the table's Member.RowsScope in it.
	Location string `json:"location"`
	Scope    string `json:"scope,omitempty"`
	// Text defines the columns, the key and the ID that the table had.
	Text string `json:"text"`
	// StoredAs is Materialized.StoredAs for these rows.
	StoredAs []string `json:"stored-as,omitempty"`
	// Apart says that the other tables of the Dataflow are not read from that checkpoint.
	Apart bool `json:"apart,omitempty"`
}

// Job is the job whose directory has the checkpoint.
func (p *Previous) Job() string {
	job, _, _ := strings.Cut(p.Location, "/")
	return job
}

// PreviousRows returns Previous.Location of a materialized table among the objects of a Store; "" if it has none.
func PreviousRows(objects map[string]string, table string) string {
	e := FindMaterialized(objects, table, func(m *Materialized) bool { return m.Previous != nil })
	if e == nil {
		return ""
	}
	return e.Materialized.Previous.Location
}

// RowsAt returns the Previous for the rows that the materialized table e has in a checkpoint.
func (e *Entry) RowsAt(location string) *Previous {
	p := &Previous{Location: location, Text: e.replayText(), StoredAs: e.Materialized.StoredAs}
	if m := e.Materialized.Dataflow.Member(e.Name()); m != nil {
		p.Scope = m.RowsScope()
	}
	return p
}

// Held are the ids of all jobs whose checkpoints the table needs, the newest last.
func (m *Materialized) Held() []string {
	if m.Previous == nil || slices.Contains(m.Jobs, m.Previous.Job()) {
		return m.Jobs
	}
	return append([]string{m.Previous.Job()}, m.Jobs...)
}

// Served returns e as queries see it. That is e itself, unless it is a materialized table with previous rows.
func (e *Entry) Served() (*Entry, error) {
	if e.Materialized == nil || e.Materialized.Previous == nil {
		return e, nil
	}
	m := e.Materialized
	old, err := readEntry(e.Path, m.Previous.Text+"\nAS "+e.query)
	if err != nil || old.Materialized == nil {
		return e, err
	}
	served := *old.Materialized
	served.Jobs, served.Indexes, served.SourceTypes = m.Jobs, m.Indexes, m.SourceTypes
	served.StoredAs = m.Previous.StoredAs
	if !m.Previous.Apart {
		served.Dataflow = m.Dataflow
	}
	return readEntry(e.Path, old.With(served).Text)
}

// Thawed returns e without Dataflow.Frozen and the previous rows that go with it, if the leader has already removed those
// from first, the entry of the dataflow's first member. So one write switches all tables. first may be nil.
func (e *Entry) Thawed(first *Entry) *Entry {
	m := *e.Materialized
	if m.Dataflow == nil || !m.Dataflow.Frozen || first == nil {
		return e
	}
	if d := first.Materialized.Dataflow; d == nil || d.ID != m.Dataflow.ID || d.Frozen || d.Generation != m.Dataflow.Generation {
		return e
	}
	m.Dataflow = new(*m.Dataflow)
	m.Dataflow.Frozen, m.Dataflow.Released = false, first.Materialized.Dataflow.Released
	m.Previous = e.PreviousAfterSwitch(m.Dataflow.Released)
	thawed := *e // with the text that is stored
	thawed.Materialized = &m
	return &thawed
}

// PreviousAfterSwitch returns the Previous that the materialized table e keeps when queries switch to the current job. released is
// Dataflow.Released.
func (e *Entry) PreviousAfterSwitch(released bool) *Previous {
	p := e.Materialized.Previous
	switch {
	case p == nil || !e.IsAttached():
		return p
	case !released || !p.Apart && p.Scope == e.Materialized.Dataflow.Member(e.Name()).RowsScope():
		return nil
	}
	p = new(*p)
	p.Apart = true
	return p
}

// IsAttached reports whether the job in the entry of a materialized table is the current one of its dataflow, if it has one.
func (e *Entry) IsAttached() bool {
	m := e.Materialized.Dataflow.Member(e.Name())
	return e.Materialized.Dataflow == nil || m != nil && !m.Detached
}
