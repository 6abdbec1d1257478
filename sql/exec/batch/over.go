package batch

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// chunkBytes is the size of packed rows at which sortOver ends a batch of sorted rows, if it has fewer than column.BatchRows.
const chunkBytes = 4 * rowBlockBytes

// sortOver is OVER for a bounded input without retractions. It sorts its rows by partition and order, and evaluates them a
// chunk of whole partitions at a time. A chunk is a single batch, or else a log, so no partition has to fit in memory. Both
// edges of a frame only move forward, so each has a cursor that reads the chunk once.
type sortOver struct {
	blockingOperator
	spec   opspec.OverSpec
	form   rowdata.Form // of a chunk: the input, then a number that is equal for peers and rises with the order
	sorter scratch.RecordSorter

	aggs   accum.Aggregator
	floats *accum.FloatFrames // nil if all aggregates can be retracted exactly
	frame  overFrame

	chunk chunk
	// The cursors are at the current row, after the end of its frame, at the start of its frame, and anywhere within that.
	current, head, tail, within chunkCursor

	accs    []unsafe.Pointer
	deletes []operators.Op
	value   []column.Column // the aggregates of the frame
	result  column.Batch
}

// New is New as a batch operator. Of the spec it uses Types, Partition, By, Aggregates, Rows, Span and Reverse.
func NewOver(spec opspec.OverSpec) operators.Operator {
	spec.Preceding = -1
	o := &sortOver{spec: spec, form: append(rowdata.FormOf(spec.Types...), types.Ints)}
	o.out.Form = rowdata.FormOf(slices.Concat(spec.Types, opspec.ResultTypes(spec.Aggregates))...)
	return o
}

// Open implements operators.Operator.
func (o *sortOver) Open(ctx *operators.Context) error {
	s := &o.spec
	o.aggs, o.frame = accum.Open(ctx, s.Aggregates), newOverFrame(s)
	o.floats = accum.NewFloatFrames(s, &o.aggs)
	o.value, o.result.Columns = make([]column.Column, len(s.Aggregates)), make([]column.Column, len(o.out.Form))
	o.deletes = slices.Repeat([]operators.Op{operators.Delete}, column.BatchRows)
	input, order, all := o.form[:len(s.Types)], rowdata.NewSortKey(s.By, s.Types), rowdata.UpTo(len(s.Types))
	key, arrivals := rowdata.Project(input, s.Partition), uint64(0)
	var buf []byte
	o.open(ctx, func(b *column.Batch) {
		for _, r := range rowdata.RowsOf(b) {
			buf = key.Append(buf[:0], b, s.Partition, int(r))
			from := len(buf)
			buf = order.Append(buf, b, int(r))
			if s.Reverse { // which also reverses peers
				buf, arrivals = binary.BigEndian.AppendUint64(buf, arrivals), arrivals+1
				for i := from; i < len(buf); i++ {
					buf[i] = ^buf[i]
				}
			}
			keyLen := len(buf)
			buf = input.Append(buf, b, all, int(r))
			o.sorter.Add(buf, keyLen)
		}
	}, o.readSorted)
	o.sorter = scratch.NewRecordSorter(o.space.Space, -1)
	return nil
}

// readSorted cuts the sorted rows into chunks, and evaluates each.
func (o *sortOver) readSorted() {
	c, width := &o.chunk, len(o.spec.Types)
	c.batch.Columns = make([]column.Column, len(o.form))
	sorted := o.sorter.Sorted()
	o.sorter = scratch.RecordSorter{}
	rows, bytes, peers, last := 0, 0, int64(0), ""
	toLog := func() {
		if c.log == nil {
			c.log = o.space.newRowLog(o.form)
		}
		c.log.add(&c.batch, rowdata.RowsOf(&c.batch))
		rowdata.Reset(&c.batch)
		bytes = 0
	}
	endChunk := func() {
		if c.log != nil {
			toLog()
			c.log.seal()
		}
		o.evaluate()
		c.clear()
		rows, bytes = 0, 0
	}
	eachPartitioned(sorted, rowdata.Project(o.form, o.spec.Partition), func(place int, r scratch.Record) {
		if place == 0 && rows > 0 {
			c.ends = append(c.ends, rows)
			if c.log != nil || rows >= column.BatchRows/2 || bytes >= chunkBytes/2 {
				endChunk()
			}
		}
		if c.batch.N == column.BatchRows || bytes >= chunkBytes {
			toLog()
		}
		if r.Key() != last {
			peers, last = peers+1, r.Key()
		}
		o.form[:width].Unpack(r.Value(), c.batch.Columns, c.batch.N)
		c.batch.Columns[width].Ints = append(c.batch.Columns[width].Ints, peers)
		c.batch.N++
		rows, bytes = rows+1, bytes+len(r.Value())
	})
	if rows > 0 {
		c.ends = append(c.ends, rows)
		endChunk()
	}
}

