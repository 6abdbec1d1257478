package exectest

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// rowAdapter wraps an operator over batches so that its records are single Changes, which operatortest can route and
// compare.
type rowAdapter struct {
	operators.Operator
	in  []*operators.Input[Change]
	out operators.Output[Change]
}

// ByRow wraps an operator over batches so that it takes and emits Changes. result and inputs are the column types of
// its output and of each input. Changes that arrive together become one batch.
func ByRow(op operators.Operator, result []types.Type, inputs ...[]types.Type) operators.Operator {
	return NewRowAdapter(op, false, result, inputs)
}

// NewRowAdapter is ByRow with a choice: with oneRowBatches, each Change becomes a batch of its own.
func NewRowAdapter(op operators.Operator, oneRowBatches bool, result []types.Type, inputs [][]types.Type) operators.Operator {
	w := &rowAdapter{Operator: op}
	ins, outs := op.Ports()
	for i, p := range ins {
		to, ts := p.(*operators.Input[column.Batch]), inputs[i]
		many := func(values []Change, times []flow.Time) {
			b := column.Batch{Columns: make([]column.Column, len(ts))}
			for _, c := range values {
				c.Add(&b, ts)
			}
			to.Record(&b, times[0])
			for k := range b.Columns { // an operator must copy what it keeps of a batch: this exposes one that does not
				clear(b.Columns[k].Ints)
				clear(b.Columns[k].Texts)
			}
		}
		// The harness passes several records to Many if that is set, and otherwise each to Record.
		in := &operators.Input[Change]{Many: many}
		if oneRowBatches {
			in.Many = nil
		}
		in.Record = func(v *Change, t flow.Time) { many([]Change{*v}, []flow.Time{t}) }
		w.in = append(w.in, in)
	}
	// Emit each row of the operator's first output as a Change, with the time 0.
	err := outs[0].Attach(&operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
		for _, c := range ChangesOf(b, result) {
			w.out.Emit(&c, 0)
		}
	}})
	if err != nil {
		panic(err)
	}
	return w
}

// Open implements operators.Operator.
func (w *rowAdapter) Open(ctx *operators.Context) error {
	w.out.Next() // connects the output to its consumers, which Emit requires
	return w.Operator.Open(ctx)
}

// Ports implements operators.Operator.
func (w *rowAdapter) Ports() (in []operators.InputPort, out []operators.OutputPort) {
	for _, i := range w.in {
		in = append(in, i)
	}
	return in, []operators.OutputPort{&w.out}
}

// RouteBy returns the hash of a row's key columns, as the exchange before the operator computes it.
func RouteBy(ts []types.Type, columns ...int) func(c *Change) uint64 {
	key := rowdata.Project(rowdata.FormOf(ts...), columns)
	return func(c *Change) uint64 {
		b := column.Batch{Columns: make([]column.Column, len(ts))}
		c.Add(&b, ts)
		return flow.HashBytes(key.Append(nil, &b, columns, 0))
	}
}

// batchAdapter is a rowAdapter whose input records are whole batches.
type batchAdapter struct {
	*rowAdapter
	in []operators.InputPort
}

// InBatches wraps a result of ByRow so that each input record is a []Change, which becomes one batch.
func InBatches(op operators.Operator) operators.Operator {
	b := &batchAdapter{rowAdapter: op.(*rowAdapter)}
	for _, in := range b.rowAdapter.in {
		b.in = append(b.in, &operators.Input[[]Change]{Record: func(v *[]Change, t flow.Time) { in.Many(*v, []flow.Time{t}) }})
	}
	return b
}

// Ports implements operators.Operator.
func (b *batchAdapter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return b.in, []operators.OutputPort{&b.out}
}
