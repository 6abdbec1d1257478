package bind

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// tsvectorType is the type of to_tsvector's result. Like a source's column of that type, it is carried as its text, and the check of
// source types refuses the operations that would treat it as text.
var tsvectorType = &contract.SourceType{Name: "tsvector", Class: contract.CanonicalClass}

// noteTextSearch enables the check of source types if e calls to_tsvector or builds a range, because no table may have done so.
func (p *pass) noteTextSearch(e ast.Expr) {
	if !p.dialect.postgres || p.typeCheck.active {
		return
	}
	syntax.Walk(e, func(n ast.Node) bool {
		if o, ok := n.(*ast.Operation); ok && (o.Name == "to_tsvector" || postgres.IsRange(o.Name)) {
			p.enableTypeCheck()
		}
		return !p.typeCheck.active
	})
}
