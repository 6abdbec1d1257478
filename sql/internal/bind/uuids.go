package bind

import (
	"cmp"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// computedUUID is the type of a cast to uuid, and of the functions of uuid-ossp, so that clients get their values as uuid. It restricts
// nothing. Only the queries of clients have it, because a stored table would keep it as the type of a column.
var computedUUID = &contract.SourceType{Name: "uuid", Class: contract.UUIDClass, Native: true}

func computesUUID(n ast.Node) bool {
	o, ok := n.(*ast.Operation)
	return ok && (cmp.Or(o.To.Elem, &o.To).Interval == ast.UUID || strings.HasPrefix(o.Name, "uuid_"))
}

// noteUUIDs enables the check of source types if e computes a uuid for a client, because no table may have done so.
func (p *pass) noteUUIDs(e ast.Expr) {
	if !p.forClient || p.typeCheck.active {
		return
	}
	syntax.Walk(e, func(n ast.Node) bool {
		if computesUUID(n) {
			p.enableTypeCheck()
		}
		return !p.typeCheck.active
	})
}

// isNoUUID reports whether e is a string constant that is not a uuid in its standard form.
func isNoUUID(e ast.Expr) bool {
	text, isString := stringConstant(e)
	return isString && !computedUUID.Matches(text)
}
