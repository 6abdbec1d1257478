package expr

import (
	"math"
	"math/big"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/weirstream/weir/sql/types"
)

func TestRoundingEqualsBig(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		x, digits, half := r.NormFloat64()*math.Pow10(r.IntN(50)-25), r.IntN(50)-25, r.IntN(2) == 0
		if r.IntN(2) == 0 { // many of these are ties
			x, digits = float64(r.IntN(20_000)-10_000)/1000, r.IntN(4)
		}
		written, _ := new(big.Rat).SetString(strconv.FormatFloat(x, 'g', -1, 64))
		want, _ := roundRat(written, digits, half).Float64()
		if got, ok := roundDouble(x, digits, half); ok && math.Float64bits(got) != math.Float64bits(want) {
			t.Fatalf("%v to %d digits, half %v: %v, want %v", x, digits, half, got, want)
		}
		scale := max(digits, -digits)
		got, ok := doubleToDecimal(x, scale, 30)
		if want, _, fits := types.ParseDecimal(types.FloatText(x, 64), scale, 30); ok != fits || ok && got != want {
			t.Fatalf("%v at scale %d: %v, %v; want %v, %v", x, scale, got, ok, want, fits)
		}
		v := int64(r.Uint64()) >> r.IntN(64)
		if got, ok := cutSmall(types.Of128(v), scale, half); ok && got != cutDigits(big.NewInt(v), scale, half).Int64() {
			t.Fatalf("%d without %d digits, half %v: %d", v, scale, half, got)
		}
	}
}
