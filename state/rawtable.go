package state

import (
	"fmt"
	"github.com/weirstream/weir/internal/blocks"
	"sync/atomic"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// RawTable is a Table whose types are forgotten: keys and values go in and out by pointers to them. It is shards side by side, one for each
// key group, that are frozen together; a Table of NewTable is the case of one group.
type RawTable struct {
	shards []shard
	groups flow.KeyGroupRange
	max    uint64 // how many key groups there are in all
	held   *atomic.Int32
	row    rowLayout
	keys   *KeyLayout
	value  ValueLayout
	image  bool // a row's key and value are written as they stand in memory
	batch  batchMemory
	hashed *hashTable // where the rows of loose tables are once there are many; else nil
	loose  bool
	cold   *coldRows // what memory has no room for; nil: all is in memory

	scratch unsafe.Pointer // a key of the arena, for a moment
}

// NewRawTable makes what NewTable does for keys and values of these forms.
func NewRawTable(keys *KeyLayout, value ValueLayout) *RawTable {
	return makeRawTable(keys, value, flow.KeyGroupRange{From: 0, To: 1}, 1, new(atomic.Int32))
}

// manyRows is from how many rows on a loose table has slots. Below that order costs nothing.
const manyRows = 256

// NewLooseRawTable makes a table for fast look-ups. From 256 rows on, scans have no fixed order and must not be mixed with inserts,
// and the first delete rebuilds the table.
func NewLooseRawTable(keys *KeyLayout, value ValueLayout) *RawTable {
	s := NewRawTable(keys, value)
	s.loose = keys.word && s.row.Type == nil && s.row.Size <= maxSlotBytes
	return s
}

// toHashTable moves rows to slots, if that is for them. Pointers to rows are not valid any more.
func (s *RawTable) toHashTable() {
	t := &s.shards[0]
	if s.hashed != nil || t.rows.n < manyRows {
		return
	}
	to := newHashTable(&s.row, s.keys.hash, 0)
	t.scan(0, t.rows.n+len(t.rows.live)+1, false, func(k, v unsafe.Pointer) bool {
		e, _, ok := to.upsert(s.keys.hash(k), *(*uint64)(k), false)
		if ok {
			copyBytes(e, v, s.row.valSize)
		}
		s.loose = s.loose && ok
		return ok
	})
	if s.loose {
		s.hashed = to
		t.drop()
	}
}

// toOrdered moves rows from slots to the shard, which can do more.
func (s *RawTable) toOrdered() {
	old := s.hashed
	s.hashed, s.loose = nil, false
	old.scan(0, old.n+1, func(k, v unsafe.Pointer) bool {
		to, _ := s.Upsert(s.keys.hash(k), k)
		copyBytes(to, v, s.row.valSize)
		return true
	})
}

// NewKeyedRawTable makes what NewKeyedTable does for keys and values of these forms.
func NewKeyedRawTable(keys *KeyLayout, value ValueLayout, groups flow.KeyGroupRange, max int) *RawTable {
	return makeRawTable(keys, value, groups, max, new(atomic.Int32))
}

// newRawTable makes an empty RawTable. held counts those who have frozen it, and what is frozen together with it.
func newRawTable[K comparable](key codec.Key[K], value ValueLayout, groups flow.KeyGroupRange, max int, held *atomic.Int32) *RawTable {
	return makeRawTable(KeyLayoutOf(key), value, groups, max, held)
}

func makeRawTable(keys *KeyLayout, value ValueLayout, groups flow.KeyGroupRange, max int, held *atomic.Int32) *RawTable {
	s := &RawTable{
		shards: make([]shard, groups.Len()), groups: groups, max: uint64(max), held: held,
		row: newRowLayout(keys, &value), keys: keys, value: value,
		image: keys.image && value.image,
	}
	if !keys.inline {
		s.scratch = keys.newKey()
	}
	empty := s.row.Make(1)
	for i := range s.shards {
		t := &s.shards[i]
		t.keys, t.row, t.empty = keys, &s.row, empty
		t.index = newIndex(t.tags)
		if !keys.inline {
			t.arena = new(arena)
		}
		t.rows.Array = blocks.New(s.row.Cells, held, value.cloneOf(&t.rows.live))
	}
	return s
}

// shardOf is the number of the shard that keys of this hash are in.
func (s *RawTable) shardOf(hash uint64) int { return int((hash>>32)*s.max>>32) - s.groups.From }

// cow reports whether a Frozen is alive.
func (s *RawTable) cow() bool { return s.held.Load() > 0 }

func (s *RawTable) pick(hash uint64) *shard { return &s.shards[s.shardOf(hash)] }

// enc is the ValueLayout of k in the arena; nil when there is none.
func (s *RawTable) enc(k unsafe.Pointer) []byte {
	if s.keys.inline {
		return nil
	}
	var b []byte
	b, s.batch.enc = s.keys.arenaForm(s.batch.enc[:0], k)
	return b
}

// Len is the number of keys in memory.
func (s *RawTable) Len() int {
	if s.hashed != nil {
		return s.hashed.n
	}
	n := 0
	for i := range s.shards {
		n += s.shards[i].rows.n
	}
	return n
}

// Get is Table.Get.
func (s *RawTable) Get(hash uint64, k unsafe.Pointer) unsafe.Pointer {
	if s.hashed != nil {
		return s.hashed.get(hash, *(*uint64)(k))
	}
	if s.cold != nil {
		s.cold.reading.Lookups++
	}
	t := s.pick(hash)
	if r := t.find(hash, k, s.enc(k)); r != none {
		return t.rows.At(r)
	}
	if s.cold != nil {
		return s.warm(hash, k)
	}
	return nil
}

// Upsert is Table.Upsert.
func (s *RawTable) Upsert(hash uint64, k unsafe.Pointer) (v unsafe.Pointer, fresh bool) {
	if s.loose {
		s.toHashTable()
	}
	if s.cold != nil {
		s.cold.asked()
	}
	if s.hashed != nil {
		if e, fresh, ok := s.hashed.upsert(hash, *(*uint64)(k), s.cow()); ok {
			return e, fresh
		}
		s.toOrdered()
	}
	t, enc := s.pick(hash), s.enc(k)
	if r := t.find(hash, k, enc); r != none {
		t.touch(r)
		return t.rows.Write(r), false
	}
	_, v = t.add(hash, k, enc)
	if s.cold != nil {
		s.cold.news++
		return v, !s.fetch(hash, k, v)
	}
	return v, true
}

// Delete is Table.Delete.
func (s *RawTable) Delete(hash uint64, k unsafe.Pointer) bool {
	if s.hashed != nil {
		s.toOrdered()
	}
	if s.cold != nil {
		s.cold.asked()
	}
	t := s.pick(hash)
	r := t.find(hash, k, s.enc(k))
	onDisk := s.cold != nil && s.forget(hash, k, r) // first, as k may lie in the row
	if r != none {
		t.remove(hash, r)
	}
	return onDisk || r != none
}

// Read is Table.Read.
func (s *RawTable) Read(from, budget int, visit func(k, v unsafe.Pointer) bool) (next int, done bool) {
	return s.scan(from, budget, false, visit)
}

// scan goes through the shards; a position is a shard's number above a row.
func (s *RawTable) scan(from, budget int, write bool, visit func(k, v unsafe.Pointer) bool) (next int, done bool) {
	if s.hashed != nil {
		if !write {
			return s.hashed.scan(from, budget, visit)
		}
		s.toOrdered()
	}
	if s.cold == nil {
		return s.scanShards(from, budget, write, visit)
	}
	if s.cold.spilled {
		next, done = s.scanCold(from, budget, write, visit)
	} else {
		next, done = s.scanShards(from, budget, write, visit)
	}
	s.cold.pinned = !done
	return next, done
}

func (s *RawTable) scanShards(from, budget int, write bool, visit func(k, v unsafe.Pointer) bool) (next int, done bool) {
	var more bool
	i, r := from>>32, uint32(from)
	for ; i < len(s.shards); i, r = i+1, 0 {
		r, budget, more = s.shards[i].scan(r, budget, write, visit)
		if r != none && (budget <= 0 || !more) {
			return i<<32 | int(r), i == len(s.shards)-1 && r >= s.shards[i].rows.end
		}
	}
	return len(s.shards) << 32, true
}

// Reset deletes all keys and keeps the memory for the next ones.
func (s *RawTable) Reset() {
	if s.hashed != nil {
		s.hashed.reset(s.cow())
		return
	}
	for i := range s.shards {
		s.shards[i].reset()
	}
	if s.cold != nil {
		s.resetCold()
	}
}

// Reserve makes an empty table ready for n keys, so that it need not grow on the way there.
func (s *RawTable) Reserve(n int) {
	switch {
	case s.cold != nil || s.hashed != nil || s.Len() > 0:
	case s.loose && n >= manyRows:
		s.hashed = newHashTable(&s.row, s.keys.hash, n)
	default:
		for i := range s.shards {
			s.shards[i].index.reserve(n / len(s.shards))
		}
	}
}

// Bytes is the memory in use: what rows, keys and index take, but not what values point to.
func (s *RawTable) Bytes() int64 {
	var n int64
	if s.hashed != nil {
		n = s.hashed.bytes()
	}
	for i := range s.shards {
		n += s.shards[i].bytes()
	}
	return n
}

// Format names what is written of the table: EntriesFormat.
func (s *RawTable) Format() string { return entriesFormat(s.keys.codec, s.value.codec) }

// Groups is the key groups that the table was made for.
func (s *RawTable) Groups() flow.KeyGroupRange { return s.groups }

// Snapshot freezes the table now, and has it written as sections of sec's operator and name.
func (s *RawTable) Snapshot(snap *Snapshot, sec Section) {
	sec.Format = s.Format()
	s.SnapshotBehind(snap, sec, nil, int(s.max))
}

// SnapshotBehind is Snapshot for sections of a format of their own, in which head stands in front of what Load reads. A table that is not
// keyed is cut into the key groups of maxParallelism.
func (s *RawTable) SnapshotBehind(snap *Snapshot, sec Section, head []byte, maxParallelism int) {
	sec.Kind = Keyed
	if s.Share(snap, RowsSpec(sec, s.groups, int(s.max)), head) {
		return
	}
	if s.cold != nil && s.cold.spilled {
		s.snapshotCold(snap, sec, head)
		return
	}
	if s.Len() == 0 {
		return
	}
	f := s.Freeze(maxParallelism)
	snap.Add(func(w *SnapshotWriter) error { return f.write(w, sec, head) })
}

// Restore adds the entries of all sections of this state that lie in the table's key groups.
// Runs of an incremental checkpoint are adopted, and their values are read when they are asked for.
func (s *RawTable) Restore(r *Restore, operator, name string) error {
	if s.cold != nil {
		var tables []*StoredTable
		tables, r = s.cold.Adoptable(r, RowsSpec(Section{Operator: operator, Name: name, Format: s.Format()}, s.groups, int(s.max)))
		if err := s.Adopt(tables...); err != nil {
			return err
		}
	}
	return s.Convert(r, operator, name)
}

// Convert is Restore that reads every value now. It is for a codec that reads an older form only during this call.
func (s *RawTable) Convert(r *Restore, operator, name string) error {
	if s.cold != nil {
		s.Name(operator, name)
		s.cold.loading = true
		defer func() { s.cold.loading = false }()
	}
	return r.entries(operator, name, s.Format(), s.groups, func(group int, body []byte, changed Hashes) error {
		return s.load(group-s.groups.From, body, changed.of(group, int(s.max)))
	})
}

// Load adds the entries of one body written by a Frozen. Keys and values do not keep body alive if they are pointer-free.
// After an error some entries were added.
func (s *RawTable) Load(body []byte) error { return s.load(-1, body, nil) }

// load adds the entries of body whose keys have not changed since. They must all be of one shard when that is not -1.
func (s *RawTable) load(shard int, body []byte, changed Hashes) error {
	n, rest, err := readCount(body)
	if err != nil {
		return err
	}
	k, scratch := s.keys.newKey(), s.value.New()
	for i := range n {
		if s.cold != nil && i%loadedRows == 0 {
			s.cold.makeRoom()
		}
		if rest, err = s.keys.codec.read(rest, k); err != nil {
			return fmt.Errorf("%w: key of entry %d of %d: %w", ErrDamaged, i, n, err)
		}
		hash := s.keys.hash(k)
		if changed.Has(hash) {
			if rest, err = s.value.codec.read(rest, s.value.New()); err != nil {
				return fmt.Errorf("%w: old value of entry %d of %d: %w", ErrDamaged, i, n, err)
			}
			continue
		}
		var v unsafe.Pointer
		fresh := false
		g := s.shardOf(hash)
		here := g >= 0 && g < len(s.shards) && (shard < 0 || g == shard)
		if here && s.cold != nil && s.cold.loading && s.cold.spilled && !s.keys.hasNaN(k) {
			if rest, err = s.loadCold(hash, k, scratch, rest); err != nil {
				return fmt.Errorf("%w: value of entry %d of %d: %w", ErrDamaged, i, n, err)
			}
			continue
		}
		if here {
			v, fresh = s.Upsert(hash, k)
		}
		switch {
		case fresh:
		case s.keys.hasNaN(k):
			_, v = s.add(max(shard, 0), hash, k)
		case !here:
			return fmt.Errorf("%w: entry %d of %d has a key of key group %d", ErrDamaged, i, n, s.groups.From+g)
		default:
			return fmt.Errorf("%w: entry %d of %d has a duplicate key", ErrDamaged, i, n)
		}
		if rest, err = s.value.codec.read(rest, v); err != nil {
			s.Delete(hash, k)
			return fmt.Errorf("%w: value of entry %d of %d: %w", ErrDamaged, i, n, err)
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: %d extra bytes after the last of %d entries", ErrDamaged, len(rest), n)
	}
	return nil
}

// loadedRows is how many rows are loaded between two looks at the memory.
const loadedRows = 256

// What follows is for the handles of user functions, which find rows by shard and number. A row keeps its number while it
// lives.

// find is the row of k, or none.
func (s *RawTable) find(shard int, hash uint64, k unsafe.Pointer) uint32 {
	return s.shards[shard].find(hash, k, s.enc(k))
}

func (s *RawTable) add(shard int, hash uint64, k unsafe.Pointer) (uint32, unsafe.Pointer) {
	return s.shards[shard].add(hash, k, s.enc(k))
}

func (s *RawTable) remove(shard int, r uint32) {
	t := &s.shards[shard]
	t.remove(s.keys.hash(t.key(t.rows.At(r), s.scratch)), r)
}

func (s *RawTable) at(shard int, r uint32) unsafe.Pointer { return s.shards[shard].rows.At(r) }

func (s *RawTable) write(shard int, r uint32) unsafe.Pointer { return s.shards[shard].rows.Write(r) }

// key is the key of a row, which may lie in scratch.
func (s *RawTable) key(shard int, r uint32, scratch unsafe.Pointer) unsafe.Pointer {
	t := &s.shards[shard]
	return t.key(t.rows.At(r), scratch)
}

func (s *RawTable) live(shard int) bitset { return s.shards[shard].rows.live }
