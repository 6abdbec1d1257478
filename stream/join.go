package stream

import (
	"bytes"
	"fmt"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Interval bounds the time of a right record minus the time of a left record, for the two to match. Its methods return changed
// copies.
type Interval struct {
	lower, upper         time.Duration
	openLower, openUpper bool
}

// Between is the interval from lower to upper, both included; a negative bound lies before the left record.
func Between(lower, upper time.Duration) Interval { return Interval{lower: lower, upper: upper} }

// LowerBoundExclusive leaves the lower bound out.
func (i Interval) LowerBoundExclusive() Interval {
	i.openLower = true
	return i
}

// UpperBoundExclusive leaves the upper bound out.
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

// IntervalJoin calls f with every two records l and r that have the same key and whose event times are close: the time of r minus the time of
// l lies in within. What f emits has the later of the two times. l and r are borrowed.
//
// Records are kept until the watermark says that no other can match them. Those that come later than the watermark are
// counted and dropped, unless LateLeft and LateRight take them.
func IntervalJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], within Interval, f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	interval, err := within.build()
	spec := joinOf[O](l, r, f != nil)
	spec.Interval = interval
	format := fmt.Sprintf("interval %d to %d", interval.Lower, interval.Upper)
	return joinThen(l, r, "interval-join", format, spec, func() joinEmit[L, R, O] { return emitPairs(f) }, err, opts)
}

// IntervalJoinUntil is IntervalJoin with an end that each record of the left brings along: r's time must be from lower after
// l's to until(l), both included.
func IntervalJoinUntil[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], lower time.Duration, until func(l *L) Time, f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	spec := joinOf[O](l, r, f != nil)
	spec.Interval, spec.Until = &operators.JoinInterval{Lower: flow.Duration(lower)}, until
	format := fmt.Sprintf("interval from %d", flow.Duration(lower))
	err := firstOf(wholeMillis("lower bound", lower), missing("the function until", until == nil))
	return joinThen(l, r, "interval-join", format, spec, func() joinEmit[L, R, O] { return emitPairs(f) }, err, opts)
}

// LateLeft is the records of the left that came too late for an interval join or a window join. results must come straight
// from that, and L is what its left has.
func LateLeft[L, O any](results Stream[O]) Stream[L] {
	return sideOf(results, "LateLeft", operators.NewTag[L](lateLeftTag))
}

// LateRight is LateLeft for the right.
func LateRight[R, O any](results Stream[O]) Stream[R] {
	return sideOf(results, "LateRight", operators.NewTag[R](lateRightTag))
}

// The side outputs of joins over event time.
const (
	lateLeftTag  = "late-left"
	lateRightTag = "late-right"
)

// Join calls f with every two records l and r that have the same key, whenever they come. What f emits has the later of
// the two times. l and r are borrowed. Records are kept for ever, unless they have matched the record of a side that is Unique.
func Join[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], f func(l *L, r *R, out *Collector[O]), opts ...Option) Stream[O] {
	return joinThen(l, r, "join", "inner", joinOf[O](l, r, f != nil), func() joinEmit[L, R, O] { return emitPairs(f) }, nil, opts)
}

// LeftJoin is a left outer join. For a left record without a match, f is called with a nil r. That row is deleted when the first match comes.
// f must be deterministic. It is called again for rows that are deleted.
func LeftJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], f func(l *L, r *R) O, opts ...Option) Stream[Change[O]] {
	spec := joinOf[Change[O]](l, r, f != nil)
	spec.Outer = true
	return joinThen(l, r, "left-join", "left", spec, func() joinEmit[L, R, Change[O]] {
		row := new(Change[O])
		return func(op Op, a *L, b *R, t flow.Time, out operators.Next[Change[O]]) {
			row.Op, row.Value = op, f(a, b)
			out(row, t)
		}
	}, nil, opts)
}

// JoinChanges is Join of two changelogs. Retracting a row on either side retracts its joined rows. f must be deterministic.
func JoinChanges[K comparable, L, R, O any](l Keyed[K, Change[L]], r Keyed[K, Change[R]], f func(l *L, r *R) O, opts ...Option) Stream[Change[O]] {
	return joinChanges(l, r, "join", false, f, opts)
}

// LeftJoinChanges is LeftJoin of two changelogs.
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

// sameRow compares rows by how they are written. It is made for each subtask.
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

// joinOf is the spec of a join but for its kind. Emit is set for Check alone; each subtask gets its own.
func joinOf[O any, K comparable, L, R any](l Keyed[K, L], r Keyed[K, R], emits bool) operators.JoinSpec[K, L, R, O] {
	left, _ := codecOf[L]("records")
	right, _ := codecOf[R]("records")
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
