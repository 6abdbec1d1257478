package postgres

import (
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// Operators compare keys by their bytes, in which the equal floats 0 and -0 differ.

// HasFloats reports whether t is a float, or an array of them.
func HasFloats(t types.Type) bool {
	return t.IsFloating() || t.Kind == types.Array && HasFloats(*t.Elem)
}

// FloatKey returns x with 0 in place of -0. Its type must have floats.
func FloatKey(x expr.Expr) expr.Expr {
	return expr.NewCall("float", ":postgres key", []expr.Expr{x}, x.Type(), true, func(*expr.Env) expr.Scalar { return canonicalFloats })
}

// IsFloatKey reports whether x is known not to have a -0.
func IsFloatKey(x expr.Expr) bool {
	c, ok := x.(*expr.Call)
	return ok && c.Name == "float"
}

// canonicalFloats is canonicalFloat for a value that may also be null or an array.
func canonicalFloats(a []types.Value) (types.Value, error) {
	switch v := a[0].(type) {
	case float64:
		return canonicalFloat(a)
	case []types.Value:
		elements := make([]types.Value, len(v))
		for i := range v {
			elements[i], _ = canonicalFloats(v[i : i+1]) // it never fails
		}
		return elements, nil
	}
	return a[0], nil
}
