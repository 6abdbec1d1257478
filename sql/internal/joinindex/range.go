package joinindex

import (
	"slices"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// Comparison is a conjunct that compares an expression of the left side with one of the right.
type Comparison struct {
	// Operands read the columns of their own side, numbered from 0.
	Operands [2]expr.Expr
	// Op is "=", "<", "<=", ">" or ">=".
	Op string
}

// Find returns no comparison, or one, or two of opposite directions, and the other conjuncts. The conditions read fields, of which
// the left side has the first width.
func Find(conditions []expr.Expr, fields []logical.Field, width int) (found []Comparison, rest []expr.Expr) {
	var conjuncts []expr.Expr
	for _, x := range conditions {
		if logical.MayFail(x) { // its error counts even for a pair that one of its terms rejects
			conjuncts = append(conjuncts, x)
		} else {
			conjuncts = append(conjuncts, expr.Conjuncts(x)...)
		}
	}
	all := make([]Comparison, len(conjuncts))
	for i, x := range conjuncts {
		all[i] = comparisonOf(x, fields, width)
	}
	chosen := narrowest(all)
	for i, x := range conjuncts {
		if slices.Contains(chosen, i) {
			found = append(found, all[i])
		} else {
			rest = append(rest, x)
		}
	}
	return found, rest
}

// narrowest prefers an equality, then two bounds of one expression, then any two opposite bounds, and then a single bound.
func narrowest(all []Comparison) (chosen []int) {
	if i := slices.IndexFunc(all, func(c Comparison) bool { return c.Op == "=" }); i >= 0 {
		return []int{i}
	}
	for i, a := range all {
		if a.Op != "" && chosen == nil {
			chosen = []int{i}
		}
		for k, b := range all[:i] {
			switch {
			case a.Op == "" || b.Op == "" || a.Op[0] == b.Op[0]:
			case expr.Equal(a.Operands[0], b.Operands[0]) || expr.Equal(a.Operands[1], b.Operands[1]):
				return []int{k, i}
			case len(chosen) == 1 && logical.SameForm(a.Operands[0].Type(), b.Operands[0].Type()):
				chosen = []int{k, i}
			}
		}
	}
	return chosen
}

// comparisonOf returns the zero Comparison if no index can serve x.
func comparisonOf(x expr.Expr, fields []logical.Field, width int) Comparison {
	c, isCall := x.(*expr.Call)
	if !isCall || !slices.Contains([]string{"=", "<", "<=", ">", ">="}, c.Name) || logical.Unpushable(x) || !isStable(x, fields) {
		return Comparison{}
	}
	l, r, op := c.Args[0], c.Args[1], c.Name
	if logical.SideOf(l, width) == logical.RightSide {
		l, r, op = r, l, contract.Mirrored[op]
	}
	t := l.Type()
	sortsAsStored := t.Physical() != types.Texts || t.Kind == types.Decimal || t.IsText() || t.IsBytes()
	if !sortsAsStored || logical.SideOf(l, width) != logical.LeftSide || logical.SideOf(r, width) != logical.RightSide {
		return Comparison{}
	}
	return Comparison{[2]expr.Expr{l, logical.Shifted(r, -width)}, op}
}

// stableCalls give the same results after a restore, which a user's function need not. A stored index depends on that.
var stableCalls = []string{
	"=", "<>", "<", "<=", ">", ">=", "AND", "OR", "NOT", "IS NULL", "IS NOT NULL", "+", "-", "*", "/", "%",
	"CAST", "CASE", "COALESCE", "IFNULL", "ABS", "ROUND", "FLOOR", "CEIL", "GREATEST", "LEAST",
}

func isStable(x expr.Expr, fields []logical.Field) bool {
	return expr.Walk(x, func(x expr.Expr) bool {
		switch x := x.(type) {
		case *expr.Column:
			return !fields[x.Index].FromProctime && fields[x.Index].Time != logical.Proctime
		case *expr.Call:
			return slices.Contains(stableCalls, x.Name)
		}
		return true
	})
}
