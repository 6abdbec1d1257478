package stream

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Ranked is a record and its rank, from 1.
type Ranked[T any] struct {
	Rank  int64
	Value T
}

// TopN keeps the first n records of each key, and emits how they change. less says whether a ranks before b; in a tie, the record that came
// first wins.
//
// It is Flink's ROW_NUMBER() ≤ n without the number in the result: a record that comes in is one Insert, and one Delete of
// the record that it pushes out; with n = 1 they are an update.
func TopN[K comparable, T any](k Keyed[K, T], n int, less func(a, b *T) bool, opts ...Option) Stream[Change[T]] {
	return topN(k, n, less, false, func() topEmit[T, Change[T]] {
		change := new(Change[T])
		return func(op Op, _ int, v *T, t flow.Time, out operators.Next[Change[T]]) {
			change.Op, change.Value = op, *v
			out(change, t)
		}
	}, opts)
}

// TopNRanked is TopN with the rank in the result. A record that comes in moves all those behind it by a rank: each is an update
// of the row with that rank.
func TopNRanked[K comparable, T any](k Keyed[K, T], n int, less func(a, b *T) bool, opts ...Option) Stream[Change[Ranked[T]]] {
	return topN(k, n, less, true, func() topEmit[T, Change[Ranked[T]]] {
		change := new(Change[Ranked[T]])
		return func(op Op, rank int, v *T, t flow.Time, out operators.Next[Change[Ranked[T]]]) {
			change.Op, change.Value.Rank, change.Value.Value = op, int64(rank), *v
			out(change, t)
		}
	}, opts)
}

// topEmit is operators.TopNSpec's Emit. It is made for each subtask.
type topEmit[T, O any] = func(op Op, rank int, v *T, t flow.Time, out operators.Next[O])

func topN[K comparable, T, O any](k Keyed[K, T], n int, less func(a, b *T) bool, ranked bool, emit func() topEmit[T, O], opts []Option) Stream[O] {
	records, err := codecOf[T]("records")
	spec := operators.TopNSpec[K, T, O]{Key: k.key, KeyType: k.typ, N: n, Less: less, Ranked: ranked, Codec: records, Emit: emit()}
	if err = firstOf(k.mistake(), missing("the function less", less == nil), err); err == nil {
		err = spec.Check()
	}
	return keyedThen[K, T, O](k, "top-n", func() operators.Operator {
		s := spec
		s.Emit = emit()
		return operators.NewTopN(s)
	}, fmt.Sprintf("top %d ranked %v %s", n, ranked, stateFormat(k.typ, records)), check(err), opts)
}

// KeepFirst passes on the first record of each key, in the order in which they come, and drops the others. It keeps the keys
// alone: records do not come twice.
func KeepFirst[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[T] {
	format := ""
	if k.mistake() == nil {
		format = "first " + k.typ.Codec.Fingerprint()
	}
	return keyedThen[K, T, T](k, "keep-first", func() operators.Operator {
		return operators.NewKeepFirst(operators.KeepFirstSpec[K, T]{Key: k.key, KeyType: k.typ})
	}, format, check(k.mistake()), opts)
}

// KeepLast keeps the last record of each key, in the order in which they come, and emits how it changes.
func KeepLast[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepLast, opts)
}

// KeepLatest keeps the record of each key with the latest event time, of several the one that came last: Flink's
// deduplication by ORDER BY rowtime DESC.
func KeepLatest[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepLatest, opts)
}

// KeepEarliest keeps the record of each key with the earliest event time, of several the one that came first: Flink's
// deduplication by ORDER BY rowtime ASC.
func KeepEarliest[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepEarliest, opts)
}

func dedup[K comparable, T any](k Keyed[K, T], keep operators.Keep, opts []Option) Stream[Change[T]] {
	records, err := codecOf[T]("records")
	return keyedThen[K, T, Change[T]](k, "keep-last", func() operators.Operator {
		return operators.NewDedup(operators.DedupSpec[K, T]{Key: k.key, KeyType: k.typ, Keep: keep, Codec: records})
	}, fmt.Sprintf("keep %d %s", keep, stateFormat(k.typ, records)), check(firstOf(k.mistake(), err)), opts)
}
