package rowbinary

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

var integerName = regexp.MustCompile(`^(U?)Int(8|16|32|64|128|256)$`)

// maxDecimalDigits is the precision of Decimal256.
const maxDecimalDigits = 76

// parseNumber returns nil if the type is no number.
func parseNumber(name string, arguments []string) *Type {
	switch m := integerName.FindStringSubmatch(name); {
	case m != nil:
		bits, _ := strconv.Atoi(m[2]) // the pattern has only digits
		if m[1] == "U" {
			return exact(bits/8, 0, new(big.Int), power(2, bits))
		}
		return exact(bits/8, 0, new(big.Int).Neg(power(2, bits-1)), power(2, bits-1))
	case name == "Bool":
		return exact(1, 0, new(big.Int), big.NewInt(2))
	case name == "Float32":
		return floating(4)
	case name == "Float64":
		return floating(8)
	case name != "Decimal":
		return nil
	}
	var precision, scale int
	_, err := fmt.Sscan(strings.Join(arguments, " "), &precision, &scale)
	if err != nil || scale < 0 || scale > precision || precision > maxDecimalDigits { // Parse reports the type
		return nil
	}
	size, limit := 4<<slices.IndexFunc([]int{9, 18, 38, maxDecimalDigits}, func(n int) bool { return precision <= n }), power(10, precision)
	return exact(size, scale, new(big.Int).Sub(big.NewInt(1), limit), limit)
}

func power(base, n int) *big.Int {
	return new(big.Int).Exp(big.NewInt(int64(base)), big.NewInt(int64(n)), nil)
}

// appendInteger appends size bytes, little-endian.
func appendInteger(buf []byte, n int64, size int) []byte {
	for range size {
		buf, n = append(buf, byte(n)), n>>8
	}
	return buf
}

// exact returns a type of integers from low up to, but without, high. They are numbers times 10^scale.
func exact(size, scale int, low, high *big.Int) *Type {
	least, most := int64(math.MinInt64), int64(math.MaxInt64)
	if low.IsInt64() {
		least = low.Int64()
	}
	if high.IsInt64() {
		most = high.Int64() - 1
	}
	factor, modulus := new(big.Rat).SetInt(power(10, scale)), power(2, 8*size)
	return &Type{zero: make([]byte, size), encode: func(buf []byte, v any) ([]byte, error) {
		if n, ok := smallInteger(v, scale); ok && n >= least && n <= most {
			return appendInteger(buf, n, size), nil
		}
		r, ok := rational(v)
		if !ok {
			return nil, errKind
		} else if !r.Mul(r, factor).IsInt() {
			return nil, errors.New("it would be rounded")
		} else if r.Num().Cmp(low) < 0 || r.Num().Cmp(high) >= 0 {
			return nil, errRange
		}
		b := new(big.Int).Mod(r.Num(), modulus).FillBytes(make([]byte, size))
		slices.Reverse(b)
		return append(buf, b...), nil
	}}
}

// smallInteger is the fast path for values that have the scale of their column.
func smallInteger(v any, scale int) (int64, bool) {
	switch x := v.(type) {
	case int64:
		return x, scale == 0
	case uint64:
		return int64(x), scale == 0 && x <= math.MaxInt64
	case bool:
		if x {
			return 1, scale == 0
		}
		return 0, true
	case decimal:
		n, ok := x.unscaled.Int64()
		return n, ok && x.scale == scale
	}
	return 0, false
}

// number matches the texts of numbers. The exponent is short, so that parsing stays cheap.
var number = regexp.MustCompile(`^[-+]?\d*\.?\d+(?:[eE][-+]?\d{1,3})?$`)

func rational(v any) (*big.Rat, bool) {
	if d, ok := v.(decimal); ok {
		return new(big.Rat).SetFrac(d.unscaled.Big(), types.Pow10(d.scale).Big()), true
	}
	if text := fmt.Sprint(v); number.MatchString(text) {
		return new(big.Rat).SetString(text)
	}
	return nil, false
}

func floating(size int) *Type {
	return &Type{zero: make([]byte, size), encode: func(buf []byte, v any) ([]byte, error) {
		x, ok := v.(float64)
		if !ok {
			r, ok := rational(v)
			if !ok {
				return nil, errKind
			}
			x, _ = r.Float64() // the nearest is wanted
		}
		switch {
		case size == 8:
			return binary.LittleEndian.AppendUint64(buf, math.Float64bits(x)), nil
		case math.Abs(x) > math.MaxFloat32 && !math.IsInf(x, 0):
			return nil, errRange
		}
		return binary.LittleEndian.AppendUint32(buf, math.Float32bits(float32(x))), nil
	}}
}
