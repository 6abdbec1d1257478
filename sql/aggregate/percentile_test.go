package aggregate

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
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

func TestPercentileMergesAnEmptyAccumulatorFirst(t *testing.T) {
	f, err := Bind(Call{Name: "PERCENTILE", Args: []types.Type{types.Of(types.Double), types.Of(types.Double)}})
	if err != nil {
		t.Fatal(err)
	}
	window, pane := f.Accumulator(), f.Accumulator()
	window.Merge(pane)
	pane.Add([]*column.Column{{Floats: []float64{7}}, {Floats: []float64{0.5}}}, 0)
	window.Merge(pane)
	var out column.Column
	if window.Result(&out, 0); out.Floats[0] != 7 {
		t.Errorf("got %v", out.Floats[0])
	}
}
