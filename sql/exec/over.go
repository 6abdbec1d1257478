package exec

import (
	"runtime"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// OverSpec describes aggregates over the rows around each row. The result has the columns of the input, then the aggregates.
type OverSpec struct {
	Types      []types.Type
	Partition  []int
	By         []Order
	Aggregates []Aggregate
	// Time is when a row has its result.
	Time OverTime
	// Rows counts the frame in rows; else rows that are equal by the order are in it together.
	Rows bool
	// Preceding is how many rows, or milliseconds of the first column of the order, the frame begins before the row; -1 is for all.
	Preceding int64
	// Span is a frame that Preceding cannot say; nil for none.
	Span *Span
	// Reverse goes through the ordered rows from the last to the first, for LEAD. Time is AtTheEnd then.
	Reverse bool
	// TTL is for how many milliseconds a partition is kept after its last row; 0 is for ever.
	TTL flow.Time
	// Top lets ByChange omit rows that a filter downstream drops anyway; nil emits all.
	Top *OverTop
	// Stepwise keeps the output roughly in the order of time, however far a watermark advances.
	Stepwise bool
}

// OverTop says that only the rows are used whose rank is at most Last.
type OverTop struct {
	// Aggregate is the index of a ROW_NUMBER, RANK or DENSE_RANK in OverSpec.Aggregates.
	Aggregate int
	Last      int64
}

// OverTime is when rows of OVER have their results.
type OverTime uint8

const (
	// ByWatermark orders rows by event time: each has its result when the watermark has passed it, for good. Late rows are dropped.
	ByWatermark OverTime = iota
	// ByArrival takes rows in the order in which they come.
	ByArrival
	// ByChange orders rows by any columns: results change when a row comes in between.
	ByChange
	// AtTheEnd orders rows by any columns when the input has ended.
	AtTheEnd
)

// partition is what is kept of the rows of one: those that have no result yet, and those in the frame of the last one.
type partition struct {
	waiting   backlog[rankedRow]
	retracted *retractions // from waiting.recent; nil for none
	frame     []rankedRow
	accs      unsafe.Pointer `heap:"typed"`
	stacks    twoStacks
	results   []string // of frame, for ByChange; empty for a row that was not emitted
	history   *history // replaces frame and results once a decoded partition has changed
	last      string   // the order of the last row that has its result, of a frame that does not begin with the partition
	seen      flow.Time
	round     uint64 // of its last visit: see rounds
	end       alarm  // for leaveRange
}

func (v *partition) empty() bool {
	return v.accs == nil && v.history == nil && v.waiting.len()+len(v.frame) == 0
}

// pending returns the rows that have no result yet, read-only.
func (v *partition) pending() []rankedRow { return v.retracted.applied(v.waiting.all()) }

// retract removes a waiting row.
func (v *partition) retract(row string) {
	if v.retracted == nil {
		v.retracted = &retractions{}
	}
	if v.retracted.add(row, len(v.waiting.recent)); 2*v.retracted.n >= len(v.waiting.recent) {
		v.settle()
	}
}

// settle applies the retractions.
func (v *partition) settle() {
	if v.retracted != nil {
		v.waiting.recent, v.waiting.sorted, v.retracted = v.retracted.applied(v.waiting.recent), 0, nil
	}
}

type over struct {
	spec   OverSpec
	in     operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	rows   Form
	key    Form
	vals   Form
	order  orderKey
	all    []int
	aggs   aggregator
	floats *floatFrames // nil if all aggregates can be retracted exactly
	table  *table[partition]
	emit   *Builder
	dues   *agenda
	ttl    expiry
	unit   int64
	wm     flow.Time
	one    column.Batch // the current row
	gone   column.Batch // the row that leaves the frame
	value  column.Batch

	rounds rounds

	// Of the current batch.
	found  distincts
	intime []int32

	// For resultOf.
	allValues []int
	accs      [1]unsafe.Pointer
	packed    []byte

	// For ByChange.
	sumSizes []uintptr
	changes  resultChanges
	dirty    []int
	group    []rankedRow
}

// NewOver returns an operator as spec says.
func NewOver(spec OverSpec) operators.Operator {
	o := &over{spec: spec}
	o.out.Form = FormOf(o.result()...)
	return o
}

func (o *over) result() []types.Type {
	return append(slices.Clone(o.spec.Types), resultTypes(o.spec.Aggregates)...)
}

// Ports implements operators.Operator.
func (o *over) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *over) Open(ctx *operators.Context) (err error) {
	o.ctx, o.wm = ctx, ctx.RestoredWatermark
	o.rows, o.all = FormOf(o.spec.Types...), upTo(len(o.spec.Types))
	o.key, o.vals = pick(o.rows, o.spec.Partition), FormOf(resultTypes(o.spec.Aggregates)...)
	o.order = newOrderKey(o.spec.By, o.spec.Types)
	o.aggs, o.sumSizes = openAggregator(ctx, o.spec.Aggregates), sumSizes(o.spec.Aggregates)
	o.floats = newFloatFrames(&o.spec, &o.aggs)
	o.one.Columns, o.gone.Columns = make([]column.Column, len(o.rows)), make([]column.Column, len(o.rows))
	o.value.Columns, o.allValues = make([]column.Column, len(o.vals)), upTo(len(o.vals))
	if len(o.spec.By) > 0 {
		o.unit = MillisUnit(o.spec.Types[o.spec.By[0].Column])
	}
	next := o.out.Next()
	o.emit = NewBuilder(o.result(), func(b *column.Batch) { next(b, flow.MinTime) })
	o.table, err = openTable(ctx, "partitions", o.coding())
	if err != nil {
		return err
	}
	o.dues, o.table.prefetch = newKeyAgenda(ctx), prefetchPartitions
	o.ttl.open(ctx, o.spec.lifetime())
	var layout any // indexes of older releases lack the timers of leaveRange
	if o.spec.EndsWithRange() {
		layout = o.spec.Preceding
	}
	err = o.table.openIndexes(ctx, layout, func(key string, v *partition) {
		o.ttl.restored(key, v.seen)
		if o.spec.Time == ByWatermark {
			for _, r := range v.pending() {
				o.dues.add(o.timeOf(r.row), key)
			}
			if o.spec.EndsWithRange() {
				o.dues.add(o.rangeEnd(v), key)
			}
		}
	}, o.ttl.keys, o.dues.when(o.spec.Time == ByWatermark))
	if err != nil {
		return err
	}
	o.ttl.arm()
	o.in.Record = o.batch
	return nil
}

