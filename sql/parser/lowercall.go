package parser

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// maxRepeats bounds the nesting of the calls that repeat their arguments, each of which multiplies the work of planning.
const maxRepeats = 6

var repeating = set("sum avg stddev stddev_samp stddev_pop variance var_samp var_pop string_agg nullif array_agg lag lead " +
	"percentile_cont percentile_disc mode array json_agg jsonb_agg json_object_agg jsonb_object_agg")

var unsupportedAggregates = set("any_value corr covar_pop covar_samp range_agg range_intersect_agg")

// arraysOfSets has for a set-returning function the operation that returns its rows as an array.
var arraysOfSets = map[string]string{
	"generate_series": "SERIES", "generate_subscripts": "SUBSCRIPTS", "regexp_split_to_table": "regexp_split_to_array",
	"regexp_matches": "regexp_matches", "string_to_table": "string_to_array",
}

// repeat counts n as a node that repeats its operands, until done is called.
func (l *lowering) repeat(n ast.Node) (done func()) {
	l.repeats++
	if l.repeats > maxRepeats {
		refuseInDialect(n, "nesting aggregates, nullif or comparisons of rows so deeply")
	}
	return func() { l.repeats-- }
}

// call lowers a function. An aggregate becomes an operation on those of Flink that it can be computed from.
func (l *lowering) call(c *ast.Call) ast.Expr {
	if f := l.inlined[c]; f != nil {
		return l.inline(c, f)
	}
	name := l.passRow(c, functionName(c))
	if isCitextExtreme(c) {
		c.Args[0] = operationOf(c.Args[0], "OF CITEXT", c.Args[0])
	} else if len(c.Name.Parts) > 1 && !extensionFunctions[name] { // only a stored function has such a name
		name = strings.Join(c.Name.Parts, ".")
	}
	if c.JSON != nil || c.IgnoreNulls || c.RespectNulls {
		refuseInDialect(c, "this call of "+strings.Join(c.Name.Parts, "."))
	}
	if repeating[name] {
		defer l.repeat(c)()
	}
	if name == "random" && c != l.shuffles { // elsewhere it may be computed twice, or once for several rows
		refuseInDialect(c, "random(), except as an item of ORDER BY outside LATERAL and the subqueries of expressions,")
	}
	if name == "array" && len(c.Args) == 1 && c.Over == nil && c.Filter == nil && !c.Distinct {
		if sub, ok := c.Args[0].(*ast.Subquery); ok {
			return l.arrayOfQuery(c, sub.Query)
		}
	}
	if unsupportedAggregates[name] || strings.HasPrefix(name, "regr_") { // the binder would complain that the arguments are not grouped
		refuseInDialect(c, "the aggregate "+name)
	}
	spellOut(c, name)
	for i, a := range c.Args {
		if name == "ntile" || i == 1 && (name == "lag" || name == "lead") {
			a = l.count(a)
		}
		unit, ok := a.(*ast.Symbol)
		switch {
		case ok && name == "extract":
			c.Args[i] = &ast.Literal{At: unit.At, Kind: ast.String, Text: strings.ToLower(unit.Word)}
		case (takesRows[name] || name == "count") && mayNameTable(a):
		case !ok || c.Name.Last() != "trim":
			c.Args[i] = l.expr(a)
		}
	}
	c.Filter = l.expr(c.Filter)
	l.order(c.OrderBy)
	if c.Over != nil {
		l.window(c.Over)
	}
	if x := l.jsonAggregate(c, name); x != nil {
		return x
	}
	if x := aggregateOf(c, name); x != nil {
		return x
	}
	if c.Over != nil {
		return windowFunctionOf(c, name)
	}
	switch {
	case c.Star || c.Distinct || c.Filter != nil || c.OrderBy != nil:
		refuseInDialect(c, "the aggregate "+name)
	case name == "unnest" && len(c.Args) == 1:
		return operationOf(c, "ELEMENTS", operationOf(c, "UNNESTED", c.Args...))
	case arraysOfSets[name] != "":
		return operationOf(c, "ELEMENTS", operationOf(c, arraysOfSets[name], c.Args...))
	case len(jsonColumns(name)) == 1:
		return operationOf(c, "ELEMENTS", operationOf(c, name, c.Args...))
	case jsonColumns(name) != nil:
		refuseInDialect(c, name+" outside FROM")
	case name == "age" && len(c.Args) == 1:
		return operationOf(c, name, operationOf(c, "current_date"), c.Args[0])
	case name == "grouping":
		return castTo(types.Int, c)
	case name == "position" && len(c.Args) == 2:
		return operationOf(c, "strpos", c.Args[1], c.Args[0])
	case c.Name.Last() == "trim" && len(c.Args) > 2:
		return operationOf(c, name, slices.Concat(c.Args[2:], c.Args[1:2])...)
	case name != strings.ToLower(name): // it was quoted, and is not one of the constructs with such names
		name = `"` + name + `"`
	}
	return operationOf(c, name, c.Args...)
}

// spellOut rewrites the arguments that a function takes in a short form.
func spellOut(c *ast.Call, name string) {
	switch {
	case name == "make_interval":
		withAllFields(c)
	case name == "jsonb_set" && len(c.Args) > 1:
		c.Args[1] = asTextArray(c.Args[1])
	case name == "count" && len(c.Args) == 1:
		if row, ok := c.Args[0].(*ast.RowExpr); ok {
			c.Args[0] = operationOf(row, "ROW KEY", row.Items...)
		}
	}
}

