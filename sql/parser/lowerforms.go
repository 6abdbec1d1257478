package parser

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// This file has the constructs of PostgreSQL's dialect that are other spellings of a function or a subquery.

// intervalFields are the parameters of make_interval, each of which is 0 by default.
var intervalFields = strings.Fields("years months weeks days hours mins secs")

// withAllFields gives a call of make_interval all its arguments, in their order.
func withAllFields(c *ast.Call) {
	args, named := make([]ast.Expr, len(intervalFields)), false
	for i, x := range c.Args {
		if n, ok := x.(*ast.NamedArg); ok {
			i, x, named = slices.Index(intervalFields, n.Name), n.Value, true
		} else if named {
			i = -1
		}
		if i < 0 || i >= len(args) || args[i] != nil {
			panic(ast.Errorf(x, "make_interval takes %s, each at most once", strings.Join(intervalFields, ", ")))
		}
		args[i] = x
	}
	for i := range args {
		if args[i] == nil {
			args[i] = &ast.Literal{At: c.At, Kind: ast.Number, Text: "0"}
		}
	}
	c.Args = args
}

// patternOperators are the operators that match a string with a pattern.
var patternOperators = set("~~ ~~* !~~ !~~* ~ ~* !~ !~*")

// quantifierFollows reports whether ANY (array) or ALL (array) begins n tokens ahead.
func (p *parser) quantifierFollows(n int) bool {
	return p.ahead(n).isWord("ANY", "SOME", "ALL") && p.ahead(n+1).isSymbol("(") && !p.queryFollows(n+2)
}

// matchesElements reads x LIKE ANY (array) and its relatives, from the operator on. It returns nil if something else follows.
func (p *parser) matchesElements(x ast.Expr, least int) ast.Expr {
	op, bind, tokens := p.peek().text, bindOther, 1
	if p.isWord("NOT") {
		tokens++
	}
	if t := p.ahead(tokens - 1); t.isWord("LIKE", "ILIKE") {
		op, bind = strings.Repeat("!", tokens-1)+map[string]string{"LIKE": "~~", "ILIKE": "~~*"}[t.upper], bindRange
	} else if p.peek().kind != symbol {
		return nil
	}
	if !patternOperators[op] || bind < least || !p.quantifierFollows(tokens) {
		return nil
	}
	for range tokens {
		p.next()
	}
	name := "MATCHES ANY"
	if p.next().upper == "ALL" {
		name = "MATCHES ALL"
	}
	p.next()
	array := asTextArray(p.expr())
	p.expectSymbol(")", "after the array")
	return p.operation(x.Pos(), name, &ast.Literal{At: spanOf(x), Kind: ast.String, Text: op}, x, array)
}

// similarTo rewrites x SIMILAR TO pattern as PostgreSQL does.
func similarTo(x *ast.Like) ast.Expr {
	pattern := operationOf(x, "similar_to_escape", x.Pattern)
	if x.Escape != nil {
		pattern.Args = append(pattern.Args, x.Escape)
	}
	return negated(operationOf(x, "~", x.X, pattern), x.Not)
}

// periodsOf rewrites (a, b) OVERLAPS (c, d) to a call.
func periodsOf(x *ast.Binary) ast.Expr {
	l, isRow := x.L.(*ast.RowExpr)
	r, bothRows := x.R.(*ast.RowExpr)
	if !isRow || !bothRows || len(l.Items) != 2 || len(r.Items) != 2 {
		panic(ast.Errorf(x, "OVERLAPS takes two periods, as in (a, b) OVERLAPS (c, d)"))
	}
	return operationOf(x, "overlaps", slices.Concat(l.Items, r.Items)...)
}

// recordFunctions are the functions in FROM whose columns are defined by their alias.
var recordFunctions = set("json_to_record jsonb_to_record json_to_recordset jsonb_to_recordset")

// jsonRecords reads the column definitions after a call of a recordFunction, and returns a lateral subquery. For
// jsonb_to_recordset(x) AS r (a int), that is
//
//	(SELECT (e ->> 'a')::int AS a FROM unnest(jsonb_array_elements(x)) e) AS r
func (p *parser) jsonRecords(start ast.Pos, c *ast.Call) ast.TableExpr {
	name := c.Name.Last()
	if len(c.Args) != 1 {
		refuseInDialect(c, name+" with this number of arguments")
	}
	family, _, _ := strings.Cut(name, "_")
	document := &ast.Operation{At: c.At, Name: "CAST", Args: c.Args, To: types.Of(types.Varchar)}
	document.To.Interval = dialectMarks[strings.ToUpper(family)]
	objects := operationOf(c, "ARRAY", document)
	if strings.HasSuffix(name, "set") {
		objects.Name = family + "_array_elements"
	}
	records := ast.Alias{Name: "$records", Columns: []string{"$record"}}
	s := &ast.Select{At: c.At, From: &ast.Unnest{At: c.At, Args: []ast.Expr{objects}, Alias: records}}
	p.accept("AS")
	if !p.isSymbol("(") {
		name = p.ident("a table's")
	}
	p.expectSymbol("(", "")
	for more := true; more; more = p.acceptSymbol(",") {
		column := p.label("a column's")
		key := &ast.Literal{At: c.At, Kind: ast.String, Text: column}
		member := operationOf(c, "JSON FIELD TEXT", refTo(c, records.Name, records.Columns[0]), key)
		cast := p.dialectCast(start, member)
		if cast.To.Kind == types.Array {
			refuseInDialect(cast, "an array as a column of "+c.Name.Last())
		} else if cast.To.Interval == types.PostgresJSON || cast.To.Interval == types.PostgresJSONB {
			member.Name = "JSON FIELD"
		}
		s.Items = append(s.Items, ast.SelectItem{X: cast, Alias: column})
	}
	p.expectSymbol(")", "or a comma")
	return &ast.Derived{At: p.at(start), Query: &ast.Query{At: c.At, Body: s}, Lateral: true, Alias: ast.Alias{Name: name}}
}

// numberedSet reads what follows a set-returning function with WITH ORDINALITY.
func (p *parser) numberedSet(start ast.Pos, c *ast.Call) ast.TableExpr {
	u := &ast.Unnest{Args: []ast.Expr{operationOf(c, arraysOfSets[c.Name.Last()], c.Args...)}, Ordinality: true, Alias: p.tableAlias()}
	if u.Alias.Name == "" {
		u.Alias.Name = c.Name.Last()
	}
	u.At = p.at(start)
	return u
}
