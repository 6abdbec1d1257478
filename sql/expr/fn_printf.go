package expr

import (
	"cmp"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	define("PRINTF(text, any…) text?", prepared(printf), seesNulls)
	define("PRINTF(text) text?", prepared(printf), seesNulls)
}

// verb is %[argument$][flags][width][.precision]conversion of Java's Formatter.
var verb = regexp.MustCompile(`%(\d+\$)?([-#+ 0,(]*)(\d+)?(\.\d+)?([a-zA-Z%])`)

// verbWords is the size of one match of verb, in elements.
const verbWords = 2

// printf is NULL for a pattern that Java refuses, and for arguments that do not fit it.
func printf(*Call, *Env) any {
	var pattern string
	var verbs [][]int
	return textFunc(func(r *row) string {
		if r.null = r.isNull(0); r.null {
			return ""
		}
		if pattern != r.text(0) {
			r.checkElements(strings.Count(r.text(0), "%") * verbWords)
			pattern = strings.Clone(r.text(0))
			verbs = verb.FindAllStringSubmatchIndex(pattern, -1)
		}
		out, ok := r.printed(pattern, verbs)
		r.null = !ok
		return out
	})
}

func (r *row) printed(pattern string, verbs [][]int) (string, bool) {
	var out strings.Builder
	next, from := 0, 0
	for _, m := range verbs {
		between := pattern[from:m[0]]
		out.WriteString(between)
		group := func(i int) string {
			if m[2*i] < 0 {
				return ""
			}
			return pattern[m[2*i]:m[2*i+1]]
		}
		from = m[1]
		which, flags, width, precision, conversion := group(1), group(2), group(3), group(4), group(5)
		if strings.Contains(between, "%") || width == "" && strings.ContainsAny(flags, "-0") {
			return "", false
		}
		columns, ok := javaInt(width)
		digits, fits := javaInt(strings.TrimPrefix(precision, "."))
		if !ok || !fits {
			return "", false
		}
		if precision == "" {
			digits = -1
		}
		r.reserve(int64(out.Len()) + int64(columns))
		switch conversion {
		case "%":
			out.WriteString(padded("%", flags, columns))
			continue
		case "n":
			out.WriteByte('\n')
			continue
		}
		i := next + 1
		if which != "" {
			i, ok = javaInt(strings.TrimSuffix(which, "$"))
		} else {
			next++
		}
		if !ok || i < 1 || i >= len(r.args) {
			return "", false
		}
		text, ok := r.formatted(i, flags, digits, conversion)
		if !ok {
			return "", false
		}
		if conversion[0] < 'a' {
			text = strings.ToUpper(text)
		}
		if r.isNull(i) {
			flags = strings.ReplaceAll(flags, "0", "") // a NULL is padded with blanks
		}
		r.reserve(int64(out.Len() + len(text)))
		out.WriteString(padded(text, flags, columns))
	}
	out.WriteString(pattern[from:])
	return out.String(), !strings.Contains(pattern[from:], "%")
}

// javaInt parses digits, of which there may be none. ok is false if they exceed Java's int.
func javaInt(digits string) (n int, ok bool) {
	wide, err := strconv.ParseInt(cmp.Or(digits, "0"), 10, 32)
	return int(wide), err == nil
}

func padded(s, flags string, width int) string {
	missing := width - javatext.RuneCount(s)
	switch {
	case missing <= 0:
		return s
	case strings.Contains(flags, "-"):
		return s + strings.Repeat(" ", missing)
	case strings.Contains(flags, "0"):
		sign := ""
		if s != "" && (s[0] == '-' || s[0] == '+') {
			sign, s = s[:1], s[1:]
		}
		return sign + strings.Repeat("0", missing) + s
	}
	return strings.Repeat(" ", missing) + s
}

