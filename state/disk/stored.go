package disk

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"slices"
	"sort"
	"sync/atomic"

	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
)

// In a checkpoint a run is its pages and then its index. The directory of a table lists its partitions, and where their runs lie.
// docs/SAVEPOINTS.md has the bytes.

func init() { state.RegisterRunReader(openStored) }

// extent is where a run lies in a checkpoint.
type extent struct {
	file                 int   // 0 is the file with the directory; then come the older ones that it names
	offset, pages, index int64 // bytes
}

func (e extent) end() int64 { return e.offset + e.pages + e.index }

// storedSpan is a span in a directory.
type storedSpan struct {
	from []byte
	runs []extent
}

func appendSpan(b []byte, s storedSpan) []byte {
	b = fields.AppendInts(fields.AppendBytes(b, s.from), len(s.runs))
	for _, e := range s.runs {
		b = fields.AppendInts(b, int64(e.file), e.offset, e.pages, e.index)
	}
	return b
}

func parseDirectory(s state.StoredRuns) (spans []storedSpan, err error) {
	in := fields.NewReader(s.Directory)
	for in.More() {
		span := storedSpan{from: in.Bytes()}
		in.Require(len(spans) == 0 || bytes.Compare(spans[len(spans)-1].from, span.from) < 0)
		for range in.Count() {
			e := extent{file: int(in.Int(int64(len(s.Files) - 1)))}
			size := s.Files[e.file].Size
			e.offset, e.pages, e.index = in.Int(size), in.Int(math.MaxUint32), in.Int(size)
			in.Require(e.end() <= size)
			span.runs = append(span.runs, e)
		}
		spans = append(spans, span)
	}
	if !in.Done() {
		return nil, fmt.Errorf("%s: %w: a directory of runs does not parse, or names bytes that its files do not have", s.Files[0].Name, state.ErrDamaged)
	}
	return spans, nil
}

// overlapping is the numbers of the spans that may have some of keys: from ≤ i < to.
func overlapping(spans []storedSpan, keys keyRange) (from, to int) {
	from = sort.Search(len(spans)-1, func(i int) bool { return bytes.Compare(spans[i+1].from, keys.from) > 0 })
	to = sort.Search(len(spans), func(i int) bool { return !before(spans[i].from, keys.to) })
	return from, max(from, to)
}

// appendIndex writes all that r has in memory, and a checksum.
func (r *run) appendIndex(b []byte) []byte {
	start := len(b)
	b = fields.AppendInts(b, r.entries, r.tombstones, len(r.pages)-1)
	for i, p := range r.pages[1:] {
		b = fields.AppendInts(b, p.offset-r.pages[i].offset, p.separator-r.pages[i].separator)
	}
	for _, part := range [][]byte{r.first, r.last, r.separators, r.filter} {
		b = fields.AppendBytes(b, part)
	}
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// parseIndex makes the run that lies at e in s, with its filter or without. It keeps no reference to index.
func parseIndex(s *segment, e extent, index []byte, filter bool) (*run, error) {
	index, ok := unsealed(index)
	in := fields.NewReader(index)
	in.Require(ok)
	r := &run{segment: s, offset: e.offset, stored: new(atomic.Pointer[place]), entries: int(in.Int(e.pages)), tombstones: int(in.Int(e.pages))}
	r.pages = make([]pageStart, 1+in.Count())
	var end pageStart
	for i := range r.pages[1:] {
		end.offset += uint32(in.Int(e.pages - int64(end.offset)))
		end.separator += uint32(in.Int(e.index - int64(end.separator)))
		r.pages[i+1] = end
	}
	r.first, r.last, r.separators = bytes.Clone(in.Bytes()), bytes.Clone(in.Bytes()), bytes.Clone(in.Bytes())
	if stored := in.Bytes(); filter && len(stored) > 0 {
		r.filter = bytes.Clone(stored)
	}
	if !in.Done() || len(r.pages) < 2 || int64(end.offset) != e.pages || int(end.separator) != len(r.separators) {
		return nil, s.damaged("index", e.offset+e.pages)
	}
	r.least, r.most = abbreviate(r.first), abbreviate(r.last)
	return r, nil
}

// piece is some bytes of a checkpoint's file, in memory.
type piece struct {
	name   string
	offset int64
	data   []byte
}

// fetch reads the bytes of f from one offset up to another, into the memory that p has.
func (p *piece) fetch(f state.RunFile, from, to int64) error {
	p.name, p.offset, p.data = f.Name, from, slices.Grow(p.data[:0], int(to-from))[:to-from]
	return (&segment{name: f.Name, reader: f.Reader}).read(p.data, from)
}

// ReadAt implements io.ReaderAt, for offsets of the file.
func (p *piece) ReadAt(into []byte, offset int64) (int, error) {
	return bytes.NewReader(p.data).ReadAt(into, offset-p.offset)
}

var _ io.ReaderAt = (*piece)(nil)

// run is the run at e, which lies within p, and its pages.
func (p *piece) run(e extent, filter bool) (*run, []byte, error) {
	data := p.data[e.offset-p.offset : e.end()-p.offset]
	r, err := parseIndex(&segment{name: p.name, reader: p}, e, data[e.pages:], filter)
	return r, data[:e.pages], err
}

// storedTable reads a table in a checkpoint without a disk. It has one partition in memory at a time.
type storedTable struct {
	files  []state.RunFile
	spans  []storedSpan
	loaded int // the span that runs are of, or -1
	runs   []*run
	pieces []*piece
	merger merger
}

func openStored(s state.StoredRuns) (state.RunScanner, error) {
	spans, err := parseDirectory(s)
	return (&storedTable{files: s.Files, spans: spans, loaded: -1}).scan, err
}

func (t *storedTable) scan(from, to []byte, visit func(key, value []byte) error) error {
	for i, end := overlapping(t.spans, keyRange{from, to}); i < end; i++ {
		if err := t.load(i); err != nil {
			return err
		}
		if err := t.merger.scan(t.runs, from, to, visit); err != nil {
			return err
		}
	}
	return nil
}

func (t *storedTable) load(span int) error {
	if span == t.loaded {
		return nil
	}
	t.loaded, t.runs = -1, t.runs[:0]
	for i, e := range t.spans[span].runs {
		if i == len(t.pieces) {
			t.pieces = append(t.pieces, new(piece))
		}
		if err := t.pieces[i].fetch(t.files[e.file], e.offset, e.end()); err != nil {
			return err
		}
		r, _, err := t.pieces[i].run(e, false)
		if err != nil {
			return err
		}
		t.runs = append(t.runs, r)
	}
	t.loaded = span
	return nil
}
