package operators

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// JoinSide describes one input of a Join.
type JoinSide[K comparable, T any] struct {
	// Key is the key of a record: what the exchange before this operator has hashed.
	Key func(v *T) K
	// Codec writes records into snapshots.
	Codec flow.Codec[T]
	// Unique says that no two records have the same key. Records of the other input are then not kept once they have met
	// theirs, but those of the right in an outer join: that they are there says which of the left have met any.
	Unique bool
	// Retracts says whether v takes away an earlier record, which is one that is the Same. nil is for records that are
	// never taken away.
	Retracts func(v *T) bool
	Same     func(a, b *T) bool
	// TTL is for how many milliseconds of processing time a record is kept. 0 is forever. With one, a retraction that finds no record is
	// ignored.
	TTL flow.Time
}

// side describes the state of the input's records.
func (s *JoinSide[K, T]) side(name string) keyed.Side[K, T] {
	return keyed.Side[K, T]{Name: name, Key: s.Key, Codec: s.Codec}
}

// JoinInterval is which records match by their event times: those of l with those of r from l+Lower to l+Upper, both
// included, in milliseconds.
type JoinInterval struct{ Lower, Upper flow.Time }

// JoinSpec describes an operator that brings together the records of two inputs that have the same key.
type JoinSpec[K comparable, L, R, O any] struct {
	Left    JoinSide[K, L]
	Right   JoinSide[K, R]
	KeyType codec.Key[K]
	// Interval is for joins over event time. Records are kept for as long as one that is not late may match them; those
	// that are late, with a time below the watermark's, are counted, and go to outputs 1 (left) and 2 (right). nil keeps
	// records for ever.
	Interval *JoinInterval
	// Until is the last time of what matches l, instead of Interval.Upper. It may be nil.
	Until func(l *L) flow.Time
	// Outer is for a left join: records of the left match nothing (r is nil) as long as no other matches them. It is not for
	// intervals.
	Outer bool
	// Emit makes the results of two records that match, each handed to out with time t, the later of theirs. They are to
	// be taken away again if op is Delete. l and r are borrowed.
	Emit func(op Op, l *L, r *R, t flow.Time, out Next[O])
}

// Check looks for mistakes in the description.
func (s *JoinSpec[K, L, R, O]) Check() error {
	retracts := s.Left.Retracts != nil || s.Right.Retracts != nil
	switch {
	case s.Left.Key == nil || s.Right.Key == nil || s.KeyType.Hash == nil:
		return errors.New("join: no key: set Key of both sides and KeyType")
	case s.Left.Codec == nil || s.Right.Codec == nil:
		return errors.New("join: no codec for the records of a side")
	case s.Emit == nil:
		return errors.New("join: no Emit function")
	case s.Left.Retracts != nil && s.Left.Same == nil || s.Right.Retracts != nil && s.Right.Same == nil:
		return errors.New("join: a side that retracts needs Same, to find the retracted records")
	case retracts && (s.Left.Unique || s.Right.Unique):
		return errors.New("join: a side can only be unique when neither side retracts")
	case s.Interval == nil && s.Until != nil:
		return errors.New("join: Until needs an Interval")
	case s.Interval == nil:
		return nil
	case s.Left.TTL > 0 || s.Right.TTL > 0:
		return errors.New("join: an interval join cannot have a time to live, since the watermark removes its records")
	case s.Outer || retracts:
		return errors.New("join: interval joins must be inner joins of records that are never retracted")
	}
	i := s.Interval
	if max(i.Lower, -i.Lower) > maxWindowSpan || s.Until == nil && max(i.Upper, -i.Upper) > maxWindowSpan {
		return fmt.Errorf("join: interval from %d to %d ms: its bounds must be within ±%d", i.Lower, i.Upper, maxWindowSpan)
	}
	if s.Until == nil && i.Lower > i.Upper {
		return fmt.Errorf("join: interval from %d to %d ms is empty: the lower bound must not be above the upper", i.Lower, i.Upper)
	}
	return nil
}

// The sections in which the records are kept.
const (
	leftRecords  = "left"
	rightRecords = "right"
)

