package parquet

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/weirstream/weir/sql/types"
)

// This file serves table formats such as Iceberg, which identify columns by field id and not by name.

// Node is a field of a file's schema.
type Node struct {
	Name string
	// ID is the field id, or 0 if the file has none.
	ID int
	// Children are the fields of a struct, the element of a list, or the key and the value of a map.
	Children []Node
}

// Layout returns the top-level fields of a file.
func Layout(at io.ReaderAt, size int64) (_ []Node, err error) {
	defer survive(&err)
	file, err := parquet.OpenFile(at, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, fmt.Errorf("not a complete Parquet file: %w", err)
	}
	return layoutOf(file.Root()).Children, nil
}

func layoutOf(c *parquet.Column) Node {
	n, children := Node{Name: c.Name(), ID: c.ID()}, c.Columns()
	if len(children) == 1 && children[0].Repeated() {
		switch logical(c.Type()).(type) {
		case *format.ListType:
			children = []*parquet.Column{elementOf(c, children[0])}
		case *format.MapType:
			children = children[0].Columns()
		}
	}
	for _, child := range children {
		n.Children = append(n.Children, layoutOf(child))
	}
	return n
}

// IDField is a field that an IDWriter writes.
type IDField struct {
	Name string
	ID   int
	// Type gives the kind, whether the field is required, and the parameters of a type that is not nested. BINARY(n) is
	// written with a fixed length, and TIME in microseconds.
	Type types.Type
	// UUID annotates a BINARY(16).
	UUID bool
	// Children are as in Node.
	Children []IDField
}

func (v *Vector) null(i int) bool { return i>>6 < len(v.Nulls) && v.Nulls[i>>6]>>(i&63)&1 != 0 }

// IDWriter writes one Parquet file whose fields have ids, column by column.
type IDWriter struct {
	file      *groupWriter
	fields    []*idNode
	ids       []int  // by leaf column
	present   Vector // buffers for addLevels
	groupSize int64
}

// idNode spreads the values of a field over the leaf columns from first to end.
type idNode struct {
	IDField
	first, end int
	children   []*idNode
	size       int // in bytes, of a DECIMAL with a fixed length
}

// NewIDWriter starts a file. codec is as for NewWriter. A row group ends at about groupSize bytes.
func NewIDWriter(to io.Writer, fields []IDField, codec string, groupSize int64) (*IDWriter, error) {
	compression, err := codecNamed(codec)
	if err != nil {
		return nil, err
	}
	if codec == "zstd" {
		compression = newFastZstd()
	}
	w := &IDWriter{groupSize: groupSize}
	root, schema, err := w.compile(IDField{Type: types.Of(types.Row), Children: fields})
	if err != nil {
		return nil, err
	}
	w.fields, w.file = root.children, newGroupWriter(to, schema, compression)
	return w, nil
}

