package rowdata

import (
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// microPrecision is the largest precision of times that are stored in microseconds. Finer times are stored in nanoseconds.
const microPrecision = 6

// MillisPerDay is the length of a day, and so the distance between two consecutive dates in a RANGE frame.
const MillisPerDay = 24 * 60 * 60 * 1000

// MillisUnit returns how many stored units of a time type make a millisecond.
func MillisUnit(t types.Type) int64 {
	if t.Precision > microPrecision {
		return 1_000_000
	}
	return 1_000
}

// ToMillis converts the value of a time column with the given MillisUnit to milliseconds, rounding down. It has a
// branch for each unit, because a division by a constant is several times as fast as one by a variable.
func ToMillis(v, unit int64) int64 {
	if unit == 1_000 {
		return FloorDiv(v, 1_000)
	}
	return FloorDiv(v, 1_000_000)
}

// FromMillis converts milliseconds to the value of a time column with the given MillisUnit. It saturates on overflow.
func FromMillis(ms flow.Time, unit int64) int64 {
	switch {
	case int64(ms) > math.MaxInt64/unit:
		return math.MaxInt64
	case int64(ms) < math.MinInt64/unit:
		return math.MinInt64
	}
	return int64(ms) * unit
}

// EpochTime converts the value of a time column with the given MillisUnit to the time of watermarks. toEpoch converts
// from local time, and may be nil.
func EpochTime(v, unit int64, toEpoch func(ms int64) int64) flow.Time {
	if toEpoch != nil {
		return flow.Time(toEpoch(ToMillis(v, unit)))
	}
	return flow.Time(ToMillis(v, unit))
}

// FloorDiv divides by a positive b, and rounds down.
func FloorDiv(a, b int64) int64 {
	q := a / b
	if a%b < 0 {
		q--
	}
	return q
}
