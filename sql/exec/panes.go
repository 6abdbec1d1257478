package exec

import (
	"cmp"
	"slices"
	"sort"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// PaneSpec describes aggregates over windows that are made of panes: the steps of HOP and CUMULATE, sessions, or the windows of TUMBLE.
// A row is added to one pane, however many windows have it. Rows are only inserted. The result has the keys, window_start, window_end,
// window_time, the counts, and the aggregates.
type PaneSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Counts are calls of COUNT(DISTINCT), over HOP or CUMULATE in event time. They have no accumulators in the panes.
	Counts []Aggregate
	// Window has a Size that is a multiple of its Step. Its Rowtime is a TIMESTAMP(3) with a time of the row's pane by the clocks of the
	// zone; -1 is for processing time. Its Types and Partition are not used.
	Window WindowSpec
	// Partials says that the input may have the partial rows of a Combining.
	Partials bool
}

// pane is the accumulators of the rows from start to before end, by the clocks of the zone.
type pane struct {
	start, end int64
	memo       unsafe.Pointer `heap:"typed"`
}

// keyPanes is what is kept of a key.
type keyPanes struct {
	all  []pane // in the order of time
	next int64  // the end of a window at which the key is on the agenda; none of its windows ends before
	// counts has one for each of PaneSpec.Counts, or is nil.
	counts []aggregate.Coverage
}

func (v *keyPanes) empty() bool { return len(v.all) == 0 }

type panes struct {
	spec   PaneSpec
	window *WindowSpec
	in     operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	key    Form
	aggs   aggregator
	counts paneCounts
	table  *table[keyPanes]
	dues   *agenda
	fired  flow.Time // windows have ended up to this time
	finals *finals
	// divert, if it is set, gets the groups of a window in place of finals.
	divert func(key string, memo unsafe.Pointer)

	// Of the current batch.
	input *column.Batch
	found distincts
	rows  []int32 // that are not added yet
	accs  []unsafe.Pointer
	memos []unsafe.Pointer // of each key

	numbers []int64 // of the window that is being emitted
}

// NewPanes returns an operator as spec says.
func NewPanes(spec PaneSpec) operators.Operator {
	if spec.Window.Kind == Tumble {
		spec.Window.Step = spec.Window.Size
	}
	o := &panes{spec: spec, window: &spec.Window, key: pick(FormOf(spec.Types...), spec.Keys), counts: newPaneCounts(&spec)}
	counts := slices.Repeat(Form{types.Ints}, len(spec.Counts))
	o.out.Form = slices.Concat(o.key, FormOf(spec.Window.Columns()...), counts, FormOf(resultTypes(spec.Aggregates)...))
	if o.window.buffers() && len(spec.Counts) == 0 {
		return &hop{panes: o}
	}
	return o
}

// Ports implements operators.Operator.
func (o *panes) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *panes) Open(ctx *operators.Context) (err error) {
	o.ctx, o.fired, o.dues, o.aggs = ctx, ctx.RestoredWatermark, newAgenda(ctx), openAggregator(ctx, o.spec.Aggregates)
	if o.dues.stepwise = true; o.byClock() {
		o.fired = flow.MinTime
	}
	if o.spec.Partials {
		o.aggs.acceptPartials(o.spec.Types)
	}
	o.finals = newFinals(o.key, &o.aggs, &o.out)
	o.table, err = openGroups(ctx, &o.aggs, o.coding())
	if err != nil {
		return err
	}
	err = o.table.openIndexes(ctx, o.window.last(0), func(key string, v *keyPanes) { o.dues.add(o.window.last(v.next), key) }, o.dues)
	if err != nil {
		return err
	}
	o.wake()
	o.in.Record = o.batch
	return nil
}

func (o *panes) coding() coding[keyPanes] {
	return coding[keyPanes]{
		name: "panes1:" + o.key.fingerprint(),
		append: func(buf []byte, v *keyPanes) []byte {
			buf = appendInt(o.counts.append(appendInt(buf, v.next), v), int64(len(v.all)))
			for _, p := range v.all {
				buf = o.aggs.appendParts(appendInt(appendInt(buf, p.start), p.end), p.memo)
			}
			return buf
		},
		read: func(d *decoder, v *keyPanes) {
			*v = keyPanes{next: d.int()}
			o.counts.read(d, v)
			for range d.count() {
				v.all = append(v.all, pane{d.int(), d.int(), o.aggs.readParts(d)})
			}
		},
	}
}

