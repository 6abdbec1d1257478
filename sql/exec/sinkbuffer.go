package exec

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/timeservice"
)

const (
	// busyDelayFactor bounds the delay of a delete in a subtask that is never idle, as a multiple of SinkSpec.DeleteDelay.
	busyDelayFactor = 20
	// maxQueuedUpserts is how many upserts wait for a delayed delete before they overtake it.
	maxQueuedUpserts = 10_000
	// maxBufferedKeys bounds the buffer of a sink that sets only a flush interval.
	maxBufferedKeys = 100_000
)

// bufferedRow is a packed row with its packed key.
type bufferedRow struct {
	key, row string
	op       operators.Op
	span     *flow.Trace // nil unless the row is traced
}

// bufferedSpan is connectors.WriterContext.Span for a writer that follows buffers. A row that leaves a buffer has the span with which
// it has entered, and not that of the row which pushes it out.
type bufferedSpan struct {
	live    func() flow.Trace // nil without a tracer
	leaving *flow.Trace       // set while a buffer writes
}

func (s *bufferedSpan) get() flow.Trace {
	if s.leaving != nil {
		return *s.leaving
	}
	return s.live()
}

// toKeep returns the span of the current batch, or nil.
func (s *bufferedSpan) toKeep() *flow.Trace {
	if s.live == nil || s.get() == (flow.Trace{}) {
		return nil
	}
	return new(s.get())
}

// packedWriter is the common part of deleteDelayer and compactor, the two writers that buffer the rows of an upsert
// sink. It packs rows for their buffers, and writes packed rows to the next writer. Both buffers are empty at each
// checkpoint, so they have no state.
type packedWriter struct {
	connectors.WrappedWriter[column.Batch]
	clock    timeservice.Clock
	out      *rowdata.Builder
	err      error // of the first write that failed
	keyForm  rowdata.Form
	key, all []int // the indexes of the key's columns, and of all columns
	buf      []byte
	span     *bufferedSpan
	outSpan  flow.Trace // of the rows in out
}

func newPackedWriter(next connectors.Writer[column.Batch], spec *opspec.SinkSpec, clock timeservice.Clock, s *bufferedSpan) *packedWriter {
	w := &packedWriter{WrappedWriter: connectors.WrappedWriter[column.Batch]{Writer: next}, clock: clock, key: spec.Upserts, span: s}
	w.out = rowdata.NewBuilder(spec.Types, func(b *column.Batch) {
		if w.err == nil {
			outer := s.leaving
			s.leaving = &w.outSpan
			w.err = next.Write(b, flow.MinTime)
			s.leaving = outer
		}
	})
	w.keyForm, w.all = rowdata.Project(w.out.Form, w.key), rowdata.UpTo(len(spec.Types))
	return w
}

// pack returns row i with its key.
func (w *packedWriter) pack(b *column.Batch, i int32, span *flow.Trace) bufferedRow {
	w.buf = w.keyForm.Append(w.buf[:0], b, w.key, int(i))
	n := len(w.buf)
	w.buf = w.out.Form.Append(w.buf, b, w.all, int(i))
	both := string(w.buf)
	return bufferedRow{key: both[:n], row: both[n:], op: b.Op(int(i)), span: span}
}

// put passes a row to the next writer, in a batch of its own if it is traced.
func (w *packedWriter) put(r *bufferedRow) {
	if r.span == nil {
		w.out.Packed(r.op, r.row)
		return
	}
	w.out.Flush()
	w.outSpan = *r.span
	w.out.Packed(r.op, r.row)
	w.out.Flush()
	w.outSpan = flow.Trace{}
}

// deleteDelayer turns a delete and a later insert of one key into one upsert.
//
// Joins, Top-N and aggregates over changing rows emit an update as a delete and an insert. The two may be many batches apart, or come from
// different subtasks. So a delete waits until the subtask has been idle for the delay: while it is busy, the insert may be in its input.
// Later rows queue up after the delete, because they may depend on it by a unique constraint of the table.
//
// Idle time is measured in pauses. A pause begins with a Flush, and ends with the next Write or Flush.
type deleteDelayer struct {
	*packedWriter
	delay   flow.Time
	queue   []*queuedRow
	deletes map[string]*queuedRow // the deletes in queue, by key
	idle    flow.Time             // the sum of all pauses that followed a Flush
	paused  flow.Time             // when the current pause began; MinTime outside of one
}

// queuedRow is a row that waits in a deleteDelayer.
type queuedRow struct {
	bufferedRow
	at, idle flow.Time // the clock and deleteDelayer.idle when it was queued
}

func newDeleteDelayer(
	next connectors.Writer[column.Batch], spec *opspec.SinkSpec, clock timeservice.Clock, s *bufferedSpan,
) *deleteDelayer {
	return &deleteDelayer{
		packedWriter: newPackedWriter(next, spec, clock, s), delay: spec.DeleteDelay, deletes: map[string]*queuedRow{}, paused: flow.MinTime,
	}
}

// resume ends the current pause, if there is one, and returns the processing time.
func (w *deleteDelayer) resume() flow.Time {
	now := w.clock.Now()
	if w.paused != flow.MinTime {
		w.idle += max(0, now-w.paused)
		w.paused = flow.MinTime
	}
	return now
}

