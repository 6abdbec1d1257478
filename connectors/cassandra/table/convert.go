package table

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"strconv"
	"strings"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/weirstream/weir/connectors/cassandra"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

type raw = cassandra.Raw

// converter converts between the values of a SQL type and the encoded values of a CQL type.
type converter struct {
	t types.Type
	// width is the size of every encoded value; 0 if it varies.
	width int
	// verbatim says that a value is its bytes.
	verbatim bool
	decode   func(data raw) (types.Value, error)
	encode   func(v types.Value) (raw, error)
}

var errMalformed = errors.New("the value is malformed")

// read takes an empty value for NULL, unless the type is a string or a blob. Old clients wrote such values.
func (c *converter) read(data raw) (types.Value, error) {
	switch {
	case data == nil || len(data) == 0 && !c.verbatim:
		if c.t.NotNull {
			return nil, fmt.Errorf("cannot read NULL as %s", c.t)
		}
		return nil, nil
	case c.width > 0 && len(data) != c.width:
		return nil, errMalformed
	}
	return c.decode(data)
}

func (c *converter) write(v types.Value) (raw, error) {
	if v == nil {
		return nil, nil
	}
	return c.encode(v)
}

var (
	integerWidths = map[gocql.Type]int{
		gocql.TypeTinyInt: 1, gocql.TypeSmallInt: 2, gocql.TypeInt: 4, gocql.TypeBigInt: 8, gocql.TypeCounter: 8,
	}
	sqlWidths = map[types.Kind]int{types.TinyInt: 1, types.SmallInt: 2, types.Int: 4, types.BigInt: 8}
)

// usualTypes has the name of each simple CQL type, and the SQL type to suggest for it.
var usualTypes = map[gocql.Type][2]string{
	gocql.TypeAscii: {"ascii", "STRING"}, gocql.TypeText: {"text", "STRING"}, gocql.TypeVarchar: {"text", "STRING"},
	gocql.TypeUUID: {"uuid", "STRING"}, gocql.TypeTimeUUID: {"timeuuid", "STRING"}, gocql.TypeInet: {"inet", "STRING"},
	gocql.TypeBlob: {"blob", "BYTES"}, gocql.TypeBoolean: {"boolean", "BOOLEAN"}, gocql.TypeTinyInt: {"tinyint", "TINYINT"},
	gocql.TypeSmallInt: {"smallint", "SMALLINT"}, gocql.TypeInt: {"int", "INT"}, gocql.TypeBigInt: {"bigint", "BIGINT"},
	gocql.TypeCounter: {"counter", "BIGINT"}, gocql.TypeVarint: {"varint", "DECIMAL(38, 0)"}, gocql.TypeDecimal: {"decimal", "DECIMAL"},
	gocql.TypeFloat: {"float", "FLOAT"}, gocql.TypeDouble: {"double", "DOUBLE"}, gocql.TypeDate: {"date", "DATE"},
	gocql.TypeTime: {"time", "TIME(3)"}, gocql.TypeTimestamp: {"timestamp", "TIMESTAMP_LTZ(3)"}, gocql.TypeList: {"list", "ARRAY"},
	gocql.TypeSet: {"set", "ARRAY"}, gocql.TypeMap: {"map", "MAP"}, gocql.TypeUDT: {"a user-defined type", "ROW"},
	gocql.TypeTuple: {"tuple", "a ROW with as many fields"},
}

func newConverter(t types.Type, info gocql.TypeInfo, zone *time.Location) (c converter, err error) {
	switch cql := info.Type(); {
	case t.IsBytes(), t.IsText() && (cql == gocql.TypeText || cql == gocql.TypeVarchar || cql == gocql.TypeAscii):
		c = converter{
			verbatim: true, decode: func(data raw) (types.Value, error) { return string(data), nil },
			encode: func(v types.Value) (raw, error) { return append(raw{}, v.(string)...), nil },
		}
	case t.IsText() && (cql == gocql.TypeUUID || cql == gocql.TypeTimeUUID):
		c = uuidConverter
	case t.IsText() && cql == gocql.TypeInet:
		c = inetConverter
	case t.Kind == types.Boolean && cql == gocql.TypeBoolean:
		c = booleanConverter
	case t.IsWhole() && integerWidths[cql] > 0:
		c = integerConverter(t, integerWidths[cql])
	case t.IsExact() && (cql == gocql.TypeVarint || cql == gocql.TypeDecimal):
		c = bigConverter(t, cql == gocql.TypeDecimal)
	case t.Kind == types.Float && cql == gocql.TypeFloat, t.Kind == types.Double && cql == gocql.TypeDouble:
		c = floatConverter(t)
	case t.IsTimestamp() && cql == gocql.TypeTimestamp, t.Kind == types.Date && cql == gocql.TypeDate,
		t.Kind == types.Time && cql == gocql.TypeTime:
		c = temporalConverter(t, zone)
	default:
		c, err = nestedConverter(t, info, zone)
	}
	if c.t = t; c.decode == nil && err == nil {
		usual, ok := usualTypes[info.Type()]
		if !ok {
			return c, errors.New("its type in Cassandra has no counterpart in SQL: declare it as BYTES for the encoded value")
		}
		return c, fmt.Errorf("it is %s in Cassandra, which cannot be converted to or from %s: declare it as %s", usual[0], t, usual[1])
	}
	return c, err
}

var uuidConverter = converter{
	width:  16,
	decode: func(data raw) (types.Value, error) { return gocql.UUID(data).String(), nil },
	encode: func(v types.Value) (raw, error) {
		id, err := gocql.ParseUUID(v.(string))
		return id[:], err
	},
}

