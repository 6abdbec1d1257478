package parquet

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/format"

	"github.com/weirstream/weir/sql/types"
)

// converter writes the n values of a page that start at index from to a vector, starting at row at. It gives the results of the setters
// in value.go, and returns false for a value that they may refuse. It panics if the page has fewer values.
type converter func(to *Vector, at int, values encoding.Values, from, n int) bool

// part is s[from:from+n], which must be within the length of s: the library's buffers have stale data after it.
func part[T any](s []T, from, n int) []T { return slices.Clip(s)[from : from+n] }

// converterOf returns the conversion from a column's type to a SQL type, or nil if it is not a usual one.
func converterOf(from parquet.Type, t types.Type) converter {
	if d, ok := logical(from).(*format.DecimalType); ok {
		return decimalConverter(from, int(d.Scale), t)
	}
	switch kind := from.Kind(); {
	case kind == parquet.Int32 || kind == parquet.Int64:
		if l, ok := linearOf(from, t); ok {
			return l.converter(from)
		}
	case kind == parquet.Int96 && t.IsTimestamp():
		return int96Converter(t)
	case kind == parquet.Boolean && t.Kind == types.Boolean:
		return convertBooleans
	case kind == parquet.Double && t.Kind == types.Double:
		return func(to *Vector, at int, values encoding.Values, from, n int) bool {
			copy(to.Floats[at:], part(values.Double(), from, n))
			return true
		}
	case kind == parquet.Float && t.IsFloating():
		return func(to *Vector, at int, values encoding.Values, from, n int) bool {
			for i, v := range part(values.Float(), from, n) {
				to.Floats[at+i] = float64(v)
			}
			return true
		}
	case kind == parquet.ByteArray && (t.IsText() || t.IsBytes()):
		return convertStrings
	}
	return nil
}

// linear converts integers from low to high: it divides them, rounding down, and then multiplies them.
type linear struct{ low, high, divisor, factor int64 }

func between(low, high int64) linear { return linear{low, high, 1, 1} }

func linearOf(from parquet.Type, t types.Type) (linear, bool) {
	_, date := logical(from).(*format.DateType)
	switch t.Kind {
	case types.TinyInt:
		return between(math.MinInt8, math.MaxInt8), true
	case types.SmallInt:
		return between(math.MinInt16, math.MaxInt16), true
	case types.Int:
		return between(math.MinInt32, math.MaxInt32), true
	case types.BigInt:
		return between(math.MinInt64, math.MaxInt64), true
	case types.Date:
		return between(math.MinInt32, math.MaxInt32), date || isPlainInteger(from)
	case types.Time:
		if of, ok := logical(from).(*format.TimeType); ok {
			return linear{0, int64(24*time.Hour/unitOf(of)) - 1, 1, int64(unitOf(of))}, true
		}
	case types.Timestamp, types.TimestampLtz:
		if of, ok := logical(from).(*format.TimestampType); ok && from.Kind() == parquet.Int64 {
			return timestampLinear(int64(time.Second/unitOf(&format.TimeType{Unit: of.Unit})), t), true
		}
	}
	return linear{}, false
}

// safeSeconds returns a distance from 1970 within which a timestamp type holds all times.
func safeSeconds(t types.Type) int64 { return math.MaxInt64/t.PerSecond() - 2*secondsPerDay }

func timestampLinear(perSecond int64, t types.Type) linear {
	high := min(safeSeconds(t), math.MaxInt64/perSecond) * perSecond
	kept := min(perSecond, int64(types.Pow10(t.Precision).Lo)) // parts of a second
	return linear{-high, high, perSecond / kept, t.PerSecond() / kept}
}

func (l linear) converter(from parquet.Type) converter {
	integer, sized := logical(from).(*format.IntType)
	unsigned := sized && !integer.IsSigned
	switch {
	case from.Kind() == parquet.Int32 && unsigned:
		return func(to *Vector, at int, values encoding.Values, from, n int) bool {
			return applyLinear(l, to.Ints[at:], part(values.Uint32(), from, n))
		}
	case from.Kind() == parquet.Int32:
		return func(to *Vector, at int, values encoding.Values, from, n int) bool {
			return applyLinear(l, to.Ints[at:], part(values.Int32(), from, n))
		}
	case unsigned:
		l.low = max(l.low, 0)
	case l == between(math.MinInt64, math.MaxInt64):
		return func(to *Vector, at int, values encoding.Values, from, n int) bool {
			copy(to.Ints[at:], part(values.Int64(), from, n))
			return true
		}
	}
	return func(to *Vector, at int, values encoding.Values, from, n int) bool {
		return applyLinear(l, to.Ints[at:], part(values.Int64(), from, n))
	}
}

