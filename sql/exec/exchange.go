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

// This file connects SQL operators to the engine's exchanges. The engine routes whole records, but a record here is a
// batch of rows with different keys. So a partitioner divides each batch first:
//
//	operator -> Out -> partitioner -> the engine's exchange -> partitioner (as Shipper) -> the engine's Shipper
//
// A channel leads to one consumer subtask. A piece is those rows of a batch that are sent to one channel in one step. A
// frame is the engine's network buffer: the batches that have collected for one channel, which are shipped together.

// frameRows is the number of rows per channel after which an exchange is flushed. The engine counts a batch as one
// record, so its own limits would let millions of rows wait in a channel, far from the processor's caches. Rows that a
// filter has dropped count too, so that the sparse side of a join keeps up with the busy one.
const frameRows = 2 * column.BatchRows

// frameBytes bounds the size of a frame, unless it has only one row or one update. The limits of buffer debloating are
// not enough: they follow the width of earlier rows, and a frame that is too large for another node fails the job.
const frameBytes = 8 << 20

// Route describes a hash exchange: the columns by which it partitions rows.
type Route struct {
	Form    rowdata.Form // of the key
	Columns []int        // of the key
	// Types are those of all columns of the rows. Traces need them to print keys.
	Types []types.Type
	// Combining is set if the exchange pre-aggregates frequent keys. An exchange that leads to a single subtask needs no
	// key, so it has a Route only if it pre-aggregates.
	Combining *Combining
	// Truncates sends the rows with the op Truncate to all channels.
	Truncates bool
}

// hash returns the hash of row i's packed key, and buf for reuse. Keyed state uses the same hash.
func (r *Route) hash(buf []byte, b *column.Batch, i int) (uint64, []byte) {
	buf = r.Form.Append(buf[:0], b, r.Columns, i)
	return flow.HashBytes(buf), buf
}

// combinesIn reports whether an exchange with this route pre-aggregates. It does if the route asks for it, except in a
// hash exchange with a single consumer.
func (r *Route) combinesIn(spec operators.PartitionSpec) bool {
	return r.Combining != nil && (spec.Channels > 1 || spec.Strategy != operators.Hash)
}

// Select implements operators.BundleRoute. It returns a view of the batch v with only the rows for whose key hash keep
// is true.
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
	Form rowdata.Form
	// held serves the tracing of single rows. If the operator stores a traced row and emits its result later, the trace
	// waits here until then. There is one element for each input of the operator.
	held        [2]heldRows
	Description []byte // JSON that names the columns of the operator's state, for snapshots; set by Describe
}

// Emitter returns the function that emits a batch. Call it in Open.
func (o *Out) Emitter() func(b *column.Batch) {
	next := o.Next()
	return func(b *column.Batch) { next(b, flow.MinTime) }
}

// Partition implements operators.OutputPort. The engine calls it once for each exchange that leaves the operator. It
// creates a partitioner that receives the batches of o, and behind the partitioner the exchange of the engine, which it
// returns.
func (o *Out) Partition(spec operators.PartitionSpec, ship operators.Shipper) (operators.Partition, error) {
	s := &partitioner{
		sizingShipper: newSizingShipper(ship), form: o.Form, flushAtRows: frameRows * spec.Channels,
		consumerLimits: spec.Limits, numChannels: spec.Channels,
	}
	if route, ok := spec.Route.(*Route); ok && route.combinesIn(spec) {
		s.combiner = newCombiner(route.Combining, o.Form)
		s.form = slices.Concat(o.Form, accum.PartialForm) // pre-aggregated rows have extra columns
	}
	engineSpec := spec
	if spec.Strategy == operators.Hash && spec.Channels > 1 {
		route, ok := spec.Route.(*Route)
		if !ok {
			return nil, fmt.Errorf("HASH: batches are routed by a %T", spec.Route)
		}
		s.routeByHash(route, spec.MaxParallelism)
		// The partitioner hashes the rows itself, so the engine is only told the channel of each piece.
		engineSpec.Strategy = operators.Custom
		engineSpec.Route = func(*column.Batch, int) int { return s.target }
	}
	p, err := s.engineOut.Partition(engineSpec, s.shipperFor(spec))
	if err != nil {
		return nil, err
	}
	s.next, s.exchange = s.engineOut.Next(), p
	return p, o.Attach(&operators.Input[column.Batch]{Record: s.record})
}

