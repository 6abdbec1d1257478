package aggregate

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// Span is the windows that end at From or later, and before To.
type Span struct{ From, To int64 }

// Coverage is COUNT(DISTINCT) for all overlapping windows of one group. For each value it has the spans of the windows that
// contain it, so a row costs one look-up, however many windows have it. Rows may come in any order. The zero value is empty.
type Coverage struct {
	values keySet // each key is followed by the index of its newest run
	runs   []valueRun
	tally             // of runs
	closed int64      // the end of the last window that was closed
	begun  bool       // closed is set
	paged  *pagedRuns // nil unless further values are in a tree
}

// valueRun is a span of one value. The runs of a value neither overlap nor touch.
type valueRun struct {
	Span
	older int32 // the run before this one; 0 for none, as run 0 is always the newest of its value
}

// runIndexBytes is what follows a key in Coverage.values.
const runIndexBytes = 4

// IsDistinctCount reports whether a call is one that Coverage computes.
func (c Call) IsDistinctCount() bool {
	return !c.Retract && c.Remote == nil && (c.Name == "COUNT" && c.Distinct || c.Name == "APPROX_COUNT_DISTINCT")
}

// CoverageInput adds rows to coverages. It holds buffers, and no state.
type CoverageInput struct {
	keys   argumentKeys
	buf    []byte
	packed [probeRows][]byte
	hashes [probeRows]uint32
}

// NewCoverageInput returns one for arguments of some types.
func NewCoverageInput(args []types.Type) *CoverageInput {
	return &CoverageInput{keys: newArgumentKeys(args, nil)}
}

// Add adds row rows[k] of args to the windows spans[k] of to[k]. Rows with a null do not count.
func (in *CoverageInput) Add(to []*Coverage, spans []Span, args []*column.Column, rows []int32) {
	in.keys.use(args)
	prefetch.Strings(args[0].Texts, rows)
	for some := range slices.Chunk(rows, probeRows) {
		in.buf = in.buf[:0]
		for i, r := range some {
			if in.packed[i] = nil; slices.ContainsFunc(args, func(c *column.Column) bool { return c.Null(int(r)) }) {
				continue
			}
			from := len(in.buf)
			in.buf = in.keys.append(in.buf, int(r))
			in.packed[i] = in.buf[from:]
		}
		in.hashAndPrefetch(to[:len(some)])
		for i, key := range in.packed[:len(some)] {
			if key != nil && (to[i].paged == nil || to[i].load(key, in.hashes[i], spans[i])) {
				to[i].add(key, in.hashes[i], spans[i])
			}
		}
		to, spans = to[len(some):], spans[len(some):]
	}
}

// hashAndPrefetch hashes the packed keys, and prefetches what adding each to its coverage reads.
func (in *CoverageInput) hashAndPrefetch(to []*Coverage) {
	var sets [probeRows]unsafe.Pointer
	for i, c := range to {
		in.hashes[i], sets[i] = hashKey(in.packed[i]), unsafe.Pointer(&c.values)
	}
	prefetchKeys(sets[:], 0, in.hashes[:len(to)])
	for i, c := range to {
		if at, ok := c.values.likely(in.hashes[i]); ok {
			prefetch.Value(&c.runs[c.newestRun(at)])
		}
	}
}

// newestRun returns the index of the newest run of the value at a position.
func (c *Coverage) newestRun(at int) int32 {
	_, at = c.values.keyAt(at)
	return int32(binary.LittleEndian.Uint32(c.values.keys[at:]))
}

func (c *Coverage) add(key []byte, hash uint32, s Span) {
	at, fresh := c.values.insert(key, hash)
	if fresh {
		c.values.keys = binary.LittleEndian.AppendUint32(c.values.keys, uint32(c.newRun(valueRun{Span: s})))
		c.mark(s, 1)
		return
	}
	c.cover(c.newestRun(at), s)
}

func (c *Coverage) newRun(r valueRun) int32 {
	if len(c.runs) == math.MaxInt32 {
		fail("one group has more than 2 billion distinct values: group by a hash bucket of the value first, and add up the results")
	}
	c.runs = append(c.runs, r)
	return int32(len(c.runs) - 1)
}

