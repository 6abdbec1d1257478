package expr

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// Modifier is something that a call may have besides its arguments, as a user writes it.
type Modifier string

// The modifiers of calls.
const (
	WithStar         Modifier = "*"
	WithDistinct     Modifier = "DISTINCT"
	WithOrderBy      Modifier = "ORDER BY or WITHIN GROUP"
	WithIgnoreNulls  Modifier = "IGNORE NULLS"
	WithRespectNulls Modifier = "RESPECT NULLS"
	WithFilter       Modifier = "FILTER"
	WithOver         Modifier = "OVER"
)

// CheckScalar is CheckModifiers for a function of the values of one row.
func (e *Env) CheckScalar(c *ast.Call) error {
	ignored := []Modifier{WithOrderBy, WithRespectNulls}
	if len(c.Args) < 2 || strings.EqualFold(c.Name.Last(), "COALESCE") { // others would have to skip an argument
		ignored = append(ignored, WithIgnoreNulls)
	}
	return e.CheckModifiers(c, nil, ignored)
}

// CheckModifiers warns of the modifiers of a call that are among ignored, and refuses others that are not implemented.
func (e *Env) CheckModifiers(c *ast.Call, implemented, ignored []Modifier) error {
	name := strings.ToUpper(c.Name.Last())
	for _, m := range []struct {
		Modifier
		written bool
	}{
		{WithOver, c.Over != nil}, {WithFilter, c.Filter != nil}, {WithDistinct, c.Distinct},
		{WithStar, c.Star}, {WithOrderBy, c.OrderBy != nil}, {WithIgnoreNulls, c.IgnoreNulls},
		{WithRespectNulls, c.RespectNulls},
	} {
		switch {
		case !m.written, slices.Contains(implemented, m.Modifier):
		case slices.Contains(ignored, m.Modifier):
			e.ignore(string(m.Modifier)+" in "+name, "the function does not use it")
		default:
			err := wrong(c, name+" does not take "+string(m.Modifier), "")
			wasIgnored := m.Modifier == WithOrderBy || m.Modifier == WithIgnoreNulls || m.Modifier == WithRespectNulls
			if !wasIgnored || e == nil || e.Refuse == nil || e.Refuse(err) != nil {
				return err
			}
		}
	}
	return nil
}

func (e *Env) ignore(clause, reason string) {
	if e != nil && e.Ignore != nil {
		e.Ignore(clause, reason)
	}
}
