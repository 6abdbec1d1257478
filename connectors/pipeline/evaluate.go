package pipeline

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/pipeline/internal/dialect"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
)

// verdict is what the filter says about a row.
type verdict uint8

const (
	rejected verdict = iota
	passed
	// possible is for an old row that the sink may have, and of which only the key is known. Its result has only what the key and the
	// metadata determine, so the sink never gets the values of a rejected row.
	possible
)

// evaluator applies a transform to batches.
type evaluator struct {
	*transform
	key     []int         // indexes in outputs
	kernels []expr.Kernel // by output
	fromKey []bool        // by output: it needs only the source's key
	passes  expr.Filter
	mayPass expr.Filter // the conditions that every old row can be tested with
	// stable says that the filter uses neither the clock nor random values, so it tells whether the sink has a whole old row.
	stable bool
}

func (x *transform) compile(key []int, env *expr.Env) *evaluator {
	env = dialect.Env(*env)
	all := expr.And(x.conditions()...)
	e := &evaluator{transform: x, key: key, passes: expr.CompileFilter(all, env), stable: expr.IsDeterministic(all)}
	for _, output := range x.outputs {
		e.kernels, e.fromKey = append(e.kernels, expr.Compile(output, env)), append(e.fromKey, x.needsOnlyKey(output))
	}
	e.mayPass = expr.CompileFilter(expr.And(slices.DeleteFunc(x.conditions(), func(c expr.Expr) bool {
		return !x.needsOnlyKey(c) || !expr.IsDeterministic(c)
	})...), env)
	return e
}

var (
	errNotRepeatable = errors.New("a row was updated or deleted, and its earlier result cannot be computed again, because the table " +
		"has no key and the transform uses the time, metadata of the change, or random values; set primary-keys")
	errSoftDelete = errors.New("SOFT_DELETE keeps the old row, and the log lacks some of its columns; the table needs REPLICA IDENTITY FULL")
)

// apply returns the result for a batch, which is valid until the next call.
func (e *evaluator) apply(b *column.Batch) (column.Batch, error) {
	out, err := e.evaluate(*b, false)
	if _, ok := errors.AsType[*expr.Failure](err); ok && len(e.key) > 0 && !e.rule.softDelete {
		return e.evaluate(*b, true) // the update that corrects a bad row must not fail for it
	}
	return out, err
}

// evaluate computes only the keys of old rows if keysOnly is set.
func (e *evaluator) evaluate(b column.Batch, keysOnly bool) (out column.Batch, err error) {
	defer expr.Recover(&err)
	out = column.Batch{N: b.N, Ops: make([]operators.Op, b.N), Columns: make([]column.Column, len(e.outputs))}
	verdicts, err := e.judge(&b, out.Ops, keysOnly)
	if err != nil {
		return out, err
	}
	var whole, all []int32
	for i, v := range verdicts {
		if v == passed {
			whole = append(whole, int32(i))
		}
		if v != rejected {
			all = append(all, int32(i))
		}
	}
	for i, kernel := range e.kernels {
		rows, c := whole, &out.Columns[i]
		if e.fromKey[i] && !keysOnly || slices.Contains(e.key, i) {
			rows = all
		}
		if len(rows) > 0 {
			*c = *kernel(&b, rows)
		}
		c.Nulls = slices.Clone(c.Nulls) // other columns may share them
		for j := 0; len(rows) < len(all) && j < b.N; j++ {
			if verdicts[j] == possible {
				c.SetNull(j)
			}
		}
	}
	for _, i := range e.key {
		for _, row := range all {
			if !out.Columns[i].Null(int(row)) {
				continue
			}
			if !out.Ops[row].Retracts() {
				return out, fmt.Errorf("column %s is in the key, and is NULL in a row; use COALESCE, or filter such rows", e.names[i])
			}
			verdicts[row] = rejected // the sink cannot have it
		}
	}
	out.Rows, err = e.kept(out.Ops, verdicts)
	return out, err
}

// judge applies the filter, and sets ops. It turns a rejected update without its old row into that old row, for which it replaces a
// column of b.
func (e *evaluator) judge(b *column.Batch, ops []operators.Op, keysOnly bool) ([]verdict, error) {
	verdicts, keyed := make([]verdict, b.N), len(e.key) > 0
	var whole, partial, lone []int32
	for i := range ops {
		ops[i] = b.Op(i)
		complete := !b.Columns[e.width+wholeColumn].Null(i)
		switch {
		case ops[i] == operators.UpdateAfter && (i == 0 || ops[i-1] != operators.UpdateBefore):
			whole, lone = append(whole, int32(i)), append(lone, int32(i))
		case !ops[i].Retracts(), complete && !keysOnly && (e.stable || e.rule.softDelete):
			whole = append(whole, int32(i))
		case !keyed:
			return nil, errNotRepeatable
		default:
			if err := e.checkKey(b, i); err != nil && !complete {
				return nil, err
			}
			partial = append(partial, int32(i))
		}
	}
	if len(whole) > 0 {
		for _, i := range e.passes(b, whole) {
			verdicts[i] = passed
		}
	}
	b.Columns = slices.Clone(b.Columns)
	kinds := &b.Columns[e.width+eventTypeColumn]
	kinds.Texts = slices.Clone(kinds.Texts)
	for _, i := range lone {
		isInsert := kinds.Texts[i] == eventTypes[operators.Insert]
		switch {
		case verdicts[i] == passed && isInsert:
			ops[i] = operators.Insert
		case verdicts[i] == rejected && keyed && (!isInsert || !e.rule.softDelete):
			ops[i], kinds.Texts[i], partial = operators.Delete, eventTypes[operators.UpdateBefore], append(partial, i)
		}
	}
	slices.Sort(partial)
	if len(partial) > 0 {
		for _, i := range e.mayPass(b, partial) {
			verdicts[i] = possible
		}
	}
	return verdicts, nil
}

// checkKey returns an error if a row has no value in a column that the key reads.
func (e *evaluator) checkKey(b *column.Batch, row int) error {
	for _, i := range e.key {
		if !e.fromKey[i] && slices.ContainsFunc(e.sourceColumns(e.outputs[i]), func(at int) bool { return b.Columns[at].Null(row) }) {
			return fmt.Errorf("column %s is in primary-keys, and an old row lacks it; the table needs REPLICA IDENTITY FULL", e.names[i])
		}
	}
	return nil
}

// kept returns the rows of the result. It changes the ops of soft deletes, and of the updates of which the filter rejects one half.
func (e *evaluator) kept(ops []operators.Op, verdicts []verdict) ([]int32, error) {
	for i, op := range ops {
		switch {
		case op != operators.UpdateBefore:
		case verdicts[i] == rejected:
			ops[i+1] = operators.Insert
		case verdicts[i+1] == rejected:
			ops[i] = operators.Delete
		}
	}
	volatile, _ := e.volatile()
	keySuffices := !slices.Contains(e.fromKey, false) && e.needsOnlyKey(expr.And(e.conditions()...)) && e.stable
	rows := make([]int32, 0, len(ops))
	for i, op := range ops {
		switch {
		case verdicts[i] == rejected:
			continue
		case op == operators.Delete && e.rule.softDelete && verdicts[i] == possible && !keySuffices:
			return nil, errSoftDelete
		case op == operators.Delete && e.rule.softDelete:
			ops[i] = operators.Insert
		case op.Retracts() && len(e.key) == 0 && volatile != nil:
			return nil, errNotRepeatable
		}
		rows = append(rows, int32(i))
	}
	return rows, nil
}
