package window

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/groupstate"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// pane holds the accumulators of the rows whose local time is in [start, end). accs points to a struct whose type is
// built at run time, and the tag lets heap measurement follow it.
type pane struct {
	start, end int64
	accs       unsafe.Pointer `heap:"typed"`
}

// keyPanes is the state of one key.
type keyPanes struct {
	all  []pane // sorted by time
	next int64  // the window end for which the key's timer is set; none of its windows ends earlier
	// counts has the distinct values of each COUNT(DISTINCT), which are kept outside the panes. It is nil if there are
	// none. Until the key's next window, it may end with those of calls that a changed query has dropped.
	counts []aggregate.Coverage
}

func (v *keyPanes) empty() bool { return len(v.all) == 0 }

// dropFirst removes the first n panes.
func (v *keyPanes) dropFirst(n int) {
	clear(v.all[:n])
	v.all = v.all[n:]
}

// paneAggregate aggregates over HOP, CUMULATE, TUMBLE and SESSION windows by slicing them into panes. Each key has one
// timer, for its next window. When that fires, the window's panes are merged and emitted, and the timer is set for the
// following window. The time column already has local time, and window.Step is the length of a pane.
type paneAggregate struct {
	spec   opspec.PaneSpec
	window *opspec.WindowSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	key    rowdata.Form
	aggs   accum.Aggregator
	counts distinctCounts
	pages  panePages
	table  *opstate.Table[keyPanes]
	timers *opstate.Timers
	fired  flow.Time // the windows up to this time have ended
	writer *groupstate.ResultWriter
	// divert, if set, receives the groups of an ending window instead of writer. bufferedHop uses it.
	divert func(key string, accs unsafe.Pointer)

	// Scratch memory for the current batch.
	input     *column.Batch
	batchKeys rowdata.BatchKeys
	rows      []int32          // rows whose pane is known, and which wait for flushRows
	accs      []unsafe.Pointer // the accumulators for each of rows
	keyAccs   []unsafe.Pointer // the accumulators for each distinct key

	numbers []int64 // the window columns and distinct counts of the result that is being emitted
}

// NewAggregate returns a window aggregate. Its result has the keys, the three window columns, the distinct counts and
// the other aggregates. A tumbling window is a single pane. A HOP gets a write buffer if it can.
func NewAggregate(spec opspec.PaneSpec) operators.Operator {
	if spec.Window.Kind == opspec.Tumble {
		spec.Window.Step = spec.Window.Size
	}
	o := &paneAggregate{
		spec:   spec,
		window: &spec.Window,
		key:    rowdata.Project(rowdata.FormOf(spec.Types...), spec.Keys),
		counts: newDistinctCounts(&spec),
	}
	counts := slices.Repeat(rowdata.Form{types.Ints}, len(spec.Counts))
	results := rowdata.FormOf(opspec.ResultTypes(spec.Aggregates)...)
	o.out.Form = slices.Concat(o.key, rowdata.FormOf(spec.Window.Columns()...), counts, results)
	if fitsBuffer(o.window) && len(spec.Counts) == 0 {
		return &bufferedHop{paneAggregate: o}
	}
	return o
}

// Ports implements operators.Operator.
func (o *paneAggregate) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *paneAggregate) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.fired = ctx.RestoredWatermark
	o.timers = opstate.NewTimers(ctx)
	o.aggs = accum.Open(ctx, o.spec.Aggregates)
	o.timers.OneTimePerCall = true       // a firing timer sets the next, which may be due before others that wait
	if o.window.Kind == opspec.Session { // few sessions end at the same time, and those of a key are a gap apart
		o.timers.Lookahead = flow.Time(o.window.Size)
	}
	if o.window.EndsByClock() {
		o.fired = flow.MinTime // the restored watermark says nothing about the clock
	}
	if o.spec.Partials {
		o.aggs.AcceptPartials(o.spec.Types)
	}
	if err := o.pages.open(ctx, &o.aggs, o.window.Kind); err != nil {
		return err
	}
	o.writer = groupstate.NewResultWriter(o.key, &o.aggs, &o.out)
	o.table, err = groupstate.OpenTable(ctx, &o.aggs, o.codec())
	if err != nil {
		return err
	}
	if err := o.counts.pages.open(ctx, len(o.spec.Counts)); err != nil {
		return err
	}
	o.table.Prefetch, o.table.PrefetchMore = func(v *keyPanes) { prefetch.Slice(v.all) }, o.prefetchOldest
	restore := func(key string, v *keyPanes) { o.timers.Add(o.window.LastTime(v.next), key) }
	// Stored timers are used only if LastTime(0), which depends on the time zone, is unchanged. Otherwise restore
	// registers each key's timer again.
	err = o.table.RestoreTimers(ctx, o.window.LastTime(0), restore, o.timers)
	if err != nil {
		return err
	}
	o.scheduleWakeUp()
	o.in.Record = o.processBatch
	return nil
}

