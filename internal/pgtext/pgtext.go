package pgtext

import (
	"math"
	"strconv"
	"strings"
	"time"
)

// Numeric and Interval mark a string column of a result that holds the text of such a value, which no type of the engine can hold.
// The mark is in the field Interval of the column's type.
const (
	Numeric  = "numeric"
	Interval = "interval"
)

// Float is the shortest text that reads back as f, a number of 32 or 64 bits.
func Float(f float64, bits int) string {
	if math.IsInf(f, 0) {
		return strings.TrimPrefix(strconv.FormatFloat(f, 'g', -1, bits), "+") + "inity"
	}
	digits := 15
	if bits == 32 {
		digits = 6
	}
	text := strconv.FormatFloat(f, 'e', -1, bits)
	_, exponent, _ := strings.Cut(text, "e")
	if n, err := strconv.Atoi(exponent); err == nil && n >= -4 && n < digits { // NaN has no exponent
		return strconv.FormatFloat(f, 'f', -1, bits)
	}
	return text
}

const timestampLayout = "2006-01-02 15:04:05.999999"

// Timestamp is the text of a local time.
func Timestamp(t time.Time) string { return t.Format(timestampLayout) }

// Instant is the text of a time with its offset. Old offsets have seconds.
func Instant(t time.Time) string {
	return strings.TrimSuffix(strings.TrimSuffix(t.Format(timestampLayout+"-07:00:00"), ":00"), ":00")
}
