package window

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/exec/opspec"
)

func TestWindowsOfAStepAreThoseOfEachTime(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		spec := opspec.WindowSpec{
			Kind: opspec.WindowKind(rng.IntN(3)), Size: 1 + rng.Int64N(12), Step: 1 + rng.Int64N(6), Offset: rng.Int64N(9) - 4,
		}
		if spec.Kind == opspec.Cumulate {
			spec.Size *= spec.Step
		}
		var step stepWindows
		for ms := int64(-40); ms < 40; ms += rng.Int64N(5) - 1 {
			var starts, ends []int64
			spec.EachWindow(ms, func(start, end int64) { starts, ends = append(starts, start*1000), append(ends, end*1000) })
			if w := step.at(&spec, ms); !slices.Equal(w.starts, starts) || !slices.Equal(w.ends, ends) {
				t.Fatalf("%+v at %d: windows %v to %v, want %v to %v", spec, ms, w.starts, w.ends, starts, ends)
			}
		}
	}
}
