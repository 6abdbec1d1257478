package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// PostgreSQL compares a char(n) with a varchar as two chars, without trailing blanks, and with a text as two texts. A varchar without a
// length, and each one of an attached table, has the same engine type as text. So its source type tells them apart, and this file follows
// that through expressions.

// keepsVarchar are the functions, besides passesValues, that have the type of their first argument that is no constant.
var keepsVarchar = strings.Fields("GREATEST LEAST SLICE FIRST_VALUE LAST_VALUE NTH_VALUE LAG LEAD ARRAY_AGG")

// isVarchar reports whether a string, or an element of an array, is a varchar although its type has no length.
func isVarchar(e ast.Expr, s *scope) bool {
	var name string
	var args []ast.Expr
	switch e := e.(type) {
	case *ast.Ref, *ast.Subquery:
		return columnSource(e, s).IsVarchar()
	case *ast.Call:
		name, args = strings.ToUpper(e.Name.Last()), e.Args
	case *ast.Operation:
		name, args = strings.ToUpper(e.Name), e.Args
		if name == "CAST" {
			return castsToVarchar(e.To)
		}
	}
	switch {
	case name == "CASE" || name == "CASE OF": // ELSE comes first, and then the other results
		args = args[1-len(args)%2:] // without the operand
		results := []ast.Expr{args[len(args)-1]}
		for i := 1; i < len(args); i += 2 {
			results = append(results, args[i])
		}
		args = results
	case name == "EXTREME", !slices.Contains(passesValues, name) && !slices.Contains(keepsVarchar, name): // min and max return text
		return false
	}
	first := slices.IndexFunc(args, func(a ast.Expr) bool { return !isConstant(a) })
	return first >= 0 && isVarchar(args[first], s)
}

func castsToVarchar(to types.Type) bool {
	if to.Elem != nil {
		to = *to.Elem
	}
	return to.Interval == "varchar" && to.Length == types.MaxLength
}

// withVarchar returns b, which is the value of e, with the source type that says whether it is a varchar.
func (p *pass) withVarchar(b logical.Bound, e ast.Expr, s *scope) logical.Bound {
	if !b.Field.Type.IsText() && b.Field.Type.Kind != types.Array {
		return b
	}
	b.Field.Source = b.Field.Source.AsVarchar(isVarchar(e, s))
	if b.Field.Source != nil {
		p.enableTypeCheck()
	}
	return b
}

// comparesAsChar reports whether a value that is compared with a char(n) loses its trailing blanks, given whether it is a varchar.
func (p *pass) comparesAsChar(varchar bool) bool {
	if !varchar || !p.standardizes("the trailing blanks of a varchar") {
		return false
	}
	p.typeCheck.varchars = true
	return true
}

// keyType returns the type of the key f of a join, whose partner has the type other. A varchar beside a char(n) gets a length.
func (p *pass) keyType(f logical.Field, other types.Type) types.Type {
	isText := f.Type.Length == types.MaxLength && f.Type.Mark() == ""
	if isText && other.Mark() == types.PostgresChar && p.comparesAsChar(f.Source.IsVarchar()) {
		f.Type.Length--
	}
	return f.Type
}

// unitedSource returns the source type of a column of a set operation. The first branch decides between varchar and text, unless it is an
// untyped literal.
func unitedSource(a, b *contract.SourceType, literal bool) *contract.SourceType {
	return eitherType(a, b).AsVarchar(a.IsVarchar() || literal && b.IsVarchar())
}
