package operators

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// coldRecords is the disk below a table of keyEntry and its one or two record stores. A key has all its records in memory, where all work on them
// is done, or all on the disk. A nil coldRecords keeps everything in memory.
//
// On the disk a key is its hash and its encoding, so that key groups lie one behind the other. The value has for each record 4 bytes (its
// length times two, plus its side), and the record as a snapshot has it.
type coldRecords[K comparable] struct {
	ctx    *Context
	space  *state.Space
	typ    codec.Key[K]
	table  *state.Table[K, keyEntry]
	sides  []recordSide
	hand   int    // where in the table eviction goes on
	peak   int64  // the most bytes since memory was last given back: the table and the stores keep that much
	pinned bool   // a window fires: its keys stay where they are
	next   []byte // the key on the disk that fires next

	key, value []byte
}

// recordSide is a record store without its type.
type recordSide interface {
	section() (name, format string)
	// evict appends the records of a chain to a value for the disk, and frees them.
	evict(value []byte, side int, e *recordList) ([]byte, error)
	// load appends one record to a chain. It may keep references to record.
	load(e *recordList, record []byte) error
	// memory is about how many bytes the records take.
	memory() int64
	// clear frees all records and gives their memory back.
	clear()
}

// coolRecords gives an empty table and its stores, the left one first, a disk, if ctx has one.
func coolRecords[K comparable](ctx *Context, typ codec.Key[K], table *state.Table[K, keyEntry], sides ...recordSide) *coldRecords[K] {
	if ctx.Cold == nil {
		return nil
	}
	c := &coldRecords[K]{ctx: ctx, typ: typ, table: table, sides: sides}
	name, _ := sides[0].section()
	if len(sides) > 1 {
		other, _ := sides[1].section()
		name += "+" + other
	}
	c.space = ctx.Cold.NewSpace(ctx.UID, name, c)
	return c
}

func (p *keyEntry) side(i int) *recordList {
	if i == 0 {
		return &p.left
	}
	return &p.right
}

func (c *coldRecords[K]) must(err error) {
	if err != nil {
		c.ctx.Fail(fmt.Errorf("%s: records on disk: %w", c.ctx.Name, err))
	}
}

func (c *coldRecords[K]) keyOn(hash uint64, k *K) []byte {
	var err error
	c.key, err = c.typ.Codec.Append(binary.BigEndian.AppendUint64(c.key[:0], hash), k)
	c.must(err)
	return c.key
}

// bring fills those entries from the disk that a look-up of keys has made fresh.
func (c *coldRecords[K]) bring(fresh []int32, hashes []uint64, keys []K, at []*keyEntry) {
	if c == nil {
		return
	}
	if c.space.Asked(len(keys)); c.space.Empty() {
		return
	}
	c.space.ReadAhead(len(fresh), func(n int) []byte { return c.keyOn(hashes[fresh[n]], &keys[fresh[n]]) })
	for _, i := range fresh {
		c.must(c.load(at[i], c.space.Take(c.keyOn(hashes[i], &keys[i]))))
	}
}

// upsert is the entry of one key of table, with its records in memory.
func (c *coldRecords[K]) upsert(table *state.Table[K, keyEntry], hash uint64, k *K) *keyEntry {
	at, fresh := table.Upsert(hash, k)
	if c == nil {
		return at
	}
	if c.space.Asked(1); fresh {
		c.must(c.load(at, c.space.Take(c.keyOn(hash, k))))
	}
	return at
}

func (c *coldRecords[K]) load(e *keyEntry, value []byte) error {
	return state.EachRecord(value, func(side int, record []byte) error { return c.sides[side].load(e.side(side), record) })
}

// indexBytes is about what a table takes for a key besides the key and its entry.
const indexBytes = 12