func (o *over) coding() coding[partition] {
	return coding[partition]{
		name: "over2:" + o.rows.fingerprint() + o.aggs.fingerprint(),
		append: func(buf []byte, v *partition) []byte {
			frame, results := v.frame, v.results
			if v.history != nil {
				frame, results = v.history.flat()
			}
			buf = appendRanked(appendRanked(appendInt(buf, int64(v.seen)), v.pending()), frame)
			buf = appendInt(appendText(buf, v.last), int64(len(results)))
			for _, r := range results {
				buf = appendText(buf, r)
			}
			if v.accs == nil {
				return append(buf, 0)
			}
			return o.aggs.append(append(buf, 1), v.accs)
		},
		read: func(d *decoder, v *partition) {
			*v = partition{seen: flow.Time(d.int()), waiting: backlog[rankedRow]{recent: readRanked(d)}, frame: readRanked(d)}
			v.last = d.text()
			for range d.count() {
				v.results = append(v.results, d.text())
			}
			if len(d.buf) == 0 {
				d.bad = true
				return
			}
			some := d.buf[0] != 0
			if d.buf = d.buf[1:]; some {
				v.accs = o.aggs.read(d)
			}
		},
	}
}

func (o *over) timeOf(row string) flow.Time {
	return flow.Time(FloorDiv(o.rows.integer(row, o.spec.By[0].Column), o.unit))
}

