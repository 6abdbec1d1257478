package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	stdmaps "maps"
	"math"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// longLists keeps the fronts of long lists on the disk, in chunks, each written as the payload of a short list. The rest of such a list is kept as any
// list is, and has its last element at least. So an append reads no chunk, and a loop has one chunk in memory at a time.
type longLists struct {
	chunks *Space
	fronts map[string]listFront // by the encoded key
	lastID uint64
	loops  int // loops over lists that are under way: their elements must not move
	key    []byte
	buf    []byte
}

func (c *Cold) newLongLists() *longLists {
	return &longLists{chunks: c.NewSpace("", "", nil), fronts: map[string]listFront{}}
}

// listFront is the chunks of one list. The zero listFront has none.
type listFront struct {
	hash, id uint64    // of the key; among the fronts with that hash
	from, to uint64    // the numbers of the chunks
	n        int       // elements
	bytes    int       // that were put into chunks
	oldest   flow.Time // the stamp of the first element, or less
}

const (
	// frontBytes is about the memory that a listFront takes.
	frontBytes = 120
	// fewElements are not worth finding out whether they fill a chunk.
	fewElements = 8
	// minListChunk is the fewest bytes of a chunk: about the most that an append has to read of a list on the disk.
	minListChunk = 1 << 10
	// manyFronts is from how many fronts on only a list with a full chunk gets one. A snapshot copies them all.
	manyFronts = 1 << 16
	// fewChunks are deleted one by one, which is cheaper than to drop a range.
	fewChunks = 64
)

var errLongList = fmt.Errorf("one key has more than %d elements in a list: spread them over several keys", uint32(math.MaxUint32))

func (f *listFront) chunk(i uint64) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(appendHash(nil, f.hash), f.id), i)
}

// encode is the key of fronts for k. It is valid until the next call.
func (l *lists) encode(k unsafe.Pointer) []byte {
	var err error
	l.long.key, err = l.b.keys.rows.keys.codec.append(l.long.key[:0], k)
	mustDisk(err)
	return l.long.key
}

func (l *lists) hasFronts() bool { return l.long != nil && len(l.long.fronts) > 0 }

// front is that of the list at hand, without what has expired.
func (l *lists) front(s *Scope) listFront {
	if !l.hasFronts() {
		return listFront{}
	}
	key := l.encode(s.key)
	f, ok := l.long.fronts[string(key)]
	if ok && l.life.on() {
		return l.trimFront(string(key), f, s.time(l.life))
	}
	return f
}

// dropFront deletes the front of the list at hand.
func (l *lists) dropFront(s *Scope) {
	if f := l.front(s); f.n > 0 {
		delete(l.long.fronts, string(l.encode(s.key)))
		if f.to-f.from > fewChunks {
			l.long.chunks.Drop(f.chunk(f.from), f.chunk(f.to))
			return
		}
		for i := f.from; i < f.to; i++ {
			l.long.chunks.Delete(f.chunk(i))
		}
	}
}

// readChunk returns the number of elements of a chunk and their bytes. These are in *buf, which is used again unless values may refer to it.
func (l *lists) readChunk(key []byte, buf *[]byte) (n uint64, elements []byte) {
	found, err := l.b.cold.disk.Get(l.long.chunks.at(key), func(value []byte) (err error) {
		if !l.value.PointerFree() {
			*buf = nil
		}
		*buf = append((*buf)[:0], value...)
		n, elements, err = readLength(*buf)
		return err
	})
	if mustDisk(err); !found {
		mustDisk(fmt.Errorf("state %q: a part of a list is missing", l.id))
	}
	return n, elements
}

// readElement reads the first element of buf into v.
func (l *lists) readElement(f flags, buf []byte, v unsafe.Pointer, now flow.Time) (stamp flow.Time, rest []byte, err error) {
	if stamp, rest, err = f.readStamp(buf, now); err == nil {
		l.value.Clear(v)
		rest, err = l.codec.read(rest, v)
	}
	if err != nil {
		err = fmt.Errorf("state %q: an element: %w", l.id, err)
	}
	return stamp, rest, err
}

// allOfFront yields the elements of f, and reports whether the loop goes on.
func (l *lists) allOfFront(f listFront, yield func(v unsafe.Pointer) bool) bool {
	var buf []byte
	version := l.version
	for i := f.from; i < f.to; i++ {
		v := l.value.New()
		for n, rest := l.readChunk(f.chunk(i), &buf); n > 0; n-- {
			var err error
			_, rest, err = l.readElement(l.life.flags(), rest, v, 0)
			if mustDisk(err); !yield(v) || l.version != version {
				return false
			}
		}
	}
	return true
}

