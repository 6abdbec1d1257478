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

// planFollowingClock is planNewQuery for the query of a user's statement. If that is in PostgreSQL's dialect, and its result would be
// outdated as time passes, it sets keyJoinClock in m. A table that is only planned again must not gain that join, which changes its state.
func (s *Session) planFollowingClock(m *catalog.Materialized, query *ast.Query) (*plan.Query, error) {
	q, err := s.planNewQuery(m, query)
	if err != nil || !query.Postgres || m.Settings[keyJoinClock] != "" || m.External || !q.Ages() {
		return q, err
	} else if m.Full || q.Bounded() && m.Freshness >= fullThreshold { // each refresh reads the clock
		return q, nil
	}
	joined := *m
	joined.Settings = map[string]string{keyJoinClock: "true"}
	maps.Copy(joined.Settings, m.Settings)
	// A query that cannot be joined with the clock keeps its first plan, and checkMaintained judges that.
	if following, err := s.planNewQuery(&joined, query); err == nil && following.HasClockFilter() && !following.FreezesClock() {
		*m, q = joined, following
	}
	return q, nil
}
