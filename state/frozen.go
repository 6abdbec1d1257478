package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
)

// EntriesFormat names what Frozen writes and Table.Load reads.
func EntriesFormat[K comparable, V any](key codec.Key[K], value flow.Codec[V]) string {
	return entriesFormat(&typedCodec[K]{key.Codec}, &typedCodec[V]{value})
}

// FormatOf is EntriesFormat of keys and values of these forms.
func FormatOf(keys *KeyLayout, value *ValueLayout) string {
	return entriesFormat(keys.codec, value.codec)
}

func entriesFormat(key, value memoryCodec) string {
	return "entries1(" + key.fingerprint() + "," + value.fingerprint() + ")"
}

// Frozen is a table as it was at Freeze. One goroutine at a time may use it, while the table's goroutine goes on changing
// the table. It ends with Write or Release; a Frozen that is dropped without costs the table nothing but copies of blocks
// it would not have needed.
type Frozen struct {
	rows   *frozenRows
	held   *atomic.Int32
	groups []int
	sorted bool
}

var errReleased = errors.New("the frozen state was already written or released: a snapshot can be written once")

// Groups lists the key groups that have entries, ascending.
func (f *Frozen) Groups() []int {
	if !f.sorted {
		f.groups, f.sorted = f.rows.sort(), true
	}
	return f.groups
}

// AppendGroup appends the entries of one key group to buf: a body for Table.Load, whose length the caller must keep when
// other bytes follow.
func (f *Frozen) AppendGroup(buf []byte, group int) ([]byte, error) {
	f.Groups()
	return f.rows.appendGroup(buf, group)
}

// Write writes the sections of each key group that has entries, named like sec but for the key group, and releases f.
// sec.Format should be the EntriesFormat.
func (f *Frozen) Write(w *SnapshotWriter, sec Section) error { return f.write(w, sec, nil) }

// write is Write with head in front of each body.
func (f *Frozen) write(w *SnapshotWriter, sec Section, head []byte) error {
	if f.held == nil {
		return fmt.Errorf("%v: %w", sec, errReleased)
	}
	defer f.Release()
	f.rows.writer = w
	for _, g := range f.Groups() {
		sec.KeyGroup = g
		if f.rows.max == 0 && !f.rows.image {
			if err := f.rows.writeShard(w, sec, head); err != nil {
				return fmt.Errorf("%v: %w", sec, err)
			}
			continue
		}
		buf, err := f.AppendGroup(append(w.Buffer(), head...), g)
		if err != nil {
			return fmt.Errorf("%v: %w", sec, err)
		}
		if err := w.Write(sec, buf); err != nil {
			return err
		}
		w.Recycle(buf)
	}
	return nil
}

// writeShard writes the key group of sec in sections of bounded size. All pages of a hot key are in one group, and encoding
// them at once would multiply their memory.
func (f *frozenRows) writeShard(w *SnapshotWriter, sec Section, head []byte) (err error) {
	body, shard := newBodies(w, sec, head), sec.KeyGroup-f.from
	defer func() { w.Recycle(body.buf) }()
	f.shards[shard].live.all(func(r uint32) bool {
		if f.row.referrer >= 0 && f.shards[shard].live.has(r+rowsAhead) {
			f.prefetch(shard, r+rowsAhead)
		}
		body.buf, err = f.appendEntry(body.buf, shard, r)
		if err == nil {
			err = body.added()
		}
		return err == nil
	})
	if err != nil {
		return err
	}
	return body.flush()
}

// Release says that f is not needed any more. It may be called more than once.
func (f *Frozen) Release() {
	if f.held != nil {
		f.held.Add(-1)
		f.held, f.rows, f.groups, f.sorted = nil, &frozenRows{}, nil, true
	}
}

// frozenShard is the entries of one shard.
type frozenShard struct {
	frozenPool
	chunks []*byte // of the arena: append-only, so it need not be copied
}

// frozenRows is RawTable as they were at a freeze.
type frozenRows struct {
	shards []frozenShard
	from   int
	max    int // key groups to sort the rows of the only shard by; 0: each shard is a group
	row    rowLayout
	keys   *KeyLayout
	value  memoryCodec
	image  bool     // see RawTable
	order  []uint32 // rows by key group
	ends   []uint32 // where in order each group ends
	text   string   // scratch memory of appendKey, which would otherwise allocate for each key
	sink   byte
	writer *SnapshotWriter // told of rows; may be nil
}

