package keyed

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// recordTable finds the chains of one or two sides by key. A key has all its records in memory, where all work on them is done, or all on the disk.
//
// On the disk a key is its hash and its encoding, so that key groups lie one behind the other. The value has for each record 4 bytes (its
// length times two, plus its side), and the record as a snapshot has it.
type recordTable[K comparable] struct {
	store *Store
	typ   codec.Key[K]
	table *state.Table[K, Entry]
	sides []AnySide[K]

	space  *state.Space // nil: all keys are in memory
	hand   int          // where in the table eviction goes on
	peak   int64        // the most bytes since memory was last given back: the table and the pools keep that much
	pinned bool         // a window fires: its keys stay where they are
	next   []byte       // the key on the disk that fires next

	adopted, checked bool // it has runs of a checkpoint; checkAdopted has seen them

	hashed     K
	key, value []byte
}

// open makes the table and its sides empty, and gives them a disk if the Store has one.
func (c *recordTable[K]) open(s *Store, typ codec.Key[K], sides ...AnySide[K]) {
	*c = recordTable[K]{store: s, typ: typ, sides: sides}
	if c.clearMemory(); s.cfg.Cold == nil {
		return
	}
	var names []string
	for _, side := range sides {
		names = append(names, side.section(s).Name)
	}
	c.space = s.cfg.Cold.NewSpace(s.cfg.Operator, strings.Join(names, "+"), c)
}

func (c *recordTable[K]) must(err error) { c.store.must("records on disk", err) }

// find sets at to the entries of keys, with their records in memory.
func (c *recordTable[K]) find(hashes []uint64, keys []K, at []*Entry) {
	fresh := c.table.UpsertBatch(hashes, keys, at)
	if c.space == nil {
		return
	}
	if c.space.Asked(len(keys)); c.space.Empty() {
		return
	}
	c.checkAdopted()
	c.space.ReadAhead(len(fresh), func(n int) []byte { return c.keyOn(hashes[fresh[n]], &keys[fresh[n]]) })
	for _, i := range fresh {
		c.must(c.load(at[i], hashes[i], c.space.Take(c.keyOn(hashes[i], &keys[i]))))
	}
}

// upsert is find for one key.
func (c *recordTable[K]) upsert(hash uint64, k *K) *Entry {
	at, fresh := c.table.Upsert(hash, k)
	if c.space == nil {
		return at
	}
	if c.space.Asked(1); fresh {
		c.checkAdopted()
		c.must(c.load(at, hash, c.space.Take(c.keyOn(hash, k))))
	}
	return at
}

// peek is the entry of a key. It leaves no entry behind for a key that has no records.
func (c *recordTable[K]) peek(key K) Entry {
	hash := c.typ.Hash(&key)
	if e := c.table.Get(hash, &key); e != nil {
		return *e
	}
	if c.space == nil {
		return Entry{}
	}
	e := *c.upsert(hash, &key)
	if e.empty() {
		c.table.Delete(hash, &key)
	}
	return e
}

func (c *recordTable[K]) keyOn(hash uint64, k *K) []byte {
	var err error
	c.key, err = c.typ.Codec.Append(binary.BigEndian.AppendUint64(c.key[:0], hash), k)
	c.must(err)
	return c.key
}

// load reads the records of a key with that hash.
func (c *recordTable[K]) load(e *Entry, hash uint64, value []byte) error {
	err := state.EachRecord(value, func(side int, record []byte) error { return c.sides[side].load(e.side(side), record) })
	for i, s := range c.sides {
		if c.adopted && err == nil && e.side(i).Len > 0 && s.firstHash(e.side(i), c) != hash {
			c.must(errOtherKey)
		}
	}
	return err
}

// indexBytes is about what a table takes for a key besides the key and its entry.
const indexBytes = 12

func (c *recordTable[K]) live() int64 {
	each := int(unsafe.Sizeof(*new(K))+unsafe.Sizeof(Entry{})) + indexBytes
	if !c.typ.Inline {
		each += len(c.key)
	}
	n := int64(c.table.Rows.Len() * each)
	for _, s := range c.sides {
		n += s.memory()
	}
	return n
}

// Memory implements state.Cache. Freed rows are about to be used again, and count only when they are the greater part.
func (c *recordTable[K]) Memory() int64 {
	live := c.live()
	if c.peak = max(c.peak, live); live < c.peak/2 {
		return c.peak
	}
	return live
}

// PutAway implements state.Cache. It evicts the keys that have been in memory for longest. When most rows are free, it goes on faster until all are.
func (c *recordTable[K]) PutAway() {
	if c.pinned {
		return
	}
	if c.evict(c.space.Piece()); c.live() >= c.peak/2 {
		return
	}
	const emptyingBytes = 512 << 10 // more than a batch brings
	if c.evict(emptyingBytes); c.table.Rows.Len() == 0 {
		c.clearMemory()
	}
}

