package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// clockAsColumns lets an outer join follow expressions such as current_date in its conditions, under Settings.JoinsClock. No filter
// downstream can test those again, because they decide which rows are padded. So each becomes a column of a side whose rows the join keeps.
// That side is then joined with the clock, and its rows are replaced when the value changes. It returns the rewritten conditions.
func (p *pass) clockAsColumns(l, r *rel, kind logical.JoinKind, conditions []ast.Expr) []ast.Expr {
	kept, side := l, logical.LeftSide
	if kind == logical.RightOuter {
		kept, side = r, logical.RightSide
	}
	hasTime := slices.ContainsFunc(kept.node.Columns, func(f logical.Field) bool { return f.Time != logical.NoTime })
	if !p.JoinsClock() || !p.dialect.postgres || kind == logical.Inner || kind >= logical.Semi || hasTime {
		return conditions
	}
	syntax.ReplaceIn(&conditions, func(e ast.Expr) ast.Expr {
		x, err := expr.Bind(e, p.scopeOf(&scope{}))
		switch {
		case err != nil: // it reads a column
			return nil
		case !expr.ReadsClock(x) || readsSeconds(x):
			return e
		}
		var column int
		kept.node, column = p.WithColumn(kept.node, p.ofExpr(x, e, &scope{}))
		return place(ast.At{Start: e.Pos(), End: e.Pos()}, side, column)
	})
	return conditions
}

// readsSeconds reports whether x may change within a minute, so that a join with the clock cannot follow it.
func readsSeconds(x expr.Expr) bool {
	return expr.ReadsClock(expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if postgres.TruncatesClock(x) {
			return &expr.Literal{T: x.Type().Nullable()}
		}
		return nil
	}))
}
