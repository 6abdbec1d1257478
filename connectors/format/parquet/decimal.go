package parquet

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/weirstream/weir/sql/types"
)

// Decimal is the type of a field that reads a number exactly, and without allocating where the column is a DECIMAL.
type Decimal struct {
	// Unscaled is the number times 10^Scale, unless Text is set.
	Unscaled types.Int128
	Scale    int
	// Text is the value of a column of another type, or a decimal that needs more than 128 bits. It need not be a number.
	Text   string
	IsText bool
}

var decimalType = reflect.TypeFor[Decimal]()

func (d Decimal) String() string {
	if d.IsText {
		return d.Text
	}
	return d.Unscaled.Text(d.Scale)
}

// MarshalJSON implements json.Marshaler, for reports of rejected rows.
func (d Decimal) MarshalJSON() ([]byte, error) { return json.Marshal(json.Number(d.String())) }

// textDecimalSetter reads a column that is no DECIMAL into a Decimal.
func textDecimalSetter(from parquet.Type) (setter, bool) {
	set, ok := setterOf(from, reflect.TypeFor[json.Number]())
	return func(p unsafe.Pointer, v parquet.Value) error {
		d := (*Decimal)(p)
		d.IsText = true
		return set(unsafe.Pointer(&d.Text), v)
	}, ok
}

// maxScale bounds the digits of a decimal after its point. Arrow's widest has 76.
const maxScale = 1000

// decimalSetter reads decimals as Decimals, strings or floats, or as integers if they have no fraction.
func decimalSetter(d *format.DecimalType, t reflect.Type) (setter, bool) {
	scale, zero := int(d.Scale), reflect.Zero(t)
	if scale < 0 || scale > maxScale || t != decimalType && t.Kind() != reflect.String && !zero.CanFloat() && (!zero.CanInt() || scale > 0) {
		return nil, false
	}
	one, kind := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil), t.Kind()
	exact := func(v parquet.Value) *big.Rat { return new(big.Rat).SetFrac(bigUnscaled(v), one) }
	return func(p unsafe.Pointer, v parquet.Value) error {
		x, fits := unscaled(v)
		switch {
		case kind == reflect.Struct && fits:
			(*Decimal)(p).Unscaled, (*Decimal)(p).Scale = x, scale
		case kind == reflect.Struct:
			*(*Decimal)(p) = Decimal{Text: exact(v).FloatString(scale), IsText: true}
		case kind == reflect.String && fits:
			*(*string)(p) = x.Text(scale)
		case kind == reflect.String:
			*(*string)(p) = exact(v).FloatString(scale)
		case kind == reflect.Float64 && fits:
			*(*float64)(p) = x.Float(scale)
		case kind == reflect.Float64:
			*(*float64)(p), _ = exact(v).Float64()
		case kind == reflect.Float32:
			*(*float32)(p), _ = exact(v).Float32()
		default:
			n, small := x.Int64()
			if !fits || !small || t.OverflowInt(n) {
				return outOfRange(bigUnscaled(v).String())
			}
			reflect.NewAt(t, p).Elem().SetInt(n)
		}
		return nil
	}, true
}

// unscaled is the decimal v without its point, if it and its negation fit 128 bits. As bytes it is big-endian two's complement.
func unscaled(v parquet.Value) (x types.Int128, fits bool) {
	switch v.Kind() {
	case parquet.Int32:
		return types.Of128(int64(v.Int32())), true
	case parquet.Int64:
		return types.Of128(v.Int64()), true
	}
	return unscaledOfBytes(v.ByteArray())
}

func unscaledOfBytes(b []byte) (x types.Int128, fits bool) {
	switch {
	case len(b) == 0:
		return x, true
	case len(b) > 16:
		return x, false
	case len(b) == 16:
		x = types.Int128{Hi: int64(binary.BigEndian.Uint64(b)), Lo: binary.BigEndian.Uint64(b[8:])}
		return x, x.Hi != math.MinInt64
	}
	x = types.Of128(int64(int8(b[0])))
	for _, c := range b[1:] {
		x.Hi, x.Lo = x.Hi<<8|int64(x.Lo>>56), x.Lo<<8|uint64(c)
	}
	return x, true
}

// bigUnscaled is unscaled for any size.
func bigUnscaled(v parquet.Value) *big.Int {
	if x, fits := unscaled(v); fits {
		return x.Big()
	}
	b := v.ByteArray()
	n := new(big.Int).SetBytes(b)
	if b[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n
}
