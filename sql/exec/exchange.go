package exec

import (
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// frameRows is the number of rows per channel after which an exchange is flushed. The engine counts a batch as one
// record, so its own limits would let millions of rows wait in a channel, far from the processor's caches. Rows that a
// filter has dropped count too, so that the sparse side of a join keeps up with the busy one.
const frameRows = 2 * column.BatchRows

// frameBytes bounds a frame of wide rows, unless it has only one row or update. Debloating knows only the width of earlier rows, and
// a frame that is too large for another node fails the job.
const frameBytes = 8 << 20

// Route describes a hash exchange: the columns by which it partitions rows.
type Route struct {
	Form    rowdata.Form // of the key
	Columns []int        // of the key
	// Types are those of all columns of the rows. Traces need them to print keys.
	Types []types.Type
	// Combining is set if the exchange pre-aggregates frequent keys. An exchange that leads to a single subtask has a
	// Route only for that.
	Combining *Combining
}

// hash returns the hash of row i's packed key, and buf for reuse. Keyed state uses the same hash.
func (r *Route) hash(buf []byte, b *column.Batch, i int) (uint64, []byte) {
	buf = r.Form.Append(buf[:0], b, r.Columns, i)
	return flow.HashBytes(buf), buf
}

// Select implements operators.BundleRoute.
func (r *Route) Select(v any, keep func(hash uint64) bool) any {
	b := v.(*column.Batch)
	part, key := *b, []byte(nil)
	part.Rows = make([]int32, 0, b.RowCount())
	for _, row := range b.Selected() {
		var h uint64
		h, key = r.hash(key, b, int(row))
		if keep(h) {
			part.Rows = append(part.Rows, row)
		}
	}
	return &part
}

// Out is the output port of a SQL operator. An exchange that is attached to it copies the selected rows of each batch,
// and partitions them row by row.
type Out struct {
	operators.Output[column.Batch]
	Form        rowdata.Form
	held        [2]heldRows // traced rows that wait for their results, for each input
	Description []byte      // of the operator's state: see Describe
}

// Emitter returns the function that emits a batch. Call it in Open.
func (o *Out) Emitter() func(b *column.Batch) {
	next := o.Next()
	return func(b *column.Batch) { next(b, flow.MinTime) }
}

// Partition implements operators.OutputPort.
func (o *Out) Partition(spec operators.PartitionSpec, ship operators.Shipper) (operators.Partition, error) {
	s := &partitioner{
		sizingShipper: newSizingShipper(ship), form: o.Form, limit: frameRows * spec.Channels, limits: spec.Limits, channels: spec.Channels,
	}
	ship = s
	if spec.Strategy == operators.Broadcast { // a batch is in several channels at once, so Empty must not recycle it
		ship = s.sizingShipper
	}
	if route, ok := spec.Route.(*Route); ok && route.Combining != nil && (spec.Channels > 1 || spec.Strategy != operators.Hash) {
		s.combiner = newCombiner(route.Combining, o.Form)
		s.form = slices.Concat(o.Form, accum.PartialForm)
	}
	if spec.Strategy == operators.Hash && spec.Channels > 1 {
		route, ok := spec.Route.(*Route)
		if !ok {
			return nil, fmt.Errorf("HASH: batches are routed by a %T", spec.Route)
		}
		s.route = route
		s.parts = make([][]int32, spec.Channels)
		s.texts = make([]int, spec.Channels)
		s.channel = make([]uint16, spec.MaxParallelism)
		for g := range s.channel {
			s.channel[g] = uint16(flow.SubtaskOf(g, spec.Channels, spec.MaxParallelism))
		}
		spec.Strategy = operators.Custom
		spec.Route = func(*column.Batch, int) int { return s.target }
	}
	p, err := s.out.Partition(spec, ship)
	if err != nil {
		return nil, err
	}
	s.next, s.exchange = s.out.Next(), p
	return p, o.Attach(&operators.Input[column.Batch]{Record: s.record})
}

// partitioner stands between an Out and the engine's exchange, which routes whole records. It divides each batch into
// one batch for each channel, and tells the exchange the channel through a custom route. It is also the exchange's
// Shipper, so that it can reuse the batches of returned frames.
type partitioner struct {
	*sizingShipper
	exchange       operators.Partition
	limits         operators.Limits // nil for none
	channels       int
	waiting, limit int                            // rows since the exchange was flushed, and how many make it flush
	bytes          int                            // the size of the rows that were sent since the exchange was flushed
	free           []column.Batch                 // batches for reuse, which their consumers are done with
	out            operators.Output[column.Batch] // the engine's output, which owns exchange
	next           operators.Next[column.Batch]
	form           rowdata.Form
	route          *Route       // nil if a batch stays whole
	combiner       *combiner    // nil for none
	channel        []uint16     // the channel of each key group
	parts          [][]int32    // the rows of each channel
	texts          []int        // the bytes of strings in the last batch of each channel
	target         int          // the channel of the batch that is being sent
	key            []byte       // scratch memory for a packed key
	copy           column.Batch // the batch that is being sent
}

// record takes a batch that the operator has emitted.
func (s *partitioner) record(b *column.Batch, t flow.Time) {
	rows := rowdata.RowsOf(b)
	if len(rows) == 0 {
		return
	}
	if s.combiner != nil {
		var partials *column.Batch
		partials, rows = s.combiner.combine(b, rows)
		if partials != nil {
			s.split(partials, rowdata.RowsOf(partials), t)
		}
	}
	s.split(b, rows, t)
	s.waiting += b.N
	if s.waiting >= s.limit {
		s.flush()
	}
}

// flush ships all open frames.
func (s *partitioner) flush() {
	s.waiting, s.bytes = 0, 0
	s.exchange.Flush()
	s.wide = false
}

// split sends each row to the channel of its key.
func (s *partitioner) split(b *column.Batch, rows []int32, t flow.Time) {
	if s.route == nil {
		s.send(b, rows, t)
		return
	}
	for c := range s.parts {
		s.parts[c] = s.parts[c][:0]
	}
	for _, r := range rows {
		var h uint64
		h, s.key = s.route.hash(s.key, b, int(r))
		c := s.channel[flow.KeyGroup(h, len(s.channel))]
		s.parts[c] = append(s.parts[c], r)
	}
	for c, rows := range s.parts {
		if len(rows) > 0 {
			s.target = c
			s.send(b, rows, t)
		}
	}
}

// pieceRows returns the most rows that the consumer of the next batch accepts at once. Without a route the exchange
// picks the channel, so the smallest limit applies.
func (s *partitioner) pieceRows() int {
	most := math.MaxInt
	if s.limits == nil {
		return most
	}
	if s.route != nil {
		return s.limits.FrameRows(s.target)
	}
	for c := range s.channels {
		most = min(most, s.limits.FrameRows(c))
	}
	return most
}

// send sends rows to the exchange, in pieces within the channel's limit. The two rows of an update stay in one piece.
func (s *partitioner) send(b *column.Batch, rows []int32, t flow.Time) {
	for len(rows) > 0 {
		n := updateEnd(b, rows, min(len(rows), s.pieceRows()))
		s.sendPiece(b, rows[:n], t)
		rows = rows[n:]
	}
}

// sendPiece sends rows to the exchange, in halves if they exceed frameBytes.
func (s *partitioner) sendPiece(b *column.Batch, rows []int32, t flow.Time) {
	bytes := rowBytes(b, s.form, rows)
	if bytes > frameBytes {
		if half := updateEnd(b, rows, max(1, len(rows)/2)); half < len(rows) {
			s.sendPiece(b, rows[:half], t)
			s.sendPiece(b, rows[half:], t)
			return
		}
	}
	if s.bytes+bytes > frameBytes {
		s.flush()
	}
	s.bytes += bytes
	s.wide = s.wide || bytes >= wideRowBytes*len(rows)
	if s.route == nil || !s.extend(b, rows, t) {
		s.sendCopy(b, rows, t)
	}
}

// maxExtendedTextBytes is the size of a batch's strings from which extend adds no more rows. That keeps frames of wide
// rows within their limit.
const maxExtendedTextBytes = 64 << 10

// extend appends rows to the last batch of the target channel, and reports whether it could. Without it, each exchange
// would divide the size of batches by the parallelism.
func (s *partitioner) extend(b *column.Batch, rows []int32, t flow.Time) bool {
	return s.texts[s.target] < maxExtendedTextBytes && operators.Extend(s.exchange, s.target, len(rows), t, func(last *column.Batch) bool {
		if last.N+len(rows) > column.BatchRows || len(last.Columns) != len(b.Columns) {
			return false
		}
		s.texts[s.target] += appendRows(last, b, s.form, rows)
		return true
	})
}

// sendCopy sends a copy of some rows to the exchange, as a new batch.
func (s *partitioner) sendCopy(b *column.Batch, rows []int32, t flow.Time) {
	if len(s.free) == 0 {
		s.free = append(s.free, column.Batch{})
	}
	last := len(s.free) - 1
	s.copy, s.free = s.free[last], s.free[:last]
	rowdata.CopyRows(&s.copy, b, s.form, rows)
	if s.route != nil {
		s.texts[s.target] = 0
		for k := range s.copy.Columns {
			s.texts[s.target] += textBytes(s.copy.Columns[k].Texts)
		}
	}
	s.next(&s.copy, t)
}

// freePerChannel is how many batches are kept for reuse, for each channel: about as many full ones as can be in flight.
const freePerChannel = 32

// Empty implements operators.Shipper. A returned frame still holds the batches that it carried, and Empty moves them to
// free.
func (s *partitioner) Empty(channel int) flow.Batch {
	frame := s.Shipper.Empty(channel)
	if r, ok := frame.(*flow.Records[column.Batch]); ok {
		carried := r.Values[:cap(r.Values)]
		for i := 0; i < len(carried) && carried[i].N > 0; i++ {
			if len(s.free) < freePerChannel*max(1, len(s.parts)) {
				s.free = append(s.free, carried[i])
				releaseWideTexts(&carried[i])
			}
			carried[i] = column.Batch{}
		}
	}
	return frame
}

// releaseWideTexts keeps an unused batch from holding on to large strings, which no budget counts. Small ones are not worth the writes.
func releaseWideTexts(b *column.Batch) {
	const wide = 256 // bytes per row
	if b.TextBytesPerRow() < wide {
		return
	}
	for k := range b.Columns {
		texts := b.Columns[k].Texts
		clear(texts[:cap(texts)])
	}
}

// updateEnd returns n, or n+1 if a cut after n rows would separate the two rows of an update.
func updateEnd(b *column.Batch, rows []int32, n int) int {
	if n < len(rows) && b.Ops != nil && b.Ops[rows[n-1]] == operators.UpdateBefore {
		return n + 1
	}
	return n
}

// rowBytes estimates the most bytes that some rows take in a frame.
func rowBytes(b *column.Batch, form rowdata.Form, rows []int32) int {
	const valueBytes = 8 // a number, or the length of a string
	bytes := valueBytes * len(rows) * len(b.Columns)
	for k := range b.Columns {
		if form[k] == types.Ints || form[k] == types.Floats {
			continue
		}
		texts := b.Columns[k].Texts
		for _, r := range rows {
			bytes += len(texts[r])
		}
	}
	return bytes
}

// appendRows appends rows of b to out, and returns the bytes of their strings.
func appendRows(out, b *column.Batch, form rowdata.Form, rows []int32) (bytes int) {
	for k := range b.Columns {
		to, from := &out.Columns[k], &b.Columns[k]
		switch form[k] {
		case types.Ints:
			to.Ints = appendPicked(to.Ints, from.Ints, rows)
		case types.Floats:
			to.Floats = appendPicked(to.Floats, from.Floats, rows)
		default:
			to.Texts = appendPicked(to.Texts, from.Texts, rows)
			bytes += textBytes(to.Texts[out.N:])
		}
		if from.Nulls == nil {
			continue
		}
		for i, r := range rows {
			if from.Null(int(r)) {
				to.SetNull(out.N + i)
			}
		}
	}
	if b.Ops != nil && out.Ops == nil {
		out.Ops = make([]operators.Op, out.N, out.N+len(rows)) // the earlier rows are inserts
	}
	if b.Ops != nil {
		out.Ops = appendPicked(out.Ops, b.Ops, rows)
	} else if out.Ops != nil {
		out.Ops = append(out.Ops, make([]operators.Op, len(rows))...)
	}
	out.N += len(rows)
	return bytes
}

// appendPicked appends the values of some rows.
func appendPicked[T any](to, from []T, rows []int32) []T {
	n := len(to)
	to = slices.Grow(to, len(rows))[:n+len(rows)]
	added := to[n:][:len(rows)]
	for i, r := range rows {
		added[i] = from[r]
	}
	return to
}

func textBytes(texts []string) (n int) {
	for _, s := range texts {
		n += len(s)
	}
	return n
}
