package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A queued table is a materialized table that is stored, but not yet a member of its dataflow. It has no jobs, so the functions that find
// materialized tables omit it, apart from those in this file. docs/internals/materialized-tables.md has the design.

// IsQueued reports whether e is a queued table. e may be nil.
func (e *Entry) IsQueued() bool {
	return e != nil && e.Materialized != nil && e.Materialized.Queued != ""
}

// MayBeQueued is false for nearly all texts of other objects than queued tables, and does not parse them.
func MayBeQueued(text string) bool { return strings.Contains(text, "'"+optionQueued+"' = ") }

// Queued returns nil unless an object of a Store is a queued table.
func Queued(key, text string) *Entry {
	if !MayBeQueued(text) {
		return nil
	}
	e, _ := ReadMaterialized(key, text) // a statement that uses an unreadable entry reports it
	if !e.IsQueued() {
		return nil
	}
	return e
}

// Queued returns the queued table with the name catalog.database.table, or nil.
func (p *Parsed) Queued(name string) (e *Entry) {
	for _, key := range p.keys[name] {
		e = cmp.Or(e, Queued(key, p.Objects[key]))
	}
	return e
}

// Queued returns the queued tables, also those that have failed, in the order of their keys.
func (all Tables) Queued() (tables []*Entry) {
	for _, key := range slices.Sorted(maps.Keys(all.objects)) {
		if e := Queued(key, all.objects[key]); e != nil {
			tables = append(tables, e)
		}
	}
	return tables
}

// queueFailure returns an error if e is a queued table that the leader could not add to its job.
func (e *Entry) queueFailure() error {
	if !e.IsQueued() || e.Materialized.Failure == "" {
		return nil
	}
	return fmt.Errorf("materialized table %s has failed: %s. Remove the cause and RESUME it, or drop it", e.Path[2], e.Materialized.Failure)
}

// started returns e, unless that is queued. It then waits for the leader, and returns what the Store has afterwards, which may be nil.
func (s *Session) started(e *Entry) (*Entry, error) {
	if !e.IsQueued() || s.Await == nil || e.queueFailure() != nil {
		return e, e.queueFailure()
	}
	waiting := s.Await(e)
	text, err := s.stored(e.Key())
	if err == nil {
		e, err = s.permanent(e.Key(), text, e.Path)
	}
	if err != nil || !e.IsQueued() {
		return e, err
	}
	return nil, cmp.Or(e.queueFailure(), waiting, ErrChanged)
}

// AwaitQueue waits until the tables that are now queued for the dataflow of the materialized table e have joined it, or have failed. A
// statement that concerns the readers of e calls it first, so that it finds them all.
func (s *Session) AwaitQueue(e *Entry) error {
	dataflow := e.Materialized.Queued
	if e.Materialized.Dataflow != nil {
		dataflow = e.Materialized.Dataflow.ID
	}
	objects, err := s.unguarded().Load(ofTable)
	if err != nil {
		return err
	}
	return s.awaitAll(slices.DeleteFunc(Tables{objects: objects}.Queued(), func(q *Entry) bool { return q.Materialized.Queued != dataflow }))
}

func (s *Session) awaitAll(queued []*Entry) error {
	for _, e := range queued {
		if e.queueFailure() != nil || s.Await == nil {
			continue
		}
		err := s.Await(e)
		if text, _ := s.stored(e.Key()); err != nil && text == e.Text { // the next read of the Store reports its failure
			return err
		}
	}
	return nil
}

// FindStarted returns a materialized table that has a job and passes a test, or nil. It parses only the entries that contain hint.
func (s *Session) FindStarted(hint string, is func(*Entry) bool) (*Entry, error) {
	objects, err := s.unguarded().Load(ofTable)
	for key, text := range objects {
		if !strings.Contains(text, hint) {
			continue
		}
		if e := Continuous(key, text); e != nil && is(e) {
			return e, nil
		}
	}
	return nil, err
}
