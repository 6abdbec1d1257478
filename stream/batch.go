package stream

import (
	"fmt"
	"iter"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/batch"
)

// The batch operators are functions, because methods would be compiled for every Stream and Keyed type of every program.

// UseBlockingShuffles runs the job stage by stage, with all exchanges going through files in the checkpoint directory. The job
// then needs only one slot whatever its parallelism, and a failure repeats only the subtasks that it hits. All sources must be
// bounded, and the job takes no checkpoint before its end. This is Flink's execution.batch-shuffle-mode ALL_EXCHANGES_BLOCKING.
func (j *Job) UseBlockingShuffles() { j.graph.Staged = true }

// addBatch adds a batch operator, which reads all its inputs to their end before it emits.
func addBatch[O any](kind string, make func() operators.Operator, mistake error, opts []Option, inputs ...upstream) Stream[O] {
	s := step{kind: kind, make: make, check: check(mistake)}
	for i, up := range inputs {
		s.inputs = append(s.inputs, feed{i, up})
	}
	j, n := add(s, opts)
	for i := range inputs {
		n.Collects = append(n.Collects, i)
	}
	return streamOf[O](j, n, 0)
}

// SortPartition sorts the records of each subtask. Records that compare equal keep their order. For a total order, give it
// Parallelism(1), or partition the stream by range with PartitionBy. It is a batch operator.
func SortPartition[T any](s Stream[T], compare func(a, b *T) int, opts ...Option) Stream[T] {
	records, err := codecOf[T]("records")
	make := func() operators.Operator { return batch.NewSortPartition(records, compare) }
	return addBatch[T]("sort-partition", make, firstOf(missing("the function", compare == nil), err), opts, s.up)
}

// MapPartition calls f once in each subtask, with all its records in the order of their arrival, even if there are none. f may
// range over values several times, but only during the call. It is a batch operator.
func MapPartition[T, O any](s Stream[T], f func(values iter.Seq[*T], out *Collector[O]), opts ...Option) Stream[O] {
	records, err := codecOf[T]("records")
	make := func() operators.Operator { return batch.NewMapPartition(records, f) }
	return addBatch[O]("map-partition", make, firstOf(missing("the function", f == nil), err), opts, s.up)
}

// WithCombiner lets the batch operator that follows merge records of one key before they are shuffled. f merges v into acc, and
// must be associative and keep the key. It may be applied to any of the records, or to none. Other operators ignore it.
func (k Keyed[K, T]) WithCombiner(f func(acc, v *T)) Keyed[K, T] {
	k.combiner, k.err = f, firstOf(k.err, missing("the function of WithCombiner", f == nil))
	return k
}

// batchInput returns k as the input of a batch operator, after its combiner if it has one.
func batchInput[K comparable, T any](k Keyed[K, T]) (batch.Side[K, T], upstream, error) {
	records, err := codecOf[T]("records")
	side, up := batch.Side[K, T]{Key: k.key, KeyCodec: k.typ.Codec, Codec: records}, k.in.up
	if err = firstOf(k.mistake(), err); err != nil || k.combiner == nil || up.strategy != operators.Hash {
		return side, up, err
	}
	var combined []output
	for _, from := range up.outputs { // each gets a combiner of its own, which can be chained to it
		local := Stream[T]{upstream{job: up.job, outputs: []output{from}, record: up.record, auto: true}}
		opts := []Option{Parallelism(from.node.Parallelism), MaxParallelism(from.node.MaxParallelism)}
		make := func() operators.Operator { return batch.NewCombine(side, k.combiner) }
		combined = append(combined, then[T, T](local, "combine", make, nil, opts).up.outputs...)
	}
	up.outputs = combined
	return side, up, nil
}

// GroupReduce calls f once for each key, with all its records. A group need not fit in memory. f may range over values several
// times, but only during the call. It is a batch operator.
func GroupReduce[K comparable, T, O any](k Keyed[K, T], f func(key K, values iter.Seq[*T], out *Collector[O]), opts ...Option) Stream[O] {
	return groupReduce("group-reduce", k, f, missing("the function", f == nil), opts)
}

