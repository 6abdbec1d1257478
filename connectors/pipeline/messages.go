package pipeline

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/pipeline/internal/reconcile"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// messageWriter writes batches as Flink CDC's messages.
type messageWriter struct {
	connectors.WrappedWriter[kafka.Message]
	sink    *kafkaSink
	clock   timeservice.Clock
	schemas *replica.Log
	tables  map[uint64]*messageTable

	repairs  *reconcile.Reconciler
	nextTurn int64 // of the repairs, on the monotonic clock
	ending   bool  // the job may end with the last checkpoint
}

// messageTable encodes the rows of one table.
type messageTable struct {
	*replica.Shown
	row, key formats.Encoder
	targets  []messageTarget
	scratch  []byte // so that each text is allocated once, at its final size
	old      change // of the update whose new row comes next, which is in another batch if the old one spares a target
}

// messageTarget has what all messages for one target have in common.
type messageTarget struct {
	topic                string
	headers              []kafka.Header
	id                   column.Column // the first field of its keys
	valueStart, valueEnd string        // with an origin, the latter ends within the object source
}

// change is a message before the parts of a target are added. before and after may be nil.
type change struct {
	op            operators.Op
	keys          [][]byte // by target
	before, after []byte
	spared        []replica.Name // see replica.Batch
	read          bool           // the row is marked as that of a snapshot
}

func quoted(v any) []byte {
	text, _ := json.Marshal(v) // it gets only strings, numbers and collections of those
	return text
}

// tableIDField begins each key.
var tableIDField = types.Field{Name: "TableId", Type: text}

func (s *kafkaSink) newTable(t *replica.Shown) (_ *messageTable, err error) {
	all, key := formats.Schema{}, formats.Schema{Fields: []types.Field{tableIDField}}
	for _, c := range t.Columns {
		all.Fields = append(all.Fields, c.Field)
	}
	keyNames := []string{}
	for _, at := range t.Key {
		key.Fields, keyNames = append(key.Fields, all.Fields[at]), append(keyNames, all.Fields[at].Name)
	}
	m := &messageTable{Shown: t}
	if m.row, err = formats.JSON(s.values).Encoder(all); err != nil {
		return nil, err
	}
	for _, name := range t.Targets {
		namespace, schema := "", name.Database
		if i := strings.LastIndexByte(schema, '.'); i >= 0 {
			namespace, schema = schema[:i], schema[i+1:]
		}
		to := messageTarget{headers: s.headers, id: column.Column{Texts: []string{name.String()}}}
		if to.topic, err = s.topicOf(name); err != nil {
			return nil, err
		}
		if !topicName.MatchString(to.topic) {
			return nil, fmt.Errorf("%q is no name of a topic, which has up to 249 ASCII letters, digits, '.', '_' and '-'; add a route", to.topic)
		}
		names, end, next := fmt.Sprintf(`,"source":{"db":%s,"table":%s`, quoted(schema), quoted(name.Table)), "}}", ","
		if s.canal {
			names = fmt.Sprintf(`,"database":%s,"table":%s,"pkNames":%s`, quoted(schema), quoted(name.Table), quoted(keyNames))
			end, next = "}", `,"source":{`
		} else if s.withSchema {
			to.valueStart, end = fmt.Sprintf(`{"schema":%s,"payload":`, quoted(s.envelopeSchema(all.Fields))), "}}}"
		}
		to.valueEnd = names + end
		if s.connector != "" {
			to.valueEnd = names + next
		}
		if s.tableHeaders {
			to.headers = append([]kafka.Header{
				{Key: "namespace", Value: []byte(namespace)}, {Key: "schemaName", Value: []byte(schema)}, {Key: "tableName", Value: []byte(name.Table)},
			}, s.headers...)
		}
		to.headers = append(slices.Clip(to.headers), kafka.Header{Key: readback.SourceHeader, Value: []byte(s.source)})
		m.targets = append(m.targets, to)
	}
	m.key, err = s.keys.Encoder(key)
	return m, err
}

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

