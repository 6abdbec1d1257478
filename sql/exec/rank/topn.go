package rank

import (
	"bytes"
	"math"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// topNState is the Top-N state of one partition.
type topNState struct {
	rows       rowstore.Bag // in rank order; read them with rowAt
	done       bool         // the partition was emitted, and is remembered so that later rows are dropped
	hasTail    bool         // further rows follow in pages: see overflow.go
	counted    bool         // the tail has had a time to live, so its rows may have stamps
	tailRows   int32        // the size of a counted tail, which only decides whether the partition is busy
	lastAccess flow.Time
}

func (v *topNState) empty() bool { return v.rows.List.N == 0 && !v.done }

// topN is the streaming Top-N and deduplication. It has two modes:
//   - Normally it emits a changelog: each input row that changes the first N of its partition causes output at once.
//   - If emitsOnce, it collects the rows of a partition, and emits the first N as inserts when the partition is due.
//     That is when the watermark reaches the time in the column spec.DueColumn, such as the end of a window, or when the
//     input ends.
type topN struct {
	spec   opspec.RankSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	layout *rowstore.Layout
	key    rowdata.Form
	table  *opstate.Table[topNState]
	emit   *rowstore.Output
	ttl    opstate.TTL
	timers *opstate.Timers // one for each partition, if emitsOnce
	unit   int64           // units of the column spec.DueColumn per millisecond
	wm     flow.Time       // the current watermark

	tails     *overflow.Store // nil without retractions
	headLimit int             // the result of overflow.Limit, or math.MaxInt
	traffic   overflow.Traffic

	// Scratch memory for the current batch.
	entryKey       []byte
	batchKeys      rowdata.BatchKeys
	input          rowstore.List
	sorted, starts []int32        // the rows grouped by key; the offset of each key's rows
	best           []rowstore.Row // the new top rows of a partition in mergeRows

	lists rowstore.ListPool // recycles the memory of the row lists of emitted partitions
	slab  rowstore.List     // preallocated rows for future partitions: see allocateFromSlab
}

// NewTopN returns a streaming Top-N. Its result has the input's columns, and the rank if spec.Number is set.
func NewTopN(spec opspec.RankSpec) operators.Operator {
	r := &topN{spec: spec}
	r.out.Form = rowdata.FormOf(spec.ResultTypes()...)
	return r
}

// Ports implements operators.Operator.
func (r *topN) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&r.in}, []operators.OutputPort{&r.out}
}

