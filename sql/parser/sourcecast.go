package parser

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// builtInTypes are types of PostgreSQL that dialectTypes may lack. They are refused at once, even in a view.
var builtInTypes = set(`BIT BOX CHAR CHARACTER CIDR CIRCLE DATERANGE INET INT2VECTOR INT4RANGE INT8RANGE JSONPATH LINE LSEG MACADDR MACADDR8
MONEY NAME NUMRANGE OID OIDVECTOR PATH PG_CATALOG PG_LSN POINT POLYGON REGCLASS REGCONFIG REGNAMESPACE REGPROC REGPROCEDURE REGROLE REGTYPE
TID TIMETZ TSQUERY TSRANGE TSTZRANGE TSVECTOR UNKNOWN VARBIT XID XML`)

// namesSourceType reports whether the type that follows in a cast of x may be one that a source database defines.
func (p *parser) namesSourceType(x ast.Expr) bool {
	_, known := dialectTypes[p.peek().upper]
	return x != nil && !known && !builtInTypes[p.peek().upper]
}

// sourceCast reads such a type. It returns a cast to text, with the name as a second argument for the binder to look up.
func (p *parser) sourceCast(start ast.Pos, x ast.Expr) *ast.Operation {
	name := p.label("a type's")
	if p.acceptSymbol(".") {
		name = p.label("a type's")
	}
	if p.isSymbol("[") || p.isSymbol("(") {
		p.fail(p.peek(), "the type %s is not supported in PostgreSQL's dialect as an array or with a modifier", name)
	}
	c := p.operation(start, "CAST", x, &ast.Literal{At: p.at(start), Kind: ast.String, Text: name})
	c.To = types.Of(types.Varchar)
	return c
}
