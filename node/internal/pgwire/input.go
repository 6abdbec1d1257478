package pgwire

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// maxDigits is the precision of the largest DECIMAL.
const maxDigits = 38

// parameterKinds are the types that a client may declare. Null leaves the type to the context.
var parameterKinds = map[uint32]types.Kind{
	0: types.Null, pgtype.UnknownOID: types.Null, pgtype.BoolOID: types.Boolean, pgtype.Int2OID: types.Int, pgtype.Int4OID: types.Int,
	pgtype.Int8OID: types.BigInt, pgtype.Float4OID: types.Float, pgtype.Float8OID: types.Double, pgtype.NumericOID: types.Decimal,
	pgtype.TextOID: types.Varchar, pgtype.VarcharOID: types.Varchar, pgtype.BPCharOID: types.Varchar, pgtype.NameOID: types.Varchar,
	pgtype.UUIDOID: types.Varchar, pgtype.JSONOID: types.Varchar, pgtype.ByteaOID: types.Varbinary, pgtype.DateOID: types.Date,
	pgtype.TimeOID: types.Time, pgtype.TimestampOID: types.Timestamp, pgtype.TimestamptzOID: types.TimestampLtz,
	pgtype.JSONBOID: types.Varchar,
}

// markedParameters are the types that a client may declare in PostgreSQL's dialect, in addition to parameterKinds or in their place.
var markedParameters = map[uint32]string{pgtype.IntervalOID: types.PostgresInterval, pgtype.JSONBOID: types.PostgresJSONB}

// parameterType is the type of a parameter beside a value of type t. It has no length or precision that would cut an
// argument, and so make it equal to another value.
func parameterType(t types.Type) types.Type {
	switch {
	case t.Kind == types.Array && t.Elem.Kind != types.Array:
		element := parameterType(*t.Elem)
		if element.Kind == types.Null || element.Mark() != "" {
			element = types.Of(types.Varchar)
		}
		return types.Type{Kind: types.Array, Elem: &element}
	case t.Mark() == types.PostgresInterval, t.Mark() == types.PostgresJSONB:
		return t.Nullable()
	case t.Kind == types.Decimal:
		return types.DecimalOf(maxDigits, types.SmallDecimal)
	case t.Kind == types.Time: // times of different precisions cannot be compared, so parseTemporal checks it
		return t.Nullable()
	case t.IsTimestamp() && t.Nanos():
		return types.Type{Kind: t.Kind, Precision: 9}
	case t.IsBytes():
		return types.Of(types.Varbinary)
	case t.IsNumber() || t.IsTemporal() || t.Kind == types.Boolean || t.Kind == types.Null:
		return types.Of(t.Kind)
	}
	return types.Of(types.Varchar)
}

// binaryArgument converts an argument to text. It decodes nothing whose text could be far longer than raw.
func (c *conn) binaryArgument(oid uint32, raw []byte) ([]byte, error) {
	switch oid {
	case pgtype.NumericOID:
		if numericTooLarge(raw) {
			return nil, fmt.Errorf("a number may have %d digits", maxDigits)
		}
	case pgtype.OIDOID, pgtype.QCharOID: // these are for queries of the system catalogs
	case pgtype.IntervalOID:
	case pgtype.NumericArrayOID:
		if numericsTooLarge(raw) {
			return nil, fmt.Errorf("an array of numbers may have one dimension, and a number %d digits", maxDigits)
		}
	case pgtype.OIDArrayOID, pgtype.QCharArrayOID, pgtype.Int2ArrayOID, pgtype.Int4ArrayOID, pgtype.Int8ArrayOID, pgtype.TextArrayOID,
		pgtype.VarcharArrayOID, pgtype.BPCharArrayOID, pgtype.NameArrayOID, pgtype.BoolArrayOID, pgtype.Float4ArrayOID,
		pgtype.Float8ArrayOID, pgtype.UUIDArrayOID, pgtype.ByteaArrayOID, pgtype.DateArrayOID, pgtype.TimeArrayOID, pgtype.TimestampArrayOID,
		pgtype.TimestamptzArrayOID:
		if len(raw) >= 4 && binary.BigEndian.Uint32(raw) > 1 {
			return nil, errors.New("arrays of arrays are not supported")
		}
	default:
		if _, ok := parameterKinds[oid]; !ok && raw != nil {
			return nil, fmt.Errorf("the binary format of the type with OID %d is not supported: send the value as text", oid)
		}
	}
	return c.convert(oid, raw, pgproto3.TextFormat)
}

