package parser

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// arrayOfQuery lowers ARRAY(q) to a subquery with an aggregate. ARRAY(SELECT x FROM t ORDER BY y) becomes roughly
//
//	coalesce((SELECT ARRAY_AGG(x ORDER BY y, x) FROM t), '{}')
//
// The element is the last sort key, so that the result depends only on the rows. A query with further clauses or with aggregates is first
// wrapped in a derived table.
func (l *lowering) arrayOfQuery(c *ast.Call, q *ast.Query) ast.Expr {
	l.query(q, false)
	alias := ast.Alias{Name: "$array", Columns: []string{"$element"}}
	element := refTo(c, alias.Name, alias.Columns[0])
	s, plain := q.Body.(*ast.Select)
	plain = plain && len(s.Items) == 1 && !isStar(s.Items[0]) && q.Limit == nil && q.Offset == nil &&
		syntax.Equal(s, &ast.Select{Items: s.Items, From: s.From, Where: s.Where})
	if plain && s.From == nil && q.OrderBy == nil {
		if o, ok := s.Items[0].X.(*ast.Operation); ok && o.Name == "ELEMENTS" {
			s.From, s.Items[0].X = &ast.Unnest{At: o.At, Args: o.Args, Alias: alias}, element
		}
	}
	if !plain || needsRows([]any{s.Items, q.OrderBy}) {
		s = &ast.Select{At: c.At, Items: []ast.SelectItem{{X: element}}, From: &ast.Derived{At: c.At, Query: q, Alias: alias}}
		q = &ast.Query{At: c.At, Body: s, Postgres: true, RepeatsNames: q.RepeatsNames}
	}
	list := callOf(c, "ARRAY_AGG", operationOf(c, "ELEMENT", s.Items[0].X))
	for _, o := range q.OrderBy {
		o.X = position(s, o.X)
		list.OrderBy = append(list.OrderBy, o)
	}
	if q.OrderBy == nil {
		list.OrderBy = (&lowering{from: s.From, with: append(l.with, q.With...)}).inputOrder(c)
	}
	list.OrderBy = append(list.OrderBy, ast.OrderItem{X: list.Args[0], NullsLast: true, Implied: true})
	s.Items[0].X, q.OrderBy = list, nil
	return operationOf(c, "coalesce", &ast.Subquery{At: c.At, Query: q}, &ast.Literal{At: c.At, Kind: ast.String, Text: "{}"})
}

// returnsSets reports whether a clause of a lowered query has a set-returning function.
func returnsSets(clause any) (yes bool) {
	syntax.Walk(clause, func(n ast.Node) bool {
		o, ok := n.(*ast.Operation)
		yes = yes || ok && o.Name == "ELEMENTS"
		_, query := n.(*ast.Query)
		return !query
	})
	return yes
}
