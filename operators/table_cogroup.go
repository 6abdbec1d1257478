package operators

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// CoGroupSpec describes an operator that brings together the records of two inputs that have the same key and are in the same
// window. Of Left and Right, Key and Codec count.
type CoGroupSpec[K comparable, L, R, O any] struct {
	Left    JoinSide[K, L]
	Right   JoinSide[K, R]
	KeyType codec.Key[K]
	// Assigner says which windows a record belongs to: Tumbling, Sliding or Session.
	Assigner Assigner
	// AllowedLateness is as in WindowSpec.
	AllowedLateness flow.Time
	// Inner leaves out what has no record on one of the sides.
	Inner bool
	// Fire is called with the records of a key and a window when the window ends. Results go to out with the time
	// f.Window.MaxTimestamp(). All that it is given is borrowed. The records are in no certain order.
	Fire func(f *Firing[K], left []L, right []R, out Next[O])
}

// Check looks for mistakes in the description.
func (s *CoGroupSpec[K, L, R, O]) Check() error {
	switch {
	case s.Left.Key == nil || s.Right.Key == nil || s.KeyType.Hash == nil:
		return errors.New("co-group: no key: set Key of both sides and KeyType")
	case s.Left.Codec == nil || s.Right.Codec == nil:
		return errors.New("co-group: no codec for the records of a side")
	case s.Fire == nil:
		return errors.New("co-group: no Fire function")
	}
	w := bothWindow(s)
	return w.Check()
}

// sliced reports whether the windows are kept one by one, each with its records.
func (s *CoGroupSpec[K, L, R, O]) sliced() bool {
	switch a := s.Assigner.(type) {
	case Tumbling, Sliding:
		return a.byEvent() && s.AllowedLateness == 0
	}
	return false
}

// NewCoGroup makes an operator as spec says. Output 0 has the results, outputs 1 and 2 the records of the left and of the right
// that came too late for all their windows. Mistakes in spec are reported by Open, and by CoGroupSpec.Check before that.
func NewCoGroup[K comparable, L, R, O any](spec CoGroupSpec[K, L, R, O]) Operator {
	if spec.sliced() {
		return &CoGroup[K, L, R, O]{spec: spec}
	}
	return newBothWindow(spec)
}

// CoGroup keeps each window by itself: a table of keys, and the records of both sides in chains. A window's end is one event
// and not one timer per key, and all of a window is forgotten at once. A record of several windows is in each.
type CoGroup[K comparable, L, R, O any] struct {
	spec   CoGroupSpec[K, L, R, O]
	grid   grid
	inL    Input[L]
	inR    Input[R]
	out    Output[O]
	lateL  Output[L]
	lateR  Output[R]
	next   Next[O]
	ctx    *Context
	keys   keyIndex[K] // the memory for keys alone
	firing Firing[K]
	links  Links[K, inWindow]

	panes     []*coPane[K, L, R] // by time
	free      []*coPane[K, L, R]
	watermark flow.Time
	passed        // before a restore
	pos       int // in the pane that fires
	left      []L // of the key that fires
	right     []R
	windows   []Window
	starts    []flow.Time // of the last window of each current record
}

// coPane is one window.
type coPane[K comparable, L, R any] struct {
	Window
	table *state.Table[K, keyEntry]
	left  recordStore[L]
	right recordStore[R]
	cold  *coldRecords[K] // nil: all keys are in the table
}

// Ports implements Operator.
func (g *CoGroup[K, L, R, O]) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{&g.inL, &g.inR}, []OutputPort{&g.out, &g.lateL, &g.lateR}
}

// Open implements Operator.
func (g *CoGroup[K, L, R, O]) Open(ctx *Context) error {
	if err := g.spec.Check(); err != nil {
		return err
	}
	switch a := g.spec.Assigner.(type) {
	case Tumbling:
		g.grid = a.grid()
	case Sliding:
		g.grid = a.grid()
	}
	g.ctx = ctx
	g.out.Bind(&g.next)
	g.lateL.Next()
	g.lateR.Next()
	g.keys = newKeyIndex(g.spec.KeyType)
	g.starts = make([]flow.Time, BatchRecords)
	if err := g.restorePassed(); err != nil {
		return err
	}
	onLeft := func(p *coPane[K, L, R], at *keyEntry, v *L, t flow.Time) { p.left.append(&at.left, v, t) }
	onRight := func(p *coPane[K, L, R], at *keyEntry, v *R, t flow.Time) { p.right.append(&at.right, v, t) }
	lefts := func(v []L, t []flow.Time) { coAdd(g, v, t, g.spec.Left.Key, onLeft, &g.lateL) }
	rights := func(v []R, t []flow.Time) { coAdd(g, v, t, g.spec.Right.Key, onRight, &g.lateR) }
	inPieces(&g.inL, lefts)
	inPieces(&g.inR, rights)
	rest, err := g.adopt()
	if err != nil {
		return err
	}
	err = readRecords(ctx, rest, leftRecords, g.spec.Left.Codec, func(v *L, t flow.Time) { g.inL.Record(v, t) })
	if err != nil {
		return err
	}
	return readRecords(ctx, rest, rightRecords, g.spec.Right.Codec, func(v *R, t flow.Time) { g.inR.Record(v, t) })
}

