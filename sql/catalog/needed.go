package catalog

import (
	"cmp"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// This file refuses DDL that would leave a materialized table unable to start its next job. That job is planned from the catalog, so the
// tables, views and models that the query reads must remain (refuseRemoval), and must select the same data (checkReplacement). A digest
// covers the part of a definition that must not change: see Input.Digest.
//
// Other jobs need no such protection, because their scripts have all their definitions. Functions belong to a session.

// needs returns the keys of the tables, views and models without which the materialized table e cannot be planned
// again. The value is the digest that the object must keep, or "" if any definition will do. It adds the objects that
// it loads to all.
//
// It walks the query of e, and those of the views that it meets. If e is planned from its recorded inputs, a view whose
// text is among them is not needed itself, but what that text reads is. A table without recorded inputs, or with a full
// refresh, is planned from the current catalog, and needs every object on the way.
func (s *Session) needs(all Tables, e *Entry) (map[string]string, error) {
	needed, seen := map[string]string{}, map[string]bool{}
	current := e.Materialized.Inputs == nil || e.Materialized.Full // it is planned by the current definitions
	kept := map[string]Input{}
	for _, in := range e.Materialized.Inputs {
		if !current {
			kept[keyOf(ofTable, in.writtenPath()...)] = in
		}
	}
	for queries := []*ast.Query{e.Table.As}; len(queries) > 0; queries = queries[1:] {
		var w walker
		w.walk(reflect.ValueOf(queries[0]))
		for _, name := range w.models {
			needed[keyOf(ofModel, name.Parts...)] = ""
		}
		for _, name := range w.tables {
			key := keyOf(ofTable, name.Parts...)
			if seen[key] {
				continue
			}
			seen[key] = true
			in := kept[key]
			text := in.Text
			if in.Kind != InputView || text == "" {
				needed[keyOf(ofTable, pathOr(in.Path, name.Parts)...)] = in.Digest
			}
			if in.Kind != InputView && !current {
				continue
			}
			if text == "" && all.objects[key] == "" {
				loaded, err := s.stored(key)
				if err != nil && !errors.Is(err, ErrRefused) {
					return nil, err
				}
				all.objects[key] = loaded
			}
			text = cmp.Or(text, all.objects[key])
			if text == "" {
				continue
			}
			// A statement that uses an unreadable entry reports it.
			if read, err := readEntry(name.Parts, text); err == nil && read.View != nil {
				queries = append(queries, read.View.Query)
			}
		}
	}
	return needed, nil
}

// needing returns the materialized tables for which matches accepts a key and a digest from needs, in the order of
// their names. all has the materialized tables, and the other objects that were loaded on the way. It does not load the
// whole catalog. It first waits for the queued tables that match.
func (s *Session) needing(matches func(key, digest string) bool) (readers []*Entry, all Tables, err error) {
	all, err = s.loadTables(materializedPrefix + ofTable)
	if err == nil {
		readers, err = s.matching(all, all.Queued(), matches)
	}
	if err == nil && readers != nil {
		if err = s.awaitAll(readers); err == nil {
			all, err = s.loadTables(materializedPrefix + ofTable)
		}
	}
	if err != nil {
		return nil, all, err
	}
	byName := func(a, b *Entry) int { return strings.Compare(a.Name(), b.Name()) }
	readers, err = s.matching(all, slices.SortedFunc(maps.Values(all.ByName), byName), matches)
	return readers, all, err
}

// matching returns those of some tables for which matches accepts a key and a digest from needs.
func (s *Session) matching(all Tables, tables []*Entry, matches func(key, digest string) bool) (found []*Entry, _ error) {
	for _, e := range tables {
		needed, err := s.needs(all, e)
		if err != nil {
			return nil, err
		}
		for key, digest := range needed {
			if matches(key, digest) {
				found = append(found, e)
				break
			}
		}
	}
	return found, nil
}

// refuseRemoval returns an error if a materialized table needs a stored object that is about to be dropped or renamed. For a catalog or a
// database that includes its content.
func (s *Session) refuseRemoval(n ast.Node, kind string, path ...string) error {
	readers, _, err := s.needing(func(key, _ string) bool {
		parts := strings.Split(key, "\x00")
		contains := (kind == ofCatalog || kind == ofDatabase) && len(parts) == 4 && slices.Equal(parts[1:1+len(path)], path)
		return contains || key == keyOf(kind, path...)
	})
	if readers == nil {
		return err
	}
	return ast.Errorf(n, "%s is read by %s: first drop each reader, or give it another query with ALTER MATERIALIZED TABLE … AS. "+
		"ALTER and CREATE OR REPLACE change a definition in place", path[len(path)-1], readerNames(readers))
}

// refuseEntryRemoval returns an error if a materialized table needs the table or view e. A temporary entry can always be removed.
func (s *Session) refuseEntryRemoval(n ast.Node, e *Entry) error {
	if s.temporary[keyOf(ofTable, e.Path...)] == e {
		return nil
	}
	return s.refuseRemoval(n, ofTable, e.Path...)
}

// checkReplacement is called before the stored table or view old gets the definition text. If the new definition selects other data, the
// materialized tables that read it cannot resume, and must be computed again. That is how users move them to another source, so it causes
// only a warning. It is an error if a reader shares its job with independent tables, which would be blocked meanwhile.
func (s *Session) checkReplacement(n ast.Node, old *Entry, text string) error {
	if old == nil || old.Text == text {
		return nil
	}
	own, was := keyOf(ofTable, old.Path...), digestOf(old)
	readers, all, err := s.needing(func(key, digest string) bool { return key == own && digest == was })
	if readers == nil {
		return err
	}
	next, err := readEntry(old.Path, text)
	if err != nil {
		return err
	}
	name, sharing := old.Path[2], slices.DeleteFunc(slices.Clone(readers), all.runsAlone)
	if digestOf(next) == was {
		return s.checkOptions(n, old, next, sharing)
	}
	if len(sharing) > 0 {
		return ast.Errorf(n, "%s would select other data, but is read by %s in a job with other tables: SUSPEND each reader, change %[1]s, "+
			"and then compute each reader again with ALTER MATERIALIZED TABLE … AS", name, readerNames(sharing))
	}
	s.warn("%s now selects other data, so %s cannot be resumed or changed: compute each reader again with ALTER MATERIALIZED TABLE … AS",
		name, readerNames(readers))
	return nil
}

// checkOptions refuses new options of a table if its connector does not accept them, and readers is not empty. It tries
// the options with the old columns, because the readers keep those.
func (s *Session) checkOptions(n ast.Node, old, next *Entry, readers []*Entry) error {
	if len(readers) == 0 || old.Table == nil || next.Table == nil {
		return nil
	}
	def := *old.Table
	def.Options = next.Table.Options
	_, refusal := s.connect(old.Path, &def)
	if refusal == nil {
		return nil
	}
	if _, before := s.connect(old.Path, old.Table); before == nil { // otherwise this may be one step of a repair
		return ast.Errorf(n, "%s is read by %s, whose job could not start with these options: %s", old.Path[2], readerNames(readers), refusal)
	}
	return nil
}

// runsAlone reports whether no job has both e and a table that does not depend on it.
func (all Tables) runsAlone(e *Entry) bool {
	d := e.Materialized.Dataflow
	if own := d.Member(e.Name()); own == nil || own.Detached {
		return true
	}
	dependent := all.Downstream(e)
	return !slices.ContainsFunc(d.Members, func(m Member) bool {
		return !m.Detached && !slices.ContainsFunc(dependent, func(other *Entry) bool { return other.Name() == m.Name })
	})
}

func readerNames(readers []*Entry) string {
	var names []string
	for _, e := range readers {
		names = append(names, e.Path[2])
	}
	if len(names) == 1 {
		return "the materialized table " + names[0]
	}
	return "the materialized tables " + strings.Join(names, ", ")
}
