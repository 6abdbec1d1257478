package keyed

import (
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/blocks"
	"github.com/weirstream/weir/state"
)

// A pool keeps whole records in chains, one chain for each key, in rows that are linked by number. What a key knows of its
// chain is a Chain, which lies in a table. A snapshot has the records alone: keys are made of them again,
// and so are the tables. It is written from blocks of rows that are copied before they are written to while it lives.

// Chain is a chain of a pool: its first and last row, 0 for none, and how many there are.
type Chain struct{ First, Last, Len uint32 }

// Entry is what a table has for a key of an operator with one or two sides. It is one type for all of them, so that
// there is one table for each type of key.
type Entry struct{ Left, Right Chain }

func (p *Entry) empty() bool { return p.Left.Len == 0 && p.Right.Len == 0 }

func (p *Entry) side(i int) *Chain {
	if i == 0 {
		return &p.Left
	}
	return &p.Right
}

// Record is a row of a pool. Rows are numbered from 1.
type Record[T any] struct {
	Value        T
	Time         flow.Time
	Prev, Next   uint32 // in its chain; 0 for none
	nextExpiring uint32 // the next one of those that go together; of a free row the next free one
	taken        bool
}

// Pool is the records of one Side, as rows in blocks.
type Pool[T any] struct {
	rows blocks.Array  // of Record[T]
	held *atomic.Int32 // how many frozen pools are alive
	free uint32
	end  uint32 // rows from end on were never taken
	n    int
}

func newPool[T any]() Pool[T] {
	t, held := reflect.TypeFor[Record[T]](), new(atomic.Int32)
	return Pool[T]{rows: blocks.New(blocks.CellsOf(t, codec.PointerFreeType(t)), held, nil), held: held, end: 1}
}

// At is row r, to be read.
func (s *Pool[T]) At(r uint32) *Record[T] { return (*Record[T])(s.rows.At(r)) }

// Write is row r, to be written to.
func (s *Pool[T]) Write(r uint32) *Record[T] { return (*Record[T])(s.rows.Write(r)) }

// Take fills a new row, which is in no chain yet.
func (s *Pool[T]) Take(v *T, t flow.Time) uint32 {
	r := s.free
	if r == 0 {
		if r = s.end; r == 0 { // it has come round
			panic("operators: more than 2^32 records are kept in one subtask: raise the operator's parallelism")
		}
		s.rows.ExtendFixed(r)
		s.end++
	}
	row := s.Write(r)
	if s.free != 0 {
		s.free = row.nextExpiring
	}
	row.Value, row.Time, row.Prev, row.Next, row.nextExpiring, row.taken = *v, t, 0, 0, 0, true
	s.n++
	return r
}

// release frees row r, which is in no chain any more.
func (s *Pool[T]) release(r uint32) {
	row := s.Write(r)
	*row = Record[T]{nextExpiring: s.free}
	s.free = r
	s.n--
}

// Append puts a record at the end of e's chain.
func (s *Pool[T]) Append(e *Chain, v *T, t flow.Time) uint32 {
	r := s.Take(v, t)
	s.Link(e, r, e.Last)
	return r
}

// insert puts a record into e's chain, which is in the order of time: behind those of its own time.
func (s *Pool[T]) insert(e *Chain, v *T, t flow.Time) uint32 {
	r := s.Take(v, t)
	after := e.Last
	for after != 0 && s.At(after).Time > t {
		after = s.At(after).Prev
	}
	s.Link(e, r, after)
	return r
}

// Link puts row r into e's chain behind row after; 0 is the front.
func (s *Pool[T]) Link(e *Chain, r, after uint32) {
	next := e.First
	if after != 0 {
		a := s.Write(after)
		next, a.Next = a.Next, r
	} else {
		e.First = r
	}
	if next != 0 {
		s.Write(next).Prev = r
	} else {
		e.Last = r
	}
	row := s.Write(r)
	row.Prev, row.Next = after, next
	e.Len++
}

// unlink takes row r out of e's chain, without freeing it.
func (s *Pool[T]) unlink(e *Chain, r uint32) {
	row := s.At(r)
	prev, next := row.Prev, row.Next
	if prev != 0 {
		s.Write(prev).Next = next
	} else {
		e.First = next
	}
	if next != 0 {
		s.Write(next).Prev = prev
	} else {
		e.Last = prev
	}
	e.Len--
}

// Remove takes row r out of e's chain and frees it.
func (s *Pool[T]) Remove(e *Chain, r uint32) {
	s.unlink(e, r)
	s.release(r)
}

// RemoveAll frees all of e's chain.
func (s *Pool[T]) RemoveAll(e *Chain) {
	for r := e.First; r != 0; {
		next := s.At(r).Next
		s.release(r)
		r = next
	}
	*e = Chain{}
}