func (o *panes) byClock() bool { return o.window.Rowtime < 0 }

func (o *panes) wake() {
	if o.byClock() {
		o.dues.wake(o.ctx)
	}
}

func (o *panes) batch(b *column.Batch, _ flow.Time) { o.take(b, rowsOf(b)) }

// take adds rows to their panes in keyed state.
func (o *panes) take(b *column.Batch, rows []int32) {
	ms, w := int64(0), o.window
	var times []int64
	if o.byClock() { // read here, behind the exchange, so that no row is late
		ms = w.local(int64(max(o.ctx.Clock.Now(), o.fired+1)))
	} else {
		times = b.Columns[w.Rowtime].Ints
	}
	o.input = b
	o.aggs.use(b)
	o.found.of(o.key, b, o.spec.Keys, rows)
	values := o.table.all(o.found.keys, o.found.hashes)
	if w.Kind != Session && len(rows) > 0 && (times == nil || within(times, rows, times[rows[0]], 1)) {
		if times != nil {
			ms = times[rows[0]] / 1000
		}
		o.addToStep(values, rows, ms)
	} else {
		o.addEach(values, rows, times, ms)
	}
	o.count(values, rows, times)
	o.table.sweep((*keyPanes).empty)
	o.wake()
}

// addToStep adds rows that are all of one step: the pane is found once for each key.
func (o *panes) addToStep(values []*keyPanes, rows []int32, ms int64) {
	o.memos = sized(o.memos, len(values))
	for k, v := range values {
		p := o.paneOf(k, v, ms)
		if p == nil {
			o.addEach(values, rows, nil, ms)
			return
		}
		o.memos[k] = p.memo
	}
	o.addTo(o.memos, rows)
}

// addTo adds rows to the accumulators of their keys.
func (o *panes) addTo(memos []unsafe.Pointer, rows []int32) {
	accs := sized(o.accs, len(rows))
	for i, k := range o.found.place {
		accs[i] = memos[k]
	}
	o.aggs.add(accs, o.input, rows, nil)
	o.accs = accs[:0]
}

// addEach finds the pane of each row by times, or by ms if that is nil.
func (o *panes) addEach(values []*keyPanes, rows []int32, times []int64, ms int64) {
	for i, k := range o.found.place {
		if times != nil {
			ms = times[rows[i]] / 1000
		}
		if p := o.paneOf(int(k), values[k], ms); p != nil {
			o.rows, o.accs = append(o.rows, rows[i]), append(o.accs, p.memo)
		} else {
			o.ctx.Counters.LateDropped.Add(o.aggs.weight(o.input, rows[i]))
		}
	}
	o.addRows()
}

// paneOf is the pane of a time for key k of the batch; nil if the time is late.
func (o *panes) paneOf(k int, v *keyPanes, ms int64) *pane {
	switch w, last := o.window, len(v.all)-1; {
	case last >= 0 && v.all[last].start <= ms && ms < v.all[last].end: // as most rows are
		p := &v.all[last]
		if w.Kind == Session {
			p.end = max(p.end, ms+w.Size)
		}
		return p
	case w.Kind == Session:
		return o.session(o.found.keys[k], v, ms)
	}
	return o.step(o.found.keys[k], v, ms)
}

// addRows adds the rows that have found their panes.
func (o *panes) addRows() {
	o.aggs.add(o.accs, o.input, o.rows, nil)
	o.rows, o.accs = o.rows[:0], o.accs[:0]
}

// insert puts a new pane at a place. The first window that has it ends at end.
func (o *panes) insert(key string, v *keyPanes, at int, p pane, end int64) *pane {
	if v.empty() || end < v.next {
		o.schedule(key, v, end)
	}
	p.memo = o.aggs.make()
	v.all = slices.Insert(v.all, at, p)
	return &v.all[at]
}

func (o *panes) schedule(key string, v *keyPanes, end int64) {
	v.next = end
	o.dues.add(o.window.last(end), key)
}

