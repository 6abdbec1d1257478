package changelog

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// TO_CHANGELOG and FROM_CHANGELOG convert between a changelog and an append-only table in which a string column, the op
// code, says what kind of change each row is. For example, the change -D (1, a) corresponds to the row ('DELETE', 1,
// a). The parameter codes lists the pairs of a code and an op.

// converter turns the ops of rows into a column, or a column into ops.
type converter struct {
	operators.Stateless
	in  operators.Input[column.Batch]
	out exec.Out
	// convert sets the columns, ops and selected rows of to. The columns share the memory of from.
	convert func(to, from *column.Batch)
}

// NewToChangelog returns the operator of TO_CHANGELOG: each change is inserted, with its code as the first column. Changes without a code
// are dropped. ts are the types of the result.
func NewToChangelog(ts []types.Type, codes opspec.OpCodes) operators.Operator {
	var texts []string
	return &converter{out: exec.Out{Form: rowdata.FormOf(ts...)}, convert: func(to, from *column.Batch) {
		texts, to.Rows = rowdata.Resize(texts, from.N), to.Rows[:0]
		for _, i := range rowdata.RowsOf(from) {
			if at := slices.IndexFunc(codes, func(c opspec.OpCode) bool { return c.Op == from.Op(int(i)) }); at >= 0 {
				texts[i] = codes[at].Text
				to.Rows = append(to.Rows, i)
			}
		}
		to.Columns = append(append(to.Columns[:0], column.Column{Texts: texts}), from.Columns...)
	}}
}

// NewFromChangelog returns the operator of FROM_CHANGELOG. The column with index codeAt has each row's op code, and is
// removed. An unknown code fails the job. ts are the types of the result.
func NewFromChangelog(ts []types.Type, codeAt int, codes opspec.OpCodes) operators.Operator {
	return &converter{out: exec.Out{Form: rowdata.FormOf(ts...)}, convert: func(to, from *column.Batch) {
		codeColumn := &from.Columns[codeAt]
		to.Ops, to.Rows = rowdata.Resize(to.Ops, from.N), rowdata.RowsOf(from)
		for _, i := range to.Rows {
			at := slices.IndexFunc(codes, func(c opspec.OpCode) bool { return !codeColumn.Null(int(i)) && c.Text == codeColumn.Texts[i] })
			if at < 0 {
				t := types.Of(types.Varchar)
				panic(&operators.Failed{Err: connectors.Permanent(fmt.Errorf("FROM_CHANGELOG: a row has the op code %.100s: name it in op_mapping, "+
					"or filter such rows out first", types.Text(t, codeColumn.Value(t, int(i)), nil)))})
			}
			to.Ops[i] = codes[at].Op
		}
		to.Columns = append(append(to.Columns[:0], from.Columns[:codeAt]...), from.Columns[codeAt+1:]...)
	}}
}

// Ports implements operators.Operator.
func (o *converter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *converter) Open(*operators.Context) error {
	next, result := o.out.Next(), &column.Batch{}
	o.in.Record = func(b *column.Batch, t flow.Time) {
		if len(rowdata.RowsOf(b)) == 0 {
			return
		}
		o.convert(result, b)
		if len(result.Rows) > 0 {
			result.N = b.N
			next(result, t)
		}
	}
	return nil
}
