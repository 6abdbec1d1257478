package session

import (
	"maps"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

const keyJoinClock = "table.exec.join-clock"

// planWithClock is planRefreshed for a new query. If that would be refused for its use of the clock, m gets the setting keyJoinClock. Other
// queries do without it, because such a join stores all rows under one key.
func (s *Session) planWithClock(m *catalog.Materialized, query *ast.Query) (*plan.Query, error) {
	q, err := s.planRefreshed(m, query)
	if err != nil || !query.Postgres || m.Settings[keyJoinClock] != "" || !Settings(m.Settings).isTrue(keyClockFilters) || !q.FreezesClock() {
		return q, err
	}
	m.Settings = maps.Clone(m.Settings)
	m.Settings[keyJoinClock] = "true"
	return s.planRefreshed(m, query)
}