// evict writes about size bytes, or all that may go.
func (c *recordTable[K]) evict(size int) {
	from, done := c.hand, false
	c.hand, done = c.table.Scan(c.hand, math.MaxInt, func(k *K, e *Entry) bool {
		hash := c.typ.Hash(k)
		key := c.keyOn(hash, k)
		if c.space.Stays(key) {
			return true
		}
		c.value = c.value[:0]
		for i, s := range c.sides {
			var err error
			c.value, err = s.evict(c.value, i, e.side(i))
			c.must(err)
		}
		if len(c.value) > 0 {
			c.space.Put(key, c.value)
		}
		c.table.Delete(hash, k)
		size -= len(key) + len(c.value)
		return size > 0
	})
	if !done {
		return
	}
	if c.hand = 0; from > 0 && size > 0 {
		c.evict(size)
	}
}

func (c *recordTable[K]) clearMemory() {
	c.table = state.NewTable[K, Entry](c.typ, nil)
	for _, s := range c.sides {
		s.clear()
	}
	c.hand, c.peak, c.value = 0, 0, nil
}

// advance is for a window that fires. It forgets the keys in memory and loads the next ones. When there are none, it reports false, and all is empty.
func (c *recordTable[K]) advance() (more bool) {
	c.clearMemory()
	size := c.space.Piece()
	c.space.Scan(c.next, func(key, value []byte) (bool, error) {
		c.next, more = append(bytes.Clone(key), 0), true
		var k K
		if _, err := c.typ.Codec.Read(c.next[8:len(key)], &k); err != nil {
			return false, err
		}
		e, _ := c.table.Upsert(binary.BigEndian.Uint64(key), &k)
		size -= len(key) + len(value)
		return size > 0, c.load(e, binary.BigEndian.Uint64(key), bytes.Clone(value))
	})
	if !more {
		c.space.Drop(nil, nil)
		c.next, c.pinned = nil, false
	}
	return more
}

// recordsSpec describes the records of some sides as runs. layout is what else their order, and the timers beside them, depend on.
func recordsSpec[K comparable](s *Store, typ codec.Key[K], layout string, sides ...AnySide[K]) state.TableSpec {
	spec := state.TableSpec{
		Form: state.RecordsForm, Layout: typ.Codec.Fingerprint() + " " + layout, Head: state.RecordsHead(flow.MinTime, flow.MaxTime),
		Groups: s.cfg.Groups, MaxGroups: s.cfg.MaxGroups,
	}
	for _, side := range sides {
		spec.Sections = append(spec.Sections, side.section(s))
	}
	return spec
}

// coldSection is about the most bytes of a section of records from the disk.
const coldSection = 1 << 20

// snapshot adds all records, or those of times that are mine, and reports whether it has kept those on the disk as runs.
func (c *recordTable[K]) snapshot(snap *state.Snapshot, spec state.TableSpec, mine func(t flow.Time) bool) (inRuns bool) {
	for i, s := range c.sides {
		s.snapshot(snap, c, spec.Sections[i], nil, mine)
	}
	if c.space == nil || c.space.Empty() {
		return false
	}
	if c.space.Share(snap, spec) {
		return true
	}
	scan, release := c.space.Freeze(nil)
	out := recordSections{groups: spec.MaxGroups, mine: mine}
	copy(out.sections[:], spec.Sections)
	snap.Add(func(w *state.SnapshotWriter) error {
		defer release()
		out.w = w
		if err := scan(out.add); err != nil {
			return fmt.Errorf("%v: %w", out.sections[0], err)
		}
		return out.flush()
	})
	return false
}

// recordSections cuts the entries of a recordTable into sections.
type recordSections struct {
	w        *state.SnapshotWriter
	groups   int
	mine     func(t flow.Time) bool
	sections [2]state.Section
	bodies   [2][]byte
	records  int
}

func (s *recordSections) add(key, value []byte) error {
	g := flow.KeyGroup(binary.BigEndian.Uint64(key), s.groups)
	if g != s.sections[0].KeyGroup || len(s.bodies[0])+len(s.bodies[1]) >= coldSection {
		if err := s.flush(); err != nil {
			return err
		}
		s.sections[0].KeyGroup, s.sections[1].KeyGroup = g, g
	}
	return state.EachRecord(value, func(side int, record []byte) error {
		s.records++
		s.w.Row(s.records)
		if t, _ := binary.Varint(record); s.mine == nil || s.mine(flow.Time(t)) {
			s.bodies[side] = append(s.bodies[side], record...)
		}
		return nil
	})
}

func (s *recordSections) flush() error {
	for i, body := range s.bodies {
		if len(body) == 0 {
			continue
		}
		if err := s.w.Write(s.sections[i], body); err != nil {
			return err
		}
		s.bodies[i] = body[:0]
	}
	return nil
}