func (c *coldRecords[K]) live() int64 {
	each := int(unsafe.Sizeof(*new(K))+unsafe.Sizeof(keyEntry{})) + indexBytes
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
func (c *coldRecords[K]) Memory() int64 {
	live := c.live()
	if c.peak = max(c.peak, live); live < c.peak/2 {
		return c.peak
	}
	return live
}

// PutAway implements state.Cache. It evicts the keys that have been in memory for longest. When most rows are free, it goes on faster until all are.
func (c *coldRecords[K]) PutAway() {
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
func (c *coldRecords[K]) evict(size int) {
	from, done := c.hand, false
	c.hand, done = c.table.Scan(c.hand, math.MaxInt, func(k *K, e *keyEntry) bool {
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

func (c *coldRecords[K]) clearMemory() {
	*c.table = *state.NewTable[K, keyEntry](c.typ, noKeyEntry{})
	for _, s := range c.sides {
		s.clear()
	}
	c.hand, c.peak, c.value = 0, 0, nil
}

// advance is for a window that fires. It forgets the keys in memory and loads the next ones. When there are none, it reports false, and all is empty.
func (c *coldRecords[K]) advance() (more bool) {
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
		return size > 0, c.load(e, bytes.Clone(value))
	})
	if !more {
		c.space.Drop(nil, nil)
		c.next, c.pinned = nil, false
	}
	return more
}

// recordsSpec describes the records of some sides as runs. layout is what else their order, and the timers beside them, depend on.
func recordsSpec[K comparable](ctx *Context, typ codec.Key[K], layout string, sides ...recordSide) state.TableSpec {
	spec := state.TableSpec{
		Form: state.RecordsForm, Layout: typ.Codec.Fingerprint() + " " + layout, Head: state.RecordsHead(flow.MinTime, flow.MaxTime),
		Groups: ctx.Groups, MaxGroups: ctx.MaxParallelism,
	}
	for _, s := range sides {
		name, format := s.section()
		spec.Sections = append(spec.Sections, ctx.Section(name, state.Keyed, format))
	}
	return spec
}

// share keeps what is on the disk as runs, and reports whether it did. Otherwise it is snapshot.
func (c *coldRecords[K]) share(snap *state.Snapshot, layout string) bool {
	if c != nil && c.space.Share(snap, recordsSpec(c.ctx, c.typ, layout, c.sides...)) {
		return true
	}
	c.snapshot(snap, nil)
	return false
}

// adopt takes what share has kept as runs. It returns what else there is to read, which is from itself if nothing was adopted.
func (c *coldRecords[K]) adopt(from *state.Restore, layout string) (rest *state.Restore, err error) {
	if c == nil {
		return from, nil
	}
	tables, rest := c.ctx.Cold.Adoptable(from, recordsSpec(c.ctx, c.typ, layout, c.sides...))
	for _, t := range tables {
		if err := c.space.Adopt(t, c.ctx.Groups); err != nil {
			return nil, err
		}
	}
	return rest, nil
}

// coldSection is about the most bytes of a section of records from the disk.
const coldSection = 1 << 20

// snapshot is writeRecords for what all sides have on the disk.
func (c *coldRecords[K]) snapshot(snap *state.Snapshot, mine func(t flow.Time) bool) {
	if c == nil || c.space.Empty() {
		return
	}
	scan, release := c.space.Freeze(nil)
	out := recordSections{groups: c.ctx.MaxParallelism, mine: mine}
	copy(out.sections[:], recordsSpec(c.ctx, c.typ, "", c.sides...).Sections)
	snap.Add(func(w *state.SnapshotWriter) error {
		defer release()
		out.w = w
		if err := scan(out.add); err != nil {
			return fmt.Errorf("%v: %w", out.sections[0], err)
		}
		return out.flush()
	})
}

// recordSections cuts the entries of a coldRecords into sections.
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

// typedSide implements recordSide.
type typedSide[T any] struct {
	name     string
	store    *recordStore[T]
	codec    flow.Codec[T]
	pointers bool
	referred int // about how many bytes a record refers to
	counted  int // how many records there were when memory was last asked
	sampled  uint32
	buf      []byte
}

func sideOf[T any](name string, s *recordStore[T], c flow.Codec[T]) recordSide {
	return &typedSide[T]{name: name, store: s, codec: c, pointers: !codec.PointerFreeType(reflect.TypeFor[T]())}
}

func (s *typedSide[T]) section() (name, format string) { return s.name, recordFormat(s.codec) }

func (s *typedSide[T]) clear() { *s.store = newRecordStore[T]() }

func (s *typedSide[T]) evict(value []byte, side int, e *recordList) (_ []byte, err error) {
	for r := e.first; r != 0; {
		row, head := s.store.at(r), len(value)
		value = binary.AppendVarint(append(value, 0, 0, 0, 0), int64(row.time))
		if value, err = s.codec.Append(value, &row.val); err != nil {
			return value, err
		}
		binary.LittleEndian.PutUint32(value[head:], uint32(2*(len(value)-head-4)+side))
		r = row.next
	}
	s.store.removeAll(e)
	return value, nil
}

func (s *typedSide[T]) load(e *recordList, record []byte) error {
	t, n := binary.Varint(record)
	var zero T
	_, err := s.codec.Read(record[n:], &s.store.write(s.store.append(e, &zero, flow.Time(t))).val)
	return err
}

// memory estimates what records refer to by the encoding of one more of them whenever they have become more.
func (s *typedSide[T]) memory() int64 {
	const stride, weight = 7919, 16 // a prime; of the samples so far against a new one
	st := s.store
	if s.pointers && st.n > s.counted {
		s.sampled = (s.sampled + stride) % (st.end - 1)
		if row := st.at(s.sampled + 1); row.taken {
			s.buf, _ = s.codec.Append(s.buf[:0], &row.val) // an error comes again when the record is written
			if s.referred == 0 {
				s.referred = len(s.buf)
			}
			s.referred = (weight*s.referred + len(s.buf) + weight/2) / (weight + 1)
		}
	}
	s.counted = st.n
	return int64(st.n) * int64(int(unsafe.Sizeof(storedRecord[T]{}))+s.referred)
}
