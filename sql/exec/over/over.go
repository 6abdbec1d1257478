package over

import (
	"runtime"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

type overAggregate struct {
	spec    opspec.OverSpec
	in      operators.Input[column.Batch]
	out     exec.Out
	ctx     *operators.Context
	rows    rowdata.Form
	key     rowdata.Form
	vals    rowdata.Form
	order   rowdata.SortKey
	all     []int
	aggs    accum.Aggregator
	floats  *accum.FloatFrames // nil if all aggregates can be retracted exactly
	table   *opstate.Table[partition]
	emit    *rowdata.Builder
	timers  *opstate.Timers
	ttl     opstate.TTL
	unit    int64
	wm      flow.Time
	current column.Batch // the current row
	leaving column.Batch // the row that leaves the frame
	framed  column.Batch // a row of the frame, for refreshFloats
	value   column.Batch

	rounds opstate.VisitRounds

	// Of the current batch.
	batchKeys rowdata.BatchKeys
	onTime    []int32

	// For resultOf.
	allValues []int
	accs      [1]unsafe.Pointer
	packed    []byte

	// For ByChange.
	sumSizes []uintptr
	changes  resultChanges
	dirty    []int
	group    []rowdata.SortedRow
}

// New returns an operator as spec says.
func New(spec opspec.OverSpec) operators.Operator {
	o := &overAggregate{spec: spec}
	o.out.Form = rowdata.FormOf(o.result()...)
	return o
}

func (o *overAggregate) result() []types.Type {
	return append(slices.Clone(o.spec.Types), opspec.ResultTypes(o.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (o *overAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *overAggregate) Open(ctx *operators.Context) (err error) {
	o.ctx, o.wm = ctx, ctx.RestoredWatermark
	o.rows, o.all = rowdata.FormOf(o.spec.Types...), rowdata.UpTo(len(o.spec.Types))
	o.key, o.vals = rowdata.Project(o.rows, o.spec.Partition), rowdata.FormOf(opspec.ResultTypes(o.spec.Aggregates)...)
	o.order = rowdata.NewSortKey(o.spec.By, o.spec.Types)
	o.aggs, o.sumSizes = accum.Open(ctx, o.spec.Aggregates), sumSizes(o.spec.Aggregates)
	o.floats = accum.NewFloatFrames(&o.spec, &o.aggs)
	o.current.Columns, o.leaving.Columns = make([]column.Column, len(o.rows)), make([]column.Column, len(o.rows))
	o.framed.Columns = make([]column.Column, len(o.rows))
	o.value.Columns, o.allValues = make([]column.Column, len(o.vals)), rowdata.UpTo(len(o.vals))
	if len(o.spec.By) > 0 {
		o.unit = rowdata.MillisUnit(o.spec.Types[o.spec.By[0].Column])
	}
	next := o.out.Next()
	o.emit = rowdata.NewBuilder(o.result(), func(b *column.Batch) { next(b, flow.MinTime) })
	o.table, err = opstate.OpenTable(ctx, "partitions", o.codec())
	if err != nil {
		return err
	}
	o.timers, o.table.Prefetch = opstate.NewPerKeyTimers(ctx), prefetchPartitions
	o.ttl.Open(ctx, o.spec.Lifetime())
	var layout any // indexes of older releases lack the timers of leaveRange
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
	o.in.Record = o.batch
	return nil
}

func (o *overAggregate) codec() opstate.Codec[partition] {
	return opstate.Codec[partition]{
		Name: "over2:" + o.rows.Fingerprint() + o.aggs.Fingerprint(),
		Encode: func(buf []byte, v *partition) []byte {
			frame, results := v.frame, v.results
			if v.history != nil {
				frame, results = v.history.flat()
			}
			buf = rowdata.AppendSortedRows(rowdata.AppendSortedRows(rowdata.AppendInt(buf, int64(v.lastAccess)), v.pending()), frame)
			buf = rowdata.AppendInt(rowdata.AppendText(buf, v.last), int64(len(results)))
			for _, r := range results {
				buf = rowdata.AppendText(buf, r)
			}
			if v.accs == nil {
				return append(buf, 0)
			}
			return o.aggs.Append(append(buf, 1), v.accs)
		},
		Decode: func(d *rowdata.Decoder, v *partition) {
			*v = partition{lastAccess: flow.Time(d.Int()), waiting: rowstore.SortBuffer[rowdata.SortedRow]{Recent: rowdata.ReadSortedRows(d)}, frame: rowdata.ReadSortedRows(d)}
			v.last = d.Text()
			for range d.Count() {
				v.results = append(v.results, d.Text())
			}
			if len(d.Buf) == 0 {
				d.Damaged = true
				return
			}
			some := d.Buf[0] != 0
			d.Buf = d.Buf[1:]
			if some {
				v.accs = o.aggs.Read(d)
			}
		},
	}
}

func (o *overAggregate) timeOf(row string) flow.Time {
	return flow.Time(rowdata.FloorDiv(o.rows.Int(row, o.spec.By[0].Column), o.unit))
}

// notLate are the rows that have a time, and that the watermark has not passed if the frame begins with the partition.
func (o *overAggregate) notLate(b *column.Batch, rows []int32) []int32 {
	times := &b.Columns[o.spec.By[0].Column]
	o.onTime = o.onTime[:0]
	for _, i := range rows {
		if !times.Null(int(i)) && (o.spec.Preceding >= 0 || flow.Time(rowdata.FloorDiv(times.Ints[i], o.unit)) > o.wm) {
			o.onTime = append(o.onTime, i)
		}
	}
	o.ctx.Counters.LateDropped.Add(int64(len(rows) - len(o.onTime)))
	return o.onTime
}

func (o *overAggregate) batch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	if o.spec.Time == opspec.ByWatermark {
		rows = o.notLate(b, rows)
	}
	if len(rows) == 0 {
		return
	}
	o.batchKeys.Find(o.key, b, o.spec.Partition, rows)
	values, now := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes), o.ttl.Now()
	for k, v := range values {
		o.ttl.Renew(o.batchKeys.Keys[k], &v.lastAccess, now)
	}
	for i, k := range o.batchKeys.KeyOfRow {
		o.accept(o.batchKeys.Keys[k], values[k], b, int(rows[i]))
	}
	if o.spec.Time == opspec.ByChange {
		for _, v := range values {
			o.change(v)
			if v.history.rows.Len() == 0 {
				*v = partition{}
			}
		}
	}
	o.table.RemoveEmpty((*partition).empty)
	o.emit.Flush()
}

// accept gives row i of b to its partition.
func (o *overAggregate) accept(key string, v *partition, b *column.Batch, i int) {
	goes, buf := b.Op(i).Retracts(), o.packed[:0]
	switch {
	case o.spec.Time != opspec.ByChange:
	case goes:
		buf = append(buf, '-') // taken away when the batch is in
	default:
		buf = append(buf, '+')
	}
	buf = o.order.Append(buf, b, i)
	o.packed = o.rows.Append(buf, b, o.all, i)
	r := rowdata.SplitSortedRow(o.packed, len(buf))
	switch {
	case o.spec.Time == opspec.ByWatermark && o.spec.Preceding >= 0 && v.last != "" && r.SortKey <= v.last:
		o.ctx.Counters.LateDropped.Add(1)
	case o.spec.Time == opspec.ByArrival && !goes:
		o.advance(v, []rowdata.SortedRow{r}, o.insert)
	case goes && o.spec.Time != opspec.ByChange:
		v.retract(r.Row)
	default:
		v.waiting.Add(r)
		if o.spec.Time == opspec.ByWatermark {
			o.timers.Add(o.timeOf(r.Row), key)
		}
	}
}

// prefetchPartitions reads what a visit of each partition needs first.
func prefetchPartitions(values []*partition) {
	var sum byte
	for _, v := range values {
		if v.accs != nil {
			sum += *(*byte)(v.accs)
		}
		if n := len(v.frame); n > 0 {
			sum += v.frame[0].Row[0] + byte(len(v.frame[n-1].Row))
		}
	}
	runtime.KeepAlive(sum)
}

// load has the current row be that of to.
func (o *overAggregate) load(to *column.Batch, row string) {
	rowdata.Reset(to)
	o.rows.Unpack(row, to.Columns, 0)
	to.N = 1
	o.aggs.SetInput(to)
}

func (o *overAggregate) insert(row, result string) { o.emitRow(operators.Insert, row, result) }

// advance gives rows their results, which have equal places in the order.
func (o *overAggregate) advance(v *partition, rows []rowdata.SortedRow, give func(row, result string)) {
	if v.accs == nil {
		v.accs = o.aggs.NewGroup()
	}
	together := !o.spec.Rows && o.spec.Time != opspec.ByArrival
	if together {
		o.shrinkFrame(v, rows[0].Row)
	}
	for _, r := range rows {
		if !together {
			o.shrinkFrame(v, r.Row)
		}
		o.load(&o.current, r.Row)
		o.aggs.AddOne(v.accs, &o.current, 0, false)
		if o.spec.Preceding >= 0 {
			v.frame = append(v.frame, r)
		}
		if !together {
			give(r.Row, o.resultOf(v))
		}
	}
	if together {
		result := o.resultOf(v)
		for _, r := range rows {
			give(r.Row, result)
		}
	}
}

// resultOf packs the values of the aggregates.
func (o *overAggregate) resultOf(v *partition) string {
	if o.floats != nil {
		o.refreshFloats(v)
	}
	o.accs[0] = v.accs
	o.aggs.Results(o.accs[:], o.value.Columns)
	o.packed = o.vals.Append(o.packed[:0], &o.value, o.allValues, 0)
	return string(o.packed)
}

// refreshFloats computes the inexact aggregates from the rows in the frame.
func (o *overAggregate) refreshFloats(v *partition) {
	o.floats.Refresh(&v.stacks, v.accs, len(v.frame), func(k int) (*column.Batch, int) {
		rowdata.Reset(&o.framed)
		o.rows.Unpack(v.frame[k].Row, o.framed.Columns, 0)
		o.framed.N = 1
		return &o.framed, 0
	})
}

// shrinkFrame takes out the rows that are not in the frame of the next one.
func (o *overAggregate) shrinkFrame(v *partition, next string) {
	if o.spec.Preceding < 0 {
		return
	}
	n := 0
	if o.spec.Rows {
		n = max(0, len(v.frame)-int(o.spec.Preceding))
	} else {
		by := o.spec.By[0]
		from := rowdata.FloorDiv(o.rows.Int(next, by.Column), o.unit)
		for n < len(v.frame) {
			t := rowdata.FloorDiv(o.rows.Int(v.frame[n].Row, by.Column), o.unit)
			if !by.Desc && t >= from-o.spec.Preceding || by.Desc && t <= from+o.spec.Preceding {
				break
			}
			n++
		}
	}
	for _, r := range v.frame[:n] {
		o.load(&o.leaving, r.Row)
		o.aggs.AddOne(v.accs, &o.leaving, 0, true)
	}
	clear(v.frame[:n])
	v.frame, v.stacks.Left = v.frame[n:], v.stacks.Left+n
}

func (o *overAggregate) emitRow(op operators.Op, row, result string) {
	o.emit.AddPacked(0, o.rows, row)
	o.emit.AddPacked(len(o.rows), o.vals, result)
	o.emit.EndRow(op)
}

// inOrder gives sorted rows their results.
func (o *overAggregate) inOrder(v *partition, rows []rowdata.SortedRow, give func(row, result string)) {
	if o.spec.Span != nil {
		o.spanned(rows, give)
		return
	}
	for from := 0; from < len(rows); {
		to := from + 1
		for to < len(rows) && rows[to].SortKey == rows[from].SortKey {
			to++
		}
		o.advance(v, rows[from:to], give)
		from = to
	}
}

// Watermark implements operators.Operator.
func (o *overAggregate) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	if o.spec.Time == opspec.AtTheEnd && w.Time == flow.MaxTime && o.timers.Len() == 0 { // else it goes on after a pause
		o.table.ForEach(func(key string, _ *partition) { o.timers.Add(o.wm, key) })
	}
	o.rounds.Begin(w.Time, o.spec.Stepwise)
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

// visit gives the rows of a partition that are due their results.
func (o *overAggregate) visit(key string, v *partition, watermark flow.Time) {
	v.settle()
	ready := v.waiting.TakeDue(rowdata.CompareSortedRows, func(r rowdata.SortedRow) bool {
		return o.spec.Time != opspec.ByWatermark || o.timeOf(r.Row) <= watermark
	})
	if o.spec.Reverse {
		slices.Reverse(ready)
	}
	o.inOrder(v, ready, o.insert)
	if len(ready) > 0 && o.spec.Preceding >= 0 {
		v.last = ready[len(ready)-1].SortKey
	}
	v.waiting.Reuse(ready)
	if o.spec.Time == opspec.AtTheEnd {
		*v = partition{}
	} else if o.spec.EndsWithRange() {
		o.leaveRange(key, v, watermark)
	}
}

// ProcessingTime implements operators.Operator.
func (o *overAggregate) ProcessingTime(now flow.Time) bool {
	o.ttl.Expire(now, func(key string) flow.Time {
		if v := o.table.Find(key); v != nil && len(v.pending()) == 0 {
			return v.lastAccess
		}
		return flow.MinTime
	}, func(key string) { o.dropIdle(key, now) })
	return true
}

// Finish implements operators.Operator.
func (o *overAggregate) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *overAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *overAggregate) Close() error { return nil }
