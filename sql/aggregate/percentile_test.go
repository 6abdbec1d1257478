package aggregate

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The numbers grow to several chunks and are all removed again. Some counts are negative.
func TestCursorsFindWhatSortingFinds(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	a := percentile{numberCounts: numberCounts{map[int64]int64{}, []float64{0, 0.25, 0.5, 0.99, 1}}}
	check := func() {
		if len(a.Counts) > 0 && (len(a.Counts) < 50 || rng.IntN(30) == 0) && !slices.Equal(a.results(), a.percentiles()) {
			t.Fatalf("%d numbers: got %v, want %v", len(a.Counts), a.results(), a.percentiles())
		}
	}
	const numbers = 2000
	for range 2 {
		for range numbers {
			a.add(ordered(float64(rng.IntN(numbers)-500)), rng.Int64N(6)-1)
			check()
		}
		for _, i := range rng.Perm(numbers) {
			v := ordered(float64(i - 500))
			a.add(v, -a.Counts[v])
			check()
		}
	}
}
