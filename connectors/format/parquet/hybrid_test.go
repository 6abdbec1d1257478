package parquet

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go/encoding/rle"
)

func TestHybridReadsTheLibrarysRunsOfAllWidths(t *testing.T) {
	rng, entries := rand.New(rand.NewPCG(1, 2)), make([]int32, 1<<18)
	for i := range entries {
		entries[i] = int32(i)
	}
	for width := range 33 {
		var want []int32
		for range 100 {
			want = append(want, slices.Repeat([]int32{rng.Int32N(1 << min(width, 18))}, 1+rng.IntN(20)/19*30)...)
		}
		data, err := (&rle.Encoding{BitWidth: width}).EncodeInt32(nil, want)
		if err != nil {
			t.Fatal(err)
		}
		h, got := hybrid{data: slices.Grow(data, padding), width: uint(width)}, make([]int32, len(want))
		for batch := range slices.Chunk(got, 13) {
			if err := lookUp(&h, batch, entries); err != nil {
				t.Fatalf("width %d: %v", width, err)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("width %d:\n got %v\nwant %v", width, got, want)
		}
		if lookUp(&h, got, entries) == nil {
			t.Errorf("width %d: there are values after the end", width)
		}
	}
}
