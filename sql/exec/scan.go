package exec

import (
	"math"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/prefilter"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

const (
	// WatermarkInterval is by how many milliseconds event time moves on before a watermark goes out between rows, and after how
	// many of the clock it goes out whatever it is: pipeline.auto-watermark-interval.
	WatermarkInterval flow.Time = 200
	// batchesPerPoll keeps the turns of a source short.
	batchesPerPoll = 4
	// minCoalescedRows is the size from which a batch holds watermarks back. Smaller ones have little to gain.
	minCoalescedRows = 64
)

// NewScan returns the operator of a source.
func NewScan(spec opspec.ScanSpec) operators.Operator {
	w := timeservice.NoWatermarks[column.Batch]()
	if spec.Watermark != nil {
		// A batch has the watermark to go out behind it as its time.
		w = timeservice.Punctuated(func(_ *column.Batch, t flow.Time) (flow.Time, bool) { return t, t != flow.MinTime }).WithIdleness(spec.Idleness)
	}
	policy := operators.FailJob
	if _, ok := spec.Source.(interface{ JudgesRejects() }); ok { // such a source fails by itself where its table says so
		policy = operators.Divert
	}
	rows := &scanned{Source: spec.Source, spec: spec}
	source := operators.NewSource[column.Batch](rows, w, policy)
	source.TraceRows(rows.firstTraced)
	return &scan{source, Out{Form: rowdata.FormOf(spec.Calc.Types...)}, rows}
}

// scan is a source whose exchanges know of columns.
type scan struct {
	*operators.Source[column.Batch]
	out  Out
	rows *scanned
}

// Open implements operators.Operator.
func (s *scan) Open(ctx *operators.Context) error {
	s.rows.operator = ctx
	return s.Source.Open(ctx)
}

// Ports implements operators.Operator.
func (s *scan) Ports() ([]operators.InputPort, []operators.OutputPort) {
	in, out := s.Source.Ports()
	first := &scanOut{OutputPort: out[0], form: s.out.Form}
	return in, append([]operators.OutputPort{first}, out[1:]...)
}

// scanOut is the output of a source with the exchange of an Out.
type scanOut struct {
	operators.OutputPort
	form rowdata.Form
}

// Partition implements operators.OutputPort.
func (o *scanOut) Partition(spec operators.PartitionSpec, ship operators.Shipper) (operators.Partition, error) {
	out := &Out{Form: o.form}
	p, err := out.Partition(spec, ship)
	if err != nil {
		return nil, err
	}
	return p, o.Attach(&operators.Input[column.Batch]{Record: out.Next()})
}

// scanned is a source whose readers compute columns and watermarks.
type scanned struct {
	connectors.Source[column.Batch]
	spec     opspec.ScanSpec
	operator *operators.Context
	traces   TraceReader // the subtask's reader, if it is one
}

// Reader implements connectors.Source.
func (s *scanned) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	if s.spec.Watermark == nil {
		ctx.Watermark = nil
	}
	if source, ok := s.Source.(interface{ KeepsLetters() bool }); ok && source.KeepsLetters() {
		reject := ctx.Reject
		ctx.Reject = func(r connectors.Reject) error {
			s.operator.Counters.DeadLetters.Add(1)
			return reject(r)
		}
	}
	r, err := s.Source.Reader(ctx)
	if err != nil {
		return nil, err
	}
	s.traces, _ = r.(TraceReader)
	if lender, ok := r.(interface{ LendBatches() }); ok { // no operator keeps a batch (I1)
		lender.LendBatches()
	}
	run := opspec.NewRuntime(s.operator)
	m := &scanReader{Reader: r, clock: ctx.Clock, limit: s.spec.Limit, rowtime: s.spec.Rowtime, unit: rowdata.MillisUnit(s.spec.TimeType)}
	m.open(&s.spec.Calc, run)
	m.calc = compileCalc(&s.spec.Calc, run)
	if source, ok := s.Source.(interface{ SkipsRejects() bool }); ok && source.SkipsRejects() && s.spec.SkipNullRetractions {
		m.calc = withoutNullRetractions(s.spec.Calc.OnError.Fields, m.calc)
	}
	if s.spec.Watermark != nil {
		m.watermark, m.delay, m.coalesce = s.spec.Watermark(run), s.spec.Delay, s.spec.Coalesce
	}
	if reader, ok := r.(prefilter.Reader); ok && s.spec.Prefilter != nil {
		m.beforePoll = func() { reader.Prefilter(s.currentPrefilter()) }
	}
	m.keyDeletes = s.spec.KeyDeletes
	if s.spec.Timed != nil {
		m.timed = s.spec.Timed(run)
	}
	return m, nil
}