// trimFront removes the elements of f that have expired: the first ones.
func (l *lists) trimFront(key string, f listFront, now flow.Time) listFront {
	for f.n > 0 && l.life.expired(f.oldest, now) {
		v := l.value.New()
		n, alive := l.readChunk(f.chunk(f.from), &l.long.buf)
		for ; n > 0; n, f.n = n-1, f.n-1 {
			stamp, rest, err := l.readElement(stamped, alive, v, now)
			mustDisk(err)
			if f.oldest = stamp; !l.life.expired(stamp, now) {
				break
			}
			alive = rest
		}
		if n > 0 {
			l.long.chunks.Put(f.chunk(f.from), append(binary.AppendUvarint(nil, n), alive...))
		} else {
			l.long.chunks.Delete(f.chunk(f.from))
			f.from++
		}
		if l.long.fronts[key] = f; f.n == 0 {
			delete(l.long.fronts, key)
		}
	}
	return f
}

// trimFronts trims up to budget fronts. Which ones makes no difference to any result.
func (l *lists) trimFronts(now flow.Time, budget int) {
	if !l.hasFronts() || !l.life.on() {
		return
	}
	for key, f := range l.long.fronts {
		if budget--; budget < 0 {
			return
		}
		l.trimFront(key, f, now)
	}
}

// shedIfDue is called before each append, because one call of a function may append more than there is memory for. A list that has a front
// goes on to it, and leaves the memory to other keys.
func (l *lists) shedIfDue(s *Scope) {
	c, head := l.b.cold, l.head(s)
	if c.news++; head == nil || l.long.loops > 0 {
		return
	}
	if l.hasHugeTail(s.shard, head) || c.measureIfDue() && (c.short() || l.front(s).n > 0) {
		l.shed(s.shard, s.row)
	}
}

// hasHugeTail estimates, at some lengths only, whether memory has too much of one list. A snapshot or an eviction encodes all of that at once.
func (l *lists) hasHugeTail(shard int, head *listHead) bool {
	const every = 16
	if head.n%every != 0 {
		return false
	}
	size := int(l.value.Size())
	if !l.value.PointerFree() {
		var err error
		l.long.buf, err = l.codec.append(l.long.buf[:0], unsafe.Add(l.elems[shard].At(head.last), l.val))
		mustDisk(err)
		size += len(l.long.buf)
	}
	return l.b.cold.isHuge(int(head.n) * size)
}

// shedShard sheds the lists of a shard that is about to be written to the disk.
func (l *lists) shedShard(shard int, now flow.Time) {
	if l.long == nil {
		return
	}
	l.trimFronts(now, sweptPerWrite*l.b.rowsOf(shard))
	l.heads[shard].has.all(func(r uint32) bool {
		n := int((*listHead)(l.heads[shard].get(r)).n)
		if n*int(l.value.Size()) >= min(l.long.chunks.Piece(), minListChunk) || !l.value.PointerFree() && n > fewElements {
			l.shed(shard, r)
		}
		return true
	})
}

// shed moves as many chunks as there are from the list of row r to its front. The last element stays.
func (l *lists) shed(shard int, r uint32) {
	long, rows := l.long, l.b.keys.rows
	key := l.encode(rows.key(shard, r, rows.scratch))
	f := long.fronts[string(key)]
	size := max(long.chunks.Piece(), 1)
	least := size
	const frontsShare = 16 // of the budget
	if f.n > 0 || int64(len(long.fronts)) < min(manyFronts, l.b.cold.budget.limit.Load()/frontsShare/frontBytes) {
		least = min(size, minListChunk)
	}
	for {
		head := *(*listHead)(l.heads[shard].get(r))
		buf, n := append(long.buf[:0], make([]byte, binary.MaxVarintLen32)...), uint32(0) // room for the count
		for at := head.first; n < head.n-1 && len(buf)-binary.MaxVarintLen32 < size; n++ {
			if l.life.on() {
				buf = appendStamp(buf, l.stamps[shard].get(at))
			}
			e := l.elems[shard].At(at)
			var err error
			buf, err = l.codec.append(buf, unsafe.Add(e, l.val))
			mustDisk(err)
			at = next(e)
		}
		if long.buf = buf; len(buf)-binary.MaxVarintLen32 < least {
			return
		}
		count := binary.AppendUvarint(nil, uint64(n))
		buf = buf[binary.MaxVarintLen32-len(count):]
		copy(buf, count)
		if f.n == 0 {
			long.lastID++
			f = listFront{hash: rows.keys.hash(rows.key(shard, r, rows.scratch)), id: long.lastID, oldest: flow.MinTime}
		}
		long.chunks.Put(f.chunk(f.to), buf)
		f.to, f.n, f.bytes = f.to+1, f.n+int(n), f.bytes+len(buf)
		long.fronts[string(key)], l.b.cold.spilled, l.b.cold.mirrored = f, true, true
		l.cut(shard, r, n)
		rows.shards[shard].touch(r)
	}
}

