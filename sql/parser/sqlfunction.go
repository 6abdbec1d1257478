package parser

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// A call of a function in LANGUAGE sql carries the definition, so that a stored query keeps it:
//
//	FUNCTION `name` (a int) RETURNS int [STRICT] AS (SELECT a + 1) (arguments)
//
// The catalog puts that text in place of the function's name (InlineFunction), and inlinedCall parses it. lowering.inline then replaces
// the call by the body. If the body is one expression, the arguments are substituted into it. Any other body becomes a subquery.

// sqlFunction is the parsed definition of a function in LANGUAGE sql. strict says that a NULL argument makes the result NULL.
type sqlFunction struct {
	parameters []types.Field
	result     types.Type
	strict     bool
	body       *ast.Query
}

// maxInlined bounds the nodes of a call whose parameters are replaced. Nested calls multiply them.
const maxInlined = 20_000

// FunctionPrefix is how the result of InlineFunction begins.
func FunctionPrefix(path []string) string { return "FUNCTION " + quoteNames(path, ".") + " " }

// InlineFunction returns the text that replaces the name of a function in a call, and its parameters. definition is the
// Class of its ast.CreateFunction.
func InlineFunction(path []string, definition string) (text string, parameters []types.Field, _ error) {
	err := whole(definition, "function", func(p *parser) {
		p.switchTo(newDialect(nil), nil)
		parameters = p.functionDefinition().parameters
		text = FunctionPrefix(path) + definition[:p.last] + " "
	})
	return text, parameters, err
}

// SameParameters reports whether two definitions can be read, and take the same types.
func SameParameters(a, b string) bool {
	_, x, errA := InlineFunction(nil, a)
	_, y, errB := InlineFunction(nil, b)
	return errA == nil && errB == nil && slices.EqualFunc(x, y, func(x, y types.Field) bool { return types.Same(x.Type, y.Type) })
}

func (p *parser) inlinedCall() ast.Expr {
	start := p.next().start
	c := &ast.Call{Name: p.name("a function's")}
	f := p.functionDefinition()
	c.Args, _ = p.args()
	c.At, p.dialect.inlined[c] = p.at(start), f
	if len(c.Args) != len(f.parameters) {
		panic(ast.Errorf(c, "the function %s takes %d arguments, not %d", c.Name.Last(), len(f.parameters), len(c.Args)))
	}
	return c
}

func (p *parser) functionDefinition() *sqlFunction {
	f := &sqlFunction{}
	p.signature(f)
	f.strict = p.accept("STRICT")
	p.expect("AS")
	p.expectSymbol("(", "")
	p.functionBody(f)
	p.expectSymbol(")", "after the function's query")
	return f
}

func (p *parser) functionBody(f *sqlFunction) {
	around := p.dialect.function
	p.dialect.function = f
	f.body = p.query()
	p.dialect.function = around
}

func (p *parser) signature(f *sqlFunction) {
	p.functionParameters(f)
	p.expect("RETURNS")
	if t := p.peek(); t.isWord("SETOF", "TABLE") {
		p.fail(t, "RETURNS %s is not supported: a function returns one value. Write a view", t.upper)
	}
	f.result = p.functionType()
}

func (p *parser) functionParameters(f *sqlFunction) {
	p.expectSymbol("(", "")
	for more := !p.isSymbol(")"); more; more = p.acceptSymbol(",") {
		if t := p.peek(); !p.accept("IN") && t.isWord("OUT", "INOUT", "VARIADIC") {
			p.fail(t, "%s parameters are not supported", t.upper)
		}
		name := ""
		if after := p.ahead(1); after.kind == word && !after.isWord("PRECISION", "VARYING", "WITH", "WITHOUT", "DEFAULT") {
			name = p.ident("a parameter's")
		}
		f.parameters = append(f.parameters, types.Field{Name: name, Type: p.functionType()})
		if p.isWord("DEFAULT") || p.isSymbol("=") {
			p.fail(p.peek(), "the DEFAULT of a parameter is not supported: pass all arguments")
		}
	}
	p.expectSymbol(")", "or a comma")
}

// functionType reads a type. As in PostgreSQL, its length and its precision do not count.
func (p *parser) functionType() types.Type {
	to := p.dialectCast(p.peek().start, nil).To
	t := &to
	if t.Elem != nil {
		t = t.Elem
	}
	switch {
	case t.Kind == types.Varchar:
		t.Length = types.MaxLength
	case t.Kind == types.Decimal:
		t.Precision, t.Scale = 0, 0
	case t.IsTimestamp():
		*t = types.Of(t.Kind)
	}
	return to
}

func refTo(at ast.Node, parts ...string) *ast.Ref {
	return &ast.Ref{At: spanOf(at), Name: ast.Name{At: spanOf(at), Parts: parts}}
}

// functionArgument reads $1 in the body of a function.
func (p *parser) functionArgument() ast.Expr {
	x := p.parameterNumber()
	if x.Number > len(p.dialect.function.parameters) {
		panic(ast.Errorf(x, "the function has no parameter $%d", x.Number))
	}
	return refTo(x, "$"+strconv.Itoa(x.Number))
}

