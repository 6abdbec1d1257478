package stream

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// GroupAggregate maintains an aggregate per key, and converts it to a row with result. The first record of a key emits
// an Insert, and each later record that changes the row emits an update. acc is borrowed, and result must be
// deterministic.
func GroupAggregate[K comparable, T, A, O any](k Keyed[K, T], agg Aggregate[T, A], result func(key K, acc *A) O, opts ...Option) Stream[Change[O]] {
	spec := operators.GroupSpec[K, T, A, O]{Create: agg.Create, Add: agg.Add, TTL: k.useTTL()}
	inserted := func(key K, acc *A) Change[O] { return Change[O]{Op: Insert, Value: result(key, acc)} }
	return finally(groupThen(k, spec, agg.Codec, result, nil, opts), k, finalFold(agg, inserted))
}

// AggregateChanges is like GroupAggregate, for a changelog. Retracted rows are subtracted from the aggregate, so agg
// must have Retract. When the last row of a key is retracted, its result is deleted.
//
// Input rows are not stored. A floating-point aggregate therefore keeps the rounding errors of retracted rows, and any
// NaN or infinity, until its key has no rows left. If that matters, count such values separately or use integers.
func AggregateChanges[K comparable, T, A, O any](k Keyed[K, Change[T]], agg Aggregate[T, A], result func(key K, acc *A) O, opts ...Option) Stream[Change[O]] {
	var err error
	if agg.Retract == nil {
		err = errors.New("Aggregate.Retract is nil: it is required because rows may be retracted")
	}
	create, add, retract := agg.Create, agg.Add, agg.Retract
	spec := operators.GroupSpec[K, Change[T], A, O]{Create: create, Retracts: takesBack[T]}
	if add != nil {
		spec.Add = func(acc *A, v *Change[T]) { add(acc, &v.Value) }
		spec.Retract = func(acc *A, v *Change[T]) {
			var one A
			if create != nil {
				one = create()
			}
			add(&one, &v.Value)
			retract(acc, &one)
		}
	}
	return groupThen(k, spec, agg.Codec, result, err, opts)
}

// groupThen completes the spec of a group aggregation and adds the operator.
func groupThen[K comparable, T, A, O any](k Keyed[K, T], spec operators.GroupSpec[K, T, A, O], acc flow.Codec[A], result func(key K, acc *A) O, mistake error, opts []Option) Stream[Change[O]] {
	var err error
	if acc != nil {
		spec.Codec = operators.CountedCodec(acc)
	} else {
		spec.Codec, err = codecOf[operators.Counted[A]]("accumulators")
	}
	spec.Key, spec.KeyType, spec.Same, spec.MiniBatch = k.key, k.typ, sameRows[O](), k.miniBatch
	if result != nil {
		spec.Result = func(key *K, acc *A) O { return result(*key, acc) }
	}
	err = firstOf(k.mistake(), missing("Aggregate.Add", spec.Add == nil), missing("the function that makes the result", result == nil), mistake, err)
	return keyedThen[K, T, Change[O]](k, "group", func() operators.Operator {
		return operators.NewGroup(spec)
	}, stateFormat(k.typ, spec.Codec), check(err), opts)
}

// sameRows returns a comparison of rows, or nil if they are not comparable. Unchanged rows are then emitted too.
func sameRows[O any]() func(a, b *O) bool {
	if t := reflect.TypeFor[O](); !t.Comparable() || !plain(t) {
		return nil
	}
	return codec.Identical[O]()
}

// DistinctSet is the accumulator of DistinctCount.
//
//	Len() int
type DistinctSet[D comparable] = operators.DistinctSet[D]

// DistinctCount returns an aggregate that collects the distinct values of records. It can be used in windows and
// wherever else an Aggregate is accepted; the accumulator's Len is the count. All values of a key are stored as one
// state entry, so prefer GroupDistinct if a key has very many values and no window bounds them.
func DistinctCount[T any, D comparable](value func(v *T) D) Aggregate[T, DistinctSet[D]] {
	key, err := codec.KeyFor[D]()
	if err != nil || value == nil {
		return Aggregate[T, DistinctSet[D]]{} // without Add, which Build reports
	}
	return operators.DistinctAggregate(value, key)
}

// Distinct describes a column whose distinct values GroupDistinct tracks.
//
//	Value func(v *T) D        // returns the column's value
//	Filters func(v *T) uint32 // returns one bit for each filter that v passes
type Distinct[T any, D comparable] = operators.Distinct[T, D]

// GroupDistinct is like GroupAggregate, for distinct counts such as SQL's COUNT(DISTINCT …) with filters. For each
// column, add is told whether v's value is new for the key: fresh[i] holds the bits of columns[i].Filters(v) that are
// set for that value for the first time. Without Filters, fresh[i] is 1 for a new value. Each value is stored as its
// own entry, once for all filters.
func GroupDistinct[K comparable, T any, D comparable, A, O any](k Keyed[K, T], columns []Distinct[T, D], add func(acc *A, v *T, fresh []uint32), result func(key K, acc *A) O, opts ...Option) Stream[Change[O]] {
	accs, err := codecOf[operators.Counted[operators.Numbered[A]]]("accumulators")
	spec := operators.DistinctSpec[K, T, D, A, O]{Key: k.key, KeyType: k.typ, Columns: columns, Add: add, Codec: accs, Same: sameRows[O](), MiniBatch: k.miniBatch}
	if result != nil {
		spec.Result = func(key *K, acc *A) O { return result(*key, acc) }
	}
	err = firstOf(k.mistake(), missing("the function add", add == nil), missing("the function that makes the result", result == nil), err)
	if err == nil {
		err = spec.Check()
	}
	format := fmt.Sprintf("%d distinct %s %s", len(columns), codec.TypeName(reflect.TypeFor[D]()), stateFormat(k.typ, accs))
	return keyedThen[K, T, Change[O]](k, "group", func() operators.Operator {
		return operators.NewGroupDistinct(spec)
	}, format, check(err), opts).keeps(everyKey)
}
