package expr

import (
	crand "crypto/rand"
	"encoding/binary"
	"math"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr/internal/javamath"
	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	one := func(name string, f func(float64) float64) {
		define(name+"(double) double", floatFunc(func(r *row) float64 { return f(r.float(0)) }))
	}
	for name, f := range map[string]func(float64) float64{
		"SQRT": math.Sqrt, "LN": javamath.Log, "LOG10": javamath.Log10, "EXP": javamath.Exp,
		"SIN": javamath.Sin, "COS": javamath.Cos, "TAN": javamath.Tan, "ASIN": javamath.Asin, "ACOS": javamath.Acos, "ATAN": javamath.Atan,
		"SINH": javamath.Sinh, "COSH": javamath.Cosh, "TANH": math.Tanh, "LOG": javamath.Log,
	} {
		one(name, f)
	}
	one("LOG2", func(x float64) float64 { return javamath.Log(x) / math.Ln2 })
	one("COT", func(x float64) float64 { return 1 / javamath.Tan(x) })
	one("DEGREES", func(x float64) float64 { return x * (180 / math.Pi) })
	one("RADIANS", func(x float64) float64 { return x * (math.Pi / 180) })
	define("LOG(double, double) double", prepared(func(*Call, *Env) any {
		base, divisor := math.NaN(), 0.0 // of the previous row
		return floatFunc(func(r *row) float64 {
			if r.float(0) != base {
				base, divisor = r.float(0), javamath.Log(r.float(0))
			}
			return javamath.Log(r.float(1)) / divisor
		})
	}))
	define("POWER(double, double) double", floatFunc(func(r *row) float64 { return javamath.Pow(r.float(0), r.float(1)) }))
	define("ATAN2(double, double) double", floatFunc(func(r *row) float64 { return javamath.Atan2(r.float(0), r.float(1)) }))
	define("PI() double!", floatFunc(func(*row) float64 { return math.Pi }))
	define("E() double!", floatFunc(func(*row) float64 { return math.E }))
	define("ABS(number) first", prepared(func(c *Call, _ *Env) any { return sign(c, false) }))
	define("SIGN(number) first", prepared(func(c *Call, _ *Env) any { return sign(c, true) }))
	define("ROUND(number[, int])", prepared(func(c *Call, _ *Env) any { return round(c, true) }), returns(roundType))
	define("TRUNCATE(number[, int])", prepared(func(c *Call, _ *Env) any { return round(c, false) }), returns(roundType))
	define("BIN(bigint) text", textFunc(binaryDigits))
	define("HEX(bigint) text", textFunc(func(r *row) string {
		var number [8]byte
		var digits [16]byte
		binary.BigEndian.PutUint64(number[:], uint64(r.int(0)))
		return r.copyOf(javatext.AppendHex(digits[:0], number[:], 'A')[bits.LeadingZeros64(uint64(r.int(0))|1)/4:])
	}))
	define("RAND() double!", prepared(func(_ *Call, env *Env) any {
		source := env.random()
		return floatFunc(func(*row) float64 { return source.Float64() })
	}), isVolatile)
	define("RAND(int) double", prepared(seededFloat), isVolatile)
	define("RAND_INTEGER(int) int", prepared(func(_ *Call, env *Env) any {
		source := env.random()
		return intFunc(func(r *row) int64 { return source.Int64N(positive(r, 0)) })
	}), isVolatile)
	define("RAND_INTEGER(int, int) int", prepared(seededInt), isVolatile)
}

// random is a source of numbers for one kernel.
func (e *Env) random() *rand.Rand {
	seed := [2]uint64{e.Seed, 1}
	if e.Seed == 0 {
		var b [16]byte
		_, _ = crand.Read(b[:]) // never fails
		seed = [2]uint64{binary.LittleEndian.Uint64(b[:]), binary.LittleEndian.Uint64(b[8:])}
	}
	return rand.New(rand.NewPCG(seed[0], seed[1]))
}

func positive(r *row, i int) int64 {
	if r.int(i) <= 0 {
		r.call.fail("", "the bound must be above 0, but is %d", r.int(i))
	}
	return r.int(i)
}

