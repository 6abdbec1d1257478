package parser

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// anyOf reads the rest of x op ANY (array) or x op ALL (array). = ANY and <> ALL become IN, so that keys are looked up.
func (p *parser) anyOf(x ast.Expr, op string) ast.Expr {
	all := p.next().upper == "ALL"
	p.expectSymbol("(", "")
	array := p.expr()
	p.expectSymbol(")", "after the array")
	if all && op != "<>" {
		return p.comparedWithAll(x, op, array)
	} else if !all && op != "=" {
		return negated(p.comparedWithAll(x, opposites[op], array), true)
	}
	in := &ast.In{At: p.at(x.Pos()), X: x, Not: all}
	var known bool
	in.List, known = elementsOf(array)
	if !known {
		return negated(p.operation(x.Pos(), "ANY", x, array), all)
	}
	if len(in.List) == 0 {
		empty := p.operation(x.Pos(), "IN NOTHING", x)
		return negated(empty, all)
	}
	return in
}

// opposites has for a comparison the one that is true where it is false.
var opposites = map[string]string{"<>": "=", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}

// comparedWithAll returns x op ALL (array) as the operation QUANTIFIED, whose arguments are op, x and the array. The elements of an
// array without a type, such as '{1,2}', take the type of x, so they are the arguments of an operation UNTYPED ARRAY.
func (p *parser) comparedWithAll(x ast.Expr, op string, array ast.Expr) ast.Expr {
	if l, ok := array.(*ast.Literal); ok && (l.Kind == ast.String || l.Kind == ast.Null) {
		elements, _ := elementsOf(l) // those of such a literal are known
		array = operationOf(l, "UNTYPED ARRAY", elements...)
	}
	return p.operation(x.Pos(), "QUANTIFIED", &ast.Literal{At: spanOf(x), Kind: ast.String, Text: op}, x, array)
}

func negated(x ast.Expr, not bool) ast.Expr {
	if not {
		return &ast.Unary{At: spanOf(x), Op: "NOT", X: x}
	}
	return x
}

// elementsOf returns the elements of an array that is written out. A null array has one null, which compares alike.
func elementsOf(array ast.Expr) (list []ast.Expr, known bool) {
	switch a := array.(type) {
	case *ast.ArrayExpr:
		return slices.Clone(a.Items), true
	case *ast.Literal:
		if a.Kind == ast.String {
			return textElements(a), true
		}
		return []ast.Expr{a}, a.Kind == ast.Null
	case *ast.Operation:
		if a.Name == "FLINK" {
			return argumentElements(a)
		}
		if a.Name != "CAST" || a.To.Kind != types.Array {
			return nil, false
		}
		list, known = elementsOf(a.Args[0])
		for i, item := range list {
			list[i] = castElement(item, *a.To.Elem)
		}
	}
	return list, known
}

// arrayCast turns a cast of an array that is written out into an array of casts. It returns other operations as they are.
func arrayCast(c *ast.Operation) *ast.Operation {
	if c.Name != "CAST" || c.To.Kind != types.Array {
		return c
	}
	var items []ast.Expr
	if l, ok := c.Args[0].(*ast.Literal); ok && l.Kind == ast.String {
		items = textElements(l)
	} else if a, ok := c.Args[0].(*ast.ArrayExpr); ok {
		items = a.Items
	} else {
		return c
	}
	if len(items) == 0 {
		return &ast.Operation{At: c.At, Name: "EMPTY ARRAY", To: c.To}
	}
	array := operationOf(c, "ARRAY")
	for _, x := range items {
		array.Args = append(array.Args, &ast.Operation{At: spanOf(x), Name: "CAST", Args: []ast.Expr{x}, To: *c.To.Elem})
	}
	return array
}

// castElement leaves a literal that the cast would not change, because lookups of keys take only literals.
func castElement(x ast.Expr, to types.Type) ast.Expr {
	if l, ok := x.(*ast.Literal); ok {
		n, whole := types.ParseWhole(l.Text)
		switch {
		case l.Kind == ast.String && types.Same(to, types.Of(types.Varchar)) && to.Interval != ast.UUID:
			return l
		case whole && strings.Trim(l.Text, "0123456789") == "" && (to.Kind == types.BigInt || to.Kind == types.Int && n == int64(int32(n))):
			return &ast.Literal{At: l.At, Kind: ast.Number, Text: l.Text}
		}
	}
	return &ast.Operation{At: spanOf(x), Name: "CAST", Args: []ast.Expr{x}, To: to}
}

// arrayElement matches the next element of '{a, "b"}', with the comma or brace behind it.
var (
	arrayElement = regexp.MustCompile(`(?s)^\s*(?:"((?:[^"\\]|\\.)*)"|([^\s{}",\\](?:[^{}",\\]*[^\s{}",\\])?))\s*(,|}$)`)
	arrayEscape  = regexp.MustCompile(`(?s)\\(.)`)
)

func textElements(l *ast.Literal) (list []ast.Expr) {
	rest, opens := strings.CutPrefix(strings.TrimSpace(l.Text), "{")
	if opens && strings.TrimSpace(rest) == "}" {
		return nil
	}
	for {
		m := arrayElement.FindStringSubmatch(rest)
		if m == nil || !opens {
			panic(ast.Errorf(l, "malformed array literal: write it with one dimension, as '{1,2}'"))
		}
		item := &ast.Literal{At: l.At}
		if !strings.EqualFold(m[2], "NULL") {
			item.Kind, item.Text = ast.String, arrayEscape.ReplaceAllString(m[1], "$1")+m[2]
		}
		list, rest = append(list, item), rest[len(m[0]):]
		if m[3] == "}" {
			return list
		}
	}
}

// argumentElements reads the argument of an array parameter: ARRAY[…], a cast of NULL, or ARRAY_REMOVE(…) for an empty array.
func argumentElements(flink *ast.Operation) (list []ast.Expr, known bool) {
	switch a := flink.Args[0].(type) {
	case *ast.Cast:
		l, ok := a.X.(*ast.Literal)
		return []ast.Expr{a.X}, ok && l.Kind == ast.Null
	case *ast.Call:
		empty := lastUpper(a.Name) == "ARRAY_REMOVE" && len(a.Args) == 2
		if empty {
			inner, ok := argumentElements(&ast.Operation{Args: a.Args})
			empty = ok && len(inner) == 1 && isNullArgument(inner[0]) && isNullArgument(&ast.Operation{Args: a.Args[1:]})
		}
		return nil, empty
	case *ast.ArrayExpr:
		for _, item := range a.Items {
			var x ast.Expr = &ast.Operation{At: flink.At, Name: "FLINK", Args: []ast.Expr{item}}
			if c, ok := item.(*ast.Cast); ok {
				if l, ok := castElement(c.X, c.To).(*ast.Literal); ok {
					x = l
				}
			}
			list = append(list, x)
		}
		return list, true
	}
	return nil, false
}

func isNullArgument(x ast.Expr) bool {
	if o, ok := x.(*ast.Operation); ok {
		x = o.Args[0]
	}
	if c, ok := x.(*ast.Cast); ok {
		x = c.X
	}
	l, ok := x.(*ast.Literal)
	return ok && l.Kind == ast.Null
}