// Write implements connectors.Writer.
func (w *deleteDelayer) Write(b *column.Batch, t flow.Time) error {
	now := w.resume()
	if len(w.queue) == 0 && !slices.Contains(b.Ops, operators.Delete) {
		return w.Writer.Write(b, t)
	}
	span := w.span.toKeep()
	for _, i := range rowdata.RowsOf(b) {
		r := w.pack(b, i, span)
		switch q := w.deletes[r.key]; {
		case q == nil:
			q = &queuedRow{r, now, w.idle}
			w.queue = append(w.queue, q)
			if r.op == operators.Delete {
				w.deletes[r.key] = q
			}
		case r.op != operators.Delete: // the new row takes the place of the waiting delete
			q.row, q.op, q.span = r.row, operators.UpdateAfter, cmp.Or(r.span, q.span)
			delete(w.deletes, r.key)
		}
	}
	return w.release(now)
}

// due returns when a delete is to be written, assuming that the subtask is idle from now on.
func (w *deleteDelayer) due(q *queuedRow, now flow.Time) flow.Time {
	return min(now.Add(w.delay-(w.idle-q.idle)), q.at.Add(busyDelayFactor*w.delay))
}

// release writes the queue up to the first delete that is not due. All are due at MaxTime.
func (w *deleteDelayer) release(now flow.Time) error {
	for len(w.queue) > 0 {
		q := w.queue[0]
		if q.op == operators.Delete {
			if w.due(q, now) > now {
				break
			}
			delete(w.deletes, q.key)
		}
		w.put(&q.bufferedRow)
		w.queue[0], w.queue = nil, w.queue[1:]
	}
	if len(w.queue)-len(w.deletes) > max(maxQueuedUpserts, len(w.deletes)) { // the second bound amortizes the scan
		w.queue = slices.DeleteFunc(w.queue, func(q *queuedRow) bool {
			if q.op != operators.Delete {
				w.put(&q.bufferedRow)
			}
			return q.op != operators.Delete
		})
	}
	w.out.Flush()
	return w.err
}

// Flush implements connectors.Writer.
func (w *deleteDelayer) Flush() error {
	if err := w.release(w.resume()); err != nil {
		return err
	}
	err := w.Writer.Flush()
	w.paused = w.clock.Now()
	return err
}

// FlushDue implements connectors.Deferrer.
func (w *deleteDelayer) FlushDue() flow.Time {
	if len(w.queue) == 0 {
		return w.packedWriter.FlushDue()
	}
	return min(w.due(w.queue[0], w.clock.Now()), w.packedWriter.FlushDue())
}

// Prepare implements connectors.Writer. Barriers are aligned, so none comes between the two halves of an update.
func (w *deleteDelayer) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	if err := w.release(flow.MaxTime); err != nil {
		return nil, err
	}
	return w.Writer.Prepare(id, last)
}

// compactor implements sink.buffer-flush.*: of the rows that a key gets between two flushes, it writes the last.
type compactor struct {
	*packedWriter
	maxKeys  int
	interval flow.Time
	rows     []bufferedRow
	index    map[string]int // the position in rows, by key
	due      flow.Time      // when rows must be written, if there are any
}

func newCompactor(next connectors.Writer[column.Batch], spec *opspec.SinkSpec, clock timeservice.Clock, s *bufferedSpan) *compactor {
	return &compactor{
		packedWriter: newPackedWriter(next, spec, clock, s), index: map[string]int{},
		maxKeys: cmp.Or(spec.FlushRows, maxBufferedKeys), interval: spec.FlushInterval,
	}
}

// Write implements connectors.Writer.
func (w *compactor) Write(b *column.Batch, _ flow.Time) error {
	now := w.clock.Now()
	span := w.span.toKeep()
	for _, i := range rowdata.RowsOf(b) {
		r := w.pack(b, i, span)
		if at, ok := w.index[r.key]; ok {
			r.span = cmp.Or(r.span, w.rows[at].span)
			w.rows[at] = r
			continue
		}
		if len(w.rows) == 0 {
			w.due = now.Add(w.interval)
		}
		w.index[r.key] = len(w.rows)
		w.rows = append(w.rows, r)
		if len(w.rows) >= w.maxKeys {
			w.drain()
		}
	}
	if w.interval > 0 && now >= w.due {
		w.drain()
	}
	return w.err
}

// drain writes all buffered rows. A failure is left in err.
func (w *compactor) drain() {
	for _, r := range w.rows {
		w.put(&r)
	}
	w.out.Flush()
	clear(w.rows)
	clear(w.index)
	w.rows = w.rows[:0]
}

// Flush implements connectors.Writer.
func (w *compactor) Flush() error {
	if w.clock.Now() >= w.due {
		w.drain()
	}
	if w.err != nil {
		return w.err
	}
	return w.Writer.Flush()
}

// FlushDue implements connectors.Deferrer.
func (w *compactor) FlushDue() flow.Time {
	if len(w.rows) == 0 {
		return w.packedWriter.FlushDue()
	}
	return min(w.due, w.packedWriter.FlushDue())
}

// Prepare implements connectors.Writer.
func (w *compactor) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	w.drain()
	if w.err != nil {
		return nil, w.err
	}
	return w.Writer.Prepare(id, last)
}