// Freeze returns the table as it is now, to be written by another goroutine, at the cost of about a word per block
// and a bit per row. While the Frozen lives, the first write to a block of rows copies it: a few µs, or, for values
// that are not codec.Shareable, what it takes to encode and decode the values of one block.
func (s *RawTable) Freeze(maxParallelism int) *Frozen {
	s.held.Add(1)
	return &Frozen{rows: s.freeze(maxParallelism), held: s.held}
}

// freeze needs the caller to count itself in held, first.
func (s *RawTable) freeze(groups int) *frozenRows { return s.freezeShards(groups, 0, len(s.shards)) }

// freezeShards is freeze for some shards; the others are empty.
func (s *RawTable) freezeShards(groups, from, to int) *frozenRows {
	f := &frozenRows{
		shards: make([]frozenShard, len(s.shards)), from: s.groups.From,
		row: s.row, keys: s.keys, value: s.value.codec, image: s.image,
	}
	if s.max == 1 && groups > 1 {
		f.max = groups
	}
	if s.hashed != nil {
		f.shards[0].frozenPool = s.hashed.freeze()
		return f
	}
	for i := from; i < to; i++ {
		f.shards[i] = s.shards[i].freeze()
	}
	return f
}

func (t *shard) freeze() frozenShard {
	f := frozenShard{frozenPool: t.rows.freezeRows()}
	if t.arena != nil {
		f.chunks = t.arena.chunks
	}
	return f
}

func (f *frozenRows) at(shard int, r uint32) unsafe.Pointer { return f.shards[shard].At(r) }

// rowsAhead is how many rows before its encoding a row is prefetched.
const rowsAhead = 8

// prefetch loads what encoding a row reads outside of it. Values were allocated in the order of their arrival, so those of one shard lie
// far apart.
func (f *frozenRows) prefetch(shard int, r uint32) {
	const valueBytes = 64
	t := &f.shards[shard]
	e := t.At(r)
	if f.row.referrer >= 0 {
		prefetch.Bytes(*(*unsafe.Pointer)(unsafe.Add(e, f.row.referrer)), valueBytes)
	}
	if !f.keys.inline {
		prefetch.Slice(refBytes(t.chunks, *f.row.refOf(e)))
	}
}

// key is the key of a row, which may lie in scratch.
func (f *frozenRows) key(shard int, r uint32, scratch unsafe.Pointer) unsafe.Pointer {
	t := &f.shards[shard]
	e := t.At(r)
	if f.keys.inline {
		return f.row.keyOf(e)
	}
	f.keys.read(refBytes(t.chunks, *f.row.refOf(e)), scratch)
	return scratch
}

// appendKey writes a key in its codec's form.
func (f *frozenRows) appendKey(buf []byte, shard int, r uint32) ([]byte, error) {
	t := &f.shards[shard]
	e := t.At(r)
	switch {
	case f.keys.inline:
		return f.keys.codec.append(buf, f.row.keyOf(e))
	case f.keys.plain:
		f.keys.read(refBytes(t.chunks, *f.row.refOf(e)), unsafe.Pointer(&f.text))
		return f.keys.codec.append(buf, unsafe.Pointer(&f.text))
	}
	return append(buf, refBytes(t.chunks, *f.row.refOf(e))...), nil
}

func (f *frozenRows) appendEntry(buf []byte, shard int, r uint32) ([]byte, error) {
	if f.image {
		return f.appendImage(buf, f.at(shard, r)), nil
	}
	buf, err := f.appendKey(buf, shard, r)
	if err != nil {
		return buf, err
	}
	return f.value.append(buf, f.at(shard, r))
}

// appendImage writes key and value as they stand in memory.
func (f *frozenRows) appendImage(buf []byte, e unsafe.Pointer) []byte {
	n := len(buf)
	buf = slices.Grow(buf, int(f.row.keySize+f.row.valSize))[:n+int(f.row.keySize+f.row.valSize)]
	copyWords(buf[n:], f.row.keyOf(e), f.row.keySize)
	copyWords(buf[n+int(f.row.keySize):], e, f.row.valSize)
	return buf
}

