package bind

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
)

// joinLaterally plans l LEFT JOIN r ON c as l LEFT JOIN LATERAL (SELECT * FROM r WHERE c), so that a subquery in c can read both sides.
// alias is the name of r, which is a single table.
func (p *pass) joinLaterally(l rel, t *ast.Join, alias string) (rel, error) {
	matches := &ast.Query{
		At: t.At, Postgres: p.dialect.postgres, RepeatsNames: p.dialect.repeatsNames, PaddedChars: p.dialect.paddedChars,
		Body: &ast.Select{At: t.At, Items: []ast.SelectItem{{X: &ast.Star{At: t.At}}}, From: t.R, Where: t.On},
	}
	right := &ast.Derived{At: t.At, Query: matches, Lateral: true, Alias: ast.Alias{Name: alias}}
	return p.lateral(l, right, logical.LeftOuter, &ast.Join{At: t.At, Kind: t.Kind, L: t.L, R: right})
}
