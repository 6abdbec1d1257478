package jdbc

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// fromDriver makes a value of what a driver has read.
func fromDriver(t types.Type, v any) (types.Value, error) {
	switch x := v.(type) {
	case nil:
		return nil, nil
	case bool:
		if t.Kind == types.Boolean {
			return x, nil
		}
		v = fmt.Sprint(x)
	case int64:
		switch {
		case t.Kind == types.BigInt, t.Kind == types.Int && x == int64(int32(x)): // others are checked as texts
			return x, nil
		case t.Kind == types.Boolean:
			return x != 0, nil
		}
	case float32:
		return fromDriver(t, float64(x))
	case float64:
		if t.IsNumber() {
			return formats.OfFloat(t, x)
		}
	case time.Time:
		switch t.Kind {
		case types.Date:
			return types.Days(x.Year(), int(x.Month()), x.Day()), nil
		case types.TimestampLtz:
			return formats.OfTime(t, x)
		case types.Timestamp: // what its clock shows
			return formats.OfTime(t, time.Date(x.Year(), x.Month(), x.Day(), x.Hour(), x.Minute(), x.Second(), x.Nanosecond(), time.UTC))
		}
		v = x.Format(time.RFC3339Nano)
	case []byte:
		v = string(x)
	}
	text := fmt.Sprint(v)
	if t.IsText() || t.IsBytes() {
		return text, nil
	}
	if t.Kind == types.Boolean && len(text) == 1 && text[0] <= 1 { // BIT(1)
		return text[0] == 1, nil
	}
	return formats.OfText(t, text)
}

// toDriver makes what drivers take for a value.
func toDriver(t types.Type, v types.Value) any {
	switch x := v.(type) {
	case nil, bool, float64:
		return v
	case types.Int128:
		return x.Text(t.Scale)
	case string:
		if t.IsBytes() {
			return []byte(x)
		}
		return x
	case int64:
		switch t.Kind {
		case types.Date:
			return types.DateText(x)
		case types.Time:
			return types.TimeText(x, 6)
		case types.Timestamp, types.TimestampLtz:
			return t.Std(x)
		}
	}
	return v
}
