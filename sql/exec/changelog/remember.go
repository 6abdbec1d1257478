package changelog

import (
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file keeps retractions correct for expressions such as RAND(). Computing such an expression again would retract a row that was
// never emitted. The state maps a key of the input (RememberSpec.Key) to the results of that key's rows. A retraction finds its result
// there by a hash of the input columns that it is sure to repeat (RememberSpec.Stable).

// A remembered result is the hash of its input row. Unless a filter has dropped that row, passedMark and the packed result follow.
const hashBytes, passedMark = 8, '+'

// rememberingCalc filters or projects changing rows with non-deterministic expressions. It stores the result of each inserted row, and
// emits that one when the row is retracted. A retraction without a stored result, as after an upgrade, is computed again.
type rememberingCalc struct {
	operators.Stateless
	spec        opspec.RememberSpec
	in          operators.Input[column.Batch]
	out         exec.Out
	run         *opspec.Runtime
	table       *opstate.Table[opstate.KeyRows]
	ttl         opstate.TTL
	emit        *rowdata.Builder
	key, stable rowdata.Form
	all         []int // the indexes of the result's columns
	buf         []byte
}

// NewRememberingCalc returns a filter or a projection that retracts each row as it has emitted it.
func NewRememberingCalc(spec opspec.RememberSpec) operators.Operator {
	input := rowdata.FormOf(spec.Input...)
	return &rememberingCalc{
		spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Calc.Types...)}, all: rowdata.UpTo(len(spec.Calc.Types)),
		key: rowdata.Project(input, spec.Key), stable: rowdata.Project(input, spec.Stable),
	}
}

// Ports implements operators.Operator.
func (o *rememberingCalc) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *rememberingCalc) Open(ctx *operators.Context) (err error) {
	o.run = opspec.NewRuntime(ctx)
	o.run.SetWatermark(ctx.RestoredWatermark)
	o.emit = rowdata.NewBuilder(o.spec.Calc.Types, o.out.Emitter())
	guard := exec.GuardCalcWithInput(&o.spec.Calc, o.run, o.emitResults)
	o.in.Record = func(b *column.Batch, _ flow.Time) { guard.Run(b) }
	o.table, err = opstate.OpenKeyRows(ctx, "results", "remembered1:"+o.out.Form.Fingerprint(), &o.ttl, o.spec.TTL)
	return err
}

// emitResults takes some input rows and their computed results, which are nil if all rows were dropped.
func (o *rememberingCalc) emitResults(in, out *column.Batch) {
	var passed []int32 // ascending, and consumed as the loop meets its rows
	if out != nil {
		passed = rowdata.RowsOf(out)
	}
	o.table.ReadAhead(in, o.key, o.spec.Key)
	now := o.ttl.Now()
	for _, i := range rowdata.RowsOf(in) {
		o.buf = o.key.Append(o.buf[:0], in, o.spec.Key, int(i))
		key, op := string(o.buf), in.Op(int(i))
		o.buf = o.stable.Append(o.buf[:0], in, o.spec.Stable, int(i))
		o.buf = binary.LittleEndian.AppendUint64(o.buf[:0], flow.HashString(rowdata.View(o.buf)))
		if len(passed) > 0 && passed[0] == i {
			o.buf, passed = o.out.Form.Append(append(o.buf, passedMark), out, o.all, int(i)), passed[1:]
		}
		result := o.update(key, op, string(o.buf), now)
		if len(result) > hashBytes {
			o.emit.Packed(op, result[hashBytes+1:])
		}
	}
	o.emit.Flush()
}

// update stores the result of an insert, or removes the stored one for a retraction. It returns the result to emit.
func (o *rememberingCalc) update(key string, op operators.Op, result string, now flow.Time) string {
	v, _ := o.table.GetOrCreate(key)
	if op.Retracts() {
		result = takeResult(v, result)
	} else {
		v.Add(result, now)
	}
	if len(v.Rows) == 0 {
		o.table.Remove(key)
	} else if o.ttl.Renew(key, &v.LastAccess, now) {
		v.Expire(o.ttl.ExpiredUntil(now), len(v.Rows)-1)
	}
	return result
}

// takeResult removes and returns the newest result of the same input row as computed. If there is none, it returns computed.
func takeResult(v *opstate.KeyRows, computed string) string {
	for at, stored := range slices.Backward(v.Rows) {
		if stored[:hashBytes] == computed[:hashBytes] {
			v.Remove(at)
			return stored
		}
	}
	return computed
}

// Watermark implements operators.Operator.
func (o *rememberingCalc) Watermark(w flow.Watermark) bool {
	o.run.SetWatermark(w.Time)
	return true
}

// ProcessingTime implements operators.Operator.
func (o *rememberingCalc) ProcessingTime(now flow.Time) bool {
	opstate.ExpireKeys(&o.ttl, now, o.table, (*opstate.KeyRows).AccessTime)
	return true
}

// Snapshot implements operators.Operator.
func (o *rememberingCalc) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.run.Operator.State().Snapshot(s)
}

// Retention implements exec.Retainer.
func (o *rememberingCalc) Retention() exec.Retention {
	return exec.RetainedByTTL(o.spec.TTL, "the result of every row until it is retracted", exec.AdviceTTL)
}
