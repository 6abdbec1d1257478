package session

import (
	"context"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
)

// This file decides what a materialized table keeps of its definition when it gets a new query, and warns of what the user may not expect.

// redefineMaterialized is ALTER MATERIALIZED TABLE … AS. The table keeps its declared key. It keeps its list of columns only if the query
// stays the same, because the statement has no other way to change a type.
func (s *Session) redefineMaterialized(ctx context.Context, engine Materializer, old *catalog.Entry, query *ast.Query, script string) (
	note string, err error) {
	def := ast.CreateTable{PrimaryKey: old.Table.PrimaryKey, Comment: old.Table.Comment, As: query}
	e, shares, err := s.redefined(old, def, old.Materialized.Start, script)
	def.Columns = old.ListedColumns()
	switch {
	case err != nil || def.Columns == nil:
	case e.SameQuery(old):
		e, shares, err = s.redefined(old, def, old.Materialized.Start, script)
	default:
		s.warn("the column list of " + old.Path[2] + " no longer applies, and the new query determines the names, the types and the " +
			"order: to keep the list, repeat it in CREATE OR ALTER")
	}
	if err != nil {
		return "", err
	}
	return s.replaceQuery(ctx, engine, old, e, e, shares)
}

// redefined returns old with the query, columns, key and comment of def, and with start, as analyzed does.
func (s *Session) redefined(old *catalog.Entry, def ast.CreateTable, start *catalog.Start, script string) (
	_ *catalog.Entry, shares bool, _ error) {
	m := *old.Materialized
	q, err := s.planFollowingClock(&m, def.As)
	if err == nil {
		err = s.checkMaintained(q, m.Full, def.As)
	}
	if err != nil {
		return nil, false, err
	}
	if own := Settings(m.Settings).Zone().String(); s.Settings[keyZone] != "" && s.Settings.Zone().String() != own {
		s.warn("materialized table " + old.Path[2] + " keeps the time zone " + own + " that it was created with: for that of the session, " +
			"drop it and create it again")
	}
	isUndeclared := func(column int) bool { return !slices.Contains(def.PrimaryKey.Columns, q.Columns[column].Name) }
	if def.PrimaryKey != nil && slices.ContainsFunc(q.Key(), isUndeclared) {
		s.warn("materialized table " + old.Path[2] + " keeps only one row for each value of its declared PRIMARY KEY, and its query may " +
			"have several: CREATE OR ALTER can change or remove the key")
	}
	e, err := s.Catalog.RedefineMaterialized(old, def, script, storedFields(q.Columns), q.Key(), m.Settings)
	if err != nil {
		return nil, false, err
	}
	e.Materialized.Failure, e.Materialized.Start, e.Materialized.SourceTypes = "", start, m.SourceTypes
	return s.analyzed(e)
}
