package pipeline

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// valuesSink prints what the source emits, at least once. It is for trying a pipeline.
type valuesSink struct{ out io.Writer }

func (d *definition) readValues(k *keys) {
	sink := valuesSink{os.Stdout}
	if k.choice("print.enabled", "", "true", "false") == "false" {
		sink.out = io.Discard
	}
	d.sink = sink
	const reason = "the sink 'values' only prints, and prints every schema change"
	if b := d.options.Behavior; b == replica.Exception || b == replica.Ignore {
		k.failf("type", "schema.change.behavior cannot be '%s': %s", b, reason)
	}
	k.choice("materialized.in.memory", reason, "false")
	k.choice("error.on.schema.change", reason, "false")
	k.finish(refusal{[]string{"include.schema.changes", "exclude.schema.changes", "sink.api"}, reason})
}

func (s valuesSink) add(in stream.Stream[replica.Batch], o replica.Options) {
	in.To(s, replica.Single, stream.UID(o.UID+"values"), stream.Name(o.Name))
}

func (valuesSink) wantsOldRows() bool                                     { return true }
func (valuesSink) describe(context.Context, replica.Name) (string, error) { return "printed", nil }
func (valuesSink) Check() error                                           { return nil }

func (valuesSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }

func (s valuesSink) Writer(connectors.WriterContext, [][]byte) (connectors.Writer[replica.Batch], error) {
	return valuesWriter{bufio.NewWriter(s.out)}, nil
}

type valuesWriter struct{ *bufio.Writer }

func (w valuesWriter) Prepare(flow.CheckpointID, bool) ([][]byte, error) { return nil, w.Flush() }
func (w valuesWriter) Snapshot() ([][]byte, error)                       { return nil, nil }
func (w valuesWriter) Close() error                                      { return w.Flush() }

func (w valuesWriter) Write(b *replica.Batch, _ flow.Time) error {
	for _, target := range b.Table.Targets {
		switch b.Kind {
		case replica.Rows:
			w.rows(target, b)
		case replica.Schema:
			var columns, key []string
			for i, c := range b.Table.Columns {
				columns = append(columns, fmt.Sprintf("`%s` %s", c.Name, c.Type))
				if slices.Contains(b.Table.Key, i) {
					key = append(key, c.Name)
				}
			}
			fmt.Fprintf(w.Writer, "CreateTableEvent{tableId=%s, schema=columns={%s}, primaryKeys=%s, options=()}\n", target,
				strings.Join(columns, ","), strings.Join(key, ";"))
		case replica.Drop:
			fmt.Fprintf(w.Writer, "DropTableEvent{tableId=%s}\n", target)
		case replica.Truncate, replica.Reload:
			fmt.Fprintf(w.Writer, "TruncateTableEvent{tableId=%s}\n", target)
		}
	}
	return nil
}

func (w valuesWriter) rows(target replica.Name, b *replica.Batch) {
	ts, before := b.Table.Types(), ""
	for _, row := range b.Rows.Selected() {
		texts := make([]string, len(ts))
		for i, v := range b.Rows.Values(ts, int(row)) {
			texts[i] = "null"
			if v != nil {
				texts[i] = types.Text(ts[i], v, time.UTC)
			}
		}
		after, op := strings.Join(texts, ", "), "INSERT"
		switch b.Rows.Op(int(row)) {
		case operators.UpdateBefore:
			before = after
			continue
		case operators.UpdateAfter:
			op = "UPDATE"
		case operators.Delete:
			before, after, op = after, "", "DELETE"
		}
		fmt.Fprintf(w.Writer, "DataChangeEvent{tableId=%s, before=[%s], after=[%s], op=%s, meta=()}\n", target, before, after, op)
		before = ""
	}
}
