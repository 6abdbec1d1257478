package aggregation

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// computeRunningResults gives all rows to the aggregates that can return the result after each. It does nothing if a group loses its last row
// on the way: then not every row has a result, and the group begins again with new accumulators.
func (g *groupAggregate) computeRunningResults(b *column.Batch, rows []int32) {
	a, ahead := &g.aggs, &g.aggs.Running
	if !slices.ContainsFunc(a.Specs, accum.HasRunningResults) {
		return
	}
	ahead.Counts, g.accs = rowdata.Resize(ahead.Counts, len(g.groups)), rowdata.Resize(g.accs, len(rows))
	for k, v := range g.groups {
		ahead.Counts[k] = v.header().Rows
	}
	for i, r := range rows {
		k := g.batchKeys.KeyOfRow[i]
		g.accs[i] = g.groups[k].accs
		if !b.Op(int(r)).Retracts() {
			ahead.Counts[k]++
		} else if ahead.Counts[k]--; ahead.Counts[k] <= 0 {
			return
		}
	}
	ahead.Results, ahead.Next, ahead.Rows = make([]column.Column, len(a.Specs)), 0, column.All(len(rows))
	for i, s := range a.Specs {
		if accum.HasRunningResults(s) {
			ahead.Results[i].Grow(a.Forms[i], len(rows))
			s.Func.Running(g.accs, a.Offsets[i], a.Args[i], rows, b.Ops, &ahead.Results[i])
		}
	}
}

// dryRunComplete reports whether g is a rehearsal, and foresee has made all its calls.
func (g *groupAggregate) dryRunComplete() bool {
	return g.dryRun && len(g.aggs.Running.Results) > 0 && !slices.ContainsFunc(g.aggs.Specs, func(s opspec.Aggregate) bool { return !accum.HasRunningResults(s) })
}