// partitioner stands between an Out and the engine's exchange, which routes whole records. It divides each batch into
// one batch for each channel, and tells the exchange the channel through a custom route. It is also the exchange's
// Shipper, so that it can reuse the batches of returned frames.
type partitioner struct {
	*sizingShipper // wraps the engine's Shipper

	// The engine's side.
	engineOut      operators.Output[column.Batch] // owns exchange
	next           operators.Next[column.Batch]   // passes a batch to exchange
	exchange       operators.Partition
	consumerLimits operators.Limits // the rows per frame that buffer debloating allows each channel; nil for no limit
	numChannels    int

	form     rowdata.Form // the physical types of the columns that are sent
	combiner *combiner    // pre-aggregates frequent keys; nil for none

	// Only for a hash exchange with several channels. Otherwise route is nil, and the exchange picks the channel.
	route          *Route
	channelOfGroup []uint16  // the channel of each key group
	rowsByChannel  [][]int32 // the rows of the current batch, divided by channel
	lastTextBytes  []int     // for each channel, the bytes of the strings in the last batch that was sent to it
	sentRows       []int     // for each channel, counted up to column.BatchRows
	target         int       // the channel of the piece that is being sent
	key            []byte    // scratch memory for a packed key

	unflushedRows, unflushedBytes int // since the exchange was last flushed
	flushAtRows                   int // the value of unflushedRows at which it is flushed

	outgoing column.Batch   // the copy of the piece that is being sent
	free     []column.Batch // batches for reuse, without vectors
}

// routeByHash prepares s to send each row to the channel that owns the row's key group.
func (s *partitioner) routeByHash(route *Route, maxParallelism int) {
	s.route = route
	s.rowsByChannel = make([][]int32, s.numChannels)
	s.lastTextBytes = make([]int, s.numChannels)
	s.sentRows = make([]int, s.numChannels)
	s.channelOfGroup = make([]uint16, maxParallelism)
	for g := range s.channelOfGroup {
		s.channelOfGroup[g] = uint16(flow.SubtaskOf(g, s.numChannels, maxParallelism))
	}
}

// shipperFor returns the Shipper for the engine's exchange. That is normally s, whose Empty recycles batches. A
// broadcast bypasses s: its batches are in several channels at once, so they must not be recycled.
func (s *partitioner) shipperFor(spec operators.PartitionSpec) operators.Shipper {
	if spec.Strategy == operators.Broadcast {
		return s.sizingShipper
	}
	if ship, ok := s.Shipper.(operators.ReleasingShipper); ok {
		ship.ReleaseWith(releaseFrame)
	}
	return s
}

// record takes a batch that the operator has emitted, and sends its rows. With a combiner, the rows of frequent keys
// are replaced by pre-aggregated rows, which are sent first.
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
	s.unflushedRows += b.N
	if s.unflushedRows >= s.flushAtRows {
		s.flush()
	}
}

// flush ships all open frames.
func (s *partitioner) flush() {
	s.unflushedRows, s.unflushedBytes = 0, 0
	s.exchange.Flush()
	s.sizingShipper.stopMeasuring()
}

// split sends each row to the channel of its key.
func (s *partitioner) split(b *column.Batch, rows []int32, t flow.Time) {
	if s.route == nil {
		s.send(b, rows, t)
		return
	}
	for c := range s.rowsByChannel {
		s.rowsByChannel[c] = s.rowsByChannel[c][:0]
	}
	truncates := s.route.Truncates
	for _, r := range rows {
		if truncates && b.Op(int(r)) == Truncate {
			for c := range s.rowsByChannel {
				s.rowsByChannel[c] = append(s.rowsByChannel[c], r)
			}
			continue
		}
		var h uint64
		h, s.key = s.route.hash(s.key, b, int(r))
		c := s.channelOfGroup[flow.KeyGroup(h, len(s.channelOfGroup))]
		s.rowsByChannel[c] = append(s.rowsByChannel[c], r)
	}
	for c, rows := range s.rowsByChannel {
		if len(rows) > 0 {
			s.target = c
			s.send(b, rows, t)
		}
	}
}

