package adapter

import (
	"reflect"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Log returns a sink that writes each change of a row to inner. It must have one subtask.
func Log(inner connectors.Sink[target.Change], o replica.Options) connectors.Sink[replica.Batch] {
	return logSink{replica.LogSink[target.Change]{Sink: inner}, o}
}

type logSink struct {
	replica.LogSink[target.Change]
	options replica.Options
}

func (s logSink) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[replica.Batch], error) {
	log, states, err := replica.OpenLog(ctx, s.options, states)
	if err != nil {
		return nil, err
	}
	log.KeylessAdvice = "give it primary-keys"
	w := &logWriter{log: log, old: map[uint64][]types.Value{}}
	if w.Writer, err = s.Sink.Writer(s.Inner(ctx), states); err != nil {
		return nil, err
	}
	return w, nil
}

type logWriter struct {
	connectors.WrappedWriter[target.Change]
	log *replica.Log
	old map[uint64][]types.Value // by table: the old row of the update whose new row comes next, which may be in another batch

	lastTable uint64 // of the last Write
}

func (w *logWriter) Snapshot() ([][]byte, error) {
	states, err := w.Writer.Snapshot()
	return slices.Concat(states, w.log.States()), err
}

func (w *logWriter) Write(b *replica.Batch, _ flow.Time) error {
	w.lastTable = b.Table.ID
	if !w.log.Admit(b) {
		return nil
	}
	t, err := w.log.Follow(b)
	var rows column.Batch
	if err == nil && b.Kind == replica.Rows {
		rows, err = t.Arrange(&b.Rows)
	}
	if err != nil {
		delete(w.old, b.Table.ID)
		return w.log.Stop(b.Table, err)
	} else if b.Kind != replica.Rows {
		return nil
	}
	return w.writeRows(t, &rows)
}

func (w *logWriter) writeRows(t *replica.Shown, rows *column.Batch) error {
	ts, fields := t.Types(), make([]types.Field, len(t.Columns))
	for i, c := range t.Columns {
		fields[i] = c.Field
	}
	send := func(op target.Op, before, after []types.Value) error {
		for _, name := range t.Targets {
			c := target.Change{Target: name, Op: op, Columns: fields, Key: t.Key, Before: before, After: after}
			if err := w.Writer.Write(&c, flow.MinTime); err != nil {
				return err
			}
		}
		return nil
	}
	for _, at := range rows.Selected() {
		row, old := rows.Values(ts, int(at)), w.old[t.ID]
		delete(w.old, t.ID)
		var err error
		switch op := rows.Op(int(at)); {
		case op == operators.UpdateBefore:
			w.old[t.ID] = row
		case op == operators.Delete:
			err = send(target.Delete, row, nil)
		case op == operators.Insert:
			err = send(target.Insert, nil, row)
		case old != nil && slices.ContainsFunc(t.Key, func(i int) bool { return !reflect.DeepEqual(old[i], row[i]) }):
			if err = send(target.Delete, old, nil); err == nil {
				err = send(target.Insert, nil, row)
			}
		default:
			err = send(target.Update, old, row)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Unwritten implements operators.FilteringWriter.
func (w *logWriter) Unwritten() string { return w.log.TraceNote(w.lastTable) }
