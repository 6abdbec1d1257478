package pipeline

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/types"
)

// schemas applies schema.change.behavior for the sinks that have no tables. It keeps the columns that they show of each of the
// source's tables, and the tables that they have stopped.
type schemas struct {
	*replica.Stops
	policy  replica.Policy
	tables  map[uint64][]shownColumn
	encoded []byte // tables as a state; nil after a change
}

// shownColumn is a column as a sink shows it.
type shownColumn struct {
	ID   int
	Name string
	Type types.Type
	Gone bool // the source no longer has it, so it is NULL
}

// storedColumn is a shownColumn in the state, with its type as SQL writes it.
type storedColumn struct {
	ID         int
	Name, Type string
	Gone       bool `json:",omitempty"`
}

// columnChange is a change that was applied. before is zero for an added column, and after for a dropped one.
type columnChange struct {
	kind          replica.Change
	before, after shownColumn
}

// schemasPrefix tells the encoded columns from the other states of a writer.
const schemasPrefix = "pipeline.schemas/1\n"

// openSchemas restores from the states of a writer, and returns the other states.
func openSchemas(ctx connectors.WriterContext, o replica.Options, states [][]byte) (_ *schemas, others [][]byte, err error) {
	s := &schemas{policy: o.Policy, tables: map[uint64][]shownColumn{}}
	if s.Stops, states, err = replica.WriterStops(ctx, o, states); err != nil {
		return nil, nil, err
	}
	for _, state := range states {
		if encoded, ok := bytes.CutPrefix(state, []byte(schemasPrefix)); !ok {
			others = append(others, state)
		} else if err := s.restore(encoded); err != nil {
			return nil, nil, fmt.Errorf("the columns in the sink's state: %w", err)
		}
	}
	return s, others, nil
}

func (s *schemas) restore(encoded []byte) error {
	var stored map[uint64][]storedColumn
	if err := json.Unmarshal(encoded, &stored); err != nil {
		return err
	}
	for id, columns := range stored {
		for _, c := range columns {
			t, err := parser.Type(c.Type)
			if err != nil {
				return err
			}
			s.tables[id] = append(s.tables[id], shownColumn{c.ID, c.Name, t, c.Gone})
		}
	}
	return nil
}

func (s *schemas) states() [][]byte {
	if s.encoded == nil {
		stored := map[uint64][]storedColumn{}
		for id, columns := range s.tables {
			for _, c := range columns {
				stored[id] = append(stored[id], storedColumn{c.ID, c.Name, c.Type.Full(), c.Gone})
			}
		}
		s.encoded = append([]byte(schemasPrefix), quoted(stored)...)
	}
	return append(s.States(), s.encoded)
}

// drop forgets a table, and reports whether the change applies.
func (s *schemas) drop(t *replica.Table) (bool, error) {
	delete(s.tables, t.ID)
	s.encoded = nil
	return s.policy.Applies(replica.DropTable, t.Source+" was dropped, or is no longer selected")
}

// announce takes the present schema of a table. After an error, the earlier columns stay.
func (s *schemas) announce(t *replica.Table) (_ *shownTable, applied []columnChange, err error) {
	e := evolution{policy: s.policy, source: t.Source}
	before, known := s.tables[t.ID]
	for _, old := range before {
		e.follow(old, t)
	}
	for _, c := range t.Columns {
		next := shownColumn{ID: c.ID, Name: c.Name, Type: c.Type.Nullable()}
		if !known {
			e.columns = append(e.columns, next)
		} else if !slices.ContainsFunc(e.columns, func(shown shownColumn) bool { return shown.ID == c.ID && !shown.Gone }) {
			e.add(next)
		}
	}
	if e.err != nil {
		return nil, nil, e.err
	}
	shown, err := show(t, e.columns)
	if err == nil {
		s.tables[t.ID], s.encoded = e.columns, nil
	}
	return shown, e.applied, err
}

// evolution derives the next columns of a table.
type evolution struct {
	policy  replica.Policy
	source  string
	columns []shownColumn
	applied []columnChange
	err     error
}

// applies decides about a change, and records it.
func (e *evolution) applies(c columnChange, format string, args ...any) bool {
	applies, err := e.policy.Applies(c.kind, e.source+": "+fmt.Sprintf(format, args...))
	if err != nil {
		e.err = err
	}
	if applies {
		e.applied = append(e.applied, c)
	}
	return applies
}

