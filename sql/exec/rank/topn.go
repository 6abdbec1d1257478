package rank

import (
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

// topNState is what is kept of a partition.
type topNState struct {
	rows       rowstore.Bag // see rankorder.go
	done       bool
	lastAccess flow.Time
}

func (v *topNState) empty() bool { return v.rows.List.N == 0 && !v.done }

type topN struct {
	spec   opspec.RankSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	rows   *rowstore.Layout
	key    rowdata.Form
	table  *opstate.Table[topNState]
	emit   *rowstore.Output
	ttl    opstate.TTL
	timers *opstate.Timers
	unit   int64
	wm     flow.Time

	// Of the current batch.
	batchKeys      rowdata.BatchKeys
	input          rowstore.List
	sorted, starts []int32
	best           []rowstore.Row

	lists rowstore.ListPool
	slab  rowstore.List // rows for partitions that are still to come: see allot
}

func (r *topN) codec() opstate.Codec[topNState] {
	return opstate.Codec[topNState]{
		Name: "rank2:" + r.rows.Form.Fingerprint(),
		Encode: func(buf []byte, v *topNState) []byte {
			done := int64(0)
			if v.done {
				done = 1
			}
			return rowdata.AppendInt(rowdata.AppendInt(r.appendRows(buf, &v.rows), done), int64(v.lastAccess))
		},
		Decode: func(d *rowdata.Decoder, v *topNState) {
			*v = topNState{rowstore.Bag{List: r.readRows(d)}, d.Int() != 0, flow.Time(d.Int())}
		},
	}
}

// NewTopN returns an operator as spec says.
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
	r.ctx, r.wm = ctx, ctx.RestoredWatermark
	r.rows = rankLayout(rowdata.FormOf(r.spec.Types...), r.spec.StampsRows())
	r.key = rowdata.Project(r.rows.Form, r.spec.Partition)
	r.emit, r.timers = rowstore.NewOutput(r.out.Form, r.out.Emitter()), opstate.NewTimers(ctx)
	if r.table, err = opstate.OpenTable(ctx, "rank", r.codec()); err != nil {
		return err
	}
	r.ttl.Open(ctx, r.spec.TTL)
	var shift flow.Time // from the end of a window to when it is due
	if r.spec.Due >= 0 {
		r.unit = rowdata.MillisUnit(r.spec.Types[r.spec.Due])
		shift = rowdata.EpochTime(0, r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
	}
	err = r.table.RestoreTimers(ctx, shift, func(key string, v *topNState) {
		r.ttl.Restored(key, v.lastAccess)
		if r.defers() && v.rows.Len() > 0 {
			r.timers.Add(r.due(r.rowAt(&v.rows, 0)), key)
		}
	}, r.ttl.Timers, r.timers.If(r.defers()))
	if err != nil {
		return err
	}
	r.ttl.ScheduleWakeUp()
	r.in.Record = r.batch
	return nil
}

// defers reports whether a partition is emitted once, when it is due.
func (r *topN) defers() bool { return r.spec.Due >= 0 || r.spec.AtEnd }

// due is when a partition is emitted that has this row first.
func (r *topN) due(row rowstore.Row) flow.Time {
	if r.spec.AtEnd {
		return flow.MaxTime
	}
	return rowdata.EpochTime(r.rows.Int(row, r.spec.Due), r.unit, r.spec.ToEpoch).Add(-r.spec.Early)
}

// maxMerged is the most places of a partition that takes the rows of a batch at once: each of its places is looked at then.
const maxMerged = 128

func (r *topN) batch(b *column.Batch, _ flow.Time) {
	rows, s := rowdata.RowsOf(b), &r.spec
	if s.End <= s.Offset {
		return
	}
	r.batchKeys.Find(r.key, b, s.Partition, rows)
	values, now := r.table.GetOrCreateAll(r.batchKeys.Keys, r.batchKeys.Hashes), r.ttl.Now()
	for k, v := range values {
		if s.TTL > 0 && r.ttl.Renew(r.batchKeys.Keys[k], &v.lastAccess, now) && s.Changes {
			r.expireRows(&v.rows, now)
		}
	}
	if s.End == 1 && !s.Changes && !r.defers() && s.TTL == 0 && !r.ctx.State().Budgeted() {
		r.allocateFromSlab(values)
	}
	if s.MiniBatch && s.Number && !s.Changes && !r.defers() && s.End <= maxMerged {
		r.byPartition(b, rows, values)
	} else {
		r.byRow(b, rows, values)
	}
	r.table.RemoveEmpty((*topNState).empty)
	r.emit.Flush()
}

// slabRows is for how many partitions memory is allocated at once.
const slabRows = 128

// allocateFromSlab gives new partitions room for one row. They share their memory, which spares the garbage collector work. So it is only for
// partitions that stay for ever.
func (r *topN) allocateFromSlab(values []*topNState) {
	for _, v := range values {
		if v.rows.List.Capacity > 0 {
			continue
		}
		if r.slab.N == r.slab.Capacity {
			r.slab = rowstore.List{}
			r.rows.Reserve(&r.slab, slabRows)
		}
		v.rows.List = rowstore.List{First: r.rows.Row(&r.slab, r.slab.Len()), Capacity: 1}
		r.slab.N++
	}
}

// ByRow takes rows one after the other.
func (r *topN) byRow(b *column.Batch, rows []int32, values []*topNState) {
	r.rows.Load(&r.input, b, rows)
	if r.spec.StampsRows() {
		for i, k := range r.batchKeys.KeyOfRow {
			*r.rows.Row(&r.input, i).Word(rowstore.TimeWord) = int64(values[k].lastAccess)
		}
	}
	for i, k := range r.batchKeys.KeyOfRow {
		switch v, row := values[k], r.rows.Row(&r.input, i); {
		case v.done:
		case b.Op(int(rows[i])).Retracts():
			r.remove(&v.rows, row)
		case !r.defers():
			r.insert(&v.rows, row)
		default:
			r.insertDeferred(r.batchKeys.Keys[k], &v.rows, row)
		}
	}
}

// byPartition takes the rows of each partition at once.
func (r *topN) byPartition(b *column.Batch, rows []int32, values []*topNState) {
	r.sorted, r.starts = rowdata.Resize(r.sorted, len(rows)), rowdata.Resize(r.starts, len(values))
	r.batchKeys.GroupByKey(r.sorted, r.starts, rows)
	r.rows.Load(&r.input, b, r.sorted)
	from := 0
	for k, v := range values {
		to := from + int(r.batchKeys.Counts[k])
		r.merge(&v.rows.List, from, to)
		from = to
	}
}

// merge takes the current rows from ≤ i < to into a partition, and emits one change for each place that has another row then.
func (r *topN) merge(kept *rowstore.List, from, to int) {
	had := kept.Len()
	r.lists.ReserveUpTo(r.rows, kept, had+to-from, r.spec.End)
	r.best = rowdata.Resize(r.best, r.spec.End)
	best := r.best[:had]
	for n := range best {
		best[n] = r.rows.Row(kept, n)
	}
	for i := from; i < to; i++ {
		row, at := r.rows.Row(&r.input, i), len(best)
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
		if n < had {
			old = r.rows.Row(kept, n)
		}
		r.replace(old, best[n], n)
	}
	kept.N = int32(len(best))
	for n := len(best) - 1; n >= 0 && best[n] != r.rows.Row(kept, n); n-- { // kept rows only move to the back
		r.rows.Set(r.rows.Row(kept, n), best[n])
	}
}

// precedes says whether a row that comes stands in front of one that is there.
func (r *topN) precedes(row, other rowstore.Row) bool {
	c := r.rows.Compare(r.spec.By, row, other)
	return c < 0 || c == 0 && r.spec.NewestFirst
}

// insertDeferred takes a row of a partition that is emitted when it is due.
func (r *topN) insertDeferred(key string, kept *rowstore.Bag, row rowstore.Row) {
	due := r.due(row)
	if due <= r.wm {
		r.ctx.Counters.LateDropped.Add(1)
		return
	}
	if kept.Len() == 0 || due < r.due(r.rowAt(kept, 0)) {
		r.timers.Add(due, key)
	}
	r.lists.Reserve(r.rows, &kept.List, 1)
	r.insert(kept, row)
}

// insert puts a row in its place.
func (r *topN) insert(kept *rowstore.Bag, row rowstore.Row) {
	capacity := r.spec.Capacity()
	full := kept.Len() >= capacity
	switch {
	case full && !r.precedes(row, r.rowAt(kept, kept.Len()-1)): // it has no place, and will get none
	case full && kept.List.N == 1:
		r.replace(kept.List.First, row, 0)
		r.rows.Set(kept.List.First, row)
	default:
		r.emitShift(kept, r.place(kept, row), false)
		for full && kept.Len() > capacity {
			r.drop(kept, kept.Len()-1)
		}
	}
}

// remove takes a row out, if it is there.
func (r *topN) remove(kept *rowstore.Bag, row rowstore.Row) {
	if r.spec.Rising && kept.Len() > 0 && r.precedes(r.rowAt(kept, kept.Len()-1), row) {
		return
	}
	if at := r.find(kept, row); at >= 0 {
		r.emitShift(kept, at, true)
		r.drop(kept, at)
	}
}

// emitShift emits what changes because row at of kept has come, or is about to go.
func (r *topN) emitShift(kept *rowstore.Bag, at int, goes bool) {
	if r.defers() { // nothing is emitted before the partition is due
		return
	}
	for n := max(at, r.spec.Offset); n < min(kept.Len(), r.spec.End); n++ {
		with, without := r.rowAt(kept, n), r.rowAt(kept, n+1)
		if !r.spec.Number { // the rows in between stay in the result
			without = r.rowAt(kept, r.spec.End)
		}
		if goes {
			with, without = without, with
		}
		r.replace(without, with, n)
		if !r.spec.Number {
			return
		}
	}
}

// replace emits that place n has another row now, unless partitions are emitted when they are due. The zero row stands for none.
func (r *topN) replace(old, now rowstore.Row, n int) {
	switch {
	case r.defers() || old == now:
	case old.Words == nil:
		r.emitRow(operators.Insert, now, n)
	case now.Words == nil:
		r.emitRow(operators.Delete, old, n)
	case !r.rows.Equal(old, now):
		r.emitRow(operators.UpdateBefore, old, n)
		r.emitRow(operators.UpdateAfter, now, n)
	}
}

// emitRow emits the row of place n, which counts from 0.
func (r *topN) emitRow(op operators.Op, row rowstore.Row, n int) {
	r.emit.Put(0, r.rows, row)
	if r.spec.Number {
		r.emit.PutInt(len(r.spec.Types), int64(n+1))
	}
	r.emit.EndRow(op)
}

// Watermark implements operators.Operator: it emits the partitions that are due.
func (r *topN) Watermark(w flow.Watermark) bool {
	r.wm = max(r.wm, w.Time)
	now := r.ttl.Now()
	done := r.table.FireTimers(r.ctx, r.timers, w.Time, (*topNState).empty, func(t flow.Time, key string, v *topNState) {
		if v.done || r.due(r.rowAt(&v.rows, 0)) != t {
			return
		}
		for n := r.spec.Offset; n < min(v.rows.Len(), r.spec.End); n++ {
			r.emitRow(operators.Insert, r.rowAt(&v.rows, n), n)
		}
		r.lists.Release(r.rows, &v.rows.List)
		v.rows, v.done = rowstore.Bag{}, r.spec.Remember
		r.ttl.Renew(key, &v.lastAccess, now)
	})
	r.emit.Flush()
	return done
}

// ProcessingTime implements operators.Operator.
func (r *topN) ProcessingTime(now flow.Time) bool {
	r.ttl.Expire(now, func(key string) flow.Time {
		if v := r.table.Find(key); v != nil && (!r.defers() || v.rows.Len() == 0) { // a row that waits for the watermark stays
			return v.lastAccess
		}
		return flow.MinTime
	}, r.table.Remove)
	return true
}

// Finish implements operators.Operator.
func (r *topN) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (r *topN) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return r.table.AddToSnapshot(s, r.ctx, &r.out)
}

// Close implements operators.Operator.
func (r *topN) Close() error { return nil }
