package postgres

import (
	"errors"
	"math/big"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// A plain numeric is a source's numeric without a precision, or a value that was computed from one. Its column is a DECIMAL with the mark
// pgtext.Numeric, which has the value, but not the number of decimals that the source has stored with it.
//
// PostgreSQL gives a quotient at least as many decimals as its operands have, so the last digits of a quotient of plain numerics are
// unknown. Within an expression such a quotient is an estimate, which bounds PostgreSQL's value. Rounding or comparing an estimate gives
// PostgreSQL's result if both bounds give the same, and otherwise fails for that row. Any other use is refused when the query is planned.
//
// For example, if a is 1 and b is 3, then a / b has the bounds 0.33…33 and 0.33…34. Both round to 0.33, so ROUND(a / b,
// 2) is known.
//
// An estimate is passed between calls as text, like a spelled numeric (see value). The text is "value low high", or
// only the value if the bounds are equal.

// certainty says whether a value is an estimate. A terminating estimate is an exception to the refusal above: it may be
// used as an ordinary number, and fails only for a row whose bounds differ.
type certainty uint8

const (
	exact       certainty = iota // it is not
	terminating                  // the divisor has only the factors 2 and 5, so the bounds differ only for a very long dividend
	estimated
)

// plainAdvice ends the refusals that concern plain numerics.
const plainAdvice = "or give all such columns 18 decimals with ALTER CATALOG … SET ('numeric.decimals' = 'fixed')"

var errUnknownDigits = errors.New("this result depends on the last digits of a quotient, which depend on the decimals of a numeric " +
	"without a precision: cast the operands to a type such as numeric(20, 4)")

// estimate has the value for operands without trailing zeros, and the bounds of the value for operands with any number of them.
type estimate struct{ value, low, high numeric }

// estimateOf reads a spelled estimate, or a spelled numeric.
func estimateOf(v types.Value) estimate {
	parts := strings.Split(v.(string), " ")
	n := numericOf(parts[0])
	if len(parts) == 1 {
		return estimate{n, n, n}
	}
	return estimate{n, numericOf(parts[1]), numericOf(parts[2])}
}

func (e estimate) isExact() bool { return e.low.equals(e.high) }

func (e estimate) text() (types.Value, error) {
	if e.isExact() {
		return e.value.text()
	}
	var parts []string
	for _, n := range []numeric{e.value, e.low, e.high} {
		s, err := n.text()
		if err != nil {
			return nil, err
		}
		parts = append(parts, s.(string))
	}
	return strings.Join(parts, " "), nil
}

func compareNumerics(n, m numeric) int { return n.combine("-", m).digits.Sign() }

// spanning returns the estimate whose bounds are the least and the greatest of some numbers.
func spanning(value numeric, bounds ...numeric) estimate {
	return estimate{value, slices.MinFunc(bounds, compareNumerics), slices.MaxFunc(bounds, compareNumerics)}
}

// combine is e op f for +, - and *.
func (e estimate) combine(op string, f estimate) estimate {
	return spanning(e.value.combine(op, f.value),
		e.low.combine(op, f.low), e.low.combine(op, f.high), e.high.combine(op, f.low), e.high.combine(op, f.high))
}

// over is e / f. PostgreSQL's quotient has at least as many decimals as that of operands without trailing zeros. So it
// lies between the two neighbours of the true quotient that have this least number of decimals.
func (e estimate) over(f estimate) (estimate, error) {
	if f.low.digits.Sign()*f.high.digits.Sign() <= 0 {
		if f.isExact() {
			return e, errDivisionByZero
		}
		return e, errUnknownDigits
	}
	value := e.value.trimmed().over(f.value.trimmed())
	if e.isExact() && f.isExact() {
		return spanning(value, e.value.neighbours(f.value, value.scale)...), nil
	}
	corners := [][2]numeric{{e.low, f.low}, {e.low, f.high}, {e.high, f.low}, {e.high, f.high}}
	scale := value.scale
	for _, c := range corners {
		scale = min(scale, max(c[0].quotientScale(c[1]), 0))
	}
	var bounds []numeric
	for _, c := range corners {
		bounds = append(bounds, c[0].neighbours(c[1], scale)...)
	}
	return spanning(value, bounds...), nil
}

// neighbours returns n / m with some decimals, rounded toward zero and away from it.
func (n numeric) neighbours(m numeric, scale int) []numeric {
	dividend, divisor := new(big.Int).Mul(n.digits, pow10(scale+m.scale)), new(big.Int).Mul(m.digits, pow10(n.scale))
	inner, rest := new(big.Int).QuoRem(dividend, divisor, new(big.Int))
	outer := new(big.Int).Add(inner, big.NewInt(int64(rest.Sign()*divisor.Sign())))
	return []numeric{{inner, scale}, {outer, scale}}
}

// root is the square root, which PostgreSQL gives the decimals of e.
func (e estimate) root() estimate {
	value := e.value.root()
	if e.isExact() && value.combine("*", value).equals(e.value) {
		return spanning(value, value)
	}
	unit := numeric{big.NewInt(1), value.scale}
	return spanning(value, e.low.root().combine("-", unit), e.high.root().combine("+", unit))
}

func (e estimate) abs() estimate {
	abs := func(n numeric) numeric { return numeric{new(big.Int).Abs(n.digits), n.scale} }
	if e.low.digits.Sign() < 0 && e.high.digits.Sign() > 0 {
		return spanning(abs(e.value), numeric{digits: new(big.Int)}, abs(e.low), abs(e.high))
	}
	return spanning(abs(e.value), abs(e.low), abs(e.high))
}

// extremeEstimate is greatest for the sign 1, and least for -1.
func extremeEstimate(sign int) expr.Scalar {
	pick := func(n, m numeric) numeric {
		if compareNumerics(m, n) == sign {
			return m
		}
		return n
	}
	return func(a []types.Value) (types.Value, error) {
		var best *estimate
		for _, v := range a {
			if v == nil {
				continue
			}
			e := estimateOf(v)
			if best != nil {
				e = estimate{pick(best.value, e.value), pick(best.low, e.low), pick(best.high, e.high)}
			}
			best = &e
		}
		if best == nil {
			return nil, nil
		}
		return best.text()
	}
}

// isPlain reports whether t is the type of a column of plain numerics.
func isPlain(t types.Type) bool { return t.Kind == types.Decimal && t.Interval == pgtext.Numeric }

// spellOrEstimate is spell for an operation that can take an estimate.
func (b *binder) spellOrEstimate(v value) value {
	if v.certainty != exact {
		return v
	}
	return b.spell(v)
}

// certain converts v for a use that needs all its digits. It refuses the query if v is estimated, and adds a check of
// each row if v is terminating.
func (b *binder) certain(v value) value {
	switch v.certainty {
	case estimated:
		b.fail("the last digits of this quotient, average, deviation, power or logarithm depend on the decimals of a numeric without a "+
			"precision, which are not known: ROUND the result, cast the column to a type such as numeric(20, 4), %s", plainAdvice)
	case terminating:
		return b.decided("numeric certain", v, func(n numeric) numeric { return n })
	default:
	}
	return v
}

// decided applies f to an estimate, and returns an exact value. It fails for a row whose bounds have different results.
// f must be non-decreasing, so that equal results for the bounds hold for all numbers between them.
func (b *binder) decided(name string, v value, f func(numeric) numeric) value {
	v.certainty, v.x = exact, b.call(name, text, func(a []types.Value) (types.Value, error) {
		e := estimateOf(a[0])
		if !f(e.low).equals(f(e.high)) {
			return nil, errUnknownDigits
		}
		return f(e.value).text()
	}, v.x)
	return v
}

// estimatedArithmetic binds +, -, * or / whose result v is an estimate.
func (b *binder) estimatedArithmetic(op string, v, l, r value) value {
	v.certainty = max(l.certainty, r.certainty, terminating)
	if op == "/" && !b.dividesEvenly(r) {
		v.certainty = estimated
	}
	v.x = b.call("numeric estimate "+op, text, func(a []types.Value) (types.Value, error) {
		x, y := estimateOf(a[0]), estimateOf(a[1])
		if op != "/" {
			return x.combine(op, y).text()
		}
		q, err := x.over(y)
		if err != nil {
			return nil, err
		}
		return q.text()
	}, b.spellOrEstimate(l).x, b.spellOrEstimate(r).x)
	return v
}

// dividesEvenly reports whether a divisor is a constant such as 100 or 2.5, by which every quotient terminates.
func (b *binder) dividesEvenly(divisor value) bool {
	l, ok := b.spellOrEstimate(divisor).x.(*expr.Literal)
	if !ok || divisor.certainty != exact {
		return false
	} else if l.Value == nil {
		return true
	}
	n := numericOf(l.Value).digits
	return n.Sign() == 0 || new(big.Int).Rem(pow10(n.BitLen()), n).Sign() == 0
}

// signOfDifference returns the sign of l - r and a zero, which compare as l and r do. One of those is an estimate.
func (b *binder) signOfDifference(l, r value) (sign, zero value) {
	sign = b.decided("numeric sign", b.arithmetic("-", l, r), func(n numeric) numeric {
		return numeric{digits: big.NewInt(int64(n.digits.Sign()))}
	})
	return sign, b.of(&expr.Literal{Value: int64(0), T: types.Of(types.Int).Required()})
}

// approximate drops the bounds of an estimate that becomes a float, whose last digits may differ from PostgreSQL's anyway.
func (b *binder) approximate(v value) value {
	v.certainty, v.x = exact, b.call("numeric estimate", text, func(a []types.Value) (types.Value, error) {
		return estimateOf(a[0]).value.text()
	}, v.x)
	return v
}

// trimScale is trim_scale, whose result has known decimals.
func (b *binder) trimScale(v value) value {
	v = b.spell(v)
	v.x = b.call("trim_scale", text, func(a []types.Value) (types.Value, error) { return numericOf(a[0]).trimmed().text() }, v.x)
	v.varies, v.vague, v.plain, v.vagueOperands = true, false, false, [2]bool{}
	return v
}
