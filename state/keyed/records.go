package keyed

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Records keeps whole records by key, in a chain for each of one or two sides. The operator puts the keys of a batch into Keys, calls Find,
// and works on the chains through the sides.
type Records[K comparable] struct {
	// Keys and Hashes are those of the current batch. Both have BatchKeys elements.
	Keys   []K
	Hashes []uint64

	index recordTable[K]
	at    []*Entry
	gone  []int32 // those whose entries have become empty

	expiry    *Expiry // nil: records are kept for ever
	watermark flow.Time
	keysDue   *timeservice.Timers[K, struct{}] // with a disk, in place of the buckets' chains: when a key has records that expire
}

// Open opens the records of sides in a Store, the left side first. Neither r nor a side may be copied afterwards. expiry is nil for records
// that stay until they are removed.
func (r *Records[K]) Open(s *Store, key codec.Key[K], expiry *Expiry, sides ...AnySide[K]) error {
	*r = Records[K]{
		Keys: make([]K, BatchKeys), Hashes: make([]uint64, BatchKeys), at: make([]*Entry, BatchKeys),
		expiry: expiry, watermark: s.cfg.Watermark,
	}
	r.index.open(s, key, sides...)
	layout := ""
	if expiry != nil {
		if layout = expiry.Layout; s.cfg.Cold != nil {
			r.keysDue = NewTimers(s, expiryTimers, key)
		}
	}
	spec := recordsSpec(s, key, layout, sides...)
	s.OnSnapshot(func(snap *state.Snapshot) {
		if r.index.snapshot(snap, spec, nil) && r.keysDue != nil {
			DerivedTimers(s, expiryTimers, r.keysDue, key).Snapshot(snap)
		}
	})
	return r.restore(s, spec)
}

func (r *Records[K]) restore(s *Store, spec state.TableSpec) error {
	stored, rest := s.cfg.Cold.Adoptable(s.cfg.Restore, spec)
	for _, runs := range stored {
		if err := r.index.adopt(runs); err != nil {
			return err
		}
	}
	if len(stored) > 0 && r.keysDue != nil {
		if err := DerivedTimers(s, expiryTimers, r.keysDue, r.index.typ).Restore(s.cfg.Restore); err != nil {
			return err
		}
	}
	for i, side := range r.index.sides {
		if err := side.restore(r, i, rest); err != nil {
			return err
		}
	}
	return s.strayError()
}

// Find looks up the first n of Keys, and sets their Hashes. New keys get an empty entry. The entries are valid until the next call on r.
func (r *Records[K]) Find(n int) []*Entry {
	keys, hashes, at := r.Keys[:n], r.Hashes[:n], r.at[:n]
	r.index.typ.HashAll(keys, hashes)
	r.index.find(hashes, keys, at)
	return at
}

// findOne is Find for one key.
func (r *Records[K]) findOne(k K) *Entry {
	r.Keys[0] = k
	r.Hashes[0] = r.index.typ.Hash(&r.Keys[0])
	r.at[0] = r.index.upsert(r.Hashes[0], &r.Keys[0])
	return r.at[0]
}

// Forget deletes those of the n keys of the last Find that have no records.
func (r *Records[K]) Forget(n int) {
	r.gone = r.gone[:0]
	for i, at := range r.at[:n] {
		if at.empty() {
			r.gone = append(r.gone, int32(i))
		}
	}
	for _, i := range r.gone {
		r.index.table.Delete(r.Hashes[i], &r.Keys[i])
	}
}

// Peek is the entry of a key, to be read.
func (r *Records[K]) Peek(key K) Entry { return r.index.peek(key) }
