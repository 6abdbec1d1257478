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

// Aggregate folds records of type T into an accumulator of type A. Fold and tumbling windows need only Add; sliding and
// session windows also need Merge. If Codec is nil, the accumulator is encoded with codec.For.
//
//	Create func() A             // returns an empty accumulator
//	Add func(acc *A, v *T)      // adds one record
//	Merge func(acc, other *A)   // adds other to acc
//	Retract func(acc, other *A) // subtracts other from acc; the inverse of Merge
//	Codec flow.Codec[A]         // encodes accumulators in checkpoints
type Aggregate[T, A any] = operators.Aggregate[T, A]

// Keyed is a stream that is partitioned by key: all records with the same key go to the same subtask of the next
// operator.
type Keyed[K comparable, T any] struct {
	in  Stream[T] // spread by key
	key func(v *T) K
	typ codec.Key[K]
	err error // reported by the step that uses the key
	// unique: no two records have the same key (Unique).
	unique bool
	// miniBatch: group aggregations emit one change per key and batch (MiniBatch).
	miniBatch bool
	// combiner merges records before the shuffle of a batch operator (WithCombiner); nil for none.
	combiner func(acc, v *T)
	// ttl is that of TimeToLive, or 0. usesTTL says that the operator which has this copy honours it.
	ttl     flow.Time
	usesTTL bool
}

// Unique declares that no two records of the stream have the same key, as with people keyed by id. A join can then drop
// a record of the other side once it has matched. If keys do repeat, the join misses results.
func (k Keyed[K, T]) Unique() Keyed[K, T] {
	k.unique = true
	return k
}

// MiniBatch makes a group aggregation (GroupAggregate, AggregateChanges, GroupDistinct) emit one change per key and
// batch, instead of one per record. This shrinks the output greatly when many records update few rows. It adds no
// latency, because it never waits for more records. Other operators ignore it.
func (k Keyed[K, T]) MiniBatch() Keyed[K, T] {
	k.miniBatch = true
	return k
}

// KeyBy partitions a stream by key. The function key must be deterministic, because both the sending and the receiving
// subtask call it.
//
// A key is a boolean, a number, a string, or an array or struct of those; Build reports any other type. For
// floating-point keys, -0 is treated as +0, and all NaNs are the same key.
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

// normalKey wraps key so that equal keys have one representation. Anything derived from a key, such as a row that is
// later retracted, is then identical for all its records.
func normalKey[K comparable, T any](key func(v *T) K, normalize func(k K) K) func(v *T) K {
	return func(v *T) K { return normalize(key(v)) }
}

// ReinterpretAsKeyed is like KeyBy, for a stream that an earlier KeyBy has already partitioned by the same key. Records
// stay in their subtask, so the next operator can be chained.
//
// The function key must return the key that the record was partitioned by, and the next operator must have the same
// parallelism as the previous one. Neither is checked. If either is wrong, state is not found after a restore.
func ReinterpretAsKeyed[K comparable, T any](s Stream[T], key func(v *T) K) Keyed[K, T] {
	k := KeyBy(s, key)
	k.in = s.Forward()
	return k
}

// mistake returns the error in the key's definition, if any.
func (k *Keyed[K, T]) mistake() error {
	if k.err == nil && k.key == nil {
		return errors.New("the zero Keyed was used: streams are keyed by KeyBy")
	}
	if k.err == nil && k.ttl > 0 && !k.usesTTL {
		return errNoTTL
	}
	return k.err
}

// Reduce combines all records of a key into one, and emits the running result after every record. f merges v into acc,
// the result so far. The first record of a key is emitted unchanged. f may modify the maps and slices of acc, and may
// keep those of v.
func (k Keyed[K, T]) Reduce(f func(acc, v *T), opts ...Option) Stream[T] {
	records, err := codecOf[T]("records")
	ttl := k.useTTL()
	s := keyedThen[K, T, T](k, "reduce", func() operators.Operator {
		return operators.NewReduce(operators.ReduceSpec[K, T]{Key: k.key, KeyType: k.typ, Reduce: f, Codec: records, TTL: ttl})
	}, stateFormat(k.typ, records), check(firstOf(k.mistake(), missing("the function", f == nil), err)), opts)
	return finally(s, k, finalReduce[K](f))
}

// Fold maintains a running aggregate per key. After every record it calls emit and emits the result. acc is borrowed.
func Fold[K comparable, T, A, O any](k Keyed[K, T], agg Aggregate[T, A], emit func(key K, acc *A) O, opts ...Option) Stream[O] {
	agg, err := storable(agg)
	ttl := k.useTTL()
	s := keyedThen[K, T, O](k, "fold", func() operators.Operator {
		result := new(O)
		return operators.NewFold(operators.FoldSpec[K, T, A, O]{
			Key: k.key, KeyType: k.typ, Aggregate: agg, TTL: ttl,
			Emit: func(key *K, acc *A, t flow.Time, out operators.Next[O]) {
				*result = emit(*key, acc)
				out(result, t)
			},
		})
	}, stateFormat(k.typ, agg.Codec), check(firstOf(k.mistake(), missing("Aggregate.Add", agg.Add == nil), missing("the emit function", emit == nil), err)), opts)
	return finally(s, k, finalFold(agg, emit))
}

// keyedThen adds an operator with one keyed input and one main output.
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

// codecOf returns the codec for an operator's state, or nil and an error.
func codecOf[V any](what string) (flow.Codec[V], error) {
	c, err := codec.For[V]()
	if err != nil {
		return nil, fmt.Errorf("its %s cannot be kept as state: %w", what, err)
	}
	return c, nil
}

// stateFormat describes keyed state for the graph's fingerprint. If a codec is missing, Build fails anyway.
func stateFormat[K comparable, A any](key codec.Key[K], value flow.Codec[A]) string {
	if key.Codec == nil || value == nil {
		return ""
	}
	return key.Codec.Fingerprint() + " → " + value.Fingerprint()
}

// check returns a Check function that reports err, which may be nil.
func check(err error) func() error { return func() error { return err } }

func missing(what string, isNil bool) error {
	if !isNil {
		return nil
	}
	return fmt.Errorf("%s is nil", what)
}

// hashRoute hashes the key of a record. Many subtasks call it concurrently, for every record, so the key can neither be
// stored in the route nor allocated: it has to stay on the stack.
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

// hashRoutes hashes the keys of a batch of records, with a separate key buffer for each subtask.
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
