package pipeline

import (
	"cmp"
	"encoding/json"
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
	topics  topicChecks

	buffer  changeBuffer
	message kafka.Message // the one that is being written
	chunk   []byte        // has the keys and values of messages, which the client keeps until they have arrived

	repairs  *reconcile.Reconciler
	nextTurn int64 // of the repairs, on the monotonic clock
	ending   bool  // the job may end with the last checkpoint

	lastTable uint64 // of the last Write
}

// messageTable encodes the rows of one table.
type messageTable struct {
	*replica.Shown
	row, key formats.Encoder
	targets  []messageTarget
	old      change // of the update whose new row comes next, which is in another batch if the old one spares a target
}

// messageTarget has what all messages for one target have in common.
type messageTarget struct {
	topic                      string
	headers, correctionHeaders []kafka.Header
	name                       string           // the first field of its keys
	access                     *readback.Access // nil until the topic is checked
	valueStart, valueEnd       string           // with an origin, the latter ends within the object source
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
		to := messageTarget{headers: s.headers, name: name.String()}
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
		to.correctionHeaders = append(slices.Clip(to.headers), correctionHeader)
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
	w.lastTable = b.Table.ID
	switch {
	case b.Kind == replica.CaughtUp && !w.schemas.Stopped(b.Table.ID):
		w.repairs.CaughtUp(b.Table.ID)
	case b.Kind == replica.CaughtUp, b.Kind == replica.Uncopied:
		w.repairs.Uncopied(b.Table.ID)
	case w.schemas.Admit(b):
		if err := w.apply(b); err != nil {
			return w.restartable(err)
		}
	}
	return w.restartable(w.repair())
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
	return w.stopAtRefusal(b.Table, w.writeChanges(w.tables[b.Table.ID], changes, b))
}

func (w *messageWriter) writeChanges(t *messageTable, changes []change, b *replica.Batch) error {
	if err := w.checkTopics(t); err != nil {
		return err
	}
	var origin []byte
	if b.Origin != nil {
		origin = w.sink.appendOrigin(nil, b.Origin, w.clock.Now())
	}
	for n, c := range changes {
		if c.moves && !b.Copied {
			if err := w.checkSizes(t, changes[n+1], origin); err != nil {
				return err
			}
		}
		c.read = b.Origin != nil && b.Origin.Snapshot
		for i := range t.targets {
			var err error
			written := !b.Copied && !slices.Contains(c.spared, t.Targets[i])
			if w.repairs.Repairing(t.targets[i].name) {
				err = w.noteChange(t, i, c, origin, written)
			}
			if written && err == nil {
				err = w.send(&t.targets[i], c.keys[i], c, origin)
			}
			if err != nil {
				return err
			}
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
	return w.buffer.changesOf(w.tables[id], b)
}

var (
	debeziumOps = [...]string{operators.Insert: "c", operators.UpdateAfter: "u", operators.Delete: "d"}
	canalOps    = [...]string{operators.Insert: "INSERT", operators.UpdateAfter: "UPDATE", operators.Delete: "DELETE"}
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

// chunkBytes is how many bytes are allocated at once for messages. envelopeBytes is the most that appendEnvelope adds to the rows.
const chunkBytes, envelopeBytes = 16 << 10, 48

// send writes a change to a target. origin is the result of appendOrigin, or nil.
func (w *messageWriter) send(to *messageTarget, key []byte, c change, origin []byte) error {
	m := w.compose(to, key, c, origin)
	if err := w.checkSize(to, m); err != nil {
		return err
	}
	return w.Writer.Write(m, flow.MinTime)
}

// compose returns the message of a change, which is valid until the next call.
func (w *messageWriter) compose(to *messageTarget, key []byte, c change, origin []byte) *kafka.Message {
	size := len(key) + len(to.valueStart) + envelopeBytes + len(c.before) + len(c.after) + len(to.valueEnd) + len(origin)
	if cap(w.chunk) < size {
		w.chunk = make([]byte, 0, max(size, chunkBytes))
	}
	both := w.sink.appendEnvelope(append(append(w.chunk, key...), to.valueStart...), c)
	both = append(append(both, to.valueEnd...), origin...)
	w.chunk = both[len(both):]
	m := &w.message
	*m = kafka.Message{Topic: to.topic, Time: flow.MinTime, Headers: to.headers}
	m.Key, m.Value = slices.Clip(both[:len(key)]), slices.Clip(both[len(key):])
	if c.correction {
		m.Headers = to.correctionHeaders
	}
	if w.sink.hashesKeys {
		m.Partition = -1
	}
	return m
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

// Unwritten implements operators.FilteringWriter.
func (w *messageWriter) Unwritten() string { return w.schemas.TraceNote(w.lastTable) }
