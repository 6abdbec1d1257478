package parquet

import (
	"encoding/binary"
	"reflect"
	"regexp"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	parquetformat "github.com/parquet-go/parquet-go/format"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/sql/types"
)

// Excludes reports whether the statistics of a row group show that none of its rows passes the tests. Only columns of signed integers
// and strings count. The order of other types differs between writers, or from that of their fields.
func (f *File) Excludes(group int, tests format.Tests) bool {
	for _, field := range f.columns {
		c, single := field.(*column)
		if !single || c.list != nil {
			continue
		}
		chunks := f.file.Metadata().RowGroups[group].Columns
		for _, test := range tests {
			if test.Field.Offset == c.offset && c.leaf.Index() < len(chunks) && c.excludes(&chunks[c.leaf.Index()].MetaData.Statistics, test) {
				return true
			}
		}
	}
	return false
}

func (c *column) excludes(s *parquetformat.Statistics, test format.Test) bool {
	if test.Zero().Type() == clockType { // the file has another unit
		return false
	}
	zero := reflect.Zero(test.Field.Type) // what a null is read as
	low, high := c.bound(s.MinValue, test.Zero()), c.bound(s.MaxValue, test.Zero())
	return low != nil && high != nil && (s.NullCount == 0 || !test.Holds(zero)) && !test.MayHold(reflect.ValueOf(low), reflect.ValueOf(high))
}

// bound decodes a minimum or maximum for a field of the type of like. It returns nil if the statistic cannot be used.
func (c *column) bound(b []byte, like reflect.Value) any {
	t := c.leaf.Type()
	integer, sized := logical(t).(*parquetformat.IntType)
	_, text := logical(t).(*parquetformat.StringType)
	switch signed := like.CanInt() && (logical(t) == nil || sized && integer.IsSigned); {
	case signed && t.Kind() == parquet.Int32 && len(b) == 4:
		return int32(binary.LittleEndian.Uint32(b))
	case signed && t.Kind() == parquet.Int64 && len(b) == 8:
		return int64(binary.LittleEndian.Uint64(b))
	case text && like.Kind() == reflect.String && len(b) > 0:
		return string(b)
	}
	return nil
}

// Bounds returns the least and the greatest value of field i in a row group, converted to the SQL type t as Vectors does. ok is false
// unless they are integers, dates, timestamps or decimals from a writer whose order is known to be right. Nulls do not count.
func (f *File) Bounds(group, i int, t types.Type) (low, high types.Value, ok bool) {
	c, single := f.fieldAt(i).(*column)
	chunks := f.file.Metadata().RowGroups[group].Columns
	if !single || c.list != nil || c.leaf.Index() >= len(chunks) {
		return nil, nil, false
	}
	from := c.leaf.Type()
	values, ok := boundsOf(from, &chunks[c.leaf.Index()].MetaData.Statistics, f.file.Metadata().CreatedBy)
	convert, both := converterOf(from, t), newVector(t.Physical(), 2)
	if !ok || convert == nil || !convert(&both, 0, values, 0, 2) {
		return nil, nil, false
	}
	switch {
	case both.Texts != nil:
		low, high = types.UnpackDecimal(both.Texts[0]), types.UnpackDecimal(both.Texts[1])
	case t.Kind == types.Decimal:
		low, high = types.Of128(both.Ints[0]), types.Of128(both.Ints[1])
	default:
		low, high = both.Ints[0], both.Ints[1]
	}
	return low, high, true
}

// oldArrow matches the releases of Arrow before 4.0, which compared each byte of a decimal as a signed number.
var oldArrow = regexp.MustCompile(`^parquet-cpp(-arrow version [0-3]\.| version|$)`)

// boundsOf decodes a minimum and a maximum as a page of two values. It refuses them if they are reversed, which happens when a writer
// compares signed values as unsigned ones.
func boundsOf(t parquet.Type, s *parquetformat.Statistics, writer string) (values encoding.Values, ok bool) {
	low, high := s.MinValue, s.MaxValue
	if integer, sized := logical(t).(*parquetformat.IntType); sized && !integer.IsSigned || len(low) != len(high) {
		return values, false
	}
	_, decimal := logical(t).(*parquetformat.DecimalType)
	switch kind := t.Kind(); {
	case kind == parquet.Int32 && len(low) == 4:
		both := []int32{int32(binary.LittleEndian.Uint32(low)), int32(binary.LittleEndian.Uint32(high))}
		return encoding.Int32Values(both), both[0] <= both[1]
	case kind == parquet.Int64 && len(low) == 8:
		both := []int64{int64(binary.LittleEndian.Uint64(low)), int64(binary.LittleEndian.Uint64(high))}
		return encoding.Int64Values(both), both[0] <= both[1]
	case kind == parquet.FixedLenByteArray && decimal && len(low) == t.Length() && len(low) > 0 && !oldArrow.MatchString(writer):
		x, _ := unscaledOfBytes(low)
		y, _ := unscaledOfBytes(high)
		return encoding.FixedLenByteArrayValues(slices.Concat(low, high), len(low)), x.Cmp(y) <= 0
	}
	return values, false
}