// Open implements operators.Operator.
func (r *topN) Open(ctx *operators.Context) (err error) {
	r.ctx = ctx
	r.wm = ctx.RestoredWatermark
	r.layout = rankLayout(rowdata.FormOf(r.spec.Types...), r.spec.StampsRows())
	r.key = rowdata.Project(r.layout.Form, r.spec.Partition)
	r.emit = rowstore.NewOutput(r.out.Form, r.out.Emitter())
	r.timers = opstate.NewTimers(ctx)
	if r.table, err = opstate.OpenTable(ctx, "rank", r.codec()); err != nil {
		return err
	}
	r.table.Prefetch = r.prefetchRows
	if err := r.openTails(); err != nil {
		return err
	}
	r.ttl.Open(ctx, r.spec.TTL)
	// shift is the offset of a timer from the time in the column spec.DueColumn. Stored timers are used only if it is
	// unchanged. Otherwise the callback of RestoreTimers rebuilds them from the state of each partition.
	var shift flow.Time
	if r.hasDueColumn() {
		r.unit = rowdata.MillisUnit(r.spec.Types[r.spec.DueColumn])
		shift = rowdata.EpochTime(0, r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
	}
	err = r.table.RestoreTimers(ctx, shift, func(key string, v *topNState) {
		r.ttl.Restored(key, v.lastAccess)
		if r.emitsOnce() && v.rows.Len() > 0 {
			r.timers.Add(r.due(r.rowAt(&v.rows, 0)), key)
		}
	}, r.ttl.Timers, r.timers.If(r.emitsOnce()))
	if err != nil {
		return err
	}
	r.ttl.ScheduleWakeUp()
	r.in.Record = r.processBatch
	return nil
}

func (r *topN) codec() opstate.Codec[topNState] {
	return opstate.Codec[topNState]{
		Name: "rank2:" + r.layout.Form.Fingerprint(),
		Encode: func(buf []byte, v *topNState) []byte {
			if v.hasTail && v.counted {
				buf = rowdata.AppendInt(append(buf, countedTailMarker), int64(v.tailRows))
			} else if v.hasTail {
				buf = append(buf, tailMarker)
			}
			done := int64(0)
			if v.done {
				done = 1
			}
			return rowdata.AppendInt(rowdata.AppendInt(r.appendRows(buf, &v.rows), done), int64(v.lastAccess))
		},
		Decode: func(d *rowdata.Decoder, v *topNState) {
			*v = topNState{}
			d.Buf, v.hasTail = bytes.CutPrefix(d.Buf, []byte{tailMarker})
			d.Buf, v.counted = bytes.CutPrefix(d.Buf, []byte{countedTailMarker})
			if v.counted {
				v.tailRows = int32(d.Int())
			}
			v.hasTail = (v.hasTail || v.counted) && r.spec.Updating // otherwise its rows can no longer move up
			v.rows.List, v.done, v.lastAccess = r.readRows(d), d.Int() != 0, flow.Time(d.Int())
		},
	}
}

// hasDueColumn reports whether a partition waits until the watermark reaches the time in one of its columns.
func (r *topN) hasDueColumn() bool { return r.spec.DueColumn >= 0 }

// emitsOnce reports whether a partition is emitted only once, when it is due, instead of as a changelog.
func (r *topN) emitsOnce() bool { return r.hasDueColumn() || r.spec.AtEnd }

// due returns the watermark at which a partition is emitted, given its first row.
func (r *topN) due(row rowstore.Row) flow.Time {
	if r.spec.AtEnd {
		return flow.MaxTime
	}
	return rowdata.EpochTime(r.layout.Int(row, r.spec.DueColumn), r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
}

// maxMergedRanks is the largest N for which processByPartition is used, which visits every rank of a partition.
const maxMergedRanks = 128

// processBatch fetches the state of each distinct partition of the batch, renews its time to live, and applies the
// rows.
func (r *topN) processBatch(b *column.Batch, _ flow.Time) {
	rows, s := rowdata.RowsOf(b), &r.spec
	if s.End <= s.Offset {
		return
	}
	r.batchKeys.Find(r.key, b, s.Partition, rows)
	values := r.table.GetOrCreateAll(r.batchKeys.Keys, r.batchKeys.Hashes)
	now := r.ttl.Now()
	for k, v := range values {
		r.prefetchRows(v)
		if s.TTL > 0 && r.ttl.Renew(r.batchKeys.Keys[k], &v.lastAccess, now) && s.Updating {
			// With retractions a partition stores rows beyond the first N, which expire one by one.
			if v.hasTail {
				r.tailOf(r.batchKeys.Keys[k], v).expire(now)
			}
			r.expireRows(&v.rows, now)
		}
	}
	if r.keepsOnlyKeys() {
		r.emitFirstRows(b, rows, values)
		return
	}
	if s.End == 1 && !s.Updating && !r.emitsOnce() && s.TTL == 0 && !r.ctx.State().Budgeted() {
		// This is deduplication in which each partition keeps one row in memory for ever.
		r.allocateFromSlab(values)
	}
	if s.MiniBatch && s.Number && !s.Updating && !r.emitsOnce() && s.End <= maxMergedRanks {
		// With the rank as a column, a single row can update all N ranks. Merging the batch first saves that output.
		r.processByPartition(b, rows, values)
	} else {
		r.processByRow(b, rows, values)
	}
	if r.headLimit < math.MaxInt {
		r.pageOutLarge(values)
	}
	r.table.RemoveEmpty((*topNState).empty)
	r.emit.Flush()
}

// keepsOnlyKeys reports whether the first row to arrive is the final result of its partition, so that it need not be stored.
func (r *topN) keepsOnlyKeys() bool { return r.spec.MarkEmitted && !r.emitsOnce() }

// emitFirstRows emits the first row of each new partition. In the state of release 0.5, a partition has that row instead of the mark.
func (r *topN) emitFirstRows(b *column.Batch, rows []int32, values []*topNState) {
	r.layout.Load(&r.input, b, rows)
	for i, k := range r.batchKeys.KeyOfRow {
		switch v := values[k]; {
		case !v.empty():
		case r.spec.MiniBatch && r.spec.Number: // after a downgrade, release 0.5 would ignore the mark
			r.insert(&v.rows, r.layout.Row(&r.input, i))
		default:
			v.done = true
			r.emitRow(operators.Insert, r.layout.Row(&r.input, i), 0)
		}
	}
	r.table.RemoveEmpty((*topNState).empty)
	r.emit.Flush()
}

func (r *topN) prefetchRows(v *topNState) { r.layout.Prefetch(&v.rows.List) }

// slabRows is the number of partitions for which memory is allocated at once.
const slabRows = 128

// allocateFromSlab gives each new partition room for one row in a shared allocation, which saves garbage collection
// work. A slab is freed only as a whole, so this is only for partitions that are never removed.
func (r *topN) allocateFromSlab(values []*topNState) {
	for _, v := range values {
		if v.rows.List.Capacity > 0 {
			continue
		}
		if r.slab.N == r.slab.Capacity {
			r.slab = rowstore.List{}
			r.layout.Reserve(&r.slab, slabRows)
		}
		v.rows.List = rowstore.List{First: r.layout.Row(&r.slab, r.slab.Len()), Capacity: 1}
		r.slab.N++
	}
}

// processByRow applies rows one at a time, and emits the changes of each.
func (r *topN) processByRow(b *column.Batch, rows []int32, values []*topNState) {
	r.layout.Load(&r.input, b, rows)
	if r.spec.StampsRows() {
		for i, k := range r.batchKeys.KeyOfRow {
			// Record the arrival time, from which the row's own time to live counts.
			*r.layout.Row(&r.input, i).Word(rowstore.TimeWord) = int64(values[k].lastAccess)
		}
	}
	for i, k := range r.batchKeys.KeyOfRow {
		v, row := values[k], r.layout.Row(&r.input, i)
		switch {
		case v.done: // the partition was already emitted, so drop the row
		case v.hasTail:
			r.tailOf(r.batchKeys.Keys[k], v).apply(row, b.Op(int(rows[i])).Retracts())
		case b.Op(int(rows[i])).Retracts():
			r.remove(&v.rows, row)
		case !r.emitsOnce():
			r.insert(&v.rows, row)
		default:
			r.insertDeferred(r.batchKeys.Keys[k], &v.rows, row)
		}
	}
}

// processByPartition applies all rows of a partition at once, so that each rank changes at most once for a batch.
func (r *topN) processByPartition(b *column.Batch, rows []int32, values []*topNState) {
	r.sorted = rowdata.Resize(r.sorted, len(rows))
	r.starts = rowdata.Resize(r.starts, len(values))
	r.batchKeys.GroupByKey(r.sorted, r.starts, rows)
	r.layout.Load(&r.input, b, r.sorted)
	from := 0
	for k, v := range values {
		to := from + int(r.batchKeys.Counts[k])
		r.mergeRows(&v.rows.List, from, to)
		from = to
	}
}

// mergeRows merges the rows [from, to) of input into a partition, and emits one change for each rank that gets another
// row.
func (r *topN) mergeRows(part *rowstore.List, from, to int) {
	oldLen := part.Len()
	r.lists.ReserveUpTo(r.layout, part, oldLen+to-from, r.spec.End)
	r.best = rowdata.Resize(r.best, r.spec.End)
	best := r.best[:oldLen]
	for n := range best {
		best[n] = r.layout.Row(part, n)
	}
	// Insertion-sort the new rows into best, which only refers to rows, so part still has the old ranking.
	for i := from; i < to; i++ {
		row, at := r.layout.Row(&r.input, i), len(best)
		for at > 0 && r.precedes(row, best[at-1]) {
			at--
		}
		if at < r.spec.End {
			best = best[:min(len(best)+1, r.spec.End)]
			copy(best[at+1:], best[at:])
			best[at] = row
		}
	}
	for n := r.spec.Offset; n < len(best); n++ {
		var old rowstore.Row
		if n < oldLen {
			old = r.layout.Row(part, n)
		}
		r.emitReplacement(old, best[n], n)
	}
	part.N = int32(len(best))
	// Copy from the end, because stored rows only move to later ranks.
	for n := len(best) - 1; n >= 0 && best[n] != r.layout.Row(part, n); n-- {
		r.layout.Set(r.layout.Row(part, n), best[n])
	}
}

// precedes reports whether a new row ranks before a stored one.
func (r *topN) precedes(row, other rowstore.Row) bool {
	c := r.layout.Compare(r.spec.By, row, other)
	return c < 0 || c == 0 && r.spec.NewestFirst
}

// insertDeferred inserts a row into a partition that is emitted only when it is due. It drops a late row, and sets the
// partition's timer.
func (r *topN) insertDeferred(key string, part *rowstore.Bag, row rowstore.Row) {
	due := r.due(row)
	if due <= r.wm {
		r.ctx.Counters.LateDropped.Add(1)
		return
	}
	if part.Len() == 0 || due < r.due(r.rowAt(part, 0)) {
		r.timers.Add(due, key)
	}
	r.lists.Reserve(r.layout, &part.List, 1)
	r.insert(part, row)
}

// insert adds a row to a partition, emits the changes, and evicts the rows beyond the capacity.
func (r *topN) insert(part *rowstore.Bag, row rowstore.Row) {
	capacity := r.spec.Capacity() // how many rows a partition must keep
	full := part.Len() >= capacity
	skips := r.spec.OnlySkips()
	switch {
	case full && skips && (capacity == 0 || !r.precedes(row, r.rowAt(part, capacity-1))):
		r.emitRow(operators.Insert, row, 0)
	case full && !r.precedes(row, r.rowAt(part, part.Len()-1)): // the row can never enter the result
	case full && part.List.N == 1 && !skips: // deduplication: overwrite the only row
		r.emitReplacement(part.List.First, row, 0)
		r.layout.Set(part.List.First, row)
	default:
		r.emitShift(part, r.insertSorted(part, row), afterInsert)
		for full && part.Len() > capacity {
			r.removeAt(part, part.Len()-1)
		}
	}
}

// remove retracts a row from a partition if it is there, and emits the changes.
func (r *topN) remove(part *rowstore.Bag, row rowstore.Row) (found bool) {
	// If updates only move rows up, rows beyond the capacity are not stored, and the retraction of one is ignored.
	if r.spec.OnlyMovesUp && part.Len() > 0 && r.precedes(r.rowAt(part, part.Len()-1), row) {
		return false
	}
	at := r.find(part, row)
	if at >= 0 {
		r.emitShift(part, at, beforeRemove)
		r.removeAt(part, at)
	}
	return at >= 0
}

// Watermark implements operators.Operator: it emits the partitions that are due.
func (r *topN) Watermark(w flow.Watermark) bool {
	r.wm = max(r.wm, w.Time)
	now := r.ttl.Now()
	done := r.table.FireTimers(r.ctx, r.timers, w.Time, (*topNState).empty, func(t flow.Time, key string, v *topNState) {
		if v.done || r.due(r.rowAt(&v.rows, 0)) != t { // the timer was superseded
			return
		}
		for n := r.spec.Offset; n < min(v.rows.Len(), r.spec.End); n++ {
			r.emitRow(operators.Insert, r.rowAt(&v.rows, n), n)
		}
		r.lists.Release(r.layout, &v.rows.List)
		v.rows = rowstore.Bag{}
		v.done = r.spec.MarkEmitted
		r.ttl.Renew(key, &v.lastAccess, now)
	})
	r.emit.Flush()
	return done
}

// ProcessingTime implements operators.Operator.
func (r *topN) ProcessingTime(now flow.Time) bool {
	r.ttl.Expire(now, func(key string) flow.Time {
		v := r.table.Find(key)
		if v != nil && (!r.emitsOnce() || v.rows.Len() == 0) { // rows that wait for the watermark do not expire
			return v.lastAccess
		}
		return flow.MinTime
	}, r.removePartition)
	return true
}

// Finish implements operators.Operator.
func (r *topN) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (r *topN) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	r.traffic.Checkpoint()
	return r.table.AddToSnapshot(s, r.ctx, &r.out)
}

// Close implements operators.Operator.
func (r *topN) Close() error { return nil }