// notLate are the rows that have a time, and that the watermark has not passed if the frame begins with the partition.
func (o *over) notLate(b *column.Batch, rows []int32) []int32 {
	times := &b.Columns[o.spec.By[0].Column]
	o.intime = o.intime[:0]
	for _, i := range rows {
		if !times.Null(int(i)) && (o.spec.Preceding >= 0 || flow.Time(FloorDiv(times.Ints[i], o.unit)) > o.wm) {
			o.intime = append(o.intime, i)
		}
	}
	o.ctx.Counters.LateDropped.Add(int64(len(rows) - len(o.intime)))
	return o.intime
}

func (o *over) batch(b *column.Batch, _ flow.Time) {
	rows := rowsOf(b)
	if o.spec.Time == ByWatermark {
		rows = o.notLate(b, rows)
	}
	if len(rows) == 0 {
		return
	}
	o.found.of(o.key, b, o.spec.Partition, rows)
	values, now := o.table.all(o.found.keys, o.found.hashes), o.ttl.now()
	for k, v := range values {
		o.ttl.renew(o.found.keys[k], &v.seen, now)
	}
	for i, k := range o.found.place {
		o.accept(o.found.keys[k], values[k], b, int(rows[i]))
	}
	if o.spec.Time == ByChange {
		for _, v := range values {
			if o.change(v); v.history.rows.len() == 0 {
				*v = partition{}
			}
		}
	}
	o.table.sweep((*partition).empty)
	o.emit.Flush()
}

// accept gives row i of b to its partition.
func (o *over) accept(key string, v *partition, b *column.Batch, i int) {
	goes, buf := b.Op(i).Retracts(), o.packed[:0]
	switch {
	case o.spec.Time != ByChange:
	case goes:
		buf = append(buf, '-') // taken away when the batch is in
	default:
		buf = append(buf, '+')
	}
	buf = o.order.append(buf, b, i)
	o.packed = o.rows.Append(buf, b, o.all, i)
	r := splitRanked(o.packed, len(buf))
	switch {
	case o.spec.Time == ByWatermark && o.spec.Preceding >= 0 && v.last != "" && r.order <= v.last:
		o.ctx.Counters.LateDropped.Add(1)
	case o.spec.Time == ByArrival && !goes:
		o.advance(v, []rankedRow{r}, o.insert)
	case goes && o.spec.Time != ByChange:
		v.retract(r.row)
	default:
		if v.waiting.add(r); o.spec.Time == ByWatermark {
			o.dues.add(o.timeOf(r.row), key)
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
			sum += v.frame[0].row[0] + byte(len(v.frame[n-1].row))
		}
	}
	runtime.KeepAlive(sum)
}

// load has the current row be that of to.
func (o *over) load(to *column.Batch, row string) {
	reset(to)
	o.rows.appendTo(row, to.Columns, 0)
	to.N = 1
	o.aggs.use(to)
}

func (o *over) insert(row, result string) { o.give(operators.Insert, row, result) }

// advance gives rows their results, which have equal places in the order.
func (o *over) advance(v *partition, rows []rankedRow, give func(row, result string)) {
	if v.accs == nil {
		v.accs = o.aggs.make()
	}
	together := !o.spec.Rows && o.spec.Time != ByArrival
	if together {
		o.leave(v, rows[0].row)
	}
	for _, r := range rows {
		if !together {
			o.leave(v, r.row)
		}
		o.load(&o.one, r.row)
		o.aggs.single(v.accs, &o.one, 0, false)
		if o.spec.Preceding >= 0 {
			v.frame = append(v.frame, r)
		}
		if !together {
			give(r.row, o.resultOf(v))
		}
	}
	if together {
		result := o.resultOf(v)
		for _, r := range rows {
			give(r.row, result)
		}
	}
}

