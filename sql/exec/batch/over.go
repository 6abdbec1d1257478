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

// chunkBytes is the size of packed rows at which sortOver ends a batch of sorted rows, even if it has fewer than
// column.BatchRows.
const chunkBytes = 4 * rowBlockBytes

// sortOver is OVER for a bounded input without retractions. It sorts its rows by partition and order, and then
// evaluates them one chunk at a time. A chunk is one or more whole partitions. It is held in a single batch, or in a
// log if it is larger, so no partition has to fit in memory.
//
// The frame of a row is the range of rows that it aggregates. Both edges of the frame only move forward: rows are added
// to the accumulators at its head, and retracted at its tail. Peers are the rows of a partition that tie in the order.
type sortOver struct {
	blockingOperator
	spec   opspec.OverSpec
	form   rowdata.Form // of a chunk: the input columns, then the number of the row's peer group
	sorter scratch.RecordSorter

	aggs accum.Aggregator
	// floats recomputes floating-point aggregates from the rows of the frame, because retracting a value from them is
	// not exact. It is nil if no aggregate needs that.
	floats *accum.FloatFrames // nil if all aggregates can be retracted exactly
	frame  overFrame

	chunk chunk
	// Each cursor has its own batch of the chunk in memory.
	current chunkCursor // at the row whose result is computed
	head    chunkCursor // just after the end of that row's frame
	tail    chunkCursor // at the start of the frame
	within  chunkCursor // anywhere in the frame, for floats

	accs    []unsafe.Pointer
	deletes []operators.Op  // a batch's worth of Delete, for retracting rows from the frame
	value   []column.Column // the aggregates of the frame
	result  column.Batch
	// resultBytes is the size of the strings in result, of which countedBytes are counted in the scratch space.
	resultBytes, countedBytes int64
}

// NewOver returns a batch OVER aggregation. Of the spec it uses Types, Partition, By, Aggregates, Rows, Span and
// Reverse.
func NewOver(spec opspec.OverSpec) operators.Operator {
	spec.Preceding = -1 // unbounded: a batch frame is given by Span alone
	o := &sortOver{spec: spec, form: append(rowdata.FormOf(spec.Types...), types.Ints)}
	o.out.Form = rowdata.FormOf(slices.Concat(spec.Types, opspec.ResultTypes(spec.Aggregates))...)
	return o
}

// Open implements operators.Operator. Each input row becomes a record of the sorter. The record's key is the packed
// partition key followed by the sort key, and its value is the packed row.
func (o *sortOver) Open(ctx *operators.Context) error {
	s := &o.spec
	o.aggs = accum.Open(ctx, s.Aggregates)
	o.frame = newOverFrame(s)
	o.floats = accum.NewFloatFrames(s, &o.aggs)
	o.value = make([]column.Column, len(s.Aggregates))
	o.result.Columns = make([]column.Column, len(o.out.Form))
	o.deletes = slices.Repeat([]operators.Op{operators.Delete}, column.BatchRows)
	input := o.form[:len(s.Types)]
	order := rowdata.NewSortKeyEncoder(s.By, s.Types)
	all := rowdata.UpTo(len(s.Types))
	key := rowdata.Project(input, s.Partition)
	arrivals := uint64(0)
	var buf []byte
	o.open(ctx, func(b *column.Batch) {
		for _, r := range rowdata.RowsOf(b) {
			buf = key.Append(buf[:0], b, s.Partition, int(r))
			from := len(buf)
			buf = order.Append(buf, b, int(r))
			if s.Reverse {
				// LEAD reads the rows backwards, so invert the sort key. The arrival number reverses the peers too.
				buf = binary.BigEndian.AppendUint64(buf, arrivals)
				arrivals++
				for i := from; i < len(buf); i++ {
					buf[i] = ^buf[i]
				}
			}
			keyLen := len(buf)
			buf = input.Append(buf, b, all, int(r))
			o.sorter.Add(buf, keyLen)
		}
	}, o.readSorted)
	o.sorter = scratch.NewRecordSorter(o.space.Space, noLimit)
	return nil
}