// applyLinear converts values, which may be the same slice as to.
func applyLinear[T int32 | uint32 | int64](l linear, to []int64, values []T) bool {
	to = to[:len(values)]
	low, width, divisor, factor := l.low, uint64(l.high-l.low), l.divisor, l.factor
	if divisor == 1 && factor == 1 {
		return copyWithin(to, values, low, width)
	}
	for i, value := range values {
		v := int64(value)
		if uint64(v-low) > width {
			return false
		}
		if divisor != 1 {
			v = v/divisor + v%divisor>>63
		}
		to[i] = v * factor
	}
	return true
}

// copyWithin copies values, and reports whether all are from low to low + width.
func copyWithin[T int32 | uint32 | int64](to []int64, values []T, low int64, width uint64) bool {
	to = to[:len(values)]
	for i, v := range values {
		if uint64(int64(v)-low) > width {
			return false
		}
		to[i] = int64(v)
	}
	return true
}

func int96Converter(t types.Type) converter {
	high := safeSeconds(t)
	return func(to *Vector, at int, values encoding.Values, from, n int) bool {
		for i, v := range part(values.Int96(), from, n) {
			instant := instantOfInt96(v)
			if seconds := instant.Unix(); seconds > high || seconds < -high {
				return false
			}
			to.Ints[at+i] = t.OfStd(instant)
		}
		return true
	}
}

func convertBooleans(to *Vector, at int, values encoding.Values, from, n int) bool {
	bits := values.Boolean()
	for i := from; i < from+n; i++ {
		to.Ints[at+i-from] = int64(bits[i>>3] >> (i & 7) & 1)
	}
	return true
}

// pieceSize is about how many bytes of strings share one allocation. A string that is kept keeps its piece alive, so pieces are small.
const pieceSize = 1024

func convertStrings(to *Vector, at int, values encoding.Values, from, n int) bool {
	data, offsets := values.ByteArray()
	offsets, texts := part(offsets, from, n+1), to.Texts[at:at+n]
	for i := 0; i < n; {
		start, end := offsets[i], i+1
		for end < n && offsets[end+1]-start <= pieceSize {
			end++
		}
		for piece := string(slices.Clip(data)[start:offsets[end]]); i < end; i++ {
			texts[i] = piece[offsets[i]-start : offsets[i+1]-start]
		}
	}
	return true
}

func decimalConverter(from parquet.Type, scale int, t types.Type) converter {
	if t.Kind != types.Decimal {
		return nil
	}
	kind, size := from.Kind(), from.Length()
	if up := t.Scale - scale; t.Physical() == types.Ints && up >= 0 {
		factor := int64(types.Pow10(up).Lo)
		high := (int64(types.Pow10(t.Precision).Lo) - 1) / factor
		switch l := (linear{-high, high, 1, factor}); {
		case kind == parquet.Int32 || kind == parquet.Int64:
			return l.converter(from)
		case kind == parquet.FixedLenByteArray && size >= 1 && size <= 8:
			return func(to *Vector, at int, values encoding.Values, from, n int) bool {
				data, _ := values.Data()
				ints := to.Ints[at : at+n]
				readBigEndian(ints, part(data, from*size, n*size), size)
				return applyLinear(l, ints, ints)
			}
		}
	}
	read := unscaledReader(kind, size)
	if read == nil {
		return nil
	}
	var packer types.DecimalPacker
	digits, toScale := t.Precision, t.Scale
	return func(to *Vector, at int, values encoding.Values, from, n int) bool {
		for i := range n {
			x, fits := read(&values, from+i)
			if fits {
				x, fits = x.Rescale(scale, toScale, digits)
			}
			switch {
			case !fits:
				return false
			case to.Ints != nil:
				to.Ints[at+i] = int64(x.Lo)
			default:
				to.Texts[at+i] = packer.Pack(x)
			}
		}
		return true
	}
}

// readBigEndian decodes signed integers of size bytes, at most 8.
func readBigEndian(to []int64, data []byte, size int) {
	shift := (64 - 8*size) & 63
	for i := range to {
		b := data[i*size:]
		if len(b) < 8 {
			var padded [8]byte
			copy(padded[:], b)
			b = padded[:]
		}
		to[i] = int64(binary.BigEndian.Uint64(b)) >> shift
	}
}

// unscaledReader returns the reader of value i of a page of decimals; nil for a physical type that has none.
func unscaledReader(kind parquet.Kind, size int) func(values *encoding.Values, i int) (x types.Int128, fits bool) {
	switch kind {
	case parquet.Int32:
		return func(v *encoding.Values, i int) (types.Int128, bool) { return types.Of128(int64(v.Int32()[i])), true }
	case parquet.Int64:
		return func(v *encoding.Values, i int) (types.Int128, bool) { return types.Of128(v.Int64()[i]), true }
	case parquet.FixedLenByteArray:
		return func(v *encoding.Values, i int) (types.Int128, bool) {
			data, _ := v.Data()
			return unscaledOfBytes(part(data, i*size, size))
		}
	case parquet.ByteArray:
		return func(v *encoding.Values, i int) (types.Int128, bool) {
			data, offsets := v.ByteArray()
			return unscaledOfBytes(slices.Clip(data)[offsets[i]:offsets[i+1]])
		}
	}
	return nil
}
