package expr

import (
	"math"
	"math/big"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// two is a batch of one row with two columns, and a reference to each.
func two(a, b types.Type, x, y types.Value) (*column.Batch, Expr, Expr) {
	rows := column.Builder{Types: []types.Type{a, b}}
	rows.Row(0, x, y)
	batch := rows.Take()
	return &batch, &Column{Index: 0, T: a}, &Column{Index: 1, T: b}
}

func valueOf(e Expr, b *column.Batch) (v types.Value, err error) {
	defer Recover(&err)
	return Compile(e, nil)(b, column.All(1)).Value(e.Type(), 0), nil
}

// wholeOf is a number of a kind, near its limits now and then.
func wholeOf(r *rand.Rand, k types.Kind) int64 {
	v := int64(r.Uint64()) >> r.IntN(64)
	if r.IntN(8) == 0 {
		v = []int64{0, -1, 1, math.MinInt64, math.MaxInt64, math.MinInt32, math.MaxInt32}[r.IntN(7)]
	}
	return wrap(k, v)
}

// TestWholeNumbersAgainstGo has all operations of all pairs of kinds do what Go does in the wider of the two.
func TestWholeNumbersAgainstGo(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 4_000 {
		ka, kb := types.TinyInt+types.Kind(r.IntN(4)), types.TinyInt+types.Kind(r.IntN(4))
		x, y := wholeOf(r, ka), wholeOf(r, kb)
		batch, a, b := two(types.Of(ka), types.Of(kb), x, y)
		wide := max(ka, kb)
		for _, op := range []string{"+", "-", "*", "/", "%"} {
			var want int64
			switch {
			case op == "+":
				want = wrap(wide, x+y)
			case op == "-":
				want = wrap(wide, x-y)
			case op == "*":
				want = wrap(wide, x*y)
			case y == 0:
				if _, err := valueOf(arithmetic(op, a, b), batch); err == nil {
					t.Fatalf("%d %s 0 is no error", x, op)
				}
				continue
			case op == "/":
				want = wrap(wide, x/y)
			default:
				want = wrap(kb, x%y)
			}
			if got, err := valueOf(arithmetic(op, a, b), batch); err != nil || got != want {
				t.Fatalf("%s %d %s %s %d: %v, %v, not %d", ka, x, op, kb, y, got, err, want)
			}
		}
	}
}

// TestDecimalsAgainstBig has all operations of decimals of all sizes do what fractions do, with one rounding at the end.
func TestDecimalsAgainstBig(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	decimalOf := func() (types.Type, types.Int128) {
		p := 1 + r.IntN(types.MaxDigits)
		typ := types.Type{Kind: types.Decimal, Precision: p, Scale: r.IntN(p + 1)}
		v := new(big.Int).SetUint64(r.Uint64())
		v.Mul(v, new(big.Int).SetUint64(r.Uint64())).Mod(v, pow10(1+r.IntN(p)))
		if r.IntN(2) == 0 { // few digits, as most values have, and many ties
			v.Mod(v, pow10(1+r.IntN(6)))
		}
		x, _ := types.OfBig(v, p)
		if r.IntN(2) == 0 {
			x = x.Neg()
		}
		return typ, x
	}
	for range 8_000 {
		ta, x := decimalOf()
		tb, y := decimalOf()
		batch, a, b := two(ta, tb, x, y)
		p, q := new(big.Rat).SetFrac(x.Big(), pow10(ta.Scale)), new(big.Rat).SetFrac(y.Big(), pow10(tb.Scale))
		for _, op := range []string{"+", "-", "*", "/"} {
			exact := new(big.Rat)
			switch {
			case op == "+":
				exact.Add(p, q)
			case op == "-":
				exact.Sub(p, q)
			case op == "*":
				exact.Mul(p, q)
			case q.Sign() == 0:
				continue
			default:
				exact.Quo(p, q)
			}
			e := arithmetic(op, a, b)
			exact.Mul(exact, new(big.Rat).SetInt(pow10(e.T.Scale)))
			var want types.Value
			if v, ok := types.OfBig(types.DivHalfUp(exact.Num(), exact.Denom()), e.T.Precision); ok {
				want = v
			}
			if got, err := valueOf(e, batch); err != nil || got != want {
				t.Fatalf("%s %s %s %s %s as %s: %v, %v, not %v", ta, x.Text(ta.Scale), op, tb, y.Text(tb.Scale), e.T, got, err, want)
			}
		}
	}
}

// TestCastsToTextAndBack has the text of a value be the value again, for all types that have one.
func TestCastsToTextAndBack(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	text := types.Of(types.Varchar)
	for range 4_000 {
		k := []types.Kind{types.Boolean, types.TinyInt, types.SmallInt, types.Int, types.BigInt, types.Float, types.Double, types.Decimal,
			types.Date, types.Timestamp, types.TimestampLtz}[r.IntN(11)]
		typ := types.Of(k)
		var v types.Value
		switch {
		case k == types.Boolean:
			v = r.IntN(2) == 0
		case typ.IsWhole():
			v = wholeOf(r, k)
		case k == types.Double:
			v = math.Float64frombits(r.Uint64())
		case k == types.Float:
			v = float64(math.Float32frombits(r.Uint32()))
		case k == types.Decimal:
			typ = types.Type{Kind: k, Precision: 38, Scale: r.IntN(38)}
			v = types.Int128{Hi: r.Int64() >> 5, Lo: r.Uint64()}
		case k == types.Date:
			v = r.Int64N(3_000_000) - 700_000
		default:
			typ.Precision = r.IntN(10)
			v = typ.Cut(r.Int64N(4e15))
		}
		batch, e, _ := two(typ, typ, v, nil)
		back, err := valueOf(newCast(newCast(e, text, false), typ, false), batch)
		if err != nil || !types.Equal(typ, back, v) {
			t.Fatalf("%s %v became %v, %v", typ, v, back, err)
		}
	}
}

// FuzzCastText has no text break a cast: each gives a value, null or a *Failure.
func FuzzCastText(f *testing.F) {
	for _, s := range []string{"1", " -2.5e3 ", "2025-01-31 10:00:00", "true", "x", "\xff", "+.5", "9e999", "0000-01-01"} {
		f.Add(s)
	}
	to := []types.Type{types.Of(types.Boolean), types.Of(types.TinyInt), types.Of(types.BigInt), types.Of(types.Float), types.Of(types.Double),
		types.Of(types.Decimal), types.Of(types.Date), types.Of(types.Time), types.Of(types.Timestamp), {Kind: types.Char, Length: 3},
		{Kind: types.Binary, Length: 3}}
	f.Fuzz(func(t *testing.T, s string) {
		text := types.Of(types.Varchar)
		batch, e, _ := two(text, text, s, nil)
		for _, typ := range to {
			hard, err := valueOf(newCast(e, typ, false), batch)
			soft, err2 := valueOf(newCast(e, typ, true), batch)
			if err2 != nil || err == nil && !types.Equal(typ, hard, soft) || err != nil && soft != nil {
				t.Fatalf("%q as %s: %v, %v; by TRY_CAST %v, %v", s, typ, hard, err, soft, err2)
			}
		}
	})
}
