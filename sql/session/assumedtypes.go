package session

import (
	"context"
	"slices"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// This file renews catalog.Input.Assumed. The source of a copy fails when one of those types no longer holds.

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

// followingSource is catalog.Session.FollowingSource, which also follows collations and enums.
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