// copyWords copies n bytes that most often are a few words.
func copyWords(to []byte, from unsafe.Pointer, n uintptr) {
	at := uintptr(0)
	for ; at+8 <= n; at += 8 {
		binary.NativeEndian.PutUint64(to[at:], binary.NativeEndian.Uint64((*[8]byte)(unsafe.Add(from, at))[:]))
	}
	for ; at < n; at++ {
		to[at] = *(*byte)(unsafe.Add(from, at))
	}
}

// sort finds the key groups that have rows, ascending.
func (f *frozenRows) sort() (groups []int) {
	for i := range f.shards {
		f.shards[i].mark(&f.row)
	}
	if f.max == 0 {
		for i := range f.shards {
			if f.shards[i].n > 0 {
				groups = append(groups, f.from+i)
			}
		}
		return groups
	}
	// A counting sort keeps the order of the rows within each group.
	t := &f.shards[0]
	group := make([]uint16, 0, t.n)
	f.ends = make([]uint32, f.max)
	scratch := f.keys.newKey()
	t.live.all(func(r uint32) bool {
		g := flow.KeyGroup(f.keys.hash(f.key(0, r, scratch)), f.max)
		f.writer.Row(len(group))
		group = append(group, uint16(g))
		f.ends[g]++
		return true
	})
	sum := uint32(0)
	for g, n := range f.ends {
		if n > 0 {
			groups = append(groups, g)
		}
		f.ends[g] = sum
		sum += n
	}
	f.order = make([]uint32, t.n)
	i := 0
	t.live.all(func(r uint32) bool {
		g := group[i]
		f.order[f.ends[g]] = r
		f.ends[g]++
		i++
		return true
	})
	return groups
}

// appendGroup writes the rows of one group, as a body for RawTable.Load.
func (f *frozenRows) appendGroup(buf []byte, group int) (_ []byte, err error) {
	shard := group - f.from
	if shard < 0 || shard >= len(f.shards) && f.max == 0 { // released, or none of its groups
		return binary.LittleEndian.AppendUint32(buf, 0), nil
	}
	if f.max > 0 {
		from := uint32(0)
		if group > 0 {
			from = f.ends[group-1]
		}
		rows := f.order[from:f.ends[group]]
		buf = binary.LittleEndian.AppendUint32(buf, uint32(len(rows)))
		for i, r := range rows {
			f.writer.Row(i)
			if i%probeKeys == 0 {
				f.touch(rows[i:min(i+probeKeys, len(rows))])
			}
			if buf, err = f.appendEntry(buf, 0, r); err != nil {
				return buf, err
			}
		}
		return buf, nil
	}
	buf = binary.LittleEndian.AppendUint32(buf, uint32(f.shards[shard].n))
	if f.image {
		return f.appendImages(buf, shard), nil
	}
	f.shards[shard].live.all(func(r uint32) bool {
		f.writer.Row(int(r))
		buf, err = f.appendEntry(buf, shard, r)
		return err == nil
	})
	return buf, err
}

// appendImages writes all rows of one shard.
func (f *frozenRows) appendImages(buf []byte, shard int) []byte {
	t := &f.shards[shard]
	buf = slices.Grow(buf, t.n*int(f.row.Size))
	for i, w := range t.live {
		f.writer.Row(i << 6)
		for ; w != 0; w &= w - 1 {
			buf = f.appendImage(buf, t.At(uint32(i<<6+bits.TrailingZeros64(w))))
		}
	}
	return buf
}

// touch reads a byte of each row, so that all are fetched at once: rows of one key group lie anywhere.
func (f *frozenRows) touch(rows []uint32) {
	t, sink := &f.shards[0], byte(0)
	for _, r := range rows {
		sink += *(*byte)(t.At(r))
	}
	f.sink += sink
}

// readCount reads the number of entries in front of a body.
func readCount(body []byte) (n uint32, rest []byte, err error) {
	if len(body) < 4 {
		return 0, nil, fmt.Errorf("%w: %d bytes are too short for a count of entries", ErrDamaged, len(body))
	}
	return binary.LittleEndian.Uint32(body), body[4:], nil
}