// Join keeps the records of both sides in chains by key, and looks each one that comes up in the chain of the other. With
// an interval chains are in the order of time, so that a look-up reads no more than it needs.
//
// Each step stands here twice, for records of the left and of the right, because the two have types of their own. The functions of
// a pair differ in two things: only a left record can come out without a match (Outer), and only a left record can say itself until
// when it matches (Until).
type Join[K comparable, L, R, O any] struct {
	spec    JoinSpec[K, L, R, O]
	inL     Input[L]
	inR     Input[R]
	out     Output[O]
	lateL   Output[L]
	lateR   Output[R]
	next    Next[O]
	flush   func() // of next
	links   joinLinks[K, L, R, O]
	ctx     *Context
	records keyed.Records[K]

	left      keyed.Side[K, L]
	right     keyed.Side[K, R]
	earlyL    *keyed.Retractions[L]
	earlyR    *keyed.Retractions[R]
	ttlL      timeToLive[K]
	ttlR      timeToLive[K]
	watermark flow.Time
	kept      []int32 // the current records that are not late
	touched   uint64  // takes what is read only to have it near
	emptied   bool    // some of the current entries
}

// NewJoin returns an operator as spec says. Mistakes in spec are reported by Open.
func NewJoin[K comparable, L, R, O any](spec JoinSpec[K, L, R, O]) *Join[K, L, R, O] {
	if spec.Outer {
		spec.Left.Unique = false
	}
	return &Join[K, L, R, O]{spec: spec}
}

// Ports implements Operator.
func (j *Join[K, L, R, O]) Ports() ([]InputPort, []OutputPort) {
	if j.spec.Interval == nil {
		return []InputPort{&j.inL, &j.inR}, []OutputPort{&j.out}
	}
	return []InputPort{&j.inL, &j.inR}, []OutputPort{&j.out, &j.lateL, &j.lateR}
}

// Open implements Operator.
func (j *Join[K, L, R, O]) Open(ctx *Context) error {
	if err := j.spec.Check(); err != nil {
		return err
	}
	j.ctx = ctx
	j.flush = j.out.gather(&j.next)
	j.kept = make([]int32, BatchRecords)
	j.watermark = flow.MinTime
	if j.spec.Interval != nil {
		j.lateL.Next()
		j.lateR.Next()
		if ctx.Restore != nil {
			j.watermark = ctx.RestoredWatermark
		}
	}
	if err := j.openState(); err != nil {
		return err
	}
	inPieces(&j.inL, j.lefts)
	inPieces(&j.inR, j.rights)
	return j.openTTL()
}

func (j *Join[K, L, R, O]) openState() (err error) {
	j.left, j.right = j.spec.Left.side(leftRecords), j.spec.Right.side(rightRecords)
	var expiry *keyed.Expiry
	if i := j.spec.Interval; i != nil {
		j.left.Until, j.left.Unordered, j.right.Until = j.until, j.spec.Until != nil, j.rightUntil
		expiry = &keyed.Expiry{Span: i.Upper - i.Lower, Layout: fmt.Sprintf("from %d to %d, until %v", i.Lower, i.Upper, j.spec.Until != nil)}
		if j.spec.Until != nil {
			expiry.Span = flow.MaxTime
		}
	}
	if err = j.records.Open(j.ctx.State(), j.spec.KeyType, expiry, &j.left, &j.right); err != nil {
		return err
	}
	if j.earlyL, err = j.left.OpenRetractions(); err != nil {
		return err
	}
	j.earlyR, err = j.right.OpenRetractions()
	return err
}

// lefts takes records of the left: all their keys, then all entries, then the records.
func (j *Join[K, L, R, O]) lefts(values []L, times []flow.Time) {
	kept := intoEntries(j.records.Keys, values, times, j.spec.Left.Key, j.kept, j.floor(), j.tooLateL)
	at := j.records.Find(len(kept))
	for _, p := range at {
		if p.Right.Len > 0 {
			j.touched += uint64(j.right.At(p.Right.First).Next)
		}
	}
	retracts, one := j.spec.Left.Retracts, j.spec.Right.Unique
	for i, p := range at {
		v, t := &values[kept[i]], times[kept[i]]
		if retracts != nil && retracts(v) {
			j.retractLeft(p, i, v, t)
			continue
		}
		if j.earlyL.Meets(j.records.Hashes[i], v, j.spec.Left.Same) {
			j.emptied = true
			continue
		}
		met := p.Right.Len > 0
		if met {
			if j.links.Any() {
				j.aim(i)
			}
			j.matchRights(p, v, t, Insert)
			if j.spec.Left.Unique && j.spec.Interval == nil { // no other will match them
				j.right.RemoveAll(&p.Right)
				j.emptied = true
			}
		} else if j.spec.Outer {
			j.spec.Emit(Insert, v, nil, t, j.next)
		}
		if !one || !met {
			j.keepLeft(p, i, v, t)
		}
	}
	j.flush()
	j.tidy(len(at))
}

