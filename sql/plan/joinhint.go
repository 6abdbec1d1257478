package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// joinStrategy is how the rows of a batch join meet.
type joinStrategy uint8

const (
	byEstimates joinStrategy = iota
	broadcasting
	shuffling
)

// joinStrategies are Flink's join hints. Weir has one batch join, a hash join that spills. Without keys it is a nested loop.
var joinStrategies = map[string]joinStrategy{
	"BROADCAST": broadcasting, "NEST_LOOP": broadcasting, "SHUFFLE_HASH": shuffling, "SHUFFLE_MERGE": shuffling,
}

// joinHint is what a hint asks of one join. A join with a hint is not reordered.
type joinHint struct {
	strategy joinStrategy
	build    int // the side that the hint names
}

// hintedTable is one argument of a join hint.
type hintedTable struct {
	hint, table string
	used        bool
}

func hintedTables(hints []ast.Hint) (all []hintedTable) {
	for _, h := range hints {
		for _, table := range h.Args {
			if joinStrategies[h.Name] != byEstimates {
				all = append(all, hintedTable{hint: h.Name, table: table})
			}
		}
	}
	return all
}

// hintFor returns the first hint of the current SELECT that names one of the two inputs of a join.
func (p *planner) hintFor(sides ...rel) (found joinHint) {
	if p.alive == nil || !p.optimizes() {
		return found
	}
	for i := range p.alive.joins {
		h := &p.alive.joins[i]
		for side, r := range sides {
			if len(r.scope.leaves) != 1 || !slices.Equal(r.scope.leaves[0].behind(append(strings.Split(h.table, "."), "")), []string{""}) {
				continue
			}
			if h.used = true; found.strategy == byEstimates {
				found = joinHint{joinStrategies[h.hint], side}
			}
		}
	}
	return found
}

// noteUnusedHints records the join hints of the current SELECT that no join has taken.
func (p *planner) noteUnusedHints() {
	for _, h := range p.alive.joins {
		if text := h.hint + "(" + h.table + ")"; !h.used && p.optimizes() && !slices.Contains(p.unusedHints, text) {
			p.unusedHints = append(p.unusedHints, text)
		}
	}
}

// Optimized reports whether the optimizer plans the job. Join hints have no effect otherwise.
func (j *Job) Optimized() bool { return j.planner.optimizes() }

// UnusedHints returns the join hints of an optimized job that name no input of a join.
func (j *Job) UnusedHints() []string { return j.planner.unusedHints }
