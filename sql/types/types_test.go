package types

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

func random128(r *rand.Rand) Int128 {
	x := Int128{int64(r.Uint64()) >> r.IntN(64), r.Uint64()}
	if r.IntN(2) == 0 {
		x = Of128(int64(r.Uint64()) >> r.IntN(64))
	}
	if !x.Fits(MaxDigits) {
		x.Hi >>= 8
	}
	return x
}

// TestInt128AgainstBig holds sums, orders, texts and scales against math/big.
func TestInt128AgainstBig(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	limit := new(big.Int).Exp(big.NewInt(10), big.NewInt(MaxDigits), nil)
	for range 20_000 {
		x, y := random128(r), random128(r)
		if got, want := x.Add(y).Big(), new(big.Int).Add(x.Big(), y.Big()); got.Cmp(want) != 0 {
			t.Fatalf("%v + %v = %v", x.Big(), y.Big(), got)
		}
		if x.Cmp(y) != x.Big().Cmp(y.Big()) || strings.Compare(PackDecimal(x), PackDecimal(y)) != x.Cmp(y) {
			t.Fatalf("%v and %v are ordered %d", x.Big(), y.Big(), x.Cmp(y))
		}
		if UnpackDecimal(PackDecimal(x)) != x {
			t.Fatalf("%v changes when it is packed", x.Big())
		}
		from, to := r.IntN(30), r.IntN(30)
		want := new(big.Int).Mul(x.Big(), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(to-from, 0))), nil))
		want = DivHalfUp(want, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(from-to, 0))), nil))
		got, ok := x.Rescale(from, to, MaxDigits)
		if ok != (want.CmpAbs(limit) < 0) || ok && got.Big().Cmp(want) != 0 {
			t.Fatalf("%v from %d to %d digits is %v, %v, and not %v", x.Big(), from, to, got.Big(), ok, want)
		}
		back, isNumber, fits := ParseDecimal(x.Text(from), from, MaxDigits)
		if back != x || !isNumber || !fits {
			t.Fatalf("%s reads as %v", x.Text(from), back.Big())
		}
		if f, _ := new(big.Rat).SetFrac(x.Big(), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(from)), nil)).Float64(); f != x.Float(from) {
			t.Fatalf("%s is %v, not %v", x.Text(from), x.Float(from), f)
		}
	}
}

func TestParseDecimal(t *testing.T) {
	for _, c := range []struct {
		in       string
		want     string
		ok, fits bool
	}{
		{"1.25", "1.3", true, true}, {"-1.25", "-1.3", true, true}, {"1e2", "100.0", true, true}, {".5", "0.5", true, true},
		{"5.", "5.0", true, true}, {"0.04e1", "0.4", true, true}, {"99999", "", true, false}, {"1e9999999", "", true, false},
		{"", "", false, false}, {".", "", false, false}, {"1.2.3", "", false, false}, {"1e", "", false, false}, {"--1", "", false, false},
	} {
		x, ok, fits := ParseDecimal(c.in, 1, 4)
		if ok != c.ok || fits != c.fits || fits && x.Text(1) != c.want {
			t.Errorf("%q: %s, %v, %v", c.in, x.Text(1), ok, fits)
		}
	}
}

// TestDatesAgainstTime holds the calendar against package time.
func TestShortDecimalsEqualOthers(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		text := make([]byte, r.IntN(22))
		for i := range text {
			text[i] = "00112233445566778899999.-"[r.IntN(25)]
		}
		scale, digits := r.IntN(20), 1+r.IntN(MaxDigits)
		x, ok, fits := ParseDecimal(string(text), scale, digits)
		if y, ok2, fits2 := parseAnyDecimal(string(text), scale, digits); x != y || ok != ok2 || fits != fits2 {
			t.Fatalf("%q as DECIMAL(%d, %d): got %v, %v, %v; want %v, %v, %v", text, digits, scale, x, ok, fits, y, ok2, fits2)
		}
	}
}

func TestDatesAgainstTime(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	micros := Type{Kind: Timestamp, Precision: 6}
	for range 20_000 {
		at := time.Unix(r.Int64N(300_000_000_000)-60_000_000_000, int64(r.IntN(1_000_000))*1000).UTC()
		v := micros.OfStd(at)
		if got, want := micros.TimestampText(v, ' '), at.Format("2006-01-02 15:04:05.000000"); got != want {
			t.Fatalf("%s, not %s", got, want)
		}
		if back, ok := micros.ParseTimestamp(micros.TimestampText(v, ' '), ' '); at.Year() > 0 && (!ok || back != v) {
			t.Fatalf("%s reads as %d, not %d", micros.TimestampText(v, ' '), back, v)
		}
	}
}

