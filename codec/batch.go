package codec

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// BatchCodec turns batches of one type of records into bytes and back. It has no state, and many goroutines may use one.
type BatchCodec interface {
	// Append writes b, which must be a *flow.Records of the codec's type, behind buf and returns the longer slice.
	Append(buf []byte, b flow.Batch) ([]byte, error)
	// Decode fills into with the batch that data is, all of it, and returns it; it makes a batch when into is nil. Nothing in
	// the result shares memory with data. Damaged input gives an error and leaves into empty; as with flow.Codec it never
	// panics, and allocates no more than a fixed multiple of len(data).
	Decode(data []byte, into flow.Batch) (flow.Batch, error)
	// Fingerprint names the format: equal fingerprints read each other's bytes.
	Fingerprint() string
}

const (
	// batchVersion begins every fingerprint of a batch codec. It changes when the bytes of a batch change their meaning.
	batchVersion = "b1:"
	// maxBatchRecords bounds the records of a batch, since those that have no bytes cost nothing on the wire and memory for
	// their times. Exchanges close their batches long before.
	maxBatchRecords = 1 << 16
	// pieceBytes is from how many bytes on records share no piece of memory. Less would keep less alive for one record that
	// stays in state, and cost an allocation more often.
	pieceBytes = 256
	// minMarkBytes is the fewest bytes that a mark is stored in.
	minMarkBytes = 2
)

// BatchFor returns the batch codec of records of T, in the format of Default[T]. A batch is stored as
//
//	its length; the number of marks, and for each the distance to the one before: records, time
//	unless it is empty: the smallest time in 8 bytes, a width of 0 to 8 bytes, and that many of each time less the smallest
//	the values
//
// What is read of strings and bytes lies in pieces of memory for a few records each, which live as long as any of them: who
// keeps a record keeps one or two pieces, not the batch.
func BatchFor[T any]() (BatchCodec, error) {
	record, err := Default[T]()
	if err != nil {
		return nil, err
	}
	return batchesOf(record), nil
}

// BatchOf is BatchFor with a codec of the caller's choice.
func BatchOf[T any](record flow.Codec[T]) BatchCodec { return batchesOf(record) }

// Copier is implemented by a flow.Codec whose values never share memory with the bytes that they are read from. Its batches are decoded
// in one pass. The records of other codecs are read twice, the second time from a copy.
type Copier interface{ ReadsCopies() }

func batchesOf[T any](record flow.Codec[T]) *batches {
	c := &batches{
		typ:         reflect.TypeFor[T](),
		batch:       reflect.TypeFor[*flow.Records[T]](),
		fingerprint: Shorten(batchVersion + record.Fingerprint()),
		make:        func() flow.Batch { return &flow.Records[T]{} },
		grow: func(b flow.Batch, n int) {
			r := b.(*flow.Records[T])
			r.Values = slices.Grow(r.Values, n)
		},
	}
	if own, ok := record.(*compiled[T]); ok {
		c.root, c.isolated = own.root, pointerFree(c.typ)
	} else {
		c.foreign = true
		_, c.isolated = record.(Copier)
		c.root = &plan{
			size:   c.typ.Size(),
			append: func(buf []byte, p unsafe.Pointer) ([]byte, error) { return record.Append(buf, (*T)(p)) },
			read:   func(buf []byte, p unsafe.Pointer) ([]byte, error) { return record.Read(buf, (*T)(p)) },
		}
	}
	return c
}

// batches is the codec of the *flow.Records of one type. It is no generic type, so that there is one for all.
type batches struct {
	typ, batch  reflect.Type // of a record, and of a batch of them
	make        func() flow.Batch
	grow        func(b flow.Batch, n int) // makes room for n values more
	root        *plan
	foreign     bool // root calls a codec of somebody else's making, which may break its promise not to panic
	isolated    bool // what is read does not share memory with the input
	fingerprint string
}

// Fingerprint implements BatchCodec.
func (c *batches) Fingerprint() string { return c.fingerprint }

// Append implements BatchCodec.
func (c *batches) Append(buf []byte, b flow.Batch) ([]byte, error) {
	if reflect.TypeOf(b) != c.batch {
		return buf, fmt.Errorf("codec: a batch of %T given to the codec of %v: the exchange joins outputs and inputs of different types", b, c.typ)
	}
	r := b.Memory()
	n := r.Values.Len
	if n > maxBatchRecords || len(r.Times) != n || len(r.Marks) > n+1 {
		return buf, fmt.Errorf("codec: a batch of %d records, %d times and %d marks; as many times as records, at most one mark more, and at most %d records can be stored", n, len(r.Times), len(r.Marks), maxBatchRecords)
	}
	out := appendTimes(appendMarks(appendLen(buf, n), r.Marks), r.Times)
	out, err := c.appendValues(out, r.Values.First, n)
	if err != nil {
		return buf, err
	}
	return out, nil
}

func (c *batches) appendValues(buf []byte, first unsafe.Pointer, n int) (_ []byte, err error) {
	size, write := c.root.size, c.root.append
	if c.root.raw {
		return append(buf, unsafe.Slice((*byte)(first), uintptr(n)*size)...), nil
	}
	for i := range n {
		if buf, err = write(buf, unsafe.Add(first, uintptr(i)*size)); err != nil {
			return nil, c.at(err)
		}
	}
	return buf, nil
}

// at says which type an error is about. Codecs of others say that themselves.
func (c *batches) at(err error) error {
	if c.foreign {
		return err
	}
	return at(c.typ.String(), err)
}