// withoutNullRetractions is calc for all rows but the retractions that have NULL in a NOT NULL field.
func withoutNullRetractions(fields []types.Field, calc func(*column.Batch) *column.Batch) func(*column.Batch) *column.Batch {
	return func(b *column.Batch) *column.Batch {
		for k := range fields {
			if c := &b.Columns[k]; fields[k].Type.NotNull && c.Nulls != nil && b.Ops != nil {
				part, ops := *b, b.Ops
				part.Rows = slices.DeleteFunc(slices.Clone(rowdata.RowsOf(b)), func(i int32) bool { return ops[i].Retracts() && c.Null(int(i)) })
				b = &part
			}
		}
		return calc(b)
	}
}

// currentPrefilter is nil while records are traced: a trace shows the whole row, and may search for any of its values.
func (s *scanned) currentPrefilter() *prefilter.Filter {
	if t := s.operator.Tracer; t != nil && t.Wanted != nil {
		if want := t.Wanted(); want.Search != nil || want.Every > 0 || want.Exported {
			return nil
		}
	}
	return s.spec.Prefilter
}

// scanReader is what all splits of a subtask share.
type scanReader struct {
	connectors.Reader[column.Batch]
	clock       timeservice.Clock
	calc        func(b *column.Batch) *column.Batch
	watermark   opspec.Kernel
	timed       opspec.Filter // nil for all rows
	beforePoll  func()        // may be nil
	keyDeletes  bool
	coalesce    bool
	delay       flow.Time
	rowtime     int
	unit        int64
	piece       column.Batch
	limit, read int   // in rows
	scanned     int64 // rows before the filter
	guard       *Guard

	// Of the current batch.
	split *scanSplit
	emit  func(b *column.Batch, t flow.Time)
	out   *column.Batch
	marks *column.Column
}

// open makes the guard. The kernels are compiled afterwards.
func (r *scanReader) open(spec *opspec.CalcSpec, run *opspec.Runtime) {
	r.guard = NewGuard(spec.OnError, run)
	r.guard.Compute, r.guard.emit = r.compute, r.emitComputed
	r.guard.skipped = compileDeletion(spec, run, func(b *column.Batch) { r.emit(b, flow.MinTime) })
}

// RowsRead implements operators.RowCounter.
func (r *scanReader) RowsRead() int64 { return r.scanned }

// FailedRow implements operators.RowFinder.
func (r *scanReader) FailedRow() int { return r.guard.failed }

// Open implements connectors.Reader.
func (r *scanReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	inner, err := r.Reader.Open(s)
	if err != nil {
		return nil, err
	}
	return &scanSplit{SplitReader: inner, r: r}, nil
}

// scanSplit has a watermark of its own: a partition that is read ahead of the others must not make their rows late.
type scanSplit struct {
	connectors.SplitReader[column.Batch]
	r    *scanReader
	seen flow.Time // largest watermark of a row
	sent flow.Time // the watermark that decides which of the next rows are late
	held bool      // sent has not been emitted yet; never between polls
	at   flow.Time // when a watermark was last emitted, in processing time
}

// Poll implements connectors.SplitReader.
func (s *scanSplit) Poll(max int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	r := s.r
	if r.limit > 0 && r.read >= r.limit {
		return connectors.SplitDone, flow.MaxTime, nil
	}
	if r.beforePoll != nil {
		r.beforePoll()
	}
	status, next, err := s.SplitReader.Poll(min(max, batchesPerPoll), func(b *column.Batch, _ flow.Time) {
		s.take(b, emit)
	})
	if err != nil || r.watermark == nil {
		return status, next, err
	}
	if s.held {
		s.emitMarked(nil, emit)
	}
	now := r.clock.Now()
	switch due := s.at.Add(WatermarkInterval); {
	case s.seen <= s.sent || s.at == 0:
		if s.at == 0 {
			s.at = now
		}
	case now >= due:
		s.sent, s.at = s.seen, now
		emit(&column.Batch{Columns: r.piece.Columns}, s.seen) // no rows, but the watermark
	case status == connectors.Idle:
		next = min(next, due)
	}
	return status, next, nil
}

var errRowtimeNull = &expr.Failure{Msg: "the rowtime column has a null, and event time needs a value in each row: filter such rows out " +
	"first, or compute the column with COALESCE"}

