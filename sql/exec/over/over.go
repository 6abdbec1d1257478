package over

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// overAggregate is the streaming OVER aggregation. This file receives rows, and decides when they enter the frame:
//
//   - ByWatermark: a row waits in its partition, with a timer for its time. Watermark then visits the partition.
//   - ByArrival: a row enters at once.
//   - OnEveryChange: the rows of a batch are collected, and applyChanges corrects the partition's results.
//   - AtTheEnd: all rows wait for the final watermark.
type overAggregate struct {
	spec       opspec.OverSpec
	in         operators.Input[column.Batch]
	out        exec.Out
	ctx        *operators.Context
	rowForm    rowdata.Form // the form of input rows
	key        rowdata.Form
	resultForm rowdata.Form // the form of the aggregates' results
	order      rowdata.SortKeyEncoder
	all        []int // the indexes of all input columns
	aggs       accum.Aggregator
	floats     *accum.FloatFrames // nil if all aggregates can be retracted exactly
	table      *opstate.Table[partition]
	emit       *rowdata.Builder
	timers     *opstate.Timers
	ttl        opstate.TTL
	unit       int64        // units of the first ORDER BY column per millisecond
	wm         flow.Time    // the current watermark
	current    column.Batch // the current row
	leaving    column.Batch // the row that leaves the frame
	framed     column.Batch // a row of the frame, for refreshFloats
	value      column.Batch // the results for the current row

	// rounds avoids a visit for each timer: the first visit of a partition takes all its rows up to rounds.Horizon. That is
	// the watermark, or with spec.EmitInTimeOrder one of several steps towards it.
	rounds opstate.VisitRounds

	// Scratch memory for the current batch.
	batchKeys rowdata.BatchKeys
	onTime    []int32

	// Scratch memory of resultOf.
	allValues    []int
	accs         [1]unsafe.Pointer
	packed       []byte
	keepsResults bool // a packed result, or a string within it, is used after it has been emitted

	// For opspec.OnEveryChange.
	signed   []int // the result of signedAggregates
	changes  resultChanges
	dirty    []int               // scratch memory of applyChanges
	peerRows []rowdata.SortedRow // the result of peers
	deferred deferredChanges
	pages    *overflow.Store
	limit    int // the most rows of a partition that is neither paged nor busy
	traffic  overflow.Traffic
	basis    int64  // the result of markBasis
	entryKey []byte // scratch memory of entryOf
	visits   int    // the rows that were read from pages
	results  int    // the results that were computed
}

// New returns a streaming OVER aggregation. Its result has the input's columns, then the aggregates.
func New(spec opspec.OverSpec) operators.Operator {
	o := &overAggregate{spec: spec}
	o.out.Form = rowdata.FormOf(o.resultTypes()...)
	return o
}

func (o *overAggregate) resultTypes() []types.Type {
	return append(slices.Clone(o.spec.Types), opspec.ResultTypes(o.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (o *overAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *overAggregate) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.wm = ctx.RestoredWatermark
	o.rowForm = rowdata.FormOf(o.spec.Types...)
	o.all = rowdata.UpTo(len(o.spec.Types))
	o.key = rowdata.Project(o.rowForm, o.spec.Partition)
	o.resultForm = rowdata.FormOf(opspec.ResultTypes(o.spec.Aggregates)...)
	o.order = rowdata.NewSortKeyEncoder(o.spec.By, o.spec.Types)
	o.aggs = accum.Open(ctx, o.spec.Aggregates)
	o.floats = accum.NewFloatFrames(&o.spec, &o.aggs)
	o.current.Columns = make([]column.Column, len(o.rowForm))
	o.leaving.Columns = make([]column.Column, len(o.rowForm))
	o.framed.Columns = make([]column.Column, len(o.rowForm))
	o.value.Columns = make([]column.Column, len(o.resultForm))
	o.keepsResults = o.spec.Time == opspec.OnEveryChange || slices.Contains(o.resultForm, types.Texts)
	o.allValues = rowdata.UpTo(len(o.resultForm))
	if len(o.spec.By) > 0 {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.By[0].Column])
	}
	next := o.out.Next()
	o.emit = rowdata.NewBuilder(o.resultTypes(), func(b *column.Batch) { next(b, flow.MinTime) })
	o.table, err = opstate.OpenTable(ctx, "partitions", o.codec())
	if err != nil {
		return err
	}
	if o.spec.Time == opspec.OnEveryChange {
		o.signed, o.basis, o.limit = o.signedAggregates(), o.markBasis(), overflow.Limit(ctx)
		if o.pages, err = overflow.OpenAs(ctx, "partitions.pages", pageKind); err != nil {
			return err
		}
	}
	o.timers = opstate.NewPerKeyTimers(ctx)
	o.table.Prefetch, o.table.PrefetchMore = o.prefetchPartition, o.prefetchRows
	o.ttl.Open(ctx, o.spec.Lifetime())
	// If the frame is a bounded RANGE of time (EndsWithRange), a partition also has a timer that drops it. Stored timers
	// are used only if they have the same layout, which keeps out those of releases without that timer. Otherwise
	// RestoreTimers calls the function for each partition, to register its timers again.
	var layout any
	if o.spec.EndsWithRange() {
		layout = o.spec.Preceding
	}
	err = o.table.RestoreTimers(ctx, layout, func(key string, v *partition) {
		o.ttl.Restored(key, v.lastAccess)
		if o.spec.Time == opspec.ByWatermark {
			for _, r := range v.pending() {
				o.timers.Add(o.timeOf(r.Row), key)
			}
			if o.spec.EndsWithRange() {
				o.timers.Add(o.rangeEnd(v), key)
			}
		}
	}, o.ttl.Timers, o.timers.If(o.spec.Time == opspec.ByWatermark))
	if err != nil {
		return err
	}
	o.ttl.ScheduleWakeUp()
	o.in.Record = o.processBatch
	return nil
}

