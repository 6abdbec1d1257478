package bind

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file is the general form of a correlated query, for those whose conditions cannot be lifted (correlated.go). The distinct values of the
// outer columns are a table, the domain. Each SELECT of the query joins it, so outer columns can stand anywhere. They are keys of all groups,
// windows and limits, and stand behind the query's own columns.

// domain is the distinct values of the outer columns that a query may name.
type domain struct {
	node    *logical.Node
	columns []int            // of the outer query
	names   map[string]found // columns of node, by nameKey
}

func nameKey(n ast.Name) string { return strings.Join(n.Parts, "\x00") }

// domainOf is nil if q has no name of a column of r. A name that q's own tables have too is among the columns, which does not change the result.
func (p *pass) domainOf(q *ast.Query, r rel) *domain {
	d := &domain{names: map[string]found{}}
	syntax.Walk(q, func(n ast.Node) bool {
		ref, ok := n.(*ast.Ref)
		if !ok || p.shadowed[q][nameKey(ref.Name)] {
			return true
		}
		f, ok, _ := r.scope.lookup(ref.Name) // binding the query refuses an ambiguous name
		if ok && r.scope.grouped {
			f.rest = nil
			f.column, _, ok = r.scope.knows(ref)
		}
		if ok && !f.outer {
			if !slices.Contains(d.columns, f.column) {
				d.columns = append(d.columns, f.column)
			}
			d.names[nameKey(ref.Name)] = found{column: slices.Index(d.columns, f.column), rest: f.rest}
		}
		return true
	})
	if len(d.columns) == 0 {
		return nil
	}
	d.node = p.distinctValues(r.node, d.columns)
	return d
}

// shadowedNames returns the names of d that mean columns of the query's own tables, because its lifted conditions do not use them.
func shadowedNames(d *domain, lifted []ast.Expr) map[string]bool {
	if d == nil {
		return nil
	}
	used, shadowed := map[string]bool{}, map[string]bool{}
	syntax.Walk(lifted, func(n ast.Node) bool {
		if ref, ok := n.(*ast.Ref); ok {
			used[ref.Name.Parts[0]] = true
		}
		return true
	})
	for name, f := range d.names {
		shadowed[name] = !used[place(ast.At{}, 0, d.columns[f.column]).(*ast.Ref).Name.Parts[0]]
	}
	return shadowed
}

// distinctValues has each combination of values of some columns once.
func (p *pass) distinctValues(n *logical.Node, columns []int) *logical.Node {
	n = p.withFloatKeys(p.unspelled(p.Pick(n, columns)), logical.UpTo(len(columns)))
	return p.Distinct(p.Alias(n, logical.WithoutTimeAttributes(n.Columns)), flow.Duration(p.Settings.TTL))
}

// general says whether a query within s has the general form. s may be nil.
func (s *scope) general() bool { return s != nil && s.domain != nil }

// domainAt is the first column of the domain among those of s; -1 if the domain is not joined yet.
func (s *scope) domainAt() int {
	for _, l := range s.leaves {
		if l.domain {
			return l.first
		}
	}
	return -1
}

// inDomain finds an outer column among the columns of s.
func (s *scope) inDomain(n ast.Name) (found, bool) {
	if !s.outer.general() || s.domainAt() < 0 {
		return found{}, false
	}
	f, ok := s.outer.domain.names[nameKey(n)]
	f.field = s.outer.domain.node.Columns[f.column]
	f.column += s.domainAt()
	return f, ok
}

// leaf is the domain as a table that neither a name nor * finds.
func (d *domain) leaf(first int) leaf {
	l := leaf{domain: true, first: first, columns: slices.Clone(d.node.Columns), merged: []string{""}}
	for i := range l.columns {
		l.columns[i].Name = ""
	}
	return l
}

func (d *domain) table(outer *scope) rel {
	return rel{d.node, &scope{leaves: []leaf{d.leaf(0)}, outer: outer}}
}

// from are the domain's columns where they begin at first.
func (d *domain) from(first int) []int { return logical.UpTo(first + len(d.columns))[first:] }

// namedIn says whether a part of the query may name an outer column.
func (d *domain) namedIn(part any) (yes bool) {
	syntax.Walk(part, func(n ast.Node) bool {
		if ref, ok := n.(*ast.Ref); ok && !yes {
			_, yes = d.names[nameKey(ref.Name)]
		}
		return !yes
	})
	return yes
}

// placed names the outer columns of a condition by their place in a side of a join. own has the tables whose names come first.
func (d *domain) placed(c ast.Expr, own *scope, side, first int) ast.Expr {
	return syntax.ReplaceRefs(c, func(ref *ast.Ref) ast.Expr {
		_, inner, err := own.inLeaves(ref.Name.Parts, ref.Name)
		if f, ok := d.names[nameKey(ref.Name)]; ok && !inner && err == nil {
			return withRest(place(ref.At, side, first+f.column), f.rest)
		}
		return ref
	})
}

