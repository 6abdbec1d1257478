package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// RemoteLookupSpec describes a lookup join that does not wait for its requests. Remember must be nil.
type RemoteLookupSpec struct {
	LookupSpec
	// Capacity is the most rows in one call of Find.
	Capacity int
	// Columns and Partition are Columns and Keys of a RemoteCalcSpec.
	Columns   string
	Partition []int
}

// skipper is a LookupConn that may give up on keys instead of failing.
type skipper interface {
	// Skipped returns why it did so since the last call.
	Skipped() []error
}

// remoteLookup finds rows on the pump's goroutine, and joins them on the subtask's. Rows and watermarks keep their
// order.
type remoteLookup struct {
	pump
	inner lookup
	found []types.Physical
}

// NewRemoteLookup returns an operator as spec says. It must be the head of a chain.
func NewRemoteLookup(spec RemoteLookupSpec) operators.Operator {
	form := FormOf(slices.Concat(spec.Types, spec.Found)...)
	return &remoteLookup{
		inner: lookup{spec: spec.LookupSpec, out: Out{Form: form}}, found: column.Forms(spec.Found),
		pump: pump{form: FormOf(spec.Types...), keys: spec.Partition, columns: spec.Columns, most: spec.Capacity, fixed: true},
	}
}

// Ports implements operators.Operator.
func (o *remoteLookup) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.inner.out}
}

// Open implements operators.Operator.
func (o *remoteLookup) Open(ctx *operators.Context) error {
	if err := o.inner.Open(ctx); err != nil {
		return err
	}
	return o.open(ctx, o.next)
}

func (o *remoteLookup) next() {
	for !o.busy && !o.stopped && o.take() {
		if o.call.N == 0 {
			o.answered(nil, nil)
			continue
		}
		var err error
		keys, results := o.inner.keysOf(&o.call), make([]column.Batch, o.call.N)
		o.start(o.call.N, func() {
			err = o.inner.conn.Find(keys, func(i int, found *column.Batch) {
				if rows := rowsOf(found); len(rows) > 0 {
					results[i].Gather(o.found, found, rows)
				}
			})
		}, func() { o.answered(results, err) })
	}
}

// answered emits the rows of the call, with the watermarks between them.
func (o *remoteLookup) answered(results []column.Batch, err error) {
	o.inner.report(err)
	at := 0
	emit := func(to int) {
		for ; at < to; at++ {
			o.inner.join(&o.call, at, &results[at])
		}
		o.inner.emit.Flush()
	}
	for _, m := range o.behind {
		emit(m.rows)
		o.pass(m.Watermark)
	}
	emit(len(results))
}

// Watermark is called for the end of the input, which waits for all results.
func (o *remoteLookup) Watermark(flow.Watermark) bool {
	o.ending = true
	o.next()
	return !o.busy
}

// ProcessingTime implements operators.Operator.
func (o *remoteLookup) ProcessingTime(flow.Time) bool { return true }

// Close implements operators.Operator. It ends the call in flight.
func (o *remoteLookup) Close() error { return o.inner.Close() }