// inline lowers a call to the body of its function.
func (l *lowering) inline(c *ast.Call, f *sqlFunction) ast.Expr {
	var arguments []ast.SelectItem
	var nulls []ast.Expr
	for i, parameter := range f.parameters {
		x := &ast.Operation{At: spanOf(c.Args[i]), Name: "PASSED", Args: []ast.Expr{c.Args[i]}, To: parameter.Type}
		if _, constant := c.Args[i].(*ast.Literal); constant && x.To.Kind == types.Array {
			x.Name = "CAST"
		}
		passed := l.expr(x)
		arguments = append(arguments, ast.SelectItem{X: passed, Alias: "$" + strconv.Itoa(i+1)})
		arguments = append(arguments, ast.SelectItem{X: passed, Alias: parameter.Name})
		nulls = append(nulls, &ast.Is{At: c.At, X: passed, What: "NULL"})
	}
	l.query(f.body, false)
	x := onlyExpression(f.body)
	if x != nil {
		x = substituted(x, c.Name.Last(), arguments)
	} else {
		x = l.correlated(c, f.body, arguments)
	}
	x = &ast.Operation{At: c.At, Name: "CAST", Args: []ast.Expr{x}, To: f.result}
	if f.strict && nulls != nil {
		x = operationOf(c, "CASE", balance("OR", nulls), &ast.Literal{At: c.At}, x)
	}
	nodes := 0
	syntax.Walk(x, func(ast.Node) bool { nodes++; return nodes <= maxInlined })
	l.inlinedNodes += nodes
	if nodes > maxInlined {
		refuseInDialect(c, "nesting functions so deeply")
	} else if l.inlinedNodes > 20*maxInlined {
		refuseInDialect(c, "a query with so many calls of functions")
	} else if needsRows(arguments) && !needsRows(x) {
		refuseInDialect(c, "an aggregate or a set as an argument that the function does not use")
	}
	return x
}

// needsRows reports whether a lowered tree has an aggregate, a window or a set-returning function outside its subqueries.
func needsRows(tree any) (yes bool) {
	syntax.Walk(tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Query:
			return false
		case *ast.Call:
			yes = true
		case *ast.Operation:
			yes = yes || n.Name == "ELEMENTS"
			return n.Name != "FLINK"
		}
		return !yes
	})
	return yes
}

// onlyExpression returns x if q is SELECT x without subqueries, or else nil.
func onlyExpression(q *ast.Query) ast.Expr {
	s, ok := q.Body.(*ast.Select)
	if !ok || len(s.Items) != 1 || isStar(s.Items[0]) || needsRows(s.Items) || syntax.HasQuery(s.Items[0].X) ||
		q.Limit != nil || q.Offset != nil || !syntax.Equal(s, &ast.Select{Items: s.Items}) {
		return nil
	}
	return s.Items[0].X
}

func substituted(x ast.Expr, function string, arguments []ast.SelectItem) ast.Expr {
	return syntax.ReplaceRefs(x, func(r *ast.Ref) ast.Expr {
		parts := r.Name.Parts
		i := slices.IndexFunc(arguments, func(a ast.SelectItem) bool { return a.Alias == r.Name.Last() })
		if i < 0 || len(parts) > 2 || len(parts) == 2 && parts[0] != function {
			panic(ast.Errorf(r, "the function %s has no parameter %s", function, strings.Join(parts, ".")))
		}
		return arguments[i].X
	})
}

// correlated returns (SELECT (body) FROM (SELECT arguments) AS function). As in PostgreSQL, a column then hides a parameter.
func (l *lowering) correlated(c *ast.Call, body *ast.Query, arguments []ast.SelectItem) ast.Expr {
	if needsRows(arguments) {
		refuseInDialect(c, "an aggregate, a window or a set as the argument of a function that reads tables")
	}
	named := map[string]bool{}
	syntax.Walk(body, func(n ast.Node) bool {
		if r, ok := n.(*ast.Ref); ok {
			named[r.Name.Last()] = true
		} else if t, ok := n.(*ast.TableRef); ok && l.cte(t.Name) != nil {
			refuseInDialect(c, "a query of WITH with the name of the table "+t.Name.Last()+", which this function reads,")
		}
		return true
	})
	if body.Limit == nil && body.OrderBy != nil {
		body.Limit = &ast.Literal{At: c.At, Kind: ast.Number, Text: "1"}
	}
	x := &ast.Subquery{At: c.At, Query: body}
	arguments = slices.DeleteFunc(arguments, func(a ast.SelectItem) bool { return !named[a.Alias] })
	if len(arguments) == 0 {
		return x
	}
	query := func(from ast.TableExpr, items ...ast.SelectItem) *ast.Query {
		return &ast.Query{At: c.At, Postgres: true, RepeatsNames: !l.stored, Body: &ast.Select{At: c.At, Items: items, From: from}}
	}
	passed := &ast.Derived{At: c.At, Query: query(nil, arguments...), Alias: ast.Alias{Name: c.Name.Last()}}
	return &ast.Subquery{At: c.At, Query: query(passed, ast.SelectItem{X: x})}
}
