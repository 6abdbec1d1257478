package pipeline

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
)

// messageWriter writes batches as Flink CDC's messages.
type messageWriter struct {
	connectors.WrappedWriter[kafka.Message]
	sink   *kafkaSink
	log    *slog.Logger
	tables map[uint64]*messageTable
}

// messageTable encodes the rows of one table.
type messageTable struct {
	*replica.Table
	row, key formats.Encoder
	targets  []messageTarget
}

// messageTarget has what all messages for one target have in common.
type messageTarget struct {
	topic              string
	headers            []kafka.Header
	keyStart, valueEnd string
}

// encodedRow is a row and its key as JSON. The key lacks its opening brace.
type encodedRow struct{ key, value []byte }

func quoted(v any) []byte {
	text, _ := json.Marshal(v) // it gets only strings
	return text
}

func (s *kafkaSink) newTable(t *replica.Table) (_ *messageTable, err error) {
	var all, key formats.Schema
	for _, c := range t.Columns {
		all.Fields = append(all.Fields, c.Field)
	}
	keyNames := []string{}
	for _, at := range t.Key {
		key.Fields, keyNames = append(key.Fields, all.Fields[at]), append(keyNames, all.Fields[at].Name)
	}
	m, format := &messageTable{Table: t}, formats.JSON(formats.JSONOptions{})
	if m.row, err = format.Encoder(all); err != nil {
		return nil, err
	}
	for _, name := range t.Targets {
		namespace, schema := "", name.Database
		if i := strings.LastIndexByte(schema, '.'); i >= 0 {
			namespace, schema = schema[:i], schema[i+1:]
		}
		to := messageTarget{topic: s.topicOf(name), headers: s.headers, keyStart: fmt.Sprintf(`{"TableId":%s`, quoted(name.String()))}
		to.valueEnd = fmt.Sprintf(`,"source":{"db":%s,"table":%s}}`, quoted(schema), quoted(name.Table))
		if s.canal {
			to.valueEnd = fmt.Sprintf(`,"database":%s,"table":%s,"pkNames":%s}`, quoted(schema), quoted(name.Table), quoted(keyNames))
		}
		if t.Key != nil {
			to.keyStart += ","
		}
		if s.tableHeaders {
			to.headers = append([]kafka.Header{
				{Key: "namespace", Value: []byte(namespace)}, {Key: "schemaName", Value: []byte(schema)}, {Key: "tableName", Value: []byte(name.Table)},
			}, s.headers...)
		}
		m.targets = append(m.targets, to)
	}
	m.key, err = format.Encoder(key)
	return m, err
}

func (w *messageWriter) Write(b *replica.Batch, _ flow.Time) (err error) {
	if b.Kind == replica.Schema || w.tables[b.Table.ID] == nil {
		if w.tables[b.Table.ID], err = w.sink.newTable(b.Table); err != nil {
			return connectors.Permanent(fmt.Errorf("%s: %w", b.Table.Source, err))
		}
	}
	switch source := b.Table.Source; b.Kind {
	case replica.Rows:
		return w.writeRows(w.tables[b.Table.ID], &b.Rows)
	case replica.Truncate:
		return w.skip(replica.TruncateTable, source+" was truncated")
	case replica.Drop:
		delete(w.tables, b.Table.ID)
		return w.skip(replica.DropTable, source+" was dropped, or is no longer selected")
	case replica.Reload:
		if w.sink.exactlyOnce && len(b.Table.Key) == 0 {
			return connectors.Permanent(fmt.Errorf("%s must be copied again, and has no key by which its messages would replace the "+
				"earlier ones; exclude it, or set sink.delivery-guarantee to at-least-once", source))
		}
		w.log.Warn(source + " is copied again; its rows are written again, and no message deletes those that it no longer has")
	}
	return nil
}

// skip deals with a change that no message can express.
func (w *messageWriter) skip(c replica.Change, what string) error {
	applies, err := w.sink.policy.Applies(c, what)
	if applies && w.sink.policy.Behavior != replica.TryEvolve {
		err = connectors.Permanent(fmt.Errorf("%s, which no message can express; list %s in exclude.schema.changes, and resume from the last "+
			"checkpoint", what, c))
	}
	if err == nil {
		w.log.Warn(what + "; no message reports that")
	}
	return err
}

func (t *messageTable) encode(b *column.Batch, row int) (r encodedRow, err error) {
	if r.value, err = t.row(nil, b, row); err != nil {
		return r, err
	}
	keys := *b
	connector.Narrow(&keys, t.Key, make([]column.Column, len(t.Key)))
	r.key, err = t.key(nil, &keys, row)
	r.key = bytes.TrimPrefix(r.key, []byte("{"))
	return r, err
}

func (w *messageWriter) writeRows(t *messageTable, b *column.Batch) error {
	var before encodedRow
	for _, i := range b.Selected() {
		row, err := t.encode(b, int(i))
		switch op := b.Op(int(i)); {
		case err != nil:
			return connectors.Permanent(fmt.Errorf("%s: %w", t.Source, err))
		case op == operators.UpdateBefore:
			before = row
			continue
		case op == operators.Delete:
			err = w.send(t, op, row.key, row.value, nil)
		case before.key != nil && !bytes.Equal(before.key, row.key): // each key has messages of its own
			err = cmp.Or(w.send(t, operators.Delete, before.key, before.value, nil), w.send(t, operators.Insert, row.key, nil, row.value))
		default:
			err = w.send(t, op, row.key, before.value, row.value)
		}
		if err != nil {
			return err
		}
		before = encodedRow{}
	}
	return nil
}

var (
	debeziumOps = map[operators.Op]string{operators.Insert: "c", operators.UpdateAfter: "u", operators.Delete: "d"}
	canalOps    = map[operators.Op]string{operators.Insert: "INSERT", operators.UpdateAfter: "UPDATE", operators.Delete: "DELETE"}
)

// envelope returns the value of a message up to the names of its table. A row may be nil.
func (s *kafkaSink) envelope(op operators.Op, before, after []byte) []byte {
	if s.canal && op == operators.Delete {
		before, after = nil, before
	}
	rows := [2]string{"null", "null"}
	for i, row := range [][]byte{before, after} {
		if row != nil && s.canal {
			rows[i] = "[" + string(row) + "]"
		} else if row != nil {
			rows[i] = string(row)
		}
	}
	if s.canal {
		return fmt.Appendf(nil, `{"old":%s,"data":%s,"type":"%s"`, rows[0], rows[1], canalOps[op])
	}
	return fmt.Appendf(nil, `{"before":%s,"after":%s,"op":"%s"`, rows[0], rows[1], debeziumOps[op])
}

func (w *messageWriter) send(t *messageTable, op operators.Op, key, before, after []byte) error {
	value := slices.Clip(w.sink.envelope(op, before, after))
	for _, to := range t.targets {
		m := kafka.Message{Topic: to.topic, Time: flow.MinTime, Headers: to.headers}
		m.Key, m.Value = append([]byte(to.keyStart), key...), append(value, to.valueEnd...)
		if w.sink.hashesKeys {
			m.Partition = -1
		}
		if err := w.Writer.Write(&m, flow.MinTime); err != nil {
			return err
		}
	}
	return nil
}
