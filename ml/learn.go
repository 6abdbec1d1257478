package ml

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/stream"
)

// Publishing says when Learn emits a copy of its model. It always does so at the end of the input, and never without new rows.
type Publishing struct {
	// Rows, if positive, emits a model after that many rows.
	Rows int64
	// Interval, if positive, emits a model at most that long after a row, in processing time.
	Interval time.Duration
}

// Learn trains a pipeline of online stages and transformers, one row at a time. For each record it predicts with the model so far, emits
// the result, and then learns from the row. So the results are those of progressive validation. Each online stage learns from the
// output of the previous ones after they have learned.
//
// The model is checkpointed state. Each update depends on the previous one, so the operator has one subtask. To scale out, serve its models
// with Transform, or train one for each key with LearnKeyed.
func Learn[T, O any](data Data[T], pipeline Pipeline, publish Publishing, result func(v *T, r *Row) O, opts ...stream.Option) (
	results stream.Stream[O], models stream.Stream[Model]) {
	plan, mistake := newOnlinePlan(pipeline)
	if publish.Rows < 0 || publish.Interval < 0 {
		mistake = errors.New("the fields of Publishing must not be negative")
	}
	tag := stream.NewTag[Model]("models")
	define := func(n *jobgraph.Node) { // replaces a process operator, which declares the side output
		n.Kind = "ml-learn"
		n.New = func() operators.Operator {
			return &learnOperator[T, O]{online: newOnline(data, plan, result), publish: publish}
		}
	}
	results = stream.Process(data.records, func() stream.ProcessSpec[T, O] {
		return stream.ProcessSpec[T, O]{Process: func(*stream.ProcessContext[O], *T) {}, Sides: stream.Sides{tag}}
	}, append(checked(opts, true, cmp.Or(data.mistake(result != nil), mistake)), define)...)
	return results, stream.SideOutput(results, tag)
}

// LearnKeyed is like Learn, with a separate model for each key. The models are keyed state, so the operator runs in parallel, can be
// rescaled, and can hold more models than fit in memory. They are not emitted.
func LearnKeyed[K comparable, T, O any](data Data[T], key func(v *T) K, pipeline Pipeline, result func(v *T, r *Row) O,
	opts ...stream.Option) stream.Stream[O] {
	plan, mistake := newOnlinePlan(pipeline)
	return stream.ProcessKeyed(stream.KeyBy(data.records, key), func() stream.KeyedProcessSpec[K, T, O] {
		o := newOnline(data, plan, result)
		var models stream.ValueState[learned]
		return stream.KeyedProcessSpec[K, T, O]{
			Open: func(ctx *stream.OpenContext) error {
				o.open(ctx.Context)
				models = stream.NewValueState[learned](ctx, "model")
				return nil
			},
			Process: func(c *stream.KeyedContext[K, O], v *T) {
				ok := false
				models.Update(c, func(l *learned) {
					if err := plan.adopt(l); err != nil {
						fail(o.ctx, err)
					}
					ok = o.step(&l.Model, v)
				})
				if ok {
					c.EmitRef(&o.out)
				}
			},
		}
	}, checked(opts, false, cmp.Or(data.mistake(result != nil), mistake))...)
}

// onlinePlan is a pipeline before its first row.
type onlinePlan struct {
	initial     []byte
	first, last int // the outermost online stages
}

func newOnlinePlan(pipeline Pipeline) (p onlinePlan, err error) {
	m, err := NewModel(pipeline...)
	if err != nil {
		return p, err
	}
	p.first = -1
	for i, s := range m.stages {
		if _, ok := s.(learner); ok {
			if p.last = i; p.first < 0 {
				p.first = i
			}
		}
	}
	if p.first < 0 {
		return p, errors.New("the pipeline has no online stage: apply it with Transform")
	}
	p.initial, err = m.MarshalBinary()
	return p, err
}

// learned is the state of a model that is being trained. Nothing else refers to its stages.
type learned struct {
	Model Model
	// Origin is the checksum of the pipeline that it began with.
	Origin uint64
	// Published is the number of rows of the last model that was emitted.
	Published int64
}

// adopt initializes a new state, and checks that a restored one belongs to the pipeline.
func (p *onlinePlan) adopt(l *learned) error {
	origin := binary.LittleEndian.Uint64(p.initial[len(p.initial)-checksumBytes:])
	if l.Model.stages == nil {
		l.Origin = origin
		return l.Model.UnmarshalBinary(p.initial)
	}
	if l.Origin != origin {
		return errors.New("the restored model was trained with other stages or settings: change them back, or give the operator a new UID " +
			"and restore with --allow-non-restored-state to train from scratch")
	}
	return nil
}

// online predicts and learns for one subtask.
type online[T, O any] struct {
	rows[T, O]
	plan  onlinePlan
	saved []column // the row before the first online stage
	slots slots    // of saved
	input Vector   // of a binaryLearner
}

