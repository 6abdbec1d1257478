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

// numberPicture is a template of to_char for a number. 'FM9,990.00%' has the integer "9,990", the fraction "00" and the suffix "%". A 0
// always prints a digit, whereas a 9 prints no leading zero. FM removes the padding, and the fraction's trailing zeros at a 9.
type numberPicture struct {
	compact                   bool // FM
	integer, fraction, suffix string
}

var numberPictureSyntax = regexp.MustCompile(`^(FM|fm)?([90](?:[,Gg]?[90]){0,99})(?:[.Dd]([90]{1,99}))?( ?%)?$`)

// floatDigits is how many digits of a float PostgreSQL's to_char writes.
const floatDigits = 15

// numberToChar is to_char of a number.
func (b *binder) numberToChar(v, picture value) value {
	var m []string
	if l, ok := b.known(picture).x.(*expr.Literal); ok {
		if l.Value == nil {
			return b.of(&expr.Literal{T: text})
		}
		written, _ := l.Value.(string)
		m = numberPictureSyntax.FindStringSubmatch(written)
	}
	if m == nil || v.kind == types.Float {
		b.fail("to_char of a number takes no real, and only a constant pattern of FM, 9, 0, separators and a final %%, such as 'FM9,990.00'")
	}
	p := numberPicture{m[1] != "", strings.NewReplacer("G", ",", "g", ",").Replace(m[2]), m[3], m[4]}
	if v.kind == types.SmallInt {
		v = b.convert(v, types.Double)
	} else if v.kind != types.Double {
		if v.certainty != exact {
			v = b.beforeRounding(v, "round", len(p.fraction))
		}
		v = b.spell(v)
	}
	return b.of(b.call("to_char "+m[0], text, func(a []types.Value) (types.Value, error) {
		if f, ok := a[0].(float64); ok {
			if math.IsNaN(f) || max(1, math.Round(math.Abs(f))) >= math.Pow10(floatDigits-len(p.fraction)) {
				return nil, fmt.Errorf("to_char cannot write %v with %d digits: cast it to numeric", f, floatDigits)
			}
			return p.write(strconv.FormatFloat(f, 'f', len(p.fraction), 64)), nil
		}
		rounded, err := numericOf(a[0]).round(len(p.fraction)).text()
		if err != nil {
			return nil, err
		}
		return p.write(rounded.(string)), nil
	}, v.x))
}

// write lays out a number that has as many decimals as the picture.
func (p numberPicture) write(number string) string {
	number, negative := strings.CutPrefix(number, "-")
	integer, fraction, hasPoint := strings.Cut(number, ".")
	places := strings.ReplaceAll(p.integer, ",", "")
	if len(integer) > len(places) {
		integer, fraction = strings.Repeat("#", len(places)), strings.Repeat("#", len(fraction))
	}
	if p.compact {
		fraction = fraction[:max(len(strings.TrimRight(fraction, "0")), strings.LastIndex(p.fraction, "0")+1)]
	}
	if integer == "0" && fraction != "" {
		integer = ""
	}
	integer = strings.Repeat("0", max(0, len(strings.TrimLeft(places, "9"))-len(integer))) + integer
	s := ""
	for i := len(p.integer) - 1; integer != ""; i-- {
		if p.integer[i] == ',' {
			s = "," + s
		} else {
			s, integer = integer[len(integer)-1:]+s, integer[:len(integer)-1]
		}
	}
	if negative {
		s = "-" + s
	}
	if !p.compact {
		s = strings.Repeat(" ", len(p.integer)+1-len(s)) + s
	}
	if hasPoint {
		s += "." + fraction
	}
	return s + p.suffix
}