// evaluate emits the rows of the chunk with their aggregates.
func (o *sortOver) evaluate() {
	for _, cursor := range []*chunkCursor{&o.current, &o.head, &o.tail, &o.within} {
		cursor.begin(&o.chunk)
	}
	from := 0
	for _, to := range o.chunk.ends {
		o.evaluatePartition(from, to)
		from = to
	}
}

func (o *sortOver) evaluatePartition(from, to int) {
	accs, stacks := o.aggs.NewGroup(), accum.TwoStacks{}
	head, tail := from, from // the rows tail ≤ k < head are in accs
	width := len(o.spec.Types)
	for i := from; i < to; i++ {
		r := o.current.seek(i)
		before := head + tail
		head = o.advance(&o.head, accs, head, to, nil, func(k int) bool { return !o.frame.endsBefore(&o.current, i, &o.head, k) })
		if !o.frame.From.Unbounded {
			left := o.advance(&o.tail, accs, tail, head, o.deletes, func(k int) bool { return o.frame.startsAfter(&o.current, i, &o.tail, k) })
			tail, stacks.Left = left, stacks.Left+left-tail
		}
		if i == from || head+tail != before {
			if o.floats != nil {
				o.floats.Refresh(&stacks, accs, head-tail, func(k int) (*column.Batch, int) {
					r := o.within.seek(tail + k)
					return o.within.batch, r
				})
			}
			o.accs = append(o.accs[:0], accs)
			o.aggs.Results(o.accs, o.value)
		}
		for a := range o.value {
			rowdata.AppendValue(&o.result.Columns[width+a], o.aggs.Forms[a], r, &o.value[a], 0)
		}
		if b := o.current.batch; r == b.N-1 {
			copy(o.result.Columns[:width], b.Columns)
			o.result.N = b.N
			o.emit(&o.result)
			clear(o.result.Columns[:width])
			rowdata.Reset(&o.result)
		}
	}
}

// advance adds the rows from ≤ k < to to accs, or retracts them if ops say so, as long as passes holds. It returns the next row.
func (o *sortOver) advance(c *chunkCursor, accs unsafe.Pointer, from, to int, ops []operators.Op, passes func(k int) bool) int {
	for more := true; more && from < to; {
		first := c.seek(from)
		n, most := 0, min(to-from, c.batch.N-first)
		for n < most && passes(from+n) {
			n++
		}
		more = n == most
		if n > 0 {
			o.accs = rowdata.Resize(o.accs, n)
			for k := range o.accs {
				o.accs[k] = accs
			}
			o.aggs.SetInput(c.batch)
			o.aggs.Add(o.accs, c.batch, rowdata.Identity[first:first+n], ops)
			from += n
		}
	}
	return from
}

// chunk is the sorted rows of some partitions.
type chunk struct {
	batch column.Batch // all rows, if log is nil
	log   *rowLog
	ends  []int // the number of rows up to the end of each partition
}

func (c *chunk) clear() {
	if c.log != nil {
		c.log.log.Free()
	}
	rowdata.Reset(&c.batch)
	c.log, c.ends = nil, c.ends[:0]
}

// chunkCursor has one batch of a chunk in memory.
type chunkCursor struct {
	log   *rowLog
	batch *column.Batch
	first int // the row of the chunk at which batch begins
	block int

	read column.Batch
	buf  []byte
}

func (c *chunkCursor) begin(of *chunk) {
	c.log, c.batch, c.first, c.block = of.log, &of.batch, 0, 0
	if c.log != nil {
		c.batch, c.read.N, c.block = &c.read, 0, -1
	}
}

// seek loads the batch with row k of the chunk, and returns the row's position in it.
func (c *chunkCursor) seek(k int) int {
	if k >= c.first && k < c.first+c.batch.N {
		return k - c.first
	}
	blocks := c.log.blocks
	for c.block = max(c.block, 0); k < c.first; {
		c.block--
		c.first -= blocks[c.block].rows
	}
	for ; k >= c.first+blocks[c.block].rows; c.block++ {
		c.first += blocks[c.block].rows
	}
	c.log.read(c.block, &c.read, &c.buf)
	return k - c.first
}
