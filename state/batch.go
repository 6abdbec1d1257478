package state

import (
	"slices"
	"unsafe"
)

// probeKeys is how many keys are looked up side by side: enough to keep all of a core's pending misses busy, few enough
// that what the first phase fetched is still near in the last.
const probeKeys = 128

// batchMemory is what UpsertBatch keeps from call to call.
type batchMemory struct {
	fresh []int32
	enc   []byte // the arena forms of a few keys, one after the other
	ends  []uint32
	sink  uint64 // takes the bytes that are read only to have them near
}

// probedRows is where the keys of one round of lanes are likely to be.
type probedRows struct {
	row [probeKeys]uint32         // or none
	at  [probeKeys]unsafe.Pointer // the row's memory, or something readable
}

// UpsertBatch does what Upsert does for each of len(out) keys, one after the other; the model tests hold it against a map. It has
// three paths, which differ in how keys are stored: probeWords for keys of one word, probeInline for others that lie in their
// rows, probeArena for keys of any length. Each goes in three phases: the home slots of all keys, then the rows these point to, then the
// comparing. What may miss the cache is read in loops of nothing else, so that a core has dozens of misses under way.
func (s *RawTable) UpsertBatch(hashes []uint64, keys unsafe.Pointer, out []unsafe.Pointer) (fresh []int32) {
	if s.cold != nil {
		return s.upsertCold(hashes, keys, out)
	}
	return s.upsertAll(hashes, keys, out)
}

func (s *RawTable) upsertAll(hashes []uint64, keys unsafe.Pointer, out []unsafe.Pointer) (fresh []int32) {
	s.batch.fresh = s.batch.fresh[:0]
	hashes = hashes[:len(out)]
	if s.loose {
		s.toHashTable()
	}
	if s.hashed != nil {
		fresh, ok := s.hashed.batch(hashes, unsafe.Slice((*uint64)(keys), len(out)), out, s.batch.fresh, s.cow())
		if s.batch.fresh = fresh; ok {
			return fresh
		}
		s.toOrdered() // and look for all of them again: what was made so far is there
		before := slices.Clone(fresh)
		return append(before, s.UpsertBatch(hashes, keys, out)...)
	}
	size := s.keys.size()
	for at := 0; at < len(out); at += probeKeys {
		to := min(at+probeKeys, len(out))
		if s.keys.word && !s.cow() {
			s.probeWords(hashes[at:to], unsafe.Slice((*uint64)(keys), to-at), out, at)
		} else if s.keys.inline {
			s.probeInline(hashes[at:to], keys, out, at)
		} else {
			s.probeArena(hashes[at:to], keys, out, at)
		}
		if to < len(out) {
			keys = unsafe.Add(keys, probeKeys*size)
		}
	}
	return s.batch.fresh
}

// probe finds the likely row of each hash by its mark alone and touches its memory.
func (s *RawTable) probe(hashes []uint64, l *probedRows) {
	n := min(len(hashes), probeKeys)
	hashes = hashes[:n]
	if len(s.shards) == 1 {
		s.shards[0].homes(hashes, l)
	} else {
		for i, h := range hashes {
			tag := h & tagMask
			seg := s.pick(h).index.segment(tag)
			l.at[i] = unsafe.Pointer(seg.bucket(seg.home(tag)))
		}
	}
	sink := uint64(0)
	for _, p := range l.at[:n] {
		sink += uint64(*(*byte)(p))
	}
	if len(s.shards) == 1 {
		s.shards[0].likely(hashes, l)
	} else {
		for i, h := range hashes {
			b := (*bucket)(l.at[i])
			slots := b.slots(markOf(h & tagMask))
			if l.row[i] = none; slots != 0 {
				r := *b.row(slotOf(slots))
				l.row[i], l.at[i] = r, s.pick(h).rows.At(r)
			}
		}
	}
	last := s.row.Size - 1
	for i, p := range l.at[:n] {
		if l.row[i] != none {
			sink += uint64(*(*byte)(p)) + uint64(*(*byte)(unsafe.Add(p, last)))
		}
	}
	s.batch.sink += sink
	if s.cold != nil {
		s.touchRows(hashes, &l.row)
	}
}

// touchRows makes the likely rows of hashes dirty. The few that are of other keys are written without need.
func (s *RawTable) touchRows(hashes []uint64, rows *[probeKeys]uint32) {
	if c := s.cold; !c.mirrored && !c.spilled && c.shared == 0 { // no row was ever saved, so all are dirty still
		return
	}
	for i, h := range hashes[:min(len(hashes), probeKeys)] {
		if rows[i] != none {
			s.pick(h).dirty.set(rows[i])
		}
	}
}