// numericTooLarge reads the header of a binary numeric. Its bounds are loose: parseValue has the exact ones.
func numericTooLarge(raw []byte) bool {
	var h struct {
		Groups   uint16 // of four digits
		Weight   int16  // of the first group
		_, Scale uint16
	}
	_, err := binary.Decode(raw, binary.BigEndian, &h) // the codec reports a short value
	return err == nil && (max(h.Groups, h.Scale/4) > maxDigits || h.Weight > maxDigits || h.Weight < -maxDigits)
}

// numericsTooLarge is numericTooLarge for the elements of a binary array.
func numericsTooLarge(raw []byte) bool {
	const header = 20 // of one dimension
	if len(raw) >= 4 && binary.BigEndian.Uint32(raw) > 1 {
		return true
	}
	for raw = raw[min(header, len(raw)):]; len(raw) >= 4; {
		size := min(max(int(int32(binary.BigEndian.Uint32(raw))), 0), len(raw)-4)
		if numericTooLarge(raw[4 : 4+size]) {
			return true
		}
		raw = raw[4+size:]
	}
	return false
}

// convert changes a value from the other format to this one.
func (c *conn) convert(oid uint32, raw []byte, format int16) ([]byte, error) {
	switch oid {
	case pgtype.TextOID, pgtype.VarcharOID, pgtype.BPCharOID, pgtype.NameOID, pgtype.JSONOID, pgtype.QCharOID:
		return raw, nil
	}
	t, known := c.codecs.TypeForOID(oid)
	switch {
	case raw == nil:
		return nil, nil
	case oid == pgtype.JSONBOID && format == pgproto3.BinaryFormat: // the codec would round numbers
		return append([]byte(jsonbVersion), raw...), nil
	case oid == pgtype.JSONBOID:
		return raw[min(len(raw), len(jsonbVersion)):], nil
	case oid == pgtype.JSONBArrayOID || oid == pgtype.JSONArrayOID:
		return nil, errorf("0A000", "an array of JSON must be fetched in the format of its cursor")
	case !known:
		return nil, errorf("0A000", "the binary format of the type with OID %d is not supported: cast the value to text", oid)
	}
	v, err := t.Codec.DecodeValue(c.codecs, oid, pgproto3.BinaryFormat-format, raw)
	if err != nil {
		return nil, err
	}
	return c.codecs.Encode(oid, format, v, []byte{})
}

// argument is the value of a slot (I3).
func (c *conn) argument(p *portal, x *ast.Parameter) (types.Type, types.Value, error) {
	t, text := p.types[x], x.Text
	if x.Number > 0 {
		if p.arguments[x.Number-1] == nil {
			return t, nil, nil
		}
		text = string(p.arguments[x.Number-1])
	}
	if t.Kind == types.Decimal {
		t = decimalTypeOf(text)
	}
	v, ok := parseValue(t, text, c.zone)
	if t.Kind == types.Array {
		t, v, ok = c.parseArray(t, text)
	}
	switch {
	case ok:
		return t, v, nil
	case x.Number > 0:
		return t, nil, errorf("22P02", "parameter $%d: cannot parse %.40q as %v", x.Number, text, t)
	}
	return t, nil, errorf("22P02", "cannot parse %.40q as %v", text, t)
}

// decimalTypeOf is the smallest type that holds a number exactly. Its precision may be too large for a DECIMAL.
func decimalTypeOf(text string) types.Type {
	digits, exponent, _ := strings.Cut(strings.ToLower(strings.TrimSpace(text)), "e")
	whole, fraction, _ := strings.Cut(strings.TrimLeft(digits, "+-0"), ".")
	shift, _ := strconv.ParseInt(exponent, 10, 16) // 0 if absent; parsing the value refuses an invalid one
	scale := max(len(fraction)-int(shift), 0)
	return types.Type{Kind: types.Decimal, Precision: max(max(len(whole)+int(shift), 0)+scale, 1), Scale: scale}
}

