package catalog

import (
	"errors"
	"reflect"
	"slices"
	"strings"
)

// A cluster keeps the owners of objects, and checks all rights. This file has the parts of that which need a session or a parser.

// RefusedPrefix precedes the key of an object that the user may not read. A Store returns that key in its place, with the reason.
const RefusedPrefix = "refused-"

// ErrRefused is wrapped by the error for such an object.
var ErrRefused = errors.New("permission denied")

// mayDrop returns an error unless the user may drop a database or a catalog with all its content. It writes the object's text back
// unchanged, which only makes the Store check the user's rights.
func (s *Session) mayDrop(kind string, path ...string) error {
	key := keyOf(kind, path...)
	text, err := s.stored(key)
	if text == "" {
		return err
	}
	return s.unguarded().Put(key, text, text)
}

// Renamer is a Store whose objects have owners.
type Renamer interface {
	// PutRenamed creates an object with the owner of the one at the key from, which the user must be allowed to alter.
	PutRenamed(from, key, text string) error
}

// PutRenamed creates an object at key. If s is a Renamer, the object gets the owner of the one at the key from.
func PutRenamed(s Store, from, key, text string) error {
	if r, ok := s.(Renamer); ok {
		return r.PutRenamed(from, key, text)
	}
	return s.Put(key, "", text)
}

// renaming gives new objects the owner of the one with a key, until end is called.
func (s *Session) renaming(key string) (end func()) {
	store := s.store
	s.store = guardedStore{renamingStore{s.unguarded(), key}, s}
	return func() { s.store = store }
}

type renamingStore struct {
	Store
	from string
}

func (r renamingStore) Put(key, old, text string) error {
	if old == "" {
		return PutRenamed(r.Store, r.from, key, text)
	}
	return r.Store.Put(key, old, text)
}

// Reads returns the full names of all that a view or a materialized table of a Store reads: tables, views, models and external
// catalogs. It also returns the description of a materialized table.
func Reads(key, text string) (names []string, _ *Materialized) {
	path := strings.Split(key, "\x00")
	if len(path) != 4 || path[0] != ofTable {
		return nil, nil
	}
	e, err := readEntry(path[1:], text)
	if err != nil { // no query can use it
		return nil, nil
	}
	var w walker
	if e.View != nil {
		w.walk(reflect.ValueOf(e.View.Query))
	} else if e.Materialized != nil {
		w.walk(reflect.ValueOf(e.Table.As))
		for i, name := range w.tables {
			w.tables[i].Parts = e.Materialized.presentPath(name.Parts)
		}
		for _, in := range e.Materialized.Inputs {
			names = append(names, in.Name())
			if (in.Kind == InputOther || in.Attached) && len(in.Path) > 0 && in.Path[0] != DefaultCatalog {
				names = append(names, in.Path[0])
			}
		}
	}
	for _, name := range slices.Concat(w.tables, w.models) {
		names = append(names, strings.Join(name.Parts, "."))
	}
	slices.Sort(names)
	return slices.Compact(names), e.Materialized
}
