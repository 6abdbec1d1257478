package physical

import (
	"slices"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file describes the times in a job's state, so that an upgrade notices another time zone or event time, but not another spelling.

// withArguments returns a copy of c for rendering, whose arguments f has replaced.
func withArguments(c *expr.Call, f func(expr.Expr) expr.Expr) *expr.Call {
	copied := *c
	copied.Args = nil
	for _, a := range c.Args {
		copied.Args = append(copied.Args, f(a))
	}
	return &copied
}

// withZone returns a copy of x for rendering, in which the calls that depend on the session's time zone name it.
func (l *lineage) withZone(x expr.Expr) expr.Expr {
	c, ok := x.(*expr.Call)
	if !ok || l.zone == "" {
		return x
	}
	named := withArguments(c, l.withZone)
	if c.ReadsZone() {
		named.Detail += l.zone
	}
	return named
}

// zoneName describes a zone by its offsets in a past year, so aliases are alike, and a later change of its rules has no effect. It is
// empty for UTC, which is also the zone of a TIMESTAMP.
func zoneName(zone *time.Location) string {
	const year = 2025
	if zone == nil {
		return ""
	}
	start := time.Date(year, time.January, 1, 0, 0, 0, 0, zone)
	name := start.Format(" in UTC-07:00")
	if _, change := start.ZoneBounds(); change.Year() == year {
		name += change.Format(", and UTC-07:00 from January 2")
	}
	if name == " in UTC+00:00" {
		return ""
	}
	return name
}

// timeOfWindows names the time in which the bounds of windows are stored. It is empty for event time in UTC.
func timeOfWindows(w *logical.Windows) string {
	if w.Proctime {
		return " of processing time" + zoneName(w.Zone)
	}
	return zoneName(w.Zone)
}

// eventTimeOf returns the expression that the watermarks of a scan follow.
func (l *lineage) eventTimeOf(n *logical.Node) string {
	at := n.Scan().Rowtime
	text := l.rendered(withoutRepairs(n.Expressions[at]), columnsRead(n))
	if n.Columns[at].Type.Kind == types.TimestampLtz {
		text += " as TIMESTAMP_LTZ"
	}
	return text
}

// withoutRepairs returns x without what changes only the values that were missing, invalid or too large. Users add that after a bad row.
func withoutRepairs(x expr.Expr) expr.Expr {
	c, ok := x.(*expr.Call)
	switch {
	case !ok:
		return x
	case slices.Contains([]string{"COALESCE", "IFNULL", "NULLIF"}, c.Name), isWidening(c):
		return withoutRepairs(c.Args[0])
	}
	plain := withArguments(c, withoutRepairs)
	if c.Name == "TRY_CAST" || c.Name == "CAST" {
		plain.Name, plain.Detail = "CAST", ""
	}
	return plain
}

// isWidening reports whether c casts an integer to an integer.
func isWidening(c *expr.Call) bool {
	return (c.Name == "CAST" || c.Name == "TRY_CAST") && c.T.IsWhole() && c.Args[0].Type().IsWhole()
}
