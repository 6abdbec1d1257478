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

// AsyncLookupSpec describes a lookup join that does not wait for its requests. StoreResultsBy must be nil.
type AsyncLookupSpec struct {
	opspec.LookupSpec
	// Capacity is the maximum number of rows in one call of Find.
	Capacity int
	// Columns and Partition have the meaning of Columns and Keys in remote.CalcSpec.
	Columns   string
	Partition []int
}

// skipper is a LookupConn that may give up on keys instead of failing.
type skipper interface {
	// Skipped returns the reason for each key skipped since the last call.
	Skipped() []error
}

// asyncLookupJoin calls Find on the queue's goroutine, and joins the results on the subtask's. Rows and watermarks keep
// their order.
type asyncLookupJoin struct {
	remote.Queue
	inner lookupJoin
	found []types.Physical // the column types of the external table
}

// NewAsyncLookup returns an asynchronous lookup join. It must be the head of a chain.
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

// startNextCall looks up the next queued rows, unless a call is in flight.
func (o *asyncLookupJoin) startNextCall() {
	for !o.Busy && !o.Stopped && o.TakeCall() {
		if o.Call.N == 0 {
			o.emitResults(nil, nil)
			continue
		}
		var err error
		keys, results := o.inner.keysOf(&o.Call), make([]column.Batch, o.Call.N)
		o.StartCall(o.Call.N, func() {
			err = o.inner.conn.Find(keys, func(i int, found *column.Batch) {
				if rows := rowdata.RowsOf(found); len(rows) > 0 {
					results[i].Gather(o.found, found, rows)
				}
			})
		}, func() { o.emitResults(results, err) })
	}
}

// emitResults emits the joined rows of a completed call, with the watermarks that arrived between them.
func (o *asyncLookupJoin) emitResults(results []column.Batch, err error) {
	o.inner.report(err)
	at := 0
	emit := func(to int) {
		for ; at < to; at++ {
			o.inner.join(&o.Call, at, &results[at])
		}
		o.inner.emit.Flush()
	}
	for _, m := range o.CallMarks {
		emit(m.Rows)
		o.EmitWatermark(m.Watermark)
	}
	emit(len(results))
}

// Watermark implements operators.Operator. It is called only at the end of the input, and waits for all results.
func (o *asyncLookupJoin) Watermark(flow.Watermark) bool {
	o.Ending = true
	o.startNextCall()
	return !o.Busy
}

// ProcessingTime implements operators.Operator.
func (o *asyncLookupJoin) ProcessingTime(flow.Time) bool { return true }

// Close implements operators.Operator. It ends the call in flight.
func (o *asyncLookupJoin) Close() error { return o.inner.Close() }
