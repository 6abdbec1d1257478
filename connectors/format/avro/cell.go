package avro

import (
	"bytes"
	"errors"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/types"
)

// Cell is a value of a [Row] in the physical form of its SQL type. Reading or writing one allocates nothing.
type Cell struct {
	// Int is a value of the form types.Ints, or the bits of one of the form types.Floats.
	Int int64
	// Bytes is a value of the form types.Texts. It must not be modified.
	Bytes []byte
	Null  bool
	// Boxed says that the value that was read is in Row.Values instead, because it needs a conversion or is invalid.
	Boxed bool
}

// Columns is [Fields] with a SQL type for each field. Rows are then read into Row.Cells, and may be written from there.
func Columns(columns []types.Field) Option {
	return func(o *options) {
		o.columns, o.fields = columns, make([]string, len(columns))
		for i := range columns {
			o.fields[i] = columns[i].Name
		}
	}
}

// ErrNeedsValues says that a Row cannot be written from its Cells. Nothing was written: write it again, with Values and
// without Cells.
var ErrNeedsValues = errors.New("the row cannot be written from its cells")

// span delimits a field or a map entry in the output. key is that of an entry.
type span struct {
	from, to int
	key      []byte
}

// sortEntries orders the map entries with which out ends by their keys. It returns false if a key is repeated.
func sortEntries(out []byte, entries []span) ([]byte, bool) {
	if len(entries) < 2 {
		return out, true
	}
	start, end := entries[0].from, len(out)
	slices.SortFunc(entries, func(a, b span) int { return bytes.Compare(a.key, b.key) })
	for i, e := range entries {
		if i > 0 && bytes.Equal(e.key, entries[i-1].key) {
			return out, false
		}
		out = append(out, out[e.from:e.to]...)
	}
	return append(out[:start], out[end:]...), true
}

func bytesOf(s string) []byte  { return unsafe.Slice(unsafe.StringData(s), len(s)) }
func stringOf(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

func fieldIndex(fields []types.Field, name string) int {
	return slices.IndexFunc(fields, func(f types.Field) bool { return f.Name == name })
}
