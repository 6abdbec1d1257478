package pipeline

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
)

// evaluator applies a transform to batches.
//
// In a table with a key, a retracted row may have only that key. So it is not filtered, and its computed columns are NULL. An update that
// the filter rejects becomes a delete, because the row's earlier version may have passed. With a filter, every delete has only its key,
// so that the sink never gets the values of a rejected row in one.
type evaluator struct {
	*transform
	key     []int // indexes in outputs
	keyed   bool
	kernels []expr.Kernel // nil for a column that is only copied
	passes  expr.Filter
}

func (x *transform) compile(key []int, env *expr.Env) *evaluator {
	e := &evaluator{transform: x, key: key, keyed: len(key) > 0, kernels: make([]expr.Kernel, len(x.outputs))}
	for i, output := range x.outputs {
		if _, copied := output.(*expr.Column); !copied {
			e.kernels[i] = expr.Compile(output, env)
		}
	}
	if x.filter != nil {
		e.passes = expr.CompileFilter(x.filter, env)
	}
	return e
}

var errNotRepeatable = errors.New("a row was updated or deleted, and its earlier result cannot be computed again, because the table " +
	"has no key and the transform uses the time, metadata of the change, or random values; set primary-keys")

// apply returns the result for a batch, which it may modify. The result is valid until the next call.
func (e *evaluator) apply(b *column.Batch) (out column.Batch, err error) {
	defer expr.Recover(&err)
	ops, whole := make([]operators.Op, b.N), make([]int32, 0, b.N)
	for i := range ops {
		ops[i] = b.Op(i)
		if ops[i].Retracts() && !e.keyed && !e.repeatable {
			return out, errNotRepeatable
		}
		if !e.keyed || !ops[i].Retracts() {
			whole = append(whole, int32(i))
		}
	}
	passed := whole
	if e.passes != nil && len(whole) > 0 {
		passed = e.passes(b, whole)
	}
	computed := make([]bool, b.N)
	for _, i := range passed {
		computed[i] = true
	}
	out = column.Batch{N: b.N, Ops: ops, Rows: e.kept(ops, computed), Columns: make([]column.Column, len(e.outputs))}
	for i, kernel := range e.kernels {
		if kernel == nil {
			out.Columns[i] = b.Columns[e.outputs[i].(*expr.Column).Index]
			if e.keyed && e.passes != nil && !slices.Contains(e.key, i) {
				clearDeleted(&out.Columns[i], ops)
			}
			continue
		}
		c := &out.Columns[i]
		if len(passed) > 0 {
			*c = *kernel(b, passed)
			c.Nulls = slices.Clone(c.Nulls)
		} else {
			c.Grow(e.outputs[i].Type().Physical(), b.N)
		}
		for _, row := range out.Rows {
			if !computed[row] {
				c.SetNull(int(row))
			}
		}
	}
	return out, nil
}

// clearDeleted makes a column NULL in the deletes. Other columns may share its memory.
func clearDeleted(c *column.Column, ops []operators.Op) {
	c.Nulls = slices.Clone(c.Nulls)
	for row, op := range ops {
		if op == operators.Delete {
			c.SetNull(row)
		}
	}
}

// kept returns the rows of the result, and changes the ops of the updates of which only one half has passed the filter.
func (e *evaluator) kept(ops []operators.Op, passed []bool) []int32 {
	rows := make([]int32, 0, len(ops))
	for i, op := range ops {
		switch {
		case op == operators.UpdateBefore && !passed[i+1]:
			ops[i] = operators.Delete
		case op == operators.UpdateAfter && !passed[i] && e.keyed:
			ops[i] = operators.Delete
		case op == operators.UpdateAfter && !e.keyed && (i == 0 || !passed[i-1]):
			ops[i] = operators.Insert
		}
		if passed[i] || e.keyed && ops[i].Retracts() {
			rows = append(rows, int32(i))
		}
	}
	return rows
}
