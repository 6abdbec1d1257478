package plan

import "github.com/weirstream/weir/sql/internal/logical"

// FreezesClock reports whether the query has no end, and a condition on the clock that is not tested again as time passes.
func (q *Query) FreezesClock() bool {
	_, filters := logical.ClockUse(q.node)
	return filters && !q.Bounded()
}

// Ages reports whether the result is outdated as time passes: by a column such as current_date - born, or by a condition on the clock that
// is not tested again.
func (q *Query) Ages() bool {
	_, filters := logical.ClockUse(q.node)
	return filters || logical.Ages(q.node)
}