func newOnline[T, O any](data Data[T], plan onlinePlan, result func(v *T, r *Row) O) *online[T, O] {
	return &online[T, O]{rows: rows[T, O]{Data: data, result: result}, plan: plan}
}

// step reports whether o.out holds a result. A skipped row leaves the model as it was.
func (o *online[T, O]) step(m *Model, v *T) bool {
	predicted, err := o.try(m, v)
	if err != nil {
		o.refuse(err, !predicted)
	}
	return err == nil
}

func (o *online[T, O]) try(m *Model, v *T) (predicted bool, err error) {
	var at Stage
	defer catch(&err, &at)
	r := &o.row
	r.Reset()
	o.columns(v, r)
	r.learning = true
	if l, ok := m.stages[o.plan.first].(binaryLearner); ok && o.plan.first == len(m.stages)-1 {
		Model{stages: m.stages[:o.plan.first]}.apply(r, &at)
		at = l
		slope := predictBinary(l, r, &o.input)
		at, predicted, r.learning = nil, true, false
		o.out = o.result(v, r)
		l.descend(&o.input, slope)
		m.rows++
		return true, nil
	}
	for i, t := range m.stages {
		if at = t; i == o.plan.first {
			o.saved, o.slots = append(o.saved[:0], r.columns...), r.slots
		}
		if l, ok := t.(learner); ok {
			l.check(r)
		}
		t.transform(r)
	}
	at, predicted, r.learning = nil, true, false
	o.out = o.result(v, r)
	r.columns, r.slots, o.saved = o.saved, o.slots, r.columns
	for i := o.plan.first; i <= o.plan.last; i++ {
		at = m.stages[i]
		if l, ok := m.stages[i].(learner); ok {
			l.learn(r)
		}
		if i < o.plan.last {
			m.stages[i].transform(r)
		}
	}
	m.rows++
	return true, nil
}

// learnOperator is the only subtask of Learn.
type learnOperator[T, O any] struct {
	declared
	*online[T, O]
	publish Publishing

	in      operators.Input[T]
	results operators.Output[O]
	models  operators.Output[Model]
	stored  state.OperatorList[learned]
	current learned
	due     flow.Time // of the next model by Publishing.Interval; flow.MaxTime for none
}

func (o *learnOperator[T, O]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.results, &o.models}
}

func (o *learnOperator[T, O]) Open(ctx *operators.Context) error {
	o.open(ctx)
	if err := o.restore(ctx, func() { o.stored = state.NewOperatorList[learned](o, "model") }); err != nil {
		return err
	}
	if restored := slices.Collect(o.stored.All()); len(restored) > 0 {
		o.current = restored[0]
	}
	if err := o.plan.adopt(&o.current); err != nil {
		return connectors.Permanent(err)
	}
	for i, s := range o.current.Model.stages { // here, and not in the plan, whose checksum is part of the state
		if h, ok := s.(*FeatureHasher); ok {
			o.current.Model.stages[i] = &FeatureHasherModel{Hasher: *h, Kinds: make([]uint8, len(h.Inputs)), Online: true}
		}
	}
	o.results.Next()
	o.models.Next()
	o.due = flow.MaxTime
	o.schedule()
	o.in.Record = func(v *T, t flow.Time) {
		if !o.step(&o.current.Model, v) {
			return
		}
		if o.results.Emit(&o.out, t); o.publish.Rows > 0 && o.unpublished() >= o.publish.Rows {
			o.emitModel()
		}
		o.schedule()
	}
	return nil
}

func (o *learnOperator[T, O]) unpublished() int64 { return o.current.Model.rows - o.current.Published }

func (o *learnOperator[T, O]) schedule() {
	if o.publish.Interval > 0 && o.due == flow.MaxTime && o.unpublished() > 0 {
		o.due = o.ctx.Clock.Now().Add(flow.Duration(o.publish.Interval))
		o.ctx.Task.WakeAt(o.due)
	}
}

func (o *learnOperator[T, O]) emitModel() {
	if o.due = flow.MaxTime; o.unpublished() == 0 {
		return
	}
	m, err := o.current.Model.clone()
	if err != nil {
		fail(o.ctx, err)
	}
	o.current.Published = m.rows
	o.models.Emit(&m, flow.MinTime)
}

func (o *learnOperator[T, O]) ProcessingTime(now flow.Time) bool {
	if now >= o.due {
		o.emitModel()
	} else if o.due != flow.MaxTime {
		o.ctx.Task.WakeAt(o.due)
	}
	return true
}

// Watermark puts the last model ahead of the final watermark.
func (o *learnOperator[T, O]) Watermark(w flow.Watermark) bool {
	if w.Time == flow.MaxTime {
		o.emitModel()
	}
	return true
}

func (o *learnOperator[T, O]) Finish() bool {
	o.emitModel()
	return true
}

func (o *learnOperator[T, O]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.stored.Set([]learned{o.current}) // save encodes it at once
	return o.save(s)
}

// Account implements operators.Accountable.
func (*learnOperator[T, O]) Account() (flow.Outcome, string) {
	return flow.Merged, "taken as training data for the model"
}
