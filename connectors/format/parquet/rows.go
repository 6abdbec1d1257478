package parquet

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"time"
	"unsafe"

	"github.com/parquet-go/parquet-go"

	"github.com/weirstream/weir/sql/types"
)

// RowWriter writes Parquet files of SQL rows, including nested types. All columns are optional.
type RowWriter struct {
	out    output
	writer *parquet.GenericWriter[any]
	fields []*shredder
	// The library takes many values of a column at once. columns has those of the rows that it has not been given yet.
	columns  [][]parquet.Value
	complete []int // values of each column before the present row
	rows     int
	bytes    int    // of their strings
	decimals []byte // the memory of their decimals
}

// NewRowWriter makes a writer that compresses as NewWriter does.
func NewRowWriter(fields []types.Field, codec string) (*RowWriter, error) {
	options, err := writerOptions(codec)
	if err != nil {
		return nil, err
	}
	w := &RowWriter{}
	root, schema, err := w.compile(types.Type{Kind: types.Row, Fields: fields})
	if err != nil {
		return nil, err
	}
	w.fields, w.writer = root.children, parquet.NewGenericWriter[any](&w.out, append(options, parquet.NewSchema("row", schema))...)
	w.complete = make([]int, len(w.columns))
	return w, nil
}

// shredder spreads the values of one type over the columns from first to end.
type shredder struct {
	kind       types.Kind
	first, end int
	children   []*shredder
	leaf       leafEncoder // nil for a nested type
	form       types.Physical
}

// orderedGroup is a group whose fields are in the order of the table. The library sorts them by name.
type orderedGroup struct {
	parquet.Group
	fields []parquet.Field
}

func (g orderedGroup) Fields() []parquet.Field { return g.fields }

func (w *RowWriter) compile(t types.Type) (s *shredder, node parquet.Node, err error) {
	s = &shredder{kind: t.Kind, first: len(w.columns), form: t.Physical()}
	child := func(t types.Type) parquet.Node {
		c, node, failed := w.compile(t)
		s.children, err = append(s.children, c), cmp.Or(err, failed)
		return node
	}
	switch t.Kind {
	case types.Row:
		g := orderedGroup{Group: parquet.Group{}}
		for _, f := range t.Fields {
			if g.Group[f.Name] = parquet.Optional(child(f.Type)); err != nil {
				return nil, nil, fmt.Errorf("column %s: %w", f.Name, err)
			}
			g.fields = append(g.fields, parquet.Group{f.Name: g.Group[f.Name]}.Fields()...)
		}
		if node = g; len(t.Fields) == 0 {
			err = errors.New("a row of a Parquet file needs a column that is not a partition column")
		}
	case types.Array:
		node = parquet.List(parquet.Optional(child(*t.Elem)))
	case types.Map:
		node = parquet.Map(child(*t.Key), parquet.Optional(child(*t.Elem)))
	case types.Multiset:
		node = parquet.Map(child(*t.Elem), parquet.Optional(child(types.Of(types.Int))))
	default:
		if node, s.leaf = leafFor(t); node == nil {
			err = fmt.Errorf("Parquet files do not support %s; cast the column", t)
		}
		w.columns = append(w.columns, nil)
	}
	s.end = len(w.columns)
	return s, node, err
}

// scalar is a value in the physical form of its type. A float is its bits, and a DECIMAL may be in either field.
type scalar struct {
	number int64
	text   string
}

func scalarOf(v types.Value) scalar {
	switch x := v.(type) {
	case bool:
		if x {
			return scalar{number: 1}
		}
	case int64:
		return scalar{number: x}
	case float64:
		return scalar{number: int64(math.Float64bits(x))}
	case string:
		return scalar{text: x}
	case types.Int128:
		if n, small := x.Int64(); small {
			return scalar{number: n}
		}
		return scalar{text: types.PackDecimal(x)}
	}
	return scalar{}
}

// leafEncoder converts a value that is neither null nor nested.
type leafEncoder func(w *RowWriter, v scalar) parquet.Value

// leafFor is the column of a type that is not nested; nil if there is none.
func leafFor(t types.Type) (parquet.Node, leafEncoder) {
	small := func(_ *RowWriter, v scalar) parquet.Value { return parquet.Int32Value(int32(v.number)) }
	large := func(_ *RowWriter, v scalar) parquet.Value { return parquet.Int64Value(v.number) }
	float := func(v scalar) float64 { return math.Float64frombits(uint64(v.number)) }
	text := func(w *RowWriter, v scalar) parquet.Value {
		w.bytes += len(v.text)
		return parquet.ByteArrayValue(unsafe.Slice(unsafe.StringData(v.text), len(v.text))) // the library only copies it
	}
	switch t.Kind {
	case types.Boolean:
		return parquet.Leaf(parquet.BooleanType), func(_ *RowWriter, v scalar) parquet.Value {
			return parquet.BooleanValue(v.number != 0)
		}
	case types.TinyInt:
		return parquet.Int(8), small
	case types.SmallInt:
		return parquet.Int(16), small
	case types.Int:
		return parquet.Int(32), small
	case types.BigInt:
		return parquet.Int(64), large
	case types.Float:
		return parquet.Leaf(parquet.FloatType), func(_ *RowWriter, v scalar) parquet.Value {
			return parquet.FloatValue(float32(float(v)))
		}
	case types.Double:
		return parquet.Leaf(parquet.DoubleType), func(_ *RowWriter, v scalar) parquet.Value { return parquet.DoubleValue(float(v)) }
	case types.Char, types.Varchar: // plain: Flink and older Spark do not read the library's delta encoding
		return parquet.Encoded(parquet.String(), &parquet.Plain), text
	case types.Binary, types.Varbinary:
		return parquet.Encoded(parquet.Leaf(parquet.ByteArrayType), &parquet.Plain), text
	case types.Date:
		return parquet.Date(), small
	case types.Time:
		return parquet.Time(parquet.Millisecond), func(_ *RowWriter, v scalar) parquet.Value {
			return parquet.Int32Value(int32(v.number / int64(time.Millisecond)))
		}
	case types.Timestamp, types.TimestampLtz:
		if t.Nanos() {
			return parquet.TimestampAdjusted(parquet.Nanosecond, t.Kind == types.TimestampLtz), large
		}
		return parquet.TimestampAdjusted(parquet.Microsecond, t.Kind == types.TimestampLtz), large
	case types.Decimal:
		size := types.Pow10(t.Precision).Big().BitLen()/8 + 1
		return parquet.Decimal(t.Scale, t.Precision, parquet.FixedLenByteArrayType(size)), func(w *RowWriter, v scalar) parquet.Value {
			x := types.Of128(v.number)
			if v.text != "" {
				x = types.UnpackDecimal(v.text)
			}
			w.decimals = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(w.decimals, uint64(x.Hi)), x.Lo)
			return parquet.FixedLenByteArrayValue(w.decimals[len(w.decimals)-size:])
		}
	}
	return nil, nil
}

