package stream

import (
	"bytes"
	"fmt"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Interval bounds the difference between the timestamps of two matching records, right minus left. Its methods return
// modified copies.
type Interval struct {
	lower, upper         time.Duration
	openLower, openUpper bool
}

// Between returns the interval from lower to upper, inclusive. A negative bound lies before the left record.
func Between(lower, upper time.Duration) Interval { return Interval{lower: lower, upper: upper} }

// LowerBoundExclusive excludes the lower bound.
func (i Interval) LowerBoundExclusive() Interval {
	i.openLower = true
	return i
}

// UpperBoundExclusive excludes the upper bound.
func (i Interval) UpperBoundExclusive() Interval {
	i.openUpper = true
	return i
}

// build makes the operator's interval, whose bounds are both included.
func (i Interval) build() (*operators.JoinInterval, error) {
	in := &operators.JoinInterval{Lower: flow.Duration(i.lower), Upper: flow.Duration(i.upper)}
	if i.openLower {
		in.Lower++
	}
	if i.openUpper {
		in.Upper--
	}
	return in, firstOf(wholeMillis("lower bound", i.lower), wholeMillis("upper bound", i.upper))
}

// IntervalJoin calls f for every pair of records l and r with the same key for which r's event time minus l's lies in
// within. Results have the later of the two timestamps. l and r are borrowed.
//
// A record is kept until the watermark shows that it can have no further match. Records that arrive behind the
// watermark are counted and dropped, unless they are consumed with LateLeft and LateRight.
func IntervalJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], within Interval, f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	interval, err := within.build()
	spec := joinOf[O](l, r, f != nil)
	spec.Interval = interval
	format := fmt.Sprintf("interval %d to %d", interval.Lower, interval.Upper)
	return joinThen(l, r, "interval-join", format, spec, func() joinEmit[L, R, O] { return emitPairs(f) }, err, opts)
}

// IntervalJoinUntil is like IntervalJoin, with an upper bound that depends on the left record: r's timestamp must lie
// between l's timestamp plus lower and until(l), inclusive.
func IntervalJoinUntil[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], lower time.Duration, until func(l *L) Time, f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	spec := joinOf[O](l, r, f != nil)
	spec.Interval, spec.Until = &operators.JoinInterval{Lower: flow.Duration(lower)}, until
	format := fmt.Sprintf("interval from %d", flow.Duration(lower))
	err := firstOf(wholeMillis("lower bound", lower), missing("the function until", until == nil))
	return joinThen(l, r, "interval-join", format, spec, func() joinEmit[L, R, O] { return emitPairs(f) }, err, opts)
}

// LateLeft returns the left records that were too late for an interval join or a window join. results must be the
// stream that the join returned, and L the type of its left input.
func LateLeft[L, O any](results Stream[O]) Stream[L] {
	return sideOf(results, "LateLeft", operators.NewTag[L](lateLeftTag))
}

// LateRight is like LateLeft, for the right input.
func LateRight[R, O any](results Stream[O]) Stream[R] {
	return sideOf(results, "LateRight", operators.NewTag[R](lateRightTag))
}

// The side outputs of joins over event time.
const (
	lateLeftTag  = "late-left"
	lateRightTag = "late-right"
)

// Join calls f for every pair of records l and r with the same key, whenever they arrive. Results have the later of the
// two timestamps. l and r are borrowed. A record stays in state forever, unless it has matched a record of a side that
// is marked Unique, or its input has a [Keyed.TimeToLive].
func Join[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	emit := func() joinEmit[L, R, O] { return emitPairs(f) }
	return finalJoin(joinThen(l, r, "join", "inner", joinOf[O](l, r, f != nil), emit, nil, opts), l, r, false, emit)
}

// LeftJoin is a left outer join. For a left record without a match, f is called with a nil r, and that row is deleted
// when the first match arrives. f must be deterministic, because it is called again to produce the rows that are
// deleted.
func LeftJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], f func(l *L, r *R) O, opts ...Option) Stream[Change[O]] {
	spec := joinOf[Change[O]](l, r, f != nil)
	spec.Outer = true
	emit := func() joinEmit[L, R, Change[O]] {
		row := new(Change[O])
		return func(op Op, a *L, b *R, t flow.Time, out operators.Next[Change[O]]) {
			row.Op, row.Value = op, f(a, b)
			out(row, t)
		}
	}
	return finalJoin(joinThen(l, r, "left-join", "left", spec, emit, nil, opts), l, r, true, emit)
}

// JoinChanges is like Join, for two changelogs. Retracting a row on either side retracts its joined rows. f must be
// deterministic.
func JoinChanges[K comparable, L, R, O any](l Keyed[K, Change[L]], r Keyed[K, Change[R]], f func(l *L, r *R) O, opts ...Option) Stream[Change[O]] {
	return joinChanges(l, r, "join", false, f, opts)
}

// LeftJoinChanges is like LeftJoin, for two changelogs.
func LeftJoinChanges[K comparable, L, R, O any](l Keyed[K, Change[L]], r Keyed[K, Change[R]], f func(l *L, r *R) O, opts ...Option) Stream[Change[O]] {
	return joinChanges(l, r, "left-join", true, f, opts)
}

