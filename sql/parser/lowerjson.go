package parser

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// This file rewrites the JSON constructs of PostgreSQL that are not scalar functions. A set-returning function in FROM becomes an UNNEST.
// A whole row, as in row_to_json(t), becomes a list of names and columns. An aggregate becomes a function of ARRAY_AGG.
// sql/internal/postgres/jsonbuild.go implements the generated operations, such as JSON ROW.
//
// The parser has no catalog, so it knows the columns of a whole row only if FROM is a single subquery that lists them. The binder
// replaces the other whole rows.

// jsonColumns returns the columns of a set-returning function of JSON, or nil. A column without a name takes that of the alias.
func jsonColumns(function string) []string {
	switch strings.Replace(function, "jsonb_", "json_", 1) {
	case "json_array_elements", "json_array_elements_text":
		return []string{"value"}
	case "json_each", "json_each_text":
		return []string{"key", "value"}
	case "json_object_keys":
		return []string{""}
	}
	return nil
}

// jsonTable reads a call of a set-returning JSON function in FROM, and returns it as an UNNEST.
func (p *parser) jsonTable(start ast.Pos) ast.TableExpr {
	name := p.next().text
	args, _ := p.args()
	u := &ast.Unnest{Args: []ast.Expr{p.operation(start, name, args...)}, Ordinality: p.accept("WITH", "ORDINALITY"), Alias: p.tableAlias()}
	u.At, u.Alias.Name = p.at(start), cmp.Or(u.Alias.Name, name)
	columns := jsonColumns(name)
	columns[0] = cmp.Or(columns[0], u.Alias.Name)
	if u.Ordinality {
		columns = append(columns, "ordinality")
	}
	u.Alias.Columns = append(u.Alias.Columns, columns[min(len(columns), len(u.Alias.Columns)):]...)
	return u
}

// asTexts makes a literal or a parameter on the right of an operator such as #> an array.
func asTexts(op string, x ast.Expr) ast.Expr {
	if slices.Contains([]string{"#>", "#>>", "#-", "?|", "?&"}, op) {
		return asTextArray(x)
	}
	return x
}

// asTextArray casts a literal or a parameter to text[].
func asTextArray(x ast.Expr) ast.Expr {
	_, isLiteral := x.(*ast.Literal)
	_, isParameter := x.(*ast.Parameter)
	if !isLiteral && !isParameter {
		return x
	}
	texts := types.Type{Kind: types.Array, Elem: new(types.Of(types.Varchar))}
	return &ast.Operation{At: spanOf(x), Name: "CAST", Args: []ast.Expr{x}, To: texts}
}

// cte returns the query of WITH that has a name, or nil.
func (l *lowering) cte(n ast.Name) *ast.CTE {
	for i, c := range slices.Backward(l.with) {
		if len(n.Parts) == 1 && c.Name == n.Last() {
			return &l.with[i]
		}
	}
	return nil
}

// onlySubquery returns the subquery or the query of WITH that is all of the current FROM, or nil. Its alias has all its columns, or
// none if they are not known.
func (l *lowering) onlySubquery() (q *ast.Query, a ast.Alias) {
	switch t := l.from.(type) {
	case *ast.Derived:
		q, a = t.Query, t.Alias
	case *ast.TableRef:
		if c := l.cte(t.Name); c != nil && t.Alias.Columns == nil {
			q, a = c.Query, ast.Alias{Name: cmp.Or(t.Alias.Name, c.Name), Columns: c.Columns}
		}
	}
	if q == nil || a.Columns != nil {
		return q, a
	}
	if s, ok := q.Body.(*ast.Select); ok && !slices.ContainsFunc(s.Items, isStar) {
		for _, item := range s.Items {
			a.Columns = append(a.Columns, item.Alias)
		}
	}
	if len(slices.Compact(slices.Sorted(slices.Values(a.Columns)))) < len(a.Columns) {
		a.Columns = nil
	}
	return q, a
}

// wholeRow returns the json of a row if x is ROW(…) or the alias of onlySubquery, or else nil.
func (l *lowering) wholeRow(x ast.Expr) ast.Expr {
	if fields, ok := x.(*ast.RowExpr); ok {
		return anonymousRow(fields)
	}
	_, a := l.onlySubquery()
	var parts []string
	if r, ok := x.(*ast.Ref); ok && !slices.Contains(a.Columns, a.Name) {
		parts = r.Name.Parts
	} else if star, ok := x.(*ast.Star); ok && star.Table != nil {
		parts = star.Table.Parts
	}
	if a.Columns == nil || !slices.Equal(parts, []string{a.Name}) {
		return nil
	}
	row := operationOf(x, "JSON ROW")
	for _, name := range a.Columns {
		row.Args = append(row.Args, &ast.Literal{At: row.At, Kind: ast.String, Text: name}, refTo(x, a.Name, name))
	}
	return row
}

