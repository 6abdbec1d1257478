package operators

import (
	"errors"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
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
	firing Firing[K]
	links  Links[K, inWindow]

	panes     keyed.Windows[K, L, R]
	watermark flow.Time
	passed        // before a restore
	left      []L // of the key that fires
	right     []R
	windows   []Window

	// Of the current records.
	keys   []K
	hashes []uint64
	at     []*keyed.Entry
	starts []flow.Time // of the last window of each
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
	g.keys, g.hashes, g.at = make([]K, BatchRecords), make([]uint64, BatchRecords), make([]*keyed.Entry, BatchRecords)
	g.starts = make([]flow.Time, BatchRecords)
	if err := g.restorePassed(); err != nil {
		return err
	}
	onLeft := func(p *keyed.Window[K, L, R], at *keyed.Entry, v *L, t flow.Time) { p.Left.Append(&at.Left, v, t) }
	onRight := func(p *keyed.Window[K, L, R], at *keyed.Entry, v *R, t flow.Time) { p.Right.Append(&at.Right, v, t) }
	lefts := func(v []L, t []flow.Time) { coAdd(g, v, t, g.spec.Left.Key, onLeft, &g.lateL) }
	rights := func(v []R, t []flow.Time) { coAdd(g, v, t, g.spec.Right.Key, onRight, &g.lateR) }
	inPieces(&g.inL, lefts)
	inPieces(&g.inR, rights)
	gr := g.grid
	return g.panes.Open(ctx.State(), keyed.WindowsSpec[K, L, R]{
		Key: g.spec.KeyType, Left: g.spec.Left.side(leftRecords), Right: g.spec.Right.side(rightRecords),
		Size: gr.size, Slide: gr.slide, Offset: gr.offset, LastStart: func(t flow.Time) flow.Time { return gr.lastStart(gr.clamp(t)) },
		AddLeft: g.inL.Record, AddRight: g.inR.Record,
	})
}

// windowOf is the span of time of a pane.
func (g *CoGroup[K, L, R, O]) windowOf(p *keyed.Window[K, L, R]) Window {
	return Window{p.Start, p.Start + g.grid.size}
}

// coAdd adds records of one side to their windows, those that follow each other in the same windows together.
func coAdd[K comparable, L, R, O, T any](g *CoGroup[K, L, R, O], values []T, times []flow.Time, key func(v *T) K, put func(p *keyed.Window[K, L, R], at *keyed.Entry, v *T, t flow.Time), late *Output[T]) {
	n := len(values)
	for i := range values {
		if times[i] == flow.MinTime {
			g.tooLate(times[i])
		}
		g.keys[i] = key(&values[i])
		g.starts[i] = g.grid.lastStart(g.grid.clamp(times[i]))
	}
	g.spec.KeyType.HashAll(g.keys[:n], g.hashes)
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
			p := g.panes.At(w.Start)
			if w.MaxTimestamp() <= g.ahead {
				for i := from; i < to; i++ {
					if !g.had(w, g.hashes[i]) {
						at := p.FindOne(g.hashes[i], &g.keys[i])
						put(p, at, &values[i], times[i])
					}
				}
				continue
			}
			hashes, keys, at := g.hashes[from:to], g.keys[from:to], g.at[from:to]
			p.Find(hashes, keys, at)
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
		g.ctx.Fail(mistakef("%s: a record has no timestamp, and the windows are over event time: assign timestamps and watermarks "+
			"before this operator, or use processing time", g.ctx.Name))
	}
	g.ctx.Counters.LateDropped.Add(1)
}

// Watermark implements Operator: it fires the windows that end.
func (g *CoGroup[K, L, R, O]) Watermark(w flow.Watermark) bool {
	if w.Time < g.watermark {
		return true
	}
	g.watermark = w.Time
	for budget := firingBudget; len(g.panes.Live) > 0 && g.windowOf(g.panes.Live[0]).MaxTimestamp() <= w.Time; {
		if budget <= 0 || g.ctx.Task.Full() && budget < firingBudget {
			return false
		}
		budget -= firingCheck
		g.fire()
	}
	return true
}

// fire fires some of the keys of the first window.
func (g *CoGroup[K, L, R, O]) fire() {
	f, p := &g.firing, g.panes.Live[0]
	f.Window, f.Watermark, f.Pane = g.windowOf(p), g.watermark, Pane{Timing: OnTime}
	fired := int64(0)
	g.panes.DrainFirst(firingCheck, func(k *K, at *keyed.Entry) bool {
		if g.spec.Inner && (at.Left.Len == 0 || at.Right.Len == 0) {
			return true
		}
		g.left, g.right = collect(&p.Left.Pool, &at.Left, g.left[:0]), collect(&p.Right.Pool, &at.Right, g.right[:0])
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
}

// collect appends the records of a chain.
func collect[T any](s *keyed.Pool[T], e *keyed.Chain, to []T) []T {
	for r := e.First; r != 0; {
		row := s.At(r)
		to = append(to, row.Value)
		r = row.Next
	}
	return to
}

// ProcessingTime implements Operator.
func (g *CoGroup[K, L, R, O]) ProcessingTime(flow.Time) bool { return true }

// Finish implements Operator.
func (g *CoGroup[K, L, R, O]) Finish() bool { return true }

// Snapshot implements Operator.
func (g *CoGroup[K, L, R, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if err := g.ctx.State().Snapshot(s); err != nil {
		return err
	}
	g.writePassed(s, g.ctx, g.watermark)
	return nil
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