// sameValues are the conditions that columns of the left of a join are equal to those of the right from first on, nulls included.
func sameValues(left []int, first int) (on []ast.Expr) {
	for k, c := range left {
		on = append(on, &ast.Binary{Op: "IS NOT DISTINCT FROM", L: place(ast.At{}, 0, c), R: place(ast.At{}, 1, first+k)})
	}
	return on
}

// joinDomain joins r with the domain, unless r has it.
func (p *pass) joinDomain(r rel, conditions []ast.Expr, outer *scope, t ast.Node) (rel, error) {
	if r.scope.domainAt() < 0 {
		for i, c := range conditions {
			conditions[i] = outer.domain.placed(c, r.scope, 1, 0)
		}
		j, err := p.joined(r, outer.domain.table(nil), logical.Inner, conditions, t)
		if err != nil {
			return r, err
		}
		j.scope.star = r.scope.star
		r = j
	}
	r.scope.outer = outer
	return r, nil
}

// derived plans a query in FROM. It has the domain only if it cannot be planned without.
func (p *pass) derived(t *ast.Derived, outer *scope) (rel, error) {
	if !outer.general() || !p.needDomain[t.Query] {
		q, err := p.query(t.Query, nil, p.useOfOrder(t))
		if err == nil {
			return p.under(q, t.Alias, t)
		}
		p.needDomain[t.Query] = true
		if !outer.general() {
			return rel{}, err
		}
	}
	q, err := p.query(t.Query, outer, p.useOfOrder(t))
	if err != nil {
		return rel{}, err
	}
	r, err := p.under(q, t.Alias, t)
	if err == nil && q.hidden > 0 {
		r.scope.leaves = append(r.scope.leaves, outer.domain.leaf(q.fields+len(q.order)))
	}
	return r, err
}

// correlatedWith plans a query of WITH that names outer columns.
func (p *pass) correlatedWith(t *ast.TableRef, outer *scope) (rel, error) {
	n, saved, alias := p.find(t.Name), p.with, t.Alias
	defer func() { p.with = saved }()
	alias.Name = cmp.Or(alias.Name, n.cte.Name)
	if len(alias.Columns) == 0 {
		alias.Columns = n.cte.Columns
	}
	p.with = n.with
	d := &ast.Derived{At: t.At, Query: n.cte.Query, Alias: alias}
	p.orderAsked[d] = p.orderAsked[t]
	return p.derived(d, outer)
}

// correlatedJoin prepares the left side and the conditions of a join within a correlated query. pool is as for join.
func (p *pass) correlatedJoin(l, r rel, on []ast.Expr, pool *[]ast.Expr, outer *scope, t *ast.Join) (rel, []ast.Expr, error) {
	kind, both := logical.JoinKinds[t.Kind], &scope{outer: outer}
	both.leaves = slices.DeleteFunc(slices.Concat(l.scope.leaves, r.scope.leaves), func(l leaf) bool { return l.domain })
	if kind == logical.Inner && pool != nil {
		*pool = append(*pool, take(&on, func(c ast.Expr) bool { return !syntax.HasQuery(c) && both.correlated(c) })...)
	}
	right, named := r.scope.domainAt(), both.correlated(on)
	switch {
	case !outer.general(), l.scope.domainAt() < 0 && !named && (right < 0 || kind == logical.Inner):
		return l, on, nil
	case kind > logical.LeftOuter:
		return l, nil, at(t, "%v JOIN cannot depend on columns of the outer query: use JOIN or LEFT JOIN", kind)
	}
	l, err := p.joinDomain(l, nil, outer, t)
	if err != nil {
		return l, nil, err
	}
	for i, c := range on {
		on[i] = outer.domain.placed(c, both, 0, l.scope.domainAt())
	}
	if right >= 0 {
		on = append(on, sameValues(outer.domain.from(l.scope.domainAt()), right)...)
	}
	return l, on, nil
}

// lifted is lift for the general form. fields is how many columns of its own the query has.
func (d *domain) lifted(sc *scope, fields int) (lifted, refs []ast.Expr) {
	for _, c := range d.from(sc.domainAt()) {
		refs = append(refs, numbered(ast.At{}, c))
	}
	return sameValues(d.columns, fields), refs
}

// withEmptyGroups gives an aggregate without GROUP BY its row for those values of the domain that no row has. The keys of groups are the domain.
func (p *pass) withEmptyGroups(groups *logical.Node, calls []*ast.Call, d *domain, t ast.Node) (*logical.Node, error) {
	keys := d.from(0)
	r, first, err := p.beside(d.table(nil), groups, logical.LeftOuter, sameValues(keys, 0), t)
	if err != nil {
		return nil, err
	}
	columns := slices.Clone(keys)
	for i, c := range calls {
		k := first + len(keys) + i
		if counts(c) {
			orZero := &ast.Call{Name: ast.Name{Parts: []string{"COALESCE"}}, Args: []ast.Expr{numbered(c.At, k), maker{}.number(0)}}
			if r.node, k, err = p.extend(r.node, &scope{}, orZero); err != nil {
				return nil, err
			}
		}
		columns = append(columns, k)
	}
	n := p.Pick(r.node, columns)
	n.UniqueKeys = [][]int{keys}
	return n, nil
}
