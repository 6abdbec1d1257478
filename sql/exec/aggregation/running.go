package aggregation

import (
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// Without mini-batching, a GROUP BY needs the result of a group after each row. For an aggregate in a worker, that
// would take a call for each row of a frequent key. So such an aggregate gets the whole batch in one call, and returns
// all these running results. They wait in aggs.Running, where rowByRow later finds them in place of computing them.

// computeRunningResults passes the whole batch at once to the aggregates that can return a result after each row. It
// does nothing if a group loses its last row within the batch: then not every row has a result, and the group restarts
// with fresh accumulators.
func (g *groupAggregate) computeRunningResults(b *column.Batch, rows []int32) {
	aggs, running := &g.aggs, &g.aggs.Running
	if !slices.ContainsFunc(aggs.Specs, accum.HasRunningResults) {
		return
	}
	// Follow each group's number of rows through the batch, and set g.accs[i] to the accumulators for rows[i].
	running.Counts = rowdata.Resize(running.Counts, len(g.groups))
	g.accs = rowdata.Resize(g.accs, len(rows))
	for k, v := range g.groups {
		running.Counts[k] = v.header().Rows
	}
	for i, r := range rows {
		k := g.batchKeys.KeyOfRow[i]
		g.accs[i] = g.groups[k].accs
		if !b.Op(int(r)).Retracts() {
			running.Counts[k]++
			continue
		}
		running.Counts[k]--
		if running.Counts[k] <= 0 {
			return
		}
	}
	// Make the calls. Results[i] gets a value of aggregate i for each row, and Next is the first row not yet used.
	running.Results = make([]column.Column, len(aggs.Specs))
	running.Next = 0
	running.Rows = column.All(len(rows))
	for i, s := range aggs.Specs {
		if accum.HasRunningResults(s) {
			running.Results[i].Grow(aggs.Forms[i], len(rows))
			s.Func.Running(g.accs, aggs.Offsets[i], aggs.Args[i], rows, b.Ops, &running.Results[i])
		}
	}
}

// dryRunComplete reports whether g is a dry run whose calls were all made by computeRunningResults. A dry run is the
// copy of the operator that only makes the calls to the worker, so it can stop then.
func (g *groupAggregate) dryRunComplete() bool {
	return g.dryRun && len(g.aggs.Running.Results) > 0 &&
		!slices.ContainsFunc(g.aggs.Specs, func(s opspec.Aggregate) bool { return !accum.HasRunningResults(s) })
}
