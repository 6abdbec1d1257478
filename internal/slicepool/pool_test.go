package slicepool

import (
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
)

// Each owner fills its slices with a value of their own, so a slice with two owners shows as a wrong element.
func TestOwnersNeverShareMemory(t *testing.T) {
	var pool Pool[int]
	var owners sync.WaitGroup
	for owner := range 4 {
		owners.Go(func() {
			rng, held := rand.New(rand.NewPCG(uint64(owner), 1)), make([][]int, 8)
			for range 5000 {
				i := rng.IntN(len(held))
				value, before := owner*len(held)+i+1, len(held[i])
				if slices.ContainsFunc(held[i], func(v int) bool { return v != value }) {
					t.Errorf("slice %d of owner %d has changed", i, owner)
					return
				}
				if rng.IntN(4) == 0 {
					pool.Put(held[i])
					held[i], before = pool.Get(rng.IntN(100)), 0
				} else {
					held[i] = pool.Extend(held[i], rng.IntN(100))
				}
				for j := before; j < len(held[i]); j++ {
					held[i][j] = value
				}
			}
		})
	}
	owners.Wait()
}

func TestForeignAndHugeSlices(t *testing.T) {
	var pool Pool[byte]
	for _, capacity := range []int{0, 1, 9, 1000, 1 << classes} {
		pool.Put(make([]byte, 0, capacity))
		for _, n := range []int{0, capacity, capacity + 1} {
			if s := pool.Get(n); len(s) != n {
				t.Errorf("Get(%d) has %d elements", n, len(s))
			}
		}
	}
}