// rights is lefts for the other side.
func (j *Join[K, L, R, O]) rights(values []R, times []flow.Time) {
	kept := intoEntries(j.records.Keys, values, times, j.spec.Right.Key, j.kept, j.floor(), j.tooLateR)
	at := j.records.Find(len(kept))
	for _, p := range at {
		if p.Left.Len > 0 {
			j.touched += uint64(j.left.At(p.Left.First).Next)
		}
	}
	retracts, one := j.spec.Right.Retracts, j.spec.Left.Unique
	for i, p := range at {
		v, t := &values[kept[i]], times[kept[i]]
		if retracts != nil && retracts(v) {
			j.retractRight(p, i, v, t)
			continue
		}
		if j.earlyR.Meets(j.records.Hashes[i], v, j.spec.Right.Same) {
			j.emptied = true
			continue
		}
		met := p.Left.Len > 0
		if met {
			if j.links.Any() {
				j.aim(i)
			}
			j.matchLefts(p, v, t, Insert)
			if j.spec.Right.Unique && j.spec.Interval == nil {
				j.left.RemoveAll(&p.Left)
				j.emptied = true
			}
		}
		if !one || !met {
			j.keepRight(p, i, v, t)
		}
	}
	j.flush()
	j.tidy(len(at))
}

// tidy forgets the first n of the current keys that have no record.
func (j *Join[K, L, R, O]) tidy(n int) {
	if j.emptied {
		j.emptied = false
		j.records.Forget(n)
	}
}

// floor is the least time that is not late.
func (j *Join[K, L, R, O]) floor() flow.Time {
	if j.spec.Interval == nil {
		return flow.MinTime
	}
	return max(j.watermark, flow.MinTime+1)
}

func (j *Join[K, L, R, O]) tooLateL(v *L, t flow.Time) {
	j.late(t)
	j.lateL.Emit(v, t)
}

func (j *Join[K, L, R, O]) tooLateR(v *R, t flow.Time) {
	j.late(t)
	j.lateR.Emit(v, t)
}

func (j *Join[K, L, R, O]) late(t flow.Time) {
	if t == flow.MinTime {
		j.ctx.Fail(mistakef("%s: a record has no timestamp, and the join is over event time: assign timestamps and watermarks "+
			"before this operator", j.ctx.Name))
	}
	j.ctx.Counters.LateDropped.Add(1)
}

// intoEntries puts the keys of the records with a time of at least floor into keys, and their numbers into kept.
func intoEntries[K comparable, T any](keys []K, values []T, times []flow.Time, key func(v *T) K, kept []int32, floor flow.Time, late Next[T]) []int32 {
	n := 0
	for i, t := range times {
		if t < floor {
			late(&values[i], t)
			continue
		}
		keys[n], kept[n] = key(&values[i]), int32(i)
		n++
	}
	return kept[:n]
}

// keepLeft keeps a record of the left for as long as one of the right may come that matches it. i is which of the current keys it has.
func (j *Join[K, L, R, O]) keepLeft(p *keyed.Entry, i int, v *L, t flow.Time) {
	if j.spec.Interval == nil {
		j.left.Append(&p.Left, v, t)
		j.ttlL.add(j.records.Hashes[i:], j.records.Keys[i:i+1])
	} else if !j.left.Keep(&p.Left, i, v, t, j.until(v, t)) {
		j.emptied = true
	}
}

func (j *Join[K, L, R, O]) keepRight(p *keyed.Entry, i int, v *R, t flow.Time) {
	if j.spec.Interval == nil {
		j.right.Append(&p.Right, v, t)
		j.ttlR.add(j.records.Hashes[i:], j.records.Keys[i:i+1])
	} else if !j.right.Keep(&p.Right, i, v, t, j.rightUntil(v, t)) {
		j.emptied = true
	}
}

// rightUntil is the last time of what matches a record of the right.
func (j *Join[K, L, R, O]) rightUntil(_ *R, t flow.Time) flow.Time {
	return t.Add(-j.spec.Interval.Lower)
}

// until is the last time of what matches l.
func (j *Join[K, L, R, O]) until(l *L, t flow.Time) flow.Time {
	if j.spec.Until != nil {
		return j.spec.Until(l)
	}
	return t.Add(j.spec.Interval.Upper)
}

