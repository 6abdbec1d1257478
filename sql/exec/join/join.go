package join

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// symmetricJoin is the operator for regular, interval and window joins. Throughout, s is the side of the current row, 0
// for left and 1 for right, and 1-s is the other side. A partner is a row of the other side with the same key.
//
// This file has the setup, and processBatch, the loop over the input rows.
type symmetricJoin struct {
	spec   opspec.JoinSpec
	in     [2]operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	table  *opstate.Table[joinState]
	side   [2]joinSide
	emit   *rowstore.Output // builds the result
	pairs  *rowstore.Output // feeds candidate pairs to the condition; nil unless testsPairs
	timers *opstate.Timers  // event time, or processing time if spec.ProcessingTime
	wm     flow.Time        // the current watermark

	paging

	// Scratch memory for the current batch.
	batchKeys rowdata.BatchKeys
	passed    []bool       // for each pair written to pairs, whether it satisfies the condition
	positions []int32      // the memory of the slice that the method partners returns
	tests     operators.Op // the op of the pairs that are tested, by which an error of the condition is counted or retracted
	tested    []bool       // the memory of the slice that testPartners returns
	visited   int          // the partners that the current row has visited

	consolidation consolidation
}

// joinSide describes one input of a symmetricJoin.
type joinSide struct {
	*opspec.Side
	layout        *rowstore.Layout
	key           rowdata.Form // the physical types of the key columns
	nulls         rowstore.Row // an all-NULL row, which pads the other side's unmatched rows
	outer         bool         // unmatched rows are emitted, padded with NULLs
	countsMatches bool         // each stored row has a match count
	firstColumn   int          // the side's first column in the result
	unit          int64        // units of the Rowtime column per millisecond
	ttl           opstate.TTL
	input         rowstore.List     // the current batch, in the stored layout
	lists         rowstore.ListPool // recycles the memory of the row lists of removed keys
	sidePaging
}

// New returns a regular, interval or window join. Its result has the columns of the left input, followed, except in a
// semi or anti join, by those of the right.
func New(spec opspec.JoinSpec) operators.Operator {
	j := &symmetricJoin{spec: spec}
	resultTypes := spec.Left.Types
	if spec.Kind.EmitsPairs() {
		resultTypes = append(slices.Clone(resultTypes), spec.Right.Types...)
	}
	j.out.Form = rowdata.FormOf(resultTypes...)
	if spec.Windows && spec.Kind == opspec.Inner {
		// This kind of window join can usually do without keyed state.
		return &windowJoin{symmetricJoin: j}
	}
	return j
}

// Ports implements operators.Operator.
func (j *symmetricJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&j.in[0], &j.in[1]}, []operators.OutputPort{&j.out}
}

// Open implements operators.Operator.
func (j *symmetricJoin) Open(ctx *operators.Context) (err error) {
	j.ctx = ctx
	j.wm = ctx.RestoredWatermark
	j.timers = opstate.NewTimers(ctx)
	j.layOutSides()
	left, right := &j.side[0], &j.side[1]
	for s := range j.side {
		side := &j.side[s]
		if j.spec.Interval {
			side.unit = rowdata.MillisUnit(side.Types[side.Rowtime])
		}
		side.ttl.Open(ctx, side.TTL)
		j.in[s].Record = func(b *column.Batch, _ flow.Time) { j.processBatch(s, b) }
	}
	j.openOutputs()
	j.table, err = opstate.OpenTable(ctx, "join", j.codec())
	if err == nil {
		err = j.openPaging()
	}
	if err != nil {
		return err
	}
	j.table.Prefetch = j.prefetchExpiring
	// Restore the TTL timers of both sides and, if the join uses them, the keys' timers. If the snapshot has no usable
	// timers, j.scheduleRestoredKey rebuilds them from the state of each key.
	err = j.table.RestoreTimers(ctx, nil, j.scheduleRestoredKey, left.ttl.Timers, right.ttl.Timers, j.timers.If(j.defersUnmatched()))
	if err != nil {
		return err
	}
	j.scheduleRestoredPages(j.pagedKeys)
	j.pagedKeys = nil
	left.ttl.ScheduleWakeUp()
	right.ttl.ScheduleWakeUp()
	j.scheduleWakeUp()
	return nil
}

// defersUnmatched reports whether an unmatched row is emitted only once no match can arrive, so that it is never
// retracted. That is when the row's interval or window ends, or when a bounded input does.
func (j *symmetricJoin) defersUnmatched() bool { return j.spec.Interval || j.spec.AtEnd }

// testsPairs reports whether the condition is evaluated before a pair counts as a match. An outer, semi or anti join
// with a condition must do so, because it counts matches.
func (j *symmetricJoin) testsPairs() bool { return j.pairs != nil }

