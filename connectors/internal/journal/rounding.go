package journal

import (
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// The types of PostgreSQL, MySQL and ClickHouse that round a value, where they could refuse it. They are matched in lower case.
var (
	wrappers       = regexp.MustCompile(`^(?:(?:nullable|lowcardinality|array)\()*`)
	withFraction   = regexp.MustCompile(`^(?:(?:numeric|decimal|double|float)\(\d+, ?|(?:timestamp|time|datetime|datetime64)\()(\d+)`)
	noFraction     = regexp.MustCompile(`^(?:(?:tiny|small|medium|big)?int(?:eger)?\b|(?:timestamp|time|datetime)(?:$|\)|\('| /))`)
	singleFloat    = regexp.MustCompile(`^(?:real|float|float32)\b`)
	doubleFloat    = regexp.MustCompile(`^(?:double|float64)\b`)
	onlyDay        = regexp.MustCompile(`^date(?:32)?\b`)
	decimalOrClock = regexp.MustCompile(`^[-+\d :]*\.(\d*[1-9])?0*$`)
)

// CheckRounding refuses a Write with a value that its column would round. That can happen in a table that the sink has not created.
// declared has the server's types of the table's columns, by name.
func (s *Step) CheckRounding(declared map[string]string) error {
	for at, f := range s.Fields {
		rounds := roundingOf(elementOf(f.Type), declared[f.Name])
		for i := 0; rounds != nil && i < len(s.Rows); i++ {
			if v := s.Rows[i].Values[at]; anyElement(v, rounds) {
				return Refusef("column %s has the type %s, which would round the value %.60s; widen it, or round the value by a projection",
					f.Name, declared[f.Name], Text(f.Type, v))
			}
		}
	}
	return nil
}

// anyElement tests a value, or all elements of an array. It leaves out NULL.
func anyElement(v types.Value, test func(types.Value) bool) bool {
	list, isArray := v.([]types.Value)
	for _, element := range list {
		if anyElement(element, test) {
			return true
		}
	}
	return !isArray && v != nil && test(v)
}

// roundingOf returns the test of whether a server's type rounds a value of t, or nil if it rounds none.
func roundingOf(t types.Type, declared string) func(types.Value) bool {
	declared = wrappers.ReplaceAllString(strings.ToLower(declared), "")
	fraction, bits := fractionRoundingOf(t, declared), 0
	if singleFloat.MatchString(declared) {
		bits = 32
	} else if doubleFloat.MatchString(declared) {
		bits = 64
	}
	if bits == 0 || !t.IsWhole() && t.Kind != types.Decimal {
		return fraction
	}
	return func(v types.Value) bool { return !printsAsFloat(Text(t, v), bits) || fraction != nil && fraction(v) }
}

// printsAsFloat reports whether a number is equal to the shortest text of the nearest float, as 0.10 is.
func printsAsFloat(number string, bits int) bool {
	x, err := strconv.ParseFloat(number, bits)
	if strings.Contains(number, ".") {
		number = strings.TrimSuffix(strings.TrimRight(number, "0"), ".")
	}
	return err == nil && strconv.FormatFloat(x, 'f', -1, bits) == number
}

// fractionRoundingOf is roundingOf for the digits after the point.
func fractionRoundingOf(t types.Type, declared string) func(types.Value) bool {
	if t.IsWhole() || t.IsBytes() || t.Kind == types.Boolean || t.Kind == types.Date {
		return nil
	}
	digits := 0
	switch m := withFraction.FindStringSubmatch(declared); {
	case m != nil:
		digits, _ = strconv.Atoi(m[1]) // the pattern has only digits
	case singleFloat.MatchString(declared) && t.Kind == types.Double:
		return func(v types.Value) bool { x := v.(float64); return float64(float32(x)) != x && !math.IsNaN(x) }
	case onlyDay.MatchString(declared) && t.IsTimestamp():
		return func(v types.Value) bool {
			_, clock, _ := strings.Cut(Text(t, v), " ")
			return strings.Trim(clock, "0:.") != ""
		}
	case !noFraction.MatchString(declared):
		return nil
	}
	if t.Kind == types.Decimal && t.Scale <= digits || t.IsTemporal() && t.Precision <= digits {
		return nil
	}
	return func(v types.Value) bool { return fractionDigits(t, v) > digits }
}

// fractionDigits counts the digits after the decimal point, without trailing zeros. A string has none unless it is a number or a time.
func fractionDigits(t types.Type, v types.Value) int {
	var text string
	switch t.Kind {
	case types.Float:
		text = strconv.FormatFloat(v.(float64), 'f', -1, 32)
	case types.Double:
		text = strconv.FormatFloat(v.(float64), 'f', -1, 64)
	default:
		text = Text(t, v)
	}
	if m := decimalOrClock.FindStringSubmatch(text); m != nil {
		return len(m[1])
	}
	return 0
}
