package multijoin

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// This file has the one structure of the join's state: a multiset of entries for each 32-bit hash of a key, called a
// bucket. The key itself is not stored, since the rows contain it.
//
// A small bucket is one value of a state table, page 0. A large one is spread over the pages 1 to n by linear hashing of
// its entries, and page 0 then has only n and the load. So a change costs the same in a bucket of any size, and a state
// backend with a disk can evict the pages of a hot key one by one.

// pageLoad is the average load up to which a page is filled. The load of an entry is its size in bytes, but at most a
// quarter of this, so that wide rows share pages too. Checkpoints depend on it: it is a variable only for tests.
var pageLoad int64 = 768

// maxPageLoads is a size that pages of distinct, narrow rows rarely reach, as a multiple of pageLoad.
const maxPageLoads = 3

// page is a value of the state table.
type page struct {
	// entries is only ever extended in place, into spare bytes that follow it in memory. No change overwrites it. So
	// snapshots and emitted rows may share its memory.
	entries string
	spare   int32
	// Only in page 0: the number of further pages, and the load of the bucket.
	pages uint32
	load  int64
}

// extend appends n bytes to the page, and returns them for the caller to fill. About so many more are expected to follow.
func (p *page) extend(n, more int) []byte {
	size := len(p.entries)
	buf := unsafe.Slice(unsafe.StringData(p.entries), size+int(p.spare))
	if n > int(p.spare) {
		const align = 8 // as the allocator rounds
		buf = make([]byte, (size+n+min(max(size/2, more), int(pageLoad))+align-1)&^(align-1))
		copy(buf, p.entries)
	}
	p.entries, p.spare = rowdata.View(buf[:size+n]), int32(len(buf)-size-n)
	return buf[size : size+n]
}

// splice replaces the bytes from up to to.
func (p *page) splice(from, to int, with []byte) {
	old := p.entries
	size := len(old) - (to - from) + len(with)
	switch {
	case size == 0:
		p.entries, p.spare = "", 0
	case from == 0 && len(with) == 0 && int64(to) <= pageLoad/4: // rows often leave in the order of their arrival
		p.entries = old[to:]
	default:
		p.entries, p.spare = "", 0
		buf := p.extend(size, to-from) // an update adds a row of about the same size
		copy(buf, old[:from])
		copy(buf[from:], with)
		copy(buf[from+len(with):], old[to:])
	}
}

// buckets is a state table of buckets.
type buckets struct {
	table *state.Table[uint64, page]
	// width is the size in bytes of the entries of an index, which may repeat. It is 0 for rows, which have a header
	// instead: twice their size, plus 1 if a count of equal rows follows. A count of 0 is followed by the real count and the time of
	// the rows' arrival.
	width int
	// repeats says that an entry is appended without a search for an equal one. Only a page of rows that has grown to maxPageLoads
	// is searched even so, since no split would separate equal rows.
	repeats bool
	// pinned has the hashes of the buckets in which a reader has paused. Their pages are not merged, and oversized has those of them
	// that have too many.
	pinned, oversized []uint32
	// oldest is no later than any arrival in the table, apart from the key groups that a sweep has yet to visit.
	oldest flow.Time
	key    uint64 // of the current call on the table; a local variable would move to the heap
}

func pageKey(hash, number uint32) uint64 { return uint64(hash)<<32 | uint64(number) }

// hashOfPage puts all pages of a bucket into the key group of its key. Checkpoints depend on it.
func hashOfPage(k uint64) uint64 { return k>>32<<32 | flow.HashUint64(k)>>32 }

// pageKeyCodec writes the key of a page as the bucket's hash and the page's number.
var pageKeyCodec = opstate.Codec[uint64]{
	Name: "bucket1",
	Encode: func(buf []byte, k *uint64) []byte {
		return rowdata.AppendInt(binary.LittleEndian.AppendUint32(buf, uint32(*k>>32)), int64(uint32(*k)))
	},
	Decode: func(d *rowdata.Decoder, k *uint64) {
		if len(d.Buf) < 4 {
			d.Damaged = true
			return
		}
		hash := binary.LittleEndian.Uint32(d.Buf)
		d.Buf = d.Buf[4:]
		*k = pageKey(hash, uint32(d.Int()))
	},
}

