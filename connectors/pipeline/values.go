package pipeline

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/internal/dialect"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// valuesSink prints Flink CDC's events, at least once. It is for trying a pipeline.
type valuesSink struct {
	out     io.Writer
	options replica.Options
}

var valuesSpec = connectorSpec{
	name: "values", title: "Values", kind: target.Log, read: (*definition).readValues,
	description: "[Prints the events](../connectors/pipeline-kafka.md#the-sink-values), for trying a pipeline.",
	options: slices.Concat([]connector.Option{
		flagOption("print.enabled", true, "With `false`, nothing is printed."),
		advised(choice("error.on.schema.change", "To fail at a schema change, set `schema.change.behavior` to `exception`.", "false"),
			"to fail at a schema change, set schema.change.behavior to exception"),
	}, connector.IgnoredBecause("it is for the tests of Flink CDC", "materialized.in.memory", "sink.api")),
}

func (d *definition) readValues(k *keys) {
	sink := valuesSink{os.Stdout, d.options}
	if !k.Bool("print.enabled") {
		sink.out = io.Discard
	}
	d.sink = sink
}

func (s valuesSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	in.To(s, replica.Single, stream.UID(o.UID+"values"), stream.Name(o.Name))
}

func (valuesSink) usesTableOptions()                                      {}
func (valuesSink) describe(context.Context, replica.Name) (string, error) { return "printed", nil }
func (valuesSink) Check() error                                           { return nil }

func (valuesSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

func (s valuesSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[replica.Batch], error) {
	schemas, _, err := replica.OpenLog(ctx, s.options, states)
	return &valuesWriter{bufio.NewWriter(s.out), s.out == io.Discard, s.options.Policy, schemas, map[uint64]*replica.Shown{}, 0}, err
}

type valuesWriter struct {
	*bufio.Writer
	silent  bool
	policy  replica.Policy
	schemas *replica.Log
	tables  map[uint64]*replica.Shown

	lastTable uint64 // of the last Write
}

func (w *valuesWriter) Prepare(flow.CheckpointID, bool) ([][]byte, error) { return nil, w.Flush() }
func (w *valuesWriter) Snapshot() ([][]byte, error)                       { return w.schemas.States(), nil }
func (w *valuesWriter) Close() error                                      { return w.Flush() }

func (w *valuesWriter) Write(b *replica.Batch, _ flow.Time) error {
	w.lastTable = b.Table.ID
	if !w.schemas.Admit(b) {
		return nil
	}
	if err := w.write(b); err != nil {
		return w.schemas.Stop(b.Table, err)
	}
	return nil
}

func (w *valuesWriter) write(b *replica.Batch) error {
	if b.Kind == replica.Drop {
		delete(w.tables, b.Table.ID)
		applies, err := w.schemas.Drop(b.Table)
		if applies && b.Gone {
			w.print(b.Table, "DropTable", "")
		}
		return err
	}
	if b.Kind == replica.Schema || b.Kind == replica.Reload || w.tables[b.Table.ID] == nil {
		if err := w.announce(b.Table); err != nil {
			return err
		}
	}
	switch t := w.tables[b.Table.ID]; b.Kind {
	case replica.Rows:
		rows, err := t.Arrange(&b.Rows)
		if err == nil && !w.silent {
			w.printRows(&t.Table, &rows)
		}
		return err
	case replica.Truncate:
		applies, err := w.policy.Applies(replica.TruncateTable, t.Source+" was truncated")
		if applies {
			w.print(b.Table, "TruncateTable", "")
		}
		return err
	case replica.Reload:
		w.print(b.Table, "TruncateTable", "")
	}
	return nil
}

// print prints an event for each target. Flush returns the error.
func (w *valuesWriter) print(t *replica.Table, event, format string, args ...any) {
	for _, target := range t.Targets {
		fmt.Fprintf(w.Writer, "%sEvent{tableId=%s%s}\n", event, target, fmt.Sprintf(format, args...))
	}
}

// announce prints the changes of the columns, or the whole table if it is new in this attempt or has another key or name.
func (w *valuesWriter) announce(given *replica.Table) error {
	t, edits, err := w.schemas.Announce(given)
	if err != nil {
		return err
	}
	before := w.tables[t.ID]
	w.tables[t.ID] = t
	sameColumn := func(a, b int) bool { return before.Columns[a].ID == t.Columns[b].ID }
	if before == nil || !slices.Equal(before.Targets, t.Targets) || !slices.EqualFunc(before.Key, t.Key, sameColumn) {
		w.printTable(&t.Table)
		return nil
	}
	for _, e := range edits {
		switch f := e.Field; e.Change {
		case replica.AddColumn:
			w.print(given, "AddColumn", ", addedColumns=[ColumnWithPosition{column=`%s` %s, position=LAST, existedColumnName=null}]", f.Name, f.Type)
		case replica.DropColumn:
			w.print(given, "DropColumn", ", droppedColumnNames=[%s]", f.Name)
		case replica.RenameColumn:
			w.print(given, "RenameColumn", ", nameMapping={%s=%s}", e.OldName, f.Name)
		case replica.AlterColumnType:
			old := before.Columns[slices.IndexFunc(before.Columns, func(c replica.Column) bool { return c.ID == f.ID })]
			w.print(given, "AlterColumnType", ", typeMapping={%s=%s}, oldTypeMapping={%[1]s=%[3]s}", f.Name, f.Type.Nullable(), old.Type.Nullable())
		}
	}
	return nil
}

func (w *valuesWriter) printTable(t *replica.Table) {
	var columns, key, properties []string
	for _, c := range t.Columns {
		columns = append(columns, fmt.Sprintf("`%s` %s", c.Name, c.Type))
	}
	for _, at := range t.Key {
		key = append(key, t.Columns[at].Name)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Properties)) {
		properties = append(properties, name+"="+t.Properties[name])
	}
	partitioning, options := "", ""
	if len(t.Partitioning) > 0 {
		partitioning = ", partitionKeys=" + strings.Join(t.Partitioning, ";")
	}
	if properties != nil {
		options = "{" + strings.Join(properties, ", ") + "}"
	}
	w.print(t, "CreateTable", ", schema=columns={%s}, primaryKeys=%s%s, options=(%s)", strings.Join(columns, ","), strings.Join(key, ";"),
		partitioning, options)
}

