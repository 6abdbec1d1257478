package session

import (
	"context"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
)

// A queued table that the leader could not add to its job has only its entry. RESUME, a new query and CREATE OR ALTER therefore create it
// again in place of that entry, from the present definitions of its inputs and without the queue.

// failedInQueue returns such a table, and otherwise nil.
func (s *Session) failedInQueue(name ast.Name) *catalog.Entry {
	e := s.entryOrNil(name)
	if !e.IsQueued() || e.Materialized.Failure == "" {
		return nil
	}
	return e
}

// entryOrNil finds a table or view without an error, whose hint would read the whole schema.
func (s *Session) entryOrNil(name ast.Name) *catalog.Entry {
	path, err := s.Catalog.Path(name)
	if err != nil { // the statement then looks for it again, and reports the error
		return nil
	}
	e, _ := s.Catalog.Entry(path) // likewise
	return e
}

// findDefined is findMaterialized for a statement that needs only the definition. It also finds a queued table, and does not wait for it.
func (s *Session) findDefined(name ast.Name) (*catalog.Entry, error) {
	if e := s.entryOrNil(name); e.IsQueued() {
		return e, nil
	}
	e, _, err := s.findMaterialized(name)
	return e, err
}

// alterFailedInQueue runs RESUME or AS query.
func (s *Session) alterFailedInQueue(ctx context.Context, engine Materializer, old *catalog.Entry, query *ast.Query, script string) (
	note string, err error) {
	if query != nil {
		return s.redefineMaterialized(ctx, engine, old, query, script)
	}
	stored, err := parser.Parse(old.Text)
	if err != nil {
		return "", err
	}
	def := ast.CreateTable{Columns: old.ListedColumns(), PrimaryKey: old.Table.PrimaryKey, Comment: old.Table.Comment}
	def.As = stored[0].Statement.(*ast.CreateTable).As
	e, _, err := s.redefined(old, def, nil, old.Text)
	if err != nil {
		return "", ast.Locate(old.Text, err)
	}
	return s.startInPlaceOf(ctx, engine, old, e)
}

// startInPlaceOf starts e as a new table, which replaces the queued entry old.
func (s *Session) startInPlaceOf(ctx context.Context, engine Materializer, old, e *catalog.Entry) (note string, _ error) {
	s.replaced = old
	defer func() { s.replaced = nil }()
	id, err := s.startNew(ctx, engine, e)
	if id == "" {
		return "is resumed; it is filled when the tables that it reads are resumed", err
	}
	return "is resumed; job " + id + " refreshes it", err
}