// homes are the home buckets of hashes.
func (t *shard) homes(hashes []uint64, l *probedRows) {
	dir, shift := t.index.dir, t.index.shift&63
	for i, h := range hashes[:min(len(hashes), probeKeys)] {
		tag := h & tagMask
		seg := &dir[tag>>shift]
		l.at[i] = unsafe.Pointer(seg.bucket(seg.home(tag)))
	}
}

func (t *shard) likely(hashes []uint64, l *probedRows) {
	rows := t.rows.View()
	for i, h := range hashes[:min(len(hashes), probeKeys)] {
		b := (*bucket)(l.at[i])
		slots := b.slots(markOf(h & tagMask))
		if l.row[i] = none; slots != 0 {
			r := *b.row(slotOf(slots))
			l.row[i], l.at[i] = r, rows.At(r)
		}
	}
}

func (s *RawTable) probeInline(hashes []uint64, keys unsafe.Pointer, out []unsafe.Pointer, at int) {
	var l probedRows
	s.probe(hashes, &l)
	key, size, cow := s.row.key, s.keys.size(), s.cow()
	for i, h := range hashes {
		k := unsafe.Add(keys, uintptr(i)*size)
		if l.row[i] != none {
			e := l.at[i]
			own := unsafe.Add(e, key)
			if s.keys.same(own, k) {
				if cow {
					e = s.pick(h).rows.Write(l.row[i])
				}
				out[at+i] = e
				continue
			}
		}
		if s.upsertLane(h, k, nil, out, at+i) {
			s.relocate(hashes, &l)
		}
	}
}

func (s *RawTable) probeArena(hashes []uint64, keys unsafe.Pointer, out []unsafe.Pointer, at int) {
	var l probedRows
	var encs [probeKeys][]byte
	s.encode(keys, encs[:len(hashes)])
	s.probe(hashes, &l)
	size, cow := s.keys.size(), s.cow()
	sink := uint64(0)
	for i, h := range hashes {
		if l.row[i] != none {
			sink += uint64(s.pick(h).arena.touch(*s.row.refOf(l.at[i])))
		}
	}
	s.batch.sink += sink
	for i, h := range hashes {
		if l.row[i] != none {
			e, t := l.at[i], s.pick(h)
			if t.sameBytes(*s.row.refOf(e), encs[i]) {
				if cow {
					e = t.rows.Write(l.row[i])
				}
				out[at+i] = e
				continue
			}
		}
		if s.upsertLane(h, unsafe.Add(keys, uintptr(i)*size), encs[i], out, at+i) {
			s.relocate(hashes, &l)
		}
	}
}

// encode sets encs[i] to the arena form of the i-th of keys.
func (s *RawTable) encode(keys unsafe.Pointer, encs [][]byte) {
	if s.keys.plain {
		for i, k := range unsafe.Slice((*string)(keys), len(encs)) {
			encs[i] = unsafe.Slice(unsafe.StringData(k), len(k))
		}
		return
	}
	b := &s.batch
	b.enc, b.ends = b.enc[:0], b.ends[:0]
	for i := range encs {
		_, b.enc = s.keys.arenaForm(b.enc, unsafe.Add(keys, uintptr(i)*s.keys.size()))
		b.ends = append(b.ends, uint32(len(b.enc)))
	}
	from := uint32(0)
	for i, end := range b.ends {
		encs[i] = b.enc[from:end]
		from = end
	}
}

// upsertLane is for keys that are new, or not where they were likely to be. It reports whether rows were moved to make room; out is right then, all the same.
func (s *RawTable) upsertLane(hash uint64, k unsafe.Pointer, enc []byte, out []unsafe.Pointer, i int) (moved bool) {
	t := s.pick(hash)
	if t.index.may(hash & tagMask) {
		if r := t.find(hash, k, enc); r != none {
			out[i] = t.rows.Write(r)
			t.touch(r)
			return false
		}
	}
	s.batch.fresh = append(s.batch.fresh, int32(i))
	if len(t.rows.Base) != 1 {
		_, out[i] = t.add(hash, k, enc)
		return false
	}
	first, rows := t.rows.Base[0], t.rows.Room
	_, out[i] = t.add(hash, k, enc)
	if t.rows.Base[0] == first {
		return false
	}
	movePointers(out, first, t.rows.Base[0], uintptr(rows)*s.row.Size)
	return true
}

// movePointers corrects the pointers into a block of rows that was moved because it was small.
func movePointers(out []unsafe.Pointer, from, to unsafe.Pointer, size uintptr) {
	low := uintptr(from)
	for i, v := range out {
		if p := uintptr(v); p >= low && p < low+size {
			out[i] = unsafe.Add(to, p-low)
		}
	}
}

// relocate finds the memory of the rows again.
func (s *RawTable) relocate(hashes []uint64, l *probedRows) {
	for i, h := range hashes {
		if l.row[i] != none {
			l.at[i] = s.pick(h).rows.At(l.row[i])
		}
	}
}
