package iceberg

import (
	"encoding/binary"
	"math"
	"time"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// micro converts times of day: SQL counts nanoseconds, and Iceberg microseconds.
const micro = int64(time.Microsecond)

// encodeValue returns Iceberg's binary form of a value that is not null, as used for bounds.
func encodeValue(t types.Type, v types.Value) []byte {
	switch x := v.(type) {
	case bool:
		if x {
			return []byte{1}
		}
		return []byte{0}
	case float64:
		if t.Kind == types.Float {
			return binary.LittleEndian.AppendUint32(nil, math.Float32bits(float32(x)))
		}
		return binary.LittleEndian.AppendUint64(nil, math.Float64bits(x))
	case int64:
		if t.Kind == types.Int || t.Kind == types.Date {
			return binary.LittleEndian.AppendUint32(nil, uint32(x))
		}
		if t.Kind == types.Time {
			x /= micro
		}
		return binary.LittleEndian.AppendUint64(nil, uint64(x))
	case types.Int128:
		b := decimalBytes(x)
		for len(b) > 1 && b[0] == byte(int8(b[1])>>7) { // a byte that only repeats the sign
			b = b[1:]
		}
		return b
	}
	return append([]byte{}, v.(string)...)
}

func decimalBytes(x types.Int128) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(x.Hi)), x.Lo)
}

// decodeValue reverses encodeValue, also for a value that was written before its type was widened. It returns nil if b is nil or
// not such a value.
func decodeValue(t types.Type, b []byte) types.Value {
	switch {
	case b == nil:
	case t.IsText() || t.IsBytes():
		return string(b)
	case t.Kind == types.Boolean && len(b) == 1:
		return b[0] != 0
	case t.Kind == types.Decimal && len(b) >= 1 && len(b) <= 16:
		x := types.Of128(int64(int8(b[0])))
		for _, next := range b[1:] {
			x = types.Int128{Hi: x.Hi<<8 | int64(x.Lo>>56), Lo: x.Lo<<8 | uint64(next)}
		}
		return x
	case t.IsFloating() && len(b) == 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	case t.IsFloating() && len(b) == 8:
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	case (t.IsWhole() || t.Kind == types.Date) && len(b) == 4:
		return int64(int32(binary.LittleEndian.Uint32(b)))
	case t.Kind == types.Time && len(b) == 8:
		return int64(binary.LittleEndian.Uint64(b)) * micro
	case (t.IsWhole() || t.IsTimestamp()) && len(b) == 8:
		return int64(binary.LittleEndian.Uint64(b))
	}
	return nil
}

// appendKey appends a form of v that is equal for equal values of a primitive type.
func appendKey(key []byte, v types.Value) []byte {
	switch x := v.(type) {
	case bool:
		if x {
			return appendIntKey(key, 1)
		}
		return appendIntKey(key, 0)
	case int64:
		return appendIntKey(key, x)
	case float64:
		if math.IsNaN(x) {
			x = math.NaN()
		}
		return appendIntKey(key, int64(math.Float64bits(x)))
	case types.Int128:
		return appendIntKey(appendIntKey(key, x.Hi), int64(x.Lo))
	case string:
		return appendTextKey(key, x)
	}
	return append(key, 0)
}

func appendIntKey(key []byte, v int64) []byte { return binary.AppendVarint(append(key, 1), v) }

func appendTextKey(key []byte, v string) []byte {
	return append(appendIntKey(key, int64(len(v))), v...)
}

// accessor reads a primitive field from batches. The field may be inside structs.
type accessor struct {
	path []int      // see pathTo; nil for a field that is always null
	top  types.Type // of the column
}

func accessorOf(fields []field, id int) accessor {
	a := accessor{path: pathTo(fields, id)}
	if a.path != nil {
		a.top = fields[a.path[0]].sql()
	}
	return a
}

func (a *accessor) value(b *column.Batch, row int) types.Value {
	if a.path == nil {
		return nil
	}
	v := b.Columns[a.path[0]].Value(a.top, row)
	for _, i := range a.path[1:] {
		if v != nil {
			v = v.([]types.Value)[i]
		}
	}
	return v
}

// rowKey appends the key of a row's fields.
func rowKey(key []byte, fields []accessor, b *column.Batch, row int) []byte {
	for i := range fields {
		a := &fields[i]
		switch kind := a.top.Kind; {
		case a.path == nil || b.Columns[a.path[0]].Null(row):
			key = appendKey(key, nil)
		case kind == types.Int || kind == types.BigInt:
			key = appendIntKey(key, b.Columns[a.path[0]].Ints[row])
		case kind == types.Varchar:
			key = appendTextKey(key, b.Columns[a.path[0]].Texts[row])
		default:
			key = appendKey(key, a.value(b, row))
		}
	}
	return key
}

// prefix returns the first n code points of a string, or n bytes of a binary value.
func prefix(t types.Type, s string, n int) string {
	if !t.IsText() {
		return s[:min(len(s), n)]
	}
	for at := range s {
		if n--; n < 0 {
			return s[:at]
		}
	}
	return s
}

// upperPrefix returns a value of at most n code points or bytes that is not less than s, if there is one.
func upperPrefix(t types.Type, s string, n int) (bound string, ok bool) {
	short := prefix(t, s, n)
	if len(short) == len(s) {
		return s, true
	}
	for len(short) > 0 {
		last, size := utf8.DecodeLastRuneInString(short)
		if !t.IsText() {
			last, size = rune(short[len(short)-1]), 1
		}
		switch short = short[:len(short)-size]; {
		case !t.IsText() && last < math.MaxUint8:
			return short + string([]byte{byte(last + 1)}), true
		case t.IsText() && last != utf8.RuneError && utf8.ValidRune(last+1):
			return short + string(last+1), true
		}
	}
	return "", false
}