// levels is where a value stands: which list goes on with it, how much of the way to it is not null, and in how many lists it is.
type levels struct{ repetition, definition, depth int }

// optional adds a value that may be null.
func (w *RowWriter) optional(s *shredder, v types.Value, at levels) error {
	if v == nil {
		w.absent(s, at)
		return nil
	}
	at.definition++
	return w.present(s, v, at)
}

// absent adds a null or an empty list: each column below has an entry that says how far its way is defined.
func (w *RowWriter) absent(s *shredder, at levels) {
	for c := s.first; c < s.end; c++ {
		w.columns[c] = append(w.columns[c], parquet.NullValue().Level(at.repetition, at.definition, c))
	}
}

func (w *RowWriter) present(s *shredder, v types.Value, at levels) (err error) {
	if s.leaf != nil {
		w.columns[s.first] = append(w.columns[s.first], s.leaf(w, scalarOf(v)).Level(at.repetition, at.definition, s.first))
		return nil
	}
	elements, _ := v.([]types.Value)
	if s.kind == types.Row {
		for i, c := range s.children {
			err = cmp.Or(err, w.optional(c, elements[i], at))
		}
		return err
	}
	entries, _ := v.([]types.Entry)
	if len(elements)+len(entries) == 0 {
		w.absent(s, at)
	}
	at.definition++
	at.depth++
	for _, e := range elements {
		err = cmp.Or(err, w.optional(s.children[0], e, at))
		at.repetition = at.depth
	}
	for _, e := range entries {
		if e.Key == nil {
			return errors.New("a map in a Parquet file cannot have a NULL key")
		}
		err = cmp.Or(err, w.present(s.children[0], e.Key, at), w.optional(s.children[1], e.Value, at))
		at.repetition = at.depth
	}
	return err
}

// Append adds a row, which has a value for each field, and appends to buf what is ready.
func (w *RowWriter) Append(buf []byte, row []types.Value) (_ []byte, err error) {
	for i, s := range w.fields {
		err = cmp.Or(err, w.optional(s, row[i], levels{}))
	}
	return w.endRow(buf, err)
}

// AppendFrom is Append for a row of columns, which vector returns by field. Only nested values are boxed, by the function boxed.
func (w *RowWriter) AppendFrom(buf []byte, row int, vector func(field int) *Vector, boxed func(field int) types.Value) ([]byte, error) {
	var err error
	for i, s := range w.fields {
		var value scalar
		switch v := vector(i); {
		case row>>6 < len(v.Nulls) && v.Nulls[row>>6]>>(row&63)&1 != 0:
			w.absent(s, levels{})
			continue
		case s.leaf == nil:
			err = cmp.Or(err, w.optional(s, boxed(i), levels{}))
			continue
		case s.form == types.Ints:
			value.number = v.Ints[row]
		case s.form == types.Floats:
			value.number = int64(math.Float64bits(v.Floats[row]))
		default:
			value.text = v.Texts[row]
		}
		w.columns[s.first] = append(w.columns[s.first], s.leaf(w, value).Level(0, 1, s.first))
	}
	return w.endRow(buf, err)
}

// pendingBytes is how many bytes of strings may wait for the library.
const pendingBytes = 256 << 10

// endRow completes the present row, or drops it if it has failed.
func (w *RowWriter) endRow(buf []byte, failed error) ([]byte, error) {
	if failed != nil {
		for c, n := range w.complete {
			w.columns[c] = w.columns[c][:n]
		}
		return buf, failed
	}
	for c := range w.complete {
		w.complete[c] = len(w.columns[c])
	}
	if w.rows++; w.rows < batchRows && w.bytes < pendingBytes {
		return buf, nil
	}
	w.out.buf = buf
	err := w.write()
	if err == nil {
		err = w.out.flushFull(w.writer)
	}
	return w.out.buf, err
}

// write gives the pending rows to the library.
func (w *RowWriter) write() (err error) {
	for c, to := range w.writer.ColumnWriters() {
		if err == nil && w.rows > 0 {
			_, err = to.WriteRowValues(w.columns[c])
		}
		w.columns[c], w.complete[c] = w.columns[c][:0], 0
	}
	w.rows, w.bytes, w.decimals = 0, 0, w.decimals[:0]
	return err
}

// End appends the rest of the file. The next row begins another one.
func (w *RowWriter) End(buf []byte) ([]byte, error) {
	w.out.buf = buf
	if err := w.write(); err != nil {
		return buf, err
	}
	return w.out.end(w.writer)
}
