package aggregation

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file computes the changelog of a GROUP BY for one input batch.
//
// The distinct keys of the batch are numbered, and g.groups[k] is the group of key k. Every result that a group has
// during the batch, starting with the one from before it, is appended to the batch g.results. g.lastResult[k] is the
// row there with the latest result of key k. A change refers to its result by that row, and flush copies keys and
// results to the output.

// noResult in groupAggregate.lastResult stands for a group without rows, which has no result.
const noResult = -1

// groupChanges lists the changelog rows that wait to be emitted.
type groupChanges struct {
	ops     []operators.Op
	keys    []int32 // for each change, a row of the input batch that has its key
	results []int32 // for each change, its row of groupAggregate.results
}

func (c *groupChanges) add(op operators.Op, keyRow, result int32) {
	c.ops = append(c.ops, op)
	c.keys = append(c.keys, keyRow)
	c.results = append(c.results, result)
}

// update applies rows to their groups, and records the resulting changes for flush. With mini-batching, a key has one
// change for the whole batch.
func (g *groupAggregate) update(b *column.Batch, rows []int32) {
	g.recordOldResults()
	switch {
	case g.spec.MiniBatch:
		g.accumulate(b, rows, g.batchKeys.KeyOfRow)
		g.recordChanges(b, column.All(len(g.groups)))
	case g.aggs.CanScan(b):
		g.scan(b, rows)
	default:
		g.rowByRow(b, rows)
	}
}

// recordOldResults computes the result that each group had before the batch.
func (g *groupAggregate) recordOldResults() {
	rowdata.Reset(&g.results)
	g.lastResult = rowdata.Resize(g.lastResult, len(g.groups))
	g.resultGroups = g.resultGroups[:0]
	for k, v := range g.groups {
		g.lastResult[k] = noResult
		if v.header().Rows > 0 {
			g.lastResult[k] = int32(len(g.resultGroups))
			g.resultGroups = append(g.resultGroups, v.accs)
		}
	}
	g.aggs.Results(g.resultGroups, g.results.Columns)
	g.results.N = len(g.resultGroups)
	g.resultGroups = g.resultGroups[:0]
}

// scan records a change for each row. Each aggregate computes its results for the whole batch in one call.
func (g *groupAggregate) scan(b *column.Batch, rows []int32) {
	g.accs, g.rows = rowdata.Resize(g.accs, len(rows)), append(g.rows[:0], rows...)
	for i, k := range g.batchKeys.KeyOfRow {
		v := g.groups[k]
		g.accs[i] = v.accs
		switch h := v.header(); {
		case b.Ops == nil || !b.Ops[rows[i]].Retracts():
			h.Rows++
		case h.Rows == 0: // the row was never added, or its group has expired
			g.rows[i] = aggregate.NoRow
		case h.Rows == 1:
			h.Rows, g.rows[i] = 0, aggregate.NoRow
			g.restart(k)
		default:
			h.Rows--
		}
	}
	first := g.results.N
	g.aggs.Scan(g.accs, b, g.rows, &g.results)
	for i, k := range g.batchKeys.KeyOfRow {
		result := int32(first + i)
		if g.rows[i] == aggregate.NoRow {
			result = noResult
		}
		g.recordChange(b, k, result)
	}
}

// rowByRow is scan for any aggregates. To keep them vectorized, it processes runs of rows whose keys are
// all different. The keys a, b, a, c make the runs (a, b) and (a, c).
func (g *groupAggregate) rowByRow(b *column.Batch, rows []int32) {
	g.inRun = rowdata.Resize(g.inRun, len(g.groups))
	clear(g.inRun)
	// Aggregates in a worker compute their result after each row in one call, instead of one call for each run. A dry run,
	// which exists only to make such calls, may then have nothing left to do.
	g.computeRunningResults(b, rows)
	for keys := g.batchKeys.KeyOfRow; len(keys) > 0 && !g.dryRunComplete(); {
		n := 0
		for ; n < len(keys) && !g.inRun[keys[n]]; n++ {
			g.inRun[keys[n]] = true
		}
		g.accumulate(b, rows[:n], keys[:n])
		g.recordChanges(b, keys[:n])
		for _, k := range keys[:n] {
			g.inRun[k] = false
		}
		rows, keys = rows[n:], keys[n:]
		g.aggs.Running.Next += n // the precomputed results of this run are used up
	}
	g.aggs.Running.Results = nil
}

