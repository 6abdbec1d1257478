package session

import (
	"context"
	"errors"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// This file gives a table a new query, and keeps its state. That is a revision: only what the query makes of its groups differs.
//
// A GROUP BY that stores its table has a basis: a digest of its keys, its set of aggregates and the plan upstream. A
// new query with the same basis, FROM and WHERE keeps the table's scope. Only the last operator gets a new UID, so a
// checkpoint tells which query its rows are from. When it opens, it moves the groups from its earlier UIDs, and
// computes their rows.

// maxRevision bounds the revisions of one state. Each adds a UID to the job's checkpoints.
const maxRevision = 1000

// errOtherState says that a new query cannot use the state of the previous one.
var errOtherState = errors.New("the new query needs other state")

// withoutResults returns a query without its select list and its HAVING; nil unless it is one SELECT without subqueries in those.
func withoutResults(q *ast.Query) *ast.Query {
	body, ok := q.Body.(*ast.Select)
	if ok {
		syntax.Walk([]any{body.Items, body.Having}, func(n ast.Node) bool {
			_, isQuery := n.(*ast.Query)
			ok = ok && !isQuery
			return ok
		})
	}
	if !ok {
		return nil
	}
	rest, query := *body, *q
	rest.Items, rest.Having, query.Body = nil, nil, &rest
	return &query
}

// mayRevise reports whether e may be a revision of old. Its plan decides, by catalog.Materialized.Basis. The same query is none,
// because users repeat it to compute a table again.
func mayRevise(old, e *catalog.Entry) bool {
	before, after := withoutResults(old.Table.As), withoutResults(e.Table.As)
	return old.Materialized.Basis != "" && before != nil && after != nil && syntax.Equal(before, after) && e.SameInputs(old) &&
		!e.SameRows(old) && slices.EqualFunc(old.Materialized.Inputs, e.Materialized.Inputs, catalog.Input.Covers)
}

// reviseMember gives a member the new definition e, and keeps its state. Its readers are filled again. The error is errOtherState
// if that is not possible, and nothing has changed then.
func (s *Session) reviseMember(ctx context.Context, engine Materializer, old, e *catalog.Entry) (note string, _ error) {
	name := e.Name()
	id, err := s.changeMember(ctx, engine, name, func(d *dataflow) error {
		stored, member := d.tables[name], d.Member(name)
		if member.Detached || member.Revision == maxRevision || d.witness == nil || d.lost != nil || !stored.SameRows(old) {
			return errOtherState
		}
		readers := d.downstream(name)[1:]
		if err := d.refuseRefill(readers); err != nil {
			return err
		}
		for _, reader := range slices.DeleteFunc(readers, func(name string) bool { return d.Member(name).Detached }) {
			d.refill(reader)
		}
		next, was := *e.Materialized, stored.Materialized
		next.Jobs, next.Previous, next.Inputs, next.Stateful, next.Basis = was.Jobs, was.Previous, was.Inputs, was.Stateful, was.Basis
		next.StoredAs = was.StoredAs
		d.tables[name], d.start, d.revises = e.With(next), true, true
		member.Revision++
		return nil
	})
	return "is changed, and keeps its state; job " + id + " refreshes it", err
}
