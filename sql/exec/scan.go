package exec

import (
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
	// WatermarkInterval is the equivalent of pipeline.auto-watermark-interval. A watermark is emitted between rows when
	// event time has advanced by more than this many milliseconds, and after this much processing time if it has advanced
	// at all.
	WatermarkInterval flow.Time = 200
	// batchesPerPoll keeps each poll short, so that the subtask can handle other events.
	batchesPerPoll = 4
	// minCoalescedRows is the batch size from which watermarks are coalesced. Smaller batches have little to gain.
	minCoalescedRows = 64
)

// NewScan returns the operator that reads a table. It applies spec.Calc to each batch, and generates watermarks for
// each split.
func NewScan(spec opspec.ScanSpec) operators.Operator {
	w := timeservice.NoWatermarks[column.Batch]()
	if spec.Watermark != nil {
		// A scanSplit passes the watermark that follows a batch as the batch's time.
		w = timeservice.Punctuated(func(_ *column.Batch, t flow.Time) (flow.Time, bool) { return t, t != flow.MinTime }).
			WithIdleness(spec.Idleness)
	}
	policy := operators.FailJob
	if _, ok := spec.Source.(interface{ JudgesRejects() }); ok { // the source applies the table's error policy itself
		policy = operators.Divert
	}
	rows := &scanSource{Source: spec.Source, spec: spec}
	source := operators.NewSource[column.Batch](rows, w, policy)
	source.TraceRows(rows.firstTraced)
	return &scan{source, Out{Form: rowdata.FormOf(spec.Calc.Types...)}, rows}
}

// scan is a source operator whose first output partitions batches row by row, as Out does.
type scan struct {
	*operators.Source[column.Batch]
	out  Out
	rows *scanSource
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

// scanOut is the output port of a source, with the exchange of an Out.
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

// scanSource wraps the source of a table, so that its readers are scanReaders.
type scanSource struct {
	connectors.Source[column.Batch]
	spec     opspec.ScanSpec
	operator *operators.Context
	traces   TraceReader // the subtask's reader, if it implements this
}

// Reader implements connectors.Source.
func (s *scanSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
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
	var waves connectors.Waves
	if pace := ctx.Pace; pace != nil {
		ctx.Pace = func() connectors.Waves {
			waves = pace()
			return waves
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
	wrapped := &scanReader{
		Reader: r, clock: ctx.Clock, limit: s.spec.Limit, rowtime: s.spec.Rowtime, unit: rowdata.MillisUnit(s.spec.TimeType),
		waves: waves,
	}
	wrapped.open(&s.spec.Calc, run)
	wrapped.calc = compileCalc(&s.spec.Calc, run)
	if source, ok := s.Source.(interface{ SkipsRejects() bool }); ok && source.SkipsRejects() && s.spec.SkipNullRetractions {
		wrapped.calc = withoutNullRetractions(s.spec.Calc.OnError.Fields, wrapped.calc)
	}
	if s.spec.Watermark != nil {
		wrapped.watermark, wrapped.delay, wrapped.coalesce = s.spec.Watermark(run), s.spec.Delay, s.spec.Coalesce
	}
	if reader, ok := r.(prefilter.Reader); ok && s.spec.Prefilter != nil {
		wrapped.beforePoll = func() { reader.Prefilter(s.currentPrefilter()) }
	}
	wrapped.keyDeletes = s.spec.KeyDeletes
	if s.spec.Timed != nil {
		wrapped.timed = s.spec.Timed(run)
	}
	return wrapped, nil
}

// withoutNullRetractions wraps calc so that it skips the retractions that have NULL in a NOT NULL field.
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

// currentPrefilter returns the filter that is pushed down into the reader. It is nil while records are traced: a trace
// shows the whole row, and may search for any of its values.
func (s *scanSource) currentPrefilter() *prefilter.Filter {
	if t := s.operator.Tracer; t != nil && t.Wanted != nil {
		if want := t.Wanted(); want.Search != nil || want.Every > 0 || want.Exported {
			return nil
		}
	}
	return s.spec.Prefilter
}

// TraceReader is implemented by the reader of a table whose rows may carry W3C trace contexts.
type TraceReader interface {
	// FirstTraced is called while a batch is emitted, with ascending indexes of its rows. It returns the first position in
	// rows whose row has a sampled context, and that context. The position is len(rows) if there is none.
	FirstTraced(rows []int32) (at int, from flow.Trace)
}

// firstTraced is the callback for operators.Source.TraceRows.
func (s *scanSource) firstTraced(b *column.Batch) (int, flow.Trace) {
	if s.traces == nil {
		return b.RowCount(), flow.Trace{}
	}
	return s.traces.FirstTraced(rowdata.RowsOf(b))
}

// scanReader wraps the reader of a subtask. It has the compiled expressions and the options of the ScanSpec, which all
// splits share.
type scanReader struct {
	connectors.Reader[column.Batch]
	clock      timeservice.Clock
	waves      connectors.Waves // in which the reader paces its input; zero if it does not
	calc       func(b *column.Batch) *column.Batch
	watermark  opspec.Kernel // nil if the scan generates no watermarks
	timed      opspec.Filter // passes the rows that need an event time; nil for all rows
	beforePoll func()        // may be nil
	keyDeletes bool
	coalesce   bool
	delay      flow.Time
	rowtime    int
	unit       int64        // how many units of the rowtime column are a millisecond
	piece      column.Batch // the part of the current batch that is being emitted
	limit      int          // the value of emitted at which all splits end; 0 for no limit
	emitted    int          // rows after the filter
	rowsRead   int64        // rows before the filter
	guard      *Guard

	// The current batch.
	split         *scanSplit
	emit          func(b *column.Batch, t flow.Time)
	out           *column.Batch  // the result of calc; nil if no row is left
	rowWatermarks *column.Column // the watermark expression for each row of out
}

// open creates the Guard. It must be called before the kernels are compiled.
func (r *scanReader) open(spec *opspec.CalcSpec, run *opspec.Runtime) {
	r.guard = NewGuard(spec.OnError, run)
	r.guard.Compute, r.guard.emit = r.compute, r.emitComputed
	r.guard.skipped = compileDeletion(spec, run, func(b *column.Batch) { r.emit(b, flow.MinTime) })
}

// RowsRead implements operators.RowCounter.
func (r *scanReader) RowsRead() int64 { return r.rowsRead }

// FailedRow implements operators.RowFinder.
func (r *scanReader) FailedRow() int { return r.guard.failed }

// Open implements connectors.Reader.
func (r *scanReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	inner, err := r.Reader.Open(s)
	if err != nil {
		return nil, err
	}
	return &scanSplit{SplitReader: inner, reader: r}, nil
}

// compute is Guard.Compute. It sets out and rowWatermarks.
func (r *scanReader) compute(b *column.Batch) {
	r.out = r.calc(b)
	if r.out == nil || r.watermark == nil {
		return
	}
	rows := rowdata.RowsOf(r.out)
	if r.lacksRowtime(r.out, rows) {
		panic(&operators.Failed{Err: errRowtimeNull})
	}
	r.rowWatermarks = r.watermark(r.out, rows)
}

// emitComputed is Guard.emit.
func (r *scanReader) emitComputed() {
	if r.out == nil {
		return
	}
	r.emitted += r.out.RowCount()
	if r.watermark == nil {
		r.emit(r.out, flow.MinTime)
		return
	}
	r.split.emitInPieces(r.out, rowdata.RowsOf(r.out), r.emit)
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
