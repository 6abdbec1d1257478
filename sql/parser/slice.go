package parser

import (
	"math"
	"strconv"

	"github.com/weirstream/weir/sql/ast"
)

// subscript reads what follows the [ after x: an index, or in PostgreSQL's dialect also the bounds of a slice. chained says that x ends in
// another subscript without parentheses, which PostgreSQL takes for another dimension of the same array.
func (p *parser) subscript(x ast.Expr, chained bool) ast.Expr {
	bound := func(end string, missing int) ast.Expr {
		if p.dialect != nil && p.isSymbol(end) {
			return &ast.Literal{At: spanOf(x), Kind: ast.Number, Text: strconv.Itoa(missing)}
		}
		return p.expr()
	}
	first := bound(":", 1)
	if p.dialect == nil || !p.acceptSymbol(":") {
		p.expectSymbol("]", "after the index")
		return &ast.Index{At: p.at(x.Pos()), X: x, Index: first}
	}
	last := bound("]", math.MaxInt32)
	p.expectSymbol("]", "after the slice")
	slice := p.operation(x.Pos(), "SLICE", x, first, last)
	if chained || p.isSymbol("[") {
		refuseInDialect(slice, "a slice of several dimensions")
	}
	return slice
}