// sign is ABS, or SIGN.
func sign(c *Call, only bool) any {
	t := c.T
	switch {
	case t.IsFloating():
		return floatFunc(func(r *row) float64 {
			switch x := r.float(0); {
			case !only:
				return math.Abs(x)
			case x > 0:
				return 1
			case x < 0:
				return -1
			default:
				return x
			}
		})
	case t.Kind == types.Decimal:
		one := types.Pow10(t.Scale)
		return decimalFunc(func(r *row) types.Int128 {
			x := r.decimal(0)
			switch {
			case !only:
				return x.Abs()
			case x.Sign() < 0:
				return one.Neg()
			case x.Sign() > 0:
				return one
			}
			return x
		})
	}
	return intFunc(func(r *row) int64 {
		x := r.int(0)
		switch {
		case !only:
			return wrap(t.Kind, max(x, -x))
		case x > 0:
			return 1
		case x < 0:
			return -1
		}
		return 0
	})
}

// roundType is that of ROUND and TRUNCATE: a DECIMAL has as many decimals as it is rounded to.
func roundType(args []Expr) types.Type {
	t := args[0].Type()
	notNull := allNotNull(args)
	if t.Kind == types.Decimal {
		digits := 0
		if len(args) == 2 {
			l, ok := args[1].(*Literal)
			if !ok || l.Value == nil {
				return withNull(t, notNull)
			}
			digits = int(l.Value.(int64))
		}
		switch p, s := t.Precision, t.Scale; {
		case digits >= s:
		case digits < 0:
			t.Precision, t.Scale = min(types.MaxDigits, 1+p-s), 0
		default:
			t.Precision, t.Scale = min(types.MaxDigits, 1+p-s+digits), digits
		}
	}
	return withNull(t, notNull)
}

func withNull(t types.Type, notNull bool) types.Type {
	t.NotNull = notNull
	return t
}

// round is ROUND, half away from zero, or TRUNCATE. Doubles are rounded as they are written.
func round(c *Call, half bool) any {
	t, in := c.T, c.Args[0].Type()
	digits := func(r *row) int {
		if len(c.Args) == 2 {
			return int(min(max(r.int(1), -400), 400))
		}
		return 0
	}
	switch {
	case t.IsFloating():
		bits := 64
		if t.Kind == types.Float {
			bits = 32
		}
		return floatFunc(func(r *row) float64 {
			x := r.float(0)
			if math.IsNaN(x) || math.IsInf(x, 0) {
				return x
			}
			if bits == 64 {
				if rounded, ok := roundDouble(x, digits(r), half); ok {
					return rounded
				}
			}
			v, ok := new(big.Rat).SetString(strconv.FormatFloat(x, 'g', -1, bits))
			if !ok {
				return x
			}
			f, _ := roundRat(v, digits(r), half).Float64()
			if bits == 32 {
				return float64(float32(f))
			}
			return f
		})
	case t.Kind == types.Decimal:
		return decimalFunc(func(r *row) types.Int128 {
			d := digits(r)
			if d >= in.Scale {
				v, _ := r.decimal(0).Rescale(in.Scale, t.Scale, types.MaxDigits)
				return v
			}
			if q, ok := cutSmall(r.decimal(0), in.Scale-d, half); ok && t.Scale-d <= types.SmallDecimal {
				x := types.Product(q, smallPow10(max(t.Scale-d, 0)))
				r.null = !x.Fits(t.Precision)
				return x
			}
			v := cutDigits(r.decimal(0).Big(), in.Scale-d, half)
			v.Mul(v, pow10(max(t.Scale-d, 0)))
			x, ok := types.OfBig(v, t.Precision)
			if !ok {
				r.setNull()
			}
			return x
		})
	}
	return intFunc(func(r *row) int64 {
		d := digits(r)
		if d >= 0 {
			return r.int(0)
		}
		if d < -19 {
			return 0
		}
		if q, ok := cutSmall(types.Of128(r.int(0)), -d, half); ok {
			return wrap(t.Kind, q*smallPow10(-d))
		}
		v := cutDigits(big.NewInt(r.int(0)), -d, half)
		return wrap(t.Kind, lowBits(v.Mul(v, pow10(-d))))
	})
}

// lowBits is v as far as 64 bits go, in two's complement.
func lowBits(v *big.Int) int64 {
	low := new(big.Int).And(new(big.Int).Abs(v), new(big.Int).SetUint64(math.MaxUint64)).Uint64()
	if v.Sign() < 0 {
		low = -low
	}
	return int64(low)
}

func roundRat(v *big.Rat, digits int, half bool) *big.Rat {
	by := new(big.Rat).SetInt(pow10(max(digits, -digits)))
	if digits < 0 {
		by.Inv(by)
	}
	v.Mul(v, by)
	q := new(big.Int).Quo(v.Num(), v.Denom())
	if half {
		q = types.DivHalfUp(v.Num(), v.Denom())
	}
	return v.SetInt(q).Quo(v, by)
}

