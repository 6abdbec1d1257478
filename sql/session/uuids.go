package session

import (
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// This file implements Config.MarksUUIDs. The engine carries a uuid of an attached database as a string. A mark in the type of the
// result's column lets the caller present it as a uuid again. The same goes for an inet or a cidr, whose mark is that name.

// resultType is the type of a result's column. source may be nil.
func (s *Session) resultType(t types.Type, source *plan.SourceType) types.Type {
	switch {
	case !s.config.MarksUUIDs || source == nil || source.Declared:
	case source.Class == plan.CanonicalClass && t.Kind == types.Varchar && (source.Name == "inet" || source.Name == "cidr"):
		t.Interval = source.Name
	case source.Class != plan.UUIDClass:
	case t.Kind == types.Varchar:
		t.Interval = ast.UUID
	case t.Kind == types.Array:
		t.Elem = new(s.resultType(*t.Elem, source))
	}
	return t
}

// resultFields returns the result columns of a query, with their UUIDs marked. The query must have been planned under checkingTypes.
func (s *Session) resultFields(q *plan.Query) []types.Field {
	fields := fieldsOf(q.Columns)
	for i, c := range q.Columns {
		fields[i].Type = s.resultType(c.Type, q.SourceTypeAt(i))
	}
	return fields
}