// codec encodes a key as the end of its next window, its distinct counts, and the bounds and accumulators of each pane. If some
// pane is paged, pagedMarker precedes the panes, and each ends with the description of its ranges.
func (o *paneAggregate) codec() opstate.Codec[keyPanes] {
	return opstate.Codec[keyPanes]{
		Name: "panes1:" + o.key.Fingerprint(),
		Encode: func(buf []byte, v *keyPanes) []byte {
			buf = o.counts.encode(rowdata.AppendInt(buf, v.next), v)
			paged := o.pages.anyPaged(v.all)
			if paged {
				buf = rowdata.AppendInt(buf, pagedMarker)
			}
			buf = rowdata.AppendInt(buf, int64(len(v.all)))
			for _, p := range v.all {
				buf = o.aggs.AppendParts(rowdata.AppendInt(rowdata.AppendInt(buf, p.start), p.end), p.accs)
				if paged {
					buf = o.pages.encode(buf, p.accs)
				}
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, v *keyPanes) {
			*v = keyPanes{next: d.Int()}
			o.counts.decode(d, v)
			paged := readMarker(d, pagedMarker)
			for i := range d.Count() {
				v.all = append(v.all, pane{d.Int(), d.Int(), o.aggs.ReadParts(d)})
				if paged {
					o.pages.decode(d, v.all[i].accs)
				}
			}
		},
	}
}

func (o *paneAggregate) inProcessingTime() bool { return o.window.Rowtime < 0 }

// scheduleWakeUp requests a call of ProcessingTime for the next processing-time window.
func (o *paneAggregate) scheduleWakeUp() {
	if o.window.EndsByClock() {
		o.timers.ScheduleWakeUp(o.ctx)
	}
}

func (o *paneAggregate) processBatch(b *column.Batch, _ flow.Time) {
	o.processRows(b, rowdata.RowsOf(b))
}

// processRows adds rows to their panes in keyed state.
func (o *paneAggregate) processRows(b *column.Batch, rows []int32) {
	ms, w := int64(0), o.window
	var times []int64
	if o.inProcessingTime() { // the clock is read here, after the exchange, so that no row is late
		ms = w.LocalTime(int64(max(o.ctx.Clock.Now(), o.fired+1)))
	} else {
		times = b.Columns[w.Rowtime].Ints
	}
	o.input = b
	o.aggs.SetInput(b)
	o.batchKeys.Find(o.key, b, o.spec.Keys, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	o.prefetchNewest(values)
	// times is nil in processing time. AllWithin with a width of 1 tests whether all rows have the same time.
	if w.Kind != opspec.Session && len(rows) > 0 && (times == nil || rowdata.AllWithin(times, rows, times[rows[0]], 1)) {
		if times != nil {
			ms = times[rows[0]] / microsPerMilli
		}
		o.addToOnePane(values, rows, ms)
	} else {
		o.addEach(values, rows, times, ms)
	}
	o.countDistinct(values, rows, times)
	if o.pages.limited {
		for k, v := range values {
			o.pages.review(o.batchKeys.Keys[k], v, int(o.batchKeys.Counts[k]))
		}
	}
	o.table.RemoveEmpty((*keyPanes).empty)
	o.scheduleWakeUp()
}

// addToOnePane is the fast path for rows that all have the time ms. It looks up the pane once for each key.
func (o *paneAggregate) addToOnePane(values []*keyPanes, rows []int32, ms int64) {
	o.keyAccs = rowdata.Resize(o.keyAccs, len(values))
	for k, v := range values {
		p := o.paneOf(k, v, ms)
		if p == nil || o.pages.isPaged(p.accs) { // late rows are counted one by one, and those of a paged pane prepared
			o.addEach(values, rows, nil, ms)
			return
		}
		o.keyAccs[k] = p.accs
	}
	o.addByKey(o.keyAccs, rows)
}

// addByKey adds each row to the accumulators that keyAccs has for its key.
func (o *paneAggregate) addByKey(keyAccs []unsafe.Pointer, rows []int32) {
	accs := rowdata.Resize(o.accs, len(rows))
	for i, k := range o.batchKeys.KeyOfRow {
		accs[i] = keyAccs[k]
	}
	o.aggs.Add(accs, o.input, rows, nil)
	o.accs = accs[:0]
}

// addEach looks up the pane of each row. A row's time is in times, or is ms if times is nil.
func (o *paneAggregate) addEach(values []*keyPanes, rows []int32, times []int64, ms int64) {
	for i, k := range o.batchKeys.KeyOfRow {
		if times != nil {
			ms = times[rows[i]] / microsPerMilli
		}
		p := o.paneOf(int(k), values[k], ms)
		if p == nil {
			o.ctx.Counters.LateDropped.Add(o.aggs.Weight(o.input, rows[i]))
			continue
		}
		if o.pages.isPaged(p.accs) {
			o.pages.prepare(o.batchKeys.Keys[k], p.accs, rows[i])
		}
		o.rows = append(o.rows, rows[i])
		o.accs = append(o.accs, p.accs)
	}
	o.flushRows()
}

// flushRows accumulates the rows that addEach has collected.
func (o *paneAggregate) flushRows() {
	o.aggs.Add(o.accs, o.input, o.rows, nil)
	if len(o.pages.attachedPanes) > 0 {
		o.pages.detach()
	}
	o.rows, o.accs = o.rows[:0], o.accs[:0]
}

// startOf returns the start of the window with the given end.
func (o *paneAggregate) startOf(end int64) int64 {
	if o.window.Kind == opspec.Cumulate {
		return o.window.Floor(end-1, o.window.Size)
	}
	return end - o.window.Size
}

// fireTimers emits the windows that have ended by now. It returns false if it paused and must be called again.
func (o *paneAggregate) fireTimers(now flow.Time) bool {
	o.fired = max(o.fired, now)
	done := o.table.FireTimers(o.ctx, o.timers, now, (*keyPanes).empty, func(t flow.Time, key string, v *keyPanes) {
		if o.window.LastTime(v.next) != t { // the timer was superseded
			return
		}
		if o.window.Kind != opspec.Session {
			o.closeWindow(key, v, t)
			o.counts.pages.closed(key, v, len(o.spec.Counts))
		} else if v.all[0].end == v.next { // otherwise the session has grown since the timer was set
			p := v.all[0]
			o.writer.Add(key, p.accs, p.start*microsPerMilli, p.end*microsPerMilli, int64(t)*microsPerMilli)
			o.pages.drop(key, p.accs)
			v.dropFirst(1)
		}
		if !v.empty() {
			// The next window ends one step later, or with the oldest pane if the windows in between are empty.
			o.schedule(key, v, max(v.all[0].end, v.next+o.window.Step))
		}
	})
	o.writer.Flush()
	return done
}

// closeWindow emits the next window of a key, whose last millisecond is t, and removes the panes that no later window
// contains.
func (o *paneAggregate) closeWindow(key string, v *keyPanes, t flow.Time) {
	end := v.next
	accs := v.all[0].accs
	n := 1 // the window consists of the key's first n panes
	for n < len(v.all) && v.all[n].start < end {
		n++
	}
	if n > 1 {
		accs = o.mergePanes(key, v, v.all[:n])
	}
	if o.divert != nil {
		o.divert(key, accs)
	} else {
		bounds := append(o.numbers[:0], o.startOf(end)*microsPerMilli, end*microsPerMilli, int64(t)*microsPerMilli)
		o.numbers = o.counts.closeWindow(bounds, v, end)
		o.writer.Add(key, accs, o.numbers...)
	}
	if o.window.Kind == opspec.Cumulate { // the next window contains all of this one, so its panes stay merged
		v.dropFirst(n - 1)
		v.all[0].accs = accs
	}
	if v.all[0].start < o.startOf(end+o.window.Step) {
		o.pages.drop(key, v.all[0].accs)
		v.dropFirst(1)
	}
}

// mergePanes returns new accumulators with the rows of a window's panes. For CUMULATE, those must replace the panes.
func (o *paneAggregate) mergePanes(key string, v *keyPanes, panes []pane) unsafe.Pointer {
	for _, p := range panes[1:] {
		o.aggs.PrefetchGroup(p.accs)
	}
	paged := o.pages.anyPaged(panes)
	if paged && o.window.Kind != opspec.Cumulate {
		return o.pages.union(key, v, panes)
	}
	accs := o.aggs.NewGroup()
	if paged {
		o.writer.Flush() // it may hold the first pane, as the result of the previous window
		o.pages.absorb(key, v, accs, panes)
		return accs
	}
	for _, p := range panes {
		o.aggs.Merge(accs, p.accs)
	}
	return accs
}

// prefetchNewest prefetches the last pane of each key, which most rows belong to.
func (o *paneAggregate) prefetchNewest(values []*keyPanes) {
	for _, v := range values {
		prefetch.Slice(v.all[max(0, len(v.all)-1):])
	}
	for _, v := range values {
		if !v.empty() {
			o.aggs.PrefetchGroup(v.all[len(v.all)-1].accs)
		}
	}
}

// prefetchOldest prefetches the accumulators of the first pane of a key.
func (o *paneAggregate) prefetchOldest(v *keyPanes) {
	if !v.empty() {
		o.aggs.PrefetchGroup(v.all[0].accs)
	}
}

// Watermark implements operators.Operator.
func (o *paneAggregate) Watermark(w flow.Watermark) bool {
	return o.window.EndsByClock() || o.fireTimers(w.Time)
}

// ProcessingTime implements operators.Operator.
func (o *paneAggregate) ProcessingTime(now flow.Time) bool {
	done := !o.window.EndsByClock() || o.fireTimers(now)
	o.scheduleWakeUp()
	return done
}

// Finish implements operators.Operator.
func (o *paneAggregate) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *paneAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.counts.pages.sets.Checkpoint()
	o.pages.sets.Checkpoint()
	return groupstate.Snapshot(s, o.ctx, &o.out, &o.aggs, o.table)
}

// Close implements operators.Operator.
func (o *paneAggregate) Close() error { return nil }
