package stream

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// GroupAggregate keeps an aggregate of each key, and turns it into a row with result. The first record of a key emits an Insert. Each later
// record that changes the row emits an update. acc is borrowed, and result must be deterministic.
func GroupAggregate[K comparable, T, A, O any](k Keyed[K, T], agg Aggregate[T, A], result func(key K, acc *A) O, opts ...Option) Stream[Change[O]] {
	spec := operators.GroupSpec[K, T, A, O]{Create: agg.Create, Add: agg.Add}
	return groupThen(k, spec, agg.Codec, result, nil, opts)
}

// AggregateChanges is GroupAggregate of a changelog. Retracted rows are taken out of the aggregate, so agg must have Retract. When the last
// row of a key is retracted, its result is deleted.
//
// Rows are not kept. So an aggregate of floating-point numbers keeps the rounding of those that were taken away, and a NaN or an infinity,
// until its key has no row: count them apart, or use whole numbers, where that matters.
func AggregateChanges[K comparable, T, A, O any](k Keyed[K, Change[T]], agg Aggregate[T, A], result func(key K, acc *A) O, opts ...Option) Stream[Change[O]] {
	var err error
	if agg.Retract == nil {
		err = errors.New("Aggregate.Retract is nil: rows may be taken away")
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

// groupThen completes the spec of a group aggregation and adds the step.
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

// sameRows compares rows, nil if they cannot be compared: they are emitted then though they have not changed.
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

// DistinctCount is an aggregate that keeps the different values of records, for windows and wherever else aggregates go. Its
// number of values is Len of the accumulator. All values of a key are one piece of state: where a key has very many and no
// window ends, GroupDistinct is the better choice.
func DistinctCount[T any, D comparable](value func(v *T) D) Aggregate[T, DistinctSet[D]] {
	key, err := codec.KeyFor[D]()
	if err != nil || value == nil {
		return Aggregate[T, DistinctSet[D]]{} // without Add, which Build reports
	}
	return operators.DistinctAggregate(value, key)
}

// Distinct is a column whose different values GroupDistinct tells apart.
//
//	Value func(v *T) D        // the column's value of a record
//	Filters func(v *T) uint32 // a bit for each of the filters that v passes
type Distinct[T any, D comparable] = operators.Distinct[T, D]

// GroupDistinct is GroupAggregate for counts of different values, COUNT(DISTINCT …) with filters in SQL: add is told for each
// column whether its value of v is new to the key. fresh[i] is those bits of columns[i].Filters(v) that were set for the value
// for the first time; without Filters it is 1 for a new value. The values are kept one by one, each once for all filters.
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
	return keyedThen[K, T, Change[O]](k, "group", func() operators.Operator {
		return operators.NewGroupDistinct(spec)
	}, fmt.Sprintf("%d distinct %s %s", len(columns), codec.TypeName(reflect.TypeFor[D]()), stateFormat(k.typ, accs)), check(err), opts)
}