// hasBoundedFrame reports whether the frame starts at n PRECEDING, and not at UNBOUNDED PRECEDING.
func (o *overAggregate) hasBoundedFrame() bool { return o.spec.Preceding >= 0 }

// timeOf returns the time of a packed row, which is its first ORDER BY column.
func (o *overAggregate) timeOf(row string) flow.Time {
	return flow.Time(rowdata.FloorDiv(o.rowForm.Int(row, o.spec.By[0].Column), o.unit))
}

// dropLate drops the rows whose time is NULL. If the frame is unbounded, it also drops those that the watermark has
// passed. For a bounded frame, processRow decides that for each partition.
func (o *overAggregate) dropLate(b *column.Batch, rows []int32) []int32 {
	times := &b.Columns[o.spec.By[0].Column]
	o.onTime = o.onTime[:0]
	for _, i := range rows {
		if !times.Null(int(i)) && (o.hasBoundedFrame() || flow.Time(rowdata.FloorDiv(times.Ints[i], o.unit)) > o.wm) {
			o.onTime = append(o.onTime, i)
		}
	}
	o.ctx.Counters.LateDropped.Add(int64(len(rows) - len(o.onTime)))
	return o.onTime
}

func (o *overAggregate) processBatch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if o.spec.Time == opspec.ByWatermark {
		rows = o.dropLate(b, rows)
	}
	if len(rows) == 0 {
		return
	}
	o.batchKeys.Find(o.key, b, o.spec.Partition, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	rowdata.PrefetchTexts(b, rows)
	now := o.ttl.Now()
	for k, v := range values {
		o.prefetchArrival(v)
		o.ttl.Renew(o.batchKeys.Keys[k], &v.lastAccess, now)
	}
	for i, k := range o.batchKeys.KeyOfRow {
		o.processRow(o.batchKeys.Keys[k], values[k], b, int(rows[i]))
	}
	if o.spec.Time == opspec.OnEveryChange {
		for k, v := range values {
			o.applyOrDefer(o.batchKeys.Keys[k], v)
		}
	}
	o.table.RemoveEmpty((*partition).empty)
	if o.deferred.bytes >= maxDeferredBytes {
		o.EmitDeferred()
	}
	o.emit.Flush()
}

// processRow applies row i of b to its partition, according to spec.Time.
func (o *overAggregate) processRow(key string, v *partition, b *column.Batch, i int) {
	retracts := b.Op(i).Retracts()
	buf := o.packed[:0]
	if o.spec.Time == opspec.OnEveryChange { // applyChanges reads this prefix at the end of the batch
		if retracts {
			buf = append(buf, retractPrefix)
		} else {
			buf = append(buf, insertPrefix)
		}
	}
	buf = o.order.Append(buf, b, i)
	o.packed = o.rowForm.Append(buf, b, o.all, i)
	r := rowdata.SplitSortedRow(o.packed, len(buf))
	switch {
	case o.spec.Time == opspec.ByWatermark && o.hasBoundedFrame() && v.lastSortKey != "" && r.SortKey <= v.lastSortKey:
		o.ctx.Counters.LateDropped.Add(1) // the partition has already emitted this position in the order
	case o.spec.Time == opspec.ByArrival && !retracts:
		o.advance(v, []rowdata.SortedRow{r}, o.emitInsert)
	case retracts && o.spec.Time != opspec.OnEveryChange:
		v.retract(r.Row)
	default:
		v.waiting.Add(r)
		if o.spec.Time == opspec.ByWatermark {
			o.timers.Add(o.timeOf(r.Row), key)
		}
	}
}

