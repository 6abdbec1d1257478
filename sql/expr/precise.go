package expr

import "math"

// Java's functions are right to the last digit almost always, and package math's are often off by one. What follows works with sums
// of two doubles, which have 106 bits together.

// double2 is hi + lo, where lo is less than half of hi's last digit.
type double2 struct{ hi, lo float64 }

func (a double2) value() float64 { return a.hi + a.lo }

func (a double2) minus() double2 { return double2{-a.hi, -a.lo} }

func sum2(a, b float64) double2 {
	s := a + b
	t := s - a
	return double2{s, (a - (s - t)) + (b - t)}
}

func product2(a, b float64) double2 {
	p := float64(a * b) // the conversion keeps the compiler from fusing the product into a later sum
	return double2{p, math.FMA(a, b, -p)}
}

func (a double2) add(b double2) double2 {
	s, t := sum2(a.hi, b.hi), sum2(a.lo, b.lo)
	s = sum2(s.hi, s.lo+t.hi)
	return sum2(s.hi, s.lo+t.lo)
}

func (a double2) mul(b double2) double2 {
	p := product2(a.hi, b.hi)
	return sum2(p.hi, p.lo+(a.hi*b.lo+a.lo*b.hi))
}

func (a double2) div(b double2) double2 {
	q := a.hi / b.hi
	r := a.add(b.mul(double2{-q, 0}))
	return sum2(q, r.hi/b.hi)
}

// Constants in two and three parts.
var (
	ln2     = double2{0.6931471805599453, 2.3190468138462996e-17}
	ln10    = double2{2.302585092994046, -2.1707562233822494e-16}
	halfPi  = [3]float64{1.5707963267948966, 6.123233995736766e-17, -1.4973849048591833e-33}
	invFact = func() (f [28]double2) { // 1/n!
		f[0] = double2{1, 0}
		for n := 1; n < len(f); n++ {
			f[n] = f[n-1].div(double2{float64(n), 0})
		}
		return f
	}()
)

// maxReduced is up to where angles are brought near 0 with enough digits left.
const maxReduced = 1e5

// sinCos is the sine and the cosine of x; ok is false for angles that are too large.
func sinCos(x float64) (sin, cos double2, ok bool) {
	if !(math.Abs(x) < maxReduced) {
		return sin, cos, false
	}
	r, quadrant := reduceAngle(x)
	sq := r.mul(r)
	s, c := double2{}, double2{}
	for n := len(invFact) - 1; n >= 2; n -= 2 { // by Horner's rule; odd n for the sine, even ones for the cosine
		sign := 1.0
		if n/2%2 == 1 {
			sign = -1
		}
		s = s.mul(sq).add(double2{sign * invFact[n].hi, sign * invFact[n].lo})
		sign = 1
		if (n-1)/2%2 == 1 {
			sign = -1
		}
		c = c.mul(sq).add(double2{sign * invFact[n-1].hi, sign * invFact[n-1].lo})
	}
	s, c = s.mul(sq).add(double2{1, 0}).mul(r), c.mul(sq).add(double2{1, 0})
	sin, cos = inQuadrant(s, c, quadrant)
	return sin, cos, true
}

// reduceAngle subtracts the nearest multiple of π/2.
func reduceAngle(x float64) (r double2, quadrant int64) {
	k := math.Round(x / halfPi[0])
	r = double2{x, 0}
	for _, part := range halfPi {
		r = r.add(product2(-k, part))
	}
	return r, int64(k) & 3
}

// inQuadrant returns the sine and cosine of an angle, given those of its reduced angle.
func inQuadrant(s, c double2, quadrant int64) (sin, cos double2) {
	for range quadrant {
		s, c = c, s.minus()
	}
	return s, c
}

func sine(x float64) float64 {
	if v, ok := estimateSine(x, 0).rounded(estimateError); ok {
		return v
	}
	if s, _, ok := sinCos(x); ok && x != 0 {
		return s.value()
	}
	return math.Sin(x)
}

func cosine(x float64) float64 {
	if v, ok := estimateSine(x, 1).rounded(estimateError); ok {
		return v
	}
	if _, c, ok := sinCos(x); ok {
		return c.value()
	}
	return math.Cos(x)
}

func tangent(x float64) float64 {
	if v, ok := estimateSine(x, 0).over(estimateSine(x, 1)).rounded(estimateError); ok {
		return v
	}
	if s, c, ok := sinCos(x); ok && x != 0 {
		return s.div(c).value()
	}
	return math.Tan(x)
}

