package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
)

// In PostgreSQL's dialect, 0 and -0 are one key of a join, a group, a partition or a set operation. Operators compare bytes, so this file
// gives them 0 for both.

// needsFloatKey reports whether a column of n must be converted before it is a key.
func (p *pass) needsFloatKey(n *logical.Node, column int) bool {
	return p.dialect.postgres && postgres.HasFloats(n.Columns[column].Type) && mayHaveNegativeZero(n, column) &&
		p.standardizes("-0 as a key")
}

// mayHaveNegativeZero is false for a column that the dialect has computed, or has already made a key.
func mayHaveNegativeZero(n *logical.Node, column int) bool {
	switch group := n.Group(); {
	case n.Mapping != nil && n.Mapping[column] >= 0:
		return mayHaveNegativeZero(n.Inputs[0], n.Mapping[column])
	case n.IsProjection():
		return !postgres.IsFloatKey(n.Projection()[column])
	case group != nil && column < len(group.Keys):
		return mayHaveNegativeZero(n.Inputs[0], group.Keys[column])
	}
	return true
}

// floatKey returns the column to use as a key in place of the given one. It may append that to n.
func (p *pass) floatKey(n *logical.Node, column int) (*logical.Node, int) {
	if !p.needsFloatKey(n, column) {
		return n, column
	}
	return p.computedColumn(n, column, postgres.FloatKey)
}

// withFloatKeys is floatKey for some columns, which it replaces.
func (p *pass) withFloatKeys(n *logical.Node, columns []int) *logical.Node {
	for _, column := range columns {
		if p.needsFloatKey(n, column) {
			n = p.replaced(n, column, postgres.FloatKey(n.Column(column)))
		}
	}
	return n
}

// replaced returns n with the value x in one of its columns.
func (p *pass) replaced(n *logical.Node, column int, x expr.Expr) *logical.Node {
	columns, fields := p.Columns(n), slices.Clone(n.Columns)
	columns[column], fields[column].Type = p.ofExpr(x, numbered(ast.At{}, column), &scope{fields: n.Columns}), x.Type()
	return p.Project(n, columns, fields)
}
