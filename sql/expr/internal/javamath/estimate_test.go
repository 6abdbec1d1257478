package javamath

import (
	"math"
	"math/rand/v2"
	"testing"
)

// An estimate within its error bound cannot change a result.
func TestEstimatesAreWithinTheirError(t *testing.T) {
	random, worst, estimates := rand.New(rand.NewPCG(1, 2)), 0.0, 0
	check := func(name string, x float64, estimate, series doubleDouble) {
		if math.IsNaN(estimate.hi) {
			return
		}
		relative := math.Abs(estimate.add(series.neg()).hi / series.hi)
		worst, estimates = max(worst, relative), estimates+1
		if !(relative < estimateError/4) {
			t.Fatalf("%s(%v) is off by 2^%.1f", name, x, math.Log2(relative))
		}
	}
	const rounds = 100_000
	for i := range rounds {
		x := math.Ldexp(random.NormFloat64(), random.IntN(40)-24)
		x = []float64{x, 1 + x, math.Round(x) * math.Pi / 2, math.Round(x*512) / 512, math.Float64frombits(random.Uint64())}[i%5]
		if y := math.Abs(x); y > 0 {
			check("log", y, estimateLog(y), logSeries(y))
		}
		e, k := expSeries(doubleDouble{x, 0})
		check("exp", x, estimateExp(doubleDouble{x, 0}), doubleDouble{math.Ldexp(e.hi, k), math.Ldexp(e.lo, k)})
		sin, cos, _ := sinCosSeries(x)
		s, c := estimateSin(x, 0), estimateSin(x, 1)
		check("tan", x, estimateTan(x), sin.div(cos))
		check("sin", x, s, sin)
		check("cos", x, c, cos)
	}
	t.Logf("the worst error is 2^%.1f", math.Log2(worst))
	if estimates < 2*rounds {
		t.Errorf("only %d estimates", estimates)
	}
}
