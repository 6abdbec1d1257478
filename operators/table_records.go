package operators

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

// A record store keeps whole records in chains, one chain for each key, in rows that are linked by number. What a key knows of its
// chain is an ends, which lies in a table of the operator's. A snapshot has the records alone: keys are made of them again,
// and so are the tables. It is written from blocks of rows that are copied before they are written to while it lives.

// recordList is a chain of a record store: its first and last row, 0 for none, and how many there are.
type recordList struct{ first, last, n uint32 }

// keyEntry is what a table has for a key of an operator with one or two stores. It is one type for all of them, so that
// there is one table for each type of key.
type keyEntry struct{ left, right recordList }

func (p *keyEntry) empty() bool { return p.left.n == 0 && p.right.n == 0 }

// storedRecord is a row of a record store. Rows are numbered from 1.
type storedRecord[T any] struct {
	val          T
	time         flow.Time
	prev, next   uint32
	nextExpiring uint32 // the next one of those that go together; of a free row the next free one
	taken        bool
}

// recordStore is rows in blocks.
type recordStore[T any] struct {
	rows blocks.Array  // of storedRecord[T]
	held *atomic.Int32 // how many frozen stores are alive
	free uint32
	end  uint32 // rows from end on were never taken
	n    int
}

func newRecordStore[T any]() recordStore[T] {
	t, held := reflect.TypeFor[storedRecord[T]](), new(atomic.Int32)
	return recordStore[T]{rows: blocks.New(blocks.CellsOf(t, codec.PointerFreeType(t)), held, nil), held: held, end: 1}
}

// at is row r, to be read.
func (s *recordStore[T]) at(r uint32) *storedRecord[T] { return (*storedRecord[T])(s.rows.At(r)) }

// write is row r, to be written to.
func (s *recordStore[T]) write(r uint32) *storedRecord[T] { return (*storedRecord[T])(s.rows.Write(r)) }

// take fills a new row.
func (s *recordStore[T]) take(v *T, t flow.Time) uint32 {
	r := s.free
	if r == 0 {
		if r = s.end; r == 0 { // it has come round
			panic("operators: more than 2^32 records are kept in one subtask: raise the operator's parallelism")
		}
		s.rows.ExtendFixed(r)
		s.end++
	}
	row := s.write(r)
	if s.free != 0 {
		s.free = row.nextExpiring
	}
	row.val, row.time, row.prev, row.next, row.nextExpiring, row.taken = *v, t, 0, 0, 0, true
	s.n++
	return r
}

// release frees row r, which is in no chain any more.
func (s *recordStore[T]) release(r uint32) {
	row := s.write(r)
	*row = storedRecord[T]{nextExpiring: s.free}
	s.free = r
	s.n--
}

// append puts a record at the end of e's chain.
func (s *recordStore[T]) append(e *recordList, v *T, t flow.Time) uint32 {
	r := s.take(v, t)
	s.link(e, r, e.last)
	return r
}

// insert puts a record into e's chain, which is in the order of time: behind those of its own time.
func (s *recordStore[T]) insert(e *recordList, v *T, t flow.Time) uint32 {
	r := s.take(v, t)
	after := e.last
	for after != 0 && s.at(after).time > t {
		after = s.at(after).prev
	}
	s.link(e, r, after)
	return r
}

// link puts row r into e's chain behind row after; 0 is the front.
func (s *recordStore[T]) link(e *recordList, r, after uint32) {
	next := e.first
	if after != 0 {
		a := s.write(after)
		next, a.next = a.next, r
	} else {
		e.first = r
	}
	if next != 0 {
		s.write(next).prev = r
	} else {
		e.last = r
	}
	row := s.write(r)
	row.prev, row.next = after, next
	e.n++
}

// unlink takes row r out of e's chain, without freeing it.
func (s *recordStore[T]) unlink(e *recordList, r uint32) {
	row := s.at(r)
	prev, next := row.prev, row.next
	if prev != 0 {
		s.write(prev).next = next
	} else {
		e.first = next
	}
	if next != 0 {
		s.write(next).prev = prev
	} else {
		e.last = prev
	}
	e.n--
}

// remove takes row r out of e's chain and frees it.
func (s *recordStore[T]) remove(e *recordList, r uint32) {
	s.unlink(e, r)
	s.release(r)
}

// removeAll frees all of e's chain.
func (s *recordStore[T]) removeAll(e *recordList) {
	for r := e.first; r != 0; {
		next := s.at(r).next
		s.release(r)
		r = next
	}
	*e = recordList{}
}

