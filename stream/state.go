package stream

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// Handles of keyed state. They are declared in the Open of a keyed process function, and then read and written with its
// context: count.Get(c) is the value of the current key. What is read is borrowed, as records are.
type (
	// ValueState is one value for each key.
	//
	//	Clear(s Scoped)
	//	Get(s Scoped) T                // the zero value where there is none; s is the context that the function was called with
	//	Lookup(s Scoped) (T, bool)     // false: there is none
	//	Set(s Scoped, v T)
	//	Update(s Scoped, f func(v *T)) // changes the value in its place
	ValueState[T any] = state.Value[T]
	// ListState is a list for each key.
	//
	//	All(s Scoped) iter.Seq[T]
	//	Append(s Scoped, elems ...T)
	//	Clear(s Scoped)
	//	Len(s Scoped) int
	//	Set(s Scoped, elems []T) // in place of what was there
	ListState[T any] = state.List[T]
	// MapState is a map for each key.
	//
	//	All(s Scoped) iter.Seq2[K, V]
	//	Clear(s Scoped)
	//	Delete(s Scoped, k K) bool
	//	Get(s Scoped, k K) (V, bool)
	//	Len(s Scoped) int
	//	Put(s Scoped, k K, v V)
	MapState[K comparable, V any] = state.Map[K, V]
	// ReducingState is a value for each key that takes in others of its type.
	//
	//	Add(s Scoped, v T)
	//	Clear(s Scoped)
	//	Get(s Scoped) (T, bool)
	ReducingState[T any] = state.Reducing[T]
	// AggregatingState is an accumulator for each key, and the result made of it.
	//
	//	Add(s Scoped, v I)
	//	Clear(s Scoped)
	//	Get(s Scoped) (O, bool)
	AggregatingState[I, A, O any] = state.Aggregating[I, A, O]
)

// Handles of operator state: it belongs to a subtask and not to a key, and is declared in the Open of any process function.
// Sources have no use for it: what they remember is the position of each split, which moves with the split.
type (
	// OperatorListState is a list of the subtask. When the job goes on at another parallelism, the elements of all subtasks
	// are dealt out evenly.
	//
	//	All() iter.Seq[T]
	//	Append(elems ...T)
	//	Clear()
	//	Len() int
	//	Set(elems []T)
	OperatorListState[T any] = state.OperatorList[T]
	// UnionListState is a list of the subtask. When the job goes on, every subtask has the elements of all.
	//
	//	All() iter.Seq[T]
	//	Append(elems ...T)
	//	Clear()
	//	Len() int
	//	Set(elems []T)
	UnionListState[T any] = state.UnionList[T]
	// BroadcastState is a map that is the same on all subtasks: see BroadcastProcess. It should stay small.
	//
	//	All() iter.Seq2[K, V]
	//	Delete(_ BroadcastWriter, k K) bool
	//	Get(k K) (V, bool)
	//	Len() int
	//	Put(_ BroadcastWriter, k K, v V)
	BroadcastState[K comparable, V any] = operators.BroadcastState[K, V]
)

type (
	// StateOption changes how a state is kept.
	StateOption = state.Option
	// TTL is for how long keyed state lives after it was written, or with UpdateOnRead after it was written or read. What
	// has expired is never returned. Values expire as a whole; of lists and maps each element by itself.
	//
	//	Duration time.Duration // how long after its last update a value lives
	//	UpdateOnRead bool      // reading a value keeps it alive, too
	TTL = state.TTL
)

// WithTTL lets keyed state expire by the clock.
func WithTTL(t TTL) StateOption { return state.WithTTL(t) }

// WithEventTimeTTL lets keyed state expire by event time, so that a replay of old data forgets as the first run did. An update has the timestamp of
// its record or timer, or the watermark if that is later. A value has expired when the watermark is t.Duration past its latest update; without
// watermarks nothing expires. A timer of event time sees the state as it is at the timer's time. An element of a list lives at least as long as
// the one before it.
func WithEventTimeTTL(t TTL) StateOption { return state.WithEventTimeTTL(t) }

// WithStateCodec has values of a state (elements of a list, values of a map, accumulators) written by c in snapshots,
// instead of by the compiled codec of their type.
func WithStateCodec[T any](c flow.Codec[T]) StateOption { return state.WithCodec(c) }

// NewValueState declares a ValueState. name is unique within the step, as for all that follow. What is wrong with a declaration fails
// the step when Open has returned.
func NewValueState[T any](o *OpenContext, name string, opts ...StateOption) ValueState[T] {
	return state.NewValue[T](o, name, opts...)
}

// NewListState declares a ListState.
func NewListState[T any](o *OpenContext, name string, opts ...StateOption) ListState[T] {
	return state.NewList[T](o, name, opts...)
}

// NewMapState declares a MapState.
func NewMapState[K comparable, V any](o *OpenContext, name string, opts ...StateOption) MapState[K, V] {
	return state.NewMap[K, V](o, name, opts...)
}

// NewReducingState declares a ReducingState: merge takes v into into.
func NewReducingState[T any](o *OpenContext, name string, merge func(into, v *T), opts ...StateOption) ReducingState[T] {
	failNil(o, name, "the function that merges", merge == nil)
	return state.NewReducing(o, name, merge, opts...)
}

// NewAggregatingState declares an AggregatingState: create makes an accumulator (nil: a zero one), add takes v into it, and result is
// what Get returns.
func NewAggregatingState[I, A, O any](o *OpenContext, name string, create func() A, add func(acc *A, v *I), result func(acc *A) O, opts ...StateOption) AggregatingState[I, A, O] {
	failNil(o, name, "the function that adds", add == nil)
	failNil(o, name, "the function that makes the result", result == nil)
	if create == nil {
		create = func() (zero A) { return zero }
	}
	return state.NewAggregating(o, name, create, add, result, opts...)
}

// NewOperatorListState declares an OperatorListState.
func NewOperatorListState[T any](o *OpenContext, name string, opts ...StateOption) OperatorListState[T] {
	return state.NewOperatorList[T](o, name, opts...)
}

// NewUnionListState declares a UnionListState.
func NewUnionListState[T any](o *OpenContext, name string, opts ...StateOption) UnionListState[T] {
	return state.NewUnionList[T](o, name, opts...)
}

// NewBroadcastState declares a BroadcastState.
func NewBroadcastState[K comparable, V any](o *OpenContext, name string, opts ...StateOption) BroadcastState[K, V] {
	return operators.NewBroadcastState[K, V](o, name, opts...)
}

// failNil fails the step now instead of with its first record.
func failNil(o *OpenContext, name, what string, isNil bool) {
	if isNil {
		o.Fail(fmt.Errorf("state %q: %s is nil", name, what))
	}
}
