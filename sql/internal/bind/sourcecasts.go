package bind

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// sourceCastTo returns the type of a cast such as 'paid'::status, or "". The parser makes it a cast to text with a second argument.
func sourceCastTo(n ast.Node) string {
	o, ok := n.(*ast.Operation)
	if !ok || o.Name != "CAST" || len(o.Args) != 2 {
		return ""
	}
	name, _ := stringConstant(o.Args[1])
	return name
}

// named returns an enum or citext that a column of the query has; nil if none has, or if the name is ambiguous.
func (c *typeCheck) named(name string) (found *contract.SourceType) {
	for _, columns := range c.columns {
		for _, column := range slices.Sorted(maps.Keys(columns)) {
			switch t := columns[column]; {
			case t.Name != name || t.Labels == nil && t.Collation == "":
			case found == nil:
				found = t
			case !comparesAlike(found, t):
				return nil
			}
		}
	}
	return found
}

// checkSourceCasts refuses the casts in e to types that the source does not explain. Those of a view are checked when it is read.
func (p *pass) checkSourceCasts(e ast.Expr) (err error) {
	if !p.dialect.postgres || p.Settings.SourceTypes == nil && p.insertNeeds == nil {
		return nil
	}
	syntax.Walk(e, func(n ast.Node) bool {
		name := sourceCastTo(n)
		if name != "" && p.typeCheck.named(name) == nil {
			err = at(n, "the type %s is not supported in PostgreSQL's dialect, unless it is an enum or citext, and the query reads a column "+
				"of it from a source: remove the cast", name)
		}
		p.typeCheck.casts = p.typeCheck.casts || name != ""
		_, isQuery := n.(*ast.Query)
		return !isQuery
	})
	return err
}
