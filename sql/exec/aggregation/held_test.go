package aggregation

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestHeldChangesAreNetChanges(t *testing.T) {
	ts := []types.Type{exectest.Text, exectest.Integer}
	spec := opspec.GroupSpec{
		Types: ts, Keys: []int{0}, Aggregates: []opspec.Aggregate{exectest.SumOf(1, false)}, Updating: true, DueColumn: -1,
		MiniBatch: true, FeedsTables: true, HoldsChanges: true,
	}
	const keys = 6
	for seed := range uint64(10) {
		rng := rand.New(rand.NewPCG(seed, 3))
		script, live := exectest.Changelog(rng, 0, 60, func() string { return fmt.Sprintf("%c %d", 'a'+rng.IntN(keys), rng.IntN(3)) })
		for _, every := range []int{1, 7, len(script)} {
			out, _ := exectest.Play(t, func() operators.Operator {
				op := NewGroup(spec)
				return deferring{exectest.ByRow(op, ts, ts), op.(operators.Deferrer)}
			}, script, every)
			var lines []string
			for _, c := range out {
				lines = append(lines, c.String()+" at 1970-01-01T00:00:00.000Z")
			}
			exectest.Check(t, lines, sumsOf(live, false))
			if checkpoints := len(script)/every + 1; len(out) > 2*keys*checkpoints {
				t.Errorf("%d changes for %d checkpoints", len(out), checkpoints)
			}
		}
	}
}