// cover unites a span with the runs of a value, of which i is the newest.
func (c *Coverage) cover(i int32, s Span) {
	for s.To < c.runs[i].From && c.runs[i].older != 0 {
		i = c.runs[i].older
	}
	r := c.runs[i]
	switch {
	case s.To < r.From:
		r.older = c.newRun(valueRun{Span: s})
		c.mark(s, 1)
	case s.From > r.To:
		r = valueRun{s, c.newRun(r)}
		c.mark(s, 1)
	case s.From < r.From:
		c.mark(r.Span, -1)
		r.Span = Span{s.From, max(s.To, r.To)}
		for r.older != 0 && c.runs[r.older].To >= r.From {
			older := c.runs[r.older]
			c.mark(older.Span, -1)
			r.From, r.older = min(r.From, older.From), older.older
			c.ended++
		}
		c.mark(r.Span, 1)
	case s.To > r.To:
		c.step(r.To).leave--
		c.step(s.To).leave++
		r.To = s.To
	}
	c.runs[i] = r
}

// Close returns the count of the window with an end. Windows are closed in the order of their ends; some may be left out.
func (c *Coverage) Close(end int64) int64 {
	c.closed, c.begun = end, true
	count := c.close(end)
	if c.paged != nil {
		count += c.paged.close(end)
	}
	if c.ended > int64(len(c.runs)/2+minSlots) { // so that memory follows the open windows, at a constant cost for each run
		left := Coverage{closed: end, begun: true, paged: c.paged}
		for key, spans := range c.open {
			for _, s := range slices.Backward(spans) {
				left.add(key, hashKey(key), s)
			}
		}
		*c = left
	}
	return count
}

// open yields the values that are in a window that is not closed, with their spans, newest first.
func (c *Coverage) open(yield func(key []byte, spans []Span) bool) {
	var spans []Span
	for at := 0; at < len(c.values.keys); at += runIndexBytes {
		var key []byte
		key, at = c.values.keyAt(at)
		spans = spans[:0]
		for r := c.runs[binary.LittleEndian.Uint32(c.values.keys[at:])]; !c.begun || r.To > c.closed; r = c.runs[r.older] {
			if spans = append(spans, r.Span); r.older == 0 {
				break
			}
		}
		if len(spans) > 0 && !yield(key, spans) {
			return
		}
	}
}

// Append writes the coverage behind buf, and does not change it. Each value has the number of its spans, its key, and its spans, oldest
// first. A span is the difference of its From to the one written before, and its length. A 0 ends the values.
// If some values are in a tree, pagedMarker and their tally come first.
func (c *Coverage) Append(buf []byte) []byte {
	if c.paged != nil {
		buf = c.paged.append(append(buf, pagedMarker...))
	}
	var last int64
	for key, spans := range c.open {
		buf = binary.AppendUvarint(buf, uint64(len(spans)))
		buf = append(binary.AppendUvarint(buf, uint64(len(key))), key...)
		for _, s := range slices.Backward(spans) {
			buf, last = binary.AppendVarint(binary.AppendVarint(buf, s.From-last), s.To-s.From), s.From
		}
	}
	return append(buf, 0)
}

// Read fills the coverage from the front of buf, and returns the rest.
func (c *Coverage) Read(buf []byte) ([]byte, error) {
	*c = Coverage{}
	if rest, paged := bytes.CutPrefix(buf, pagedMarker); paged {
		var err error
		c.paged = new(pagedRuns)
		if buf, err = c.paged.read(rest); err != nil {
			return nil, err
		}
	}
	var from int64
	for {
		spans, w := binary.Uvarint(buf)
		if w <= 0 {
			return nil, state.ErrDamaged
		}
		if buf = buf[w:]; spans == 0 {
			return buf, nil
		}
		size, w := binary.Uvarint(buf)
		if w <= 0 || size > uint64(len(buf)-w) {
			return nil, state.ErrDamaged
		}
		key := buf[w:][:size]
		for buf = buf[w+len(key):]; spans > 0; spans-- {
			shift, v := binary.Varint(buf)
			length, w := binary.Varint(buf[max(v, 0):])
			if v <= 0 || w <= 0 || from+shift+length <= from+shift || length <= 0 {
				return nil, state.ErrDamaged
			}
			from, buf = from+shift, buf[v+w:]
			c.add(key, hashKey(key), Span{from, from + length})
		}
	}
}
