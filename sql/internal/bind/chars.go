package bind

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

func isChar(f logical.Field) bool { return f.Type.Kind == types.Char && f.Type.Length > 0 }

// paddedFields gives CHAR columns PostgreSQL's type char(n), whose trailing blanks do not count.
func paddedFields(fields []logical.Field) []logical.Field {
	fields = slices.Clone(fields)
	for i, f := range fields {
		if isChar(f) {
			fields[i].Type.Kind, fields[i].Type.Interval = types.Varchar, types.PostgresChar
		}
	}
	return fields
}

// withPaddedChars returns the table or view q with its CHAR columns marked as PostgreSQL's char(n).
func (p *pass) withPaddedChars(q *result) *result {
	if !slices.ContainsFunc(q.columns(), isChar) {
		return q
	}
	marked := *q
	marked.node = p.Alias(q.node, paddedFields(q.node.Columns))
	return &marked
}

// trimmedKeys rewrites a join's equality between a char(n) and another string type, so that both sides can be compared by their bytes.
// Each side whose type has a length limit loses its trailing blanks. x and y are the types of the sides. The result is valid only if ok.
func (p *pass) trimmedKeys(e equal, x, y types.Type) (_ equal, ok bool) {
	ok = p.dialect.postgres && x.IsText() && y.IsText() && !types.Same(x, y) &&
		(x.Mark() == types.PostgresChar || y.Mark() == types.PostgresChar)
	trimmed := func(side ast.Expr, t types.Type) ast.Expr {
		if t.Length == types.MaxLength {
			ok = ok && t.Mark() == ""
			return side
		}
		ok = ok && (t.Mark() != "" || !isNumbered(side)) // a correlated query may have grouped it with its blanks
		padded := &ast.Operation{Name: "CAST", Args: []ast.Expr{side}, To: types.Marked(types.PostgresChar)}
		return &ast.Operation{Name: "CAST", Args: []ast.Expr{padded}, To: types.Of(types.Varchar)}
	}
	e.l, e.r = trimmed(e.l, x), trimmed(e.r, y)
	return e, ok
}
