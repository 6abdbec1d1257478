package plan

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/physical"
)

// HasClockFilter reports whether the plan depends on Settings.MaintainsClock or Settings.JoinsClock.
func (q *Query) HasClockFilter() bool {
	return slices.ContainsFunc(logical.InputsFirst(q.node), func(n *logical.Node) bool {
		return n.Kind == logical.KindClockFilter || n.IsClockTable()
	})
}

// LooksUpChanges reports whether the plan depends on Settings.RememberLookups.
func (q *Query) LooksUpChanges() bool {
	return slices.ContainsFunc(logical.InputsFirst(q.node), func(n *logical.Node) bool {
		return n.Kind == logical.KindLookupJoin && n.Updating
	})
}

// MayRetractErrors reports whether the plan may depend on Settings.RetractsErrors.
func (q *Query) MayRetractErrors() bool { return !q.Bounded() && physical.MayRetractErrors(q.node) }

// MayNeedVersion4 reports whether the plan may differ between StreamingV3 and StreamingV4.
func (q *Query) MayNeedVersion4() bool {
	if q.job.binder.Planner().HasStandardClause {
		return true
	}
	joined, divided := map[*logical.Node]bool{}, map[*logical.Node]bool{}
	for _, n := range logical.InputsFirst(q.node) {
		follows := slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return joined[in] })
		if n.AggregatesWholePartitions() ||
			follows && (n.Kind == logical.KindGroupAggregate || n.Kind == logical.KindJoin && slices.Max(n.State.TTLs) > 0) {
			return true
		}
		readsQuotient := slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return divided[in] })
		if readsQuotient && (n.IsFilter() || n.Kind == logical.KindJoin) {
			return true
		}
		joined[n] = follows || n.Kind == logical.KindJoin
		divided[n] = n.IsProjection() && (readsQuotient || slices.ContainsFunc(n.Expressions, logical.MayDivideByZero))
	}
	return false
}

// CheckMaintained compares a materialized table that is kept up to date by the query with running that query again. It
// returns an error if the table would keep rows that the query no longer has, and a warning for each lesser difference.
// rerun says that the table is refreshed in full.
func (q *Query) CheckMaintained(rerun bool) (warnings []string, err error) {
	function, filters := logical.ClockUse(q.node)
	switch {
	case function == "" || q.Bounded() && (rerun || !filters):
	case q.Bounded():
		return nil, fmt.Errorf("a materialized table cannot filter or join by %s, because its job would end with its input: "+
			"write REFRESH_MODE = FULL, or put the condition into the queries that read the table", function)
	case filters:
		return nil, fmt.Errorf("a materialized table cannot filter or join by %s in this way, because rows would not enter or leave it as "+
			"time passes: compare the clock with the columns of a stream in WHERE, as in ts > NOW() - INTERVAL '1' HOUR; or put the condition "+
			"into the queries that read the table; or use PROCTIME() to test each row once, when it arrives", function)
	default:
		warnings = append(warnings, function+" is evaluated when a row changes: the table's values do not change as time passes")
	}
	order := logical.InputsFirst(q.node)
	if slices.ContainsFunc(order, (*logical.Node).IsClockTable) {
		warnings = append(warnings, "the query is joined with the clock: one subtask computes all its rows again whenever the date or the "+
			"time that it uses changes, at most once a minute, so a value that depends on the seconds may be a minute old")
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
