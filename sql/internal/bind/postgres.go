package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/types"
)

// dialect is what the query that is being planned says of its dialect. The zero value is Flink's.
type dialect struct{ postgres, repeatsNames bool }

// inDialect changes the dialect until restore is called. Views and computed columns have their own.
func (p *pass) inDialect(d dialect) (restore func()) {
	around := p.dialect
	p.dialect = d
	return func() { p.dialect = around }
}

// postgresExpr binds e if it has a meaning of its own in PostgreSQL's dialect. Otherwise it returns nil.
func (p *pass) postgresExpr(e ast.Expr, s *scope, x *expr.Scope) (expr.Expr, error) {
	if _, lowered := e.(*ast.Operation); !lowered && (!p.dialect.postgres || !postgres.Owns(e)) {
		return nil, nil
	}
	computed := func(e ast.Expr) bool { _, _, ok := s.knows(e); return ok }
	return postgres.Bind(e, postgres.Context{Scope: x, Computed: computed, ParameterType: p.Settings.ParameterType, Now: p.now})
}

// converted casts x to the result of commonType.
func (p *pass) converted(at ast.At, x ast.Expr, to types.Type) ast.Expr {
	if p.dialect.postgres {
		return postgres.Cast(at, x, to)
	}
	return &ast.Cast{At: at, X: x, To: to}
}

// groupedByAliases returns GROUP BY with the items of SELECT in place of those of their names that are no columns.
func groupedByAliases(groups []ast.GroupItem, items []ast.SelectItem, sc *scope) []ast.GroupItem {
	groups = slices.Clone(groups)
	for i, g := range groups {
		if _, ok := g.X.(*ast.Ref); !ok {
			continue
		}
		groups[i].X = withAliases(g.X, items, sc)
		if o, ok := groups[i].X.(*ast.Operation); ok && o.Name == "SHOWN" {
			groups[i].X = o.Args[0]
		}
	}
	return groups
}