// lacksRowtime reports whether a row that needs an event time has none.
func (r *scanReader) lacksRowtime(b *column.Batch, rows []int32) bool {
	rowtime := &b.Columns[r.rowtime]
	if rowtime.Nulls == nil {
		return false
	}
	var untimed []int32
	for _, i := range rows {
		if rowtime.Null(int(i)) && (!r.keyDeletes || b.Op(int(i)) != operators.Delete) {
			untimed = append(untimed, i)
		}
	}
	return len(untimed) > 0 && (r.timed == nil || len(r.timed(b, untimed)) > 0)
}

// NoRows is a Filter that passes nothing.
func NoRows(*column.Batch, []int32) []int32 { return nil }

// take computes a batch, and emits it.
func (s *scanSplit) take(b *column.Batch, emit func(b *column.Batch, t flow.Time)) {
	r := s.r
	r.scanned += int64(b.RowCount())
	r.split, r.emit = s, emit
	r.guard.Run(b)
}

// compute sets out and marks.
func (r *scanReader) compute(b *column.Batch) {
	r.out = r.calc(b)
	if r.out == nil || r.watermark == nil {
		return
	}
	rows := rowdata.RowsOf(r.out)
	if r.lacksRowtime(r.out, rows) {
		panic(&operators.Failed{Err: errRowtimeNull})
	}
	r.marks = r.watermark(r.out, rows)
}

func (r *scanReader) emitComputed() {
	if r.out == nil {
		return
	}
	r.read += r.out.RowCount()
	if r.watermark == nil {
		r.emit(r.out, flow.MinTime)
		return
	}
	r.split.emitTimed(r.out, rowdata.RowsOf(r.out), r.emit)
}

// emitTimed emits rows in pieces, with the watermarks between them.
func (s *scanSplit) emitTimed(b *column.Batch, rows []int32, emit func(b *column.Batch, t flow.Time)) {
	r := s.r
	marks, times := r.marks, &b.Columns[r.rowtime]
	holds := r.coalesce && times.Nulls == nil && len(rows) >= minCoalescedRows
	r.piece = *b
	if s.held && !holds {
		s.emitMarked(nil, emit)
	}
	from, highest := 0, int64(math.MinInt64)
	for k := 0; ; k++ {
		onTime := int64(math.MinInt64)
		if s.held { // a row one millisecond after a watermark still touches the session that this closes
			onTime = rowdata.FromMillis(s.sent.Add(2), r.unit)
		}
		k = nextNotable(marks.Ints, times.Ints, rows, k, highest, onTime)
		if k == len(rows) {
			break
		}
		i := rows[k]
		if times.Ints[i] < onTime {
			s.emitMarked(rows[from:k], emit)
			from = k
		}
		if marks.Ints[i] <= highest || marks.Null(int(i)) {
			continue
		}
		highest = marks.Ints[i]
		s.seen = max(s.seen, flow.Time(rowdata.ToMillis(highest, r.unit))-r.delay)
		if s.seen-s.sent <= WatermarkInterval {
			continue
		}
		s.sent, s.held = s.seen, true
		if !holds {
			s.emitMarked(rows[from:k+1], emit)
			from = k + 1
		}
	}
	if from < len(rows) {
		r.piece.Rows = rows[from:]
		emit(&r.piece, flow.MinTime)
	}
}

// emitMarked emits some rows of the current batch, which may be none, and then the held watermark.
func (s *scanSplit) emitMarked(rows []int32, emit func(b *column.Batch, t flow.Time)) {
	r := s.r
	s.held, s.at, r.piece.Rows = false, r.clock.Now(), rows
	if len(rows) == 0 {
		emit(&column.Batch{Columns: r.piece.Columns}, s.sent)
		return
	}
	emit(&r.piece, s.sent)
}

// nextNotable is the first place in rows, from k on, whose mark is above highest or whose time is before onTime; len(rows) for none.
func nextNotable(marks, times []int64, rows []int32, k int, highest, onTime int64) int {
	for k < len(rows) && marks[rows[k]] <= highest && times[rows[k]] >= onTime {
		k++
	}
	return k
}

// TraceReader is the reader of a table whose rows may bring W3C trace contexts.
type TraceReader interface {
	// FirstTraced is asked while a batch is emitted. rows are rising numbers of its rows. at is the first place in rows whose row has a
	// sampled context, or len(rows).
	FirstTraced(rows []int32) (at int, from flow.Trace)
}

// firstTraced is for operators.Source.TraceRows.
func (s *scanned) firstTraced(b *column.Batch) (int, flow.Trace) {
	if s.traces == nil {
		return b.RowCount(), flow.Trace{}
	}
	return s.traces.FirstTraced(rowdata.RowsOf(b))
}