// frozenFronts is the fronts of a state as they were at a snapshot.
type frozenFronts struct {
	byKey  map[string]listFront
	chunks *Space // only its bounds
	flags  flags
}

// trimmedFronts returns the fronts of st without what has expired, or nil if it has none.
func trimmedFronts(st declared, now moment) *longLists {
	long := longOf(st)
	if long == nil || len(long.fronts) == 0 {
		return nil
	}
	if l, ok := st.(*lists); ok {
		l.trimFronts(now.of(l), math.MaxInt)
	}
	return long
}

func freezeFronts(st declared, now moment) frozenFronts {
	long := trimmedFronts(st, now)
	if long == nil {
		return frozenFronts{}
	}
	return frozenFronts{stdmaps.Clone(long.fronts), long.chunks, st.lifetime().flags()}
}

// write adds a list to body, or writes a large one chunk by chunk as a section of its own. rest is the payload of what follows the front.
func (fs *frozenFronts) write(body *bodies, view DiskView, key, rest []byte) error {
	f := fs.byKey[string(key)]
	n, rest, err := readLength(rest)
	if err != nil {
		return err
	}
	if n += uint64(f.n); n > math.MaxUint32 {
		return errLongList
	}
	head := binary.AppendUvarint(bytes.Clone(key), n)
	if f.bytes >= body.most {
		if err := body.w.Write(body.sec, append([]byte{byte(fs.flags), 1, 0, 0, 0}, head...)); err != nil {
			return err
		}
		return fs.copy(view, f, rest, body.w.extend)
	}
	body.buf = append(body.buf, head...)
	if err := fs.copy(view, f, rest, func(b []byte) error { body.buf = append(body.buf, b...); return nil }); err != nil {
		return err
	}
	return body.added()
}

// copy hands the bytes of all elements of f to out, and then rest.
func (fs *frozenFronts) copy(view DiskView, f listFront, rest []byte, out func([]byte) error) error {
	from, to := fs.chunks.account.bounds(f.chunk(f.from), f.chunk(f.to))
	err := view.Scan(from, to, func(_, chunk []byte) error {
		_, elements, err := readLength(chunk)
		if err != nil {
			return err
		}
		return out(elements)
	})
	if err != nil {
		return err
	}
	return out(rest)
}

// loadLarge is Backend.loadBody for a section of lists that is not read at once.
func (l *lists) loadLarge(in *sectionReader, shard int, changed Hashes, now moment) error {
	in.reuse = l.value.PointerFree() // a key is copied into its row before more is parsed
	return l.b.loadLarge(in, shard, changed, now, l.heads, func(f flags, n uint64, r uint32) {
		l.loadElements(in, f, n, shard, r, now.of(l))
	})
}

// loadLarge parses a section of lists or maps, whose heads are given. elements reads the n elements of row r, or skips them if r is none.
func (b *Backend) loadLarge(in *sectionReader, shard int, changed Hashes, now moment, heads []column,
	elements func(f flags, n uint64, r uint32)) error {
	var f flags
	var keys uint32
	in.parse(func(buf []byte) (rest []byte, err error) {
		f, keys, rest, err = readHead(buf)
		return rest, err
	})
	for ; keys > 0 && in.err == nil; keys-- {
		b.cold.news++
		b.cold.makeRoom()
		var hash, n uint64
		in.parse(func(buf []byte) (rest []byte, err error) {
			if hash, rest, err = b.keys.read(shard, buf); err == nil {
				n, rest, err = readLength(rest)
			}
			return rest, err
		})
		if in.err != nil || changed.Has(hash) {
			elements(f, n, none)
			continue
		}
		r := b.rowOfKey(shard, hash, now)
		if heads[shard].has.has(r) {
			return fmt.Errorf("%w: a key: %w", ErrDamaged, errTwice)
		}
		elements(f, n, r)
		b.keys.tidy(shard, r)
	}
	return in.end()
}

// loadElements reads n elements into the list of row r, or skips them if r is none.
func (l *lists) loadElements(in *sectionReader, f flags, n uint64, shard int, r uint32, now flow.Time) {
	v, shed := l.value.New(), in.parsed
	for ; n > 0 && in.err == nil; n-- {
		var stamp flow.Time
		in.parse(func(buf []byte) (rest []byte, err error) {
			stamp, rest, err = l.readElement(f, buf, v, now)
			return rest, err
		})
		if in.err != nil || r == none || l.life.on() && l.life.expired(stamp, now) {
			continue
		}
		l.value.Copy(l.push(shard, r, stamp), v)
		if l.b.cold.news++; in.parsed-shed >= int64(in.ahead) {
			l.shed(shard, r)
			shed = in.parsed
		}
	}
}