// Decode implements BatchCodec.
func (c *batches) Decode(data []byte, into flow.Batch) (flow.Batch, error) {
	switch {
	case into == nil:
		into = c.make()
	case reflect.TypeOf(into) != c.batch:
		return into, fmt.Errorf("codec: a batch of %T given to the codec of %v", into, c.typ)
	}
	into.Reset()
	if err := c.decode(data, into); err != nil {
		into.Reset()
		return into, err
	}
	return into, nil
}

func (c *batches) decode(data []byte, b flow.Batch) error {
	count, data, err := readLen(data)
	if err != nil {
		return err
	}
	if count > maxBatchRecords {
		return damaged("a batch of %d records; the limit is %d", count, maxBatchRecords)
	}
	n, r := int(count), b.Memory()
	if r.Marks, data, err = readMarks(r.Marks, n, data); err != nil {
		return err
	}
	if err := fits(count, c.root.min, data); err != nil { // before there is memory for the times
		return err
	}
	if r.Times, data, err = readTimes(r.Times, n, data); err != nil {
		return err
	}
	if data, err = c.readValues(b, n, data); err != nil {
		return fmt.Errorf("%w: %w", ErrRecord, err)
	}
	if len(data) > 0 {
		return damaged("%d bytes behind a batch of %d records", len(data), n)
	}
	return nil
}

func (c *batches) readValues(b flow.Batch, n int, data []byte) (rest []byte, err error) {
	if c.foreign {
		defer func() {
			if p := recover(); p != nil {
				rest, err = nil, at(c.typ.String(), damaged("the codec panicked: %v", p))
			}
		}()
	}
	if err := fits(uint64(n), c.root.min, data); err != nil {
		return nil, err
	}
	values, size := &b.Memory().Values, c.root.size
	if values.Cap < n && size <= looseFactor*uintptr(c.root.min) {
		c.grow(b, n)
	}
	if c.root.raw {
		values.Len = n
		copy(unsafe.Slice((*byte)(values.First), uintptr(n)*size), data)
		return data[uintptr(n)*size:], nil
	}
	switch {
	case c.isolated:
		return c.readRecords(b, n, math.MaxInt, data, c.root.read)
	case c.root.apart != nil:
		t := &texts{left: len(data)}
		return c.readRecords(b, n, math.MaxInt, data, func(buf []byte, v unsafe.Pointer) ([]byte, error) { return c.root.apart(buf, v, t) })
	}
	// Only reading tells where records end: so they are read twice, from memory of their own in the end.
	for values.Len < n {
		first, from := values.Len, data
		if data, err = c.readRecords(b, n, pieceBytes, data, c.root.read); err != nil {
			return nil, err
		}
		values.Len = first
		if _, err = c.readRecords(b, n, pieceBytes, bytes.Clone(from[:len(from)-len(data)]), c.root.read); err != nil {
			return nil, err
		}
	}
	return data, nil
}

// readRecords reads records until b has n, or limit bytes and what the last of them took besides are read.
func (c *batches) readRecords(b flow.Batch, n, limit int, data []byte, read func([]byte, unsafe.Pointer) ([]byte, error)) (rest []byte, err error) {
	values, size, all := &b.Memory().Values, c.root.size, len(data)
	for values.Len < n && all-len(data) < limit {
		if values.Len == values.Cap {
			c.grow(b, 1)
		}
		if data, err = read(data, unsafe.Add(values.First, uintptr(values.Len)*size)); err != nil {
			return nil, at(c.typ.String(), err)
		}
		values.Len++
	}
	return data, nil
}

// texts is memory for the strings of records, of which a few share a piece.
type texts struct {
	room []byte
	left int // no more bytes than these are to come
}

// copy is strings.Clone in a piece. Long ones have memory of their own, so that no piece is left with much room.
func (t *texts) copy(s string) string {
	if len(s) > len(t.room) {
		if len(s) > pieceBytes/4 {
			t.left -= len(s)
			return strings.Clone(s)
		}
		t.room = make([]byte, min(pieceBytes, t.left))
	}
	n := copy(t.room, s)
	t.left -= n
	if n == 0 {
		return ""
	}
	s = unsafe.String(unsafe.SliceData(t.room), n)
	t.room = t.room[n:]
	return s
}

func appendMarks(buf []byte, marks []flow.Mark) []byte {
	buf = appendLen(buf, len(marks))
	var last flow.Mark
	for _, m := range marks {
		buf = binary.AppendUvarint(buf, uint64(m.At-last.At))
		buf = binary.AppendVarint(buf, int64(m.Time-last.Time)) // wraps around, and back again
		last = m
	}
	return buf
}

// readMarks reads the marks of a batch of n records.
func readMarks(marks []flow.Mark, n int, data []byte) ([]flow.Mark, []byte, error) {
	count, data, err := readLen(data)
	if err != nil {
		return marks, nil, err
	}
	if err := fits(count, minMarkBytes, data); err != nil {
		return marks, nil, err
	}
	var last flow.Mark
	for range count {
		skip, k := binary.Uvarint(data)
		if k <= 0 || skip > uint64(n-last.At) {
			return marks, nil, damaged("a mark behind the end of %d records", n)
		}
		ahead, l := binary.Varint(data[k:])
		if l <= 0 {
			return marks, nil, damaged("the time of a mark is cut off or too large")
		}
		last = flow.Mark{At: last.At + int(skip), Time: last.Time + flow.Time(ahead)}
		marks, data = append(marks, last), data[k+l:]
	}
	return marks, data, nil
}
