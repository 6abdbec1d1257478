package parser

import "github.com/weirstream/weir/sql/ast"

// This file has the names of PostgreSQL's extensions. A dump qualifies them with the schema of the extension, which may be any.

var extensionFunctions = set("icount intset nlevel subpath")

// qualifiedComparison reads OPERATOR(schema.=) or another comparison, and its right operand. The types of the operands select the operator.
func (p *parser) qualifiedComparison(x ast.Expr) ast.Expr {
	p.next()
	p.next()
	if p.ahead(1).isSymbol(".") {
		p.next()
		p.next()
	}
	t := p.next()
	bind, op := symbolBinding(t.text)
	if t.kind != symbol || bind != bindCompare || !p.acceptSymbol(")") {
		p.fail(t, "OPERATOR(…) is supported only for comparisons in PostgreSQL's dialect")
	}
	r := p.binds(bindOther + 1)
	return &ast.Binary{At: p.at(x.Pos()), Op: op, L: x, R: r}
}