var inetConverter = converter{
	decode: func(data raw) (types.Value, error) {
		if address, ok := netip.AddrFromSlice(data); ok {
			return address.String(), nil
		}
		return nil, errMalformed
	},
	encode: func(v types.Value) (raw, error) {
		address, err := netip.ParseAddr(v.(string))
		return address.AsSlice(), err
	},
}

var booleanConverter = converter{
	width:  1,
	decode: func(data raw) (types.Value, error) { return data[0] != 0, nil },
	encode: func(v types.Value) (raw, error) {
		if v.(bool) {
			return raw{1}, nil
		}
		return raw{0}, nil
	},
}

// signed reads up to 8 bytes.
func signed(data raw) int64 {
	n := int64(int8(data[0]))
	for _, b := range data[1:] {
		n = n<<8 | int64(b)
	}
	return n
}

func fixed(n int64, width int) raw { return binary.BigEndian.AppendUint64(nil, uint64(n))[8-width:] }

func fits(n int64, width int) bool { return n == n<<(64-8*width)>>(64-8*width) }

func integerConverter(t types.Type, width int) converter {
	own := sqlWidths[t.Kind]
	return converter{
		width: width,
		decode: func(data raw) (types.Value, error) {
			if n := signed(data); !fits(n, own) {
				return nil, fmt.Errorf("%d is out of range for %s", n, t)
			}
			return signed(data), nil
		},
		encode: func(v types.Value) (raw, error) {
			if !fits(v.(int64), width) {
				return nil, fmt.Errorf("%d is out of range for an integer of %d bits", v, 8*width)
			}
			return fixed(v.(int64), width), nil
		},
	}
}

// bigOf reads two's complement.
func bigOf(data raw) *big.Int {
	n := new(big.Int).SetBytes(data)
	if data[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(data))))
	}
	return n
}

// appendVarint appends the shortest two's complement, as Java does: a partition key is compared by its bytes.
func appendVarint(to raw, x types.Int128) raw {
	data := binary.BigEndian.AppendUint64(fixed(x.Hi, 8), x.Lo)
	for len(data) > 1 && (data[0] == 0 && data[1] < 0x80 || data[0] == 0xff && data[1] >= 0x80) {
		data = data[1:]
	}
	return append(to, data...)
}

// bigConverter is for varint, and for decimal, which has a scale before that. Only a DECIMAL rounds, and only a decimal.
func bigConverter(t types.Type, scaled bool) converter {
	d := t.AsDecimal()
	return converter{
		decode: func(data raw) (types.Value, error) {
			exponent := int64(0)
			if scaled && len(data) <= 4 {
				return nil, errMalformed
			} else if scaled {
				exponent, data = -signed(data[:4]), data[4:]
			}
			n := bigOf(data)
			digits := n.String()
			text := digits + "e" + strconv.FormatInt(exponent, 10)
			x, ok, inRange := types.ParseDecimal(text, d.Scale, d.Precision)
			if ok = ok && inRange; ok && t.Kind == types.Decimal {
				return x, nil
			}
			integral := n.Sign() == 0 || int64(len(digits)-len(strings.TrimRight(digits, "0"))) >= -exponent
			if whole, small := x.Int64(); ok && small && integral && fits(whole, sqlWidths[t.Kind]) {
				return whole, nil
			}
			return nil, fmt.Errorf("%.100s does not fit %s", text, t)
		},
		encode: func(v types.Value) (raw, error) {
			x, isDecimal := v.(types.Int128)
			if !isDecimal {
				x = types.Of128(v.(int64))
			}
			if scaled {
				return appendVarint(fixed(int64(d.Scale), 4), x), nil
			}
			whole, _ := x.Rescale(d.Scale, 0, types.MaxDigits)
			if back, _ := whole.Rescale(0, d.Scale, types.MaxDigits); back != x {
				return nil, fmt.Errorf("%s is not an integer", x.Text(d.Scale))
			}
			return appendVarint(nil, whole), nil
		},
	}
}

func floatConverter(t types.Type) converter {
	if t.Kind == types.Float {
		return converter{
			width:  4,
			decode: func(data raw) (types.Value, error) { return float64(math.Float32frombits(uint32(signed(data)))), nil },
			encode: func(v types.Value) (raw, error) { return fixed(int64(math.Float32bits(float32(v.(float64)))), 4), nil },
		}
	}
	return converter{
		width:  8,
		decode: func(data raw) (types.Value, error) { return math.Float64frombits(uint64(signed(data))), nil },
		encode: func(v types.Value) (raw, error) { return fixed(int64(math.Float64bits(v.(float64))), 8), nil },
	}
}

func temporalConverter(t types.Type, zone *time.Location) converter {
	switch t.Kind {
	case types.Date:
		const epoch = 1 << 31
		return converter{
			width:  4,
			decode: func(data raw) (types.Value, error) { return int64(binary.BigEndian.Uint32(data)) - epoch, nil },
			encode: func(v types.Value) (raw, error) { return fixed(v.(int64)+epoch, 4), nil },
		}
	case types.Time:
		unit := int64(math.Pow10(9 - t.Precision))
		return converter{
			width:  8,
			decode: func(data raw) (types.Value, error) { return signed(data) / unit * unit, nil },
			encode: func(v types.Value) (raw, error) { return fixed(v.(int64), 8), nil },
		}
	}
	return converter{
		width:  8,
		decode: func(data raw) (types.Value, error) { return connector.TimestampOfMillis(&t, signed(data), zone) },
		encode: func(v types.Value) (raw, error) {
			if t.Kind == types.Timestamp {
				v = t.Instant(v.(int64), zone)
			}
			return fixed(t.Millis(v.(int64)), 8), nil
		},
	}
}