// parseValue reads PostgreSQL's text format.
func parseValue(t types.Type, text string, zone *time.Location) (types.Value, bool) {
	switch trimmed := strings.TrimSpace(text); {
	case t.Kind == types.Boolean:
		return pgcatalog.ParseBool(text)
	case t.IsWhole():
		n, err := strconv.ParseInt(trimmed, 10, 8<<(t.Kind-types.TinyInt))
		return n, err == nil
	case t.IsFloating():
		f, err := strconv.ParseFloat(trimmed, 32<<(t.Kind-types.Float))
		return f, err == nil
	case t.Kind == types.Decimal:
		if t.Precision > maxDigits {
			return nil, false
		}
		d, ok, fits := types.ParseDecimal(trimmed, t.Scale, t.Precision)
		return d, ok && fits
	case t.IsBytes():
		digits, isHex := strings.CutPrefix(text, `\x`)
		if !isHex {
			return text, !strings.Contains(text, `\`)
		}
		raw, err := hex.DecodeString(digits)
		return string(raw), err == nil
	case t.IsTemporal():
		return parseTemporal(t, trimmed, zone)
	}
	return text, utf8.ValidString(text)
}

// parseTemporal ignores an offset unless t has a zone, as PostgreSQL does.
func parseTemporal(t types.Type, text string, zone *time.Location) (types.Value, bool) {
	if t.Kind != types.TimestampLtz {
		zone = time.UTC
	}
	if t.Kind == types.Time {
		text = "1970-01-01 " + text
	}
	text = strings.NewReplacer("T", " ", " +", "+", " -", "-").Replace(text)
	for _, clock := range []string{" 15:04:05", "", " 15:04"} {
		for _, offset := range []string{"", "Z07:00", "Z07", "Z0700", "Z07:00:00"} {
			at, err := time.ParseInLocation(time.DateOnly+clock+offset, text, zone)
			if err != nil { // the next layout is tried
				continue
			}
			if offset == "" && t.Kind == types.TimestampLtz {
				naive, _ := time.Parse(time.DateOnly+clock, text) // it has this layout
				at = instantOf(naive, zone)
			}
			if t.IsTimestamp() && !t.Nanos() {
				at = at.Round(time.Microsecond)
			}
			days := types.Days(at.Year(), int(at.Month()), at.Day())
			nanos := int64((at.Hour()*60+at.Minute())*60+at.Second())*int64(time.Second) + int64(at.Nanosecond())
			switch t.Kind {
			case types.Date:
				return days, true
			case types.Time:
				return nanos, nanos%int64(math.Pow10(9-t.Precision)) == 0
			case types.Timestamp:
				return t.At(days, nanos), t.Holds(days)
			}
			return t.OfStd(at), t.Holds(days)
		}
	}
	return nil, false
}

// instantOf returns the time at which the clocks of a zone show what naive shows in UTC. As in PostgreSQL, a repeated time has the
// offset after the change of clocks, and a skipped one the offset before it.
func instantOf(naive time.Time, zone *time.Location) time.Time {
	offsetAt := func(t time.Time) time.Duration {
		_, seconds := t.In(zone).Zone()
		return time.Duration(seconds) * time.Second
	}
	offset := offsetAt(naive.Add(24 * time.Hour))
	if offsetAt(naive.Add(-offset)) != offset {
		offset = offsetAt(naive.Add(-24 * time.Hour))
	}
	return naive.Add(-offset).In(zone)
}

func quoteString(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// constant writes a value in Flink's dialect.
func constant(t types.Type, v types.Value, zone *time.Location) (string, error) {
	var literal string
	switch n, _ := v.(int64); {
	case v == nil:
		literal = "NULL"
	case t.Kind == types.Array:
		return arrayConstant(*t.Elem, v.([]types.Value), zone)
	case t.IsBytes():
		literal = fmt.Sprintf("X'%x'", v)
	case t.Kind == types.Time:
		literal = "TIME " + quoteString(types.TimeText(n, t.Precision))
	case t.Kind == types.TimestampLtz && t.OfMillis(t.Millis(n)) == n:
		literal = fmt.Sprintf("TO_TIMESTAMP_LTZ(%d, 3)", t.Millis(n))
	case t.Kind == types.TimestampLtz && t.Instant(t.Local(n, zone), zone) != n:
		return "", errors.New("an instant with microseconds in the repeated hour of a time zone is not supported: SET TIME ZONE 'UTC'")
	default:
		literal = quoteString(types.Text(t, v, zone))
	}
	return "CAST(" + literal + " AS " + t.Full() + ")", nil
}

// render is the statement of a portal in Flink's dialect.
func (c *conn) render(p *portal) (string, error) {
	constants, size := make([]string, len(p.template.Slots)), 0
	for i, slot := range p.template.Slots {
		t, v, err := c.argument(p, slot.Parameter)
		switch n, _ := v.(int64); {
		case err != nil:
			return "", err
		case slot.RowCount && (!t.IsWhole() || v == nil || n < 0):
			return "", errorf("2201W", "parameter $%d is a number of rows, so it must be an integer that is not negative", slot.Number)
		case slot.RowCount:
			constants[i] = strconv.FormatInt(n, 10)
		case slot.Number == 0 && t.IsText():
			constants[i] = "(" + quoteString(slot.Text) + ")"
		default:
			if constants[i], err = constant(t, v, c.zone); err != nil {
				return "", err
			}
		}
		if size += len(constants[i]); size > maxStatementBytes {
			return "", errorf("54000", "the arguments of a statement may have %d bytes, counted for each use", maxStatementBytes)
		}
	}
	return p.template.Render(constants)
}