// pieceRows returns the most rows that the consumer of the next piece accepts at once. Without a route the exchange
// picks the channel, so the smallest limit of all channels applies.
func (s *partitioner) pieceRows() int {
	most := math.MaxInt
	if s.consumerLimits == nil {
		return most
	}
	if s.route != nil {
		return s.consumerLimits.FrameRows(s.target)
	}
	for c := range s.numChannels {
		most = min(most, s.consumerLimits.FrameRows(c))
	}
	return most
}

// A channel's limit is one row until its consumer has answered. With more than fewChannels, the first burst of each producer, such as
// a window's results, would make very many frames. So the pieces of a new channel's batch double, up to maxFirstPiece rows.
const fewChannels, maxFirstPiece = 4, 32

// send sends rows to the exchange, in pieces within the channel's limit. The two rows of an update stay in one piece.
func (s *partitioner) send(b *column.Batch, rows []int32, t flow.Time) {
	grown := 0
	if len(s.sentRows) > fewChannels && s.sentRows[s.target] < column.BatchRows {
		s.sentRows[s.target] += len(rows)
		grown = maxFirstPiece
	}
	for sent := 0; len(rows) > 0; {
		n := updateEnd(b, rows, min(len(rows), max(s.pieceRows(), min(sent, grown))))
		s.sendPiece(b, rows[:n], t)
		rows, sent = rows[n:], sent+n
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
	if s.unflushedBytes+bytes > frameBytes {
		s.flush()
	}
	s.unflushedBytes += bytes
	if bytes >= wideRowBytes*len(rows) { // the open frames may become so large that the engine must know their size
		s.sizingShipper.startMeasuring()
	}
	if s.route == nil || !s.extend(b, rows, t) {
		s.sendCopy(b, rows, t)
	}
}

// maxExtendedTextBytes limits extend: once the strings of a batch take this many bytes, no more rows are appended to
// the batch. This keeps frames of wide rows within their size limit.
const maxExtendedTextBytes = 64 << 10

// extend appends rows to the last batch in the open frame of the target channel, and reports whether it could. Without
// it, each exchange would divide the size of batches by the parallelism.
func (s *partitioner) extend(b *column.Batch, rows []int32, t flow.Time) bool {
	if s.lastTextBytes[s.target] >= maxExtendedTextBytes {
		return false
	}
	return operators.Extend(s.exchange, s.target, len(rows), t, func(last *column.Batch) bool {
		if last.N+len(rows) > column.BatchRows || len(last.Columns) != len(b.Columns) {
			return false
		}
		s.lastTextBytes[s.target] += appendRows(last, b, s.form, rows)
		return true
	})
}

// sendCopy sends a copy of some rows to the exchange, as a new batch.
func (s *partitioner) sendCopy(b *column.Batch, rows []int32, t flow.Time) {
	if len(s.free) == 0 {
		s.free = append(s.free, column.Batch{})
	}
	last := len(s.free) - 1
	s.outgoing, s.free = s.free[last], s.free[:last]
	copyRows(&s.outgoing, b, s.form, rows)
	if s.route != nil {
		s.lastTextBytes[s.target] = 0
		for k := range s.outgoing.Columns {
			s.lastTextBytes[s.target] += textBytes(s.outgoing.Columns[k].Texts)
		}
	}
	s.next(&s.outgoing, t)
}

// freePerChannel is how many batches are kept for reuse, for each channel: about as many full ones as can be in flight.
const freePerChannel = 32

// Empty implements operators.Shipper: it returns a frame that a consumer is done with, for the exchange to fill again.
// The memory of such a frame still holds the batches that it carried, and Empty moves them to s.free.
func (s *partitioner) Empty(channel int) flow.Batch {
	frame := s.Shipper.Empty(channel)
	if r, ok := frame.(*flow.Records[column.Batch]); ok {
		carried := r.Values[:cap(r.Values)]
		for i := 0; i < len(carried) && carried[i].N > 0; i++ {
			releaseVectors(&carried[i]) // unless the Shipper has done that
			if len(s.free) < freePerChannel*max(1, len(s.rowsByChannel)) {
				s.free = append(s.free, carried[i])
			}
			carried[i] = column.Batch{}
		}
	}
	return frame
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

func textBytes(texts []string) (n int) {
	for _, s := range texts {
		n += len(s)
	}
	return n
}