// step is the pane of a time; nil if all of its windows have ended.
func (o *panes) step(key string, v *keyPanes, ms int64) *pane {
	w := o.window
	start := w.floor(ms, w.Step)
	at, found := slices.BinarySearchFunc(v.all, start, func(p pane, start int64) int { return cmp.Compare(p.start, start) })
	if found {
		return &v.all[at]
	}
	for end := start + w.Step; o.startOf(end) <= start; end += w.Step {
		if w.last(end) > o.fired {
			return o.insert(key, v, at, pane{start: start, end: start + w.Step}, end)
		}
	}
	return nil
}

// startOf is the start of the window with an end.
func (o *panes) startOf(end int64) int64 {
	if o.window.Kind == Cumulate {
		return o.window.floor(end-1, o.window.Size)
	}
	return end - o.window.Size
}

// session is the session of a time; nil if that has ended. Sessions that touch become one.
func (o *panes) session(key string, v *keyPanes, start int64) *pane {
	end := start + o.window.Size
	at := sort.Search(len(v.all), func(i int) bool { return v.all[i].end >= start })
	if at == len(v.all) || v.all[at].start > end {
		if o.window.last(end) <= o.fired {
			return nil
		}
		return o.insert(key, v, at, pane{start: start, end: end}, end)
	}
	p := &v.all[at]
	p.start, p.end = min(p.start, start), max(p.end, end)
	if at+1 < len(v.all) && v.all[at+1].start <= end {
		o.addRows()
		o.aggs.merge(p.memo, v.all[at+1].memo)
		p.end = v.all[at+1].end
		v.all = slices.Delete(v.all, at+1, at+2)
	}
	return p
}

// fire emits the windows that have ended by now.
func (o *panes) fire(now flow.Time) bool {
	o.fired = max(o.fired, now)
	done := o.table.due(o.ctx, o.dues, now, (*keyPanes).empty, func(t flow.Time, key string, v *keyPanes) {
		if o.window.last(v.next) != t {
			return
		}
		if o.window.Kind != Session {
			o.closeWindow(key, v, t)
		} else if p := v.all[0]; p.end == v.next {
			o.finals.add(key, p.memo, p.start*1000, p.end*1000, int64(t)*1000)
			v.drop(1)
		}
		if !v.empty() {
			o.schedule(key, v, max(v.all[0].end, v.next+o.window.Step))
		}
	})
	o.finals.flush()
	return done
}

// drop forgets the first n panes.
func (v *keyPanes) drop(n int) {
	clear(v.all[:n])
	v.all = v.all[n:]
}

// closeWindow emits the next window of a key, whose last time is t, and forgets the panes that no later window has.
func (o *panes) closeWindow(key string, v *keyPanes, t flow.Time) {
	end, memo, n := v.next, v.all[0].memo, 1
	for n < len(v.all) && v.all[n].start < end {
		n++
	}
	if n > 1 {
		memo = o.aggs.make()
		for _, p := range v.all[:n] {
			o.aggs.merge(memo, p.memo)
		}
	}
	if o.divert != nil {
		o.divert(key, memo)
	} else {
		o.numbers = o.counts.close(append(o.numbers[:0], o.startOf(end)*1000, end*1000, int64(t)*1000), v, end)
		o.finals.add(key, memo, o.numbers...)
	}
	if o.window.Kind == Cumulate { // the next window begins with all of this one
		v.drop(n - 1)
		v.all[0].memo = memo
	}
	if v.all[0].start < o.startOf(end+o.window.Step) {
		v.drop(1)
	}
}

// Watermark implements operators.Operator.
func (o *panes) Watermark(w flow.Watermark) bool { return o.byClock() || o.fire(w.Time) }

// ProcessingTime implements operators.Operator.
func (o *panes) ProcessingTime(now flow.Time) bool {
	done := !o.byClock() || o.fire(now)
	o.wake()
	return done
}

// Finish implements operators.Operator.
func (o *panes) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *panes) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return snapshotGroups(s, o.ctx, &o.out, &o.aggs, o.table)
}

// Close implements operators.Operator.
func (o *panes) Close() error { return nil }
