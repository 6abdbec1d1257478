package state

import (
	"github.com/weirstream/weir/internal/blocks"
	"math/bits"
	"unsafe"
)

// hashTable is an open-addressing table whose rows lie where the hash of their key says, so that a look-up reads one line of memory
// instead of two, and a new key is written where it was looked for. It is for keys of one word and small values without pointers, in
// one shard, and does without what a pool offers: the order of insertion, numbers that rows keep, and deletion. RawTable
// that are asked for more go over to a shard (RawTable.toOrdered).
//
// A directory over segments grows as that of an index does: no growth moves more than one segment (I4).
type hashTable struct {
	row   *rowLayout
	hash  func(k unsafe.Pointer) uint64
	dir   []hashHome // 1<<depth of them
	shift uint8      // 32-depth
	segs  []hashSegment
	n     int
	zero  unsafe.Pointer // the row of key 0: in a slot that key says that it is free
	has0  bool
	now   uint32           // goes up at every freeze; segments of an older epoch may be held
	moves int              // goes up when rows have moved
	spare []unsafe.Pointer // full segments to be cleared and used
	sink  uint64
}

// hashHome is where the rows of some tags begin.
type hashHome struct {
	first unsafe.Pointer
	mask  uint32 // slots of the segment, less one
	seg   uint32
	shift uint8 // a tag's home slot is tag>>shift&mask
}

type hashSegment struct {
	first unsafe.Pointer
	slots uint32
	used  uint32
	epoch uint32
	depth uint8
}

const (
	segmentBits  = 11 // of the number of slots of a full segment
	firstSlots   = 16
	maxSlotBytes = 64
	// maxEmptyHomes bounds the directory for each segment: it takes keys whose hashes agree in many bits to come there.
	maxEmptyHomes = 64
)

// newHashTable makes an empty table that is ready for so many rows, or for as many as maxCleared bytes have room for.
func newHashTable(row *rowLayout, hash func(k unsafe.Pointer) uint64, rows int) *hashTable {
	most := 1 << (bits.Len(uint(maxCleared/row.Size)) - 1)
	room := min(max(min(rows, most)*8/5, firstSlots), most)
	depth := max(bits.Len(uint(room-1))-segmentBits, 0)
	size := uint32(1) << (bits.Len(uint(room-1)) - depth)
	t := &hashTable{row: row, hash: hash, shift: uint8(32 - depth), zero: row.Make(1)}
	t.segs, t.dir = make([]hashSegment, 1<<depth), make([]hashHome, 1<<depth)
	for i := range t.segs {
		t.segs[i] = hashSegment{first: row.Make(size), slots: size, depth: uint8(depth)}
		t.point(uint32(i), uint64(i)<<t.shift)
	}
	return t
}

// point has the directory know segment seg, whose tags begin like tag.
func (t *hashTable) point(seg uint32, tag uint64) {
	s := &t.segs[seg]
	span := uint64(1) << (32 - t.shift - s.depth)
	from := tag >> t.shift &^ (span - 1)
	h := hashHome{s.first, s.slots - 1, seg, 32 - s.depth - uint8(bits.Len32(s.slots-1))}
	for i := range span {
		t.dir[from+i] = h
	}
}

func (t *hashTable) keyOf(e unsafe.Pointer) *uint64 { return (*uint64)(unsafe.Add(e, t.row.key)) }

// find is the slot of a key, or the free one where it belongs.
func (t *hashTable) find(tag, key uint64) (e unsafe.Pointer, h *hashHome, found bool) {
	h = &t.dir[tag>>(t.shift&63)]
	for i := uint32(tag >> (h.shift & 63)); ; i++ {
		e = unsafe.Add(h.first, uintptr(i&h.mask)*t.row.Size)
		if k := *t.keyOf(e); k == key || k == 0 {
			return e, h, k == key
		}
	}
}

// get is the row of a key, or nil.
func (t *hashTable) get(hash, key uint64) unsafe.Pointer {
	if key == 0 {
		if t.has0 {
			return t.zero
		}
		return nil
	}
	if e, _, found := t.find(hash&tagMask, key); found {
		return e
	}
	return nil
}

