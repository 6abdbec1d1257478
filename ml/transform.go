package ml

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/stream"
)

// MaxWaiting is the number of records that a subtask of Transform holds, in memory and in checkpoints, until its first model arrives.
const MaxWaiting = 1 << 20

// Transform applies the latest model of a stream to each record, in parallel, and emits what result makes of the row. The models come
// from Fit, Learn, Load or Watch. A new one replaces the previous one between two records, without a restart. The current model is
// checkpointed state.
//
// Until the first model arrives, up to MaxWaiting records wait for it, and so does event time. Afterwards the models do not hold back
// event time. Results keep the timestamps of their records.
func Transform[T, O any](data Data[T], models stream.Stream[Model], result func(v *T, r *Row) O, opts ...stream.Option) stream.Stream[O] {
	relayed := addOperator[Model]("ml-models", models, func() operators.Operator { return new(relay) },
		checked([]stream.Option{stream.StartNewChain()}, true, nil))
	inputs := []stream.OperatorInput{stream.AsOperatorInput(data.records, nil), stream.AsOperatorInput(relayed.Broadcast(), nil)}
	return stream.AddOperator[O]("ml-transform", inputs, func(n *jobgraph.Node) {
		n.New = func() operators.Operator {
			return &transformOperator[T, O]{rows: rows[T, O]{Data: data, result: result}}
		}
	}, checked(opts, false, data.mistake(result != nil))...)
}

// relay gives all subtasks of Transform the models in the same order. It drops their watermarks, and is idle after the first model.
type relay struct {
	declared
	in     operators.Input[Model]
	out    operators.Output[Model]
	ctx    *operators.Context
	served state.OperatorList[bool] // not empty after the first model
}

func (o *relay) OwnsWatermarks() {}

func (o *relay) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

func (o *relay) Open(ctx *operators.Context) error {
	if err := o.restore(ctx, func() { o.served = state.NewOperatorList[bool](o, "served") }); err != nil {
		return err
	}
	o.ctx = ctx
	next := o.out.Next()
	o.in.Record = func(m *Model, _ flow.Time) {
		o.served.Set([]bool{true})
		next(m, flow.MinTime)
		o.idle()
	}
	ctx.Task.WakeAt(ctx.Clock.Now())
	return nil
}

// idle first ends the idleness that an exchange remembers: for the receivers, a record has ended it.
func (o *relay) idle() {
	o.ctx.Task.EmitWatermark(flow.Watermark{Time: flow.MinTime})
	o.ctx.Task.EmitWatermark(flow.Watermark{Time: flow.MinTime, Idle: true})
}

func (o *relay) ProcessingTime(flow.Time) bool {
	if o.served.Len() > 0 {
		o.idle()
	}
	return true
}

func (o *relay) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.save(s) }

// waiting is a record that came before the first model.
type waiting[T any] struct {
	Value T
	Time  flow.Time
}

type transformOperator[T, O any] struct {
	declared
	rows[T, O]

	records operators.Input[T]
	models  operators.Input[Model]
	results operators.Output[O]
	stored  state.BroadcastMap[bool, Model] // has one key
	queue   state.OperatorList[waiting[T]]
	model   Model
	swaps   *metrics.Counter
}

func (o *transformOperator[T, O]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.records, &o.models}, []operators.OutputPort{&o.results}
}

func (o *transformOperator[T, O]) Open(ctx *operators.Context) error {
	o.open(ctx)
	if err := o.restore(ctx, func() {
		o.stored, o.queue = state.NewBroadcastMap[bool, Model](o, "model"), state.NewOperatorList[waiting[T]](o, "waiting")
	}); err != nil {
		return err
	}
	o.model, _ = o.stored.Get(true)
	o.swaps = ctx.Counters.User.Counter("modelsReceived")
	o.results.Next()
	o.models.Record = func(m *Model, _ flow.Time) {
		if len(m.stages) == 0 {
			fail(ctx, errEmptyModel)
		}
		o.model = *m
		o.stored.Put(true, *m)
		o.swaps.Add(1)
		o.release()
	}
	o.records.Record = func(v *T, t flow.Time) {
		if o.release() {
			o.process(v, t)
			return
		}
		if o.queue.Append(waiting[T]{*v, t}); o.queue.Len() > MaxWaiting {
			fail(ctx, fmt.Errorf("more than %d records wait for the first model: train and save it before this job starts", MaxWaiting))
		}
	}
	return nil
}

// release reports whether there is a model, and then processes the waiting records. After a restore from an unaligned checkpoint, a
// subtask can have both.
func (o *transformOperator[T, O]) release() bool {
	if len(o.model.stages) == 0 {
		return false
	}
	if o.queue.Len() > 0 {
		o.drain()
	}
	return true
}

func (o *transformOperator[T, O]) drain() {
	for w := range o.queue.All() {
		o.process(&w.Value, w.Time)
	}
	o.queue.Clear()
}

func (o *transformOperator[T, O]) process(v *T, t flow.Time) {
	if transformed, err := o.try(v); err != nil {
		o.refuse(err, !transformed)
		return
	}
	o.results.Emit(&o.out, t)
}

func (o *transformOperator[T, O]) try(v *T) (transformed bool, err error) {
	var at Stage
	defer catch(&err, &at)
	o.row.Reset()
	o.columns(v, &o.row)
	o.model.apply(&o.row, &at)
	transformed = true
	o.out = o.result(v, &o.row)
	return true, nil
}

func (o *transformOperator[T, O]) Watermark(flow.Watermark) bool {
	o.release()
	return true
}

func (o *transformOperator[T, O]) Finish() bool {
	if !o.release() && o.queue.Len() > 0 {
		fail(o.ctx, errors.New("the stream of models has ended without a model, and there are records to transform"))
	}
	return true
}

func (o *transformOperator[T, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.save(s) }

// Account implements operators.Accountable.
func (*transformOperator[T, O]) Account() (flow.Outcome, string) {
	return flow.Stored, "stored: it is a model, or a record that waits for the first model"
}
