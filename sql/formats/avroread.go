package formats

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/types"
)

// AddAvroRow appends a row that has a value for each column. After an error, to is unchanged.
func AddAvroRow(to *Rows, columns []types.Field, r *avro.Row) error {
	to.Begin(insert)
	for i, v := range r.Values {
		if r.Cells != nil && !r.Cells[i].Boxed {
			if !to.defers(i) {
				setCell(to, i, &r.Cells[i])
			}
		} else if err := setAvro(to, i, &columns[i].Type, v); err != nil {
			to.Undo(to.Len() - 1)
			return fmt.Errorf("field %q: %w", columns[i].Name, err)
		}
	}
	if to.needsDeferred() {
		for i := range r.Cells {
			if to.defers(i) && !r.Cells[i].Boxed {
				setCell(to, i, &r.Cells[i])
			}
		}
	}
	return nil
}

func setCell(to *Rows, i int, c *avro.Cell) {
	switch {
	case c.Null:
	case to.forms[i] == types.Ints:
		to.SetInt(i, c.Int)
	case to.forms[i] == types.Floats:
		to.SetFloat(i, math.Float64frombits(uint64(c.Int)))
	default:
		to.SetBytes(i, c.Bytes)
	}
}

// addPacked appends the fields of a packed ROW as a row.
func addPacked(to *Rows, op operators.Op, columns []types.Field, packed []byte) {
	to.Begin(op)
	if setPacked(to, columns, packed, false); to.needsDeferred() {
		setPacked(to, columns, packed, true)
	}
}

// setPacked sets the columns that are deferred, or the others.
func setPacked(to *Rows, columns []types.Field, packed []byte, deferred bool) {
	u := types.NewUnpacker(str(packed))
	for i := range columns {
		switch t := &columns[i].Type; {
		case to.defers(i) != deferred:
			u.Skip(t)
		case u.Null():
		case to.forms[i] == types.Ints:
			to.SetInt(i, u.Int(t))
		case to.forms[i] == types.Floats:
			to.SetFloat(i, u.Float())
		default:
			to.SetBytes(i, bytesOf(u.Text(t)))
		}
	}
}

// SetRecord appends the row of a record that package avro or protobuf has read. After an error, to is unchanged.
func SetRecord(to *Rows, columns []types.Field, record map[string]any) error {
	return addRecord(to, insert, columns, record)
}

func addRecord(to *Rows, op operators.Op, columns []types.Field, record map[string]any) error {
	to.Begin(op)
	for i := range columns {
		c := &columns[i]
		v, there := record[c.Name]
		if !there && c.Type.NotNull {
			v = avro.Absent{Fields: sortedKeys(record)}
		}
		if err := setAvro(to, i, &c.Type, v); err != nil {
			to.Undo(to.Len() - 1)
			return fmt.Errorf("field %q: %w", c.Name, err)
		}
	}
	return nil
}

// setAvro sets column i of the last row. Values that have the column's own type are not boxed again.
func setAvro(to *Rows, i int, t *types.Type, v any) error {
	switch x := v.(type) {
	case nil:
		return nil
	case avro.Absent:
		if t.NotNull {
			return fmt.Errorf("the table wants %s, and the schema of the data has only %.500s", t, fmt.Sprint(x.Fields))
		}
		return nil
	case int32:
		if t.Kind == types.Int {
			to.SetInt(i, int64(x))
			return nil
		}
	case int64:
		if t.Kind == types.BigInt {
			to.SetInt(i, x)
			return nil
		}
	case float64:
		if t.Kind == types.Double {
			to.SetFloat(i, x)
			return nil
		}
	case string:
		if t.Kind == types.Varchar {
			to.SetText(i, x)
			return nil
		}
	}
	value, err := fromAvro(t, v)
	if err == nil {
		to.SetValue(i, value)
	}
	return err
}

// fromAvro converts a decoded value to the type t.
func fromAvro(t *types.Type, v any) (types.Value, error) {
	switch x := v.(type) {
	case nil:
		return nil, nil
	case bool:
		if t.Kind == types.Boolean {
			return v, nil
		}
		if t.IsText() {
			return strconv.FormatBool(x), nil
		}
	case int:
		return avroInt(t, int64(x))
	case int32:
		return avroInt(t, int64(x))
	case int64:
		return avroInt(t, x)
	case float32:
		return avroFloat(t, float64(x), 32)
	case float64:
		return avroFloat(t, x, 64)
	case avro.Temporal:
		return avroTemporal(t, x)
	case time.Time:
		return avroTime(t, x)
	case time.Duration:
		return avroClock(t, x)
	case avro.Decimal:
		return avroDecimal(t, x)
	case *big.Rat:
		return avroRat(t, x)
	case big.Rat:
		return avroRat(t, &x)
	case json.Number:
		return OfText(*t, string(x))
	case [16]byte: // a UUID
		if t.IsBytes() {
			return string(x[:]), nil
		}
		return OfText(*t, fmt.Sprintf("%x-%x-%x-%x-%x", x[:4], x[4:6], x[6:8], x[8:10], x[10:]))
	case string:
		if t.IsText() || t.IsBytes() {
			return v, nil
		}
		return OfText(*t, x)
	case []byte:
		if t.IsText() || t.IsBytes() {
			return string(x), nil
		}
		if t.Kind == types.Decimal { // as in Flink, bytes without a logical type have the scale of the column
			return avroDecimal(t, avro.Decimal{Unscaled: x, Scale: t.Scale})
		}
		return nil, misfit(t, "bytes", fmt.Sprintf("%x", x))
	case []any:
		return avroArray(t, x)
	case map[string]any:
		return avroFields(t, x)
	}
	return nil, misfit(t, "value", v)
}

