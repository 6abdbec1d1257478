package bind

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// leaf is one table of a FROM clause: some columns of a step, under a name.
type leaf struct {
	alias   string
	path    []string // of a table that was named without an alias: it may be named in full
	columns []logical.Field
	first   int // of its columns in the step
	// merged are columns that USING has made one with those of a table before; they are found only behind the alias.
	merged []string
	// pruned are the columns that were removed because nothing reads them. A name may still be ambiguous by them.
	pruned []logical.Field
	// places finds the columns of a wide table by their names; nil where they are searched.
	places map[string][]int
	// domain says that the columns are values of the query around. See domain.go.
	domain bool
	// element says that the alias also names the only column, as in UNNEST(tags) AS tag.
	element bool
	// system says that a column named ast.Rowtime is the table's system column.
	system bool
	// key names the columns of the table's primary key; nil for none.
	key []string
	// scalar is the column that the alias also names, as in jsonb_array_elements(a) AS e; empty for none.
	scalar string
	// order sorts the rows as the table's query does. It is nil unless the reader has asked for it. See inputorder.go.
	order []ast.OrderItem
}

// hides reports whether * and NATURAL JOIN omit a column.
func (l *leaf) hides(c logical.Field) bool {
	return l.system && c.Name == ast.Rowtime || c.Name == ast.ElementPosition || isSortKey(c)
}

// wideTable is from how many columns on a table has places.
const wideTable = 64

func placesOf(columns []logical.Field) map[string][]int {
	if len(columns) < wideTable {
		return nil
	}
	places := make(map[string][]int, len(columns))
	for k := range columns {
		places[columns[k].Name] = append(places[columns[k].Name], k)
	}
	return places
}

// named are the places of the columns with a name.
func (l *leaf) named(name string) (places []int) {
	if l.places != nil {
		return l.places[name]
	}
	for k := range l.columns {
		if l.columns[k].Name == name {
			places = append(places, k)
		}
	}
	return places
}

// scope is what an expression may name.
type scope struct {
	leaves []leaf
	// outer is that of the query around; a name that is found there makes the condition one between the two.
	outer *scope
	// rows is the step with these columns, for a query within that needs the values which they have; else nil. See correlated.go.
	rows *logical.Node
	// anyPairs says that the query within needs those values for none of its conditions.
	anyPairs bool
	// lacksEmptyGroup is set by the query within, if its lifted form has no row for an aggregate without input.
	lacksEmptyGroup bool
	// domain is set if the query within has the general form. See domain.go.
	domain *domain
	// known has columns for expressions: group keys, aggregates, results of OVER and of queries.
	known   map[string]int
	types   map[int]logical.Field // of the columns of known
	longest int                   // of the keys of known
	// grouped says that only what is known may be named.
	grouped bool
	// fields are all columns, for those that are named by their place. Of a join, side says which one this is (1 or 2), and offset where
	// the columns of the right begin if it is both.
	fields       []logical.Field
	side, offset int
	// star are the columns that * stands for, where USING has changed their order; nil for those of leaves.
	star []int
}

// found is what a name stands for.
type found struct {
	column int
	field  logical.Field
	rest   []string // fields of a ROW
	outer  bool
	deep   bool // of a query around that which is around this one
}

// lookup finds a name. It is an error if that fits several columns.
func (s *scope) lookup(n ast.Name) (found, bool, error) {
	parts := n.Parts
	if place, ok := strings.CutPrefix(parts[0], "\x00"); ok {
		f, ok := s.placed(place)
		f.rest = parts[1:]
		return f, ok, nil
	}
	if f, ok, err := s.inLeaves(parts, n); ok || err != nil {
		return f, ok, err
	}
	if s.outer == nil {
		return found{}, false, nil
	}
	if f, ok := s.inDomain(n); ok {
		return f, true, nil
	}
	f, ok, err := s.outer.lookup(n)
	f.outer, f.deep = true, f.outer
	return f, ok, err
}