// reset frees all rows, and keeps their memory unless a snapshot holds it.
func (s *recordStore[T]) reset() {
	if s.rows.Shared() {
		s.rows.Drop()
	} else if s.rows.Cells.Type != nil { // they must keep nothing alive
		for r := uint32(1); r < s.end; r++ {
			*s.at(r) = storedRecord[T]{}
		}
	}
	s.free, s.end, s.n = 0, 1, 0
}

// frozenRecordStore is a record store as it was at freeze. write reads it on another goroutine.
type frozenRecordStore[T any] struct {
	blocks blocks.Frozen
	held   *atomic.Int32
	end    uint32
	n      int

	rows [prefetchChains]uint32 // of fetch
	near byte                   // takes what is read only to have it near
}

func (s *recordStore[T]) freeze() *frozenRecordStore[T] {
	s.held.Add(1)
	return &frozenRecordStore[T]{blocks: s.rows.Freeze(), held: s.held, end: s.end, n: s.n}
}

func (f *frozenRecordStore[T]) at(r uint32) *storedRecord[T] {
	return (*storedRecord[T])(f.blocks.At(r))
}

var errRecordsWritten = errors.New("kept records have been written before: a snapshot can be written once")

// write writes one section for each of max key groups that has records, named like sec, and releases f. Each has whole
// chains, one after the other.
func (f *frozenRecordStore[T]) write(w *state.SnapshotWriter, sec state.Section, max int, c flow.Codec[T], hash func(v *T) uint64, mine func(t flow.Time) bool) (err error) {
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
		if row := f.at(r); row.taken && row.prev == 0 {
			g := flow.KeyGroup(hash(&row.val), max)
			chains[g] = append(chains[g], r)
		}
	}
	written := 0
	for g, firsts := range chains {
		if len(firsts) == 0 {
			continue
		}
		buf := w.Buffer()
		for i, r := range firsts {
			if i%prefetchChains == 0 {
				f.fetch(firsts[i:min(i+prefetchChains, len(firsts))])
			}
			for ; r != 0; r = f.at(r).next {
				row := f.at(r)
				if written++; written%yieldRecords == 0 {
					w.Row(0)
				}
				if mine != nil && !mine(row.time) {
					continue
				}
				buf = binary.AppendVarint(buf, int64(row.time))
				if buf, err = c.Append(buf, &row.val); err != nil {
					return fmt.Errorf("%v: %w", sec, err)
				}
			}
		}
		sec.KeyGroup = g
		if len(buf) > 0 {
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
func (f *frozenRecordStore[T]) fetch(firsts []uint32) {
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
			rows[i] = row.next
		}
		rows = slices.DeleteFunc(rows, func(r uint32) bool { return r == 0 })
	}
	f.near += near
}

// recordFormat names what frozenRecordStore.write writes.
func recordFormat[T any](c flow.Codec[T]) string { return "records1(" + c.Fingerprint() + ")" }

var errRecordsTime = errors.New("kept records: a time does not parse")

// readRecords gives back what frozenRecordStore.write has written, in the same order within each key.
func readRecords[T any](ctx *Context, from *state.Restore, name string, c flow.Codec[T], put func(v *T, t flow.Time)) error {
	read := 0
	return from.Keyed(ctx.UID, name, recordFormat(c), ctx.Groups, func(_ int, body []byte) error {
		for len(body) > 0 {
			t, n := binary.Varint(body)
			if n <= 0 {
				return errRecordsTime
			}
			var v T
			var err error
			if body, err = c.Read(body[n:], &v); err != nil {
				return fmt.Errorf("a kept record of time %v: %w", flow.Time(t), err)
			}
			put(&v, flow.Time(t))
			if read++; ctx.Cold != nil && read%BatchRecords == 0 {
				ctx.Cold.MakeRoom()
			}
		}
		return nil
	})
}

// writeRecords freezes s and has it written as a section of ctx's operator: all of it, or the records of times that are mine.
func writeRecords[T any](snap *state.Snapshot, ctx *Context, name string, s *recordStore[T], c flow.Codec[T], hash func(v *T) uint64, mine func(t flow.Time) bool) {
	if s.n == 0 {
		return
	}
	f, sec, max := s.freeze(), ctx.Section(name, state.Keyed, recordFormat(c)), ctx.MaxParallelism
	snap.Add(func(w *state.SnapshotWriter) error { return f.write(w, sec, max, c, hash, mine) })
}
