package disk

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"sort"

	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// A checkpoint's file has the pages of its runs, and then their indexes: a restore reads these in one go. The directory
// of a table lists its partitions, and where their runs lie. Package savepoint documents the format.

func init() { state.RegisterRunReader(openStored) }

// storedSpan is a span in a directory.
type storedSpan struct {
	from []byte
	runs []packing.Extent
}

// appendSpan begins a span in a directory. An extent follows for each of its runs.
func appendSpan(b, from []byte, runs int) []byte {
	return fields.AppendInts(fields.AppendBytes(b, from), runs)
}

func appendExtent(b []byte, e *packing.Extent) []byte {
	return fields.AppendInts(b, int64(e.File), e.Data.Offset, e.Data.Size, e.Index.Offset, e.Index.Size)
}

func parseDirectory(s state.StoredRuns) (spans []storedSpan, _ error) {
	err := eachSpan(s, func(from, list []byte) error {
		runs, err := parseExtents(s, list)
		spans = append(spans, storedSpan{from, runs})
		return err
	})
	return spans, err
}

// eachSpan visits the spans of a directory. It leaves their runs to parseExtents, which takes most of the time.
func eachSpan(s state.StoredRuns, visit func(from, runs []byte) error) error {
	perRun := 5 // numbers
	if s.Format1 {
		perRun--
	}
	var previous []byte
	for rest := s.Directory; len(rest) > 0; {
		size, width := binary.Uvarint(rest)
		if width <= 0 || size > uint64(len(rest)-width) {
			return errDirectory(s)
		}
		from, list := rest[width:][:size:size], rest[width:][size:]
		runs, end := binary.Uvarint(list)
		if end <= 0 || runs > uint64(len(list)) || previous != nil && bytes.Compare(previous, from) >= 0 {
			return errDirectory(s)
		}
		left := perRun * int(runs)
		for ; left >= 8 && end+8 <= len(list); end += 8 { // only the last byte of a number is below 0x80
			left -= bits.OnesCount64(^binary.LittleEndian.Uint64(list[end:]) & 0x8080808080808080)
		}
		for ; left > 0 && end < len(list); end++ {
			left -= int(^list[end] >> 7)
		}
		if left > 0 {
			return errDirectory(s)
		}
		if err := visit(from, list[:end]); err != nil {
			return err
		}
		previous, rest = from, list[end:]
	}
	return nil
}

func parseExtents(s state.StoredRuns, list []byte) ([]packing.Extent, error) {
	in := fields.NewReader(list)
	runs := make([]packing.Extent, in.Count())
	for i := range runs {
		e := packing.Extent{File: int(in.Int(int64(len(s.Files) - 1)))}
		size := s.Files[e.File].Size
		e.Data = packing.Range{Offset: in.Int(size), Size: in.Int(math.MaxUint32)}
		e.Index.Offset = e.Data.End()
		if !s.Format1 {
			e.Index.Offset = in.Int(size)
		}
		e.Index.Size = in.Int(math.MaxUint32)
		in.Require(max(e.Data.End(), e.Index.End()) <= size)
		runs[i] = e
	}
	if !in.Done() {
		return nil, errDirectory(s)
	}
	return runs, nil
}

func errDirectory(s state.StoredRuns) error {
	return fmt.Errorf("%s: %w: a directory of runs does not parse, or names bytes that its files do not have", s.Files[0].Name,
		state.ErrDamaged)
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
	for _, part := range [][]byte{r.first, r.last, r.separators} {
		b = fields.AppendBytes(b, part)
	}
	b = r.filter.appendTo(fields.AppendInts(b, filterBlockBytes*len(r.filter)))
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// parseIndex makes the run that lies at e in s, with its filter or without. It keeps no reference to index.
func parseIndex(s *segment, e packing.Extent, index []byte, withFilter bool) (*run, error) {
	index, ok := unsealed(index)
	in := fields.NewReader(index)
	in.Require(ok)
	r := &run{segment: s, offset: e.Data.Offset, stored: new(packing.Ref)}
	r.entries, r.tombstones = int(in.Int(e.Data.Size)), int(in.Int(e.Data.Size))
	r.pages = make([]pageStart, 1+in.Count())
	var end pageStart
	for i := range r.pages[1:] {
		end.offset += uint32(in.Int(e.Data.Size - int64(end.offset)))
		end.separator += uint32(in.Int(e.Index.Size - int64(end.separator)))
		r.pages[i+1] = end
	}
	r.first, r.last, r.separators = bytes.Clone(in.Bytes()), bytes.Clone(in.Bytes()), bytes.Clone(in.Bytes())
	if stored := in.Bytes(); withFilter {
		in.Require(len(stored)%filterBlockBytes == 0)
		r.filter = parseFilter(stored)
	}
	if !in.Done() || len(r.pages) < 2 || r.pages[1].separator != 0 || bytes.Compare(r.first, r.last) > 0 ||
		int64(end.offset) != e.Data.Size || int(end.separator) != len(r.separators) {
		return nil, s.damaged("index", e.Index.Offset)
	}
	r.least, r.most = abbreviate(r.first), abbreviate(r.last)
	return r, nil
}

// inStore is a checkpoint's file that is read where it lies.
func inStore(f state.RunFile) *segment { return &segment{name: f.Name, reader: f.Reader} }

// storedTable reads a table in a checkpoint without a disk. It has one partition in memory at a time.
type storedTable struct {
	files   []state.RunFile
	format1 bool
	spans   []storedSpan
	loaded  int // the span that runs are of, or -1
	runs    []*run
	pieces  []*packing.Piece // the pages of runs
	indexes []packing.Piece  // of each file: some indexes that were read ahead
	merger  merger
}

func openStored(s state.StoredRuns) (state.RunScanner, error) {
	spans, err := parseDirectory(s)
	return (&storedTable{files: s.Files, format1: s.Format1, spans: spans, loaded: -1, indexes: make([]packing.Piece, len(s.Files))}).scan, err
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
			t.pieces = append(t.pieces, new(packing.Piece))
		}
		r, err := t.read(e, t.pieces[i])
		if err != nil {
			return err
		}
		t.runs = append(t.runs, r)
	}
	t.loaded = span
	return nil
}

// indexesAhead is how many bytes of indexes are read at once. A store reads ahead in one place of a file only, and the pages need that.
const indexesAhead = 128 << 10

// read is the run at e, with its pages in a piece.
func (t *storedTable) read(e packing.Extent, pages *packing.Piece) (*run, error) {
	f, indexes := t.files[e.File], &t.indexes[e.File]
	if t.format1 {
		if err := pages.Fetch(inStore(f), format1Range(e)); err != nil {
			return nil, err
		}
		return parseFormat1(f.Name, e, pages)
	}
	if !indexes.Has(e.Index) {
		ahead := packing.Range{Offset: e.Index.Offset, Size: min(max(e.Index.Size, indexesAhead), f.Size-e.Index.Offset)}
		if err := indexes.Fetch(inStore(f), ahead); err != nil {
			return nil, err
		}
	}
	if err := pages.Fetch(inStore(f), e.Data); err != nil {
		return nil, err
	}
	return parseIndex(&segment{name: f.Name, reader: pages}, e, indexes.Bytes(e.Index), false)
}
