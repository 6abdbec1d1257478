package replica

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// This file serves sinks that append messages, as to a Kafka topic. They have no table to alter, but the policy for schema changes still
// decides which columns the messages have. These are the shown columns. For example, if the policy ignores a new column, Log.Announce
// leaves it out of the Shown table, and Shown.Arrange removes it from the rows.

// Log is the life cycle of the targets that are logs. It applies schema.change.behavior to the columns that their messages show of each
// source table, and keeps the stopped tables.
type Log struct {
	*Stops
	// Noun names a target in messages, such as "topic".
	Noun string
	// KeylessAdvice, unless it is empty, makes a new copy stop a table without a key, and says how to avoid that.
	KeylessAdvice string
	// Corrects says that the sink writes only the difference between a new copy and its earlier messages.
	Corrects bool

	tables  map[uint64]*Layout
	encoded []byte            // tables as a state; nil after a change
	shown   map[uint64]*Shown // the tables that Follow has announced in this attempt
}

// anyType has the rules of messages, whose fields can change to any type.
type anyType struct{}

func (anyType) Holds(f Field, t types.Type) bool { return types.Same(f.Type, t) }
func (anyType) Widens(Field, types.Type) bool    { return true }

func (anyType) NewField(c types.Field, lastID *int) (Field, error) {
	*lastID++
	return Field{ID: *lastID, Field: c}, nil
}

// schemasPrefix tells the encoded columns from the other states of a writer.
const schemasPrefix = "pipeline.schemas/1\n"

// RepairsPrefix begins the state in which a sink that Corrects keeps its progress.
const RepairsPrefix = "pipeline.repairs/1\n"

