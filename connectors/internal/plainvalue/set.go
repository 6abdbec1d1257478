package plainvalue

import (
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Set sets the most common values without boxing them, with the results of jdbc.ParseValue. It reports false for
// all others.
func Set(rows *formats.Rows, i int, t *types.Type, text string) bool {
	var n int64
	var err error
	ok := true
	switch t.Kind {
	case types.Char, types.Varchar:
		rows.SetText(i, text)
		return true
	case types.Double:
		f, ok := types.ParseFloat(text, 64)
		if ok {
			rows.SetFloat(i, f)
		}
		return ok
	case types.BigInt:
		n, err = strconv.ParseInt(text, 10, 64)
	case types.Int:
		n, err = strconv.ParseInt(text, 10, 32)
	case types.Boolean:
		if ok = text == "t" || text == "f"; text == "t" {
			n = 1
		}
	case types.Decimal:
		x, parsed, fits := types.ParseDecimal(text, t.Scale, t.Precision)
		n, ok = int64(x.Lo), parsed && fits && t.Physical() == types.Ints
	case types.Timestamp, types.TimestampLtz:
		local, instant := strings.CutSuffix(text, "+00")
		n, ok = t.ParseTimestamp(local, ' ')
		ok = ok && instant == (t.Kind == types.TimestampLtz) && isCalendarDay(local)
	default:
		return false
	}
	if ok = ok && err == nil; ok {
		rows.SetInt(i, n)
	}
	return ok
}

// isCalendarDay reports whether a timestamp starts with a real date. MySQL can store February 31.
func isCalendarDay(text string) bool {
	const width = len("2006-01-02")
	if len(text) < width || text[7] != '-' {
		return false
	}
	if text[8:width] <= "28" {
		return true
	}
	_, ok := types.ParseDate(text[:width])
	return ok
}
