package order

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestEqualsSlices(t *testing.T) {
	rng, byTens := rand.New(rand.NewPCG(1, 2)), func(a, b int) int { return a/10 - b/10 }
	for n := range 200 {
		s := rng.Perm(n)
		if got, want := Sorted(slices.Values(s), byTens), slices.SortedFunc(slices.Values(s), byTens); !slices.Equal(got, want) {
			t.Fatalf("sorted: got %v, want %v", got, want)
		}
		want := slices.SortedStableFunc(slices.Values(s), byTens)
		if Stable(s, byTens); !slices.Equal(s, want) {
			t.Fatalf("stable: got %v, want %v", s, want)
		}
	}
}