func (w *IDWriter) compile(f IDField) (*idNode, parquet.Node, error) {
	n, inner := &idNode{IDField: f, first: len(w.ids)}, []parquet.Node(nil)
	for _, c := range f.Children {
		child, node, err := w.compile(c)
		if err != nil {
			return nil, nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		if !c.Type.NotNull {
			node = parquet.Optional(node)
		}
		n.children, inner = append(n.children, child), append(inner, parquet.FieldID(node, c.ID))
	}
	var node parquet.Node
	switch t := f.Type; {
	case t.Kind == types.Row && len(inner) > 0:
		g := orderedGroup{Group: parquet.Group{}}
		for i, c := range f.Children {
			g.Group[c.Name], g.fields = inner[i], append(g.fields, parquet.Group{c.Name: inner[i]}.Fields()...)
		}
		node = g
	case t.Kind == types.Array && len(inner) == 1:
		node = parquet.List(inner[0])
	case t.Kind == types.Map && len(inner) == 2:
		node = parquet.Map(inner[0], inner[1])
	default:
		if node = n.leafNode(); node == nil {
			return nil, nil, fmt.Errorf("Parquet files do not support %s", t)
		}
		w.ids = append(w.ids, f.ID)
	}
	n.end = len(w.ids)
	return n, node, nil
}

// maxInt32Digits is the largest precision of a DECIMAL that is stored as an INT32.
const maxInt32Digits = 9

func (n *idNode) leafNode() parquet.Node {
	switch t := n.Type; {
	case n.UUID:
		return parquet.UUID()
	case t.Kind == types.Binary:
		return parquet.Leaf(parquet.FixedLenByteArrayType(t.Length))
	case t.Kind == types.Time:
		return parquet.TimeAdjusted(parquet.Microsecond, false)
	case t.Kind == types.Decimal && t.Precision <= maxInt32Digits:
		return parquet.Decimal(t.Scale, t.Precision, parquet.Int32Type)
	case t.Kind == types.Decimal && t.Precision <= types.SmallDecimal:
		return parquet.Decimal(t.Scale, t.Precision, parquet.Int64Type)
	case t.Kind == types.Decimal:
		n.size = types.Pow10(t.Precision).Big().BitLen()/8 + 1
	}
	node, _ := leafFor(n.Type)
	return node
}

func (n *idNode) ofInt(v int64) parquet.Value {
	switch t := &n.Type; {
	case t.Kind == types.Boolean:
		return parquet.BooleanValue(v != 0)
	case t.Kind == types.Time:
		return parquet.Int64Value(v / int64(time.Microsecond))
	case t.Kind <= types.Int, t.Kind == types.Date, t.Kind == types.Decimal && t.Precision <= maxInt32Digits:
		return parquet.Int32Value(int32(v))
	}
	return parquet.Int64Value(v)
}

func (n *idNode) ofFloat(v float64) parquet.Value {
	if n.Type.Kind == types.Float {
		return parquet.FloatValue(float32(v))
	}
	return parquet.DoubleValue(v)
}

func (n *idNode) ofText(v string) (parquet.Value, error) {
	b := bytesOf(v)
	if n.Type.Kind != types.Binary {
		return parquet.ByteArrayValue(b), nil
	}
	if len(v) != n.Type.Length {
		return parquet.Value{}, fmt.Errorf("a value has %d bytes, and %s needs exactly %d", len(v), n.Name, n.Type.Length)
	}
	return parquet.FixedLenByteArrayValue(b), nil
}

func (n *idNode) ofValue(v types.Value) (parquet.Value, error) {
	switch x := v.(type) {
	case bool:
		return parquet.BooleanValue(x), nil
	case int64:
		return n.ofInt(x), nil
	case float64:
		return n.ofFloat(x), nil
	case types.Int128:
		if n.size == 0 {
			return n.ofInt(int64(x.Lo)), nil
		}
		b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(make([]byte, 0, 16), uint64(x.Hi)), x.Lo)
		return parquet.FixedLenByteArrayValue(b[len(b)-n.size:]), nil
	}
	return n.ofText(v.(string))
}

func (w *IDWriter) absent(n *idNode, at levels) {
	for c := n.first; c < n.end; c++ {
		w.file.columns[c].add(parquet.NullValue(), at)
	}
}

func (w *IDWriter) shred(n *idNode, v types.Value, at levels) (err error) {
	switch {
	case v == nil && n.Type.NotNull:
		return fmt.Errorf("%s is required, and a value is NULL", n.Name)
	case v == nil:
		w.absent(n, at)
		return nil
	case !n.Type.NotNull:
		at.definition++
	}
	if n.children == nil {
		value, err := n.ofValue(v)
		w.file.columns[n.first].add(value, at)
		return err
	}
	elements, _ := v.([]types.Value)
	if n.Type.Kind == types.Row {
		for i, c := range n.children {
			err = cmp.Or(err, w.shred(c, elements[i], at))
		}
		return err
	}
	entries, _ := v.([]types.Entry)
	if len(elements)+len(entries) == 0 {
		w.absent(n, at)
	}
	at.definition++
	at.depth++
	for _, e := range elements {
		err = cmp.Or(err, w.shred(n.children[0], e, at))
		at.repetition = at.depth
	}
	for _, e := range entries {
		err = cmp.Or(err, w.shred(n.children[0], e.Key, at), w.shred(n.children[1], e.Value, at))
		at.repetition = at.depth
	}
	return err
}

