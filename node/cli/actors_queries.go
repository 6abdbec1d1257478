package cli

import (
	"cmp"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/jedib0t/go-pretty/v6/text"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/web"
)

// queryTable lists the queries among some actors; "" if there are none. names are their short PIDs.
func queryTable(all []web.Actor, names map[string]string, now time.Time, width int) string {
	const textWidth = 40 // characters; actors show has the rest
	t, found := newTable("Query", "User", "State", "Time", "Memory", "Disk", "Text"), false
	for _, a := range all {
		if q := a.Query; q != nil {
			found = true
			t.AppendRow(table.Row{
				names[a.PID], q.User, a.State, queryAge(q, now), units.Size(q.Memory), units.Size(q.Disk), text.Snip(queryLine(q), textWidth, "…"),
			})
		}
	}
	if !found {
		return ""
	}
	alignRight(t, 4, 6)
	return "\n" + t.fit(width, "State", "Disk")
}

func queryAge(q *web.RunningQuery, now time.Time) string {
	return units.Span(max(0, now.Sub(q.Started.Std())))
}

// queryLine is the text of a query on one line, without characters that would control the terminal.
func queryLine(q *web.RunningQuery) string {
	words := strings.FieldsFunc(q.Text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) })
	return cmp.Or(strings.Join(words, " "), "(hidden)")
}

// queryDetails are the lines of actors show about a query, which may be nil.
func queryDetails(q *web.RunningQuery, now time.Time) string {
	if q == nil {
		return ""
	}
	return fmt.Sprintf("  user %s, started %s ago, memory %s, temporary files %s\n  %s\n",
		cmp.Or(q.User, "(none)"), queryAge(q, now), units.Size(q.Memory), units.Size(q.Disk), queryLine(q))
}