// follow keeps or changes an earlier column. Lenient keeps the old name of a renamed column, whose new name is then added.
func (e *evolution) follow(old shownColumn, t *replica.Table) {
	at := slices.IndexFunc(t.Columns, func(c replica.Column) bool { return c.ID == old.ID })
	lenient := e.policy.Behavior == replica.Lenient
	switch {
	case old.Gone:
	case at < 0:
		if !lenient && e.applies(columnChange{kind: replica.DropColumn, before: old}, "the column %s was dropped", old.Name) {
			return
		}
		old.Gone = true
	case lenient && t.Columns[at].Name != old.Name && !slices.Contains(t.Key, at) && !slices.Contains(e.policy.Excluded, replica.RenameColumn):
		old.Gone = true
	default:
		next := old
		next.Name = t.Columns[at].Name
		if next.Name != old.Name && e.applies(columnChange{replica.RenameColumn, old, next}, "the column %s was renamed", old.Name) {
			old = next
		}
		old = e.alter(old, t.Columns[at].Type.Nullable())
	}
	e.columns = append(e.columns, old)
}

func (e *evolution) alter(old shownColumn, to types.Type) shownColumn {
	next := old
	next.Type = to
	if !types.Same(old.Type, to) && e.applies(columnChange{replica.AlterColumnType, old, next}, "the column %s became %s", old.Name, to) {
		return next
	}
	return old
}

// add appends a column. One that is gone is used again for a column of its name.
func (e *evolution) add(c shownColumn) {
	if at := slices.IndexFunc(e.columns, func(old shownColumn) bool { return old.Gone && old.Name == c.Name }); at >= 0 {
		e.columns[at] = e.alter(shownColumn{ID: c.ID, Name: c.Name, Type: e.columns[at].Type}, c.Type)
	} else if e.applies(columnChange{kind: replica.AddColumn, after: c}, "the column %s was added", c.Name) {
		e.columns = append(e.columns, c)
	}
}

// shownTable is a table with the columns that a sink shows.
type shownTable struct {
	replica.Table
	given *replica.Table
	from  []int // by column: its index in given, or -1
}

func show(t *replica.Table, columns []shownColumn) (*shownTable, error) {
	s := &shownTable{Table: *t, given: t}
	s.Columns, s.Key = nil, nil
	for _, c := range columns {
		at := slices.IndexFunc(t.Columns, func(given replica.Column) bool { return given.ID == c.ID && !c.Gone })
		twin := slices.IndexFunc(s.Columns, func(other replica.Column) bool { return other.Name == c.Name })
		c.Type.NotNull = at >= 0 && t.Columns[at].Type.NotNull
		shown := replica.Column{ID: c.ID, Field: types.Field{Name: c.Name, Type: c.Type}}
		switch {
		case twin < 0:
			s.Columns, s.from = append(s.Columns, shown), append(s.from, at)
		case s.from[twin] < 0:
			s.Columns[twin], s.from[twin] = shown, at
		case at >= 0:
			return nil, fmt.Errorf("%s has a new column %s, and a renamed column still has that name in the sink; let the sink apply %s",
				t.Source, c.Name, replica.RenameColumn)
		}
	}
	for _, at := range t.Key {
		if !slices.Contains(s.from, at) {
			return nil, fmt.Errorf("the key of %s has the column %s, which was not added in the sink; let the sink apply %s",
				t.Source, t.Columns[at].Name, replica.AddColumn)
		}
		s.Key = append(s.Key, slices.Index(s.from, at))
	}
	return s, nil
}

// arrange returns rows of the given table with the columns that are shown.
func (s *shownTable) arrange(rows *column.Batch) (column.Batch, error) {
	out := *rows
	out.Columns = make([]column.Column, len(s.from))
	for i, at := range s.from {
		c, to := &out.Columns[i], s.Columns[i].Type
		if at >= 0 && types.Same(s.given.Columns[at].Type, to) {
			*c = rows.Columns[at]
			continue
		}
		c.Grow(to.Physical(), rows.N)
		for _, row := range rows.Selected() {
			if at < 0 || rows.Columns[at].Null(int(row)) {
				c.SetNull(int(row))
				continue
			}
			from := s.given.Columns[at].Type
			v, exact := convertExactly(from, to, rows.Columns[at].Value(from, int(row)))
			if !exact {
				return out, fmt.Errorf("a value of column %s of %s does not fit its earlier type %s; let the sink apply %s",
					s.Columns[i].Name, s.Source, to.Nullable(), replica.AlterColumnType)
			}
			c.Set(to, int(row), v)
		}
	}
	return out, nil
}

// convertExactly reports whether the result converts back to v.
func convertExactly(from, to types.Type, v types.Value) (types.Value, bool) {
	printed := formats.TextOf(from, v)
	converted, err := formats.OfText(to, printed)
	if err != nil {
		return nil, false
	}
	back, err := formats.OfText(from, formats.TextOf(to, converted))
	return converted, err == nil && formats.TextOf(from, back) == printed
}