// exp2 is e to the power of x, divided by 2 to the power of k.
func exp2(x double2) (e double2, k int) {
	n := math.Round(x.hi / ln2.hi)
	r := x.add(ln2.mul(double2{-n, 0}))
	const halves = 6 // r is made smaller, and the result squared as often
	r = double2{math.Ldexp(r.hi, -halves), math.Ldexp(r.lo, -halves)}
	e = double2{}
	for i := 14; i >= 0; i-- {
		e = e.mul(r).add(invFact[i])
	}
	for range halves {
		e = e.mul(e)
	}
	return e, int(n)
}

func exponential(x float64) float64 {
	if v, ok := estimateExp(double2{x, 0}).rounded(estimateError); ok {
		return v
	}
	if !(math.Abs(x) < 700) {
		return math.Exp(x)
	}
	e, k := exp2(double2{x, 0})
	return math.Ldexp(e.value(), k)
}

// logarithm2 is the natural logarithm of x, which is above 0 and finite: one step of Newton's from package math's.
func logarithm2(x float64) double2 {
	m, k := math.Frexp(x)
	y := double2{math.Log(m), 0}
	for range 2 {
		e, n := exp2(double2{-y.hi, -y.lo})
		e = double2{math.Ldexp(e.hi, n), math.Ldexp(e.lo, n)}
		y = y.add(e.mul(double2{m, 0}).add(double2{-1, 0}))
	}
	return y.add(ln2.mul(double2{float64(k), 0}))
}

func logarithm(x float64) float64 {
	if v, ok := estimateLog(x).rounded(estimateError); ok {
		return v
	}
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log(x)
	}
	return logarithm2(x).value()
}

func logarithm10(x float64) float64 {
	if v, ok := estimateLog(x).over(ln10).rounded(estimateError); ok {
		return v
	}
	if !(x > 0) || math.IsInf(x, 1) {
		return math.Log10(x)
	}
	return logarithm2(x).div(ln10).value()
}

func power(x, y float64) float64 {
	if y == 2 { // the product is the nearest double; the general way decides a tie
		if p := product2(x, x); p.hi > 1e-200 && p.hi < 1e200 && p.hi+1.001*p.lo == p.hi {
			return p.hi
		}
	}
	exponent := estimateLog(x).mul(double2{y, 0})
	if v, ok := estimateExp(exponent).rounded(estimateError * (1 + math.Abs(exponent.hi))); ok {
		return v
	}
	about := math.Pow(x, y)
	if x == 1 || math.IsNaN(about) || math.IsInf(about, 0) || math.Abs(about) < 1e-300 || x == 0 || y == 0 {
		if (x == 1 || x == -1) && (math.IsNaN(y) || math.IsInf(y, 0)) {
			return math.NaN() // as Java has it
		}
		return about
	}
	l := logarithm2(math.Abs(x)).mul(double2{y, 0})
	e, k := exp2(l)
	return math.Copysign(math.Ldexp(e.value(), k), about)
}

// The functions below are those of fdlibm, which Java prescribes: their last digits are its own.

// asinRatio is the part of asin that both it and acos have, for the square of their argument.
func asinRatio(t float64) float64 {
	p := t * (1.66666666666666657415e-01 + t*(-3.25565818622400915405e-01+t*(2.01212532134862925881e-01+
		t*(-4.00555345006794114027e-02+t*(7.91534994289814532176e-04+t*3.47933107596021167570e-05)))))
	q := 1 + t*(-2.40339491173441421878e+00+t*(2.02094576023350569471e+00+t*(-6.88283971605453293030e-01+t*7.70381505559019352791e-02)))
	return p / q
}

// head is x without the lower half of its digits.
func head(x float64) float64 { return math.Float64frombits(math.Float64bits(x) &^ 0xffffffff) }

func arcSine(x float64) float64 {
	a := math.Abs(x)
	switch {
	case !(a <= 1):
		return math.NaN()
	case a == 1:
		return x*halfPi[0] + x*halfPi[1]
	case a < 0.5:
		if a < 1.0/(1<<27) {
			return x
		}
		return x + x*asinRatio(x*x)
	}
	t := (1 - a) * 0.5
	r, s := asinRatio(t), math.Sqrt(t)
	var out float64
	if a >= 0.975 {
		out = halfPi[0] - (2*(s+s*r) - halfPi[1])
	} else {
		w := head(s)
		c := (t - w*w) / (s + w)
		p := 2*s*r - (halfPi[1] - 2*c)
		q := halfPi[0]/2 - 2*w
		out = halfPi[0]/2 - (p - q)
	}
	return math.Copysign(out, x)
}

