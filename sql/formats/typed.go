package formats

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// This file converts values of sources that have types of their own: Avro, Parquet, databases. A value that its column cannot hold is an
// error, and never another value or NULL.

// OfText converts the text of a value.
func OfText(t types.Type, s string) (types.Value, error) {
	v, ok := ParseText(t, s)
	if t.Kind == types.Boolean {
		v, ok = types.ParseBool(s)
	}
	if !ok || v == nil {
		return nil, fmt.Errorf("%.60q is no %s", s, t.Nullable())
	}
	return v, nil
}

// OfFloat converts a floating-point number.
func OfFloat(t types.Type, f float64) (types.Value, error) {
	switch t.Kind {
	case types.Double:
		return f, nil
	case types.Float:
		return float64(float32(f)), nil
	}
	return OfText(t, strconv.FormatFloat(f, 'f', -1, 64))
}

// OfTime converts an instant to a timestamp type.
func OfTime(t types.Type, at time.Time) (types.Value, error) {
	if seconds := at.Unix(); max(seconds, -seconds) >= math.MaxInt64/1_000_000 {
		return nil, fmt.Errorf("%s is out of the range of %s", at.Format(time.DateTime), t.Nullable())
	}
	if !t.Holds(floorDays(at)) {
		return nil, fmt.Errorf("%s is outside the range of %s (the years 1678 to 2261); use a precision of at most 6",
			at.Format(time.DateTime), t.Nullable())
	}
	return t.OfStd(at), nil
}
