package operators

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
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
		return errors.New("join: a side that retracts needs Same, to find what is taken away")
	case retracts && (s.Left.Unique || s.Right.Unique):
		return errors.New("join: a side can only be unique when neither side retracts")
	case s.Interval == nil && s.Until != nil:
		return errors.New("join: Until needs an Interval")
	case s.Interval == nil:
		return nil
	case s.Outer || retracts:
		return errors.New("join: joins over an interval are inner joins of records that are not taken away")
	}
	i := s.Interval
	if max(i.Lower, -i.Lower) > maxWindowSpan || s.Until == nil && max(i.Upper, -i.Upper) > maxWindowSpan {
		return fmt.Errorf("join: interval from %d to %d ms: its bounds must be within ±%d", i.Lower, i.Upper, maxWindowSpan)
	}
	if s.Until == nil && i.Lower > i.Upper {
		return fmt.Errorf("join: interval from %d to %d ms: nothing is in it: the lower bound must not be above the upper", i.Lower, i.Upper)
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
	spec  JoinSpec[K, L, R, O]
	inL   Input[L]
	inR   Input[R]
	out   Output[O]
	lateL Output[L]
	lateR Output[R]
	next  Next[O]
	flush func() // of next
	links joinLinks[K, L, R, O]
	ctx   *Context
	keys  keyIndex[K]

	left      recordStore[L]
	right     recordStore[R]
	earlyL    early[L]
	earlyR    early[R]
	leftDue   expiryBuckets
	rightDue  expiryBuckets
	keysDue   *timeservice.Timers[K, struct{}] // with a disk, in place of the buckets' chains: when a key has rows that are over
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
	j.keys = newKeyIndex(j.spec.KeyType)
	j.left, j.right = newRecordStore[L](), newRecordStore[R]()
	j.keys.cold = coolRecords(ctx, j.spec.KeyType, j.keys.table, sideOf(leftRecords, &j.left, j.spec.Left.Codec), sideOf(rightRecords, &j.right, j.spec.Right.Codec))
	j.kept = make([]int32, BatchRecords)
	j.watermark = flow.MinTime
	span := maxDueWidth * dueBuckets
	if i := j.spec.Interval; i != nil {
		if j.spec.Until == nil {
			span = i.Upper - i.Lower
		}
		if ctx.Cold != nil {
			j.keysDue = NewKeyTimers(ctx, expiryTimers, j.spec.KeyType)
		}
		j.lateL.Next()
		j.lateR.Next()
		if ctx.Restore != nil {
			j.watermark = ctx.RestoredWatermark
		}
	}
	j.leftDue, j.rightDue = newExpiryBuckets(span), newExpiryBuckets(span)
	if err := j.restore(); err != nil {
		return err
	}
	inPieces(&j.inL, j.lefts)
	inPieces(&j.inR, j.rights)
	return nil
}

