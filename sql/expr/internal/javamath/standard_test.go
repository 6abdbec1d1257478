package javamath

import (
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/jdk"
)

// maxDistance is the difference from Java that the manual states, in units in the last place.
const maxDistance = 4

var unary = map[string]func(float64) float64{"asin": Asin, "acos": Acos, "atan": Atan, "sinh": Sinh, "cosh": Cosh, "tanh": math.Tanh}

func angleQuestions(r *rand.Rand, n int) (all [][]string) {
	names := []string{"asin", "acos", "atan", "sinh", "cosh", "tanh"}
	for _, name := range names {
		for _, x := range strings.Fields("0 -0 0.5 1 -1 0.99999999 -0.99999999 2 710 -710 711 1e-300 Infinity -Infinity NaN") {
			all = append(all, []string{name, x})
		}
	}
	extremes := strings.Fields("0 -0 1e-300 -1e-300 -1e300 Infinity NaN")
	for _, y := range extremes {
		for _, x := range extremes {
			all = append(all, []string{"atan2", y, x})
		}
	}
	number := func() string {
		u := 2*r.Float64() - 1
		x := []float64{u, 1 - math.Ldexp(u*u, -r.IntN(50)), math.Ldexp(u, r.IntN(80)-40), 711 * u}[r.IntN(4)]
		return strconv.FormatFloat(x, 'g', -1, 64)
	}
	for range n {
		all = append(all, []string{jdk.Pick(r, names...), number()}, []string{"atan2", number(), number()})
	}
	return all
}

// distance counts the doubles from a to b. It is huge if their signs differ, or if only one of them is finite.
func distance(a, b float64) uint64 {
	if math.IsNaN(a) && math.IsNaN(b) {
		return 0
	}
	if math.IsInf(a, 0) != math.IsInf(b, 0) {
		return math.MaxUint64
	}
	x, y := math.Float64bits(a), math.Float64bits(b)
	return max(x, y) - min(x, y)
}

func TestAnglesAreCloseToJava(t *testing.T) {
	check := func(t *testing.T, cases []jdk.Case) {
		parse := func(text string) float64 {
			x, err := strconv.ParseFloat(text, 64)
			if err != nil {
				t.Fatal(err)
			}
			return x
		}
		counts := map[string][maxDistance + 1]int{}
		for _, c := range cases {
			f := unary[c.Question[0]]
			if f == nil {
				f = func(y float64) float64 { return Atan2(y, parse(c.Question[2])) }
			}
			got := f(parse(c.Question[1]))
			if d := distance(got, parse(c.Answer)); d > maxDistance {
				t.Errorf("%v is %v, and %s in Java", c.Question, got, c.Answer)
			} else {
				of := counts[c.Question[0]]
				of[d]++
				counts[c.Question[0]] = of
			}
		}
		t.Logf("results by their distance from Java's: %v", counts)
	}
	jdk.Comparison{Source: "testdata/Angles.java", Questions: angleQuestions, Recorded: 100, Live: 10_000, Check: check}.Run(t)
}
