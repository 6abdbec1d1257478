package join

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/remote"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// AsyncLookupSpec describes a lookup join that does not wait for its requests. The join cannot store results for later
// retractions, because its snapshot has only the queued rows. So StoreResultsBy must be nil.
type AsyncLookupSpec struct {
	opspec.LookupSpec
	// Capacity is the maximum number of rows in one call of Find.
	Capacity int
	// Columns describes how the input's columns are computed. Queued rows are restored from a snapshot only if it is
	// unchanged, so that a changed query does not misread them.
	Columns string
	// Partition lists the columns by which the input is partitioned; nil for none.
	Partition []int
}

// asyncLookupJoin looks keys up on another goroutine, and joins the results on the subtask's.
//
// The embedded Queue buffers input rows and watermarks in order, and stores them in snapshots. A "call" is one request,
// for the next rows of the queue, and only one is in flight at a time. TakeCall moves those rows to o.Call, and the
// watermarks that arrived among them to o.CallMarks.
type asyncLookupJoin struct {
	remote.Queue
	inner lookupJoin       // has the connection, and joins the results
	found []types.Physical // the column types of the external table
}

// NewAsyncLookup returns an asynchronous lookup join. It must be the first operator of its chain, as every operator
// with a remote.Queue must.
func NewAsyncLookup(spec AsyncLookupSpec) operators.Operator {
	form := rowdata.FormOf(slices.Concat(spec.Types, spec.Found)...)
	return &asyncLookupJoin{
		inner: lookupJoin{spec: spec.LookupSpec, out: exec.Out{Form: form}},
		found: column.Forms(spec.Found),
		Queue: remote.Queue{
			Form: rowdata.FormOf(spec.Types...), Keys: spec.Partition, Columns: spec.Columns, MaxRows: spec.Capacity, FixedSize: true,
		},
	}
}

// Ports implements operators.Operator.
func (o *asyncLookupJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.In}, []operators.OutputPort{&o.inner.out}
}

// Open implements operators.Operator.
func (o *asyncLookupJoin) Open(ctx *operators.Context) error {
	if err := o.inner.Open(ctx); err != nil {
		return err
	}
	return o.OpenQueue(ctx, o.startNextCall)
}

// startNextCall looks up the next queued rows, unless a call is in flight or the job is stopping. The queue calls it
// when input arrives, and when a call has completed.
func (o *asyncLookupJoin) startNextCall() {
	for !o.Busy && !o.Stopped && o.TakeCall() {
		if o.Call.N == 0 { // only watermarks were queued, so emit them without a request
			o.emitResults(nil, nil)
			continue
		}
		var err error
		keys, results := o.inner.keysOf(&o.Call), make([]column.Batch, o.Call.N)
		find := func() { // runs on another goroutine
			err = o.inner.conn.Find(keys, func(i int, found *column.Batch) {
				if rows := rowdata.RowsOf(found); len(rows) > 0 {
					results[i].Gather(o.found, found, rows)
				}
			})
		}
		done := func() { o.emitResults(results, err) } // runs on the subtask's goroutine, after find
		o.StartCall(o.Call.N, find, done)
	}
}

// emitResults emits the joined rows of a completed call, with the watermarks that arrived between them. results[i] has
// the rows that were found for row i of o.Call. An err fails the job.
func (o *asyncLookupJoin) emitResults(results []column.Batch, err error) {
	o.inner.report(err)
	at := 0
	emitUpTo := func(to int) {
		for ; at < to; at++ {
			o.inner.join(&o.Call, at, &results[at])
		}
		o.inner.emit.Flush()
	}
	for _, m := range o.CallMarks {
		o.EmitUpTo(m.Rows, emitUpTo) // the rows that arrived before this watermark
		o.EmitWatermark(m.Watermark)
	}
	o.EmitUpTo(len(results), emitUpTo)
}

// Watermark implements operators.Operator. The queue receives all ordinary watermarks itself, to keep them in order
// with the rows, so this method gets only the final one. It returns false, and is called again, until all results are
// emitted.
func (o *asyncLookupJoin) Watermark(flow.Watermark) bool {
	o.Ending = true
	o.startNextCall()
	return !o.Busy
}

// ProcessingTime implements operators.Operator.
func (o *asyncLookupJoin) ProcessingTime(flow.Time) bool { return true }

// Close implements operators.Operator. It ends the call in flight.
func (o *asyncLookupJoin) Close() error { return o.inner.Close() }