// openOutputs creates emit and pairs. An inner join counts no matches, so its condition is just a filter on its output.
func (j *symmetricJoin) openOutputs() {
	next := j.out.Emitter()
	j.emit = rowstore.NewOutput(j.out.Form, next)
	if j.spec.Condition == nil {
		return
	}
	test := j.spec.Condition(opspec.NewRuntime(j.ctx))
	if j.spec.Kind == opspec.Inner {
		j.emit.Emit = func(b *column.Batch) {
			b.Rows = test(b, rowdata.RowsOf(b))
			if len(b.Rows) > 0 {
				next(b)
			}
		}
		return
	}
	// Whenever pairs is full or flushed, this callback tests its pairs, and appends one result for each to j.passed.
	j.pairs = rowstore.NewOutput(slices.Concat(j.side[0].layout.Form, j.side[1].layout.Form), func(b *column.Batch) {
		from := len(j.passed)
		j.passed = append(j.passed, make([]bool, b.N)...)
		for _, i := range test(b, rowdata.RowsOf(b)) {
			j.passed[from+int(i)] = true
		}
	})
}

// loadBatch sets batchKeys and side.input to some rows of a batch, and returns the state of each of their distinct keys.
func (j *symmetricJoin) loadBatch(side *joinSide, b *column.Batch, rows []int32) []*joinState {
	j.batchKeys.Find(side.key, b, side.Keys, rows)
	side.layout.Load(&side.input, b, rows)
	j.stampRows(side)
	values := j.table.GetOrCreateAll(j.batchKeys.Keys, j.batchKeys.Hashes)
	for k := 0; j.ctx.Restore != nil && k < len(values); k++ {
		j.convertOldPages(j.batchKeys.Keys[k], values[k])
	}
	return values
}

// processBatch handles a batch from side s. Each row is first matched against the other side, and then added to or
// retracted from the state of its own side.
func (j *symmetricJoin) processBatch(s int, b *column.Batch) {
	rows, side := rowdata.RowsOf(b), &j.side[s]
	if j.spec.Consolidates && !j.spec.Rewrites.In(j.ctx) {
		rows = j.consolidate(s, b, rows)
		if len(rows) == 0 {
			return
		}
	}
	values := j.loadBatch(side, b, rows)
	j.placeSides(s, b, rows, values)
	mayHaveNullKeys := slices.ContainsFunc(side.Keys, func(k int) bool { return b.Columns[k].Nulls != nil })
	pretest := j.testsPairs() && !j.spec.Windows
	prefetched := 0 // keys, which are numbered in the order of their first rows
	for i := 0; i < len(rows); {
		// The condition is vectorized, so it is evaluated in advance for the candidates of rows i to end.
		end := len(rows)
		if pretest {
			end = j.testCandidates(s, b, rows, i, values)
		}
		for passed := j.passed; i < end; i++ {
			k := j.batchKeys.KeyOfRow[i]
			if int(k)+keysAhead > prefetched && prefetched < len(values) {
				prefetched = j.prefetchKeys(s, values, prefetched, int(k)+keysAhead, b.Ops != nil)
			}
			row, op := side.layout.Row(&side.input, i), operators.Insert
			if b.Op(int(rows[i])).Retracts() {
				op = operators.Delete
			}
			j.tests, j.visited = op, 0
			switch {
			// Rows that do not probe.
			case j.spec.Windows && flow.Time(*row.Word(rowstore.TimeWord)) <= j.wm: // the window has ended
				j.ctx.Counters.LateDropped.Add(1)
				continue
			case j.spec.Windows: // closeWindow matches the row later
			case mayHaveNullKeys && j.hasNullKey(side, row): // can never match, so it is not stored
				j.emitUnmatched(s, row, op)
				continue

			// Special cases of match, which use no results of testCandidates.
			case values[k].paged(1 - s): // some of the partners are in trees
				j.processPaged(s, b, rows, i, values[k], op)
				j.noteCost(side, k)
				continue
			case j.matchesByKeyOnly(): // a semi or anti join without a condition
				j.matchKey(s, values[k], row, op)
			case j.stopsAtFirst(s, values[k]): // a semi or anti join in which one match is enough
				j.matchFirst(s, values[k], row, op)
			case values[k].sides[1-s].List.N == 0 && !side.countsMatches: // no partner, and nothing to emit without one

			// The general case.
			default:
				partners := j.partners(s, row, values[k])
				j.match(s, values[k], row, op, partners, passed)
				if pretest {
					passed = passed[len(partners):] // each row consumes one result for each of its partners
				}
			}
			j.noteCost(side, k)
			j.updateState(s, k, values[k], row, op)
		}
	}
	j.dropCaches()
	j.pageOut(s, values)
	j.table.RemoveEmpty((*joinState).empty)
	j.emit.Flush()
	j.scheduleWakeUp()
}

// Finish implements operators.Operator.
func (j *symmetricJoin) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (j *symmetricJoin) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	j.debitCheckpoint()
	j.trees.Flush()
	return j.table.AddToSnapshot(s, j.ctx, &j.out)
}

// Close implements operators.Operator.
func (j *symmetricJoin) Close() error { return nil }
