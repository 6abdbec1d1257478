package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"github.com/weirstream/weir/internal/blocks"
	"iter"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// Map is a map from K to V per key. The entries of all keys are in one table, and those of one key know each other in
// the order of their insertion.
type Map[K comparable, V any] struct{ m *maps }

// NewMap declares a Map. WithCodec is for its values.
func NewMap[K comparable, V any](r Registry, name string, opts ...Option) Map[K, V] {
	b, o := r.StateBackend(), apply(opts)
	c, err := codecFor[V](o)
	key, keyErr := codec.KeyFor[K]()
	if keyErr != nil {
		key = codec.Key[K]{Codec: noCodec[K]{}}
	}
	var e mapEntry[V]
	value := FormOf(c)
	m := &maps{
		b: b, id: name, key: &typedCodec[K]{key.Codec}, codec: value.codec, value: value, life: o.life,
		heads: newColumns(b, FormOf[mapHead](nil)), stamps: newStamps(b, o.life),
		val: unsafe.Offsetof(e.val), probe: unsafe.Pointer(new(owned[K])), own: unsafe.Offsetof(owned[K]{}.key),
	}
	m.rows = newRawTable(ownedKey(key), value.Within(reflect.TypeOf(e), m.val), b.groups, b.max, b.held)
	if b.cold != nil && !o.life.on() && key.Normalize == nil { // on the disk, keys are equal if their bytes are
		m.long = b.cold.newLongLists()
	}
	b.declare(m, err, keyErr)
	return Map[K, V]{m}
}

// seek sets the key that is looked for in the map at hand. That is found first: reading it from a disk needs the variable, too.
func (h Map[K, V]) seek(s *Scope, k K) {
	s.find()
	(*owned[K])(h.m.probe).key = k
}

// Get returns the value of k in the map of the key at hand. What it refers to must not be changed.
func (h Map[K, V]) Get(s Scoped, k K) (V, bool) {
	sc := h.m.b.scope(s)
	h.seek(sc, k)
	r := h.m.find(sc)
	if r == none {
		if v := h.m.getFront(sc); v != nil {
			return *(*V)(v), true
		}
		return *new(V), false
	}
	if h.m.life.onRead {
		h.m.stamps[sc.shard].update(r, sc, false)
	}
	return *(*V)(h.m.valueAt(sc.shard, r)), true
}

// Put sets the value of k. What v refers to must not be changed afterwards. A key that is there keeps its place.
func (h Map[K, V]) Put(s Scoped, k K, v V) {
	sc := h.m.b.scope(s)
	h.seek(sc, k)
	r := h.m.find(sc)
	fresh := r == none
	if fresh {
		if f, at, ok := h.m.locate(sc); ok {
			onDisk := v // only this copy escapes to the heap
			h.m.putFront(sc, f, at, unsafe.Pointer(&onDisk))
			return
		}
		r = h.m.insert(sc.shard, sc.make())
	}
	*(*V)(unsafe.Add(h.m.rows.write(sc.shard, r), h.m.val)) = v
	if h.m.stamps != nil {
		h.m.stamps[sc.shard].update(r, sc, fresh)
	}
	if fresh && h.m.long != nil {
		h.m.shedIfDue(sc.shard, sc.row)
	}
}

// Delete removes k and reports whether it was there.
func (h Map[K, V]) Delete(s Scoped, k K) bool {
	sc := h.m.b.scope(s)
	h.seek(sc, k)
	r := h.m.find(sc)
	if r == none {
		return h.m.deleteFront(sc)
	}
	h.m.refill(sc)
	h.m.unlink(sc, r)
	return true
}

// Len is the number of entries of the key at hand. With a time to live it has to count them.
func (h Map[K, V]) Len(s Scoped) int {
	sc := h.m.b.scope(s)
	head := h.m.head(sc)
	if head == nil || h.m.stamps == nil {
		if head == nil {
			return 0
		}
		return int(head.n) + h.m.front(sc).n
	}
	n := 0
	for r := head.first; r != none; r = h.m.links(sc.shard, r).next {
		if !h.m.dead(sc, r) {
			n++
		}
	}
	return n
}

// All goes through the map of the key at hand in the order of insertion. The loop's body may delete the entry at hand;
// after it has deleted others, the loop may end early.
func (h Map[K, V]) All(s Scoped) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		h.m.all(h.m.b.scope(s), func(k, v unsafe.Pointer) bool { return yield(*(*K)(k), *(*V)(v)) })
	}
}