// resultOf packs the values of the aggregates.
func (o *over) resultOf(v *partition) string {
	if o.floats != nil {
		o.floats.refreshPacked(v, o.rows)
	}
	o.accs[0] = v.accs
	o.aggs.results(o.accs[:], o.value.Columns)
	o.packed = o.vals.Append(o.packed[:0], &o.value, o.allValues, 0)
	return string(o.packed)
}

// leave takes out the rows that are not in the frame of the next one.
func (o *over) leave(v *partition, next string) {
	if o.spec.Preceding < 0 {
		return
	}
	n := 0
	if o.spec.Rows {
		n = max(0, len(v.frame)-int(o.spec.Preceding))
	} else {
		by := o.spec.By[0]
		from := FloorDiv(o.rows.integer(next, by.Column), o.unit)
		for n < len(v.frame) {
			t := FloorDiv(o.rows.integer(v.frame[n].row, by.Column), o.unit)
			if !by.Desc && t >= from-o.spec.Preceding || by.Desc && t <= from+o.spec.Preceding {
				break
			}
			n++
		}
	}
	for _, r := range v.frame[:n] {
		o.load(&o.gone, r.row)
		o.aggs.single(v.accs, &o.gone, 0, true)
	}
	clear(v.frame[:n])
	v.frame, v.stacks.left = v.frame[n:], v.stacks.left+n
}

func (o *over) give(op operators.Op, row, result string) {
	o.emit.part(0, o.rows, row)
	o.emit.part(len(o.rows), o.vals, result)
	o.emit.end(op)
}

// inOrder gives sorted rows their results.
func (o *over) inOrder(v *partition, rows []rankedRow, give func(row, result string)) {
	if o.spec.Span != nil {
		o.spanned(rows, give)
		return
	}
	for from := 0; from < len(rows); {
		to := from + 1
		for to < len(rows) && rows[to].order == rows[from].order {
			to++
		}
		o.advance(v, rows[from:to], give)
		from = to
	}
}

// Watermark implements operators.Operator.
func (o *over) Watermark(w flow.Watermark) bool {
	o.wm = max(o.wm, w.Time)
	if o.spec.Time == AtTheEnd && w.Time == flow.MaxTime && o.dues.Len() == 0 { // else it goes on after a pause
		o.table.each(func(key string, _ *partition) { o.dues.add(o.wm, key) })
	}
	o.rounds.begin(w.Time, o.spec.Stepwise)
	now := o.ttl.now()
	done := o.table.due(o.ctx, o.dues, w.Time, (*partition).empty, func(at flow.Time, key string, v *partition) {
		if o.rounds.first(&v.round, at) {
			o.ttl.renew(key, &v.seen, now)
			o.visit(key, v, o.rounds.horizon)
		}
	})
	o.emit.Flush()
	return done
}

// visit gives the rows of a partition that are due their results.
func (o *over) visit(key string, v *partition, watermark flow.Time) {
	v.settle()
	ready := v.waiting.take(byOrder, func(r rankedRow) bool { return o.spec.Time != ByWatermark || o.timeOf(r.row) <= watermark })
	if o.spec.Reverse {
		slices.Reverse(ready)
	}
	o.inOrder(v, ready, o.insert)
	if len(ready) > 0 && o.spec.Preceding >= 0 {
		v.last = ready[len(ready)-1].order
	}
	v.waiting.reuse(ready)
	if o.spec.Time == AtTheEnd {
		*v = partition{}
	} else if o.spec.EndsWithRange() {
		o.leaveRange(key, v, watermark)
	}
}

// ProcessingTime implements operators.Operator.
func (o *over) ProcessingTime(now flow.Time) bool {
	o.ttl.expire(now, func(key string) flow.Time {
		if v := o.table.find(key); v != nil && len(v.pending()) == 0 {
			return v.seen
		}
		return flow.MinTime
	}, func(key string) { o.dropIdle(key, now) })
	return true
}

// Finish implements operators.Operator.
func (o *over) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *over) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *over) Close() error { return nil }