// placed finds a column by its number, or by those of the side of a join and of the column there.
func (s *scope) placed(place string) (f found, ok bool) {
	side, number, sided := strings.Cut(place, ".")
	if !sided {
		number = side
	}
	n, err := strconv.Atoi(number)
	if err != nil {
		return f, false
	}
	if sided {
		right := side == "1"
		switch {
		case s.side == 1 && right, s.side == 2 && !right:
			return f, false
		case s.side == 0 && right:
			n += s.offset
		}
	}
	f.column = n
	if n < len(s.fields) {
		f.field = s.fields[n]
		return f, true
	}
	for _, l := range s.leaves {
		if n >= l.first && n < l.first+len(l.columns) {
			f.field = l.columns[n-l.first]
			return f, true
		}
	}
	return f, false
}

// inLeaves finds a column behind its table's name, or else by its own.
func (s *scope) inLeaves(parts []string, n ast.Name) (f found, ok bool, err error) {
	for i := range s.leaves {
		l := &s.leaves[i]
		rest := l.behind(parts)
		if len(parts) < 2 || len(rest) == 0 {
			continue
		}
		if k := l.named(rest[0]); k != nil {
			return found{column: l.first + k[0], field: l.columns[k[0]], rest: rest[1:]}, true, nil
		}
	}
	for i := range s.leaves {
		l := &s.leaves[i]
		if slices.Contains(l.merged, parts[0]) {
			continue
		}
		for _, k := range l.named(parts[0]) {
			c := l.columns[k]
			if len(parts) > 1 && c.Type.Kind != types.Row {
				continue
			}
			if ok {
				return f, false, at(n, "column %q is in several tables: write %s.%s", parts[0], s.aliasOf(f.column), parts[0])
			}
			f, ok = found{column: l.first + k, field: c, rest: parts[1:]}, true
		}
	}
	for i := range s.leaves {
		if l := &s.leaves[i]; !ok && l.scalar != "" && len(parts) == 1 && l.alias == parts[0] && l.named(l.scalar) != nil {
			return found{column: l.first, field: l.columns[0]}, true, nil
		}
		if l := &s.leaves[i]; !ok && l.element && len(l.columns) == 1 && len(parts) <= 2 && l.alias == parts[0] && l.alias == parts[len(parts)-1] {
			return found{column: l.first, field: l.columns[0]}, true, nil
		}
	}
	return f, ok, nil
}

// inRows finds a name that is no column among the fields of ROW columns, if one alone has it.
func (s *scope) inRows(n ast.Name) (f found, ok bool) {
	matches := 0
	for _, l := range s.leaves {
		parts := n.Parts
		if rest := l.behind(parts); len(rest) > 0 {
			parts = rest
		}
		for k, c := range l.columns {
			if path, has := pathTo(c.Type, parts[0]); has && !l.domain {
				f, matches = found{column: l.first + k, field: c, rest: append(path, parts...)}, matches+1
			}
		}
	}
	return f, matches == 1
}

// pathTo is the fields of a ROW that lead to the one ROW within it that has a field.
func pathTo(t types.Type, name string) (path []string, ok bool) {
	matches := 0
	for _, f := range t.Fields {
		if f.Name == name {
			return nil, true
		}
		if below, has := pathTo(f.Type, name); has {
			path, matches = append([]string{f.Name}, below...), matches+1
		}
	}
	return path, matches == 1
}

// behind is what follows the table's name in parts; nil if they name another table.
func (l *leaf) behind(parts []string) []string {
	if parts[0] == l.alias {
		return parts[1:]
	}
	for from := range l.path {
		if whole := l.path[from:]; len(parts) > len(whole) && slices.EqualFunc(parts[:len(whole)], whole, namesPart) {
			return parts[len(whole):]
		}
	}
	return nil
}

// namesPart reports whether a qualifier fits a part of a table's path. The default database is also called public.
func namesPart(written, part string) bool {
	return written == part || written == "public" && part == "default_database"
}

func (s *scope) aliasOf(column int) string {
	for _, l := range s.leaves {
		if column >= l.first && column < l.first+len(l.columns) {
			return l.alias
		}
	}
	return "t"
}

// names lists the columns that there are, for messages.
func (s *scope) names() string {
	const most = 12
	var all []string
	for _, l := range s.leaves {
		for _, c := range l.columns {
			if len(all) <= most && !l.domain && !isSortKey(c) && c.Name != ast.ElementPosition && !slices.Contains(all, c.Name) {
				all = append(all, c.Name)
			}
		}
	}
	if len(all) > most {
		return strings.Join(all[:most], ", ") + ", …"
	}
	return strings.Join(all, ", ")
}

