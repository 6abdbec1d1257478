package jdbc

import (
	"database/sql"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// asPrinted returns the text that the server prints for a value, where the driver's own form would give a column of
// the type t another value than change data capture does. It returns all other values unchanged.
func asPrinted(t types.Type, stored *sql.ColumnType, v any) any {
	switch x := v.(type) {
	case float32:
		return floatText(float64(x), 32, t)
	case float64:
		if stored.DatabaseTypeName() == "FLOAT4" {
			return floatText(x, 32, t)
		} else if t.IsText() && stored.DatabaseTypeName() == "FLOAT8" {
			return floatText(x, 64, t)
		}
	case []byte:
		if (t.IsNumber() || t.Kind == types.Boolean) && stored.DatabaseTypeName() == "BIT" {
			var n uint64
			for _, b := range x {
				n = n<<8 | uint64(b)
			}
			if t.Kind == types.Boolean {
				return n != 0
			}
			return strconv.FormatUint(n, 10)
		}
	case time.Time:
		if t.IsText() {
			return timeText(x.UTC(), stored)
		}
	}
	return v
}

// floatText is the shortest text that identifies a number of so many bits.
func floatText(f float64, bits int, t types.Type) string {
	plainBelow := 1e15
	if bits == 32 {
		plainBelow = 1e6
	}
	switch abs := math.Abs(f); {
	case math.IsInf(f, 0) || math.IsNaN(f):
		return types.FloatText(f, bits)
	case t.IsText() && abs != 0 && (abs < 1e-4 || abs >= plainBelow):
		return strconv.FormatFloat(f, 'e', -1, bits)
	}
	return strconv.FormatFloat(f, 'f', -1, bits)
}

func timeText(at time.Time, stored *sql.ColumnType) string {
	layout, era := "-01-02 15:04:05.999999", ""
	switch digits, _, fixed := stored.DecimalSize(); {
	case stored.DatabaseTypeName() == "DATE":
		layout = "-01-02"
	case stored.DatabaseTypeName() == "TIMESTAMPTZ":
		layout += "-07"
	case fixed && digits > 0 && digits <= 6: // MySQL prints trailing zeros. PostgreSQL's driver reports a precision of 0
		layout = "-01-02 15:04:05." + strings.Repeat("0", int(digits))
	}
	year := at.Year()
	if year <= 0 {
		year, era = 1-year, " BC"
	}
	digits := strconv.Itoa(year)
	return strings.Repeat("0", max(0, 4-len(digits))) + digits + at.Format(layout) + era
}
