package bind

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// PostgreSQL's dialect allows a cast to an enum or to citext, as in 'paid'::status. These are source types (sourcetypes.go), which only the
// attached database defines. The binder learns them from the columns that a query reads, so it accepts such a cast only if one of those
// columns has the type.

// sourceCastTo returns the type of a cast such as 'paid'::status, or "". The parser makes it a cast to text with a second argument.
func sourceCastTo(n ast.Node) string {
	o, ok := n.(*ast.Operation)
	if !ok || o.Name != "CAST" || len(o.Args) != 2 {
		return ""
	}
	name, _ := stringConstant(o.Args[1])
	return name
}

// named finds an enum or citext by its name, among the types of the columns that the query reads. It returns nil if there is none, or if
// the name stands for several types that compare differently.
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

// checkSourceCasts refuses the casts in e whose types no column of the query has. It notes in typeCheck.casts that the plan depends on the
// source types. It checks nothing if the source is not asked for its types and the statement is no INSERT, as in CREATE VIEW. The casts
// of a view are checked when the view is read.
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