func (w *messageWriter) Snapshot() ([][]byte, error) {
	states, err := w.Writer.Snapshot()
	return slices.Concat(states, w.schemas.States(), [][]byte{w.repairs.State()}), err
}

func (w *messageWriter) Write(b *replica.Batch, _ flow.Time) error {
	switch {
	case b.Kind == replica.CaughtUp && !w.schemas.Stopped(b.Table.ID):
		w.repairs.CaughtUp(b.Table.ID)
	case b.Kind == replica.CaughtUp, b.Kind == replica.Uncopied:
		w.repairs.Uncopied(b.Table.ID)
	case w.schemas.Admit(b):
		if err := w.apply(b); err != nil {
			return err
		}
	}
	return w.repair()
}

// apply writes the messages of an admitted batch.
func (w *messageWriter) apply(b *replica.Batch) error {
	changes, err := w.changesOf(b)
	if err != nil {
		return w.schemas.Stop(b.Table, err)
	} else if b.Kind != replica.Rows {
		w.followTable(b)
		return nil
	}
	err = w.beginTopics(w.tables[b.Table.ID])
	if errors.As(err, new(replica.Refusal)) {
		return w.schemas.Stop(b.Table, err)
	} else if err != nil {
		return err
	}
	w.noteChanges(w.tables[b.Table.ID], changes, b.Copied)
	if b.Copied {
		return nil
	}
	var origin []byte
	if b.Origin != nil {
		origin = w.sink.appendOrigin(nil, b.Origin, w.clock.Now())
	}
	for _, c := range changes {
		c.read = b.Origin != nil && b.Origin.Snapshot
		if err := w.send(w.tables[b.Table.ID], c, origin); err != nil {
			return err
		}
	}
	return nil
}

// changesOf applies a batch to its table, and returns its messages. An error concerns only that table.
func (w *messageWriter) changesOf(b *replica.Batch) ([]change, error) {
	id := b.Table.ID
	shown, err := w.schemas.Follow(b)
	if shown == nil {
		delete(w.tables, id)
		return nil, err
	}
	if t := w.tables[id]; t == nil || t.Shown != shown {
		if w.tables[id], err = w.sink.newTable(shown); err != nil {
			return nil, fmt.Errorf("%s: %w", b.Table.Source, err)
		}
		w.repairs.Announce(shown)
	}
	if b.Kind != replica.Rows {
		return nil, nil
	}
	return w.tables[id].changesOf(&b.Rows, b.Spared)
}

// encode returns a row as the value after of a change.
func (t *messageTable) encode(b *column.Batch, row int32) (c change, err error) {
	c.op = b.Op(int(row))
	t.scratch, err = t.row(t.scratch[:0], b, int(row))
	if err != nil {
		return c, err
	}
	c.after = bytes.Clone(t.scratch)
	key := column.Batch{N: 1, Columns: make([]column.Column, 1+len(t.Key))}
	for i, at := range t.Key {
		key.Columns[1+i].Gather(t.Columns[at].Type.Physical(), 0, &b.Columns[at], []int32{row})
	}
	c.keys = make([][]byte, len(t.targets))
	for i := 0; i < len(t.targets) && err == nil; i++ {
		key.Columns[0] = t.targets[i].id
		t.scratch, err = t.key(t.scratch[:0], &key, 0)
		c.keys[i] = bytes.Clone(t.scratch)
	}
	return c, err
}

func (t *messageTable) changesOf(rows *column.Batch, spared []replica.Name) (all []change, err error) {
	b, err := t.Arrange(rows)
	if err != nil {
		return nil, err
	}
	all = make([]change, 0, b.RowCount())
	for _, i := range b.Selected() {
		c, err := t.encode(&b, i)
		c.spared = spared
		switch old := &t.old; {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", t.Source, err)
		case c.op == operators.UpdateBefore:
			*old = c
			continue
		case c.op == operators.Delete:
			c.before, c.after = c.after, nil
		case old.keys != nil && !bytes.Equal(old.keys[0], c.keys[0]): // each key has messages of its own
			all, c.op = append(all, change{op: operators.Delete, keys: old.keys, before: old.after, spared: old.spared}), operators.Insert
		default:
			c.before = old.after
		}
		all, t.old = append(all, c), change{}
	}
	return all, nil
}

