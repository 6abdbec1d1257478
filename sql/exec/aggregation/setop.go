package aggregation

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// The indexes of the inputs.
const leftInput, rightInput = 0, 1

// setCounts is the state of one distinct row.
type setCounts struct {
	n          [2]int64 // the row's multiplicity in the left and the right input
	lastAccess flow.Time
}

func (v *setCounts) empty() bool { return v.n == [2]int64{} }

// setOperator implements DISTINCT, INTERSECT and EXCEPT. When a row's multiplicity in the result changes, it emits the
// difference as inserts or deletes. The key of its state is the whole packed row. The kind opspec.Remaining only
// cancels rows against their retractions.
//
// With spec.AtEnd it only counts, and emits the final result at the end of the input. Each key then has a timer at
// flow.MaxTime, because firing timers can pause when the output is full.
type setOperator struct {
	spec   opspec.SetSpec
	in     [2]operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	all    []int // the indexes of all columns
	table  *opstate.Table[setCounts]
	emit   *rowdata.Builder
	ttl    opstate.TTL
	timers *opstate.Timers // with spec.AtEnd, one for each key; otherwise nil
}

// NewSetOp returns a streaming set operation. Its inputs must be partitioned by all columns.
func NewSetOp(spec opspec.SetSpec) operators.Operator {
	return &setOperator{spec: spec, out: exec.Out{Form: rowdata.FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *setOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	in := []operators.InputPort{&o.in[leftInput]}
	if o.spec.Kind != opspec.Distinct && o.spec.Kind != opspec.Remaining { // those two have only one input
		in = append(in, &o.in[rightInput])
	}
	return in, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *setOperator) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.all = rowdata.UpTo(len(o.spec.Types))
	next := o.out.Next()
	o.emit = rowdata.NewBuilder(o.spec.Types, func(b *column.Batch) { next(b, flow.MinTime) })
	o.table, err = opstate.OpenTable(ctx, "rows", o.codec())
	if err != nil {
		return err
	}
	o.ttl.Open(ctx, o.spec.TTL)
	if o.spec.AtEnd {
		o.timers = opstate.NewTimers(ctx)
	}
	// If the checkpoint has no usable timers, the function registers them again for each key.
	err = o.table.RestoreTimers(ctx, nil, func(key string, v *setCounts) {
		o.ttl.Restored(key, v.lastAccess)
		if o.spec.AtEnd {
			o.timers.Add(flow.MaxTime, key)
		}
	}, o.ttl.Timers, o.timers)
	if err != nil {
		return err
	}
	o.ttl.ScheduleWakeUp()
	for input := range o.in {
		o.in[input].Record = func(b *column.Batch, _ flow.Time) { o.processBatch(input, b) }
	}
	return nil
}

func (o *setOperator) codec() opstate.Codec[setCounts] {
	return opstate.Codec[setCounts]{
		Name: "set1:" + o.out.Form.Fingerprint(),
		Encode: func(buf []byte, v *setCounts) []byte {
			return rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendInt(buf, v.n[leftInput]), v.n[rightInput]), int64(v.lastAccess))
		},
		Decode: func(d *rowdata.Decoder, v *setCounts) { *v = setCounts{[2]int64{d.Int(), d.Int()}, flow.Time(d.Int())} },
	}
}

// processBatch handles a batch from one input.
func (o *setOperator) processBatch(input int, b *column.Batch) {
	now := o.ttl.Now()
	var buf []byte
	for _, i := range rowdata.RowsOf(b) {
		buf = o.out.Form.Append(buf[:0], b, o.all, int(i))
		key := string(buf)
		v, fresh := o.table.GetOrCreate(key)
		if o.spec.AtEnd {
			o.countOnly(key, v, fresh, input, b.Op(int(i)))
			continue
		}
		o.ttl.Renew(key, &v.lastAccess, now)
		before := o.spec.Kind.Multiplicity(v.n[leftInput], v.n[rightInput])
		if b.Ops != nil && b.Ops[i].Retracts() {
			v.n[input] = max(0, v.n[input]-1)
		} else {
			v.n[input]++
		}
		after := o.spec.Kind.Multiplicity(v.n[leftInput], v.n[rightInput])
		for ; before < after; before++ {
			o.emit.Packed(operators.Insert, key)
		}
		for ; before > after; before-- {
			o.emit.Packed(operators.Delete, key)
		}
		if v.n[leftInput]+v.n[rightInput] == 0 {
			o.table.Remove(key)
		}
	}
	o.emit.Flush()
}

// countOnly applies a change from one input without emitting, for spec.AtEnd. A count may be negative for a while,
// because a retraction can arrive before its row.
func (o *setOperator) countOnly(key string, v *setCounts, fresh bool, input int, op operators.Op) {
	if op.Retracts() {
		v.n[input]--
	} else {
		v.n[input]++
	}
	if v.empty() {
		o.table.Remove(key)
	} else if fresh {
		o.timers.Add(flow.MaxTime, key)
	}
}

// Watermark implements operators.Operator. With spec.AtEnd, the final watermark emits and clears all keys.
func (o *setOperator) Watermark(w flow.Watermark) bool {
	if !o.spec.AtEnd || w.Time < flow.MaxTime {
		return true
	}
	done := o.table.FireTimers(o.ctx, o.timers, w.Time, (*setCounts).empty, func(_ flow.Time, key string, v *setCounts) {
		for range o.spec.Kind.Multiplicity(v.n[leftInput], v.n[rightInput]) {
			o.emit.Packed(operators.Insert, key)
		}
		*v = setCounts{}
	})
	o.emit.Flush()
	return done
}

// ProcessingTime implements operators.Operator.
func (o *setOperator) ProcessingTime(now flow.Time) bool {
	opstate.ExpireKeys(&o.ttl, now, o.table, func(v *setCounts) flow.Time { return v.lastAccess })
	return true
}

// Finish implements operators.Operator.
func (o *setOperator) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *setOperator) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.AddToSnapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *setOperator) Close() error { return nil }
