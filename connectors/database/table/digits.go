package table

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// floatDigits is the most significant digits that PostgreSQL prints for a real.
const floatDigits = 9

// losesDigits reports whether a type would round a value. Either the engine has no wider type, or a migration has widened the column.
// A TIME keeps all digits of its source, whatever its precision is.
func (p *changesTable) losesDigits(t *types.Type, text string) bool {
	switch t.Kind {
	case types.TinyInt, types.SmallInt, types.Int, types.BigInt:
		return decimalsOf(text) > 0
	case types.Decimal:
		return decimalsOf(text) > t.Scale
	case types.Timestamp, types.TimestampLtz:
		return decimalsOf(text) > t.Precision
	case types.Date:
		_, clock, _ := strings.Cut(text, " ")
		return strings.ContainsAny(clock, "123456789")
	case types.Float:
		digits, _, _ := strings.Cut(text, "e")
		digits = strings.Trim(digits, "-0.")
		return !p.isMySQL() && len(digits)-strings.Count(digits, ".") > floatDigits
	case types.Array:
		for t.Kind == types.Array {
			t = t.Elem
		}
		for element := range strings.SplitSeq(text[strings.IndexByte(text, '{')+1:], ",") {
			if p.losesDigits(t, strings.Trim(element, `{}"`)) {
				return true
			}
		}
	default:
	}
	return false
}

// decimalsOf counts the digits after the point, without trailing zeros.
func decimalsOf(text string) (n int) {
	point := strings.IndexByte(text, '.')
	for i := point + 1; point >= 0 && i < len(text) && text[i]-'0' <= 9; i++ {
		if text[i] != '0' {
			n = i - point
		}
	}
	return n
}

func errExcessDigits(t types.Type, text string) error {
	return fmt.Errorf("%.60s has more digits than %v keeps: if the column was widened, compute its readers again with ALTER MATERIALIZED "+
		"TABLE … AS; otherwise round it at the source, or run ALTER CATALOG … SET ('scan.excess-digits' = 'round')", text, t.Nullable())
}