// recordChanges compares the new result of each key's group with its last one, and records the change. The keys must be
// distinct.
func (g *groupAggregate) recordChanges(b *column.Batch, keys []int32) {
	for _, k := range keys {
		v := g.groups[k]
		if v.header().Rows > 0 {
			g.resultGroups = append(g.resultGroups, v.accs)
		}
	}
	next := int32(g.results.N) // the row of results for the next group that has rows
	g.aggs.Results(g.resultGroups, g.newResults.Columns)
	g.results.Gather(g.aggs.Forms, &g.newResults, column.All(len(g.resultGroups)))
	g.resultGroups = g.resultGroups[:0]
	for _, k := range keys {
		if g.groups[k].header().Rows > 0 {
			g.recordChange(b, k, next)
			next++
		} else if g.lastResult[k] != noResult {
			g.recordChange(b, k, noResult)
			g.restart(k)
		}
	}
}

// recordChange records how key k changes from its last result to a row of results, or to noResult.
func (g *groupAggregate) recordChange(b *column.Batch, k, result int32) {
	if len(g.changes.ops) >= column.BatchRows-1 { // an update needs room for two rows
		g.flush(b)
	}
	keyRow, old := g.batchKeys.FirstRow[k], g.lastResult[k]
	switch {
	case result == noResult && old == noResult:
	case result == noResult:
		g.changes.add(operators.Delete, keyRow, old)
	case old == noResult:
		g.changes.add(operators.Insert, keyRow, result)
	case !g.sameResult(old, result) || g.rewrites(b, k):
		g.changes.add(operators.UpdateBefore, keyRow, old)
		g.changes.add(operators.UpdateAfter, keyRow, result)
	}
	g.lastResult[k] = result
}

// restart gives fresh accumulators to the group of key k, which has lost its last row, for later rows of the batch.
func (g *groupAggregate) restart(k int32) {
	v := g.groups[k]
	g.dropCounts(g.batchKeys.Keys[k], v)
	head := *v.header()
	if v.overflows() {
		head.LastAccess = 0
	}
	v.accs = g.aggs.NewGroup()
	*v.header() = head
}

// rewrites reports whether an earlier attempt may have emitted another result of key k, for a part of its rows in b.
func (g *groupAggregate) rewrites(b *column.Batch, k int32) bool {
	return g.spec.MiniBatch && g.spec.Rewrites.In(g.ctx) && (g.batchKeys.Counts[k] > 1 || g.aggs.IsPartial(b))
}

// sameResult reports whether two rows of results are equal.
func (g *groupAggregate) sameResult(a, b int32) bool {
	for k, p := range g.aggs.Forms {
		if !rowdata.SameValue(&g.results.Columns[k], p, a, b) {
			return false
		}
	}
	return true
}

// flush emits the recorded changes. Their keys are copied from b.
func (g *groupAggregate) flush(b *column.Batch) {
	c, out := &g.changes, &g.batchOut
	if len(c.ops) == 0 {
		return
	}
	for k, at := range g.spec.Keys {
		rowdata.Gather(&out.Columns[k], &b.Columns[at], g.key[k], c.keys)
	}
	for k, p := range g.aggs.Forms {
		rowdata.Gather(&out.Columns[len(g.key)+k], &g.results.Columns[k], p, c.results)
	}
	out.N, out.Ops = len(c.ops), c.ops
	g.emit(out)
	c.ops, c.keys, c.results = c.ops[:0], c.keys[:0], c.results[:0]
}