var (
	debeziumOps = map[operators.Op]string{operators.Insert: "c", operators.UpdateAfter: "u", operators.Delete: "d"}
	canalOps    = map[operators.Op]string{operators.Insert: "INSERT", operators.UpdateAfter: "UPDATE", operators.Delete: "DELETE"}
)

// appendEnvelope appends the value of a message up to the names of its table.
func (s *kafkaSink) appendEnvelope(to []byte, c change) []byte {
	members, op := [3]string{`{"before":`, `,"after":`, `,"op":"`}, debeziumOps[c.op]
	if s.canal {
		members, op = [3]string{`{"old":`, `,"data":`, `,"type":"`}, canalOps[c.op]
	} else if c.read && c.op == operators.Insert {
		op = "r"
	}
	if s.canal && c.op == operators.Delete {
		c.before, c.after = nil, c.before
	}
	for i, row := range [2][]byte{c.before, c.after} {
		to = append(to, members[i]...)
		switch {
		case row == nil:
			to = append(to, "null"...)
		case s.canal:
			to = append(append(append(to, '['), row...), ']')
		default:
			to = append(to, row...)
		}
	}
	return append(append(append(to, members[2]...), op...), '"')
}

// send writes a change to each target. origin is the result of appendOrigin, or nil.
func (w *messageWriter) send(t *messageTable, c change, origin []byte) error {
	t.scratch = w.sink.appendEnvelope(t.scratch[:0], c)
	for i, to := range t.targets {
		if slices.Contains(c.spared, t.Targets[i]) {
			continue
		}
		m := kafka.Message{Topic: to.topic, Time: flow.MinTime, Headers: to.headers, Key: c.keys[i]}
		m.Value = slices.Concat([]byte(to.valueStart), t.scratch, []byte(to.valueEnd), origin)
		if w.sink.hashesKeys {
			m.Partition = -1
		}
		if err := w.Writer.Write(&m, flow.MinTime); err != nil {
			return err
		}
	}
	return nil
}

var connectTypes = map[types.Kind]string{
	types.Boolean: "boolean", types.TinyInt: "int16", types.SmallInt: "int16", types.Int: "int32", types.BigInt: "int64",
	types.Float: "float", types.Double: "double", types.Binary: "bytes", types.Varbinary: "bytes", types.Decimal: "bytes",
	types.Array: "array", types.Map: "map", types.Row: "struct",
}

// connectSchema describes how values of a type are written, as Kafka Connect's JSON converter does. Dates and times are strings.
func connectSchema(t types.Type) map[string]any {
	schema := map[string]any{"type": cmp.Or(connectTypes[t.Kind], "string"), "optional": !t.NotNull}
	switch t.Kind {
	case types.Decimal:
		schema["name"], schema["version"] = "org.apache.kafka.connect.data.Decimal", 1
		schema["parameters"] = map[string]string{"scale": strconv.Itoa(t.Scale), "connect.decimal.precision": strconv.Itoa(t.Precision)}
	case types.Array:
		schema["items"] = connectSchema(*t.Elem)
	case types.Map:
		schema["keys"], schema["values"] = connectSchema(text), connectSchema(*t.Elem)
	case types.Row:
		var fields []any
		for _, f := range t.Fields {
			field := connectSchema(f.Type)
			field["field"], fields = f.Name, append(fields, field)
		}
		schema["fields"] = fields
	}
	return schema
}

func (s *kafkaSink) envelopeSchema(columns []types.Field) map[string]any {
	row := types.Type{Kind: types.Row, Fields: columns}
	fields := []types.Field{{Name: "before", Type: row}, {Name: "after", Type: row}}
	if s.connector != "" {
		fields = append(fields, originSchema(s.connector)...)
	}
	return connectSchema(types.Type{Kind: types.Row, NotNull: true, Fields: fields})
}
