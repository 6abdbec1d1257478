package bind

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// PostgreSQL's dialect allows a cast to an enum or to citext, as in 'paid'::status. These are source types (sourcetypes.go), which only the
// attached database defines. The binder learns them from the columns that a query reads, and asks the source about an enum that none
// of those columns has.

// enumKey begins the name under which typeCheck.columns has such an enum, among the columns of the first table. So it is stored with them.
const enumKey = "::"

// findEnum makes an enum known that no column of the query has, if the source has it.
func (p *pass) findEnum(name string) {
	c := &p.typeCheck
	if p.Settings.FindEnum == nil || c.columns == nil || c.castType(name) != nil {
		return
	}
	if t := p.Settings.FindEnum(name); t != nil {
		c.columns[0][enumKey+name], c.currentEnums = t, append(c.currentEnums, t)
	}
}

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

// castType is named for the type of a cast. Any query may cast to citext.
func (c *typeCheck) castType(name string) *contract.SourceType {
	t := c.named(name)
	if t == nil && name == unknownCitext.Name {
		return unknownCitext
	}
	return t
}

// knowsSourceTypes is false if the source is not asked for its types and the statement is no INSERT, as in CREATE VIEW.
func (p *pass) knowsSourceTypes() bool { return p.Settings.SourceTypes != nil || p.insertNeeds != nil }

// hasCastToCitext reports whether e has such a cast, outside its subqueries.
func hasCastToCitext(e ast.Expr) (yes bool) {
	syntax.Walk(e, func(n ast.Node) bool {
		_, isQuery := n.(*ast.Query)
		yes = yes || sourceCastTo(n) == unknownCitext.Name
		return !yes && !isQuery
	})
	return yes
}

// checkSourceCasts refuses the casts in e whose types no column of the query has. It notes in typeCheck.casts that the plan depends on the
// source types. The casts of a view are checked when the view is read.
func (p *pass) checkSourceCasts(e ast.Expr) (err error) {
	if !p.dialect.postgres || !p.knowsSourceTypes() {
		return nil
	}
	syntax.Walk(e, func(n ast.Node) bool {
		name := sourceCastTo(n)
		if name != "" {
			p.findEnum(name)
		}
		if name != "" && p.typeCheck.castType(name) == nil {
			err = at(n, "the type %s is not supported in PostgreSQL's dialect, unless it is an enum of a source that the query reads: "+
				"remove the cast", name)
		}
		if o, ok := n.(*ast.Operation); ok && (name != "" || o.Name == "OF CITEXT") {
			p.typeCheck.casts = true
			p.enableTypeCheck()
		}
		_, isQuery := n.(*ast.Query)
		return !isQuery
	})
	return err
}
