package operators

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// This file has what the operators with state tell of a traced record, and how its trace goes on when they emit a result later.

const forWindow = "for the end of its window"

// Trace implements Traceable.
func (c *windowCore) Trace(t *Tracer, _ int, v any, at flow.Time) { c.face.trace(t, v, at, c.event) }

// inWindow is when a traced record was, if its windows are over event time.
type inWindow struct {
	time  flow.Time
	event bool
}

func (f *windowAdapter[K, T, A, O]) trace(t *Tracer, v any, at flow.Time, event bool) {
	key := f.spec.Key(v.(*T))
	t.IfHeld(func() { f.links.Keep(t, key, inWindow{at, event}, forWindow) })
	if f.slices != nil {
		f.showSlice(t, key, at)
	} else {
		f.showPanes(t, key)
	}
}

// fireTraced emits the result of a window whose key has traced records.
func fireTraced[K comparable](l *Links[K, inWindow], f *Firing[K], emit func()) {
	from := l.Take(f.Key, func(r inWindow) bool { return !r.event || f.Window.Contains(r.time) })
	l.Resume(from, "result", "window "+f.Window.String(), emit)
}

// Trace implements Traceable.
func (g *CoGroup[K, L, R, O]) Trace(t *Tracer, input int, v any, at flow.Time) {
	key := keyOfEither(input, v, g.spec.Left.Key, g.spec.Right.Key)
	t.IfHeld(func() { g.links.Keep(t, key, inWindow{at, true}, forWindow) })
	g.showState(t, key, at)
}

// Trace implements Traceable.
func (b *bothWindowOp[L, R, O]) Trace(t *Tracer, input int, v any, at flow.Time) {
	one := &either[L, R]{right: input == 1}
	if one.right {
		one.r = *v.(*R)
	} else {
		one.l = *v.(*L)
	}
	if window, ok := b.Operator.(Traceable); ok {
		window.Trace(t, 0, one, at)
	}
}

func keyOfEither[K, L, R any](input int, v any, left func(*L) K, right func(*R) K) K {
	if input == 0 {
		return left(v.(*L))
	}
	return right(v.(*R))
}

// joinLinks are the traced records that wait in a join.
type joinLinks[K comparable, L, R, O any] struct {
	Links[K, heldInJoin[L, R]]
	// emit is JoinSpec.Emit. Join.emitTraced takes its place for a key that may have such records, which aimed says.
	emit  func(op Op, l *L, r *R, t flow.Time, out Next[O])
	aimed bool
	due   flow.Time // the watermark behind which records are expired next
}

// heldInJoin is a copy of a traced record, and the last watermark at which it can match.
type heldInJoin[L, R any] struct {
	either[*L, *R]
	until flow.Time
}

// maxJoinLinks is how many traced records of one key wait in a join. Each result of the key is compared with all of them.
const maxJoinLinks = 8

// Trace implements Traceable.
func (j *Join[K, L, R, O]) Trace(t *Tracer, input int, v any, at flow.Time) {
	key := keyOfEither(input, v, j.spec.Left.Key, j.spec.Right.Key)
	j.showState(t, key)
	t.IfHeld(func() {
		var held heldInJoin[L, R]
		if held.right = input == 1; held.right {
			held.r = new(*v.(*R))
		} else {
			held.l = new(*v.(*L))
		}
		switch {
		case j.spec.Interval == nil:
			held.until = flow.MaxTime
		case held.right:
			held.until = at.Add(-j.spec.Interval.Lower)
		default:
			held.until = j.until(held.l, at)
		}
		j.links.due = min(j.links.due, held.until)
		if j.links.emit == nil {
			j.links.emit = j.spec.Emit
		}
		if all := j.links.byKey[key]; len(all) == maxJoinLinks {
			oldest := all[0].what
			j.links.Take(key, func(x heldInJoin[L, R]) bool { return x == oldest })
		}
		j.links.KeepHashed(t, key, j.spec.KeyType.Hash(&key), held, "for a match from the other input")
	})
}

// expireTraces ends the traces of the records that can match no more.
func (j *Join[K, L, R, O]) expireTraces() {
	l := &j.links
	if !l.Any() || j.watermark <= l.due || l.tracer.follows() {
		return
	}
	var over []link[heldInJoin[L, R]]
	l.due = flow.MaxTime
	for key := range l.byKey {
		l.remove(key, func(x link[heldInJoin[L, R]]) bool {
			if x.what.until >= j.watermark {
				l.due = min(l.due, x.what.until)
				return false
			}
			over = append(over, x)
			return true
		})
	}
	slices.SortFunc(over, func(a, b link[heldInJoin[L, R]]) int { return a.number - b.number })
	for _, x := range over {
		l.Resume([]flow.Trace{x.from}, "no match", "its interval has passed", func() {})
	}
	j.spec.Emit, l.aimed = l.emit, false
	l.due = max(l.due, j.watermark.Add(flow.Time(l.n))) // the more there are, the less often all are looked at
}

