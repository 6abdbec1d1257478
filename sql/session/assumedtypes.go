package session

import (
	"context"
	"slices"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// This file renews catalog.Input.Assumed, which records how the source database compared each text column when a query was planned. The
// source of a copy fails when one of those assumptions no longer holds, as after a change of collation.

// presentTypes asks the database of an attached table how it compares the table's text columns.
func (s *Session) presentTypes(in catalog.Input) (map[string]*plan.SourceType, error) {
	c, err := s.Catalog.ConnectInput(in)
	source, ok := c.(plan.Inspector)
	if !ok {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), inspectPatience)
	defer cancel()
	return source.SourceTypes(ctx)
}

// followingSource returns an input from an attached database with the column types, collations and enums that it has there now. changed
// says that a column which the query reads has another type, or is compared differently.
func (s *Session) followingSource(old catalog.Input) (in catalog.Input, changed bool, err error) {
	in, changed, err = s.Catalog.FollowingSource(old)
	if err != nil || !in.Attached {
		return in, changed, err
	}
	now, err := s.presentTypes(in)
	if err != nil {
		return in, false, err
	}
	in, err = in.Assuming(now)
	return in, changed || slices.ContainsFunc(old.Assumed, func(a plan.AssumedType) bool { return !a.Holds(now[a.Column]) }), err
}
