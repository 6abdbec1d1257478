package bind

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Joins and ranks keep whole rows. So a step below them takes out the columns that nobody names above: it saves memory, and the state of
// one query does not change when another one needs more of the table that both read.

// asked is what a SELECT may still want of the tables in its FROM.
type asked struct {
	names   needs
	where   *[]ast.Expr // conditions that no table has used yet
	grouped bool        // it has a GROUP BY
}

// asks has the joins of a SELECT know what it wants, until the returned function is called.
func (p *pass) asks(s *ast.Select, order []ast.OrderItem, where *[]ast.Expr) func() {
	saved := p.asked
	less := *s
	less.Where = nil
	a := &asked{where: where, grouped: len(s.GroupBy) > 0}
	a.names.of(&ast.Query{Body: &less, OrderBy: order}, true)
	p.asked = a
	return func() { p.asked = saved }
}

// now are the names that count from here on.
func (a *asked) now() needs {
	n := needs{all: a.names.all, names: maps.Clone(a.names.names)}
	for _, c := range *a.where {
		if c != nil {
			n.of(&ast.Query{Body: &ast.Select{Where: c}}, false)
		}
	}
	return n
}

// narrow takes out the columns of a side of a join that nobody names.
func (p *pass) narrow(r rel) rel {
	if p.asked == nil || p.complete || len(r.scope.known) > 0 {
		return r
	}
	n := p.asked.now()
	if n.all {
		return r
	}
	keep := map[int]bool{}
	for _, k := range slices.Concat(r.node.UniqueKeys...) {
		keep[k] = true
	}
	if w := r.node.Windows; w != nil {
		keep[w.Start], keep[w.End], keep[w.Time] = true, true, true
	}
	var columns []int
	s := *r.scope
	s.leaves = slices.Clone(s.leaves)
	for i := range s.leaves {
		l := &s.leaves[i]
		first := len(columns)
		var left []logical.Field
		l.pruned = slices.Clip(l.pruned)
		for k, c := range l.columns {
			if n.has(c.Name) || keep[l.first+k] || l.domain || isSortKey(c) {
				columns, left = append(columns, l.first+k), append(left, c)
			} else {
				l.pruned = append(l.pruned, c)
			}
		}
		l.first, l.columns, l.places = first, left, placesOf(left)
	}
	if len(columns) == 0 || len(columns) == len(r.node.Columns) {
		return r
	}
	return rel{p.Pick(r.node, columns), &s}
}

// share is what one query wants of a scan that it shares with others.
func (p *pass) share(n *logical.Node, t *ast.CreateTable) *logical.Node {
	if p.insertNeeds == nil || p.complete {
		return n
	}
	shown, _ := p.insertNeeds.columns(t)
	if len(shown) == len(n.Columns) {
		return n
	}
	wanted := names(shown)
	var columns []int
	for i, c := range n.Columns {
		if slices.Contains(wanted, c.Name) {
			columns = append(columns, i)
		}
	}
	if len(columns) == len(n.Columns) {
		return n
	}
	return p.Pick(n, columns)
}