// matchRights emits v of the left with all of the right that match it, in the order in which they are kept.
func (j *Join[K, L, R, O]) matchRights(p *keyed.Entry, v *L, t flow.Time, op Op) {
	emit, next := j.spec.Emit, j.next
	if j.spec.Interval == nil {
		for r := p.Right.First; r != 0; {
			row := j.right.At(r)
			emit(op, v, &row.Value, max(t, row.Time), next)
			r = row.Next
		}
		return
	}
	from, to := t.Add(j.spec.Interval.Lower), j.until(v, t)
	r := p.Right.Last
	for first := r; first != 0; { // back to the first that matches
		row := j.right.At(first)
		if row.Time < from {
			break
		}
		r, first = first, row.Prev
	}
	for r != 0 {
		row := j.right.At(r)
		if row.Time > to {
			return
		}
		if row.Time >= from {
			emit(op, v, &row.Value, max(t, row.Time), next)
		}
		r = row.Next
	}
}

// matchLefts is matchRights for the other side.
func (j *Join[K, L, R, O]) matchLefts(p *keyed.Entry, v *R, t flow.Time, op Op) {
	emit, next := j.spec.Emit, j.next
	i, until := j.spec.Interval, j.spec.Until
	if i == nil {
		for r := p.Left.First; r != 0; {
			row := j.left.At(r)
			at := max(t, row.Time)
			if j.spec.Outer && p.Right.Len == 0 && op == Insert {
				emit(Delete, &row.Value, nil, at, next)
			}
			emit(op, &row.Value, v, at, next)
			if j.spec.Outer && p.Right.Len == 0 && op == Delete {
				emit(Insert, &row.Value, nil, at, next)
			}
			r = row.Next
		}
		return
	}
	r, to := p.Left.First, t.Add(-i.Lower)
	if until == nil {
		from := t.Add(-i.Upper)
		r = p.Left.Last
		for first := r; first != 0; {
			row := j.left.At(first)
			if row.Time < from {
				break
			}
			r, first = first, row.Prev
		}
		if r != 0 && j.left.At(r).Time < from {
			return
		}
	}
	for r != 0 {
		row := j.left.At(r)
		if row.Time > to {
			return
		}
		if until == nil || t <= until(&row.Value) {
			emit(op, &row.Value, v, max(t, row.Time), next)
		}
		r = row.Next
	}
}

// retractLeft retracts the newest record that is the same as v, and what came of it. Without one it waits for that,
// unless it may have expired. i is which of the current keys v has.
func (j *Join[K, L, R, O]) retractLeft(p *keyed.Entry, i int, v *L, t flow.Time) {
	j.emptied = true
	r, newer := p.Left.Last, int64(0)
	for r != 0 && !j.spec.Left.Same(&j.left.At(r).Value, v) {
		r, newer = j.left.At(r).Prev, newer+1
	}
	if r == 0 {
		if j.spec.Left.TTL <= 0 {
			j.earlyL.Add(j.records.Hashes[i], v, t)
		}
		return
	}
	j.ttlL.remove(j.records.Hashes[i], &j.records.Keys[i], newer)
	j.left.Remove(&p.Left, r)
	if p.Right.Len > 0 {
		j.matchRights(p, v, t, Delete)
	} else if j.spec.Outer {
		j.spec.Emit(Delete, v, nil, t, j.next)
	}
}

func (j *Join[K, L, R, O]) retractRight(p *keyed.Entry, i int, v *R, t flow.Time) {
	j.emptied = true
	r, newer := p.Right.Last, int64(0)
	for r != 0 && !j.spec.Right.Same(&j.right.At(r).Value, v) {
		r, newer = j.right.At(r).Prev, newer+1
	}
	if r == 0 {
		if j.spec.Right.TTL <= 0 {
			j.earlyR.Add(j.records.Hashes[i], v, t)
		}
		return
	}
	j.ttlR.remove(j.records.Hashes[i], &j.records.Keys[i], newer)
	j.right.Remove(&p.Right, r)
	j.matchLefts(p, v, t, Delete)
}

// Watermark implements Operator: it forgets what no record that is not late can match.
func (j *Join[K, L, R, O]) Watermark(w flow.Watermark) bool {
	if j.spec.Interval == nil || w.Time < j.watermark {
		return true
	}
	j.watermark = w.Time
	j.expireTraces()
	return j.records.Expire(w.Time, firingBudget)
}

// Snapshot implements Operator.
func (j *Join[K, L, R, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return j.ctx.State().Snapshot(s)
}

// ProcessingTime implements Operator.
func (j *Join[K, L, R, O]) ProcessingTime(now flow.Time) bool {
	return j.ttlL.expire(now) && j.ttlR.expire(now)
}

// Finish implements Operator.
func (j *Join[K, L, R, O]) Finish() bool { return true }

// Close implements Operator.
func (j *Join[K, L, R, O]) Close() error { return nil }
