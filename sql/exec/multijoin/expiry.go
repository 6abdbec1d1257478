package multijoin

import (
	"slices"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file removes the rows whose time to live has ended. That emits nothing.
//
// The time to live is divided into opstate.TTLSteps steps. A row is stored with its arrival: the processing time at
// which it came, rounded down to a step. The arrival 0 stands for unknown, as for a row that was stored before the
// query had a time to live.
//
// A row has no timer, which would be as large as the row. Instead each table remembers its oldest arrival. When that
// has expired, a sweep reads all rows of the input, removes the expired ones, and finds the new oldest arrival. So each
// row is read about opstate.TTLSteps times. A sweep advances by whole key groups, when rounds begin. As for retracted
// rows, the indexes follow when the round ends.

// oldestState has the oldest arrival of each input, so that a restore needs no sweep. It is 0 where that is not known.
const oldestState, oldestFormat = "oldest", "multijoinoldest1"

func (in *input) ttlStep() flow.Time { return max(1, in.TTL/opstate.TTLSteps) }

// arrival returns the time that is stored with a row which arrives now.
func (in *input) arrival(now flow.Time) flow.Time {
	if in.TTL == 0 {
		return 0
	}
	return max(1, now/in.ttlStep()*in.ttlStep())
}

// expiryOf returns when the rows of an arrival are removed. It adds one step, because the arrival was rounded down. An
// unknown arrival is due at once, so that a sweep gives its rows the current one. flow.MaxTime, which stands for no
// rows, is never due.
func (in *input) expiryOf(arrival flow.Time) flow.Time {
	if arrival == 0 || arrival == flow.MaxTime {
		return arrival
	}
	return arrival.Add(in.TTL).Add(in.ttlStep())
}

// oldest returns a lower bound of the arrivals of the input's rows, including the waiting ones. It is 0, for unknown,
// during a sweep and without a time to live.
func (in *input) oldest() flow.Time {
	if in.TTL == 0 || in.unswept > 0 {
		return 0
	}
	oldest := in.rows.oldest
	for _, s := range in.guarded {
		oldest = min(oldest, s.waiting.oldest)
	}
	return oldest
}

func (in *input) forgetOldest() {
	for _, b := range in.rowTables() {
		b.oldest = flow.MaxTime
	}
}

func (o *operator) openExpiry() error {
	for _, in := range o.inputs {
		in.forgetOldest()
		if in.TTL > 0 {
			o.expiring = append(o.expiring, in)
		}
	}
	known := o.ctx.Restore == nil
	err := o.ctx.Restore.All(o.ctx.UID, oldestState, oldestFormat, func(body []byte) error {
		d := rowdata.Decoder{Buf: body}
		for _, in := range o.inputs {
			in.rows.oldest = min(in.rows.oldest, flow.Time(d.Int()))
		}
		if d.Damaged {
			return state.ErrDamaged
		}
		known = true
		return nil
	})
	for _, in := range o.expiring {
		if !known {
			in.rows.oldest = 0
		}
	}
	o.awaitSweep()
	return err
}

func (o *operator) snapshotExpiry(s *state.Snapshot) {
	if o.expiring == nil {
		return
	}
	var body []byte
	for _, in := range o.inputs {
		body = rowdata.AppendInt(body, int64(in.oldest()))
	}
	s.AddBytes(o.ctx.Section(oldestState, state.Task, oldestFormat), body)
}

// awaitSweep asks for a round if rows may have expired. Otherwise it sets an alarm for that time.
func (o *operator) awaitSweep() {
	due := flow.MaxTime
	for _, in := range o.expiring {
		due = min(due, in.expiryOf(in.oldest()))
	}
	o.sweepDue = due < flow.MaxTime && due <= o.ctx.Clock.Now()
	if !o.sweepDue && due < flow.MaxTime {
		o.ctx.Task.WakeAt(due)
	}
}

// sweep begins the sweeps that are due, and continues those in progress. Each input gets stepBudget for that, and
// finishes the key group in which its budget ends.
func (o *operator) sweep() {
	for _, in := range o.expiring {
		if in.unswept == 0 && in.expiryOf(in.oldest()) <= o.now {
			in.forgetOldest()
			in.unswept = o.ctx.Groups.To - o.ctx.Groups.From
		}
		for o.budget = stepBudget; in.unswept > 0 && o.budget > 0; in.unswept-- {
			for _, b := range in.rowTables() {
				o.sweepGroup(in, b, o.ctx.Groups.To-in.unswept)
			}
		}
	}
}

// sweepGroup removes the expired rows of one key group from a table.
func (o *operator) sweepGroup(in *input, b *buckets, group int) {
	var due []uint64 // the keys of pages
	b.table.Rows.ReadGroup(group, func(key, value unsafe.Pointer) {
		oldest := flow.MaxTime
		for rest := (*page)(value).entries; rest != ""; _, _, rest = b.next(rest) {
			oldest = min(oldest, b.arrivalOf(rest))
			o.budget--
		}
		if in.expiryOf(oldest) <= o.now {
			due = append(due, *(*uint64)(key))
		} else {
			b.oldest = min(b.oldest, oldest)
		}
	})
	slices.Sort(due)
	for i, key := range due {
		hash := uint32(key >> 32)
		o.sweepPage(in, b, hash, uint32(key))
		if i+1 == len(due) || uint32(due[i+1]>>32) != hash { // a merge renumbers the pages of the bucket
			b.shrink(hash, b.head(hash), false)
		}
		o.trim(1)
	}
}

// sweepPage rewrites one page of a bucket without its expired rows. It keeps an expired row for which preventsPadding
// holds.
func (o *operator) sweepPage(in *input, b *buckets, hash, number uint32) {
	kept, load := o.buf[:0], b.head(hash).load
	for entries := b.read(hash, number).entries; entries != ""; {
		arrival := b.arrivalOf(entries)
		row, count, rest := b.next(entries)
		entries = rest
		switch {
		case arrival == 0:
			arrival = in.arrival(o.now)
		case in.expiryOf(arrival) > o.now:
		case in.Outer && b == in.rows && number == 0 && o.preventsPadding(in, hash, row, rowdata.View(kept), rest):
			arrival, count = in.arrival(o.now.Add(-in.TTL)), 1 // the next sweep checks it again
		default:
			load -= loadOf(row)
			if b == in.rows {
				o.updateIndexes(in, hash, row, retraction)
			}
			continue
		}
		kept, b.oldest = append(b.appendHeader(kept, row, count, arrival), row...), min(b.oldest, arrival)
	}
	b.write(hash, number, string(kept))
	b.head(hash).load, o.buf = load, kept
}

// preventsPadding reports whether an expired row of an outer input must stay. That is so if the parent may have a
// partner for it, and none of others, which are the remaining entries of its page, has its key. Expiry emits no padding
// for the parent's row. So if this row were removed, the next row of its key would retract padding that was never
// emitted.
func (o *operator) preventsPadding(in *input, hash uint32, row string, others ...string) bool {
	o.value = in.format.value(o.value, row, in.key)
	for _, entries := range others {
		for entries != "" {
			row, _, entries = in.rows.next(entries)
			if in.format.matches(row, in.key, o.value) {
				return false
			}
		}
	}
	return o.inputs[in.Parent].sideOn(in.ParentKeys).active().has(hash)
}

// renew gives all copies of a stored row another time of arrival.
func (b *buckets) renew(hash uint32, row string, arrival flow.Time) {
	var room [maxHeader]byte
	_, number := b.locate(hash, row)
	b.oldest = min(b.oldest, arrival)
	for p, at := b.edit(hash, number), 0; ; {
		from, to, count := b.find(p.entries[at:], row)
		if count == 0 {
			return
		}
		header := b.appendHeader(room[:0], row, count, arrival)
		if b.arrivalOf(p.entries[at+from:]) != arrival {
			p.splice(at+from, at+to-len(row), header)
		}
		at += from + len(header) + len(row)
	}
}
