package plan

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file finds equalities within ORs, so that a join need not test all pairs of rows.

// withImpliedKeys adds to some conjuncts the equalities that all branches of an OR among them have in common. These become
// join keys. That changes the state of the join, so it is only done in batch mode.
func (p *planner) withImpliedKeys(conditions []ast.Expr) []ast.Expr {
	if !p.rewrites() || p.disabled(CommonFactors) {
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
	walk(e, func(n ast.Node) bool {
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

// maxComparisons bounds the indexes that a join keeps for one side of a key.
const maxComparisons = 4

// anyOf finds comparisons of columns of which at least one holds wherever the conditions of a join do; nil if there are none.
// The join can index its rows by them, which leaves its state as it is. The left side has the first n columns of both. Without
// ranges only equalities count.
func anyOf(conditions []expr.Expr, both []Field, n int, ranges bool) []exec.Comparison {
next:
	for _, c := range conditions {
		pairs, nulls, ok := alternatives(c, both, n, ranges)
		if !ok || len(pairs) > maxComparisons {
			continue
		}
		for _, column := range nulls { // as in NOT IN: l = r OR l IS NULL OR r IS NULL
			k := slices.IndexFunc(pairs, func(e exec.Comparison) bool { return e.Columns[0] == column || n+e.Columns[1] == column })
			if k < 0 {
				continue next
			}
			pairs[k].OrNull = true
		}
		return pairs
	}
	return nil
}

// alternatives returns comparisons and columns such that, where e is true, a comparison holds or a column is NULL.
func alternatives(e expr.Expr, both []Field, n int, ranges bool) (pairs []exec.Comparison, nulls []int, ok bool) {
	column := func(x expr.Expr) (int, bool) {
		k := columnOf(x)
		return k, k >= 0 && !both[k].clock && both[k].Time != Proctime
	}
	c, isCall := e.(*expr.Call)
	switch {
	case !isCall:
	case c.Name == "IS NULL":
		k, ok := column(c.Args[0])
		return nil, []int{k}, ok
	case c.Name == "AND":
		if pairs, nulls, ok = alternatives(c.Args[0], both, n, ranges); ok && len(pairs) > 0 {
			return pairs, nulls, true
		}
		return alternatives(c.Args[1], both, n, ranges)
	case c.Name == "OR":
		if pairs, nulls, ok = alternatives(c.Args[0], both, n, ranges); !ok {
			break
		}
		more, moreNulls, ok := alternatives(c.Args[1], both, n, ranges)
		more = slices.DeleteFunc(more, func(e exec.Comparison) bool { return slices.Contains(pairs, e) })
		return append(pairs, more...), append(nulls, moreNulls...), ok
	case c.Name == "=" || ranges && c.Name != "<>" && mirrored[c.Name] != "":
		l, isColumn := column(c.Args[0])
		r, also := column(c.Args[1])
		op := c.Name
		if l >= n {
			l, r, op = r, l, mirrored[op]
		}
		if isColumn && also && l < n && r >= n && equalAsStored(both[l].Type, both[r].Type) &&
			(op == "=" || both[l].Type.Physical() == types.Ints) {
			return []exec.Comparison{{Columns: [2]int{l, r - n}, Op: op}}, nil, true
		}
	}
	return nil, nil, false
}

// equalAsStored reports whether values of two types are equal only if their stored forms are.
func equalAsStored(x, y types.Type) bool {
	switch {
	case x.IsTimestamp():
		return x.Kind == y.Kind && x.Precision == y.Precision
	case x.IsExact(), x.Kind == types.Date, x.Kind == types.Varchar && y.Kind == types.Varchar:
		return sameForm(x, y)
	}
	return false
}
