package journal

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Text returns a value that is not NULL as a string, for a store that has no type for it. Times have at least six fractional digits, and
// are in UTC. Bytes are in Base64, and arrays are JSON.
func Text(t types.Type, v types.Value) string {
	t.Precision = max(t.Precision, microseconds)
	switch sign := Infinity(t, v); {
	case sign > 0:
		return "infinity"
	case sign < 0:
		return "-infinity"
	case IsText(t):
		return v.(string)
	case t.IsBytes():
		return base64.StdEncoding.EncodeToString([]byte(v.(string)))
	case t.Kind == types.Array:
		return string(AppendJSON(nil, t, v))
	case t.Kind == types.Boolean:
		return strconv.FormatBool(v.(bool))
	case t.Kind == types.Time:
		return types.TimeText(v.(int64), t.Precision)
	}
	return types.Text(t, v, time.UTC)
}

// ChangesText reports whether widening a column makes the Text of its values stand for others: the 0.1 of a FLOAT is not that of a DOUBLE.
func ChangesText(e *replica.Edit) bool {
	return e.Change == replica.AlterColumnType && elementOf(*e.OldType).Kind == types.Float && elementOf(e.Field.Type).Kind == types.Double
}

// ParseText reverses Text.
// A decimal that t would round becomes replica.Inexact.
func ParseText(t types.Type, text string) (types.Value, error) {
	unsigned, negative := strings.CutPrefix(text, "-")
	switch {
	case IsText(t):
		return text, nil
	case unsigned == "infinity" && infinity(t) != 0 && negative:
		return -infinity(t), nil
	case unsigned == "infinity" && infinity(t) != 0:
		return infinity(t), nil
	case t.Kind == types.Decimal && exceedsScale(text, t.Scale):
		return replica.Inexact(t), nil
	case t.IsBytes():
		b, err := base64.StdEncoding.DecodeString(text)
		return string(b), err
	case t.Kind == types.Array:
		return ParseJSON(t, []byte(text))
	case (t.Kind == types.Date || t.IsTimestamp()) && (negative || strings.HasPrefix(text, "0000") || strings.Index(text, "-") > len("2006")):
		return parseFarYear(t, text)
	case t.IsTimestamp():
		if v, ok := t.ParseTimestamp(text, ' '); ok {
			return v, nil
		}
		return nil, fmt.Errorf("cannot parse %.60q as %s", text, t.Nullable())
	}
	return formats.OfText(t, text)
}

// exceedsScale reports whether a number has more digits after its point than a scale, without trailing zeros.
func exceedsScale(number string, scale int) bool {
	m := decimalOrClock.FindStringSubmatch(number)
	return m != nil && len(m[1]) > scale
}

// parseFarYear reads a date or a timestamp whose year is not positive, or has more than four digits.
func parseFarYear(t types.Type, text string) (types.Value, error) {
	var year, month, day int
	var clock time.Time
	date, timeOfDay, hasTime := strings.Cut(text, " ")
	_, err := fmt.Sscanf(date, "%d-%d-%d", &year, &month, &day)
	if err == nil && hasTime {
		clock, err = time.Parse(time.TimeOnly, timeOfDay)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot parse %.60q as %s", text, t.Nullable())
	case t.Kind == types.Date:
		return types.Days(year, month, day), nil
	}
	return t.OfStd(time.Date(year, time.Month(month), day, clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), time.UTC)), nil
}

// AppendJSON appends a value. What is no array, boolean, integer or finite floating-point number becomes the string of Text.
func AppendJSON(buf []byte, t types.Type, v types.Value) []byte {
	switch x := v.(type) {
	case nil:
		return append(buf, "null"...)
	case bool:
		return strconv.AppendBool(buf, x)
	case int64:
		if t.IsWhole() {
			return strconv.AppendInt(buf, x, 10)
		}
	case float64:
		if !math.IsNaN(x) && !math.IsInf(x, 0) {
			return append(buf, Text(t, v)...)
		}
	case []types.Value:
		buf = append(buf, '[')
		for i, element := range x {
			if i > 0 {
				buf = append(buf, ',')
			}
			buf = AppendJSON(buf, *t.Elem, element)
		}
		return append(buf, ']')
	}
	quoted, _ := json.Marshal(Text(t, v)) // a string can always be encoded
	return append(buf, quoted...)
}

// ParseJSON reverses AppendJSON. No text is NULL too.
func ParseJSON(t types.Type, text []byte) (_ types.Value, err error) {
	switch {
	case len(text) == 0 || string(text) == "null":
		return nil, nil
	case t.Kind == types.Array:
		var elements []json.RawMessage
		err = json.Unmarshal(text, &elements)
		list := make([]types.Value, len(elements))
		for i := 0; err == nil && i < len(list); i++ {
			list[i], err = ParseJSON(*t.Elem, elements[i])
		}
		return list, err
	case bytes.HasPrefix(text, []byte{'"'}):
		var s string
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, err
		}
		return ParseText(t, s)
	}
	return ParseText(t, string(text))
}
