package bind

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// This file lets a query divide by a quotient that a subquery has computed, as in price / (SELECT avg(price) FROM t). The result depends on
// the decimals of each divisor, and so does its text. If a pass meets such a use, Binder.bind makes another, in which subqueries, views and
// queries of WITH return their numerics as spelled columns: see postgres.Unspelled. The outermost query never returns one.

// spelling says whether the passes of a Binder use spelled columns.
type spelling uint8

const (
	spellingUntried spelling = iota
	spellingOn
	spellingFailed
)

// spells reports whether the query that is being planned is to spell its numerics. around is the SELECT that reads it, or nil.
func (p *pass) spells(around *ast.Query) bool {
	return p.spelling == spellingOn && around != nil && p.dialect.postgres && p.mayLeaveFlinksPlan()
}

// spelledColumn returns the node that spells e if it can.
func spelledColumn(e ast.Expr) ast.Expr { return &ast.Operation{Name: "SPELLED", Args: []ast.Expr{e}} }

// spelled binds e as a spelled column. ok is false if it is no number, or if its decimals are not known.
func (p *pass) spelled(e ast.Expr, s *scope) (_ logical.Bound, ok bool) {
	b, err := p.bind(spelledColumn(e), s)
	return b, err == nil && postgres.IsSpelled(b.Field.Type) // the caller binds it as usual, and reports the error
}

// unspelled returns n without spelled columns, so that its rows can be compared by their bytes.
func (p *pass) unspelled(n *logical.Node) *logical.Node {
	for column := range n.Columns {
		n = p.unspelledAt(n, column)
	}
	return n
}

func (p *pass) unspelledAt(n *logical.Node, column int) *logical.Node {
	if !postgres.IsSpelled(n.Columns[column].Type) {
		return n
	}
	return p.replaced(n, column, postgres.Unspelled(n.Column(column)))
}

// spelledAlike returns the branches of a set operation such that each column is spelled in both or in neither. keeps says that the
// operation can have spelled columns.
func (p *pass) spelledAlike(a, b *logical.Node, keeps bool) (_, _ *logical.Node) {
	for i := range a.Columns {
		x, y := postgres.Unspelled(a.Column(i)), postgres.Unspelled(b.Column(i))
		common, _ := postgres.Common(x.Type(), y.Type(), false) // the caller refuses types that have none
		if keeps && postgres.IsVague(common) {
			l, left := p.spelled(numbered(ast.At{}, i), &scope{fields: a.Columns})
			r, right := p.spelled(numbered(ast.At{}, i), &scope{fields: b.Columns})
			if left && right {
				a, b = p.replaced(a, i, l.X), p.replaced(b, i, r.X)
				continue
			}
		}
		a, b = p.unspelledAt(a, i), p.unspelledAt(b, i)
	}
	return a, b
}

// unitedType is commonType for a column of a set operation.
func (p *pass) unitedType(x, y types.Type) (types.Type, bool) {
	if postgres.IsSpelled(x) {
		x.Scale = max(x.Scale, y.Scale)
		return x, true
	}
	return p.commonType(x, y, false)
}

// refuseSpelledKeys fails the pass if a column of USING is spelled, because the common type of those is derived from their fields.
func refuseSpelledKeys(t *ast.Join, using []string, sides ...*scope) error {
	for _, name := range using {
		for _, side := range sides {
			f, _, _ := side.inLeaves([]string{name}, ast.Name{}) // equalColumns refuses a wrong name
			if postgres.IsSpelled(f.field.Type) {
				return at(t, "the column %s of USING cannot keep its decimals", name)
			}
		}
	}
	return nil
}

// readColumn returns the expression that reads a column.
func readColumn(index int, name string, t types.Type) expr.Expr {
	return postgres.Unspelled(&expr.Column{Index: index, Name: name, T: t})
}
