package pipeline

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// schemas applies schema.change.behavior for the sinks that have no tables. It keeps the columns that they show of each of the
// source's tables, and the tables that they have stopped.
type schemas struct {
	*replica.Stops
	policy  replica.Policy
	log     *slog.Logger
	tables  map[uint64]*replica.Layout
	encoded []byte // tables as a state; nil after a change
}

// anyType has the rules of messages, whose fields can change to any type.
type anyType struct{}

func (anyType) Holds(f replica.Field, t types.Type) bool { return types.Same(f.Type, t) }
func (anyType) Widens(replica.Field, types.Type) bool    { return true }

func (anyType) NewField(c types.Field, lastID *int) (replica.Field, error) {
	*lastID++
	return replica.Field{ID: *lastID, Field: c}, nil
}

// schemasPrefix tells the encoded columns from the other states of a writer.
const schemasPrefix = "pipeline.schemas/1\n"

// openSchemas restores from the states of a writer, and returns the other states.
func openSchemas(ctx connectors.WriterContext, o replica.Options, states [][]byte) (_ *schemas, others [][]byte, err error) {
	s := &schemas{policy: o.Policy, log: cmp.Or(ctx.Log, slog.Default()), tables: map[uint64]*replica.Layout{}}
	if s.Stops, states, err = replica.WriterStops(ctx, o, states); err != nil {
		return nil, nil, err
	}
	for _, state := range states {
		if encoded, ok := bytes.CutPrefix(state, []byte(schemasPrefix)); !ok {
			others = append(others, state)
		} else if err := json.Unmarshal(encoded, &s.tables); err != nil {
			return nil, nil, fmt.Errorf("the columns in the sink's state: %w", err)
		}
	}
	return s, others, nil
}

// withoutSchemas returns the states that openSchemas leaves to another writer.
func withoutSchemas(states [][]byte) [][]byte {
	return slices.DeleteFunc(slices.Clone(states), func(state []byte) bool {
		return bytes.HasPrefix(state, []byte(schemasPrefix)) || bytes.HasPrefix(state, []byte(replica.StopsFormat))
	})
}

func (s *schemas) states() [][]byte {
	if s.encoded == nil {
		s.encoded = append([]byte(schemasPrefix), quoted(s.tables)...)
	}
	return append(s.States(), s.encoded)
}

// drop forgets a table, and reports whether the change applies.
func (s *schemas) drop(t *replica.Table) (bool, error) {
	delete(s.tables, t.ID)
	s.encoded = nil
	return s.policy.Applies(replica.DropTable, t.Source+" was dropped, or is no longer selected")
}

// announce takes the present schema of a table, and returns the changes that were applied.
func (s *schemas) announce(t *replica.Table) (_ *shownTable, edits []replica.Edit, err error) {
	layout := s.tables[t.ID]
	if layout == nil {
		layout = &replica.Layout{LastID: len(t.Columns)}
		for i, c := range t.Columns {
			layout.Fields = append(layout.Fields, replica.Field{ID: i + 1, Field: c.Field})
		}
	}
	if m := layout.Sources[t.ID]; !m.Matches(t) || m.Behind(s.policy) {
		layout.Emptied, layout.Retired = true, nil // there are no older rows to keep apart
		if edits, err = layout.Follow(t, anyType{}, s.policy, func(text string) { s.log.Warn(text) }); err != nil {
			return nil, nil, err
		}
		s.tables[t.ID], s.encoded = layout, nil
	}
	shown := &shownTable{Table: *t, given: t}
	shown.Columns, shown.Key = nil, nil
	for _, f := range layout.Fields {
		shown.Columns = append(shown.Columns, replica.Column{ID: f.ID, Field: f.Field})
		shown.from = append(shown.from, layout.Sources[t.ID].ColumnOf(f.ID))
	}
	for _, id := range layout.Key {
		shown.Key = append(shown.Key, layout.IndexOf(id))
	}
	return shown, edits, nil
}

// shownTable is a table with the columns that a sink shows.
type shownTable struct {
	replica.Table
	given *replica.Table
	from  []int // by column: its index in given, or -1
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