// upsert is the row of a key, to be written. It reports failure when there are too many keys of one hash.
func (t *hashTable) upsert(hash, key uint64, cow bool) (e unsafe.Pointer, fresh, ok bool) {
	if key == 0 {
		fresh = !t.has0
		if fresh {
			t.has0 = true
			t.n++
		}
		return t.zero, fresh, true
	}
	tag := hash & tagMask
	for {
		e, h, found := t.find(tag, key)
		s := &t.segs[h.seg]
		switch {
		case cow && s.epoch != t.now:
			s.first, s.epoch = t.row.CopyOf(s.first, s.slots, s.slots), t.now
			t.point(h.seg, tag)
			t.moves++
		case found:
			return e, false, true
		case s.used*8 >= s.slots*5:
			if !t.grow(h.seg, tag) {
				return nil, false, false
			}
		default:
			*t.keyOf(e) = key
			s.used++
			t.n++
			return e, true, true
		}
	}
}

// grow doubles or splits a segment.
func (t *hashTable) grow(seg uint32, tag uint64) bool {
	t.moves++
	old := t.segs[seg]
	if old.slots < 1<<segmentBits {
		t.segs[seg] = hashSegment{first: t.row.Make(old.slots * 2), slots: old.slots * 2, epoch: t.now, depth: old.depth}
		t.point(seg, tag)
		t.move(old)
		return true
	}
	if old.depth == 32-t.shift {
		if len(t.dir) > maxEmptyHomes*len(t.segs) || t.shift <= segmentBits {
			return false
		}
		dir := make([]hashHome, 2*len(t.dir))
		for i, h := range t.dir {
			dir[2*i], dir[2*i+1] = h, h
		}
		t.dir, t.shift = dir, t.shift-1
	}
	fresh := func() hashSegment {
		return hashSegment{first: t.fullSegment(), slots: old.slots, epoch: t.now, depth: old.depth + 1}
	}
	half := uint64(1) << (31 - old.depth)
	t.segs[seg] = fresh()
	t.segs = append(t.segs, fresh())
	t.point(seg, tag&^half)
	t.point(uint32(len(t.segs)-1), tag|half)
	t.move(old)
	return true
}

// move enters the rows of a segment that is none any more.
func (t *hashTable) move(old hashSegment) {
	for i := range old.slots {
		from := unsafe.Add(old.first, uintptr(i)*t.row.Size)
		key := *t.keyOf(from)
		if key == 0 {
			continue
		}
		to, h, _ := t.find(t.hash(unsafe.Pointer(t.keyOf(from)))&tagMask, key)
		copyBytes(to, from, t.row.Size)
		t.segs[h.seg].used++
	}
}

// batch is RawTable.UpsertBatch.
func (t *hashTable) batch(hashes, keys []uint64, out []unsafe.Pointer, fresh []int32, cow bool) (_ []int32, ok bool) {
	moves := t.moves
	for at := 0; at < len(keys); at += probeKeys {
		to := min(at+probeKeys, len(keys))
		if fresh, ok = t.round(hashes[at:to], keys[at:to], out[at:to], fresh, at, cow); !ok {
			return fresh, false
		}
	}
	if t.moves != moves {
		for i, h := range hashes[:len(keys)] {
			out[i], _, _ = t.upsert(h, keys[i], false)
		}
	}
	return fresh, true
}

func (t *hashTable) round(hashes, keys []uint64, out []unsafe.Pointer, fresh []int32, at int, cow bool) (_ []int32, ok bool) {
	var home [probeKeys]unsafe.Pointer
	dir, shift, size, key, last := t.dir, t.shift&63, t.row.Size, t.row.key, t.row.Size-1
	hashes = hashes[:min(len(hashes), probeKeys)]
	for i, h := range hashes {
		tag := h & tagMask
		d := &dir[tag>>shift]
		home[i] = unsafe.Add(d.first, uintptr(uint32(tag>>(d.shift&63))&d.mask)*size)
	}
	sink := uint64(0)
	for _, e := range home[:len(hashes)] {
		sink += uint64(*(*byte)(e)) + uint64(*(*byte)(unsafe.Add(e, last)))
	}
	t.sink += sink
	moves := t.moves
	keys, out = keys[:len(hashes)], out[:len(hashes)]
	for i, h := range hashes {
		k := keys[i]
		if e := home[i]; *(*uint64)(unsafe.Add(e, key)) == k && k != 0 && !cow && t.moves == moves {
			out[i] = e
			continue
		}
		e, isNew, ok := t.upsert(h, k, cow)
		if !ok {
			return fresh, false
		}
		if out[i] = e; isNew {
			fresh = append(fresh, int32(at+i))
		}
	}
	return fresh, true
}