// OpenLog restores from the states of a writer, and returns the other states.
func OpenLog(ctx connectors.WriterContext, o Options, states [][]byte) (_ *Log, others [][]byte, err error) {
	ctx.Log = cmp.Or(ctx.Log, slog.Default())
	s := &Log{Noun: "log", tables: map[uint64]*Layout{}, shown: map[uint64]*Shown{}}
	if s.Stops, states, err = WriterStops(ctx, o, states); err != nil {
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

// withoutLog returns the states that OpenLog leaves to another writer.
func withoutLog(states [][]byte) [][]byte {
	return slices.DeleteFunc(slices.Clone(states), func(state []byte) bool {
		return bytes.HasPrefix(state, []byte(schemasPrefix)) || bytes.HasPrefix(state, []byte(StopsFormat)) ||
			bytes.HasPrefix(state, []byte(RepairsPrefix))
	})
}

// LogSink embeds the sink to which a writer with a Log passes its messages. It hides the states of the Log from that sink.
type LogSink[T any] struct{ connectors.Sink[T] }

// CleanUp implements connectors.Cleaner.
func (s LogSink[T]) CleanUp() connectors.CleanUp {
	inner := connectors.CleanUpOf(s.Sink)
	if inner == nil {
		return nil
	}
	return func(ctx context.Context, w connectors.WriterContext, r connectors.Remains) error {
		r.Checkpoint.States = withoutLog(r.Checkpoint.States)
		return inner(ctx, w, r)
	}
}

// Inner returns the context for the embedded sink.
func (LogSink[T]) Inner(ctx connectors.WriterContext) connectors.WriterContext {
	if r := ctx.Restored; r != nil {
		ctx.Restored = &connectors.Recovery{States: withoutLog(r.States), Committables: r.Committables}
	}
	return ctx
}

// Committer implements connectors.Sink.
func (s LogSink[T]) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	inner, err := s.Sink.Committer(s.Inner(ctx))
	if recoverer, ok := inner.(connectors.Recoverer); ok && err == nil {
		return logCommitter{inner, recoverer}, nil
	}
	return inner, err
}

type logCommitter struct {
	connectors.Committer
	recoverer connectors.Recoverer
}

// Recover implements connectors.Recoverer.
func (c logCommitter) Recover(ctx context.Context, r connectors.Recovery) error {
	r.States = withoutLog(r.States)
	return c.recoverer.Recover(ctx, r)
}

// States returns the columns and the stopped tables, as states of a writer.
func (s *Log) States() [][]byte {
	if s.encoded == nil {
		tables, _ := json.Marshal(s.tables) // they have only strings, numbers and collections of those
		s.encoded = append([]byte(schemasPrefix), tables...)
	}
	return append(s.Stops.States(), s.encoded)
}

// Follow applies an admitted batch for a sink whose messages report only rows. It returns the table of the batch, which is another
// pointer after each announcement, and nil after a Drop. An error concerns only that table.
func (s *Log) Follow(b *Batch) (*Shown, error) {
	id, source := b.Table.ID, b.Table.Source
	if b.Kind == Drop {
		applies, err := s.Drop(b.Table)
		if applies {
			s.log.Warn(source + " was dropped, or is no longer selected; no message reports that")
		}
		return nil, err
	}
	if before := s.shown[id]; b.Kind == Schema || b.Kind == Reload || before == nil {
		if before != nil && !slices.Equal(before.Targets, b.Table.Targets) {
			if s.options.Behavior == Exception {
				return nil, fmt.Errorf("%s was renamed to %s, and schema.change.behavior is 'exception'; route it to its earlier target",
					before.Source, source)
			}
			s.log.Warn(before.Source + " was renamed to " + source + "; its later messages have the new name, and may go to another " + s.Noun)
		}
		shown, _, err := s.Announce(b.Table)
		if err != nil {
			return nil, err
		}
		s.shown[id] = shown
	}
	switch b.Kind {
	case Truncate:
		applies, err := s.options.Applies(TruncateTable, source+" was truncated")
		if err != nil {
			return nil, err
		} else if applies && s.options.Behavior != TryEvolve {
			return nil, fmt.Errorf("%s was truncated, which no message can express; delete its rows where the %s is read, or list %s in "+
				"exclude.schema.changes", source, s.Noun, TruncateTable)
		}
		s.log.Warn(source + " was truncated; no message reports that")
	case Reload:
		if s.Corrects {
			break
		}
		if s.KeylessAdvice != "" && len(b.Table.Key) == 0 {
			return nil, fmt.Errorf("%s must be copied again, and has no key by which its messages would replace the earlier ones; %s", source,
				s.KeylessAdvice)
		}
		s.log.Warn(source + " is copied again; its rows are written again, and no message deletes those that it no longer has")
	}
	return s.shown[id], nil
}

// Drop forgets a table, and reports whether the change applies.
func (s *Log) Drop(t *Table) (bool, error) {
	delete(s.tables, t.ID)
	delete(s.shown, t.ID)
	s.encoded = nil
	return s.options.Applies(DropTable, t.Source+" was dropped, or is no longer selected")
}

// Announce takes the present schema of a table, and returns the changes that were applied.
func (s *Log) Announce(t *Table) (_ *Shown, edits []Edit, err error) {
	layout := s.tables[t.ID]
	if layout == nil {
		layout = &Layout{LastID: len(t.Columns)}
		for i, c := range t.Columns {
			layout.Fields = append(layout.Fields, Field{ID: i + 1, Field: c.Field})
		}
	}
	if m := layout.Sources[t.ID]; !m.Matches(t) || m.Behind(s.options.Policy) {
		layout.Emptied, layout.Retired = true, nil // there are no older rows to keep apart
		if edits, err = layout.Follow(t, anyType{}, s.options.Policy, func(text string) { s.log.Warn(text) }); err != nil {
			return nil, nil, err
		}
		s.tables[t.ID], s.encoded = layout, nil
	}
	shown := &Shown{Table: *t, given: t}
	shown.Columns, shown.Key = nil, nil
	for _, f := range layout.Fields {
		shown.Columns = append(shown.Columns, Column{ID: f.ID, Field: f.Field})
		shown.from = append(shown.from, layout.Sources[t.ID].ColumnOf(f.ID))
	}
	for _, id := range layout.Key {
		shown.Key = append(shown.Key, layout.IndexOf(id))
	}
	return shown, edits, nil
}

// Shown is a table with the columns that a sink shows.
type Shown struct {
	Table
	given *Table
	from  []int // by column: its index in given, or -1
}

// Computed returns the names of the columns that a transform has named.
func (s *Shown) Computed() (names []string) {
	for i, at := range s.from {
		if at >= 0 && s.given.Columns[at].ID < 0 {
			names = append(names, s.Columns[i].Name)
		}
	}
	return names
}

// Arrange returns rows of the given table with the columns that are shown.
func (s *Shown) Arrange(rows *column.Batch) (column.Batch, error) {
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
					s.Columns[i].Name, s.Source, to.Nullable(), AlterColumnType)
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
