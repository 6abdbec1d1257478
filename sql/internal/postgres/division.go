package postgres

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/expr"
)

var divisions = []string{"/", "%", "numeric /", "numeric %", "numeric estimate /"}

// MayDivideByZero reports whether x has a division of this dialect whose divisor is neither a constant nor guarded by NULLIF, as that of
// an average is.
func MayDivideByZero(x expr.Expr) bool {
	return hasCall(x, func(c *expr.Call) bool {
		if !slices.Contains(divisions, c.Name) || !strings.HasPrefix(c.Detail, ":postgres") {
			return false
		}
		_, constant := c.Args[1].(*expr.Literal)
		return !constant && !hasCall(c.Args[1], func(c *expr.Call) bool { return strings.EqualFold(c.Name, "nullif") })
	})
}

func hasCall(x expr.Expr, fits func(*expr.Call) bool) bool {
	return !expr.Walk(x, func(x expr.Expr) bool {
		c, ok := x.(*expr.Call)
		return !ok || !fits(c)
	})
}
