package rules

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// rewriteConditions replaces each conjunct of all filters and joins by conditions that accept the same rows.
func (o *optimizer) rewriteConditions(rewrite func(c expr.Expr) []expr.Expr) {
	o.bottomUp(func(n *logical.Node) *logical.Node {
		var after []expr.Expr
		before := n.Conditions()
		for _, c := range before {
			after = append(after, rewrite(c)...)
		}
		switch {
		case slices.Equal(before, after):
			return n
		case n.IsFilter():
			return o.Where(n.Inputs[0], after...)
		}
		return o.JoinOn(n.Inputs[0], n.Inputs[1], *n.Join(), after)
	})
}

// foldConstants is the rule ConstantFolding. The binder has evaluated constant calls already; this removes the constants
// from AND and OR.
func (o *optimizer) foldConstants() { o.rewriteConditions(o.folded) }

// folded returns the conjuncts of a condition after constant folding; none if it is always true.
func (o *optimizer) folded(c expr.Expr) []expr.Expr {
	if o.disabled(contract.ConstantFolding) {
		return []expr.Expr{c}
	}
	c = withoutConstants(expr.Fold(c, o.Env()))
	if isConstant(c, true) {
		return nil
	}
	return expr.Conjuncts(c)
}

// isConstant reports whether a condition accepts all rows (true) or none (false, which includes NULL).
func isConstant(x expr.Expr, accepts bool) bool {
	l, ok := x.(*expr.Literal)
	return ok && (l.Value == true) == accepts
}

// withoutConstants simplifies the ANDs and ORs at the top of a condition, where NULL is as good as FALSE.
func withoutConstants(x expr.Expr) expr.Expr {
	c, ok := x.(*expr.Call)
	if !ok || c.Name != "AND" && c.Name != "OR" {
		return x
	}
	l, r, decides := withoutConstants(c.Args[0]), withoutConstants(c.Args[1]), c.Name == "OR"
	switch {
	case isConstant(l, decides), isConstant(r, !decides):
		return l
	case isConstant(r, decides), isConstant(l, !decides):
		return r
	case l == c.Args[0] && r == c.Args[1]:
		return x
	case decides:
		return expr.Or(l, r)
	}
	return expr.And(l, r)
}

// extractCommonFactors is the rule CommonFactors: (a AND b) OR (a AND c) becomes a AND (b OR c), so that a can be pushed
// down or become a join key.
func (o *optimizer) extractCommonFactors() { o.rewriteConditions(commonFactors) }

func commonFactors(c expr.Expr) []expr.Expr {
	branches := disjuncts(c)
	if len(branches) < 2 {
		return []expr.Expr{c}
	}
	in := map[string]int{} // in how many branches each conjunct is
	for i, b := range branches {
		for _, x := range expr.Conjuncts(b) {
			if text := canonical(x); in[text] == i && logical.Movable(x) {
				in[text]++
			}
		}
	}
	common := func(x expr.Expr) bool { return in[canonical(x)] == len(branches) }
	factors, _ := logical.Split(expr.Conjuncts(branches[0]), common)
	if len(factors) == 0 {
		return []expr.Expr{c}
	}
	for i, b := range branches {
		_, rest := logical.Split(expr.Conjuncts(b), common)
		if len(rest) == 0 { // a OR (a AND b)
			return factors
		}
		branches[i] = expr.And(rest...)
	}
	return append(factors, orAll(branches))
}

// canonical is the same for a = b and b = a.
func canonical(x expr.Expr) string {
	if c, ok := x.(*expr.Call); ok && c.Name == "=" {
		l, r := c.Args[0].String(), c.Args[1].String()
		return min(l, r) + " = " + max(l, r)
	}
	return x.String()
}
