package keyed

import (
	"math/bits"

	"github.com/weirstream/weir/flow"
)

// calendar says when panes have to be looked at next. A note is an append to the list of its day, a short span of time, and is
// taken out with the others of the day: nothing is sorted, searched or deleted here. A note that is of no use any more
// lies there until its day; whoever takes it finds that out.
//
// Days that have notes are found by number, and the first of them through a heap.
type calendar struct {
	shift uint // a day is 1<<shift ms
	days  map[int64]*day
	order []int64 // a binary heap of the numbers of all days
	near  []*day  // by the lower bits of their numbers: the last of each that was written to, or nil
	free  []*day
	notes int
}

type day struct {
	number int64
	first  flow.Time // the earliest of its notes
	notes  []note
}

// note asks to look at a pane at a time.
type note struct {
	at   flow.Time
	pane int32
}

const (
	// daysOfSpan is how many days, at least, are told apart in the span that most notes lie ahead. It keeps days so short
	// that the watermark seldom ends within one, as that day's notes are gone through more than once.
	daysOfSpan = 512
	// keptDays and keptNotes bound the empty days that are kept with their memory, and what room each of them may have. One
	// comes for one that goes.
	keptDays  = 16
	keptNotes = 1 << 14
	// nearDays is more than the days of a span.
	nearDays = 2 * daysOfSpan
)

func newCalendar(span flow.Time) calendar {
	return calendar{shift: uint(bits.Len64(uint64(max(span/daysOfSpan, 1)))) - 1, days: map[int64]*day{}, near: make([]*day, nearDays)}
}

func (c *calendar) dayOf(t flow.Time) int64 { return int64(t) >> c.shift }

// add makes a note.
func (c *calendar) add(at flow.Time, pane int32) {
	n := c.dayOf(at)
	near := &c.near[uint64(n)%nearDays]
	d := *near
	if d == nil || d.number != n {
		if d = c.days[n]; d == nil {
			d = c.newDay(n)
		}
		*near = d
	}
	d.first = min(d.first, at)
	d.notes = append(d.notes, note{at, pane})
	c.notes++
}

// next is the time of the first note.
func (c *calendar) next() (at flow.Time, ok bool) {
	if len(c.order) == 0 {
		return flow.MaxTime, false
	}
	return c.days[c.order[0]].first, true
}

// isDue reports whether there is a note for now or before.
func (c *calendar) isDue(now flow.Time) bool {
	at, ok := c.next()
	return ok && at <= now
}

// take moves the notes of the first day that has any to the end of due, but for those after now.
func (c *calendar) take(now flow.Time, due []note) []note {
	if !c.isDue(now) {
		return due
	}
	d := c.days[c.order[0]]
	before := len(due)
	if c.dayOf(now) > d.number {
		due = append(due, d.notes...)
		d.notes = d.notes[:0]
	} else {
		left := d.notes[:0]
		d.first = flow.MaxTime
		for _, n := range d.notes {
			if n.at <= now {
				due = append(due, n)
			} else {
				left = append(left, n)
				d.first = min(d.first, n.at)
			}
		}
		d.notes = left
	}
	c.notes -= len(due) - before
	if len(d.notes) == 0 {
		c.endDay(d)
	}
	return due
}

func (c *calendar) newDay(n int64) *day {
	var d *day
	if k := len(c.free); k > 0 {
		d, c.free = c.free[k-1], c.free[:k-1]
	} else {
		d = new(day)
	}
	d.number, d.first = n, flow.MaxTime
	c.days[n] = d
	h := append(c.order, n)
	i := len(h) - 1
	for ; i > 0 && h[(i-1)/2] > n; i = (i - 1) / 2 {
		h[i] = h[(i-1)/2]
	}
	h[i] = n
	c.order = h
	return d
}

// endDay drops the first day, which is empty.
func (c *calendar) endDay(d *day) {
	delete(c.days, d.number)
	if near := &c.near[uint64(d.number)%nearDays]; *near == d {
		*near = nil
	}
	if len(c.free) < keptDays && cap(d.notes) <= keptNotes {
		c.free = append(c.free, d)
	}
	h := c.order[:len(c.order)-1]
	n := c.order[len(h)]
	c.order = h
	if len(h) == 0 {
		return
	}
	i := 0
	for child := 1; child < len(h); child = 2*i + 1 {
		if child+1 < len(h) && h[child+1] < h[child] {
			child++
		}
		if h[child] >= n {
			break
		}
		h[i] = h[child]
		i = child
	}
	h[i] = n
}
