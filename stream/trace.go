package stream

import (
	"fmt"
	"reflect"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// TraceIf is an option of From. It traces each record for which predicate returns true, up to weir.trace.max-per-second
// per subtask. Subtasks call predicate concurrently.
func TraceIf[T any](predicate func(v *T) bool) Option {
	return sourceOption("TraceIf", predicate == nil, func(s *operators.Source[T]) { s.TraceIf(predicate) })
}

// TraceParent is an option of From for records that carry a W3C trace context. parent returns a record's traceparent,
// in the form "00-TRACEID-SPANID-01", and the job adds its spans to that trace. A context that is empty, malformed or
// not sampled is ignored. The limits of TraceIf apply.
func TraceParent[T any](parent func(v *T) string) Option {
	return sourceOption("TraceParent", parent == nil, func(s *operators.Source[T]) { s.TraceParent(parent) })
}

// sourceOption returns an option that calls set on the source operator of each subtask.
func sourceOption[T any](name string, isNil bool, set func(*operators.Source[T])) Option {
	return func(n *jobgraph.Node) {
		build, fits := n.New, false
		if n.Source != nil {
			_, fits = build().(*operators.Source[T])
		}
		switch {
		case isNil:
			n.Check = check(fmt.Errorf("%s: the function is nil", name))
		case !fits:
			n.Check = check(fmt.Errorf("%s is for a source of %v: give it to the From that makes such records", name, reflect.TypeFor[T]()))
		default:
			n.New = func() operators.Operator {
				source := build().(*operators.Source[T])
				set(source)
				return source
			}
		}
	}
}