// formatted is argument i by a conversion, without its width. ok is false where the conversion does not take the argument.
// precision is -1 for none.
func (r *row) formatted(i int, flags string, precision int, conversion string) (text string, ok bool) {
	if strings.ContainsAny(conversion, "DFO") || !strings.Contains("sbcdxofeg", strings.ToLower(conversion)) {
		return "", false
	}
	if r.isNull(i) && conversion == "b" {
		return "false", true
	}
	if r.isNull(i) {
		return "null", true
	}
	t, v := r.typeOf(i), r.value(i)
	digits := 6
	if precision >= 0 {
		digits = precision
	}
	switch strings.ToLower(conversion) {
	case "s":
		s := types.JavaText(t, v)
		if precision >= 0 {
			s = javatext.FirstRunes(s, digits)
		}
		return s, true
	case "b":
		if b, ok := v.(bool); ok {
			return strconv.FormatBool(b), true
		}
		return "true", true
	case "c":
		if n, ok := v.(int64); ok && t.IsWhole() {
			return string(rune(n)), true
		}
		if s, ok := v.(string); ok && javatext.RuneCount(s) == 1 {
			return s, true
		}
		return "", false
	case "d":
		if !t.IsWhole() {
			return "", false
		}
		return signed(strconv.FormatInt(v.(int64), 10), flags), true
	case "x", "o":
		if !t.IsWhole() {
			return "", false
		}
		base := 16
		if strings.EqualFold(conversion, "o") {
			base = 8
		}
		n := uint64(v.(int64))
		if t.Kind != types.BigInt {
			n = uint64(uint32(n))
		}
		return strconv.FormatUint(n, base), true
	case "f", "e", "g":
		var f float64
		switch x := v.(type) {
		case float64:
			f = x
		case types.Int128:
			if strings.EqualFold(conversion, "f") {
				out, ok := x.Rescale(t.Scale, min(digits, types.MaxDigits), types.MaxDigits)
				if ok {
					return signed(out.Text(min(digits, types.MaxDigits)), flags), true
				}
			}
			f = x.Float(t.Scale)
		default:
			return "", false
		}
		if math.IsNaN(f) || math.IsInf(f, 0) {
			return types.FloatText(f, 64), true
		}
		if strings.EqualFold(conversion, "f") { // Java rounds what it would print, half up
			if x, ok, fits := types.ParseDecimal(types.FloatText(f, 64), min(digits, 20), types.MaxDigits); ok && fits {
				return signed(x.Text(min(digits, 20)), flags), true
			}
		}
		r.reserve(int64(digits))
		if strings.EqualFold(conversion, "g") {
			return signed(generalFloat(f, max(digits, 1)), flags), true
		}
		return signed(strconv.FormatFloat(f, strings.ToLower(conversion)[0], digits, 64), flags), true
	}
	return "", false
}

// generalFloat is Java's %g, which keeps the zeros at the end of its digits.
func generalFloat(f float64, digits int) string {
	const leastPlain = -4
	scientific := strconv.FormatFloat(f, 'e', digits-1, 64)
	exponent, _ := strconv.Atoi(scientific[strings.IndexByte(scientific, 'e')+1:]) // FormatFloat has written it
	if exponent < leastPlain || exponent >= digits {
		return scientific
	}
	return strconv.FormatFloat(f, 'f', digits-1-exponent, 64)
}

func signed(s, flags string) string {
	negative := strings.HasPrefix(s, "-")
	s = strings.TrimPrefix(s, "-")
	if strings.Contains(flags, ",") {
		whole, rest, point := strings.Cut(s, ".")
		for i := len(whole) - 3; i > 0; i -= 3 {
			whole = whole[:i] + "," + whole[i:]
		}
		if s = whole; point {
			s += "." + rest
		}
	}
	switch {
	case negative && strings.Contains(flags, "("):
		return "(" + s + ")"
	case negative:
		return "-" + s
	case strings.Contains(flags, "+"):
		return "+" + s
	case strings.Contains(flags, " "):
		return " " + s
	}
	return s
}
