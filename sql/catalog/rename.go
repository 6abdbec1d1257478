package catalog

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/parser"
)

// This file renames materialized tables. The UIDs of operators depend on the names of tables, so jobs go on planning a query with the
// names that it was written with: Materialized.StoredAs and Input.WrittenAs. A new query drops them, together with the state.
//
// For example, if b reads a, and a is renamed to c, then c has the StoredAs a. The query of b still says a, and its Input has the Path c
// and the WrittenAs a.

// Renames has the new paths of materialized tables, by their present full names.
type Renames map[string][]string

// Name returns the full name that a table has afterwards.
func (r Renames) Name(name string) string { return nameOr(r[name], name) }

func nameOr(path []string, name string) string { return cmp.Or(strings.Join(path, "."), name) }

func pathOr(path, other []string) []string {
	if path == nil {
		return other
	}
	return path
}

// firstPath returns the original path to record when an object is renamed, or nil if the object returns to that path. first is the path
// recorded so far, which is nil before the first rename.
func firstPath(first, from, to []string) []string {
	first = pathOr(first, from)
	if slices.Equal(first, to) {
		return nil
	}
	return first
}

// StoredName is the full name by which checkpoints know the materialized table e.
func (e *Entry) StoredName() string { return nameOr(e.Materialized.StoredAs, e.Name()) }

// StoredName returns the full name by which their checkpoint knows the previous rows. table is the table's present full name.
func (p *Previous) StoredName(table string) string { return nameOr(p.StoredAs, table) }

// StoredName returns the full name by which checkpoints know the member.
func (m Member) StoredName() string { return cmp.Or(m.StoredAs, m.Name) }

// StoredNames returns the distinct names by which checkpoints know a table's rows and its previous rows. table is its present full name.
func (m *Materialized) StoredNames(table string) []string {
	names := []string{nameOr(m.StoredAs, table)}
	if m.Previous != nil {
		names = append(names, m.Previous.StoredName(table))
	}
	return slices.Compact(names)
}

// writtenPath is the path by which the query names the input.
func (in Input) writtenPath() []string { return pathOr(in.WrittenAs, in.Path) }

// presentPath returns the path of the object that the query of a table means by a name.
func (m *Materialized) presentPath(written []string) []string {
	for _, in := range m.Inputs {
		if slices.Equal(in.WrittenAs, written) {
			return in.Path
		}
	}
	return written
}

// Renamed returns d with other names of its members. Its job keeps its name.
func (d *Dataflow) Renamed(r Renames) *Dataflow {
	d = d.clone()
	for i := 0; d != nil && i < len(d.Members); i++ {
		m := &d.Members[i]
		if r[m.Name] != nil {
			m.Name, m.StoredAs = r.Name(m.Name), m.StoredName()
		}
	}
	return d
}

// Renamed returns the materialized table e after it, or other tables of its dataflow, have been renamed.
func (e *Entry) Renamed(r Renames) *Entry {
	next, m := *e, *e.Materialized
	next.Path = pathOr(r[e.Name()], e.Path)
	m.StoredAs, m.Dataflow, m.Inputs = firstPath(m.StoredAs, e.Path, next.Path), m.Dataflow.Renamed(r), slices.Clone(m.Inputs)
	if m.Dataflow == nil && !m.Full {
		m.Head = cmp.Or(m.Head, e.Name())
	}
	if m.Previous != nil {
		m.Previous = new(*m.Previous)
		m.Previous.StoredAs = firstPath(m.Previous.StoredAs, e.Path, next.Path)
	}
	for i := range m.Inputs {
		in := &m.Inputs[i]
		if to := r[in.From]; to != nil && in.Capture == "" {
			in.WrittenAs, in.Path, in.From = firstPath(in.WrittenAs, in.Path, to), to, r.Name(in.From)
		}
	}
	return next.With(m)
}

// RenamedPath returns the path of RENAME TO for a materialized table. It is an error if that is taken.
func (s *Session) RenamedPath(e *Entry, to ast.Name) ([]string, error) {
	path, err := s.Path(to)
	if err != nil {
		return nil, err
	} else if len(to.Parts) == 1 {
		path = []string{e.Path[0], e.Path[1], to.Last()}
	}
	there, err := s.Entry(path)
	if there != nil {
		return nil, alreadyThere(to, path, false)
	}
	return path, cmp.Or(err, s.checkPlace(to, path))
}

// ViewsOf lists the stored views that read e, also through other views.
func (all Tables) ViewsOf(e *Entry) (names []string) {
	for _, key := range slices.Sorted(maps.Keys(all.objects)) {
		if !strings.HasPrefix(all.objects[key], "CREATE VIEW") {
			continue
		}
		view, _ := readEntry(strings.Split(key, "\x00")[1:], all.objects[key]) // a statement that uses an unreadable entry reports it
		read := map[string]bool{}
		if view != nil {
			addNamed(read, all.objects, view.View.Query)
		}
		if read[e.Key()] {
			names = append(names, view.Path[2])
		}
	}
	return names
}

// shownQuery is the query of the materialized table e with the present names of its inputs.
func (e *Entry) shownQuery() string {
	if !slices.ContainsFunc(e.Materialized.Inputs, func(in Input) bool { return in.WrittenAs != nil }) {
		return e.query
	}
	d, err := parser.ReadDefinition(e.Text)
	if err != nil { // e was made of that text
		return e.query
	}
	q := d.Placed.(*ast.CreateTable).As
	var w walker
	w.walk(reflect.ValueOf(q))
	slices.SortFunc(w.refs, func(a, b ast.TableRef) int { return int(a.Name.Start - b.Name.Start) })
	var b strings.Builder
	start, end := q.Span()
	for _, ref := range w.refs {
		path := e.Materialized.presentPath(ref.Name.Parts)
		if ref.Name.Start < start || slices.Equal(path, ref.Name.Parts) { // a tree may share a subquery
			continue
		}
		b.WriteString(e.Text[start:ref.Name.Start] + quotePath(path))
		start = ref.Name.End
		if ref.Alias.Name == "" && ref.End >= start && qualifies(q, ref.Name.Last()) {
			b.WriteString(e.Text[start:ref.End] + " AS " + Quote(ref.Name.Last()))
			start = ref.End
		}
	}
	return b.String() + e.Text[start:end]
}

// qualifies reports whether a query has a column or a star after the name of a table.
func qualifies(q *ast.Query, table string) (found bool) {
	syntax.Walk(q, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ref:
			found = found || len(n.Name.Parts) > 1 && n.Name.Parts[0] == table
		case *ast.Star:
			found = found || n.Table != nil && n.Table.Last() == table
		}
		return !found
	})
	return found
}
