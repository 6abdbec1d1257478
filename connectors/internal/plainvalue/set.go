package plainvalue

import (
	"math"
	"strings"

	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Set sets the most common values without boxing them, with the results of jdbc.ParseValue. It reports false for
// all others. It keeps text only as the value of a string.
func Set(rows *formats.Rows, i int, t *types.Type, text string) bool {
	var n int64
	var ok bool
	switch t.Kind {
	case types.Char, types.Varchar:
		rows.SetText(i, text)
		return true
	case types.Double:
		f, ok := double(text)
		if ok {
			rows.SetFloat(i, f)
		}
		return ok
	case types.BigInt:
		n, ok = integer(text, math.MaxInt64)
	case types.Int:
		n, ok = integer(text, math.MaxInt32)
	case types.SmallInt:
		n, ok = integer(text, math.MaxInt16)
	case types.Boolean:
		ok = text == "t" || text == "f"
		if text == "t" {
			n = 1
		}
	case types.Decimal:
		n, ok = decimal(t, text)
	case types.Date:
		n, ok = date(text)
	case types.Timestamp, types.TimestampLtz:
		local, instant := strings.CutSuffix(text, "+00")
		n, ok = timestamp(t, local)
		ok = ok && instant == (t.Kind == types.TimestampLtz)
	}
	if ok {
		rows.SetInt(i, n)
	}
	return ok
}
