package postgres

import (
	"errors"
	"fmt"
	"math/big"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

const (
	// looseScale is the scale of a column for numerics with any number of decimals, such as quotients.
	looseScale = 24
	// maxNumericDigits bounds a numeric within an expression.
	maxNumericDigits = 1000
	// quotientDigits is how many significant digits a quotient has at least.
	quotientDigits = 16
)

var errDivisionByZero = errors.New("division by zero")

// loose is a spelled numeric with any number of decimals.
func loose(x expr.Expr) value {
	return value{x: x, kind: types.Decimal, spelled: true, scale: looseScale, varies: true}
}

// numeric is digits / 10^scale. Its methods do not change it.
type numeric struct {
	digits *big.Int
	scale  int
}

// numericOf reads a spelled numeric.
func numericOf(v types.Value) numeric {
	integer, fraction, _ := strings.Cut(v.(string), ".")
	digits, _ := new(big.Int).SetString(integer+fraction, 10) // only this package spells numerics
	return numeric{digits, len(fraction)}
}

func pow10(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }

func (n numeric) text() (types.Value, error) {
	s := new(big.Int).Abs(n.digits).String()
	s = strings.Repeat("0", max(0, n.scale+1-len(s))) + s
	if len(s) > maxNumericDigits {
		return nil, fmt.Errorf("a numeric may have %d digits", maxNumericDigits)
	}
	if n.scale > 0 {
		s = s[:len(s)-n.scale] + "." + s[len(s)-n.scale:]
	}
	if n.digits.Sign() < 0 {
		s = "-" + s
	}
	return s, nil
}

// rescale changes the scale, which may be negative. quotient rounds.
func (n numeric) rescale(scale int, quotient func(a, b *big.Int) *big.Int) numeric {
	if scale >= n.scale {
		return numeric{new(big.Int).Mul(n.digits, pow10(scale-n.scale)), scale}
	}
	r := numeric{quotient(n.digits, pow10(n.scale-scale)), scale}
	return r.rescale(max(scale, 0), nil)
}

func (n numeric) round(scale int) numeric { return n.rescale(scale, nearest) }

// nearest rounds a half away from zero.
func nearest(a, b *big.Int) *big.Int {
	q, r := new(big.Int).QuoRem(a, b, new(big.Int))
	if r.Lsh(r, 1).CmpAbs(b) >= 0 {
		q.Add(q, big.NewInt(int64(a.Sign()*b.Sign())))
	}
	return q
}

func towardZero(a, b *big.Int) *big.Int { return new(big.Int).Quo(a, b) }
func downward(a, b *big.Int) *big.Int   { return new(big.Int).Div(a, b) }

func upward(a, b *big.Int) *big.Int {
	q := downward(new(big.Int).Neg(a), b)
	return q.Neg(q)
}

func (n numeric) equals(m numeric) bool { return n.combine("-", m).digits.Sign() == 0 }

// trimmed has no zeros at the end of its decimals.
func (n numeric) trimmed() numeric {
	if n.digits.Sign() == 0 {
		return numeric{digits: n.digits}
	}
	s := n.digits.String()
	return n.round(n.scale - min(n.scale, len(s)-len(strings.TrimRight(s, "0"))))
}

// exactly returns n as a value of a DECIMAL type.
func (n numeric) exactly(t types.Type) (types.Value, error) {
	r := n.round(t.Scale)
	d, fits := types.OfBig(r.digits, t.Precision)
	if !fits || n.scale > t.Scale && !r.equals(n) {
		s, _ := n.text() // it is only for the message
		return nil, fmt.Errorf("numeric field overflow: %.60v does not fit %v: ROUND it, or cast it to double precision", s, t.Nullable())
	}
	return d, nil
}

// combine is n op m for +, -, * and %. The divisor is not zero.
func (n numeric) combine(op string, m numeric) numeric {
	if op == "*" {
		return numeric{new(big.Int).Mul(n.digits, m.digits), n.scale + m.scale}
	}
	scale := max(n.scale, m.scale)
	a, b := n.round(scale).digits, m.round(scale).digits
	switch op {
	case "+":
		return numeric{a.Add(a, b), scale}
	case "-":
		return numeric{a.Sub(a, b), scale}
	}
	return numeric{a.Rem(a, b), scale}
}

// leading returns the first digit of n in base 10,000, and its exponent.
func (n numeric) leading() (digit int64, weight int) {
	if n.digits.Sign() == 0 {
		return 0, 0
	}
	groups := (n.scale + 3) / 4
	all := n.round(4 * groups).digits
	below := (len(all.Abs(all).String()) - 1) / 4
	return all.Quo(all, pow10(4*below)).Int64(), below - groups
}

// quotientScale is the fewest decimals that PostgreSQL gives n / m. They follow from its approximate size in base 10,000.
func (n numeric) quotientScale(m numeric) int {
	first, weight := n.leading()
	divisor, divisorWeight := m.leading()
	weight -= divisorWeight
	if first <= divisor {
		weight--
	}
	return quotientDigits - 4*weight
}

// over is n / m with the decimals that PostgreSQL gives it.
func (n numeric) over(m numeric) numeric {
	scale := max(n.quotientScale(m), n.scale, m.scale)
	return numeric{nearest(n.round(scale+m.scale).digits, m.digits), scale}
}

// divide is over for operands whose trailing zeros may not be PostgreSQL's, if they are vague. It fails unless the quotients
// with the fewest and the most decimals are alike.
func divide(n, m numeric, nVague, mVague bool, alike func(a, b numeric) bool) (numeric, error) {
	if m.digits.Sign() == 0 {
		return n, errDivisionByZero
	}
	q := n.over(m)
	if !nVague && !mVague {
		return q, nil
	}
	if nVague {
		n = n.trimmed()
	}
	if mVague {
		m = m.trimmed()
	}
	if short := n.over(m); alike(short, q) {
		return short, nil
	}
	return q, errors.New("the digits of this quotient depend on the decimals of a numeric, which are not known after a subquery or " +
		"in an aggregate: ROUND that numeric, or cast it to double precision")
}

// beforeRounding spells a numeric that is only rounded to some decimals. A quotient then does not fail for digits that are rounded away.
// Its call keeps its name, on which the UIDs of released jobs depend.
func (b *binder) beforeRounding(v value, name string, decimals int) value {
	rounding := roundings[name].quotient
	if v.certainty != exact && max(decimals, -decimals) <= maxNumericDigits {
		return b.decided(fmt.Sprintf("numeric %s %d", name, decimals), v, func(n numeric) numeric { return n.rescale(decimals, rounding) })
	}
	v = b.spell(v)
	strict, ok := v.x.(*expr.Call)
	if !ok || strict.Name != "numeric /" || v.vagueOperands == [2]bool{} || max(decimals, -decimals) > maxNumericDigits {
		return v
	}
	alike := func(x, y numeric) bool { return x.rescale(decimals, rounding).equals(y.rescale(decimals, rounding)) }
	quotient := func(a []types.Value) (types.Value, error) {
		q, err := divide(numericOf(a[0]), numericOf(a[1]), v.vagueOperands[0], v.vagueOperands[1], alike)
		if err != nil {
			return nil, err
		}
		return q.text()
	}
	lenient := expr.NewCall(strict.Name, strict.Detail, strict.Args, strict.T, true, func(*expr.Env) expr.Scalar { return quotient })
	if v.doubtful {
		b.doubtful--
	}
	lenient.Unshared, v.x, v.doubtful = true, lenient, false
	return v
}

// root is the square root, with the scale of n.
func (n numeric) root() numeric {
	return numeric{new(big.Int).Sqrt(n.round(2*n.scale + 2).digits), n.scale + 1}.round(n.scale)
}

// key returns a string that sorts as the numbers do.
func (n numeric) key() string {
	if n.digits.Sign() == 0 {
		return "1"
	}
	digits := new(big.Int).Abs(n.digits).String()
	key := []byte(fmt.Sprintf("2%05d%s/", 50000+len(digits)-n.scale, strings.TrimRight(digits, "0")))
	if n.digits.Sign() < 0 {
		for i, c := range key {
			key[i] = '0' + '9' - c
		}
		key[0] = '0'
	}
	return string(key)
}