// coAdd adds records of one side to their windows, those that follow each other in the same windows together.
func coAdd[K comparable, L, R, O, T any](g *CoGroup[K, L, R, O], values []T, times []flow.Time, key func(v *T) K, put func(p *coPane[K, L, R], at *keyEntry, v *T, t flow.Time), late *Output[T]) {
	n := len(values)
	for i := range values {
		if times[i] == flow.MinTime {
			g.tooLate(times[i])
		}
		g.keys.keys[i] = key(&values[i])
		g.starts[i] = g.grid.lastStart(g.grid.clamp(times[i]))
	}
	g.spec.KeyType.HashAll(g.keys.keys[:n], g.keys.hashes)
	for from := 0; from < n; {
		to := from + 1
		for to < n && g.starts[to] == g.starts[from] && g.grid.rest == 0 {
			to++
		}
		g.windows = g.grid.assign(times[from], g.windows[:0])
		taken := len(g.windows) == 0 // between two windows: nothing to be late for
		for _, w := range g.windows {
			if w.MaxTimestamp() <= g.watermark {
				continue
			}
			taken = true
			p := g.pane(w)
			if w.MaxTimestamp() <= g.ahead {
				for i := from; i < to; i++ {
					if !g.had(w, g.keys.hashes[i]) {
						at := p.cold.upsert(p.table, g.keys.hashes[i], &g.keys.keys[i])
						put(p, at, &values[i], times[i])
					}
				}
				continue
			}
			hashes, keys, at := g.keys.hashes[from:to], g.keys.keys[from:to], g.keys.at[from:to]
			p.cold.bring(p.table.UpsertBatch(hashes, keys, at), hashes, keys, at)
			for i, a := range at {
				put(p, a, &values[from+i], times[from+i])
			}
		}
		if !taken {
			for i := from; i < to; i++ {
				g.tooLate(times[i])
				late.Emit(&values[i], times[i])
			}
		}
		from = to
	}
}

func (g *CoGroup[K, L, R, O]) tooLate(t flow.Time) {
	if t == flow.MinTime {
		g.ctx.Fail(mistakef("%s: a record has no timestamp, and the windows are over event time: assign timestamps and watermarks before this step, or use processing time", g.ctx.Name))
	}
	g.ctx.Counters.LateDropped.Add(1)
}

// pane is the pane of a window, which is made if there is none.
func (g *CoGroup[K, L, R, O]) pane(w Window) *coPane[K, L, R] {
	i := len(g.panes)
	for i > 0 && g.panes[i-1].Start > w.Start {
		i--
	}
	if i > 0 && g.panes[i-1].Start == w.Start {
		return g.panes[i-1]
	}
	var p *coPane[K, L, R]
	if n := len(g.free); n > 0 {
		p, g.free = g.free[n-1], g.free[:n-1]
	} else {
		p = &coPane[K, L, R]{table: state.NewTable[K, keyEntry](g.spec.KeyType, noKeyEntry{}), left: newRecordStore[L](), right: newRecordStore[R]()}
		p.cold = coolRecords(g.ctx, g.spec.KeyType, p.table, sideOf(leftRecords, &p.left, g.spec.Left.Codec), sideOf(rightRecords, &p.right, g.spec.Right.Codec))
	}
	p.Window = w
	g.panes = slices.Insert(g.panes, i, p)
	return p
}

// Watermark implements Operator: it fires the windows that end.
func (g *CoGroup[K, L, R, O]) Watermark(w flow.Watermark) bool {
	if w.Time < g.watermark {
		return true
	}
	g.watermark = w.Time
	for budget := firingBudget; len(g.panes) > 0 && g.panes[0].MaxTimestamp() <= w.Time; {
		if budget <= 0 || g.ctx.Task.Full() && budget < firingBudget {
			return false
		}
		budget -= firingCheck
		if !g.fire(g.panes[0]) {
			continue
		}
		p := g.panes[0]
		g.panes = slices.Delete(g.panes, 0, 1)
		p.table.Rows.Reset()
		p.left.reset()
		p.right.reset()
		if len(g.free) < keptTables || p.cold != nil { // a place on the disk is for good
			g.free = append(g.free, p)
		}
	}
	return true
}

