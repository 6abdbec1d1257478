package session

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
)

// checkMaintained refuses a new query of a materialized table that its job could not keep up to date, and warns of
// lesser differences. A table that exists is resumed without this check.
func (s *Session) checkMaintained(q *plan.Query, at ast.Node) error {
	warnings, err := q.CheckMaintained()
	if err != nil {
		return ast.Errorf(at, "%s", err)
	}
	for _, text := range warnings {
		s.warn(text)
	}
	return nil
}
