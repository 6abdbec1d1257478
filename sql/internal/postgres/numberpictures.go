package postgres

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// numberPicture is a template of to_char for a number. 'FM$9,990.00MI' has the prefix "$", the integer "9,990", the fraction "00" and the
// suffix "MI". A 0 always prints a digit, whereas a 9 prints no leading zero. FM removes the padding, and the fraction's trailing zeros at
// a 9.
type numberPicture struct {
	compact           bool // FM
	integer, fraction string
	prefix, suffix    string // literal text, with signMark in the place of a sign
	sign              string // S, MI, PL, SG, PR, or empty
	signLeads         bool   // it is in the prefix
}

// signMark occurs in no literal text.
const signMark = "\x00"

// aroundDigits matches a sign, a quoted string, or a character that is in no pattern.
const aroundDigits = `SG|sg|MI|mi|PL|pl|PR|pr|S|s|"[^"\\\x00]*"|[^\x00"\\.,0-9A-Za-z]`

var (
	numberPictureSyntax = regexp.MustCompile(`^(FM|fm)?((?:` + aroundDigits + `)*)([90](?:[,Gg]?[90]){0,99})(?:[.Dd]([90]{1,99}))?` +
		`((?:` + aroundDigits + `)*)$`)
	numberPicturePart = regexp.MustCompile(aroundDigits)
)

// floatDigits is how many digits of a float PostgreSQL's to_char writes.
var floatDigits = map[types.Kind]int{types.Float: 6, types.Double: 15}

// parseNumberPicture reports false for a template that is invalid or not supported.
func parseNumberPicture(written string) (p numberPicture, ok bool) {
	m := numberPictureSyntax.FindStringSubmatch(written)
	if m == nil {
		return p, false
	}
	p = numberPicture{compact: m[1] != "", integer: strings.NewReplacer("G", ",", "g", ",").Replace(m[3]), fraction: m[4]}
	signs := 0
	parts := func(s string) (all string) {
		for _, part := range numberPicturePart.FindAllString(s, -1) {
			if strings.ContainsAny(part[:1], "SMPsmp") {
				p.sign, signs = strings.ToUpper(part), signs+1
				part = signMark
			}
			all += strings.Trim(part, `"`)
		}
		return all
	}
	p.prefix = parts(m[2])
	p.signLeads = signs > 0
	p.suffix = parts(m[5])
	return p, signs <= 1 && (p.sign != "PR" || !p.signLeads)
}

// numberToChar is to_char of a number.
func (b *binder) numberToChar(v, picture value) value {
	var written string
	if l, ok := b.known(picture).x.(*expr.Literal); ok {
		if l.Value == nil {
			return b.of(&expr.Literal{T: text})
		}
		written, _ = l.Value.(string)
	}
	p, ok := parseNumberPicture(written)
	if !ok {
		b.fail(`to_char of a number takes only a constant pattern of FM, 9, 0, separators, one sign, and text around the digits, such as ` +
			`'FM$9,990.00MI'. L depends on the server's locale: write the currency symbol itself`)
	}
	if v.kind == types.SmallInt {
		v = b.convert(v, types.Double)
	} else if !isFloating(v.kind) {
		if v.certainty != exact {
			v = b.beforeRounding(v, "round", len(p.fraction))
		}
		v = b.spell(v)
	}
	return b.of(b.call("to_char "+written, text, func(a []types.Value) (types.Value, error) {
		if f, ok := a[0].(float64); ok {
			if math.IsNaN(f) || math.IsInf(f, 0) {
				return nil, fmt.Errorf("to_char of %v is not supported", f)
			}
			decimals := floatDigits[v.kind] - len(strconv.FormatFloat(math.Abs(f), 'f', 0, 64))
			return p.write(strconv.FormatFloat(f, 'f', max(0, min(decimals, len(p.fraction))), 64)), nil
		}
		rounded, err := numericOf(a[0]).round(len(p.fraction)).text()
		if err != nil {
			return nil, err
		}
		return p.write(rounded.(string)), nil
	}, v.x))
}

// write lays out a number that has at most as many decimals as the picture. A float may have fewer, and PostgreSQL then ends the text
// early: it omits the suffix, and also a closing sign if there is no decimal point.
func (p numberPicture) write(number string) string {
	number, negative := strings.CutPrefix(number, "-")
	integer, fraction, hasPoint := strings.Cut(number, ".")
	endsEarly := len(fraction) < len(p.fraction)
	places := strings.ReplaceAll(p.integer, ",", "")
	if len(integer) > len(places) {
		integer, fraction, hasPoint = strings.Repeat("#", len(places)), strings.Repeat("#", len(fraction)), p.fraction != ""
	}
	if p.compact {
		endsEarly = endsEarly && (!hasPoint || strings.Contains(p.fraction[len(fraction):], "0")) // FM skips a 9 anyway
		kept := max(len(strings.TrimRight(fraction, "0")), strings.LastIndex(p.fraction, "0")+1)
		fraction = fraction[:min(kept, len(fraction))]
	}
	if integer == "0" && fraction != "" {
		integer = ""
	}
	before, after, placed := p.signs(negative)
	digits := p.grouped(strings.Repeat("0", max(0, len(strings.TrimLeft(places, "9"))-len(integer))) + integer)
	s := before + digits
	if !p.compact {
		s = strings.Repeat(" ", len(p.integer)-len(digits)) + s
	}
	s = strings.Replace(p.prefix, signMark, placed, 1) + s
	switch {
	case hasPoint:
		s += "." + fraction
	case endsEarly:
		return s
	}
	if endsEarly {
		return s + after
	}
	return s + after + strings.Replace(p.suffix, signMark, placed, 1)
}

// grouped inserts the picture's separators between the digits of an integer.
func (p numberPicture) grouped(integer string) (s string) {
	for i := len(p.integer) - 1; integer != ""; i-- {
		if p.integer[i] == ',' {
			s = "," + s
		} else {
			s, integer = integer[len(integer)-1:]+s, integer[:len(integer)-1]
		}
	}
	return s
}

// signs returns the text that adjoins the first digit, that which adjoins the last one, and that for the place of the sign's pattern.
func (p numberPicture) signs(negative bool) (before, after, placed string) {
	blank := " "
	if p.compact {
		blank = ""
	}
	either := func(plus, minus string) string {
		if negative {
			return minus
		}
		return plus
	}
	switch {
	case p.sign == "S" && p.signLeads:
		return either("+", "-"), "", ""
	case p.sign == "S":
		return "", either("+", "-"), ""
	case p.sign == "SG":
		return "", "", either("+", "-")
	case p.sign == "MI":
		return "", "", either(blank, "-")
	case p.sign == "PR":
		return either(blank, "<"), either(blank, ">"), ""
	}
	return either(blank, "-"), "", either("+", blank)
}
