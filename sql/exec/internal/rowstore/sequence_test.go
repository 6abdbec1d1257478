package rowstore

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSequenceIsAList(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var s Sequence[int]
	var want []int
	for step := range 40_000 {
		if grows := step < 20_000; len(want) == 0 || rng.IntN(5) > 0 == grows {
			v := rng.IntN(5000)
			at, _ := slices.BinarySearch(want, v)
			if got := s.Search(func(x *int) bool { return *x >= v }); got != at {
				t.Fatalf("step %d: found %d at %d, want %d", step, v, got, at)
			}
			s.Insert(at, v)
			want = slices.Insert(want, at, v)
		} else {
			at := rng.IntN(len(want)) * (step % 2)
			if *s.At(at) != want[at] {
				t.Fatalf("step %d: item %d is %d, want %d", step, at, *s.At(at), want[at])
			}
			s.Remove(at)
			want = slices.Delete(want, at, at+1)
		}
		if step%500 == 0 {
			var got []int
			for v := range s.From(len(want) / 3) {
				got = append(got, *v)
			}
			if s.Len() != len(want) || !slices.Equal(got, want[len(want)/3:]) {
				t.Fatalf("step %d: the items differ", step)
			}
		}
	}
}
