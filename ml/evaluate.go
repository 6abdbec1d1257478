package ml

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/stream"
)

// Evaluate adds up the outcomes of a bounded stream in parallel, and emits the evaluator at the end, unless there were none. Name the
// evaluator's type: Evaluate[Classification](outcomes). The options apply to the parallel operator.
func Evaluate[E any, P Evaluator[E]](outcomes stream.Stream[Outcome], opts ...stream.Option) stream.Stream[E] {
	parts := addOperator[E]("ml-evaluate", outcomes, func() operators.Operator {
		return &evaluation[Outcome, E, P]{add: func(e *E, o *Outcome) { P(e).Add(o) }, partial: true}
	}, opts)
	return addOperator[E]("ml-total", parts, func() operators.Operator {
		return &evaluation[E, E, P]{add: func(e, part *E) { P(e).Merge(part) }}
	}, checked(nil, true, nil))
}

// Progressive emits the evaluator of all outcomes so far, after every so many and at the end of the input. With the results of Learn
// that is progressive validation: each row is tested before the model learns from it. The operator has one subtask.
func Progressive[E any, P Evaluator[E]](outcomes stream.Stream[Outcome], every int64, opts ...stream.Option) stream.Stream[E] {
	var mistake error
	if every < 1 {
		mistake = fmt.Errorf("it is to emit every %d outcomes, but that must be at least 1", every)
	}
	return addOperator[E]("ml-progressive", outcomes, func() operators.Operator {
		return &evaluation[Outcome, E, P]{add: func(e *E, o *Outcome) { P(e).Add(o) }, every: every}
	}, checked(opts, true, mistake))
}

// evaluated is the state of an evaluation.
type evaluated[E any] struct {
	Sum E
	// Fresh is the number of inputs since Sum was emitted.
	Fresh int64
}

type evaluation[I, E any, P Evaluator[E]] struct {
	declared
	add     func(e *E, v *I)
	every   int64 // 0 for only at the end
	partial bool  // what is emitted is forgotten

	in      operators.Input[I]
	out     operators.Output[E]
	stored  state.OperatorList[evaluated[E]]
	current evaluated[E]
}

func (o *evaluation[I, E, P]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

func (o *evaluation[I, E, P]) Open(ctx *operators.Context) error {
	if err := o.restore(ctx, func() { o.stored = state.NewOperatorList[evaluated[E]](o, "evaluation") }); err != nil {
		return err
	}
	for part := range o.stored.All() {
		P(&o.current.Sum).Merge(&part.Sum)
		o.current.Fresh += part.Fresh
	}
	o.out.Next()
	o.in.Record = func(v *I, t flow.Time) {
		if err := o.try(v); err != nil {
			fail(ctx, err)
		}
		if o.current.Fresh++; o.every > 0 && o.current.Fresh >= o.every {
			o.emit(t)
		}
	}
	return nil
}

func (o *evaluation[I, E, P]) try(v *I) (err error) {
	var at Stage
	defer catch(&err, &at)
	o.add(&o.current.Sum, v)
	return nil
}

func (o *evaluation[I, E, P]) emit(t flow.Time) {
	var own E
	P(&own).Merge(&o.current.Sum)
	if o.current.Fresh = 0; o.partial {
		o.current = evaluated[E]{}
	}
	o.out.Emit(&own, t)
}

func (o *evaluation[I, E, P]) Finish() bool {
	if o.current.Fresh > 0 {
		o.emit(flow.MaxTime)
	}
	return true
}

func (o *evaluation[I, E, P]) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.stored.Set([]evaluated[E]{o.current}) // save encodes it at once
	return o.save(s)
}

// Account implements operators.Accountable.
func (*evaluation[I, E, P]) Account() (flow.Outcome, string) {
	return flow.Merged, "merged into the evaluation"
}