// leavingRows is about how many rows at the start of a frame are read when a row enters.
const leavingRows = 4

// prefetchPartition prefetches the accumulators of a partition, and the parts of its lists that visit reads first.
func (o *overAggregate) prefetchPartition(v *partition) {
	o.aggs.PrefetchGroup(v.accs)
	prefetch.Slice(v.frame[:min(len(v.frame), leavingRows)])
	prefetch.Append(v.frame)
	prefetch.Slice(v.waiting.Front())
}

// prefetchRows follows prefetchPartition, and prefetches what that memory points to.
func (o *overAggregate) prefetchRows(v *partition) {
	o.aggs.PrefetchValues(v.accs)
	for _, r := range v.frame[:min(len(v.frame), leavingRows)] {
		prefetch.String(r.Row)
	}
	for _, r := range v.waiting.Front() {
		prefetch.String(r.Row)
	}
}

// prefetchArrival prefetches what processRow reads of a partition.
func (o *overAggregate) prefetchArrival(v *partition) {
	if o.spec.Time == opspec.ByArrival {
		o.prefetchPartition(v)
		return
	}
	prefetch.String(v.lastSortKey)
	prefetch.Append(v.waiting.Recent)
}

func (o *overAggregate) emitInsert(row, result string) { o.emitRow(operators.Insert, row, result) }

func (o *overAggregate) emitRow(op operators.Op, row, result string) {
	o.emit.AddPacked(0, o.rowForm, row)
	o.emit.AddPacked(len(o.rowForm), o.resultForm, result)
	o.emit.EndRow(op)
}

// Watermark implements operators.Operator.
func (o *overAggregate) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	if w.Time == flow.MaxTime {
		o.EmitDeferred()
	}
	// At the end of the input, give each partition a timer. If timers exist, this call resumes after a pause.
	if o.spec.Time == opspec.AtTheEnd && w.Time == flow.MaxTime && o.timers.Len() == 0 {
		o.table.ForEach(func(key string, _ *partition) { o.timers.Add(o.wm, key) })
	}
	o.rounds.Begin(w.Time, o.spec.EmitInTimeOrder)
	now := o.ttl.Now()
	done := o.table.FireTimers(o.ctx, o.timers, w.Time, (*partition).empty, func(at flow.Time, key string, v *partition) {
		if o.rounds.IsFirstVisit(&v.round, at) {
			o.ttl.Renew(key, &v.lastAccess, now)
			o.visit(key, v, o.rounds.Horizon)
		}
	})
	o.emit.Flush()
	return done
}

// visit emits the rows of a partition that are due at the watermark, with their results.
func (o *overAggregate) visit(key string, v *partition, watermark flow.Time) {
	v.applyRetractions()
	ready := v.waiting.TakeDue(rowdata.CompareSortedRows, func(r rowdata.SortedRow) bool {
		return o.spec.Time != opspec.ByWatermark || o.timeOf(r.Row) <= watermark
	})
	if o.spec.Reverse { // LEAD is LAG in reverse order
		slices.Reverse(ready)
	}
	o.advanceAll(v, ready, o.emitInsert)
	if len(ready) > 0 && o.hasBoundedFrame() {
		v.lastSortKey = ready[len(ready)-1].SortKey
	}
	v.waiting.Reuse(ready)
	if o.spec.Time == opspec.AtTheEnd {
		*v = partition{}
	} else if o.spec.EndsWithRange() {
		o.expireRange(key, v, watermark)
	}
}

// ProcessingTime implements operators.Operator. It drops the partitions that have been idle for their lifetime.
func (o *overAggregate) ProcessingTime(now flow.Time) bool {
	o.ttl.Expire(now, func(key string) flow.Time {
		v := o.table.Find(key)
		if v != nil && len(v.pending()) == 0 { // rows that wait for the watermark do not expire
			return v.lastAccess
		}
		return flow.MinTime
	}, func(key string) { o.dropIdle(key, now) })
	return true
}

// Finish implements operators.Operator.
func (o *overAggregate) Finish() bool {
	o.EmitDeferred()
	return true
}

// Snapshot implements operators.Operator.
func (o *overAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.traffic.Checkpoint()
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *overAggregate) Close() error { return nil }
