package stream

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// CoGroup calls f at the end of each window of a key, with the records of both inputs in that window. One side may be
// empty. Results have the timestamp of the window's last millisecond. All arguments of f are borrowed, and the order of
// the records is unspecified.
//
// The windows must be tumbling, sliding or session windows. A record is kept in each of its windows until that window
// ends. Records that are too late for all their windows are counted and dropped, unless they are consumed with LateLeft
// and LateRight.
func CoGroup[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], a WindowAssigner, f func(win *WindowResult[K], left []L, right []R, out *Collector[O]), opts ...Option) Stream[O] {
	return coGroupThen(l, r, a, "co-group", false, func() coEmit[K, L, R, O] {
		var next operators.Next[O]
		var at flow.Time
		c := operators.NewCollector(func(v *O) { next(v, at) })
		return func(w *WindowResult[K], left []L, right []R, out operators.Next[O]) {
			next, at = out, w.Window.MaxTimestamp()
			f(w, left, right, c)
		}
	}, missing("the function", f == nil), opts)
}

// WindowJoin calls f, at the end of each window, for every pair of records l and r that have the same key and are in
// that window. Otherwise it behaves like CoGroup.
func WindowJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], a WindowAssigner, f func(win *WindowResult[K], l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	return coGroupThen(l, r, a, "window-join", true, func() coEmit[K, L, R, O] {
		var next operators.Next[O]
		var at flow.Time
		c := operators.NewCollector(func(v *O) { next(v, at) })
		return func(w *WindowResult[K], left []L, right []R, out operators.Next[O]) {
			next, at = out, w.Window.MaxTimestamp()
			for i := range left {
				for k := range right {
					f(w, &left[i], &right[k], c)
				}
			}
		}
	}, missing("the function", f == nil), opts)
}

// coEmit is operators.CoGroupSpec's Fire. It is made for each subtask.
type coEmit[K comparable, L, R, O any] = func(w *WindowResult[K], left []L, right []R, out operators.Next[O])

func coGroupThen[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], a WindowAssigner, kind string, inner bool, emit func() coEmit[K, L, R, O], mistake error, opts []Option) Stream[O] {
	assigner, err := a.build()
	left, leftErr := codecOf[L]("records of the left")
	right, rightErr := codecOf[R]("records of the right")
	spec := operators.CoGroupSpec[K, L, R, O]{
		Left:    operators.JoinSide[K, L]{Key: l.key, Codec: left},
		Right:   operators.JoinSide[K, R]{Key: r.key, Codec: right},
		KeyType: l.typ, Assigner: assigner, Inner: inner, Fire: emit(),
	}
	if _, ok := assigner.(operators.Global); ok && err == nil {
		err = errors.New("global windows never end: use TumblingWindow, SlidingWindow or SessionWindow")
	}
	format := ""
	if err = firstOf(l.mistake(), r.mistake(), err, leftErr, rightErr, mistake); err == nil {
		err = spec.Check()
		format = fmt.Sprintf("%s %s and %s", a.name, stateFormat(l.typ, left), stateFormat(l.typ, right))
	}
	j, n := add(step{
		kind: kind, format: format, check: check(err), inputs: []feed{{0, l.in.up}, {1, r.in.up}},
		make: func() operators.Operator {
			s := spec
			s.Fire = emit()
			return operators.NewCoGroup(s)
		},
	}, opts)
	j.sides[n] = []operators.SideOutput{operators.NewTag[L](lateLeftTag), operators.NewTag[R](lateRightTag)}
	return streamOf[O](j, n, 0)
}
