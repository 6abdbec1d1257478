package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has the questions that rules ask about expressions.

// totalCalls give a value or null for all arguments.
var totalCalls = append(strings.Fields(`= <> < <= > >= + - * || AND OR NOT IN CASE COALESCE NULLIF IFNULL LET TRY_CAST FIELD
	UPPER LOWER TRIM ABS SUBSTRING SUBSTR CHAR_LENGTH CONCAT YEAR QUARTER MONTH DAYOFMONTH`),
	"IS NULL", "IS NOT NULL", "IS TRUE", "IS NOT TRUE", "IS FALSE", "IS NOT FALSE", "IS DISTINCT FROM", "IS NOT DISTINCT FROM")

// movable reports whether x may be evaluated for other rows than the query asks for, or several times: it cannot fail, is
// deterministic, and is not huge. A CAST of a string, for example, must stay downstream of the joins and filters that guard it.
func movable(x expr.Expr) bool {
	terms := 0
	return expr.Walk(x, func(x expr.Expr) bool {
		c, isCall := x.(*expr.Call)
		terms++
		return terms <= maxTerms && (!isCall || !c.Volatile && cannotFail(c))
	})
}

func cannotFail(c *expr.Call) bool {
	switch c.Name {
	case "CAST":
		from := c.Args[0].Type()
		return c.T.IsText() || from.IsExact() && c.T.IsNumber() || from.IsFloating() && c.T.IsFloating() || losslessCast(c)
	case "/", "%":
		divisor, ok := c.Args[1].(*expr.Literal)
		return ok && numeric(divisor) != 0
	case "LIKE":
		return len(c.Args) == 2
	case "EXTRACT":
		unit, ok := c.Args[0].(*expr.Literal)
		return ok && (unit.Value == "YEAR" || unit.Value == "MONTH") && c.Args[1].Type().Kind == types.Date
	}
	return slices.Contains(totalCalls, c.Name) || len(c.Args) == 0 && strings.HasPrefix(c.Name, "IT") // the variable of a LET
}

// numeric returns a constant as a number on the scale of Statistics, or 0 if it has none.
func numeric(l *expr.Literal) float64 {
	switch v := l.Value.(type) {
	case int64:
		return float64(v)
	case float64:
		return v
	case types.Int128:
		return v.Float(l.T.Scale)
	}
	return 0
}

// losslessCast reports whether a call is a CAST that changes neither values nor their stored form.
func losslessCast(c *expr.Call) bool {
	if c.Name != "CAST" {
		return false
	}
	from := c.Args[0].Type()
	switch {
	case !sameForm(from, c.T):
		return false
	case from.IsWhole():
		return from.Kind <= c.T.Kind
	case from.IsText():
		return c.T.Kind == types.Varchar && from.Length <= c.T.Length
	}
	return (from.Kind == types.Decimal || from.IsTimestamp()) && from.Precision <= c.T.Precision
}

// uncast removes the lossless casts around x.
func uncast(x expr.Expr) expr.Expr {
	for {
		c, ok := x.(*expr.Call)
		if !ok || !losslessCast(c) {
			return x
		}
		x = c.Args[0]
	}
}

// identical reports whether equal values of a type are indistinguishable, and equal as keys exactly if they are by =.
// That excludes floats (0.0 and -0.0, NaN) and nested types (nulls within).
func identical(t types.Type) bool {
	return t.IsExact() || t.IsText() || t.IsTimestamp() || t.Kind == types.Date || t.Kind == types.Boolean
}

// equality returns the operands of a condition that can serve as a join key.
func equality(x expr.Expr) (l, r expr.Expr, nullSafe, ok bool) {
	c, isCall := x.(*expr.Call)
	if !isCall || c.Name != "=" && c.Name != "IS NOT DISTINCT FROM" || !movable(x) {
		return nil, nil, false, false
	}
	l, r = uncast(c.Args[0]), uncast(c.Args[1])
	return l, r, c.Name != "=", identical(l.Type()) && sameForm(l.Type(), r.Type())
}

// applied binds a template in which operand(i) stands for args[i]. The caller knows that the types fit.
func (p *planner) applied(template ast.Expr, args ...expr.Expr) expr.Expr {
	x, err := expr.Bind(template, &expr.Scope{Env: p.env(nil), Replace: func(e ast.Expr) (expr.Expr, error) {
		if ref, ok := e.(*ast.Ref); ok {
			return args[ref.Name.Parts[0][0]], nil
		}
		return nil, nil
	}})
	if err != nil {
		panic("plan: a rule has built an invalid expression: " + err.Error())
	}
	return x
}

func operand(i byte) ast.Expr { return &ast.Ref{Name: ast.Name{Parts: []string{string([]byte{i})}}} }

// equals returns l = r, or l IS NOT DISTINCT FROM r. The two have identical types of the same form.
func (p *planner) equals(l, r expr.Expr, nullSafe bool) expr.Expr {
	op := "="
	if nullSafe {
		op = "IS NOT DISTINCT FROM"
	}
	return p.applied(&ast.Binary{Op: op, L: operand(0), R: operand(1)}, l, r)
}

func allConjuncts(conditions []expr.Expr) (all []expr.Expr) {
	for _, c := range conditions {
		all = append(all, expr.Conjuncts(c)...)
	}
	return all
}

// disjuncts are the conditions that OR joins in x.
func disjuncts(x expr.Expr) []expr.Expr {
	if c, ok := x.(*expr.Call); ok && c.Name == "OR" {
		return append(disjuncts(c.Args[0]), disjuncts(c.Args[1])...)
	}
	return []expr.Expr{x}
}

// orAll joins at least one condition by OR.
func orAll(all []expr.Expr) expr.Expr {
	x := all[0]
	for _, next := range all[1:] {
		x = expr.Or(x, next)
	}
	return x
}

// withoutRepeats drops the conditions that repeat an earlier one.
func withoutRepeats(conditions []expr.Expr) (rest []expr.Expr) {
	seen := map[string]bool{}
	for _, c := range conditions {
		if text := c.String(); !seen[text] || !expr.IsDeterministic(c) {
			seen[text], rest = true, append(rest, c)
		}
	}
	return rest
}

// split returns the expressions that pass a test, and the others.
func split(all []expr.Expr, test func(expr.Expr) bool) (yes, no []expr.Expr) {
	for _, x := range all {
		if test(x) {
			yes = append(yes, x)
		} else {
			no = append(no, x)
		}
	}
	return yes, no
}

// readsOnly reports whether x reads at least one column, and only those that pass a test.
func readsOnly(x expr.Expr, test func(column int) bool) bool {
	columns := expr.Columns(x)
	return len(columns) > 0 && !slices.ContainsFunc(columns, func(c int) bool { return !test(c) })
}

// substituted rewrites expressions over a projection into ones over its input.
func substituted(all, projection []expr.Expr) []expr.Expr {
	out := make([]expr.Expr, len(all))
	for i, x := range all {
		out[i] = expr.Over(x, projection)
	}
	return out
}

func movedAll(all []expr.Expr, to func(column int) int) (out []expr.Expr) {
	for _, x := range all {
		out = append(out, expr.Move(x, to))
	}
	return out
}

func shifted(x expr.Expr, by int) expr.Expr { return expr.Move(x, func(c int) int { return c + by }) }

// columnOf returns the column that x is, apart from lossless casts, or -1.
func columnOf(x expr.Expr) int {
	if c, ok := uncast(x).(*expr.Column); ok {
		return c.Index
	}
	return -1
}
