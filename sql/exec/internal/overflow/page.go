package overflow

import (
	"encoding/binary"
	"sort"

	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// The suffix of a page's key has the number of its tree, and in the low bits its own.
const (
	pageBits = 48
	pageMask = 1<<pageBits - 1
	rootPage = 0
)

// TreeNumber returns the number of the tree to which the suffix of a page's key belongs. For a run, it is that of its Index.
func TreeNumber(suffix uint64) int { return int(suffix>>pageBits) % (1 << slotShift) }

// PageBytes is the size above which a page is split. Each change copies its page, and the next checkpoint writes it. Tests lower it.
var PageBytes = 1 << 10

// page is a node of a tree.
type page struct {
	// entries are sorted, and stay encoded, so that a snapshot can share them. In an inner page, Entry.N is the number of a child, and
	// Entry.Key is a lower bound of the child's keys. The first child also takes all smaller ones.
	entries string
	level   int64 // 0 in a leaf
	serial  int64 // in the root, the last result of Tree.Serial
	// offsets has four bytes for each entry of an inner page, for a binary search. It is not stored.
	offsets string
}

func (p *page) setEntries(level int64, entries string) {
	var offsets []byte
	for at := 0; level > 0 && at < len(entries); _, at = entryAt(entries, at) {
		offsets = binary.LittleEndian.AppendUint32(offsets, uint32(at))
	}
	p.level, p.entries, p.offsets = level, entries, string(offsets)
}

func (p *page) offset(i int) int { return int(binary.LittleEndian.Uint32([]byte(p.offsets[4*i:][:4]))) }

// Format begins the name of the pages' encoding.
const Format = "overflow1"

var pageCodec = opstate.Codec[page]{
	Encode: func(buf []byte, p *page) []byte {
		return rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendText(buf, p.entries), p.level), p.serial)
	},
	Decode: func(d *rowdata.Decoder, p *page) {
		entries, level := d.Text(), d.Int()
		p.serial = d.Int()
		p.setEntries(level, entries)
	},
}

// Entry is a key of a tree with its number, which is never 0. The zero Entry stands for none.
type Entry struct {
	Key string
	N   int64
}

// ReadLeaf decodes a stored page, and returns its entries if it is a leaf.
func ReadLeaf(d *rowdata.Decoder) (all []Entry) {
	var p page
	pageCodec.Decode(d, &p)
	for at := 0; at < len(p.entries) && p.level == 0; {
		e, next := entryAt(p.entries, at)
		all, at = append(all, e), next
	}
	return all
}

func appendEntry(buf []byte, e Entry) []byte {
	return binary.AppendVarint(append(binary.AppendUvarint(buf, uint64(len(e.Key))), e.Key...), e.N)
}

// entryAt decodes the entry at an offset, and returns the offset of the next.
func entryAt(entries string, at int) (_ Entry, next int) {
	if size := int(entries[at]); size < 0x80 && entries[at+1+size] < 0x80 { // both varints have one byte
		n := int64(entries[at+1+size])
		return Entry{entries[at+1 : at+1+size], n>>1 ^ -(n & 1)}, at + size + 2
	}
	size, width := rowdata.Uvarint(entries[at:])
	end := at + width + size
	n, nWidth := rowdata.Uvarint(entries[end:])
	return Entry{entries[at+width : end], int64(n>>1) ^ -int64(n&1)}, end + nWidth
}

// search returns an entry with its offsets. In a leaf that is the first at or above key, if there is one. In an inner page it is the
// child to which key belongs.
func (p *page) search(key string) (e Entry, from, to int) {
	if p.level > 0 {
		from = p.offset(sort.Search(len(p.offsets)/4-1, func(i int) bool {
			next, _ := entryAt(p.entries, p.offset(i+1))
			return next.Key > key
		}))
		e, to = entryAt(p.entries, from)
		return e, from, to
	}
	for ; from < len(p.entries); from = to {
		e, to = entryAt(p.entries, from)
		if e.Key >= key {
			return e, from, to
		}
	}
	return Entry{}, to, to
}

// middle returns the offset at which to split a page, and a lower bound of the keys from there on. The offset is 0 if either half
// would have fewer than two entries, with which large keys would make a tree ever deeper.
func (p *page) middle() (offset int, bound string) {
	var before Entry
	for at, n := 0, 0; offset < len(p.entries)/2; n++ {
		e, next := entryAt(p.entries, at)
		if next == len(p.entries) {
			break
		}
		if n >= 2 {
			offset, bound = at, e.Key
			if p.level == 0 {
				bound = shortestAbove(before.Key, e.Key)
			}
		}
		before, at = e, next
	}
	return offset, bound
}

// shortestAbove returns the shortest prefix of high that is above low.
func shortestAbove(low, high string) string {
	n := 0
	for n < len(low) && low[n] == high[n] {
		n++
	}
	return high[:n+1]
}
