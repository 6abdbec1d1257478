package table

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// checkType refuses the types that have no counterpart in BSON.
func checkType(t types.Type, written bool) error {
	switch t.Kind {
	case types.Array:
		return checkType(*t.Elem, written)
	case types.Map:
		if !t.Key.IsText() {
			return fmt.Errorf("the keys of %s become field names, and must be strings", t)
		}
		return checkType(*t.Elem, written)
	case types.Row:
		for _, f := range t.Fields {
			if err := checkType(f.Type, written); err != nil {
				return err
			}
		}
	case types.Time:
		if written {
			return errors.New("BSON has no type for TIME: cast it to STRING")
		}
	case types.Multiset, types.Raw, types.Variant, types.Symbol, types.Null:
		return fmt.Errorf("BSON has no type for %s: declare the column as STRING", t)
	}
	return nil
}

// decoder turns documents into rows. It converts a number to another numeric type only if the value fits.
type decoder struct {
	columns []connector.Column
	byName  map[string]int
	order   []int // the column of each element of the previous document, or -1, which saves most map lookups
	zone    *time.Location
	text    textFunc
}

// textFunc returns the text of a value that is not a string, for a STRING column.
type textFunc func(v bsoncore.Value, zone *time.Location) (string, error)

func newDecoder(columns []connector.Column, zone *time.Location, text textFunc) (*decoder, error) {
	d := &decoder{columns: columns, byName: map[string]int{}, zone: zone, text: text}
	for i, c := range columns {
		if c.Metadata != "" {
			continue
		}
		if err := checkType(c.Type, false); err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
		d.byName[c.Name] = i
	}
	return d, nil
}

var errMalformed = errors.New("the document is not valid BSON")

// eachElement visits the elements of a document or an array.
func eachElement(doc []byte, visit func(name []byte, v bsoncore.Value) error) error {
	if len(doc) < 5 {
		return errMalformed
	}
	for rest := doc[4:]; len(rest) > 1; {
		element, after, ok := bsoncore.ReadElement(rest)
		if rest = after; !ok {
			return errMalformed
		}
		name := element.KeyBytes()
		if err := visit(name, bsoncore.Value{Type: bsoncore.Type(element[0]), Data: element[len(name)+2:]}); err != nil {
			return err
		}
	}
	return nil
}

func isNull(v bsoncore.Value) bool {
	return v.Type == bsoncore.TypeNull || v.Type == bsoncore.TypeUndefined
}

// add appends the row of a document. A missing field is NULL. After an error, rows is as it was.
func (d *decoder) add(rows *formats.Rows, op operators.Op, doc bson.Raw) error {
	rows.Begin(op)
	n := 0
	err := eachElement(doc, func(name []byte, v bsoncore.Value) error {
		if n == len(d.order) {
			d.order = append(d.order, -1)
		}
		i := d.order[n]
		if i < 0 || d.columns[i].Name != string(name) {
			var ok bool
			if i, ok = d.byName[string(name)]; !ok {
				i = -1
			}
			d.order[n] = i
		}
		if n++; i < 0 || isNull(v) {
			return nil
		}
		if err := d.set(rows, i, v); err != nil {
			return fmt.Errorf("column %s: %w", d.columns[i].Name, err)
		}
		return nil
	})
	for i := 0; i < len(d.columns) && err == nil && op != operators.Delete; i++ {
		if c := &d.columns[i]; c.Type.NotNull && c.Metadata == "" && rows.Batch.Columns[i].Null(rows.Len()-1) {
			err = fmt.Errorf("column %s is NOT NULL, but the field is missing or null", c.Name)
		}
	}
	if err != nil {
		rows.Undo(rows.Len() - 1)
		return fmt.Errorf("_id %.200s: %w", doc.Lookup("_id"), err)
	}
	return nil
}

