package parser

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// This file has the names of PostgreSQL's extensions. A dump qualifies them with the schema of the extension, which may be any.

var extensionFunctions = set(`digest icount intset nlevel subpath uuid_generate_v3 uuid_generate_v5 uuid_nil uuid_ns_dns uuid_ns_oid
uuid_ns_url uuid_ns_x500`)

// isCitextExtreme reports whether c is a call such as public.min(x). Only citext's aggregate is known to have such a name, so the binder
// checks the type of x.
func isCitextExtreme(c *ast.Call) bool {
	return len(c.Name.Parts) == 2 && len(c.Args) == 1 && (c.Name.Last() == "min" || c.Name.Last() == "max")
}

// operatorName reads OPERATOR(schema.op). builtIn says that the schema is pg_catalog.
func (p *parser) operatorName() (op token, builtIn bool) {
	p.next()
	p.next()
	if p.ahead(1).isSymbol(".") {
		builtIn = p.next().text == "pg_catalog"
		p.next()
	}
	op = p.next()
	bind, _ := symbolBinding(op.text)
	if op.kind != symbol || bind == 0 && op.text != "^" && !slices.Contains(otherOperators, op.text) || !p.acceptSymbol(")") {
		p.fail(op, "this operator in OPERATOR(…) is not supported in PostgreSQL's dialect")
	}
	return op, builtIn
}

// qualifiedOperator reads OPERATOR(schema.op) and its right operand. The types of the operands select the operator, except that those of
// pg_catalog take a citext as text. Every operator in this form binds like ||.
func (p *parser) qualifiedOperator(x ast.Expr) ast.Expr {
	t, builtIn := p.operatorName()
	bind, op := symbolBinding(t.text)
	operand := func(x ast.Expr) ast.Expr {
		if _, isRow := x.(*ast.RowExpr); builtIn && !isRow && (bind == bindCompare || strings.Contains(t.text, "~")) {
			return operationOf(x, "BUILT IN", x)
		}
		return x
	}
	if bind == bindCompare && p.isWord("ANY", "SOME", "ALL") && p.ahead(1).isSymbol("(") {
		if !p.queryFollows(2) {
			return p.anyOf(operand(x), op)
		}
		all := p.next().upper == "ALL"
		q := p.parenthesizedQuery()
		return &ast.Quantified{At: p.at(x.Pos()), X: operand(x), Op: op, All: all, Query: q}
	}
	r := p.binds(bindOther + 1)
	x, r = likeUUID(x, r), likeUUID(r, x)
	if !isConstant(r) {
		r = operand(r)
	}
	if bind == bindCompare {
		return &ast.Binary{At: p.at(x.Pos()), Op: op, L: operand(x), R: r}
	}
	return p.operation(x.Pos(), t.text, operand(x), asTexts(t.text, r))
}

// qualifiedSign reads OPERATOR(schema.-) or OPERATOR(schema.+) before an operand.
func (p *parser) qualifiedSign() ast.Expr {
	start := p.peek().start
	t, _ := p.operatorName()
	if t.text != "-" && t.text != "+" {
		p.fail(t, "the prefix operator %s is not supported in PostgreSQL's dialect", t.text)
	}
	x := p.binds(bindOther + 1)
	return p.operation(start, t.text, x)
}