// Clear removes all entries of the key at hand.
func (h Map[K, V]) Clear(s Scoped) {
	sc := h.m.b.scope(s)
	if head := h.m.head(sc); head != nil {
		h.m.dropFront(sc)
		for r, n := head.first, head.n; n > 0; n-- {
			next := h.m.links(sc.shard, r).next
			h.m.unlink(sc, r)
			r = next
		}
	}
}

// owned is a key of the map that the directory's row owner has.
type owned[K comparable] struct {
	owner uint32
	key   K
}

// mapHead is what the directory's row has of a map: never an empty one.
type mapHead struct{ first, last, n uint32 }

// mapEntry is a row of maps.
type mapEntry[V any] struct {
	_   mapLinks // read without the type
	val V
}

type mapLinks struct{ prev, next uint32 } // or none

type maps struct {
	b       *Backend
	id      string
	key     memoryCodec
	codec   memoryCodec
	value   ValueLayout
	val     uintptr // where in a row the value is
	life    lifetime
	heads   []column  // of mapHead
	rows    *RawTable // of mapEntry, by owned keys
	stamps  []stamps  // of entries
	cursor  cursor
	version int            // goes up when entries are removed
	probe   unsafe.Pointer // the owned key that is being looked for: a variable that is there already
	own     uintptr        // where in it the map's key is
	long    *longLists     // nil: every map is in memory or on the disk as a whole
	// edits counts changes of fronts, and refills the entries that came back from one.
	edits, refills int
}

func (m *maps) head(s *Scope) *mapHead { return (*mapHead)(m.heads[s.shard].get(s.find())) }

func (m *maps) links(shard int, r uint32) *mapLinks { return (*mapLinks)(m.rows.at(shard, r)) }

// relink is links, to be written.
func (m *maps) relink(shard int, r uint32) *mapLinks { return (*mapLinks)(m.rows.write(shard, r)) }

func (m *maps) valueAt(shard int, r uint32) unsafe.Pointer {
	return unsafe.Add(m.rows.at(shard, r), m.val)
}

// aim makes the key that is looked for one of owner, and returns its hash.
func (m *maps) aim(owner uint32) uint64 {
	*(*uint32)(m.probe) = owner
	return m.rows.keys.hash(m.probe)
}

// find is the entry of the key that is looked for in the map at hand, or none.
func (m *maps) find(s *Scope) uint32 {
	owner := s.find()
	if owner == none {
		return none
	}
	r := m.rows.find(s.shard, m.aim(owner), m.probe)
	if r != none && m.stamps != nil && m.dead(s, r) {
		m.unlink(s, r)
		return none
	}
	return r
}

// dead reports whether entry r has expired.
func (m *maps) dead(s *Scope, r uint32) bool {
	return m.life.expired(m.stamps[s.shard].get(r), s.time(m.life))
}

// insert makes an entry for the key that is looked for, which is not there, behind the others of owner.
func (m *maps) insert(shard int, owner uint32) uint32 {
	r, v := m.rows.add(shard, m.aim(owner), m.probe)
	e := (*mapLinks)(v)
	h, fresh := m.heads[shard].put(owner)
	head := (*mapHead)(h)
	if fresh {
		m.b.keys.use(shard, owner)
		*head = mapHead{first: r, last: none}
	}
	e.prev, e.next = head.last, none
	if head.last != none {
		m.relink(shard, head.last).next = r
	}
	head.last = r
	head.n++
	return r
}

// unlink removes entry r of the map at hand.
func (m *maps) unlink(s *Scope, r uint32) {
	if m.remove(s.shard, s.row, r) {
		s.row = none
	}
}

// remove removes entry r of owner and reports whether that freed owner.
func (m *maps) remove(shard int, owner, r uint32) bool {
	m.version++
	e := *m.links(shard, r)
	h, _ := m.heads[shard].put(owner)
	head := (*mapHead)(h)
	if e.prev == none {
		head.first = e.next
	} else {
		m.relink(shard, e.prev).next = e.next
	}
	if e.next == none {
		head.last = e.prev
	} else {
		m.relink(shard, e.next).prev = e.prev
	}
	m.rows.remove(shard, r)
	if head.n--; head.n > 0 {
		return false
	}
	m.heads[shard].drop(owner)
	return m.b.keys.disuse(shard, owner)
}

