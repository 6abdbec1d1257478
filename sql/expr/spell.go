package expr

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// spell is describe for hints, which are copied into queries: constants have SQL's syntax, and what the planner has named is elided.
func spell(e Expr) string {
	return describe(Rewrite(e, func(e Expr) Expr {
		text := ""
		switch e := e.(type) {
		case *Literal:
			text = spellConstant(e)
		case *Column:
			if name, generated := strings.CutPrefix(e.Name, "$"); generated && aggregates[name] {
				text = name + "(…)"
			} else if generated || name == "" || strings.HasPrefix(name, "EXPR$") {
				text = "…"
			}
		case *Call:
			if slices.Contains([]string{"CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP", "LOCALTIME", "LOCALTIMESTAMP"}, e.Name) {
				text = e.Name
			}
		}
		if text == "" {
			return nil
		}
		return &Column{Name: text, T: e.Type()}
	}))
}

// spellConstant returns "" for a constant that describe writes as SQL.
func spellConstant(l *Literal) string {
	n, ok := l.Value.(int64)
	switch {
	case !ok:
	case l.T.Kind == types.TimestampLtz:
		return fmt.Sprintf("TO_TIMESTAMP_LTZ(%d, 3)", l.T.Millis(n))
	case l.T.IsTemporal():
		return l.T.Kind.String() + " '" + types.Text(l.T, n, nil) + "'"
	case l.T.Kind == types.IntervalMonths:
		return fmt.Sprintf("INTERVAL '%d' MONTH", n)
	case l.T.Kind == types.IntervalSeconds:
		for _, unit := range []string{"DAY", "HOUR", "MINUTE", "SECOND"} {
			if n%perUnit[unit] == 0 {
				return fmt.Sprintf("INTERVAL '%d' %s", n/perUnit[unit], unit)
			}
		}
		return fmt.Sprintf("INTERVAL '%.3f' SECOND", float64(n)/1000)
	}
	return ""
}
