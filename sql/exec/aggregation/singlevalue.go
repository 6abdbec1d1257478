package aggregation

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

type singleValue struct {
	spec      opspec.SingleSpec
	in        operators.Input[column.Batch]
	out       exec.Out
	ctx       *operators.Context
	key       rowdata.Form
	all       []int
	ttl       opstate.TTL
	table     *opstate.Table[opstate.KeyRows] // the oldest row of a key comes first, and is the one that was emitted
	emit      *rowdata.Builder
	requested opspec.Filter

	conflicts    map[string]flow.Time // since when keys have several rows; not kept in batch mode
	checkpointed bool
}

// NewSingleValue returns an operator that fails the job when a key has several rows.
func NewSingleValue(spec opspec.SingleSpec) operators.Operator {
	return &singleValue{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *singleValue) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

var ErrSeveralRows = connectors.Permanent(errors.New("a scalar subquery returned several rows: make it return one, with an " +
	"aggregate such as MAX or with LIMIT 1"))

// Open implements operators.Operator.
func (o *singleValue) Open(ctx *operators.Context) (err error) {
	o.ctx, o.all, o.key = ctx, rowdata.UpTo(len(o.spec.Types)), rowdata.Project(o.out.Form, o.spec.Key)
	o.table, err = opstate.OpenKeyRows(ctx, "single", "single1:"+o.out.Form.Fingerprint(), &o.ttl, o.spec.TTL)
	o.emit, o.conflicts = rowdata.NewBuilder(o.spec.Types, o.out.Emitter()), map[string]flow.Time{}
	o.in.Record = o.batch
	if o.spec.Asked != nil {
		o.requested = o.spec.Asked(opspec.NewRuntime(ctx))
	}
	if err != nil {
		return err
	}
	o.table.ForEach(func(_ string, v *opstate.KeyRows) { // the query that wrote this state may have asked for fewer keys
		if (!o.spec.Batch || !o.spec.Changes) && o.several(v.Rows) {
			err = ErrSeveralRows
		}
	})
	return err
}

// several reports whether these are several rows of a key that is asked for.
func (o *singleValue) several(rows []string) bool {
	return len(rows) > 1 && IsRequested(o.requested, o.out.Form, rows[0])
}

// IsRequested reports whether a packed row passes SingleSpec.Asked.
func IsRequested(asked opspec.Filter, form rowdata.Form, row string) bool {
	if asked == nil {
		return true
	}
	b := column.Batch{N: 1, Columns: make([]column.Column, len(form))}
	form.Unpack(row, b.Columns, 0)
	return len(asked(&b, []int32{0})) > 0
}

func (o *singleValue) batch(b *column.Batch, _ flow.Time) {
	var buf []byte
	now := o.ttl.Now()
	for _, i := range rowdata.RowsOf(b) {
		buf = o.key.Append(buf[:0], b, o.spec.Key, int(i))
		key := string(buf)
		buf = o.out.Form.Append(buf[:0], b, o.all, int(i))
		row, op := string(buf), b.Op(int(i))
		v, _ := o.table.GetOrCreate(key)
		if !op.Retracts() {
			v.Rows = append(v.Rows, row)
			if len(v.Rows) == 1 {
				o.emit.Packed(op, row)
			}
		} else if at := slices.Index(v.Rows, row); at >= 0 {
			v.Remove(at)
			if at == 0 {
				o.replace(op, row, v.Rows)
			}
		} else if len(v.Rows) == 0 {
			o.emit.Packed(op, row)
		}
		o.ttl.Renew(key, &v.LastAccess, now)
		o.note(key, v.Rows)
	}
	o.emit.Flush()
}

// replace retracts the emitted row, and emits the oldest of those that waited.
func (o *singleValue) replace(op operators.Op, row string, waiting []string) {
	if len(waiting) == 0 {
		o.emit.Packed(op, row)
		return
	}
	o.emit.Packed(operators.UpdateBefore, row)
	o.emit.Packed(operators.UpdateAfter, waiting[0])
}

// note records which rows a key has now.
func (o *singleValue) note(key string, rows []string) {
	_, known := o.conflicts[key]
	switch {
	case len(rows) == 0:
		o.table.Remove(key)
	case !o.several(rows):
		delete(o.conflicts, key)
	case !o.spec.Changes:
		o.ctx.Fail(ErrSeveralRows)
	case !known && !o.spec.Batch:
		o.conflicts[key] = o.ctx.Clock.Now()
		if len(o.conflicts) == 1 && !o.checkpointed {
			o.ctx.Task.WakeAt(o.conflicts[key].Add(opstate.ConflictTimeout))
		}
	}
}

// failOnConflict fails the job if a key has had several rows since a time.
func (o *singleValue) failOnConflict(by flow.Time) {
	for _, since := range o.conflicts {
		if since <= by {
			o.ctx.Fail(ErrSeveralRows)
		}
	}
}

// Watermark implements operators.Operator.
func (o *singleValue) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *singleValue) ProcessingTime(now flow.Time) bool {
	opstate.ExpireKeys(&o.ttl, now, o.table, (*opstate.KeyRows).AccessTime)
	if !o.checkpointed && len(o.conflicts) > 0 {
		o.failOnConflict(now.Add(-opstate.ConflictTimeout))
		o.ctx.Task.WakeAt(now.Add(opstate.ConflictTimeout))
	}
	return true
}

// Finish implements operators.Operator.
func (o *singleValue) Finish() bool {
	o.failOnConflict(flow.MaxTime)
	if o.spec.Batch && o.spec.Changes {
		o.table.ForEach(func(_ string, v *opstate.KeyRows) {
			if o.several(v.Rows) {
				o.ctx.Fail(ErrSeveralRows)
			}
		})
	}
	return true
}

// Snapshot implements operators.Operator.
func (o *singleValue) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.failOnConflict(flow.MaxTime)
	o.checkpointed = true
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *singleValue) Close() error { return nil }