// readSorted divides the sorted rows into chunks, and evaluates each.
func (o *sortOver) readSorted() {
	c := &o.chunk
	width := len(o.spec.Types)
	c.batch.Columns = make([]column.Column, len(o.form))
	sorted := o.sorter.Sorted()
	o.sorter = scratch.RecordSorter{}
	rows, bytes := 0, 0 // the rows of the chunk, and the packed size of c.batch
	peerGroup, lastKey := int64(0), ""
	// toLog moves the rows of c.batch to the chunk's log, and endChunk evaluates the chunk and starts the next.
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
	eachPartitioned(sorted, rowdata.Project(o.form, o.spec.Partition), func(index int, r scratch.Record) {
		if index == 0 && rows > 0 { // a partition has ended, and so does the chunk if it is at least half full
			c.ends = append(c.ends, rows)
			if c.log != nil || rows >= column.BatchRows/2 || bytes >= chunkBytes/2 {
				endChunk()
			}
		}
		if c.batch.N == column.BatchRows || bytes >= chunkBytes {
			toLog()
		}
		if r.Key() != lastKey {
			peerGroup++
			lastKey = r.Key()
		}
		o.form[:width].Unpack(r.Value(), c.batch.Columns, c.batch.N)
		c.batch.Columns[width].Ints = append(c.batch.Columns[width].Ints, peerGroup)
		c.batch.N++
		rows++
		bytes += len(r.Value())
	})
	if rows > 0 {
		c.ends = append(c.ends, rows)
		endChunk()
	}
}

// evaluate emits the rows of the chunk with their aggregates.
func (o *sortOver) evaluate() {
	for _, cursor := range []*chunkCursor{&o.current, &o.head, &o.tail, &o.within} {
		cursor.reset(&o.chunk)
	}
	from := 0
	for _, to := range o.chunk.ends {
		o.evaluatePartition(from, to)
		from = to
	}
}

// evaluatePartition slides the frame over the rows [from, to) of the chunk, and emits each batch that it completes.
func (o *sortOver) evaluatePartition(from, to int) {
	accs := o.aggs.NewGroup()
	stacks := accum.TwoStacks{} // the state of o.floats for this partition
	head, tail := from, from    // the rows [tail, head) are in accs
	width := len(o.spec.Types)
	for i := from; i < to; i++ {
		r := o.current.seek(i) // the position of row i in o.current.batch
		oldHead, oldTail := head, tail
		hasEntered := func(k int) bool { return !o.frame.endsBefore(&o.current, i, &o.head, k) }
		head = o.advance(&o.head, accs, head, to, nil, hasEntered)
		if !o.frame.From.Unbounded {
			hasLeft := func(k int) bool { return o.frame.startsAfter(&o.current, i, &o.tail, k) }
			newTail := o.advance(&o.tail, accs, tail, head, o.deletes, hasLeft)
			stacks.Evicted += newTail - tail // tells o.floats how many rows have left the frame
			tail = newTail
		}
		if i == from || head != oldHead || tail != oldTail { // the frame has moved
			if o.floats != nil {
				o.floats.Refresh(&stacks, accs, head-tail, func(k int) (*column.Batch, int) {
					r := o.within.seek(tail + k)
					return o.within.batch, r
				})
			}
			o.accs = append(o.accs[:0], accs)
			o.aggs.Results(o.accs, o.value)
			o.countValue()
		}
		for a := range o.value {
			rowdata.AppendValue(&o.result.Columns[width+a], o.aggs.Forms[a], r, &o.value[a], 0)
		}
		b := o.current.batch
		if r == b.N-1 { // each row of the batch now has its result
			copy(o.result.Columns[:width], b.Columns)
			o.result.N = b.N
			o.emit(&o.result)
			clear(o.result.Columns[:width])
			rowdata.Reset(&o.result)
			o.resultBytes = 0
		}
	}
}

// countValue counts the memory of the frame's aggregates, which stay until their batch is emitted.
func (o *sortOver) countValue() {
	value := column.Batch{Columns: o.value}
	o.resultBytes += int64(value.TextBytes(0))
	if more := o.resultBytes - o.countedBytes; more >= copiedBytes {
		o.countedBytes += more
		o.space.Take(more)
	}
}

// advance moves one edge of the frame forward from row from, as long as passes(k) holds for the next row k, but not
// beyond to. It adds the rows that it passes to accs if ops is nil, and retracts them if ops is o.deletes. It returns
// the new edge.
func (o *sortOver) advance(c *chunkCursor, accs unsafe.Pointer, from, to int, ops []operators.Op, passes func(k int) bool) int {
	for more := true; more && from < to; {
		first := c.seek(from)
		n := 0
		limit := min(to-from, c.batch.N-first)
		for n < limit && passes(from+n) {
			n++
		}
		more = n == limit // the edge may continue in the next batch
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
