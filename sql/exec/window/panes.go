package window

import (
	"cmp"
	"slices"
	"sort"
	"unsafe"

	"github.com/weirstream/weir/flow"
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

// pane is the accumulators of the rows from start to before end, by the clocks of the zone.
type pane struct {
	start, end int64
	accs       unsafe.Pointer `heap:"typed"`
}

// keyPanes is what is kept of a key.
type keyPanes struct {
	all  []pane // in the order of time
	next int64  // the end of a window at which the key is on the agenda; none of its windows ends before
	// counts has one for each of PaneSpec.Counts, or is nil.
	counts []aggregate.Coverage
}

func (v *keyPanes) empty() bool { return len(v.all) == 0 }

type paneAggregate struct {
	spec   opspec.PaneSpec
	window *opspec.WindowSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	key    rowdata.Form
	aggs   accum.Aggregator
	counts distinctCounts
	table  *opstate.Table[keyPanes]
	timers *opstate.Timers
	fired  flow.Time // windows have ended up to this time
	writer *groupstate.ResultWriter
	// divert, if it is set, gets the groups of a window in place of finals.
	divert func(key string, memo unsafe.Pointer)

	// Of the current batch.
	input     *column.Batch
	batchKeys rowdata.BatchKeys
	rows      []int32 // that are not added yet
	accs      []unsafe.Pointer
	memos     []unsafe.Pointer // of each key

	numbers []int64 // of the window that is being emitted
}

// NewAggregate returns an operator as spec says.
func NewAggregate(spec opspec.PaneSpec) operators.Operator {
	if spec.Window.Kind == opspec.Tumble {
		spec.Window.Step = spec.Window.Size
	}
	o := &paneAggregate{spec: spec, window: &spec.Window, key: rowdata.Project(rowdata.FormOf(spec.Types...), spec.Keys), counts: newDistinctCounts(&spec)}
	counts := slices.Repeat(rowdata.Form{types.Ints}, len(spec.Counts))
	o.out.Form = slices.Concat(o.key, rowdata.FormOf(spec.Window.Columns()...), counts, rowdata.FormOf(opspec.ResultTypes(spec.Aggregates)...))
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
	o.ctx, o.fired, o.timers, o.aggs = ctx, ctx.RestoredWatermark, opstate.NewTimers(ctx), accum.Open(ctx, o.spec.Aggregates)
	o.timers.Stepwise = true
	if o.byClock() {
		o.fired = flow.MinTime
	}
	if o.spec.Partials {
		o.aggs.AcceptPartials(o.spec.Types)
	}
	o.writer = groupstate.NewResultWriter(o.key, &o.aggs, &o.out)
	o.table, err = groupstate.OpenTable(ctx, &o.aggs, o.codec())
	if err != nil {
		return err
	}
	err = o.table.RestoreTimers(ctx, o.window.LastTime(0), func(key string, v *keyPanes) { o.timers.Add(o.window.LastTime(v.next), key) }, o.timers)
	if err != nil {
		return err
	}
	o.wake()
	o.in.Record = o.batch
	return nil
}

func (o *paneAggregate) codec() opstate.Codec[keyPanes] {
	return opstate.Codec[keyPanes]{
		Name: "panes1:" + o.key.Fingerprint(),
		Encode: func(buf []byte, v *keyPanes) []byte {
			buf = rowdata.AppendInt(o.counts.append(rowdata.AppendInt(buf, v.next), v), int64(len(v.all)))
			for _, p := range v.all {
				buf = o.aggs.AppendParts(rowdata.AppendInt(rowdata.AppendInt(buf, p.start), p.end), p.accs)
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, v *keyPanes) {
			*v = keyPanes{next: d.Int()}
			o.counts.read(d, v)
			for range d.Count() {
				v.all = append(v.all, pane{d.Int(), d.Int(), o.aggs.ReadParts(d)})
			}
		},
	}
}

func (o *paneAggregate) byClock() bool { return o.window.Rowtime < 0 }

func (o *paneAggregate) wake() {
	if o.byClock() {
		o.timers.ScheduleWakeUp(o.ctx)
	}
}

func (o *paneAggregate) batch(b *column.Batch, _ flow.Time) { o.take(b, rowdata.RowsOf(b)) }

// take adds rows to their panes in keyed state.
func (o *paneAggregate) take(b *column.Batch, rows []int32) {
	ms, w := int64(0), o.window
	var times []int64
	if o.byClock() { // read here, behind the exchange, so that no row is late
		ms = w.LocalTime(int64(max(o.ctx.Clock.Now(), o.fired+1)))
	} else {
		times = b.Columns[w.Rowtime].Ints
	}
	o.input = b
	o.aggs.SetInput(b)
	o.batchKeys.Find(o.key, b, o.spec.Keys, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	if w.Kind != opspec.Session && len(rows) > 0 && (times == nil || rowdata.AllWithin(times, rows, times[rows[0]], 1)) {
		if times != nil {
			ms = times[rows[0]] / 1000
		}
		o.addToStep(values, rows, ms)
	} else {
		o.addEach(values, rows, times, ms)
	}
	o.count(values, rows, times)
	o.table.RemoveEmpty((*keyPanes).empty)
	o.wake()
}

// addToStep adds rows that are all of one step: the pane is found once for each key.
func (o *paneAggregate) addToStep(values []*keyPanes, rows []int32, ms int64) {
	o.memos = rowdata.Resize(o.memos, len(values))
	for k, v := range values {
		p := o.paneOf(k, v, ms)
		if p == nil {
			o.addEach(values, rows, nil, ms)
			return
		}
		o.memos[k] = p.accs
	}
	o.addTo(o.memos, rows)
}

// addTo adds rows to the accumulators of their keys.
func (o *paneAggregate) addTo(memos []unsafe.Pointer, rows []int32) {
	accs := rowdata.Resize(o.accs, len(rows))
	for i, k := range o.batchKeys.KeyOfRow {
		accs[i] = memos[k]
	}
	o.aggs.Add(accs, o.input, rows, nil)
	o.accs = accs[:0]
}

// addEach finds the pane of each row by times, or by ms if that is nil.
func (o *paneAggregate) addEach(values []*keyPanes, rows []int32, times []int64, ms int64) {
	for i, k := range o.batchKeys.KeyOfRow {
		if times != nil {
			ms = times[rows[i]] / 1000
		}
		if p := o.paneOf(int(k), values[k], ms); p != nil {
			o.rows, o.accs = append(o.rows, rows[i]), append(o.accs, p.accs)
		} else {
			o.ctx.Counters.LateDropped.Add(o.aggs.Weight(o.input, rows[i]))
		}
	}
	o.addRows()
}

// paneOf is the pane of a time for key k of the batch; nil if the time is late.
func (o *paneAggregate) paneOf(k int, v *keyPanes, ms int64) *pane {
	switch w, last := o.window, len(v.all)-1; {
	case last >= 0 && v.all[last].start <= ms && ms < v.all[last].end: // as most rows are
		p := &v.all[last]
		if w.Kind == opspec.Session {
			p.end = max(p.end, ms+w.Size)
		}
		return p
	case w.Kind == opspec.Session:
		return o.session(o.batchKeys.Keys[k], v, ms)
	}
	return o.step(o.batchKeys.Keys[k], v, ms)
}

// addRows adds the rows that have found their panes.
func (o *paneAggregate) addRows() {
	o.aggs.Add(o.accs, o.input, o.rows, nil)
	o.rows, o.accs = o.rows[:0], o.accs[:0]
}

// insert puts a new pane at a place. The first window that has it ends at end.
func (o *paneAggregate) insert(key string, v *keyPanes, at int, p pane, end int64) *pane {
	if v.empty() || end < v.next {
		o.schedule(key, v, end)
	}
	p.accs = o.aggs.NewGroup()
	v.all = slices.Insert(v.all, at, p)
	return &v.all[at]
}

func (o *paneAggregate) schedule(key string, v *keyPanes, end int64) {
	v.next = end
	o.timers.Add(o.window.LastTime(end), key)
}

// step is the pane of a time; nil if all of its windows have ended.
func (o *paneAggregate) step(key string, v *keyPanes, ms int64) *pane {
	w := o.window
	start := w.Floor(ms, w.Step)
	at, found := slices.BinarySearchFunc(v.all, start, func(p pane, start int64) int { return cmp.Compare(p.start, start) })
	if found {
		return &v.all[at]
	}
	for end := start + w.Step; o.startOf(end) <= start; end += w.Step {
		if w.LastTime(end) > o.fired {
			return o.insert(key, v, at, pane{start: start, end: start + w.Step}, end)
		}
	}
	return nil
}

// startOf is the start of the window with an end.
func (o *paneAggregate) startOf(end int64) int64 {
	if o.window.Kind == opspec.Cumulate {
		return o.window.Floor(end-1, o.window.Size)
	}
	return end - o.window.Size
}

// session is the session of a time; nil if that has ended. Sessions that touch become one.
func (o *paneAggregate) session(key string, v *keyPanes, start int64) *pane {
	end := start + o.window.Size
	at := sort.Search(len(v.all), func(i int) bool { return v.all[i].end >= start })
	if at == len(v.all) || v.all[at].start > end {
		if o.window.LastTime(end) <= o.fired {
			return nil
		}
		return o.insert(key, v, at, pane{start: start, end: end}, end)
	}
	p := &v.all[at]
	p.start, p.end = min(p.start, start), max(p.end, end)
	if at+1 < len(v.all) && v.all[at+1].start <= end {
		o.addRows()
		o.aggs.Merge(p.accs, v.all[at+1].accs)
		p.end = v.all[at+1].end
		v.all = slices.Delete(v.all, at+1, at+2)
	}
	return p
}

// fire emits the windows that have ended by now.
func (o *paneAggregate) fire(now flow.Time) bool {
	o.fired = max(o.fired, now)
	done := o.table.FireTimers(o.ctx, o.timers, now, (*keyPanes).empty, func(t flow.Time, key string, v *keyPanes) {
		if o.window.LastTime(v.next) != t {
			return
		}
		if o.window.Kind != opspec.Session {
			o.closeWindow(key, v, t)
		} else if p := v.all[0]; p.end == v.next {
			o.writer.Add(key, p.accs, p.start*1000, p.end*1000, int64(t)*1000)
			v.drop(1)
		}
		if !v.empty() {
			o.schedule(key, v, max(v.all[0].end, v.next+o.window.Step))
		}
	})
	o.writer.Flush()
	return done
}

// drop forgets the first n panes.
func (v *keyPanes) drop(n int) {
	clear(v.all[:n])
	v.all = v.all[n:]
}

// closeWindow emits the next window of a key, whose last time is t, and forgets the panes that no later window has.
func (o *paneAggregate) closeWindow(key string, v *keyPanes, t flow.Time) {
	end, memo, n := v.next, v.all[0].accs, 1
	for n < len(v.all) && v.all[n].start < end {
		n++
	}
	if n > 1 {
		memo = o.aggs.NewGroup()
		for _, p := range v.all[:n] {
			o.aggs.Merge(memo, p.accs)
		}
	}
	if o.divert != nil {
		o.divert(key, memo)
	} else {
		o.numbers = o.counts.close(append(o.numbers[:0], o.startOf(end)*1000, end*1000, int64(t)*1000), v, end)
		o.writer.Add(key, memo, o.numbers...)
	}
	if o.window.Kind == opspec.Cumulate { // the next window begins with all of this one
		v.drop(n - 1)
		v.all[0].accs = memo
	}
	if v.all[0].start < o.startOf(end+o.window.Step) {
		v.drop(1)
	}
}

// Watermark implements operators.Operator.
func (o *paneAggregate) Watermark(w flow.Watermark) bool { return o.byClock() || o.fire(w.Time) }

// ProcessingTime implements operators.Operator.
func (o *paneAggregate) ProcessingTime(now flow.Time) bool {
	done := !o.byClock() || o.fire(now)
	o.wake()
	return done
}

// Finish implements operators.Operator.
func (o *paneAggregate) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *paneAggregate) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return groupstate.Snapshot(s, o.ctx, &o.out, &o.aggs, o.table)
}

// Close implements operators.Operator.
func (o *paneAggregate) Close() error { return nil }
