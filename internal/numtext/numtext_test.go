package numtext

import (
	"fmt"
	"math"
	"math/bits"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

func check(t *testing.T, w uint64, shift, scale uint8) {
	v, decimals := w>>(shift%64), int(scale)%(MaxScale+1)
	parsed := Double(v, decimals)
	if want, err := strconv.ParseFloat(fmt.Sprintf("%de-%d", v, decimals), 64); err != nil || parsed != want {
		t.Fatalf("%d with %d decimals is %v, want %v (%v)", v, decimals, parsed, want, err)
	}
	if got := string(AppendInt(nil, int64(v))); got != strconv.FormatInt(int64(v), 10) {
		t.Fatalf("%d is written as %s", int64(v), got)
	}
	fewBits := math.Ldexp(float64(v), int(scale%36)-10-bits.Len64(v)) // these have ties, and powers of two
	for _, f := range []float64{parsed, -fewBits, math.Nextafter(parsed, 0), math.Nextafter(fewBits, 1e9), math.Float64frombits(w)} {
		got, ok := AppendDouble([]byte("0"), f)
		want := "0"
		if f == 0 || IsPlain(math.Abs(f)) {
			want += strconv.FormatFloat(f, 'f', -1, 64)
			if f == math.Trunc(f) {
				want += ".0"
			}
		}
		if string(got) != want || ok != (want != "0") {
			t.Fatalf("%b: got %s, %v, want %s", f, got, ok, want)
		}
		if ok && string(appendPlain(nil, math.Abs(f))) != strings.TrimPrefix(want[1:], "-") {
			t.Fatalf("%b: the portable path gives %s, want %s", f, appendPlain(nil, math.Abs(f)), want[1:])
		}
	}
}

func TestEqualsStrconv(t *testing.T) {
	random, rounds := rand.New(rand.NewPCG(1, 2)), 2_000_000
	if testing.Short() {
		rounds = 10_000
	}
	for range rounds {
		check(t, random.Uint64(), uint8(random.Uint32()), uint8(random.Uint32()))
	}
	for scale := range uint8(36) {
		for _, power := range powersOfTen {
			for _, w := range []uint64{power, power - 1, (1<<53 + 1) * power, (1<<53+1)*power + 1, -power} {
				check(t, w, 0, scale)
			}
		}
	}
}

func FuzzEqualsStrconv(f *testing.F) {
	f.Add(uint64(30000000000000004), uint8(0), uint8(17))
	f.Fuzz(check)
}

// BenchmarkAppendDouble writes converted measurements, about half of which need 16 or 17 digits.
func BenchmarkAppendDouble(b *testing.B) {
	random, values := rand.New(rand.NewPCG(1, 2)), make([]float64, 1<<16)
	for i := range values {
		values[i] = float64(64+random.IntN(8000))/64*1.8 + 32
	}
	out := make([]byte, 0, 1<<12)
	for i := 0; b.Loop(); i++ {
		if i%64 == 0 {
			out = out[:0]
		}
		out, _ = AppendDouble(out, values[i%(1<<16)])
	}
}
