package rowdata

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// FromMillis is ms × unit, saturated.
func FromMillis(ms flow.Time, unit int64) int64 {
	switch {
	case int64(ms) > math.MaxInt64/unit:
		return math.MaxInt64
	case int64(ms) < math.MinInt64/unit:
		return math.MinInt64
	}
	return int64(ms) * unit
}

// MillisUnit is how many units of a time type are a millisecond.
func MillisUnit(t types.Type) int64 {
	if t.Precision > microPrecision {
		return 1_000_000
	}
	return 1_000
}

// ToMillis is FloorDiv by a MillisUnit. A division by a constant is several times as fast as one by a variable.
func ToMillis(v, unit int64) int64 {
	if unit == 1_000 {
		return FloorDiv(v, 1_000)
	}
	return FloorDiv(v, 1_000_000)
}

// microPrecision is the largest precision of times that are kept in microseconds.
const microPrecision = 6

// FloorDiv divides, and rounds down.
func FloorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}

// MillisPerDay is how far apart dates are in an order by intervals.
const MillisPerDay = 24 * 60 * 60 * 1000

// EpochTime is a value of a time column, of which unit are a millisecond, as the time of watermarks. toEpoch may be nil.
func EpochTime(v, unit int64, toEpoch func(ms int64) int64) flow.Time {
	if toEpoch != nil {
		return flow.Time(toEpoch(ToMillis(v, unit)))
	}
	return flow.Time(ToMillis(v, unit))
}