// set avoids boxing the most common values.
func (d *decoder) set(rows *formats.Rows, i int, v bsoncore.Value) error {
	switch t := &d.columns[i].Type; {
	case v.Type == bsoncore.TypeString && t.Kind == types.Varchar:
		rows.SetBytes(i, v.Data[4:len(v.Data)-1])
	case v.Type == bsoncore.TypeDouble && t.Kind == types.Double:
		rows.SetFloat(i, v.Double())
	case t.Kind == types.BigInt || t.Kind == types.Int:
		n, err := integer(t, v)
		rows.SetInt(i, n)
		return err
	case t.Kind == types.Timestamp || t.Kind == types.TimestampLtz:
		n, err := d.temporal(t, v)
		rows.SetInt(i, n)
		return err
	default:
		value, err := d.value(t, v)
		if err != nil {
			return err
		}
		rows.SetValue(i, value)
	}
	return nil
}

func mismatch(t *types.Type, v bsoncore.Value) error {
	return fmt.Errorf("cannot read the %s %.100s as %s", v.Type, v, t)
}

func (d *decoder) value(t *types.Type, v bsoncore.Value) (types.Value, error) {
	switch {
	case v.Type == 0 || isNull(v):
		if t.NotNull {
			return nil, fmt.Errorf("a missing or null value cannot be read as %s", t)
		}
		return nil, nil
	case t.IsText():
		if s, ok := v.StringValueOK(); ok {
			return s, nil
		} else if id, ok := v.ObjectIDOK(); ok {
			return hex.EncodeToString(id[:]), nil
		}
		return d.text(v, d.zone)
	case t.IsWhole() || t.IsInterval():
		return integer(t, v)
	case t.IsFloating():
		return floating(t, v)
	case t.IsTemporal():
		return d.temporal(t, v)
	case t.Kind == types.Decimal:
		if x, ok, fits := types.ParseDecimal(numberText(v), t.Scale, t.Precision); ok && fits {
			return x, nil
		}
	case t.Kind == types.Boolean && v.Type == bsoncore.TypeBoolean:
		return v.Boolean(), nil
	case t.IsBytes() && v.Type == bsoncore.TypeBinary:
		_, data := v.Binary()
		return string(data), nil
	case t.Kind == types.Array && v.Type == bsoncore.TypeArray, t.Kind == types.Map && v.Type == bsoncore.TypeEmbeddedDocument:
		return d.collection(t, v)
	case t.Kind == types.Row && v.Type == bsoncore.TypeEmbeddedDocument:
		values := make([]types.Value, len(t.Fields))
		for i := range t.Fields {
			var err error
			if values[i], err = d.value(&t.Fields[i].Type, v.Document().Lookup(t.Fields[i].Name)); err != nil {
				return nil, fmt.Errorf("field %s: %w", t.Fields[i].Name, err)
			}
		}
		return values, nil
	}
	return nil, mismatch(t, v)
}

func (d *decoder) collection(t *types.Type, v bsoncore.Value) (types.Value, error) {
	values, entries, seen := []types.Value{}, []types.Entry{}, map[string]int{}
	err := eachElement(v.Data, func(name []byte, v bsoncore.Value) error {
		value, err := d.value(t.Elem, v)
		if err != nil {
			return fmt.Errorf("element %s: %w", name, err)
		}
		if t.Kind == types.Array {
			values = append(values, value)
		} else if at, twice := seen[string(name)]; twice {
			entries[at].Value = value
		} else {
			seen[string(name)], entries = len(entries), append(entries, types.Entry{Key: string(name), Value: value})
		}
		return nil
	})
	if t.Kind == types.Array {
		return values, err
	}
	return entries, err
}

// numberText returns "" for a value that is no number.
func numberText(v bsoncore.Value) string {
	switch v.Type {
	case bsoncore.TypeInt32, bsoncore.TypeInt64:
		return strconv.FormatInt(v.AsInt64(), 10)
	case bsoncore.TypeDouble:
		return strconv.FormatFloat(v.Double(), 'g', -1, 64)
	case bsoncore.TypeDecimal128:
		return bson.NewDecimal128(v.Decimal128()).String()
	}
	return ""
}