// digest is that of an expression, with the columns that its names stand for.
func (s *scope) digest(e any) string { return s.digestUpTo(e, math.MaxInt) }

// digestUpTo is digest, but may stop once that is longer than limit.
func (s *scope) digestUpTo(e any, limit int) string { return syntax.DigestUpTo(e, limit, s.digestName) }

// digestName is the column that a name stands for; empty for none of s.
func (s *scope) digestName(n *ast.Ref) string {
	f, ok, err := s.lookup(n.Name)
	placed := strings.HasPrefix(n.Name.Parts[0], "\x00") // which fields need not have any more behind a GROUP BY
	if !ok && !placed || err != nil || f.outer {         // binding the name reports the error
		return ""
	}
	if len(f.rest) > 0 {
		return fmt.Sprintf("#%d.%s", f.column, strings.Join(f.rest, "."))
	}
	return fmt.Sprintf("#%d", f.column)
}

// knows finds an expression that was worked out by a step below.
func (s *scope) knows(e ast.Expr) (column int, f logical.Field, ok bool) {
	if len(s.known) == 0 {
		return 0, logical.Field{}, false
	}
	column, ok = s.known[s.digestUpTo(e, s.longest)]
	return column, s.types[column], ok
}

func (s *scope) learn(e any, column int, f logical.Field) {
	if s.known == nil {
		s.known, s.types = map[string]int{}, map[int]logical.Field{}
	}
	d := s.digest(e)
	s.known[d], s.types[column], s.longest = column, f, max(s.longest, len(d))
}

// clone is a scope that may learn more.
func (s *scope) clone() *scope {
	c := *s
	c.known, c.types = maps.Clone(s.known), maps.Clone(s.types)
	return &c
}

// moved is the scope of the same tables behind by columns of another step.
func (s *scope) moved(by int) *scope {
	t := &scope{leaves: slices.Clone(s.leaves), outer: s.outer}
	for i := range t.leaves {
		t.leaves[i].first += by
	}
	for _, c := range s.star {
		t.star = append(t.star, c+by)
	}
	return t
}

// all are the columns that * stands for.
func (s *scope) all() []int {
	if s.star != nil {
		return s.star
	}
	var all []int
	for _, l := range s.leaves {
		for k, c := range l.columns {
			if !slices.Contains(l.merged, c.Name) && !l.hides(c) {
				all = append(all, l.first+k)
			}
		}
	}
	return all
}

// correlated says whether an expression names columns of the query around.
func (s *scope) correlated(e any) (yes bool) {
	syntax.Walk(e, func(n ast.Node) bool {
		if r, ok := n.(*ast.Ref); ok {
			f, ok, _ := s.lookup(r.Name) // binding the name reports the error
			yes = yes || ok && f.outer
		}
		return !yes
	})
	return yes
}

// at is an error about a part of the text.
func at(n ast.Node, format string, args ...any) error { return ast.Errorf(n, format, args...) }

// unambiguous returns an error if a condition names a column that several tables have. Binding cannot tell, because a
// condition is pushed down to the first table that has its columns.
func unambiguous(condition ast.Expr, scopes ...*scope) (err error) {
	var all scope
	width := 0
	for _, s := range scopes {
		for _, l := range s.leaves {
			if l.domain {
				continue
			}
			if len(l.pruned) > 0 {
				l.columns = slices.Concat(l.columns, l.pruned)
				l.places = placesOf(l.columns)
			}
			l.first, width = width, width+len(l.columns)
			all.leaves = append(all.leaves, l)
		}
	}
	if len(all.leaves) < 2 {
		return nil
	}
	syntax.Walk(condition, func(n ast.Node) bool {
		if ref, ok := n.(*ast.Ref); ok && err == nil {
			_, _, err = all.inLeaves(ref.Name.Parts, ref.Name)
		}
		_, subquery := n.(*ast.Query) // its names are resolved in its own tables first
		return err == nil && !subquery
	})
	return err
}
