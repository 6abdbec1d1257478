package plan

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/internal/logical"
)

// HasClockFilter reports whether the plan depends on Settings.MaintainsClock or Settings.JoinsClock.
func (q *Query) HasClockFilter() bool {
	return slices.ContainsFunc(logical.InputsFirst(q.node), func(n *logical.Node) bool {
		return n.Kind == logical.KindClockFilter || n.IsClockTable()
	})
}

// CheckMaintained compares a materialized table that is kept up to date by the query with running that query again. It
// returns an error if the table would keep rows that the query no longer has, and a warning for each lesser difference.
// rerun says that the table is refreshed in full.
func (q *Query) CheckMaintained(rerun bool) (warnings []string, err error) {
	function, filters := logical.ClockUse(q.node)
	switch aggregated := logical.AggregatedClock(q.node); {
	case function == "" || q.Bounded() && (rerun || !filters):
	case q.Bounded():
		return nil, fmt.Errorf("a materialized table cannot filter or join by %s, because its job would end with its input: "+
			"write REFRESH_MODE = FULL, or put the condition into the queries that read the table", function)
	case filters:
		return nil, fmt.Errorf("a materialized table cannot filter or join by %s in this way, because rows would not enter or leave it as "+
			"time passes: compare the clock with the columns of a stream in WHERE, as in ts > NOW() - INTERVAL '1' HOUR; or put the condition "+
			"into the queries that read the table; or use PROCTIME() to test each row once, when it arrives", function)
	case aggregated != "":
		return nil, fmt.Errorf("a materialized table cannot group or aggregate changing rows by a value from %s, because a delete would get "+
			"another value than its row had: use the clock in WHERE, with UNION ALL for several cases, or in the queries that read the table",
			aggregated)
	default:
		warnings = append(warnings, function+" is evaluated when a row changes: the table's values do not change as time passes")
	}
	order := logical.InputsFirst(q.node)
	if slices.ContainsFunc(order, (*logical.Node).IsClockTable) {
		warnings = append(warnings, "the query is joined with the clock: one subtask computes all its rows again whenever the date or the "+
			"time that it uses changes, at most once a minute")
	}
	for _, n := range order {
		if !n.IsGlobalAggregate() {
			continue
		}
		if why := q.job.binder.Planner().WhyNoEmptyResult(n, order); why != "" {
			warnings = append(warnings, "an aggregation without GROUP BY has no row while its input is empty, because "+why)
		}
	}
	return warnings, nil
}