// aim is called while traced records wait, before the matches of current record i are emitted. Other keys keep the direct way.
func (j *Join[K, L, R, O]) aim(i int) {
	may := j.links.MayHave(j.records.Hashes[i]) && j.links.Has(j.records.Keys[i])
	if may != j.links.aimed {
		if j.spec.Emit, j.links.aimed = j.links.emit, may; may {
			j.spec.Emit = j.emitTraced
		}
	}
}

func (j *Join[K, L, R, O]) emitTraced(op Op, l *L, r *R, t flow.Time, out Next[O]) {
	var from []flow.Trace
	if key := j.spec.Left.Key(l); j.links.Has(key) {
		from = j.links.Take(key, func(x heldInJoin[L, R]) bool {
			return x.right && reflect.DeepEqual(x.r, r) || !x.right && reflect.DeepEqual(x.l, l)
		})
	}
	if from == nil {
		j.links.emit(op, l, r, t, out)
		return
	}
	j.flush() // earlier results stay in front
	j.links.Resume(from, "match", "", func() { j.links.emit(op, l, r, t, j.next) })
	if !j.links.Any() {
		j.spec.Emit, j.links.aimed = j.links.emit, false
	}
}

// Trace implements Traceable.
func (r *Fold[K, T, A, O]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := r.key(v.(*T))
	t.ShowState(func(show func(string, any)) {
		show("accumulator", (*A)(r.table.Get(r.keyType.Hash(&key), unsafe.Pointer(&key))))
	})
}

// Trace implements Traceable.
func (g *Group[K, T, A, O]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	key := g.spec.Key(v.(*T))
	t.ShowState(func(show func(string, any)) { show("accumulator", g.table.Get(g.typ.Hash(&key), &key)) })
}

// Trace implements Traceable.
func (p *KeyedProcess[K, I, O]) Trace(t *Tracer, _ int, v any, _ flow.Time) {
	p.showState(t, p.spec.Key(v.(*I)))
}

// Trace implements Traceable.
func (p *KeyedCoProcess[K, A, B, O]) Trace(t *Tracer, input int, v any, _ flow.Time) {
	if input == 0 || p.spec.KeyB != nil { // a broadcast has no key
		p.showState(t, keyOfEither(input, v, p.spec.KeyA, p.spec.KeyB))
	} else {
		t.Explain(flow.Consumed, noOutput)
	}
}

func (k *keyedCore[K, O]) showState(t *Tracer, key K) {
	t.ShowState(func(show func(string, any)) { k.backend.Peek(k.keyType.Hash(&key), &key, show) })
}

// timerLink is a timer that a traced record has registered.
type timerLink[K comparable] struct {
	key    K
	domain TimeDomain
	time   flow.Time
}

// traceTimer links a timer to the record that is traced in this step. A timer that a timer registers is not linked: such a trace might
// never end.
func (ts *keyTimers[K]) traceTimer(d TimeDomain, at flow.Time, key K) {
	if t := ts.ctx.Tracer; t.in(ts.ctx.step) && t.current.In != "" {
		ts.links.Keep(t, timerLink[K]{key, d, at}, struct{}{}, "for its timer")
	}
}

// timerTraced calls OnTimer while traced records wait for timers.
func (k *keyedCore[K, O]) timerTraced(d TimeDomain, at flow.Time) {
	from := k.timers.links.Take(timerLink[K]{k.c.key, d, at}, nil)
	if from == nil {
		k.onTimer(&k.tc, at)
		return
	}
	k.timers.links.Resume(from, "timer", d.String()+" "+at.String(), func() {
		k.showState(k.ctx.Tracer, k.c.key)
		k.onTimer(&k.tc, at)
	})
}

// Trace implements Traceable.
func (a *Async[I, O]) Trace(t *Tracer, _ int, _ any, _ flow.Time) {
	t.IfHeld(func() {
		if calls := a.spans[len(a.spans)-1].calls; len(calls) > 0 {
			a.links.Keep(t, calls[len(calls)-1], struct{}{}, "for the answer to its call")
		}
	})
}
