package expr

import "github.com/weirstream/weir/sql/types"

// Assign is e as a value of a table's column, or of another query of a UNION; ok is false where that would lose something, and needs
// a CAST. Texts that are too long are cut.
func Assign(e Expr, to types.Type) (as Expr, ok bool) {
	if !canAssign(e.Type(), to) {
		return nil, false
	}
	return cast(e, to), true
}

func canAssign(from, to types.Type) bool {
	switch {
	case from.Kind == types.Null || types.Same(from, to):
		return true
	case to.IsText():
		return from.IsText()
	case to.IsBytes():
		return from.IsBytes()
	case to.IsWhole():
		return from.IsWhole() && from.Kind <= to.Kind
	case to.Kind == types.Float:
		return from.IsNumber() && from.Kind != types.Double
	case to.IsNumber():
		return from.IsNumber()
	case to.Kind == types.Date || to.Kind == types.Time:
		return from.Kind == to.Kind || from.Kind == types.Timestamp
	case to.IsTimestamp():
		return from.IsTimestamp()
	case from.Kind != to.Kind || len(from.Fields) != len(to.Fields):
		return false
	case to.Kind == types.Row:
		for i := range to.Fields {
			if !canAssign(from.Fields[i].Type, to.Fields[i].Type) {
				return false
			}
		}
		return true
	case to.Kind == types.Array || to.Kind == types.Multiset || to.Kind == types.Map:
		return canAssign(*from.Elem, *to.Elem) && (to.Kind != types.Map || canAssign(*from.Key, *to.Key))
	}
	return true
}
