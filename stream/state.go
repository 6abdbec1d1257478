package stream

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// Handles of keyed state. Declare them in the Open of a keyed process function, and access them with the function's
// context: count.Get(c) returns the value for the current key. Values that are read are borrowed, like records.
type (
	// ValueState holds one value per key. s is the context that the function was called with.
	//
	//	Clear(s Scoped)
	//	Get(s Scoped) T                // returns the zero value if there is none
	//	Lookup(s Scoped) (T, bool)     // returns false if there is none
	//	Set(s Scoped, v T)
	//	Update(s Scoped, f func(v *T)) // modifies the value in place
	ValueState[T any] = state.Value[T]
	// ListState holds a list per key.
	//
	//	All(s Scoped) iter.Seq[T]
	//	Append(s Scoped, elems ...T)
	//	Clear(s Scoped)
	//	Len(s Scoped) int
	//	Set(s Scoped, elems []T) // replaces the list
	ListState[T any] = state.List[T]
	// MapState holds a map per key.
	//
	//	All(s Scoped) iter.Seq2[K, V]
	//	Clear(s Scoped)
	//	Delete(s Scoped, k K) bool
	//	Get(s Scoped, k K) (V, bool)
	//	Len(s Scoped) int
	//	Put(s Scoped, k K, v V)
	MapState[K comparable, V any] = state.Map[K, V]
	// ReducingState holds one value per key, into which added values are merged.
	//
	//	Add(s Scoped, v T)
	//	Clear(s Scoped)
	//	Get(s Scoped) (T, bool)
	ReducingState[T any] = state.Reducing[T]
	// AggregatingState holds an accumulator per key. Get returns the result computed from it.
	//
	//	Add(s Scoped, v I)
	//	Clear(s Scoped)
	//	Get(s Scoped) (O, bool)
	AggregatingState[I, A, O any] = state.Aggregating[I, A, O]
)

// Handles of operator state, which belongs to a subtask instead of a key. Declare them in the Open of any process
// function. Sources do not need operator state: they checkpoint a position per split, which moves with the split.
type (
	// OperatorListState holds a list per subtask. When the job is restored at a different parallelism, the elements of
	// all subtasks are redistributed evenly.
	//
	//	All() iter.Seq[T]
	//	Append(elems ...T)
	//	Clear()
	//	Len() int
	//	Set(elems []T)
	OperatorListState[T any] = state.OperatorList[T]
	// UnionListState holds a list per subtask. When the job is restored, every subtask receives the elements of all
	// subtasks.
	//
	//	All() iter.Seq[T]
	//	Append(elems ...T)
	//	Clear()
	//	Len() int
	//	Set(elems []T)
	UnionListState[T any] = state.UnionList[T]
	// BroadcastState is a map that is the same on all subtasks; see BroadcastProcess. Keep it small.
	//
	//	All() iter.Seq2[K, V]
	//	Delete(_ BroadcastWriter, k K) bool
	//	Get(k K) (V, bool)
	//	Len() int
	//	Put(_ BroadcastWriter, k K, v V)
	BroadcastState[K comparable, V any] = operators.BroadcastState[K, V]
)

type (
	// StateOption configures a state.
	StateOption = state.Option
	// TTL is the time to live of keyed state, measured from the last write or, with UpdateOnRead, from the last read or
	// write. Expired data is never returned. A value expires as a whole; the elements of lists and maps expire
	// individually.
	//
	//	Duration time.Duration // how long a value lives after its last update
	//	UpdateOnRead bool      // a read counts as an update
	TTL = state.TTL
)

// WithTTL makes keyed state expire in processing time.
func WithTTL(t TTL) StateOption { return state.WithTTL(t) }

// WithEventTimeTTL makes keyed state expire in event time, so that a replay of old data expires state as the original
// run did.
//
// An update is stamped with the timestamp of its record or timer, or with the watermark if that is later. A value
// expires when the watermark is t.Duration past its last update; without watermarks nothing expires. An event-time
// timer sees the state as of the timer's timestamp. A list element lives at least as long as the element before it.
func WithEventTimeTTL(t TTL) StateOption { return state.WithEventTimeTTL(t) }

// WithStateCodec makes checkpoints encode a state's values (list elements, map values, accumulators) with c instead of
// the default codec of their type.
func WithStateCodec[T any](c flow.Codec[T]) StateOption { return state.WithCodec(c) }

// NewValueState declares a ValueState. As for every kind of state, name must be unique within the operator. An invalid
// declaration fails the operator after Open returns.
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

// NewReducingState declares a ReducingState. merge combines v into the stored value.
func NewReducingState[T any](o *OpenContext, name string, merge func(into, v *T), opts ...StateOption) ReducingState[T] {
	failNil(o, name, "the function that merges", merge == nil)
	return state.NewReducing(o, name, merge, opts...)
}

// NewAggregatingState declares an AggregatingState. create returns a new accumulator; if it is nil, the zero value is
// used. add adds v to the accumulator, and result computes what Get returns.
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

// failNil fails the operator now, instead of at its first record.
func failNil(o *OpenContext, name, what string, isNil bool) {
	if isNil {
		o.Fail(fmt.Errorf("state %q: %s is nil", name, what))
	}
}