func integer(t *types.Type, v bsoncore.Value) (n int64, err error) {
	ok := true
	switch v.Type {
	case bsoncore.TypeInt32:
		n = int64(v.Int32())
	case bsoncore.TypeInt64:
		n = v.Int64()
	case bsoncore.TypeDouble:
		f := v.Double()
		n, ok = int64(f), f == math.Trunc(f) && f >= math.MinInt64 && f < math.MaxInt64
	default:
		exact, isNumber := new(big.Rat).SetString(numberText(v))
		if ok = isNumber && exact.IsInt() && exact.Num().IsInt64(); ok {
			n = exact.Num().Int64()
		}
	}
	switch t.Kind {
	case types.TinyInt:
		ok = ok && n == int64(int8(n))
	case types.SmallInt:
		ok = ok && n == int64(int16(n))
	case types.Int, types.IntervalMonths:
		ok = ok && n == int64(int32(n))
	}
	if !ok {
		return 0, mismatch(t, v)
	}
	return n, nil
}

func floating(t *types.Type, v bsoncore.Value) (types.Value, error) {
	bits := 64
	if t.Kind == types.Float {
		bits = 32
	}
	f, err := strconv.ParseFloat(numberText(v), bits)
	if err != nil {
		return nil, mismatch(t, v)
	}
	return f, nil
}

var localMillis = types.Type{Kind: types.Timestamp, Precision: 3}

func (d *decoder) temporal(t *types.Type, v bsoncore.Value) (int64, error) {
	ms, ok := v.DateTimeOK()
	if seconds, _, isTimestamp := v.TimestampOK(); isTimestamp {
		ms = int64(seconds) * 1000
	} else if !ok {
		return 0, mismatch(t, v)
	}
	if t.Kind == types.Timestamp || t.Kind == types.TimestampLtz {
		return connector.TimestampOfMillis(t, ms, d.zone)
	}
	local, err := connector.TimestampOfMillis(&localMillis, ms, d.zone)
	days, nanos := localMillis.Split(local)
	if t.Kind == types.Date {
		return days, err
	}
	return nanos - nanos%int64(math.Pow10(9-t.Precision)), err
}

// valueField wraps a value that is no string in the text of a STRING column.
const valueField = "_value"

// extendedJSON returns {"_value":…}.
func extendedJSON(v bsoncore.Value, canonical bool) (string, error) {
	text, err := bson.MarshalExtJSON(bson.Raw(bsoncore.BuildDocument(nil, bsoncore.AppendValueElement(nil, valueField, v))), canonical, false)
	return string(text), err
}

// wrappedText is for the connector 'mongodb', which can write the text back with its BSON type.
func wrappedText(v bsoncore.Value, _ *time.Location) (string, error) {
	text, err := extendedJSON(v, true)
	return spaced(text), err
}

// spaced adds the blanks that Java's driver writes after colons and commas, so that texts equal those of Flink.
func spaced(compact string) string {
	var b strings.Builder
	quoted, escaped := false, false
	for _, c := range []byte(compact) {
		b.WriteByte(c)
		switch {
		case escaped:
			escaped = false
		case c == '\\':
			escaped = true
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ':' || c == ','):
			b.WriteByte(' ')
		}
	}
	return b.String()
}

// plainText is for 'mongodb-cdc': numbers, UUIDs and dates in their usual form, and the rest as relaxed Extended JSON.
func plainText(v bsoncore.Value, zone *time.Location) (string, error) {
	switch v.Type {
	case bsoncore.TypeDouble:
		return types.FloatText(v.Double(), 64), nil
	case bsoncore.TypeInt32, bsoncore.TypeInt64, bsoncore.TypeDecimal128:
		return numberText(v), nil
	case bsoncore.TypeDateTime:
		return time.UnixMilli(v.DateTime()).In(zone).Format(time.RFC3339Nano), nil
	case bsoncore.TypeBinary:
		subtype, b := v.Binary()
		if subtype == bson.TypeBinaryUUID && len(b) == 16 {
			return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
		}
		return hex.EncodeToString(b), nil
	}
	text, err := extendedJSON(v, false)
	return spaced(strings.TrimSuffix(strings.TrimPrefix(text, `{"`+valueField+`":`), "}")), err
}