func (m *maps) all(s *Scope, yield func(k, v unsafe.Pointer) bool) {
	if m.head(s) != nil && m.long != nil {
		m.long.loops++
		defer func() { m.long.loops-- }()
		if !m.allOfFront(s, yield) {
			return
		}
	}
	shard, owner, refills := s.shard, s.find(), m.refills
	head := m.head(s)
	if head == nil {
		return
	}
	for r := head.first; r != none; {
		e := *m.links(shard, r)
		if m.stamps == nil || !m.dead(s, r) {
			if m.life.onRead {
				m.stamps[shard].update(r, s, false)
			}
			k := unsafe.Add(m.rows.key(shard, r, m.probe), m.own)
			version := m.version
			if !yield(k, m.valueAt(shard, r)) || m.version != version && (m.refills != refills || !m.owns(shard, owner, e.next)) {
				return
			}
		}
		r = e.next
	}
}

// owner is whose entry r is.
func (m *maps) owner(shard int, r uint32) uint32 { return *(*uint32)(m.rows.key(shard, r, m.probe)) }

// owns reports whether r is an entry of owner.
func (m *maps) owns(shard int, owner, r uint32) bool {
	return m.rows.live(shard).has(r) && m.owner(shard, r) == owner
}

func (m *maps) name() string { return m.id }
func (m *maps) format() string {
	return "map1(" + m.key.fingerprint() + "," + m.codec.fingerprint() + ")"
}
func (m *maps) lifetime() lifetime { return m.life }

func (m *maps) drop(shard int) {
	m.heads[shard].forget()
	m.rows.shards[shard].drop()
	if m.stamps != nil {
		m.stamps[shard].Drop()
	}
	m.version++
}

func (m *maps) referred(from int) int64 {
	return m.value.referred(from, len(m.heads), m.rows.live, m.valueAt)
}

func (m *maps) bytes() int64 {
	n := m.rows.Bytes()
	for i := range m.heads {
		n += m.heads[i].bytes()
	}
	for i := range m.stamps {
		n += m.stamps[i].Bytes()
	}
	if m.long != nil {
		n += int64(len(m.long.fronts)) * frontBytes
	}
	return n
}

func (m *maps) load(shard int, r uint32, f flags, buf []byte, now flow.Time) (rest []byte, alive bool, err error) {
	n, rest, err := readLength(buf)
	if err != nil {
		return rest, false, err
	}
	if m.heads[shard].has.has(r) {
		return rest, false, errTwice
	}
	for i := range n {
		var at flow.Time
		if at, rest, err = f.readStamp(rest, now); err != nil {
			return rest, alive, err
		}
		if rest, err = m.key.read(rest, unsafe.Add(m.probe, m.own)); err != nil {
			return rest, alive, fmt.Errorf("key of element %d of %d: %w", i, n, err)
		}
		if m.b.outlived(m, at, now) {
			if rest, err = m.codec.read(rest, m.value.New()); err != nil { // only to be skipped
				return rest, alive, fmt.Errorf("value of element %d of %d: %w", i, n, err)
			}
			continue
		}
		e := m.rows.find(shard, m.aim(r), m.probe)
		if e != none && !m.rows.keys.hasNaN(m.probe) {
			return rest, alive, fmt.Errorf("key of element %d of %d: %w", i, n, errTwice)
		}
		if e == none {
			e = m.insert(shard, r)
		} // else older releases kept each value of a NaN, and the last one counts
		if m.stamps != nil { // before the value, so that an error leaves no entry without a stamp
			m.stamps[shard].mark(e, at)
		}
		if rest, err = m.codec.read(rest, m.valueAt(shard, e)); err != nil {
			return rest, alive, fmt.Errorf("value of element %d of %d: %w", i, n, err)
		}
		alive = true
	}
	return rest, alive, nil
}

func (m *maps) skip(f flags, buf []byte) (rest []byte, err error) {
	return f.skipElements(buf, func(buf []byte) ([]byte, error) {
		buf, err := m.key.read(buf, unsafe.Add(m.probe, m.own))
		if err != nil {
			return buf, err
		}
		return m.codec.read(buf, m.value.New())
	})
}

func (m *maps) sweep(now flow.Time, budget int) {
	m.cursor.advance(len(m.heads), budget, m.rows.live, func(shard int, r uint32) {
		if m.life.expired(m.stamps[shard].get(r), now) {
			m.remove(shard, m.owner(shard, r), r)
		}
	})
}

type frozenMaps struct {
	heads  []frozenColumn
	rows   *frozenRows
	stamps []blocks.Frozen
	key    memoryCodec
	value  ValueLayout
	codec  memoryCodec
	val    uintptr
	life   lifetime
	now    flow.Time
	probe  unsafe.Pointer // an owned key, for a moment
	own    uintptr
}