// gather adds the rows from to end of one field.
func (w *IDWriter) gather(n *idNode, v *Vector, from, end int) (err error) {
	form, packed, defined := n.Type.Physical(), n.children != nil || n.size > 0, 1
	if n.Type.NotNull {
		defined = 0
	}
	plain := !packed && n.Type.Kind != types.Binary && n.Type.Kind != types.Float && n.Type.Kind != types.Time
	if plain && (v.Nulls == nil || !n.Type.NotNull) {
		w.gatherPlain(n, v, from, end)
		return nil
	}
	for i := from; i < end && err == nil; i++ {
		var value parquet.Value
		switch {
		case v.null(i):
			err = w.shred(n, nil, levels{})
			continue
		case packed:
			err = w.shred(n, types.Unpack(n.Type, v.Texts[i]), levels{})
			continue
		case form == types.Ints:
			value = n.ofInt(v.Ints[i])
		case form == types.Floats:
			value = n.ofFloat(v.Floats[i])
		default:
			value, err = n.ofText(v.Texts[i])
		}
		w.file.columns[n.first].add(value, levels{definition: defined})
	}
	return err
}

// gatherPlain is gather for a top-level leaf whose values need neither a check nor a conversion.
func (w *IDWriter) gatherPlain(n *idNode, v *Vector, from, end int) {
	switch c := w.file.columns[n.first]; n.Type.Physical() {
	case types.Ints:
		c.addInts(addLevels(c, v, v.Ints, from, end, &w.present.Ints))
	case types.Floats:
		c.addDoubles(addLevels(c, v, v.Floats, from, end, &w.present.Floats))
	default:
		c.addTexts(addLevels(c, v, v.Texts, from, end, &w.present.Texts))
	}
}

// stepRows is the most rows between two places where a page or a row group can end.
const stepRows = 1024

// ErrValue is wrapped by the error for a value that its field cannot hold.
var ErrValue = errors.New("a value does not fit")

// Write adds rows. It takes one vector for each field. After an error the file cannot be completed.
func (w *IDWriter) Write(vectors []Vector, rows int) error {
	for from := 0; from < rows; from += stepRows {
		end := min(from+stepRows, rows)
		w.file.rows += int64(end - from)
		for i, n := range w.fields {
			if err := w.gather(n, &vectors[i], from, end); err != nil {
				return fmt.Errorf("%w column %s: %w", ErrValue, n.Name, err)
			}
			for _, c := range w.file.columns[n.first:n.end] {
				if c.hasRoom(w.file.rows) {
					continue
				}
				if err := c.endPage(&w.file.encoder, w.file.rows); err != nil {
					return err
				}
			}
		}
		if w.file.openBytes() >= w.groupSize {
			if err := w.file.endGroup(); err != nil {
				return err
			}
		}
	}
	return nil
}

// Size estimates the bytes of the file so far.
func (w *IDWriter) Size() int64 { return w.file.offset + w.file.openBytes() }

// Close completes the file. It returns the offset of each row group, and the compressed size of each leaf column by field id.
func (w *IDWriter) Close() (offsets []int64, sizes map[int]int64, err error) {
	if err := w.file.close(); err != nil {
		return nil, nil, err
	}
	sizes = map[int]int64{}
	for _, g := range w.file.footer.RowGroups {
		offsets = append(offsets, g.FileOffset)
		for c := range g.Columns {
			sizes[w.ids[c]] += g.Columns[c].MetaData.TotalCompressedSize
		}
	}
	return offsets, sizes, nil
}

// TextBounds returns the least and the greatest value of top-level field i, which has strings or bytes. It is for a closed file.
func (w *IDWriter) TextBounds(i int) (low, high string) {
	r := w.file.columns[w.fields[i].first].fileBounds
	return string(r.low.ByteArray()), string(r.high.ByteArray())
}
