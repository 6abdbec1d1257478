package stream

import (
	"errors"
	"fmt"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Aggregate folds records of T into an accumulator A. Only Add is needed by Fold and by tumbling windows; sliding and
// session windows need Merge as well. Without a Codec the accumulator is stored by codec.For.
//
//	Create func() A             // makes an empty accumulator
//	Add func(acc *A, v *T)      // takes one record in
//	Merge func(acc, other *A)   // adds other to acc
//	Retract func(acc, other *A) // takes away from acc what Merge had added
//	Codec flow.Codec[A]         // writes accumulators into snapshots
type Aggregate[T, A any] = operators.Aggregate[T, A]

// Keyed is a stream whose records meet those of the same key in one subtask of the next step.
type Keyed[K comparable, T any] struct {
	in  Stream[T] // spread by key
	key func(v *T) K
	typ codec.Key[K]
	err error // reported by the step that uses the key
	// unique: no two records have the same key (Unique).
	unique bool
	// miniBatch: group aggregations make one change of those that come together (MiniBatch).
	miniBatch bool
}

// Unique promises that no two records of the stream have the same key: people by their number, for one. A join then drops a record of the
// other side once it has matched. If the promise is broken, the join misses results.
func (k Keyed[K, T]) Unique() Keyed[K, T] {
	k.unique = true
	return k
}

// MiniBatch makes a group aggregation (GroupAggregate, AggregateChanges, GroupDistinct) emit one change of a row for all records of its
// key that came in one batch, instead of one for each record. The output is far smaller where many records change few rows. Nothing waits for
// more
// records to come. Other steps take no notice.
func (k Keyed[K, T]) MiniBatch() Keyed[K, T] {
	k.miniBatch = true
	return k
}

// KeyBy spreads records by their key. key must be deterministic: the sending subtask calls it, and the receiving subtask calls it again.
//
// Keys are booleans, numbers, strings, and arrays and structs of them; Build reports others. Of floating-point numbers -0 and +0 are
// one key, +0, and all NaNs are one key.
func KeyBy[K comparable, T any](s Stream[T], key func(v *T) K) Keyed[K, T] {
	k := Keyed[K, T]{key: key}
	if k.typ, k.err = codec.KeyFor[K](); k.err != nil {
		k.err = fmt.Errorf("KeyBy: %v cannot be a key: %w", reflect.TypeFor[K](), k.err)
	} else if key == nil {
		k.err = errors.New("KeyBy: the function is nil")
	}
	var route any
	if k.err == nil {
		if normalize := k.typ.Normalize; normalize != nil {
			k.key = normalKey(key, normalize)
			key = k.key
		}
		route = operators.HashRoute[T]{One: hashRoute(key, k.typ.Hash), Many: hashRoutes(key, k.typ.HashAll), Key: func(v *T) any { return key(v) }}
	}
	k.in = s.spread(operators.Hash, route)
	return k
}

// normalKey is key with one form for all keys that are equal. What is made of a key, such as a row that is taken away again, is the same
// then for all its records.
func normalKey[K comparable, T any](key func(v *T) K, normalize func(k K) K) func(v *T) K {
	return func(v *T) K { return normalize(key(v)) }
}

// ReinterpretAsKeyed is KeyBy for a stream that an earlier KeyBy has partitioned by the same key. Records stay in their subtask, and the next
// step can be chained to it. key must return the key that the record was partitioned by, and the next step must have the parallelism of the
// one before. The job checks neither. If one is wrong, a restore does not find the state.
func ReinterpretAsKeyed[K comparable, T any](s Stream[T], key func(v *T) K) Keyed[K, T] {
	k := KeyBy(s, key)
	k.in = s.Forward()
	return k
}

// mistake is what is wrong with the key.
func (k *Keyed[K, T]) mistake() error {
	if k.err == nil && k.key == nil {
		return errors.New("the zero Keyed was used: streams are keyed by KeyBy")
	}
	return k.err
}

// Reduce folds all records of a key into one and emits that after every record: f takes v into acc, which holds the
// records so far. The first record of a key is emitted as it is. f may change the maps and slices of acc, and may keep those of v.
func (k Keyed[K, T]) Reduce(f func(acc, v *T), opts ...Option) Stream[T] {
	records, err := codecOf[T]("records")
	return keyedThen[K, T, T](k, "reduce", func() operators.Operator {
		return operators.NewReduce(operators.ReduceSpec[K, T]{Key: k.key, KeyType: k.typ, Reduce: f, Codec: records})
	}, stateFormat(k.typ, records), check(firstOf(k.mistake(), missing("the function", f == nil), err)), opts)
}

// Fold keeps a running aggregate of each key and emits what emit makes of it after every record. acc is borrowed.
func Fold[K comparable, T, A, O any](k Keyed[K, T], agg Aggregate[T, A], emit func(key K, acc *A) O, opts ...Option) Stream[O] {
	agg, err := storable(agg)
	return keyedThen[K, T, O](k, "fold", func() operators.Operator {
		result := new(O)
		return operators.NewFold(operators.FoldSpec[K, T, A, O]{
			Key: k.key, KeyType: k.typ, Aggregate: agg,
			Emit: func(key *K, acc *A, t flow.Time, out operators.Next[O]) {
				*result = emit(*key, acc)
				out(result, t)
			},
		})
	}, stateFormat(k.typ, agg.Codec), check(firstOf(k.mistake(), missing("Aggregate.Add", agg.Add == nil), missing("the emit function", emit == nil), err)), opts)
}

// keyedThen adds a step with one keyed input and one main output.
func keyedThen[K comparable, T, O any](k Keyed[K, T], kind string, make func() operators.Operator, format string, check func() error, opts []Option) Stream[O] {
	j, n := add(step{kind: kind, make: make, check: check, format: format, inputs: []feed{{0, k.in.up}}}, opts)
	return streamOf[O](j, n, 0)
}

// storable fills in the aggregate's codec.
func storable[T, A any](agg Aggregate[T, A]) (Aggregate[T, A], error) {
	if agg.Codec != nil {
		return agg, nil
	}
	var err error
	agg.Codec, err = codecOf[A]("accumulators")
	return agg, err
}

// codecOf is the codec of what a step keeps; nil with the error.
func codecOf[V any](what string) (flow.Codec[V], error) {
	c, err := codec.For[V]()
	if err != nil {
		return nil, fmt.Errorf("its %s cannot be kept as state: %w", what, err)
	}
	return c, nil
}

// stateFormat is what the fingerprint of the graph has of keyed state. Where a codec is missing, Build fails anyway.
func stateFormat[K comparable, A any](key codec.Key[K], value flow.Codec[A]) string {
	if key.Codec == nil || value == nil {
		return ""
	}
	return key.Codec.Fingerprint() + " → " + value.Fingerprint()
}

// check is a step's Check that reports a mistake known already, if there is one.
func check(err error) func() error { return func() error { return err } }

func missing(what string, isNil bool) error {
	if !isNil {
		return nil
	}
	return fmt.Errorf("%s is nil", what)
}

// hashRoute hashes the key of a record. It is called for every record and by many subtasks at once: so the key can neither
// lie in memory of the route's, nor be allocated, and has to stay on the stack.
func hashRoute[K comparable, T any](key func(v *T) K, hash func(k *K) uint64) func(v *T) uint64 {
	if !plain(reflect.TypeFor[K]()) {
		return func(v *T) uint64 {
			k := key(v)
			return hash(&k) // allocates, as users' methods see the pointer
		}
	}
	return func(v *T) uint64 {
		k := key(v)
		return hash((*K)(hidden(unsafe.Pointer(&k))))
	}
}

// hashRoutes hashes the keys of many records, with keys of its own for each subtask.
func hashRoutes[K comparable, T any](key func(v *T) K, hashAll func(keys []K, hashes []uint64)) func() func(values []T, hashes []uint64) {
	return func() func(values []T, hashes []uint64) {
		var keys []K
		return func(values []T, hashes []uint64) {
			if len(keys) < len(values) {
				keys = make([]K, len(values))
			}
			for i := range values {
				keys[i] = key(&values[i])
			}
			hashAll(keys[:len(values)], hashes)
		}
	}
}

// plain reports whether keys of type t are hashed by package codec alone, without a method of the type's own that might
// keep the pointer it is given.
func plain(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Array:
		return plain(t.Elem())
	case reflect.Struct:
		for i := range t.NumField() {
			if !plain(t.Field(i).Type) {
				return false
			}
		}
		return true
	}
	return t.Kind() == reflect.String || reflect.Bool <= t.Kind() && t.Kind() <= reflect.Complex128
}

// hidden is p, but the compiler does not see that, so that what p points to stays on the stack although a function it
// does not know is given the pointer. That is right as long as the function keeps none of it: hashes of plain keys do not.
//
//go:nosplit
//go:nocheckptr
func hidden(p unsafe.Pointer) unsafe.Pointer {
	x := uintptr(p)
	return *(*unsafe.Pointer)(unsafe.Pointer(&x))
}