func (m *maps) freeze(now flow.Time, from, to int) frozenState {
	f := &frozenMaps{
		heads: make([]frozenColumn, len(m.heads)), rows: m.rows.freezeShards(m.b.max, from, to),
		stamps: freezeStamps(m.stamps, from, to), key: m.key, value: m.value, codec: m.codec, val: m.val, life: m.life, now: now,
		probe: m.rows.keys.newKey(), own: m.own,
	}
	for i := from; i < to; i++ {
		f.heads[i] = m.heads[i].freeze()
	}
	return f
}

func (f *frozenMaps) release(shard int) {
	f.heads[shard], f.rows.shards[shard] = frozenColumn{}, frozenShard{}
	releaseStamps(f.stamps, shard)
}

func (f *frozenMaps) flags() flags { return f.life.flags() }

func (f *frozenMaps) dead(shard int, r uint32) bool {
	return f.life.on() && f.life.expired(stampAt(&f.stamps[shard], r), f.now)
}

// count is how many entries a map has that have not expired.
func (f *frozenMaps) count(shard int, head *mapHead) (n uint64) {
	if !f.life.on() {
		return uint64(head.n)
	}
	for r := head.first; r != none; r = (*mapLinks)(f.rows.at(shard, r)).next {
		if !f.dead(shard, r) {
			n++
		}
	}
	return n
}

func (f *frozenMaps) each(shard int, visit func(r uint32) bool) {
	f.heads[shard].has.all(func(r uint32) bool { return !f.alive(shard, r) || visit(r) })
}

func (f *frozenMaps) alive(shard int, r uint32) bool {
	return f.heads[shard].has.has(r) && f.count(shard, (*mapHead)(f.heads[shard].At(r))) > 0
}

func (f *frozenMaps) prune(payload []byte) ([]byte, error) {
	return f.life.prune(payload, f.now, func(buf []byte) ([]byte, error) {
		buf, err := f.key.read(buf, unsafe.Add(f.probe, f.own))
		if err != nil {
			return buf, err
		}
		return f.codec.read(buf, f.value.New())
	})
}

func (f *frozenMaps) appendPayload(buf []byte, shard int, owner uint32) (_ []byte, err error) {
	head := (*mapHead)(f.heads[shard].At(owner))
	buf = binary.AppendUvarint(buf, f.count(shard, head))
	for r := head.first; r != none; {
		e := f.rows.at(shard, r)
		if !f.dead(shard, r) {
			if f.life.on() {
				buf = appendStamp(buf, stampAt(&f.stamps[shard], r))
			}
			if buf, err = f.key.append(buf, unsafe.Add(f.rows.key(shard, r, f.probe), f.own)); err != nil {
				return buf, err
			}
			if buf, err = f.codec.append(buf, unsafe.Add(e, f.val)); err != nil {
				return buf, err
			}
		}
		r = (*mapLinks)(e).next
	}
	return buf, nil
}

func hashOwned[K comparable](key *codec.Key[K], o *owned[K]) uint64 {
	return flow.HashUint64(key.Hash(&o.key) ^ uint64(o.owner)<<32)
}

// ownedKey makes keys of owned keys, for a table of this process only: nothing of owners is ever written.
func ownedKey[K comparable](key codec.Key[K]) codec.Key[owned[K]] {
	k := codec.Key[owned[K]]{
		Codec:  ownedCodec[K]{key.Codec},
		Hash:   func(o *owned[K]) uint64 { return hashOwned(&key, o) },
		Inline: key.Inline,
	}
	if key.Normalize != nil {
		k.Normalize = func(o owned[K]) owned[K] { return owned[K]{o.owner, key.Normalize(o.key)} }
		k.Compare = func(a, b *owned[K]) int { return cmp.Or(cmp.Compare(a.owner, b.owner), key.Compare(&a.key, &b.key)) }
	}
	return k
}

// ownedCodec is the ValueLayout of owned keys in the arena.
type ownedCodec[K comparable] struct{ key flow.Codec[K] }

func (c ownedCodec[K]) Append(buf []byte, o *owned[K]) ([]byte, error) {
	return c.key.Append(binary.LittleEndian.AppendUint32(buf, o.owner), &o.key)
}

func (c ownedCodec[K]) Read(buf []byte, o *owned[K]) ([]byte, error) {
	if len(buf) < 4 {
		return buf, ErrDamaged
	}
	o.owner = binary.LittleEndian.Uint32(buf)
	return c.key.Read(buf[4:], &o.key)
}

func (c ownedCodec[K]) Fingerprint() string { return "owned(" + c.key.Fingerprint() + ")" }
