package batch

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// setOperator is a set operation, such as INTERSECT or EXCEPT, over bounded inputs. It counts how often each distinct
// row occurs in each input, and kind.Multiplicity turns the two counts into the number of copies to emit.
//
// The counting is a hash aggregation that groups by all columns, and sums two added columns: the row's weight in the
// left input and in the right. An insert weighs 1 in its own input, a retraction -1, and both weigh 0 in the other.
type setOperator struct {
	*hashAggregate
	kind  opspec.SetKind
	width int // the number of input columns
	sides [2]operators.Input[column.Batch]

	// Scratch memory of withWeights and emitRepeated.
	weighted column.Batch
	weights  []int64
	zeros    []int64
	repeated []int32
	rows     column.Batch
}

// NewSetOp returns a batch operator that emits its result at the end of its inputs, which may have retractions. Of the
// spec it uses Kind and Types.
func NewSetOp(spec opspec.SetSpec) operators.Operator {
	width := len(spec.Types)
	weight := types.Of(types.BigInt)
	sum, err := aggregate.Bind(aggregate.Call{Name: "SUM", Args: []types.Type{weight}})
	if err != nil {
		panic(err) // SUM always accepts a BIGINT
	}
	group := opspec.GroupSpec{Types: slices.Concat(spec.Types, []types.Type{weight, weight}), Keys: rowdata.UpTo(width)}
	const noFilter = -1 // the sums have no FILTER clause
	for s := range 2 {
		group.Aggregates = append(group.Aggregates, opspec.Aggregate{Func: sum, Args: []int{width + s}, Filter: noFilter, Type: sum.Result})
	}
	o := &setOperator{hashAggregate: newHashAggregate(group), kind: spec.Kind, width: width}
	o.out.Form = rowdata.FormOf(spec.Types...)
	return o
}

// Ports implements operators.Operator.
func (o *setOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	in := []operators.InputPort{&o.sides[0]}
	if o.kind != opspec.Distinct && o.kind != opspec.Remaining { // those two kinds have only one input
		in = append(in, &o.sides[1])
	}
	return in, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator. It wraps the aggregation: rows get their weights on the way in, and groups are
// expanded to rows on the way out.
func (o *setOperator) Open(ctx *operators.Context) error {
	if err := o.hashAggregate.Open(ctx); err != nil {
		return err
	}
	next := o.emit
	o.emit = func(groups *column.Batch) { o.emitRepeated(groups, next) }
	for s := range o.sides {
		o.sides[s].Record = func(b *column.Batch, t flow.Time) { o.in.Record(o.withWeights(s, b), t) }
	}
	return nil
}

// withWeights returns a batch of input s with the two weight columns appended.
func (o *setOperator) withWeights(s int, b *column.Batch) *column.Batch {
	o.weights, o.zeros = rowdata.Resize(o.weights, b.N), rowdata.Resize(o.zeros, b.N)
	for _, r := range rowdata.RowsOf(b) {
		o.weights[r] = b.Op(int(r)).Weight()
	}
	columns := append(append(o.weighted.Columns[:0], b.Columns[:o.width]...), column.Column{Ints: o.zeros}, column.Column{Ints: o.zeros})
	columns[o.width+s].Ints = o.weights
	o.weighted = column.Batch{N: b.N, Rows: b.Rows, Columns: columns}
	return &o.weighted
}

// emitRepeated emits the key of each group as many times as it occurs in the result.
func (o *setOperator) emitRepeated(groups *column.Batch, emit func(b *column.Batch)) {
	keys := column.Batch{N: groups.N, Columns: groups.Columns[:o.width]}
	rows := o.repeated[:0]
	flush := func() {
		o.space.Check()
		rowdata.CopyRows(&o.rows, &keys, o.out.Form, rows)
		emit(&o.rows)
		rows = rows[:0]
	}
	left, right := groups.Columns[o.width].Ints, groups.Columns[o.width+1].Ints
	for g := range groups.N {
		for range o.kind.Multiplicity(left[g], right[g]) {
			rows = append(rows, int32(g))
			if len(rows) == column.BatchRows {
				flush()
			}
		}
	}
	if len(rows) > 0 {
		flush()
	}
	o.repeated = rows
}