// reset frees all rows, and keeps their memory unless a snapshot holds it.
func (s *Pool[T]) reset() {
	if s.rows.Shared() {
		s.rows.Drop()
	} else if s.rows.Cells.Type != nil { // they must keep nothing alive
		for r := uint32(1); r < s.end; r++ {
			*s.At(r) = Record[T]{}
		}
	}
	s.free, s.end, s.n = 0, 1, 0
}

// frozenPool is a pool as it was at freeze. write reads it on another goroutine.
type frozenPool[T any] struct {
	blocks blocks.Frozen
	held   *atomic.Int32
	end    uint32
	n      int

	rows [prefetchChains]uint32 // of fetch
	near byte                   // takes what is read only to have it near
}

func (s *Pool[T]) freeze() *frozenPool[T] {
	s.held.Add(1)
	return &frozenPool[T]{blocks: s.rows.Freeze(), held: s.held, end: s.end, n: s.n}
}

func (f *frozenPool[T]) at(r uint32) *Record[T] {
	return (*Record[T])(f.blocks.At(r))
}

var errRecordsWritten = errors.New("the buffered records were already written: a snapshot can be written once")

// write writes one section for each of max key groups that has records, named like sec, and releases f. Each has head and then whole
// chains, one after the other.
func (f *frozenPool[T]) write(w *state.SnapshotWriter, sec state.Section, head []byte, max int, c flow.Codec[T], hash func(v *T) uint64, mine func(t flow.Time) bool) (err error) {
	if f.held == nil {
		return fmt.Errorf("%v: %w", sec, errRecordsWritten)
	}
	defer func() {
		f.held.Add(-1)
		f.held, f.blocks = nil, blocks.Frozen{}
	}()
	chains := make([][]uint32, max) // the first rows, by key group
	for r := uint32(1); r < f.end; r++ {
		w.Row(int(r))
		if row := f.at(r); row.taken && row.Prev == 0 {
			g := flow.KeyGroup(hash(&row.Value), max)
			chains[g] = append(chains[g], r)
		}
	}
	written := 0
	for g, firsts := range chains {
		if len(firsts) == 0 {
			continue
		}
		buf := append(w.Buffer(), head...)
		for i, r := range firsts {
			if i%prefetchChains == 0 {
				f.fetch(firsts[i:min(i+prefetchChains, len(firsts))])
			}
			for ; r != 0; r = f.at(r).Next {
				row := f.at(r)
				if written++; written%yieldRecords == 0 {
					w.Row(0)
				}
				if mine != nil && !mine(row.Time) {
					continue
				}
				buf = binary.AppendVarint(buf, int64(row.Time))
				if buf, err = c.Append(buf, &row.Value); err != nil {
					return fmt.Errorf("%v: %w", sec, err)
				}
			}
		}
		sec.KeyGroup = g
		if len(buf) > len(head) {
			if err := w.Write(sec, buf); err != nil {
				return err
			}
		}
		w.Recycle(buf)
	}
	return nil
}

// prefetchChains is how many chains are prefetched at once, and prefetchRows how many rows of each: more would push out the first.
const prefetchChains, prefetchRows = 64, 16

// yieldRecords is after how many rows the core is offered to others: they are large, and take up to a microsecond.
const yieldRecords = 128

// fetch reads the rows of some chains, and does nothing else: rows of one key group lie anywhere, and a core fetches many side by side
// when none has to wait for another.
func (f *frozenPool[T]) fetch(firsts []uint32) {
	const line = 64
	var near byte
	rows := f.rows[:copy(f.rows[:], firsts)]
	for range prefetchRows {
		for i, r := range rows {
			row := f.at(r)
			for at := uintptr(line); at < unsafe.Sizeof(*row); at += line {
				near += *(*byte)(unsafe.Add(unsafe.Pointer(row), at))
			}
			near += *(*byte)(unsafe.Pointer(row))
			rows[i] = row.Next
		}
		rows = slices.DeleteFunc(rows, func(r uint32) bool { return r == 0 })
	}
	f.near += near
}

// recordFormat names what frozenPool.write writes.
func recordFormat[T any](c flow.Codec[T]) string { return "records1(" + c.Fingerprint() + ")" }

var errRecordsTime = errors.New("buffered records: cannot parse a timestamp")

// readRecords gives back what frozenPool.write has written, in the same order within each key.
func readRecords[T any](s *Store, from *state.Restore, name string, c flow.Codec[T], put func(v *T, t flow.Time)) error {
	return from.Keyed(s.cfg.Operator, name, recordFormat(c), s.cfg.Groups, func(_ int, body []byte) error { return decodeRecords(s, body, c, put) })
}

func decodeRecords[T any](s *Store, body []byte, c flow.Codec[T], put func(v *T, t flow.Time)) (err error) {
	for len(body) > 0 {
		t, n := binary.Varint(body)
		if n <= 0 {
			return errRecordsTime
		}
		var v T
		if body, err = c.Read(body[n:], &v); err != nil {
			return fmt.Errorf("a buffered record with timestamp %v: %w", flow.Time(t), err)
		}
		put(&v, flow.Time(t))
		s.countRestored()
	}
	return nil
}