// cutDigits is v without its last n digits.
func cutDigits(v *big.Int, n int, half bool) *big.Int {
	if half {
		return types.DivHalfUp(v, pow10(n))
	}
	return v.Quo(v, pow10(n))
}

// bindRound is FLOOR and CEIL, of a number or of a time TO a unit.
func bindRound(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	name := strings.ToUpper(e.Name.Last())
	if name == "CEILING" {
		name = "CEIL"
	}
	if err := need(e, args, 1, 2, name+"(number), or "+name+"(timestamp TO DAY)"); err != nil {
		return nil, err
	}
	x, up := args[0], name == "CEIL"
	t := x.Type()
	if len(args) == 2 {
		return roundTime(e, name, x, args[1], up)
	}
	if t.Kind == types.Null {
		x, t = cast(x, types.Of(types.Int)), types.Of(types.Int)
	}
	switch {
	case t.IsWhole():
		return x, nil
	case t.IsFloating():
		return &Call{Name: name, Args: args, T: t, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
			f := math.Floor
			if up {
				f = math.Ceil
			}
			return rowByRow(c, kernels, floatFunc(func(r *row) float64 { return f(r.float(0)) }), true)
		}}, nil
	case t.Kind == types.Decimal:
		to := types.Type{Kind: types.Decimal, Precision: t.Precision, NotNull: t.NotNull}
		by := types.Pow10(t.Scale).Big()
		return &Call{Name: name, Args: args, T: to, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
			return rowByRow(c, kernels, decimalFunc(func(r *row) types.Int128 {
				if v, ok := r.decimal(0).Int64(); ok && t.Scale <= types.SmallDecimal {
					unit := smallPow10(t.Scale)
					return types.Of128(floorDiv(v, unit) + bit(up && v%unit != 0))
				}
				q, rest := new(big.Int).QuoRem(r.decimal(0).Big(), by, new(big.Int))
				if up && rest.Sign() > 0 {
					q.Add(q, big.NewInt(1))
				} else if !up && rest.Sign() < 0 {
					q.Sub(q, big.NewInt(1))
				}
				v, ok := types.OfBig(q, to.Precision)
				if !ok {
					r.setNull()
				}
				return v
			}), true)
		}}, nil
	}
	return nil, wrong(e, name+" does not take "+kindOf(t), "write "+name+"(number), or "+name+"(timestamp TO DAY)")
}

// javaRandom gives the numbers that java.util.Random gives for a seed, so that seeded queries agree.
type javaRandom int64

func newJavaRandom(seed int64) *javaRandom {
	r := javaRandom((seed ^ 0x5DEECE66D) & (1<<48 - 1))
	return &r
}

func (r *javaRandom) next(bits int) int32 {
	*r = (*r*0x5DEECE66D + 0xB) & (1<<48 - 1)
	return int32(int64(*r) >> (48 - bits))
}

func (r *javaRandom) float() float64 {
	return float64(int64(r.next(26))<<27+int64(r.next(27))) / (1 << 53)
}

func (r *javaRandom) below(bound int32) int64 {
	v := r.next(31)
	if bound&-bound == bound {
		return int64(bound) * int64(v) >> 31
	}
	for u := v; ; u = r.next(31) {
		if v = u % bound; u-v+(bound-1) >= 0 {
			return int64(v)
		}
	}
}

// random is a source for a seed: one for all rows when it is constant, or else a new one for each.
func random(c *Call) func(r *row) *javaRandom {
	if l, ok := c.Args[0].(*Literal); ok && l.Value != nil {
		source := newJavaRandom(l.Value.(int64))
		return func(*row) *javaRandom { return source }
	}
	return func(r *row) *javaRandom { return newJavaRandom(r.int(0)) }
}

func seededFloat(c *Call, _ *Env) any {
	source := random(c)
	return floatFunc(func(r *row) float64 { return source(r).float() })
}

func seededInt(c *Call, _ *Env) any {
	source := random(c)
	return intFunc(func(r *row) int64 { return source(r).below(int32(positive(r, 1))) })
}

// binaryDigits writes eight digits at a time: the multiplication spreads the bits of a byte over a word.
func binaryDigits(r *row) string {
	n := bits.Len64(uint64(r.int(0)) | 1)
	b := r.direct()
	for v := uint64(r.int(0)) << (64 - n); len(b) < n; v <<= 8 {
		b = binary.LittleEndian.AppendUint64(b, (v>>56*0x8040201008040201)>>7&0x0101010101010101|0x3030303030303030)
	}
	return r.finish(b[:n])
}
