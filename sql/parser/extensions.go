package parser

import "github.com/weirstream/weir/sql/ast"

// This file has the names of PostgreSQL's extensions. A dump qualifies them with the schema of the extension, which may be any.

var extensionFunctions = set(`icount intset nlevel subpath uuid_generate_v3 uuid_generate_v5 uuid_nil uuid_ns_dns uuid_ns_oid
uuid_ns_url uuid_ns_x500`)

// qualifiedOperator reads a comparison such as OPERATOR(schema.=) or an operator of hstore, and its right operand. The types of the
// operands select the operator.
func (p *parser) qualifiedOperator(x ast.Expr) ast.Expr {
	p.next()
	p.next()
	if p.ahead(1).isSymbol(".") {
		p.next()
		p.next()
	}
	t := p.next()
	bind, op := symbolBinding(t.text)
	ofHstore := t.isSymbol("->") || t.isSymbol("?")
	if t.kind != symbol || bind != bindCompare && !ofHstore || !p.acceptSymbol(")") {
		p.fail(t, "OPERATOR(…) is supported only for comparisons, -> and ? in PostgreSQL's dialect")
	}
	r := p.binds(bindOther + 1)
	if ofHstore {
		return p.operation(x.Pos(), t.text, x, r)
	}
	return &ast.Binary{At: p.at(x.Pos()), Op: op, L: x, R: r}
}
