package session

import (
	"maps"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

const keyJoinClock = "table.exec.join-clock"

// planWithClock plans the new query of a materialized table. If a condition on the clock would not be tested again as time passes, it sets
// keyJoinClock in m and plans once more. The rows are then joined with a table that has the current time. Other queries do without that
// join, because it stores all rows under one key.
func (s *Session) planWithClock(m *catalog.Materialized, query *ast.Query) (*plan.Query, error) {
	q, err := s.planRefreshed(m, query)
	if err != nil || !query.Postgres || m.Settings[keyJoinClock] != "" || !Settings(m.Settings).isTrue(keyClockFilters) || !q.FreezesClock() {
		return q, err
	}
	m.Settings = maps.Clone(m.Settings)
	m.Settings[keyJoinClock] = "true"
	return s.planRefreshed(m, query)
}
