package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file finds equalities within ORs, so that a join need not test all pairs of rows.

// withImpliedKeys adds to some conjuncts the equalities that all branches of an OR among them have in common. These become
// join keys. That changes the state of the join, so it is only done in batch mode.
func (p *pass) withImpliedKeys(conditions []ast.Expr) []ast.Expr {
	if !p.Mode.ImpliesKeys {
		return conditions
	}
	for _, c := range conditions {
		if or, ok := c.(*ast.Binary); ok && or.Op == "OR" {
			conditions = append(conditions, impliedEqualities(c)...)
		}
	}
	return conditions
}

// impliedEqualities are equalities of columns that hold wherever e is true.
func impliedEqualities(e ast.Expr) []ast.Expr {
	b, ok := e.(*ast.Binary)
	switch {
	case !ok:
	case b.Op == "AND":
		return append(impliedEqualities(b.L), impliedEqualities(b.R)...)
	case b.Op == "OR":
		right := map[[2]string]bool{}
		for _, c := range impliedEqualities(b.R) {
			right[sidesOf(c)] = true
		}
		return slices.DeleteFunc(impliedEqualities(b.L), func(c ast.Expr) bool { return !right[sidesOf(c)] })
	case b.Op == "=" && safeKey(b.L) && safeKey(b.R):
		return []ast.Expr{b}
	}
	return nil
}

// sidesOf identifies an equality, whichever way round it is written.
func sidesOf(equality ast.Expr) [2]string {
	var names scope
	l, r := names.digest(equality.(*ast.Binary).L), names.digest(equality.(*ast.Binary).R)
	return [2]string{min(l, r), max(l, r)}
}

// safeKey reports whether an expression names a column, and can be evaluated without the conditions that may guard it.
func safeKey(e ast.Expr) bool {
	some, safe := false, true
	syntax.Walk(e, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ref:
			some = true
			return false
		case *ast.Literal:
		case *ast.Binary:
			safe = safe && (n.Op == "+" || n.Op == "-" || n.Op == "*" || n.Op == "||")
		default:
			safe = false
		}
		return safe
	})
	return some && safe
}
