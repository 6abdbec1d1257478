package state

import "unsafe"

// shard is the entries of one shard: an index over a pool of rows.
type shard struct {
	index index
	rows  pool
	arena *arena // nil: keys are in their rows
	row   *rowLayout
	keys  *KeyLayout
	empty unsafe.Pointer // a row that is none, to be read in the place of one
	near  byte           // takes what is read only to have it near

	// With a disk: the rows that were changed since the last incremental checkpoint, and the older changes that the disk does not have yet.
	tracked       bool
	dirty, saving bitset
}

const tagMask = 1<<32 - 1

// same reports whether row e is the entry of k, whose form in the arena is enc.
func (t *shard) same(e, k unsafe.Pointer, enc []byte) bool {
	if t.arena == nil {
		return t.keys.same(t.row.keyOf(e), k)
	}
	return t.sameBytes(*t.row.refOf(e), enc)
}

func (t *shard) sameBytes(r ref, enc []byte) bool {
	return r.len() == len(enc) && string(t.arena.get(r)) == string(enc)
}

// find returns the row of k, whose form in the arena is enc, or none.
func (t *shard) find(hash uint64, k unsafe.Pointer, enc []byte) uint32 {
	tag := hash & tagMask
	s, mark := t.index.segment(tag), markOf(tag)
	home := s.home(tag)
	for i := home; ; i++ {
		b := s.bucket(i)
		for slots := b.slots(mark); slots != 0; slots &= slots - 1 {
			at := slotOf(slots)
			if r := *b.row(at); b.mark(int(at)) == mark && t.same(t.rows.At(r), k, enc) {
				return r
			}
		}
		if b.overflowed() == 0 || i-home == s.mask { // rows may have gone on from every bucket
			return none
		}
	}
}

// add makes a row for k, which is not there.
func (t *shard) add(hash uint64, k unsafe.Pointer, enc []byte) (r uint32, v unsafe.Pointer) {
	r, v = t.rows.take()
	if t.arena == nil {
		if t.keys.word {
			*(*uint64)(t.row.keyOf(v)) = *(*uint64)(k)
		} else {
			copyBytes(t.row.keyOf(v), k, t.row.keySize)
		}
	} else {
		*t.row.arenaKeyOf(v) = arenaKey{t.arena.add(enc), uint32(hash & tagMask)}
	}
	t.index.add(hash&tagMask, r)
	t.touch(r)
	return r, v
}

// copyBytes copies memory without pointers.
func copyBytes(to, from unsafe.Pointer, n uintptr) {
	copy(unsafe.Slice((*byte)(to), n), unsafe.Slice((*byte)(from), n))
}

// remove deletes row r.
func (t *shard) remove(hash uint64, r uint32) {
	t.index.remove(hash&tagMask, r)
	if t.arena != nil {
		t.arena.dead += int64(t.row.refOf(t.rows.At(r)).len())
	}
	t.rows.release(r)
	if t.rows.n == 0 && len(t.index.dir) > 1 {
		t.index = newIndex(t.index.tags)
	}
	switch {
	case t.arena == nil:
	case t.rows.n == 0:
		*t.arena = arena{}
	case t.arena.wasteful():
		t.compact()
	}
}

// compact moves the living keys to a new arena. It is paid for by the deletes that made it necessary.
func (t *shard) compact() {
	fresh := new(arena)
	t.rows.live.all(func(r uint32) bool {
		k := t.row.refOf(t.rows.Write(r))
		*k = fresh.add(t.arena.get(*k))
		return true
	})
	t.arena = fresh
}

// key is the key of row e: in place, or read into scratch.
func (t *shard) key(e, scratch unsafe.Pointer) unsafe.Pointer {
	if t.arena == nil {
		return t.row.keyOf(e)
	}
	t.keys.read(t.arena.get(*t.row.refOf(e)), scratch)
	return scratch
}

// tags are the tags of rows. They are fetched side by side, as they lie anywhere.
func (t *shard) tags(rows []uint32, tags []uint64) {
	near := byte(0)
	for _, r := range rows {
		near += *(*byte)(unsafe.Add(t.rows.At(r), t.row.key))
	}
	t.near += near
	for i, r := range rows {
		e := t.rows.At(r)
		if t.arena != nil {
			tags[i] = uint64(t.row.arenaKeyOf(e).tag)
		} else {
			tags[i] = t.keys.hash(t.row.keyOf(e)) & tagMask
		}
	}
}

func (t *shard) reset() {
	t.index.reset()
	t.rows.reset()
	t.dirty, t.saving = nil, nil
	if t.arena != nil {
		*t.arena = arena{}
	}
}

// drop is reset that keeps no memory.
func (t *shard) drop() {
	t.rows.forget()
	t.dirty, t.saving = nil, nil
	t.index = newIndex(t.index.tags)
	if t.arena != nil {
		*t.arena = arena{}
	}
}

func (t *shard) bytes() int64 {
	b := t.index.bytes() + t.rows.bytes()
	if t.arena != nil {
		b += t.arena.bytes
	}
	return b
}

// scan is RawTable.scan, with rows for positions.
func (t *shard) scan(from uint32, budget int, write bool, visit func(k, v unsafe.Pointer) bool) (next uint32, left int, more bool) {
	var scratch unsafe.Pointer
	if t.arena != nil {
		scratch = t.keys.newKey()
	}
	for r := from; budget > 0; r++ {
		if r, budget = t.rows.live.next(r, budget); r == none || budget == 0 {
			return r, budget, true
		}
		e := t.rows.At(r)
		if write {
			e = t.rows.Write(r)
			t.touch(r)
		}
		budget--
		if !visit(t.key(e, scratch), e) {
			return r + 1, budget, false
		}
		from = r + 1
	}
	return from, 0, true
}