// misfit is the error of a value that a column cannot hold.
func misfit(t *types.Type, what string, v any) error {
	return fmt.Errorf("cannot read the %s %.60s as %s", what, fmt.Sprint(v), t.Nullable())
}

// avroInt converts an integer without a logical type. In a temporal column it has the unit that the column would be written with.
func avroInt(t *types.Type, v int64) (types.Value, error) {
	fits := false
	switch {
	case t.Kind == types.TinyInt:
		fits = v == int64(int8(v))
	case t.Kind == types.SmallInt:
		fits = v == int64(int16(v))
	case t.Kind == types.Int, t.Kind == types.Date:
		fits = v == int64(int32(v))
	case t.Kind == types.BigInt:
		fits = true
	case t.Kind == types.Time && v == int64(int32(v)):
		return avroClock(t, time.Duration(v)*time.Millisecond)
	case t.IsTimestamp() && t.Precision <= 3:
		return avroTemporal(t, avro.Temporal{Stored: v, Unit: avro.TimestampMillis})
	case t.IsTimestamp():
		return t.Cut(v), nil
	case t.IsFloating():
		return OfFloat(*t, float64(v))
	case t.Kind == types.Decimal, t.IsText():
		return OfText(*t, strconv.FormatInt(v, 10))
	}
	if !fits {
		return nil, misfit(t, "integer", v)
	}
	return v, nil
}

func avroFloat(t *types.Type, f float64, bits int) (types.Value, error) {
	switch {
	case t.IsText():
		return types.FloatText(f, bits), nil
	case t.IsFloating(), t.Kind == types.Decimal:
		return OfFloat(*t, f)
	}
	return nil, misfit(t, "floating-point number", f)
}

func avroTemporal(t *types.Type, x avro.Temporal) (types.Value, error) {
	switch {
	case t.IsNumber() || t.IsText(): // as in Flink, the stored number, whatever its unit
		return avroInt(t, x.Stored)
	case x.IsClock():
		return avroClock(t, x.Clock())
	}
	return avroTime(t, x.Time())
}

func avroTime(t *types.Type, at time.Time) (types.Value, error) {
	switch {
	case t.IsTimestamp():
		return OfTime(*t, at)
	case t.Kind == types.Date:
		return avroInt(t, floorDays(at))
	case t.Kind == types.BigInt:
		return at.UnixMilli(), nil
	}
	return nil, misfit(t, "date or timestamp", at.Format(time.RFC3339Nano))
}

func avroClock(t *types.Type, d time.Duration) (types.Value, error) {
	if t.Kind != types.Time || d < 0 || d >= 24*time.Hour {
		return nil, misfit(t, "time", d)
	}
	return int64(d), nil
}

func floorDays(t time.Time) int64 {
	const day = 86_400
	s := t.Unix()
	return (s - ((s%day)+day)%day) / day
}

func avroDecimal(t *types.Type, d avro.Decimal) (types.Value, error) {
	if t.Kind == types.Decimal && d.Scale == t.Scale && len(d.Unscaled) > 0 && len(d.Unscaled) <= 8 {
		n := int64(int8(d.Unscaled[0]))
		for _, b := range d.Unscaled[1:] {
			n = n<<8 | int64(b)
		}
		if x := types.Of128(n); x.Fits(t.Precision) {
			return x, nil
		}
	}
	switch {
	case t.IsBytes():
		return string(d.Unscaled), nil
	case t.IsText():
		return d.Rat().FloatString(max(d.Scale, 0)), nil
	case len(d.Unscaled) > maxDecimalBytes:
		return nil, misfit(t, "decimal of", fmt.Sprint(len(d.Unscaled), " bytes"))
	}
	return avroRat(t, d.Rat())
}

// maxDecimalBytes is far above what a number column can hold. It keeps long bytes from being converted to digits.
const maxDecimalBytes = 1024

func avroRat(t *types.Type, r *big.Rat) (types.Value, error) {
	digits, _ := r.FloatPrec()
	return OfText(*t, r.FloatString(digits))
}

func avroArray(t *types.Type, items []any) (_ types.Value, err error) {
	if t.Kind != types.Array {
		return nil, fmt.Errorf("cannot read an array as %s", t.Nullable())
	}
	list := make([]types.Value, len(items))
	for i, item := range items {
		if list[i], err = fromAvro(t.Elem, item); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func avroFields(t *types.Type, m map[string]any) (_ types.Value, err error) {
	value := t.Elem
	switch {
	case t.Kind == types.Row:
		row := make([]types.Value, len(t.Fields))
		for i := range t.Fields {
			f := &t.Fields[i]
			if row[i], err = fromAvro(&f.Type, m[f.Name]); err != nil {
				return nil, fmt.Errorf("field %q: %w", f.Name, err)
			}
		}
		return row, nil
	case t.Kind == types.Multiset && t.Elem.IsText():
		value = &types.Type{Kind: types.Int}
	case t.Kind != types.Map || !t.Key.IsText():
		return nil, fmt.Errorf("cannot read a record or map as %s", t.Nullable())
	}
	entries := make([]types.Entry, 0, len(m))
	for _, k := range sortedKeys(m) {
		v, err := fromAvro(value, m[k])
		if err != nil {
			return nil, err
		}
		entries = append(entries, types.Entry{Key: k, Value: v})
	}
	return entries, nil
}