func (w *valuesWriter) printRows(t *replica.Table, b *column.Batch) {
	ts, before := t.Types(), ""
	for _, row := range b.Selected() {
		texts := make([]string, len(ts))
		for i, v := range b.Values(ts, int(row)) {
			texts[i] = valueText(ts[i], v)
		}
		after, op := strings.Join(texts, ", "), "INSERT"
		switch b.Op(int(row)) {
		case operators.UpdateBefore:
			before = after
			continue
		case operators.UpdateAfter:
			op = "UPDATE"
		case operators.Delete:
			before, after, op = after, "", "DELETE"
		}
		w.print(t, "DataChange", ", before=[%s], after=[%s], op=%s, meta=()", before, after, op)
		before = ""
	}
}

func valueText(t types.Type, v types.Value) string {
	var parts []string
	switch v := v.(type) {
	case string:
		if t.IsBytes() {
			return base64.StdEncoding.EncodeToString([]byte(v))
		}
	case []types.Entry:
		if t.Kind == types.Map {
			for _, e := range v {
				parts = append(parts, valueText(*t.Key, e.Key)+" -> "+valueText(*t.Elem, e.Value))
			}
			return "{" + strings.Join(parts, ", ") + "}"
		}
	case []types.Value:
		if t.Kind == types.Row {
			for i, f := range t.Fields {
				parts = append(parts, fmt.Sprintf("%s: %s -> %s", f.Name, f.Type, valueText(f.Type, v[i])))
			}
			return "{" + strings.Join(parts, ", ") + "}"
		}
		for _, element := range v {
			parts = append(parts, valueText(*t.Elem, element))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return dialect.Text(t, v)
}

// Unwritten implements operators.FilteringWriter.
func (w *valuesWriter) Unwritten() string { return w.schemas.TraceNote(w.lastTable) }
