package keyed

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Expiry has Records removed when the watermark has passed their Side.Until. Their chains are in the order of time.
type Expiry struct {
	// Span is about how many milliseconds a record is kept; flow.MaxTime if that is not known.
	Span flow.Time
	// Layout names what Side.Until depends on, besides the record.
	Layout string
}

// expiryTimers is the name of Records.keysDue.
const expiryTimers = "expiry"

// Keep inserts a record that expires into the chain of current key i. last is what Until says of it. Keep does nothing and reports false if the
// watermark has passed that.
func (s *Side[K, T]) Keep(chain *Chain, i int, v *T, t, last flow.Time) bool {
	r := s.records
	if last < r.watermark {
		return false
	}
	row := s.insert(chain, v, t)
	if r.keysDue != nil {
		r.keysDue.Register(s.buckets.end(last), r.Hashes[i], r.Keys[i], struct{}{})
	} else {
		s.Write(row).nextExpiring = s.buckets.add(row, last)
	}
	return true
}

// Expire removes about budget of the records that were needed only before the watermark, and reports whether none is left.
func (r *Records[K]) Expire(watermark flow.Time, budget int) (done bool) {
	if r.watermark = watermark; r.keysDue != nil {
		return r.expireKeys()
	}
	for _, s := range r.index.sides {
		if budget, done = s.expireRows(budget); !done {
			return false
		}
	}
	return true
}

// expireRows is Expire for one side on the heap. It returns what is left of the budget.
func (s *Side[K, T]) expireRows(budget int) (left int, done bool) {
	var rows [BatchKeys]uint32
	of := s.records
	for r := s.buckets.pop(of.watermark); r != 0; r = s.buckets.pop(of.watermark) {
		for r != 0 {
			if budget <= 0 {
				s.buckets.rest = r
				return 0, false
			}
			n := 0
			for ; r != 0 && n < len(rows); n++ {
				row := s.At(r)
				rows[n], of.Keys[n] = r, s.Key(&row.Value)
				r = row.nextExpiring
			}
			for i, at := range of.Find(n) {
				s.Remove(at.side(s.number), rows[i])
			}
			of.Forget(n)
			budget -= n
		}
	}
	return budget, true
}

// expireKeys is Expire with a disk, where rows do not keep their numbers. It does one batch of keys, so that memory is trimmed in between.
func (r *Records[K]) expireKeys() (done bool) {
	n := 0
	for ; n < BatchKeys; n++ {
		tm, ok := r.keysDue.PopDue(r.watermark.Add(-1))
		if !ok {
			break
		}
		r.Keys[n] = tm.Key
	}
	for i := range r.Find(n) {
		for _, s := range r.index.sides {
			s.expireKey(i)
		}
	}
	r.Forget(n)
	return n < BatchKeys
}

// expireKey removes the expired records of current key i.
//
// Each record has had a timer, but adopted timers follow from the Until of the job that wrote them. Expiry.Layout cannot tell whether that of an
// Unordered side has changed, so the key gets a timer for the next of the records that stay.
func (s *Side[K, T]) expireKey(i int) {
	of := s.records
	chain, due := of.at[i].side(s.number), flow.MaxTime
	for r := chain.First; r != 0; {
		row := s.At(r)
		next := row.Next
		switch end := s.buckets.end(s.Until(&row.Value, row.Time)); {
		case end < of.watermark:
			s.Remove(chain, r)
		case s.Unordered:
			due = min(due, end)
		default:
			return
		}
		r = next
	}
	if due < flow.MaxTime {
		of.keysDue.Register(due, of.Hashes[i], of.Keys[i], struct{}{})
	}
}

// expiryBuckets says when rows of a pool are over: rows that end at about the same time are in one bucket, which has one timer.
// The buckets follow from the rows, so that they are not written.
type expiryBuckets struct {
	width  flow.Time
	timers *timeservice.Timers[uint8, struct{}]
	first  map[flow.Time]uint32 // of each bucket, by its last millisecond
	// open and head are the bucket of the newest row. It is kept out of first, because the next row usually goes there, too.
	open flow.Time
	head uint32
	rest uint32 // of the bucket that was popped last, what is still to be done
}

const (
	// dueBuckets is into how many buckets the time is cut for which rows are kept: they are kept for that much longer.
	dueBuckets = 16
	// maxDueWidth is the most milliseconds of a bucket.
	maxDueWidth flow.Time = 10_000
)

// newExpiryBuckets has rows that live for about span.
func newExpiryBuckets(span flow.Time) expiryBuckets {
	return expiryBuckets{
		width:  min(max(span/dueBuckets, 1), maxDueWidth),
		timers: timeservice.NewTimers[uint8, struct{}](func(a, b *uint8) int { return int(*a) - int(*b) }, nil),
		first:  map[flow.Time]uint32{},
		open:   flow.MinTime,
	}
}

// end is the last millisecond of the bucket of what is needed up to last.
func (d *expiryBuckets) end(last flow.Time) flow.Time {
	into := last % d.width
	if into < 0 {
		into += d.width
	}
	return last.Add(d.width - 1 - into)
}

// add is told of a row that is needed up to last. It returns what the row's due must be.
func (d *expiryBuckets) add(row uint32, last flow.Time) (due uint32) {
	if end := d.end(last); end != d.open {
		d.close()
		d.open, d.head = end, d.first[end]
		delete(d.first, end)
		if d.head == 0 {
			d.timers.Register(end, 0, 0, struct{}{})
		}
	}
	due, d.head = d.head, row
	return due
}

// close puts the open bucket with the others.
func (d *expiryBuckets) close() {
	if d.head != 0 {
		d.first[d.open] = d.head
	}
	d.open, d.head = flow.MinTime, 0
}

// pop takes out a bucket all of whose rows were needed before now only; 0 when there is none. Its rows follow by their due.
func (d *expiryBuckets) pop(now flow.Time) (row uint32) {
	if d.rest != 0 {
		row, d.rest = d.rest, 0
		return row
	}
	for row == 0 {
		tm, ok := d.timers.PopDue(now.Add(-1))
		if !ok {
			return 0
		}
		d.close()
		row = d.first[tm.Time]
		delete(d.first, tm.Time)
	}
	return row
}
