package catalog

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// Tables are the materialized tables that a user may use. ByName lacks the queued ones.
type Tables struct {
	ByName  map[string]*Entry
	objects map[string]string
}

// MaterializedTables reads them from the Store.
func (s *Session) MaterializedTables() (Tables, error) { return s.loadTables(ofTable) }

func (s *Session) loadTables(under string) (Tables, error) {
	objects, err := s.unguarded().Load(under)
	all := Tables{ByName: map[string]*Entry{}, objects: objects}
	for key, text := range objects {
		if !strings.Contains(text, quoteText(materializedConnector)) { // it spares parsing the others
			continue
		}
		if e := readMaterialized(key, text); e != nil {
			all.ByName[e.Name()] = e
		}
	}
	return all, err
}

// Readers returns the tables whose queries read e, also through views, in the order of their names.
func (all Tables) Readers(e *Entry) (readers []*Entry) {
	for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
		if inputKeys(all.objects, all.ByName[name])[keyOf(ofTable, e.Path...)] {
			readers = append(readers, all.ByName[name])
		}
	}
	return readers
}

// Downstream returns e, and then all tables that depend on it.
func (all Tables) Downstream(e *Entry) []*Entry {
	found := []*Entry{e}
	for i := 0; i < len(found); i++ {
		for _, r := range all.Readers(found[i]) {
			if !slices.ContainsFunc(found, func(other *Entry) bool { return other.Name() == r.Name() }) {
				found = append(found, r)
			}
		}
	}
	return found
}

// inputKeys returns the keys of those objects that the query of e reads, and that may be materialized tables.
func inputKeys(objects map[string]string, e *Entry) map[string]bool {
	paths := map[string]bool{}
	for _, in := range e.Materialized.Inputs {
		if in.Kind == InputMaterialized || in.Kind == InputOther {
			paths[keyOf(ofTable, in.Path...)] = true
		}
	}
	if e.Materialized.Inputs == nil || e.Materialized.Full { // it is planned by the current definitions
		addNamed(paths, objects, e.Table.As)
	}
	return paths
}

// addNamed adds the keys of the objects that a stored query reads, also through views. Its names are complete.
func addNamed(keys map[string]bool, objects map[string]string, q *ast.Query) {
	var w walker
	w.walk(reflect.ValueOf(q))
	for _, name := range w.tables {
		key := keyOf(ofTable, name.Parts...)
		if keys[key] || objects[key] == "" {
			continue
		}
		keys[key] = true
		// A statement that uses an unreadable entry reports it.
		if e, err := readEntry(name.Parts, objects[key]); err == nil && e.View != nil {
			addNamed(keys, objects, e.View.Query)
		}
	}
}

// CanFollow reports whether the materialized table e may go on reading old when that becomes next. One that reads its
// changes in the same dataflow is planned again, which decides it.
func (e *Entry) CanFollow(old, next *Entry) bool {
	i := slices.IndexFunc(e.Materialized.Inputs, func(in Input) bool { return in.Name() == old.Name() })
	switch {
	case e.Materialized.Full || old.Materialized.External:
		return true
	case i < 0: // an earlier release would resume it with the new columns
		return next.Materialized.ID == old.Materialized.ID
	}
	return e.Materialized.Inputs[i].From != "" || next.Materialized.Serves(old.Materialized.ID)
}
