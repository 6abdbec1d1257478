package disk

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"sort"
	"sync"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

const (
	// restartInterval is after how many entries of a page a key is written whole. A look-up decodes half as many.
	restartInterval = 8
	// A page of wide entries grows to pageEntries of them, or to widePage bytes. Its place in the index costs as much as the filter of ten keys.
	pageEntries, widePage = 16, 3 << 10
	// maxReadAhead is the most bytes that a scan reads at once, unless a page is larger.
	maxReadAhead = 32 << 10
	// maxKept is the most bytes of a scratch buffer that is used again. Only huge values make larger ones.
	maxKept = 2 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// run is entries in the order of their keys. In its file it is pages, each a block (block.go) and its CRC-32C.
type run struct {
	// These come first, so that a look-up finds them in two lines of the cache.
	least, most uint64 // first and last, abbreviated
	filter      filter
	pages       []pageStart // one for each page, and one for the end
	separators  []byte      // of each page: a short key behind all keys of the page before, and not behind the page's first
	segment     *segment
	offset      int64

	// stored is where a checkpoint has the run, if one has. It is a pointer because a run that moves to another file is copied.
	stored *packing.Ref

	first, last []byte // keys
	entries     int    // with the tombstones
	tombstones  int
}

// pageStart is where a page begins in the run, and its separator in the separators.
type pageStart struct{ offset, separator uint32 }

func (r *run) size() int { return int(r.pages[len(r.pages)-1].offset) }

func (r *run) memory() int64 {
	return int64(int(unsafe.Sizeof(*r)) + 8*cap(r.pages) + cap(r.separators) + filterBlockBytes*cap(r.filter) + cap(r.first) + cap(r.last))
}

// follows reports whether all keys of r are behind all keys of runs.
func (r *run) follows(runs []*run) bool {
	return !slices.ContainsFunc(runs, func(o *run) bool { return o.most > r.least || o.most == r.least && bytes.Compare(o.last, r.first) >= 0 })
}

// guessPage is about the page of key, if keys begin with a hash, as most do.
func (r *run) guessPage(key []byte) int {
	last := len(r.pages) - 2
	short := min(max(abbreviate(key), r.least), r.most)
	return min(int(float64(short-r.least)/(float64(r.most-r.least)+1)*float64(last+1)), last)
}

// pageOf is the only page that may have key.
func (r *run) pageOf(key []byte) int {
	behind := func(page int) bool {
		return bytes.Compare(r.separators[r.pages[page].separator:r.pages[page+1].separator], key) > 0
	}
	// The guess spares the cache misses of a search through all pages.
	const near = 2
	from, guess, to := 0, r.guessPage(key), len(r.pages)-1
	if behind(guess) {
		if to = guess; guess > near && !behind(guess-near) {
			from = guess - near
		}
	} else if from = guess; guess+near < to && behind(guess+near) {
		to = guess + near
	}
	return from + sort.Search(to-from-1, func(i int) bool { return behind(from + i + 1) })
}

// runWriter builds runs in memory, one after the other.
type runWriter struct {
	layout
	run    run
	data   []byte
	block  blockWriter
	hashes []uint64 // of the keys, for the filter
	order  []uint64 // for buffer.sorted
}

var runWriters = sync.Pool{New: func() any { return new(runWriter) }}

func newRunWriter(l layout) *runWriter {
	w := runWriters.Get().(*runWriter)
	w.layout = l
	return w
}

func (w *runWriter) release() {
	if w.run.entries == 0 && cap(w.data) <= maxKept {
		runWriters.Put(w)
	}
}

// add takes an entry whose key is behind all that were added.
func (w *runWriter) add(key []byte, v version) {
	r := &w.run
	if len(v) >= w.page { // a look-up of a neighbour shall not read it
		w.endPage()
	}
	if w.block.entries == 0 {
		w.beginPage(key)
	}
	w.block.add(key, v)
	if w.filter {
		w.hashes = append(w.hashes, flow.HashBytes(key))
	}
	if r.entries++; v.Deleted() {
		r.tombstones++
	}
	r.last = append(r.last[:0], key...)
	if size := w.block.size(); size >= w.page && (w.block.entries >= pageEntries || size >= min(3*w.page, widePage)) {
		w.endPage()
	}
}

func (w *runWriter) beginPage(key []byte) {
	r := &w.run
	r.pages = append(r.pages, pageStart{uint32(len(w.data)), uint32(len(r.separators))})
	if r.entries == 0 {
		r.first = append([]byte{}, key...)
		return
	}
	same := 0
	for same < len(r.last) && r.last[same] == key[same] {
		same++
	}
	r.separators = append(r.separators, key[:same+1]...)
}

func (w *runWriter) endPage() {
	if w.block.entries > 0 {
		block := w.block.finish()
		w.data = binary.LittleEndian.AppendUint32(append(w.data, block...), crc32.Checksum(block, castagnoli))
	}
}

// finish returns the run, which is in no file yet, and its bytes. These are valid until the next add.
func (w *runWriter) finish() (*run, []byte) {
	w.endPage()
	r, data := w.run, w.data
	r.pages = append(r.pages, pageStart{uint32(len(data)), uint32(len(r.separators))})
	w.run, w.data = run{pages: r.pages[:0], separators: r.separators[:0]}, data[:0]
	r.pages, r.separators = slices.Clone(r.pages), append([]byte(nil), r.separators...)
	r.least, r.most, r.stored = abbreviate(r.first), abbreviate(r.last), new(packing.Ref)
	if w.filter {
		r.filter, w.hashes = newFilter(w.hashes), w.hashes[:0]
	}
	return &r, data
}

// cursor reads a run.
type cursor struct {
	run      *run
	page     int
	from, to int // the pages in buf
	buf      []byte
	block    blockReader
	key      []byte // of the current entry; nil at the end
}

// get is the version of key in a page of r, or nil. It is valid until the next call.
func (c *cursor) get(r *run, page int, key []byte) (version, error) {
	if err := c.open(r, page); err != nil || !c.block.seek(key) || !bytes.Equal(c.block.key, key) {
		return nil, err
	}
	return c.block.value, nil
}

func (c *cursor) open(r *run, page int) error {
	if cap(c.buf) > maxKept {
		c.buf = nil
	}
	c.run, c.page, c.from, c.to, c.buf = r, page, 0, 0, c.buf[:0]
	return c.load()
}

// seek goes to the first entry of r from key on.
func (c *cursor) seek(r *run, key []byte) error {
	if err := c.open(r, r.pageOf(key)); err != nil {
		return err
	}
	return c.settle(c.block.seek(key))
}

// pageEnd is at least the abbreviation of each key in the current page.
func (c *cursor) pageEnd() uint64 {
	r := c.run
	if c.page+2 == len(r.pages) {
		return r.most
	}
	return abbreviate(r.separators[r.pages[c.page+1].separator:r.pages[c.page+2].separator])
}

// settle goes on to the next page unless the block stands on an entry.
func (c *cursor) settle(valid bool) error {
	if !valid {
		if c.page++; c.page == len(c.run.pages)-1 {
			c.key = nil
			return nil
		}
		if err := c.load(); err != nil {
			return err
		}
		c.block.next()
	}
	c.key = slices.Clip(c.block.key)
	return nil
}

// load makes c.page the current block. Each read of a scan is larger than the one before.
func (c *cursor) load() error {
	r, pages := c.run, c.run.pages
	start := pages[c.page].offset
	if piece, ok := r.segment.reader.(*packing.Piece); ok {
		if at := (packing.Range{Offset: r.offset + int64(start), Size: int64(pages[c.page+1].offset - start)}); piece.Has(at) {
			return c.enter(piece.Bytes(at))
		}
	}
	if c.page >= c.to {
		ahead := uint32(min(4*len(c.buf), maxReadAhead))
		c.from, c.to = c.page, c.page+1
		for c.to+1 < len(pages) && pages[c.to+1].offset-start <= ahead {
			c.to++
		}
		n := int(pages[c.to].offset - start)
		c.buf = slices.Grow(c.buf[:0], n)[:n]
		if err := r.segment.read(c.buf, r.offset+int64(start)); err != nil {
			return err
		}
	}
	return c.enter(c.buf[start-pages[c.from].offset:][:pages[c.page+1].offset-start])
}

// enter checks the bytes of c.page, and goes before its first entry.
func (c *cursor) enter(page []byte) error {
	if block, ok := unsealed(page); !ok || !c.block.open(block) {
		return c.run.segment.damaged("page", c.run.offset+int64(c.run.pages[c.page].offset))
	}
	return nil
}

// unsealed is bytes without the CRC-32C at their end, and whether that matches.
func unsealed(b []byte) ([]byte, bool) {
	n := len(b) - crc32.Size
	if n < 0 {
		return nil, false
	}
	return b[:n], crc32.Checksum(b[:n], castagnoli) == binary.LittleEndian.Uint32(b[n:])
}

// verify compares the checksums of all pages of r, whose bytes are data.
func (r *run) verify(data []byte) error {
	for i, p := range r.pages[:len(r.pages)-1] {
		if _, ok := unsealed(data[p.offset:r.pages[i+1].offset]); !ok {
			return r.segment.damaged("page", r.offset+int64(p.offset))
		}
	}
	return nil
}
