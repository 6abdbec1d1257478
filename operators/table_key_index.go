package operators

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// keyIndex finds the entry of each key, many at once. It is made anew from the records when the operator is restored.
type keyIndex[K comparable] struct {
	typ   codec.Key[K]
	table *state.Table[K, keyEntry]
	cold  *coldRecords[K] // nil: all keys are in the table

	// Of the current records.
	keys   []K
	hashes []uint64
	at     []*keyEntry
	gone   []int32 // those whose entries have become empty
}

// noKeyEntry is the codec of entries, which are never written.
type noKeyEntry struct{}

func (noKeyEntry) Append(buf []byte, _ *keyEntry) ([]byte, error) { return buf, nil }
func (noKeyEntry) Read(buf []byte, _ *keyEntry) ([]byte, error)   { return buf, nil }
func (noKeyEntry) Fingerprint() string                            { return "present" }

func newKeyIndex[K comparable](typ codec.Key[K]) keyIndex[K] {
	return keyIndex[K]{
		typ: typ, table: state.NewTable[K, keyEntry](typ, noKeyEntry{}),
		keys: make([]K, BatchRecords), hashes: make([]uint64, BatchRecords), at: make([]*keyEntry, BatchRecords),
	}
}

// find looks up the first n of keys; keys that are new get an entry. at is valid until the next call or forget.
func (p *keyIndex[K]) find(n int) []*keyEntry {
	keys, hashes, at := p.keys[:n], p.hashes[:n], p.at[:n]
	p.typ.HashAll(keys, hashes)
	p.cold.bring(p.table.UpsertBatch(hashes, keys, at), hashes, keys, at)
	return at
}

// one is find for one key.
func (p *keyIndex[K]) one(k K) *keyEntry {
	p.keys[0] = k
	p.hashes[0] = p.typ.Hash(&p.keys[0])
	p.at[0] = p.cold.upsert(p.table, p.hashes[0], &p.keys[0])
	return p.at[0]
}

// forget deletes the current keys, the first n, whose entries are empty.
func (p *keyIndex[K]) forget(n int) {
	p.gone = p.gone[:0]
	for i, at := range p.at[:n] {
		if at.empty() {
			p.gone = append(p.gone, int32(i))
		}
	}
	for _, i := range p.gone {
		p.table.Delete(p.hashes[i], &p.keys[i])
	}
}

// inPieces gives what comes in to take, in pieces of no more than BatchRecords.
func inPieces[T any](in *Input[T], take func(values []T, times []flow.Time)) {
	at := make([]flow.Time, 1)
	in.Record = func(v *T, t flow.Time) {
		at[0] = t
		take(unsafe.Slice(v, 1), at)
	}
	in.Gather = true
	in.Many = func(values []T, times []flow.Time) {
		for ; len(values) > BatchRecords; values, times = values[BatchRecords:], times[BatchRecords:] {
			take(values[:BatchRecords], times[:BatchRecords])
		}
		take(values, times)
	}
}

// hashOf is the hash of a record's key, for who is not in a hurry. Other goroutines may call it.
func hashOf[K comparable, T any](typ codec.Key[K], key func(v *T) K) func(v *T) uint64 {
	return func(v *T) uint64 {
		k := key(v)
		return typ.Hash(&k)
	}
}

// expiryBuckets says when rows of a record store are over: rows that end at about the same time are in one bucket, which has one timer.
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
