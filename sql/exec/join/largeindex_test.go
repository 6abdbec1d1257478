package join

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// inRandomOrder inserts 80 batches of rows with one key, and then retracts them. After each batch of those, and after a few of the
// first, a row of the other side changes.
func inRandomOrder(rng *rand.Rand, input int) (script []ot.Event) {
	var rows []string
	for range 80 * 8 {
		rows = append(rows, fmt.Sprintf("0 %d a", rng.IntN(400)))
	}
	other := "0 200 b"
	script = append(script, exectest.OneRow(1-input, other))
	for i, change := range []func(string) exectest.Change{exectest.Inserted, exectest.Deleted} {
		for some := range slices.Chunk(rows, 8) {
			var batch []exectest.Change
			for _, row := range some {
				batch = append(batch, change(row))
			}
			script = append(script, ot.Record(input, batch, 0))
			if i == 1 || rng.IntN(40) == 0 {
				update := []exectest.Change{exectest.Deleted(other)}
				other = fmt.Sprintf("0 %d b", rng.IntN(400))
				script = append(script, ot.Record(1-input, append(update, exectest.Inserted(other)), 0))
			}
		}
	}
	return script
}

// withRuns makes each few rows a run of their index, until the test ends. tinyPages must have been called.
func withRuns() { overflow.MinRunKeys = 10 }

func TestRunsOfAnIndexChangeNothing(t *testing.T) {
	eachCase(t, "left right", "one equal between", func(t *testing.T, rng *rand.Rand, kind opspec.JoinKind, side, shape string) {
		withRuns()
		p := &pagedJoin{spec: exectest.JoinOf(kind)}
		randomRange(rng, shape).addTo(&p.spec, new(int))
		script := inRandomOrder(rng, map[string]int{"right": 1}[side])
		if got, want := p.play(t, script, true, nil), p.play(t, script, false, nil); !slices.Equal(got, want) {
			t.Errorf("the output differs: %d changes, want %d", len(got), len(want))
		}
	})
}

// The fixture was taken in the middle of a merge.
func TestStoredRunsAreRestored(t *testing.T) {
	tinyPages(t)
	withRuns()
	p := &pagedJoin{spec: exectest.JoinOf(opspec.Inner)}
	testRange{ops: []string{"="}}.addTo(&p.spec, new(int))
	script := inRandomOrder(rand.New(rand.NewPCG(1, 1)), 0)[:120]
	exectest.CheckStored(t, "testdata/runs.snapshot", script, p.new, func() (merging int) {
		const listOfRuns = 0xff01 // of the first index on the left
		for e := range p.last.trees.Tree(p.last.trees.Trees()[0].Owner, listOfRuns).From("") {
			merging += int(min(e.N&0xff, 1))
		}
		return merging
	})
}