func joinChanges[K comparable, L, R, O any](l Keyed[K, Change[L]], r Keyed[K, Change[R]], kind string, outer bool, f func(l *L, r *R) O, opts []Option) Stream[Change[O]] {
	l.unique, r.unique = false, false // of rows, which may be replaced
	spec := joinOf[Change[O]](l, r, f != nil)
	spec.Outer = outer
	spec.Left.Retracts, spec.Right.Retracts = takesBack[L], takesBack[R]
	left, leftErr := codecOf[L]("records")
	right, rightErr := codecOf[R]("records")
	complete := func(spec *operators.JoinSpec[K, Change[L], Change[R], Change[O]]) {
		spec.Left.Same, spec.Right.Same = sameRow(left), sameRow(right)
	}
	if leftErr == nil && rightErr == nil {
		complete(&spec)
	}
	return joinMade(l, r, kind, fmt.Sprint("changes, outer ", outer), spec, complete, func() joinEmit[Change[L], Change[R], Change[O]] {
		row := new(Change[O])
		return func(op Op, a *Change[L], b *Change[R], t flow.Time, out operators.Next[Change[O]]) {
			row.Op = op
			if b == nil {
				row.Value = f(&a.Value, nil)
			} else {
				row.Value = f(&a.Value, &b.Value)
			}
			out(row, t)
		}
	}, firstOf(leftErr, rightErr), opts)
}

func takesBack[T any](c *Change[T]) bool { return c.Op.Retracts() }

// sameRow compares rows by their encoding. Each subtask gets its own.
func sameRow[T any](c flow.Codec[T]) func(a, b *Change[T]) bool {
	var x, y []byte
	return func(a, b *Change[T]) bool {
		var errX, errY error
		x, errX = c.Append(x[:0], &a.Value)
		y, errY = c.Append(y[:0], &b.Value)
		return errX == nil && errY == nil && bytes.Equal(x, y)
	}
}

// joinEmit is operators.JoinSpec's Emit. It is made for each subtask.
type joinEmit[L, R, O any] = func(op Op, l *L, r *R, t flow.Time, out operators.Next[O])

// emitPairs emits what f collects.
func emitPairs[L, R, O any](f func(l *L, r *R, out *Collector[O])) joinEmit[L, R, O] {
	var next operators.Next[O]
	var at flow.Time
	c := operators.NewCollector(func(v *O) { next(v, at) })
	return func(_ Op, l *L, r *R, t flow.Time, out operators.Next[O]) {
		next, at = out, t
		f(l, r, c)
	}
}

// joinOf returns the part of a spec that all joins share. Its Emit is only for Check; each subtask gets its own.
func joinOf[O any, K comparable, L, R any](l Keyed[K, L], r Keyed[K, R], emits bool) operators.JoinSpec[K, L, R, O] {
	left, _ := codecOf[L]("records")  // joinMade reports the error
	right, _ := codecOf[R]("records") // joinMade reports the error
	spec := operators.JoinSpec[K, L, R, O]{
		Left:    operators.JoinSide[K, L]{Key: l.key, Codec: left, Unique: l.unique},
		Right:   operators.JoinSide[K, R]{Key: r.key, Codec: right, Unique: r.unique},
		KeyType: l.typ,
	}
	if emits {
		spec.Emit = func(Op, *L, *R, flow.Time, operators.Next[O]) {}
	}
	return spec
}

// joinThen adds a join.
func joinThen[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], kind, format string, spec operators.JoinSpec[K, L, R, O], emit func() joinEmit[L, R, O], mistake error, opts []Option) Stream[O] {
	return joinMade(l, r, kind, format, spec, nil, emit, mistake, opts)
}

// joinMade is joinThen with a function that completes the spec for each subtask.
func joinMade[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], kind, format string, spec operators.JoinSpec[K, L, R, O], complete func(*operators.JoinSpec[K, L, R, O]), emit func() joinEmit[L, R, O], mistake error, opts []Option) Stream[O] {
	_, leftErr := codecOf[L]("records of the left")
	_, rightErr := codecOf[R]("records of the right")
	spec.Left.TTL, spec.Right.TTL = l.useTTL(), r.useTTL()
	err := firstOf(l.mistake(), r.mistake(), missing("the function", spec.Emit == nil), leftErr, rightErr, mistake)
	if err == nil {
		err = spec.Check()
		format = fmt.Sprintf("%s %s and %s", format, stateFormat(l.typ, spec.Left.Codec), stateFormat(l.typ, spec.Right.Codec))
	}
	j, n := add(step{
		kind: kind, format: format, check: check(err), inputs: []feed{{0, l.in.up}, {1, r.in.up}},
		make: func() operators.Operator {
			s := spec
			s.Emit = emit()
			if complete != nil {
				complete(&s)
			}
			return operators.NewJoin(s)
		},
	}, opts)
	if spec.Interval != nil {
		j.sides[n] = []operators.SideOutput{operators.NewTag[L](lateLeftTag), operators.NewTag[R](lateRightTag)}
	}
	return streamOf[O](j, n, 0)
}
