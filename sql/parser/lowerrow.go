package parser

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
)

// This file rewrites the conditions on rows in PostgreSQL's dialect, such as (a, b) > (1, 2), to conditions on their fields.

// rowCondition lowers x if it is such a condition, and returns nil otherwise.
func (l *lowering) rowCondition(x ast.Expr) ast.Expr {
	switch x := x.(type) {
	case *ast.Binary:
		if left, ok := x.L.(*ast.RowExpr); ok && comparesRows[x.Op] {
			return l.compareRows(x.Op, l.fields(left, l.expr), x.R)
		}
	case *ast.In:
		if left, ok := x.X.(*ast.RowExpr); ok && x.Query == nil {
			if sub, ok := x.List[0].(*ast.Subquery); ok && len(x.List) == 1 {
				x.List, x.Query = nil, sub.Query
				return nil
			}
			l.fields(left, l.expr)
			return negated(l.rowIn(left, x.List), x.Not)
		}
	case *ast.Between:
		if left, ok := x.X.(*ast.RowExpr); ok && !x.Symmetric {
			l.fields(left, l.expr)
			return negated(balance("AND", []ast.Expr{l.compareRows(">=", left.Items, x.Low), l.compareRows("<=", left.Items, x.High)}), x.Not)
		}
	case *ast.Is:
		if row, ok := x.X.(*ast.RowExpr); ok && x.What == "NULL" && len(row.Items) > 0 {
			for i, field := range l.all(row.Items) {
				row.Items[i] = &ast.Is{At: x.At, X: field, Not: x.Not, What: x.What}
			}
			return balance("AND", row.Items)
		}
	}
	return nil
}

// fields lowers those of a row in place, and returns them. The condition repeats them, so their nesting is limited.
func (l *lowering) fields(row *ast.RowExpr, lower func(ast.Expr) ast.Expr) []ast.Expr {
	defer l.repeat(row)()
	for i, field := range row.Items {
		row.Items[i] = lower(field)
	}
	return row.Items
}

// rowIn returns left IN (rows). The list of each field is implied, but the planner can look keys up by it, however many rows there are.
func (l *lowering) rowIn(left *ast.RowExpr, rows []ast.Expr) ast.Expr {
	var equal, all []ast.Expr
	for _, row := range rows {
		equal = append(equal, l.compareRows("=", left.Items, row))
	}
	for i, field := range left.Items {
		in := &ast.In{At: left.At, X: field}
		for _, row := range rows {
			in.List = append(in.List, row.(*ast.RowExpr).Items[i])
		}
		if !slices.ContainsFunc(in.List, func(x ast.Expr) bool { return !isConstant(x) }) {
			all = append(all, in)
		}
	}
	return balance("AND", append(all, balance("OR", equal)))
}

// isConstant reports whether a lowered expression is a literal or a parameter, possibly with a cast.
func isConstant(x ast.Expr) bool {
	switch x := x.(type) {
	case *ast.Literal, *ast.Parameter, *ast.Cast:
		return true
	case *ast.Operation:
		return x.Name == "FLINK"
	}
	return false
}

var comparesRows = map[string]bool{
	"=": true, "<>": true, "<": true, "<=": true, ">": true, ">=": true, "IS DISTINCT FROM": true, "IS NOT DISTINCT FROM": true,
}

// maxOrderedFields bounds the depth of the condition that compares two rows by their order.
const maxOrderedFields = 32

// compareRows returns left op right. The fields of left are lowered already, and it lowers those of right in place.
func (l *lowering) compareRows(op string, left []ast.Expr, right ast.Expr) ast.Expr {
	row, ok := right.(*ast.RowExpr)
	if !ok {
		refuseInDialect(right, "comparing a row with anything but a list of fields")
	}
	if len(row.Items) != len(left) || len(left) == 0 {
		panic(ast.Errorf(right, "the rows have %d and %d fields: they need the same number, and at least one", len(left), len(row.Items)))
	}
	for i, field := range row.Items {
		row.Items[i] = likeUUID(field, left[i])
	}
	fields := l.fields(row, l.compared)
	compare := func(op string, i int) ast.Expr { return &ast.Binary{At: row.At, Op: op, L: left[i], R: fields[i]} }
	if op[0] != '<' && op[0] != '>' || op == "<>" {
		each := make([]ast.Expr, len(left))
		for i := range each {
			each[i] = compare(op, i)
		}
		if op == "<>" || op == "IS DISTINCT FROM" {
			return balance("OR", each)
		}
		return balance("AND", each)
	}
	if len(left) > maxOrderedFields {
		panic(ast.Errorf(right, "%s compares rows of at most %d fields", op, maxOrderedFields))
	}
	// (a, b) < (c, d) is a <= c AND (a < c OR b < d). An index can serve the first condition.
	x := compare(op, len(left)-1)
	for i := len(left) - 2; i >= 0; i-- {
		x = balance("AND", []ast.Expr{compare(op[:1]+"=", i), balance("OR", []ast.Expr{compare(op[:1], i), x})})
	}
	return x
}