// anonymousRow returns the json of ROW(…), whose fields PostgreSQL names f1, f2 and so on.
func anonymousRow(fields *ast.RowExpr) ast.Expr {
	row := operationOf(fields, "JSON ROW")
	for i, x := range fields.Items {
		if inner, ok := x.(*ast.RowExpr); ok {
			x = anonymousRow(inner)
		}
		row.Args = append(row.Args, &ast.Literal{At: row.At, Kind: ast.String, Text: "f" + strconv.Itoa(i+1)}, x)
	}
	return row
}

var takesRows = set("row_to_json to_json to_jsonb json_agg jsonb_agg")

// passRow replaces a whole row among the arguments of a call, and returns the name of the function to call then.
func (l *lowering) passRow(c *ast.Call, name string) string {
	if takesRows[name] && len(c.Args) == 1 {
		if row := l.wholeRow(c.Args[0]); row != nil {
			c.Args[0] = row
			return strings.TrimPrefix(name, "row_")
		}
	}
	if name == "row_to_json" && (len(c.Args) != 1 || !mayNameTable(c.Args[0])) {
		refuseInDialect(c, "row_to_json, except of ROW(…) or of a table in FROM,")
	}
	return name
}

// mayNameTable reports whether x is t or t.*. The binder replaces it if it is a whole row.
func mayNameTable(x ast.Expr) bool {
	star, isStar := x.(*ast.Star)
	r, isRef := x.(*ast.Ref)
	return isStar && star.Table != nil || isRef && len(r.Name.Parts) == 1
}

// jsonAggregate lowers an aggregate of JSON to a function of the array of its entries. It returns nil for other calls.
func (l *lowering) jsonAggregate(c *ast.Call, name string) ast.Expr {
	arguments := map[string]int{"json_agg": 1, "jsonb_agg": 1, "json_object_agg": 2, "jsonb_object_agg": 2}[name]
	if arguments == 0 {
		return nil
	} else if len(c.Args) != arguments || c.Distinct && (arguments == 2 || c.Over != nil) {
		refuseInDialect(c, "this call of "+name)
	}
	entry := operationOf(c, "JSON ENTRY", c.Args...)
	if o, ok := c.Args[0].(*ast.Operation); ok && o.Name == "JSON ROW" {
		entry.Name = "JSON ROW ENTRY"
	} else if c.Distinct {
		entry.Name = "JSON SET ENTRY"
	}
	list := callOf(c, "ARRAY_AGG", entry)
	list.Filter, list.Over, list.OrderBy = c.Filter, c.Over, c.OrderBy
	x := operationOf(c, "JSON ARRAY", list)
	if arguments == 2 {
		x.Name = "JSON OBJECT"
	} else if c.Distinct {
		x.Name, list.OrderBy = "JSON SET", append(list.OrderBy, ast.OrderItem{X: operationOf(c, "VALUE", c.Args[0]), NullsLast: true})
	}
	if c.Over == nil {
		if list.OrderBy == nil {
			list.OrderBy = l.inputOrder(c)
		}
		list.OrderBy = append(list.OrderBy, ast.OrderItem{X: entry, NullsLast: true, Implied: true}) // so the result depends only on the rows
	}
	if strings.HasPrefix(name, "jsonb") {
		return operationOf(c, "to_jsonb", x)
	}
	return x
}

// inputOrder returns the order in which PostgreSQL passes the elements of an array to an aggregate. The binder adds the order of a
// subquery.
func (l *lowering) inputOrder(c *ast.Call) []ast.OrderItem {
	if q, _ := l.onlySubquery(); q != nil && !returnsSets(q.OrderBy) {
		if s, ok := q.Body.(*ast.Select); ok && !s.Distinct && returnsSets(s.Items) {
			panic(ast.Errorf(c, "%s cannot keep the order of a set-returning function in a select list: move that to FROM", c.Name.Last()))
		}
	}
	return elementOrder(c, l.from)
}

// elementOrder returns the positions of the elements of the arrays at the end of FROM, the outermost first.
func elementOrder(c *ast.Call, from ast.TableExpr) []ast.OrderItem {
	switch from := from.(type) {
	case *ast.Join:
		inner := elementOrder(c, from.R)
		if inner != nil {
			return append(elementOrder(c, from.L), inner...)
		}
	case *ast.Unnest:
		if !from.Ordinality {
			from.Ordinality, from.Alias.Columns = true, append(from.Alias.Columns, ast.ElementPosition)
		}
		return []ast.OrderItem{{X: refTo(c, from.Alias.Name, from.Alias.Columns[len(from.Alias.Columns)-1])}}
	}
	return nil
}