// TestInstantsOfZones has what the clocks of a zone show go there and back, also where they are changed.
func TestInstantsOfZones(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Skip("no zones here")
	}
	ltz := Type{Kind: TimestampLtz, Precision: 3}
	for _, c := range [][2]string{
		{"2025-01-31 10:00:00", "2025-01-31T09:00:00Z"},
		{"2025-03-30 02:30:00", "2025-03-30T01:30:00Z"}, // the clocks leave it out
		{"2025-03-30 10:00:00", "2025-03-30T08:00:00Z"},
		{"2025-10-26 02:30:00", "2025-10-26T00:30:00Z"}, // the first of two
		{"2025-10-26 10:00:00", "2025-10-26T09:00:00Z"},
	} {
		local, _ := ltz.ParseTimestamp(c[0], ' ')
		if got := ltz.Std(ltz.Instant(local, zone)).Format(time.RFC3339); got != c[1] {
			t.Errorf("%s is %s, not %s", c[0], got, c[1])
		}
	}
}

func TestFloatText(t *testing.T) {
	for f, want := range map[float64]string{1: "1.0", 1e7: "1.0E7", 1.5e-4: "1.5E-4", 0.001: "0.001", 9999999: "9999999.0",
		-1.25: "-1.25", math.Inf(1): "Infinity", 1.7976931348623157e308: "1.7976931348623157E308"} {
		if got := FloatText(f, 64); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
}

// randomValue is a value of a random type, with what lies in it.
func randomValue(r *rand.Rand, depth int) (Type, Value) {
	switch k := r.IntN(8 - min(depth, 3)); k {
	case 0:
		return Of(BigInt), int64(r.Uint64())
	case 1:
		return Of(Varchar), strings.Repeat("ä\x00", r.IntN(4))
	case 2:
		return Of(Double), r.NormFloat64()
	case 3:
		return Type{Kind: Decimal, Precision: 20, Scale: 2}, random128(r)
	case 4:
		return Of(Boolean), r.IntN(2) == 0
	case 5:
		elem, v := randomValue(r, depth+1)
		return Type{Kind: Array, Elem: &elem}, []Value{v, nil, v}
	case 6:
		a, x := randomValue(r, depth+1)
		b, y := randomValue(r, depth+1)
		return Type{Kind: Row, Fields: []Field{{Name: "a", Type: a}, {Name: "b", Type: b}, {Name: "c", Type: a}}}, []Value{x, y, nil}
	default:
		k, x := randomValue(r, depth+1)
		e, y := randomValue(r, depth+1)
		return Type{Kind: Map, Key: &k, Elem: &e}, []Entry{{x, y}, {nil, nil}}
	}
}

func TestPackAndUnpack(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for range 5000 {
		typ, v := randomValue(r, 0)
		back := Unpack(typ, Pack(typ, v))
		if !Equal(typ, back, v) || Pack(typ, back) != Pack(typ, v) {
			t.Fatalf("%s: %v became %v", typ, v, back)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"2025-01-31 10:00:00.123", "2025-02-30", "1e5", "-3.7", "10:00", "TRUE", " 1 ", "0x1p5", "1_000"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		at := Type{Kind: Timestamp, Precision: 9}
		if v, ok := at.ParseTimestamp(s, ' '); ok {
			if again, ok := at.ParseTimestamp(at.TimestampText(v, ' '), ' '); !ok || again != v {
				t.Fatalf("%q: %s reads as %d, not %d", s, at.TimestampText(v, ' '), again, v)
			}
		}
		if v, ok := ParseDate(s); ok {
			if again, ok := ParseDate(DateText(v)); !ok || again != v {
				t.Fatalf("%q: %s reads as %d, not %d", s, DateText(v), again, v)
			}
		}
		if x, ok, fits := ParseDecimal(s, 4, MaxDigits); ok && fits {
			if again, _, _ := ParseDecimal(x.Text(4), 4, MaxDigits); again != x {
				t.Fatalf("%q: %s reads as %s", s, x.Text(4), again.Text(4))
			}
		}
		if v, ok := ParseFloat(s, 64); ok {
			if again, ok := ParseFloat(FloatText(v, 64), 64); !ok || again != v && v == v {
				t.Fatalf("%q: %s reads as %v", s, FloatText(v, 64), again)
			}
		}
		ParseWhole(s)
		ParseTime(s)
		Unpack(Type{Kind: Array, Elem: &Type{Kind: Varchar}}, s)
	})
}
