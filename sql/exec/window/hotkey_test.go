package window

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/opspec"
)

func TestSessionIndexesChangeNothing(t *testing.T) {
	rng := rand.New(rand.NewPCG(6, 6))
	spec := opspec.WindowSpec{Kind: opspec.Session, Types: exectest.JoinTypes, Rowtime: 1, Size: 4, Partition: []int{0}}
	script := exectest.Churn(rng, 0, 300, func() string { return fmt.Sprintf("1 %d %c", rng.IntN(120), 'a'+rng.IntN(2)) })
	exectest.SameWithIndexes(t, func() operators.Operator {
		return exectest.InBatches(exectest.ByRow(New(spec), append(slices.Clone(exectest.JoinTypes), spec.Columns()...), exectest.JoinTypes))
	}, script, true)
}
