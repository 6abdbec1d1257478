package postgres

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file tells the planner how bound expressions depend on the clock.

// wholeMinutes are the units and fields of a time that ignore its seconds.
var wholeMinutes = strings.Fields("minute hour day dow isodow doy week month quarter year isoyear decade century millennium")

// TruncatesClock reports whether x is a call that reads the clock, and has one value throughout each minute.
func TruncatesClock(x expr.Expr) bool {
	c, ok := x.(*expr.Call)
	if !ok || !strings.HasPrefix(c.Detail, ":postgres") {
		return false
	}
	switch c.Name {
	case "CAST":
		return c.T.Kind == types.Date && shiftsClock(c, 0)
	case "FLOOR", "date_trunc", "extract", "date_part":
		return slices.Contains(wholeMinutes, unitOf(constantText(c.Args[0]))) && shiftsClock(c, 1)
	case "to_char":
		parts, err := parsePicture(constantText(c.Args[len(c.Args)-1]))
		hasSeconds := func(p part) bool { return slices.Contains([]string{"SS", "MS", "US"}, strings.ToUpper(p.pattern)) }
		return err == nil && parts != nil && !slices.ContainsFunc(parts, hasSeconds) && shiftsClock(c, 0)
	}
	return false
}

// IsCalendar reports whether x is the array of a generate_series that depends on the clock, and on no column.
func IsCalendar(x expr.Expr) bool {
	c, ok := x.(*expr.Call)
	return ok && strings.HasPrefix(c.Name, "generate_series") && expr.ReadsClock(c) && len(expr.Columns(c)) == 0
}

// shiftsClock reports whether argument i is the current time plus some whole minutes, and no other argument reads the clock.
func shiftsClock(of *expr.Call, i int) bool {
	c, ok := of.Args[i].(*expr.Call)
	if !ok || !c.T.IsTimestamp() || slices.ContainsFunc(slices.Concat(of.Args[:i], of.Args[i+1:]), expr.ReadsClock) {
		return false
	}
	switch c.Name {
	case "CAST":
		return shiftsClock(c, 0)
	case "timezone":
		return shiftsClock(c, 1)
	case "+", "-":
		by := constantText(c.Args[1])
		return by != "" && intervalOf(by).micros%minute == 0 && shiftsClock(c, 0)
	}
	return expr.IsClock(c)
}

// constantText is "" unless x is a literal that is stored as a string.
func constantText(x expr.Expr) (s string) {
	if l, ok := x.(*expr.Literal); ok {
		s, _ = l.Value.(string)
	}
	return s
}

// WithoutZones removes each AT TIME ZONE whose zone does not depend on the clock. The result has the trend of x, but not its value.
func WithoutZones(x expr.Expr) expr.Expr {
	return expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if c, ok := x.(*expr.Call); ok && c.Name == "timezone" && !expr.ReadsClock(c.Args[0]) {
			return WithoutZones(c.Args[1])
		}
		return nil
	})
}