func groupReduce[K comparable, T, O any](kind string, k Keyed[K, T], f func(K, iter.Seq[*T], *Collector[O]), mistake error,
	opts []Option) Stream[O] {
	side, up, err := batchInput(k)
	return addBatch[O](kind, func() operators.Operator { return batch.NewGroupReduce(side, f) }, firstOf(err, mistake), opts, up)
}

// BatchReduce is like Reduce, but emits only the final result of each key. f must be associative and keep the key, because it
// is also the combiner. It is a batch operator.
func BatchReduce[K comparable, T any](k Keyed[K, T], f func(acc, v *T), opts ...Option) Stream[T] {
	k.combiner = f
	return groupReduce("batch-reduce", k, func(_ K, values iter.Seq[*T], out *Collector[T]) {
		var acc *T
		for v := range values {
			if acc == nil {
				acc = new(*v)
			} else {
				f(acc, v)
			}
		}
		out.EmitRef(acc)
	}, missing("the function", f == nil), opts)
}

// BatchDistinct emits one record of each key. It is a batch operator.
func BatchDistinct[K comparable, T any](k Keyed[K, T], opts ...Option) Stream[T] {
	k.combiner = func(_, _ *T) {}
	return groupReduce("distinct", k, func(_ K, values iter.Seq[*T], out *Collector[T]) {
		for v := range values {
			out.EmitRef(v)
			break
		}
	}, nil, opts)
}

// BatchCoGroup calls f once for each key of either stream, with the records of both. One of the two groups may be empty, and
// neither needs to fit in memory. f may range over them several times, but only during the call. It is a batch operator.
func BatchCoGroup[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R],
	f func(key K, left iter.Seq[*L], right iter.Seq[*R], out *Collector[O]), opts ...Option) Stream[O] {
	return batchCoGroup("batch-cogroup", l, r, f, missing("the function", f == nil), opts)
}

func batchCoGroup[K comparable, L, R, O any](kind string, l Keyed[K, L], r Keyed[K, R],
	f func(K, iter.Seq[*L], iter.Seq[*R], *Collector[O]), mistake error, opts []Option) Stream[O] {
	left, leftUp, leftErr := batchInput(l)
	right, rightUp, rightErr := batchInput(r)
	make := func() operators.Operator { return batch.NewCoGroup(left, right, f) }
	return addBatch[O](kind, make, firstOf(leftErr, rightErr, mistake), opts, leftUp, rightUp)
}

// JoinKind says which records of a BatchJoin are kept if they have no match.
type JoinKind uint8

// The kinds of joins.
const (
	Inner      JoinKind = iota // none
	LeftOuter                  // those of the left
	RightOuter                 // those of the right
	FullOuter                  // those of both sides
)

// BatchJoin calls f for every pair of records l and r with the same key. In an outer join it also calls f for each record
// without a match, with nil for the other side. Unlike those of LeftJoin, the results are final. It is a batch operator.
func BatchJoin[K comparable, L, R, O any](l Keyed[K, L], r Keyed[K, R], kind JoinKind, f func(l *L, r *R, out *Collector[O]),
	opts ...Option) Stream[O] {
	mistake := missing("the function", f == nil)
	if kind > FullOuter {
		mistake = fmt.Errorf("%d is not a JoinKind: use Inner, LeftOuter, RightOuter or FullOuter", kind)
	}
	return batchCoGroup("batch-join", l, r, func(_ K, left iter.Seq[*L], right iter.Seq[*R], out *Collector[O]) {
		anyLeft := false
		for a := range left {
			matched := false
			for b := range right {
				matched = true
				f(a, b, out)
			}
			if anyLeft = true; !matched && (kind == LeftOuter || kind == FullOuter) {
				f(a, nil, out)
			}
		}
		if !anyLeft && (kind == RightOuter || kind == FullOuter) {
			for b := range right {
				f(nil, b, out)
			}
		}
	}, mistake, opts)
}