func arcCosine(x float64) float64 {
	switch a := math.Abs(x); {
	case !(a <= 1):
		return math.NaN()
	case x == 1:
		return 0
	case x == -1:
		return 2*halfPi[0] + 2*halfPi[1]
	case a < 0.5:
		if a <= 1.0/(1<<57) {
			return halfPi[0] + halfPi[1]
		}
		return halfPi[0] - (x - (halfPi[1] - x*asinRatio(x*x)))
	case x < 0:
		t := (1 + x) * 0.5
		s := math.Sqrt(t)
		return 2*halfPi[0] - 2*(s+(asinRatio(t)*s-halfPi[1]))
	}
	t := (1 - x) * 0.5
	s := math.Sqrt(t)
	w := head(s)
	c := (t - w*w) / (s + w)
	return 2 * (w + (asinRatio(t)*s + c))
}

// atanAt are the arcs of 0.5, 1, 1.5 and infinity, in two parts.
var atanAt = [4]double2{{4.63647609000806093515e-01, 2.26987774529616870924e-17}, {7.85398163397448278999e-01, 3.06161699786838301793e-17},
	{9.82793723247329054082e-01, 1.39033110312309984516e-17}, {1.57079632679489655800e+00, 6.12323399573676603587e-17}}

func arcTangent(x float64) float64 {
	a, at := math.Abs(x), -1
	switch {
	case a != a:
		return x
	case a >= 1<<66:
		return math.Copysign(atanAt[3].hi+atanAt[3].lo, x)
	case a < 7.0/16:
		if a < 1.0/(1<<29) {
			return x
		}
		a = x
	case a < 11.0/16:
		at, a = 0, (2*a-1)/(2+a)
	case a < 19.0/16:
		at, a = 1, (a-1)/(a+1)
	case a < 39.0/16:
		at, a = 2, (a-1.5)/(1+1.5*a)
	default:
		at, a = 3, -1/a
	}
	z := a * a
	w := z * z
	s1 := z * (3.33333333333329318027e-01 + w*(1.42857142725034663711e-01+w*(9.09088713343650656196e-02+w*(6.66107313738753120669e-02+
		w*(4.97687799461593236017e-02+w*1.62858201153657823623e-02)))))
	s2 := w * (-1.99999999998764832476e-01 + w*(-1.11111104054623557880e-01+w*(-7.69187620504482999495e-02+w*(-5.83357013379057348645e-02+
		w*-3.65315727442169155270e-02))))
	if at < 0 {
		return a - a*(s1+s2)
	}
	return math.Copysign(atanAt[at].hi-((a*(s1+s2)-atanAt[at].lo)-a), x)
}

func arcTangent2(y, x float64) float64 {
	if x == 0 || y == 0 || math.IsInf(x, 0) || math.IsInf(y, 0) || x != x || y != y {
		return math.Atan2(y, x)
	}
	z := 0.0
	switch k := math.Ilogb(y) - math.Ilogb(x); {
	case k > 60:
		return math.Copysign(halfPi[0]+0.5*2*halfPi[1], y)
	case x > 0 || k >= -60:
		z = arcTangent(math.Abs(y / x))
	}
	if x < 0 {
		z = 2*halfPi[0] - (z - 2*halfPi[1])
	}
	return math.Copysign(z, y)
}

func hyperbolicSine(x float64) float64 {
	a, h := math.Abs(x), math.Copysign(0.5, x)
	switch {
	case a < 22:
		if a < 1.0/(1<<28) {
			return x
		}
		t := math.Expm1(a)
		if a < 1 {
			return h * (2*t - t*t/(t+1))
		}
		return h * (t + t/(t+1))
	case a < 709:
		return h * exponential(a)
	}
	return math.Sinh(x)
}

func hyperbolicCosine(x float64) float64 {
	a := math.Abs(x)
	switch {
	case a < 0.5*math.Ln2:
		t := math.Expm1(a)
		w := 1 + t
		if a < 1.0/(1<<55) {
			return w
		}
		return 1 + t*t/(w+w)
	case a < 22:
		t := exponential(a)
		return 0.5*t + 0.5/t
	case a < 709:
		return 0.5 * exponential(a)
	}
	return math.Cosh(x)
}

func hyperbolicTangent(x float64) float64 {
	a := math.Abs(x)
	z := 1.0
	switch {
	case a != a:
		return x
	case a >= 22:
	case a < 1.0/(1<<55):
		return x
	case a >= 1:
		z = 1 - 2/(math.Expm1(2*a)+2)
	default:
		t := math.Expm1(-2 * a)
		z = -t / (t + 2)
	}
	return math.Copysign(z, x)
}