// pageCodec writes the entries of a page. For page 0 of a large bucket it writes none, and then its two numbers. The
// load of a small bucket is not written: a decoded page has 0, and buckets.head computes it.
func pageCodec(name string) opstate.Codec[page] {
	return opstate.Codec[page]{
		Name: name,
		Encode: func(buf []byte, p *page) []byte {
			buf = rowdata.AppendText(buf, p.entries)
			if p.entries == "" {
				buf = rowdata.AppendInt(rowdata.AppendInt(buf, int64(p.pages)), p.load)
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, p *page) {
			*p = page{entries: d.Text()}
			if p.entries == "" {
				p.pages, p.load = uint32(d.Int()), d.Int()
			}
		},
	}
}

// pageKeys describes the keys of a table of buckets.
func pageKeys() (codec.Key[uint64], error) {
	k, err := codec.KeyFor[uint64]()
	k.Codec, k.Hash = pageKeyCodec, func(k *uint64) uint64 { return hashOfPage(*k) }
	k.HashAll = func(keys []uint64, out []uint64) {
		for i, k := range keys {
			out[i] = hashOfPage(k)
		}
	}
	return k, err
}

func openBuckets(store *keyed.Store, name, format string, width int, repeats bool) (*buckets, error) {
	k, err := pageKeys()
	if err != nil {
		return nil, err
	}
	table, err := keyed.OpenTable(store, name, k, pageCodec(format))
	return &buckets{table: table, width: width, repeats: repeats}, err
}

// convertRows is openBuckets for rows that were stored in the same bytes, under the format name stored.
func convertRows(store *keyed.Store, name, stored, format string, repeats bool) (*buckets, error) {
	k, err := pageKeys()
	if err != nil {
		return nil, err
	}
	values := pageCodec(stored)
	table, err := keyed.ConvertTable[uint64, page](store, name, k, &values)
	values.Name = format
	return &buckets{table: table, repeats: repeats}, err
}

// has reports whether a bucket has entries.
func (b *buckets) has(hash uint32) bool {
	head := b.read(hash, 0)
	return head.entries != "" || head.pages > 0 && head.load > 0
}

// takePage removes one page from a bucket, and reports whether there are more. Until the last is taken, only has may read the bucket.
func (b *buckets) takePage(hash uint32) (entries string, more bool) {
	last := b.read(hash, 0).pages
	entries = b.read(hash, last).entries
	b.drop(hash, last)
	if last > 1 {
		b.edit(hash, 0).pages--
	} else if last == 1 {
		b.drop(hash, 0)
	}
	return entries, last > 1
}

// read returns a copy of a page, which is zero if there is none.
func (b *buckets) read(hash, number uint32) page {
	b.key = pageKey(hash, number)
	if p := b.table.Get(hashOfPage(b.key), &b.key); p != nil {
		return *p
	}
	return page{}
}

// edit returns a page for writing, until the next call on the table. It creates the page if necessary.
func (b *buckets) edit(hash, number uint32) *page {
	b.key = pageKey(hash, number)
	p, _ := b.table.Upsert(hashOfPage(b.key), &b.key)
	return p
}

func (b *buckets) drop(hash, number uint32) {
	b.key = pageKey(hash, number)
	b.table.Delete(hashOfPage(b.key), &b.key)
}

// readAhead lets a state backend with a disk load n buckets at once.
func (b *buckets) readAhead(n int, hash func(i int) uint32) {
	if n > 1 {
		state.ReadAhead(b.table.Rows, n, func(i int) uint64 { return pageKey(hash(i), 0) })
	}
}

// head is edit for page 0.
func (b *buckets) head(hash uint32) *page {
	p := b.edit(hash, 0)
	if p.load == 0 {
		for rest := p.entries; rest != ""; {
			var entry string
			entry, _, rest = b.next(rest)
			p.load += loadOf(entry)
		}
	}
	return p
}

func loadOf(entry string) int64 { return min(int64(len(entry)), pageLoad/4) }

// entryHash selects the page of an entry within its bucket. Checkpoints depend on it.
func entryHash(entry string) uint32 { return uint32(flow.HashString(entry)) }

// pageOf returns the number of the page for an entry's hash, in a bucket with so many further pages.
func pageOf(hash, pages uint32) uint32 {
	if pages == 0 {
		return 0
	}
	mask := uint32(1)<<bits.Len32(pages-1) - 1
	if hash&mask >= pages {
		mask >>= 1
	}
	return hash&mask + 1
}

// buddy returns the page that shares its entries with the last of so many pages, which are at least 2.
func buddy(pages uint32) uint32 { return pages - 1<<(bits.Len32(pages-1)-1) }

// next splits the first entry off the entries of a page.
func (b *buckets) next(entries string) (entry string, count int64, rest string) {
	if b.width > 0 {
		return entries[:b.width], 1, entries[b.width:]
	}
	header, at := rowdata.Uvarint(entries)
	count = 1
	if header&1 != 0 {
		n, w := rowdata.Uvarint(entries[at:])
		count, at = int64(n), at+w
		if count == 0 {
			count, _, at = readStamp(entries, at)
		}
	}
	return entries[at : at+header>>1], count, entries[at+header>>1:]
}

// longOrCounted are the bits of the first byte of a header which say that it has further bytes.
const longOrCounted = 0x81

// maxHeader is the most bytes that precede an entry.
const maxHeader = 3*binary.MaxVarintLen64 + 1

// readStamp reads what follows a count of 0 in a header.
func readStamp(entries string, at int) (count int64, arrival flow.Time, end int) {
	n, w := rowdata.Uvarint(entries[at:])
	t, v := rowdata.Uvarint(entries[at+w:])
	return int64(n), flow.Time(t), at + w + v
}

// arrivalOf returns when the first of some entries has arrived; 0 if it was stored without a time to live.
func (b *buckets) arrivalOf(entries string) (arrival flow.Time) {
	if b.width > 0 || entries[0]&1 == 0 {
		return 0
	}
	if _, at := rowdata.Uvarint(entries); entries[at] == 0 {
		_, arrival, _ = readStamp(entries, at+1)
	}
	return arrival
}

// appendHeader appends what precedes an entry with a count. arrival is 0 without a time to live.
func (b *buckets) appendHeader(buf []byte, entry string, count int64, arrival flow.Time) []byte {
	switch {
	case b.width > 0:
		return buf
	case arrival != 0:
		buf = append(binary.AppendUvarint(buf, uint64(len(entry))<<1|1), 0)
		return binary.AppendUvarint(binary.AppendUvarint(buf, uint64(count)), uint64(arrival))
	case count == 1:
		return binary.AppendUvarint(buf, uint64(len(entry))<<1)
	}
	return binary.AppendUvarint(binary.AppendUvarint(buf, uint64(len(entry))<<1|1), uint64(count))
}

// find returns where an entry begins and ends in a page, with its header. count is 0 if the page does not have it.
func (b *buckets) find(entries, wanted string) (from, to int, count int64) {
	if b.width > 0 {
		if at := strings.Index(entries, wanted); at >= 0 && at%b.width == 0 {
			return at, at + b.width, 1
		}
	}
	for ; ; from = to {
		if b.width == 0 {
			from = skipOthers(entries, wanted, from)
		}
		if from >= len(entries) {
			return 0, 0, 0
		}
		entry, count, rest := b.next(entries[from:])
		to = len(entries) - len(rest)
		if entry == wanted {
			return from, to, count
		}
	}
}

// findArrival is find for the entry with a time of arrival.
func (b *buckets) findArrival(entries, wanted string, arrival flow.Time) (from, to int, count int64) {
	for at := 0; ; at += to {
		from, to, count = b.find(entries[at:], wanted)
		if count == 0 || b.arrivalOf(entries[at+from:]) == arrival {
			return at + from, at + to, count
		}
	}
}

// skipOthers passes over the short rows without a count that differ from wanted in their size or their last 4 bytes.
func skipOthers(entries, wanted string, at int) int {
	const tail = 4
	if len(wanted) < tail {
		return at
	}
	for at < len(entries) && entries[at]&longOrCounted == 0 {
		size := int(entries[at] >> 1)
		end := at + 1 + size
		if size == len(wanted) && [tail]byte([]byte(entries[end-tail:end])) == [tail]byte([]byte(wanted[size-tail:])) {
			break
		}
		at = end
	}
	return at
}

// skipTo drops the rows of a page that end before the first occurrence of a cell. That is much faster than decoding them.
func (b *buckets) skipTo(entries, cell string) string {
	found := strings.Index(entries, cell)
	if found < 0 {
		return ""
	}
	for at := 0; ; {
		end := at + 1 + int(entries[at]>>1)
		if entries[at]&longOrCounted != 0 {
			_, _, rest := b.next(entries[at:])
			end = len(entries) - len(rest)
		}
		if end > found {
			return entries[at:]
		}
		at = end
	}
}

// count returns how many copies of a row a bucket has.
func (b *buckets) count(hash uint32, row string) (sum int64) {
	p := b.read(hash, 0)
	if p.pages > 0 {
		p = b.read(hash, pageOf(entryHash(row), p.pages))
	}
	for rest := p.entries; ; {
		_, to, count := b.find(rest, row)
		if count == 0 {
			return sum
		}
		sum, rest = sum+count, rest[to:]
	}
}

// locate returns page 0 of a bucket for writing, and the number of the page for an entry.
func (b *buckets) locate(hash uint32, entry string) (head *page, number uint32) {
	head = b.head(hash)
	if head.pages > 0 {
		number = pageOf(entryHash(entry), head.pages)
	}
	return head, number
}

// add adds count copies of an entry, which is 1 in an index. It reports whether the bucket has one more entry now.
// more is about how many bytes the next calls add to the same bucket.
func (b *buckets) add(hash uint32, entry string, count int64, arrival flow.Time, more int) (created bool) {
	b.oldest = min(b.oldest, arrival)
	var room [maxHeader]byte
	p, number := b.locate(hash, entry)
	p.load += loadOf(entry)
	load, pages := p.load, p.pages
	if number > 0 {
		p = b.edit(hash, number)
	}
	if !b.repeats || b.width == 0 && int64(len(p.entries)) >= maxPageLoads*pageLoad {
		if from, to, had := b.findArrival(p.entries, entry, arrival); had > 0 {
			p.splice(from, to-len(entry), b.appendHeader(room[:0], entry, had+count, arrival))
			b.head(hash).load -= loadOf(entry)
			return false
		}
	}
	header := b.appendHeader(room[:0], entry, count, arrival)
	buf := p.extend(len(header)+len(entry), more)
	copy(buf[copy(buf, header):], entry)
	if load > int64(max(pages, 1))*pageLoad {
		b.split(hash)
	}
	return true
}

// remove takes count copies from the first equal entry, or all if it has fewer. It returns how many that had, and their arrival.
// refills keeps an emptied bucket in the table, for a caller that will add to it.
func (b *buckets) remove(hash uint32, entry string, count int64, refills bool) (had int64, arrival flow.Time) {
	p, number := b.locate(hash, entry)
	if number > 0 {
		p = b.edit(hash, number)
	}
	from, to, had := b.find(p.entries, entry)
	if had > 0 {
		arrival = b.arrivalOf(p.entries[from:])
	}
	if had > count {
		var room [maxHeader]byte
		p.splice(from, to-len(entry), b.appendHeader(room[:0], entry, had-count, arrival))
		return had, arrival
	}
	if had > 0 {
		p.splice(from, to, nil)
	}
	if number > 0 {
		if p.entries == "" {
			b.drop(hash, number)
		}
		p = b.head(hash)
	}
	if had > 0 {
		p.load -= loadOf(entry)
	}
	b.shrink(hash, p, refills)
	return had, arrival
}

// shrink merges the pages that a bucket no longer needs. head is its page 0.
func (b *buckets) shrink(hash uint32, head *page, refills bool) {
	for head.pages > 0 && head.load*3 < int64(head.pages)*pageLoad {
		if slices.Contains(b.pinned, hash) {
			if !slices.Contains(b.oversized, hash) {
				b.oversized = append(b.oversized, hash)
			}
			return
		}
		b.merge(hash)
		head = b.head(hash)
	}
	if head.pages == 0 && head.entries == "" && !refills {
		b.drop(hash, 0)
	}
}

// shrinkUnpinned catches up on the merges that pinned has put off.
func (b *buckets) shrinkUnpinned() {
	b.oversized = slices.DeleteFunc(b.oversized, func(hash uint32) bool {
		if slices.Contains(b.pinned, hash) {
			return false
		}
		b.shrink(hash, b.head(hash), false)
		return true
	})
}

// write replaces the entries of a page other than 0.
func (b *buckets) write(hash, number uint32, entries string) {
	if entries == "" {
		b.drop(hash, number)
		return
	}
	*b.edit(hash, number) = page{entries: entries}
}

// split adds a page to a bucket, and moves the entries that belong there.
func (b *buckets) split(hash uint32) {
	head := b.head(hash)
	pages, entries := max(head.pages, 1)+1, head.entries
	head.pages, head.entries, head.spare = pages, "", 0
	if pages > 2 {
		entries = b.read(hash, buddy(pages)).entries
	}
	kept, moved := make([]byte, 0, len(entries)), make([]byte, 0, len(entries))
	for entries != "" {
		entry, _, rest := b.next(entries)
		if whole := entries[:len(entries)-len(rest)]; pageOf(entryHash(entry), pages) == pages {
			moved = append(moved, whole...)
		} else {
			kept = append(kept, whole...)
		}
		entries = rest
	}
	b.write(hash, buddy(pages), string(kept))
	b.write(hash, pages, string(moved))
}

// merge undoes the last split of a bucket.
func (b *buckets) merge(hash uint32) {
	pages := b.head(hash).pages
	entries := b.read(hash, buddy(pages)).entries + b.read(hash, pages).entries
	b.drop(hash, pages)
	if pages > 2 {
		b.write(hash, buddy(pages), entries)
		b.head(hash).pages--
		return
	}
	b.drop(hash, 1)
	head := b.head(hash)
	head.pages, head.entries = 0, entries
}