func castTo(k types.Kind, x ast.Expr) ast.Expr {
	return &ast.Operation{At: spanOf(x), Name: "CAST", Args: []ast.Expr{x}, To: types.Of(k)}
}

// aggregateOf returns nil unless c is an aggregate of the dialect.
func aggregateOf(c *ast.Call, name string) ast.Expr {
	// part is an aggregate of Flink with the modifiers of c, over a function of its argument.
	part := func(name, of string) *ast.Call {
		if len(c.Args) != 1 {
			refuseInDialect(c, c.Name.Last()+" with this number of arguments")
		}
		part := callOf(c, name, operationOf(c, of, c.Args[0]))
		part.Distinct, part.Filter, part.Over = c.Distinct, c.Filter, c.Over
		return part
	}
	switch name {
	case "count":
		if c.Star {
			return c
		}
		return part("COUNT", "VALUE")
	case "min", "max":
		return part(name, "EXTREME")
	case "bool_and", "every":
		return part("MIN", "CONDITION")
	case "bool_or":
		return part("MAX", "CONDITION")
	case "sum":
		return operationOf(c, "SUM", part("SUM", "SUMMAND"), part("COUNT", "VALUE"))
	case "avg":
		return operationOf(c, "AVG", part("SUM", "WIDE SUMMAND"), part("COUNT", "VALUE"))
	case "stddev", "stddev_samp", "stddev_pop", "variance", "var_samp", "var_pop":
		if c.Distinct {
			refuseInDialect(c, "DISTINCT in "+name)
		}
		upper := strings.ToUpper(strings.Replace(name, "variance", "var", 1))
		if !strings.Contains(upper, "_") {
			upper += "_SAMP"
		}
		return operationOf(c, upper, part("SUM", "WIDE SUMMAND"), part("COUNT", "VALUE"), part("SUM", "SQUARE"), part(upper, "FLOAT"))
	case "percentile_cont", "percentile_disc", "mode":
		return orderedSetOf(c, name)
	case "bit_and", "bit_or", "bit_xor":
		if c.Over != nil {
			refuseInDialect(c, "the window function "+name)
		}
		values := part("ARRAY_AGG", "ELEMENT")
		values.IgnoreNulls = true
		return operationOf(c, strings.ToUpper(name), values)
	case "array_agg":
		return inOrderOf(c, part("ARRAY_AGG", "ELEMENT"))
	case "string_agg":
		if len(c.Args) != 2 {
			refuseInDialect(c, "this call of string_agg")
		}
		list := callOf(c, "LISTAGG", operationOf(c, "TEXT", c.Args[0]), operationOf(c, "SEPARATOR", c.Args[1]))
		list.Distinct, list.Filter, list.Over = c.Distinct, c.Filter, c.Over
		return inOrderOf(c, list)
	}
	return nil
}

// inOrderOf gives an aggregate that lists its values the order of c.
func inOrderOf(c, list *ast.Call) *ast.Call {
	list.OrderBy = c.OrderBy
	if c.Distinct && c.OrderBy == nil { // PostgreSQL sorts to find equal values
		list.OrderBy = []ast.OrderItem{{X: list.Args[0], NullsLast: true}}
	}
	return list
}

// orderedSetOf lowers an aggregate with WITHIN GROUP to a function of the sorted values.
func orderedSetOf(c *ast.Call, name string) ast.Expr {
	if len(c.OrderBy) != 1 || len(c.Args) > 1 || (len(c.Args) == 0) != (name == "mode") || c.Star || c.Distinct || c.Over != nil {
		refuseInDialect(c, "this call of "+name)
	}
	value := operationOf(c, "ELEMENT", c.OrderBy[0].X)
	if name == "percentile_cont" {
		value.Name = "FLOAT"
	}
	sorted := callOf(c, "ARRAY_AGG", value)
	sorted.IgnoreNulls, sorted.Filter, sorted.OrderBy = true, c.Filter, []ast.OrderItem{{X: value, Desc: c.OrderBy[0].Desc}}
	return operationOf(c, strings.ToUpper(name), append([]ast.Expr{sorted}, c.Args...)...)
}

func windowFunctionOf(c *ast.Call, name string) ast.Expr {
	one := &ast.Literal{At: c.At, Kind: ast.Number, Text: "1"}
	switch name {
	case "row_number", "rank", "dense_rank", "percent_rank", "cume_dist":
		return c
	case "ntile":
		return castTo(types.Int, c)
	case "first_value", "last_value":
		if len(c.Args) == 1 { // Flink's skip nulls, but not an array of a null
			c.Args[0] = operationOf(c, "ARRAY", c.Args[0])
			return operationOf(c, "subscript", c, one)
		}
	case "nth_value":
		if len(c.Args) != 2 {
			break
		} else if n, ok := c.Args[1].(*ast.Literal); ok && n.Kind == ast.Number && strings.Trim(n.Text, "0") != "" {
			frame := callOf(c, "ARRAY_AGG", operationOf(c, "ELEMENT", c.Args[0]))
			frame.Over = c.Over
			return operationOf(c, "subscript", frame, n)
		}
	case "lag", "lead":
		if len(c.Args) == 0 || len(c.Args) > 3 {
			break
		}
		c.Args[0] = operationOf(c, "VALUE", c.Args[0])
		if len(c.Args) < 3 {
			return c
		}
		exists, otherwise := *c, c.Args[2]
		exists.Args, c.Args = []ast.Expr{one, c.Args[1]}, c.Args[:2]
		return operationOf(c, "CASE", &ast.Is{At: c.At, X: &exists, What: "NULL"}, otherwise, c)
	}
	refuseInDialect(c, "the window function "+name)
	return nil
}
