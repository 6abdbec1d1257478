package catalog

import (
	"crypto/rand"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// This file gives a materialized table the present types of its inputs. The table keeps its query, its views and the names of its columns.
//
// Each Input keeps a definition from when the query was planned. Following and FollowingSource update that definition, PlanAgain plans the
// query with it, and Retyped writes the resulting types into the table's entry.

// Following returns in with the types and the key of member, the table of the same dataflow that it stands for. It gains no column.
// changed says that the reader may get another plan.
func (in Input) Following(member *Entry) (_ Input, changed bool, _ error) {
	kept, err := readEntry(in.Path, in.Text+"\nAS "+member.query)
	if err != nil || kept.Materialized == nil {
		return in, false, err
	}
	def, m := *member.Table, *member.Materialized
	def.Columns, m.Key = nil, nil
	for _, c := range kept.Table.Columns {
		if at := columnAt(member.Table.Columns, c.Name); at >= 0 {
			def.Columns = append(def.Columns, member.Table.Columns[at])
		}
	}
	if def.Columns == nil {
		return in, false, fmt.Errorf("%s would have none of its columns", member.Path[2])
	}
	for _, name := range columnNames(member.Table, member.Materialized.Key) {
		m.Key = append(m.Key, columnAt(def.Columns, name))
	}
	if slices.Contains(m.Key, -1) {
		m.Key, def.PrimaryKey = nil, nil
	}
	in.Text = (&Entry{Path: in.writtenPath(), Table: &def, Materialized: &m}).replayText()
	return in, !slices.EqualFunc(def.Columns, kept.Table.Columns, sameColumn) || !slices.Equal(m.Key, kept.Materialized.Key), nil
}

// FollowingSource returns a table of an attached database with the types that its columns have there now. changed says that one of
// in.Columns has another type. A column or a table that is gone stays as it was.
func (s *Session) FollowingSource(in Input) (_ Input, changed bool, _ error) {
	if !in.Attached {
		return in, false, nil
	}
	now, err := s.Entry(in.Path)
	if err != nil || now == nil || now.Table == nil {
		return in, false, err
	}
	kept, err := readEntry(in.Path, in.Text)
	if err != nil || kept.Table == nil {
		return in, false, err
	}
	def := *kept.Table
	def.Columns = slices.Clone(def.Columns)
	for i, c := range def.Columns {
		at := columnAt(now.Table.Columns, c.Name)
		if at < 0 || sameValues(c.Type, now.Table.Columns[at].Type) {
			continue
		}
		def.Columns[i].Type = now.Table.Columns[at].Type
		changed = changed || in.Columns == nil || slices.Contains(in.Columns, c.Name)
	}
	in.Text = tableText(in.Path, &def, kept.texts)
	return in, changed, nil
}

// sameValues reports whether two types are equal apart from NOT NULL.
func sameValues(a, b types.Type) bool { return a.Nullable().Full() == b.Nullable().Full() }

// PlanAgain calls plan with the query of e. During the call its inputs have the definitions that e keeps, and are read from outside the
// dataflow, as those of a new query are. members are as for UseInputs.
func (s *Session) PlanAgain(e *Entry, members map[string]*Entry, plan func(*ast.Query) error) error {
	undo, err := s.useInputs(e, func(in Input) (*Entry, error) {
		member := members[in.From]
		if member == nil {
			in.From, in.Capture = "", ""
			return s.keptInput(in, nil)
		}
		kept, err := readEntry(in.Path, in.Text+"\nAS "+member.query)
		if err != nil || kept.Materialized == nil {
			return kept, err
		}
		m := *kept.Materialized
		m.SourceTypes = member.Materialized.SourceTypes
		return readEntry(in.Path, kept.With(m).Text)
	})
	if err != nil {
		return err
	}
	defer undo()
	placed, err := parser.Parse(e.Text)
	if err != nil {
		return err
	}
	return ast.Locate(e.Text, plan(placed[0].Statement.(*ast.CreateTable).As))
}

// Retyped returns the materialized table e for a new plan of its query, which has fields and a key. Declared types and keys stay.
func (e *Entry) Retyped(fields []types.Field, key []int) (*Entry, error) {
	def, m := *e.Table, *e.Materialized
	selected, inferred := m.Selected, m.Inferred
	if selected == nil {
		selected, inferred = namesOf(def.Columns), namesOf(def.Columns)
	}
	if !slices.EqualFunc(fields, selected, func(f types.Field, name string) bool { return f.Name == name }) {
		return nil, fmt.Errorf("its query would no longer have the columns %s", strings.Join(selected, ", "))
	}
	def.Columns = slices.Clone(def.Columns)
	for _, f := range fields {
		c := &def.Columns[columnAt(def.Columns, f.Name)]
		fits := sameValues(c.Type, f.Type) && (f.Type.NotNull || !c.Type.NotNull)
		if !fits && slices.Contains(inferred, f.Name) {
			c.Type = f.Type
			c.Type.NotNull = c.Type.NotNull || def.PrimaryKey != nil && slices.Contains(def.PrimaryKey.Columns, c.Name)
		}
	}
	if def.PrimaryKey == nil {
		m.Key = storedKey(key, fields, def.Columns)
	}
	m.ID, m.Earlier = rand.Text(), nil
	next := *e
	next.Table, next.Materialized = &def, &m
	next.keepReaders(e)
	return readEntry(e.Path, next.With(m).Text)
}