// fire fires some of the keys of p and reports whether that were the last.
func (g *CoGroup[K, L, R, O]) fire(p *coPane[K, L, R]) (done bool) {
	f := &g.firing
	f.Window, f.Watermark, f.Pane = p.Window, g.watermark, Pane{Timing: OnTime}
	fired := int64(0)
	g.pos, done = p.table.Read(g.pos, firingCheck, func(k *K, at *keyEntry) bool {
		if g.spec.Inner && (at.left.n == 0 || at.right.n == 0) {
			return true
		}
		g.left, g.right = collect(&p.left, &at.left, g.left[:0]), collect(&p.right, &at.right, g.right[:0])
		f.Key = *k
		if g.links.Has(*k) {
			fireTraced(&g.links, f, func() { g.spec.Fire(f, g.left, g.right, g.next) })
		} else {
			g.spec.Fire(f, g.left, g.right, g.next)
		}
		fired++
		return true
	})
	g.ctx.Counters.Fired.Add(fired)
	if done {
		g.pos = 0
	}
	if p.cold != nil {
		p.cold.pinned = true
		return done && !p.cold.advance()
	}
	return done
}

// collect appends the records of a chain.
func collect[T any](s *recordStore[T], e *recordList, to []T) []T {
	for r := e.first; r != 0; {
		row := s.at(r)
		to = append(to, row.val)
		r = row.next
	}
	return to
}

// ProcessingTime implements Operator.
func (g *CoGroup[K, L, R, O]) ProcessingTime(flow.Time) bool { return true }

// Finish implements Operator.
func (g *CoGroup[K, L, R, O]) Finish() bool { return true }

// Snapshot implements Operator. A record of several windows is written with the last of them, which outlives the others.
func (g *CoGroup[K, L, R, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	for _, p := range g.panes {
		start, gr := p.Start, g.grid
		mine := func(t flow.Time) bool { return gr.lastStart(gr.clamp(t)) == start }
		writeRecords(s, g.ctx, leftRecords, &p.left, g.spec.Left.Codec, hashOf(g.spec.KeyType, g.spec.Left.Key), mine)
		writeRecords(s, g.ctx, rightRecords, &p.right, g.spec.Right.Codec, hashOf(g.spec.KeyType, g.spec.Right.Key), mine)
		if p.cold == nil {
			continue
		}
		spec, last := g.tableSpec(), start+gr.slide-1
		if mine(flow.MaxTime) {
			last = flow.MaxTime
		}
		if spec.Head = state.RecordsHead(start, last); !p.cold.space.Share(s, spec) {
			p.cold.snapshot(s, mine)
		}
	}
	g.writePassed(s, g.ctx, g.watermark)
	return nil
}

// tableSpec describes the records of one window as runs.
func (g *CoGroup[K, L, R, O]) tableSpec() state.TableSpec {
	layout := fmt.Sprintf("windows %d %d %d", g.grid.size, g.grid.slide, g.grid.offset)
	return recordsSpec(g.ctx, g.spec.KeyType, layout, sideOf(leftRecords, nil, g.spec.Left.Codec), sideOf(rightRecords, nil, g.spec.Right.Codec))
}

// adopt takes the windows that a checkpoint has as runs, and returns what else it has. Windows that overlap are filled anew: a record may have been on the
// disk for one of them and in memory for another.
func (g *CoGroup[K, L, R, O]) adopt() (rest *state.Restore, err error) {
	if g.grid.size > g.grid.slide {
		return g.ctx.Restore, nil
	}
	tables, rest := g.ctx.Cold.Adoptable(g.ctx.Restore, g.tableSpec())
	for _, t := range tables {
		start, _ := t.RecordTimes()
		if err := g.pane(Window{start, start + g.grid.size}).cold.space.Adopt(t, g.ctx.Groups); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// restorePassed finds out where event time stands, and for which keys it had come further.
func (g *CoGroup[K, L, R, O]) restorePassed() (err error) {
	g.watermark, g.ahead = flow.MinTime, flow.MinTime
	if g.ctx.Restore != nil {
		g.watermark, err = g.readPassed(g.ctx)
	}
	return err
}

// Close implements Operator.
func (g *CoGroup[K, L, R, O]) Close() error { return nil }