// scan is RawTable.scan. A position is a segment's number above that of a slot; the row of key 0 comes last.
func (t *hashTable) scan(from, budget int, visit func(k, v unsafe.Pointer) bool) (next int, done bool) {
	for seg := from >> segmentBits; seg < len(t.segs); seg++ {
		s := &t.segs[seg]
		for i := uint32(from & (1<<segmentBits - 1)); i < s.slots; i++ {
			e := unsafe.Add(s.first, uintptr(i)*t.row.Size)
			if *t.keyOf(e) == 0 {
				continue
			}
			if budget--; !visit(unsafe.Pointer(t.keyOf(e)), e) || budget <= 0 {
				return seg<<segmentBits + int(i) + 1, false
			}
		}
		from = 0
	}
	end := len(t.segs) << segmentBits
	if from <= end && t.has0 {
		visit(unsafe.Pointer(t.keyOf(t.zero)), t.zero)
	}
	return end + 1, true
}

// maxCleared bounds what reset clears at once: about a millisecond's worth. Larger tables clear their segments one by one, as they
// are needed again.
const maxCleared = 8 << 20

// reset deletes all keys and keeps the memory, unless a Frozen holds it. The order of the next rows must not follow from that
// (I6): so segments stay what they are in both cases.
func (t *hashTable) reset(cow bool) {
	if len(t.segs)<<segmentBits*int(t.row.Size) > maxCleared {
		fresh := newHashTable(t.row, t.hash, 0)
		if !cow {
			for i := range t.segs {
				fresh.spare = append(fresh.spare, t.segs[i].first)
			}
		}
		*t = *fresh
		return
	}
	for h := range t.dir {
		seg := t.dir[h].seg
		switch s := &t.segs[seg]; {
		case s.used == 0:
		case cow:
			s.first, s.epoch, s.used = t.row.Make(s.slots), t.now, 0
			t.point(seg, uint64(h)<<t.shift)
		default:
			clear(unsafe.Slice((*byte)(s.first), uintptr(s.slots)*t.row.Size))
			s.used = 0
		}
	}
	t.row.Clear(t.zero, 1)
	t.n, t.has0 = 0, false
}

// fullSegment is the memory of a segment that can be split.
func (t *hashTable) fullSegment() unsafe.Pointer {
	if n := len(t.spare); n > 0 {
		p := t.spare[n-1]
		t.spare = t.spare[:n-1]
		t.row.Clear(p, 1<<segmentBits)
		return p
	}
	return t.row.Make(1 << segmentBits)
}

// HeapBytes implements heapsize.Sizer.
func (t *hashTable) HeapBytes() int64 { return t.bytes() }

func (t *hashTable) bytes() int64 {
	b := int64(len(t.dir))*int64(unsafe.Sizeof(hashHome{})) + int64(len(t.spare)<<segmentBits)*int64(t.row.Size)
	for i := range t.segs {
		b += int64(t.segs[i].slots) * int64(t.row.Size)
	}
	return b
}

// freeze returns the rows as they are now, numbered as scan goes.
func (t *hashTable) freeze() frozenPool {
	t.now++
	f := frozenPool{n: t.n, Frozen: blocks.Frozen{Size: t.row.Size, Mask: 1<<segmentBits - 1, Shift: segmentBits}}
	for i := range t.segs {
		f.Base = append(f.Base, t.segs[i].first)
		f.slots = append(f.slots, t.segs[i].slots)
	}
	if t.has0 {
		f.Base, f.slots, f.has0 = append(f.Base, t.row.CopyOf(t.zero, 1, 1)), append(f.slots, 1), true
	}
	return f
}

// mark finds out which rows there are, which freeze has left to whoever writes them.
func (f *frozenPool) mark(row *rowLayout) {
	for b, n := range f.slots {
		for i := range n {
			r := uint32(b)<<segmentBits | i
			if *(*uint64)(row.keyOf(f.At(r))) != 0 || f.has0 && b == len(f.slots)-1 {
				f.live.set(r)
			}
		}
	}
	f.slots = nil
}
