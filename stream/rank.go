package stream

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Ranked is a record with its rank, starting at 1.
type Ranked[T any] struct {
	Rank  int64
	Value T
}

// TopN maintains the top n records of each key, and emits the changes to that set. less reports whether a ranks before
// b. In a tie, the record that arrived first wins.
//
// It corresponds to Flink's ROW_NUMBER() <= n without the row number in the result. A record that enters the top n
// causes an Insert, and a Delete of the record that it displaces. With n = 1 the two form an update.
func TopN[K comparable, T any](k Keyed[K, T], n int, less func(a, b *T) bool, opts ...Option) Stream[Change[T]] {
	return topN(k, n, less, false, func() topEmit[T, Change[T]] {
		change := new(Change[T])
		return func(op Op, _ int, v *T, t flow.Time, out operators.Next[Change[T]]) {
			change.Op, change.Value = op, *v
			out(change, t)
		}
	}, opts)
}

// TopNRanked is like TopN, but includes the rank in the result. A record that enters the top n shifts all lower-ranked
// records by one, and each shift is emitted as an update of the row with that rank.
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
	spec.TTL = k.useTTL()
	if err = firstOf(k.mistake(), missing("the function less", less == nil), err); err == nil {
		err = spec.Check()
	}
	top := keyedThen[K, T, O](k, "top-n", func() operators.Operator {
		s := spec
		s.Emit = emit()
		return operators.NewTopN(s)
	}, fmt.Sprintf("top %d ranked %v %s", n, ranked, stateFormat(k.typ, records)), check(err), opts)
	return finally(top, k, finalTop[K](n, less, emit))
}

// KeepFirst emits the first record of each key, by arrival order, and drops the rest. It stores only the keys, not the
// records.
func KeepFirst[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[T] {
	format, ttl := "", k.useTTL()
	if k.mistake() == nil {
		format = "first " + k.typ.Codec.Fingerprint()
	}
	s := keyedThen[K, T, T](k, "keep-first", func() operators.Operator {
		return operators.NewKeepFirst(operators.KeepFirstSpec[K, T]{Key: k.key, KeyType: k.typ, TTL: ttl})
	}, format, check(k.mistake()), opts)
	return finally(s, k, finalFirst[K, T])
}

// KeepLast keeps the last record of each key, by arrival order, and emits the changes.
func KeepLast[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepLast, opts)
}

// KeepLatest keeps the record of each key with the latest event time. In a tie, the last to arrive wins. It corresponds
// to Flink's deduplication with ORDER BY rowtime DESC.
func KeepLatest[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepLatest, opts)
}

// KeepEarliest keeps the record of each key with the earliest event time. In a tie, the first to arrive wins. It
// corresponds to Flink's deduplication with ORDER BY rowtime ASC.
func KeepEarliest[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[Change[T]] {
	return dedup(k, operators.KeepEarliest, opts)
}

func dedup[K comparable, T any](k Keyed[K, T], keep operators.Keep, opts []Option) Stream[Change[T]] {
	records, err := codecOf[T]("records")
	ttl := k.useTTL()
	s := keyedThen[K, T, Change[T]](k, "keep-last", func() operators.Operator {
		return operators.NewDedup(operators.DedupSpec[K, T]{Key: k.key, KeyType: k.typ, Keep: keep, Codec: records, TTL: ttl})
	}, fmt.Sprintf("keep %d %s", keep, stateFormat(k.typ, records)), check(firstOf(k.mistake(), err)), opts)
	return finally(s, k, finalKept[K, T](keep))
}