// lefts takes records of the left: all their keys, then all entries, then the records.
func (j *Join[K, L, R, O]) lefts(values []L, times []flow.Time) {
	kept := intoEntries(&j.keys, values, times, j.spec.Left.Key, j.kept, j.floor(), j.tooLateL)
	at := j.keys.find(len(kept))
	for _, p := range at {
		if p.right.n > 0 {
			j.touched += uint64(j.right.at(p.right.first).next)
		}
	}
	retracts, one := j.spec.Left.Retracts, j.spec.Right.Unique
	for i, p := range at {
		v, t := &values[kept[i]], times[kept[i]]
		if retracts != nil && retracts(v) {
			j.retractLeft(p, v, t, j.keys.hashes[i])
			continue
		}
		if j.earlyL.meets(j.keys.hashes[i], v, j.spec.Left.Same) {
			j.emptied = true
			continue
		}
		met := p.right.n > 0
		if met {
			if j.links.Any() {
				j.aim(i)
			}
			j.matchRights(p, v, t, Insert)
			if j.spec.Left.Unique && j.spec.Interval == nil { // no other will match them
				j.right.removeAll(&p.right)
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
	kept := intoEntries(&j.keys, values, times, j.spec.Right.Key, j.kept, j.floor(), j.tooLateR)
	at := j.keys.find(len(kept))
	for _, p := range at {
		if p.left.n > 0 {
			j.touched += uint64(j.left.at(p.left.first).next)
		}
	}
	retracts, one := j.spec.Right.Retracts, j.spec.Left.Unique
	for i, p := range at {
		v, t := &values[kept[i]], times[kept[i]]
		if retracts != nil && retracts(v) {
			j.retractRight(p, v, t, j.keys.hashes[i])
			continue
		}
		if j.earlyR.meets(j.keys.hashes[i], v, j.spec.Right.Same) {
			j.emptied = true
			continue
		}
		met := p.left.n > 0
		if met {
			if j.links.Any() {
				j.aim(i)
			}
			j.matchLefts(p, v, t, Insert)
			if j.spec.Right.Unique && j.spec.Interval == nil {
				j.left.removeAll(&p.left)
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
		j.keys.forget(n)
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
		j.ctx.Fail(mistakef("%s: a record has no timestamp, and the join is over event time: assign timestamps and watermarks before this step", j.ctx.Name))
	}
	j.ctx.Counters.LateDropped.Add(1)
}

// intoEntries puts the keys of the records with a time of at least floor into p, and their numbers into kept.
func intoEntries[K comparable, T any](p *keyIndex[K], values []T, times []flow.Time, key func(v *T) K, kept []int32, floor flow.Time, late Next[T]) []int32 {
	n := 0
	for i, t := range times {
		if t < floor {
			late(&values[i], t)
			continue
		}
		p.keys[n], kept[n] = key(&values[i]), int32(i)
		n++
	}
	return kept[:n]
}

// keepLeft keeps a record of the left for as long as one of the right may come that matches it. i is which of the current keys it has.
func (j *Join[K, L, R, O]) keepLeft(p *keyEntry, i int, v *L, t flow.Time) {
	if j.spec.Interval == nil {
		j.left.append(&p.left, v, t)
		return
	}
	last := j.until(v, t)
	if last < j.watermark {
		j.emptied = true
		return
	}
	r := j.left.insert(&p.left, v, t)
	if j.keysDue != nil {
		j.keysDue.Register(j.leftDue.end(last), j.keys.hashes[i], j.keys.keys[i], struct{}{})
		return
	}
	due := j.leftDue.add(r, last)
	j.left.write(r).nextExpiring = due
}

func (j *Join[K, L, R, O]) keepRight(p *keyEntry, i int, v *R, t flow.Time) {
	if j.spec.Interval == nil {
		j.right.append(&p.right, v, t)
		return
	}
	last := t.Add(-j.spec.Interval.Lower)
	if last < j.watermark {
		j.emptied = true
		return
	}
	r := j.right.insert(&p.right, v, t)
	if j.keysDue != nil {
		j.keysDue.Register(j.rightDue.end(last), j.keys.hashes[i], j.keys.keys[i], struct{}{})
		return
	}
	due := j.rightDue.add(r, last)
	j.right.write(r).nextExpiring = due
}

// until is the last time of what matches l.
func (j *Join[K, L, R, O]) until(l *L, t flow.Time) flow.Time {
	if j.spec.Until != nil {
		return j.spec.Until(l)
	}
	return t.Add(j.spec.Interval.Upper)
}

// matchRights emits v of the left with all of the right that match it, in the order in which they are kept.
func (j *Join[K, L, R, O]) matchRights(p *keyEntry, v *L, t flow.Time, op Op) {
	emit, next := j.spec.Emit, j.next
	if j.spec.Interval == nil {
		for r := p.right.first; r != 0; {
			row := j.right.at(r)
			emit(op, v, &row.val, max(t, row.time), next)
			r = row.next
		}
		return
	}
	from, to := t.Add(j.spec.Interval.Lower), j.until(v, t)
	r := p.right.last
	for first := r; first != 0; { // back to the first that matches
		row := j.right.at(first)
		if row.time < from {
			break
		}
		r, first = first, row.prev
	}
	for r != 0 {
		row := j.right.at(r)
		if row.time > to {
			return
		}
		if row.time >= from {
			emit(op, v, &row.val, max(t, row.time), next)
		}
		r = row.next
	}
}

// matchLefts is matchRights for the other side.
func (j *Join[K, L, R, O]) matchLefts(p *keyEntry, v *R, t flow.Time, op Op) {
	emit, next := j.spec.Emit, j.next
	i, until := j.spec.Interval, j.spec.Until
	if i == nil {
		for r := p.left.first; r != 0; {
			row := j.left.at(r)
			at := max(t, row.time)
			if j.spec.Outer && p.right.n == 0 && op == Insert {
				emit(Delete, &row.val, nil, at, next)
			}
			emit(op, &row.val, v, at, next)
			if j.spec.Outer && p.right.n == 0 && op == Delete {
				emit(Insert, &row.val, nil, at, next)
			}
			r = row.next
		}
		return
	}
	r, to := p.left.first, t.Add(-i.Lower)
	if until == nil {
		from := t.Add(-i.Upper)
		r = p.left.last
		for first := r; first != 0; {
			row := j.left.at(first)
			if row.time < from {
				break
			}
			r, first = first, row.prev
		}
		if r != 0 && j.left.at(r).time < from {
			return
		}
	}
	for r != 0 {
		row := j.left.at(r)
		if row.time > to {
			return
		}
		if until == nil || t <= until(&row.val) {
			emit(op, &row.val, v, max(t, row.time), next)
		}
		r = row.next
	}
}

// retractLeft takes away the newest record that is the same as v, and what came of it. Without one it waits for that.
func (j *Join[K, L, R, O]) retractLeft(p *keyEntry, v *L, t flow.Time, hash uint64) {
	j.emptied = true
	r := p.left.last
	for r != 0 && !j.spec.Left.Same(&j.left.at(r).val, v) {
		r = j.left.at(r).prev
	}
	if r == 0 {
		j.earlyL.add(hash, v, t)
		return
	}
	j.left.remove(&p.left, r)
	if p.right.n > 0 {
		j.matchRights(p, v, t, Delete)
	} else if j.spec.Outer {
		j.spec.Emit(Delete, v, nil, t, j.next)
	}
}

func (j *Join[K, L, R, O]) retractRight(p *keyEntry, v *R, t flow.Time, hash uint64) {
	j.emptied = true
	r := p.right.last
	for r != 0 && !j.spec.Right.Same(&j.right.at(r).val, v) {
		r = j.right.at(r).prev
	}
	if r == 0 {
		j.earlyR.add(hash, v, t)
		return
	}
	j.right.remove(&p.right, r)
	j.matchLefts(p, v, t, Delete)
}

// Watermark implements Operator: it forgets what no record that is not late can match.
func (j *Join[K, L, R, O]) Watermark(w flow.Watermark) bool {
	if j.spec.Interval == nil || w.Time < j.watermark {
		return true
	}
	j.watermark = w.Time
	j.expireTraces()
	if j.keysDue != nil {
		return j.expireKeys()
	}
	budget := firingBudget
	return expire(&j.leftDue, w.Time, &j.left, &j.keys, j.spec.Left.Key, func(p *keyEntry) *recordList { return &p.left }, &budget) &&
		expire(&j.rightDue, w.Time, &j.right, &j.keys, j.spec.Right.Key, func(p *keyEntry) *recordList { return &p.right }, &budget)
}

// expireKeys is expire for a join with a disk, where rows do not keep their numbers. It does one batch of keys, so that memory is looked at in between.
func (j *Join[K, L, R, O]) expireKeys() (done bool) {
	n := 0
	for ; n < BatchRecords; n++ {
		tm, ok := j.keysDue.PopDue(j.watermark.Add(-1))
		if !ok {
			break
		}
		j.keys.keys[n] = tm.Key
	}
	for _, p := range j.keys.find(n) {
		removeOver(&j.left, &p.left, j.spec.Until == nil, func(v *L, t flow.Time) bool { return j.leftDue.end(j.until(v, t)) < j.watermark })
		removeOver(&j.right, &p.right, true, func(_ *R, t flow.Time) bool { return j.rightDue.end(t.Add(-j.spec.Interval.Lower)) < j.watermark })
	}
	j.keys.forget(n)
	return n < BatchRecords
}

// removeOver removes the rows of a chain that are over. inOrder says that those are the first ones.
func removeOver[T any](s *recordStore[T], e *recordList, inOrder bool, over func(v *T, t flow.Time) bool) {
	for r := e.first; r != 0; {
		row := s.at(r)
		next := row.next
		if over(&row.val, row.time) {
			s.remove(e, r)
		} else if inOrder {
			return
		}
		r = next
	}
}

// expire removes the rows of s that were needed before now only, many at a time, until there are none or budget of them are
// removed.
func expire[K comparable, T any](d *expiryBuckets, now flow.Time, s *recordStore[T], p *keyIndex[K], key func(v *T) K, of func(p *keyEntry) *recordList, budget *int) (done bool) {
	var rows [BatchRecords]uint32
	for r := d.pop(now); r != 0; r = d.pop(now) {
		for r != 0 {
			if *budget <= 0 {
				d.rest = r
				return false
			}
			n := 0
			for ; r != 0 && n < len(rows); n++ {
				row := s.at(r)
				rows[n], p.keys[n] = r, key(&row.val)
				r = row.nextExpiring
			}
			for i, at := range p.find(n) {
				s.remove(of(at), rows[i])
			}
			p.forget(n)
			*budget -= n
		}
	}
	return true
}

// ProcessingTime implements Operator.
func (j *Join[K, L, R, O]) ProcessingTime(flow.Time) bool { return true }

// Finish implements Operator.
func (j *Join[K, L, R, O]) Finish() bool { return true }

// Close implements Operator.
func (j *Join[K, L, R, O]) Close() error { return nil }
