package stream

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/batch"
)

// UseBatchMode runs the job in batch mode, as does the setting execution.runtime-mode: batch. All sources must be bounded.
// It may be called at any time before Build.
//
//   - Reduce, Fold, GroupAggregate, Join, LeftJoin, TopN, TopNRanked, KeepFirst, KeepLast, KeepLatest and KeepEarliest become
//     batch operators. They emit only their final results; every Change is an Insert.
//   - Sources and AssignTimestamps generate no watermark before the end of the input, so no record is late.
//   - Event-time windows sort their input by timestamp, on disk if necessary, and hold only the windows that are open.
//   - All other operators keep their data in state, and their event-time timers fire at the end of the input.
func (j *Job) UseBatchMode() { j.batchMode = true }

// batchForm is the operator of a node in batch mode.
type batchForm struct {
	make func() operators.Operator
	// collects is jobgraph.Node.Collects.
	collects []int
	// err says why the node cannot run in batch mode.
	err error
}

// inBatchMode returns the nodes of the graph for batch mode.
func (j *Job) inBatchMode() ([]*jobgraph.Node, error) {
	nodes := slices.Clone(j.graph.Nodes)
	var errs []error
	for i, n := range nodes {
		form, ok := j.batchForms[n]
		switch {
		case n.Source != nil && !ok:
			form.err = errors.New("the batch mode of a Go job does not apply to SQL tables: SET 'execution.runtime-mode' in SQL instead")
		case n.Source != nil && !n.Source.Bounded:
			form.err = errors.New("batch mode needs bounded sources: bound this one, or use streaming mode")
		case !ok:
			continue
		}
		if form.err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", n.Name, form.err))
		}
		m := new(*n)
		if m.New, nodes[i] = form.make, m; form.collects != nil {
			m.Collects, m.UID = form.collects, m.UID+"-batch" // a restore must report the state of streaming mode as unclaimed
		}
	}
	return nodes, errors.Join(errs...)
}

// batchSource returns the batch form of the source n. It applies the options again, because some of them wrap the operator.
func batchSource(n jobgraph.Node, opts []Option, make func() operators.Operator) batchForm {
	n.New = make
	for _, o := range opts {
		if o != nil {
			o(&n)
		}
	}
	return batchForm{make: n.New}
}

// withoutWatermarks returns a strategy that only assigns the timestamps of w.
func withoutWatermarks[T any](w WatermarkStrategy[T]) WatermarkStrategy[T] {
	none := NoWatermarks[T]()
	none.Timestamp = w.Timestamp
	return none
}

// sideFor describes k as the input of a batch form.
func sideFor[K comparable, T any](k Keyed[K, T]) (batch.Side[K, T], error) {
	records, err := codec.For[T]()
	if err != nil {
		err = fmt.Errorf("its records cannot be sorted in batch mode: %w", err)
	}
	return batch.Side[K, T]{Key: k.key, KeyCodec: k.typ.Codec, Codec: records}, err
}

// finally gives the operator of s a batch form, which calls f with the records of each key of its input k. Its results are
// final only at the end of the input, so in streaming mode it keeps every key that does not expire.
func finally[K comparable, T, O any](s Stream[O], k Keyed[K, T], f func(K, batch.Records[T], operators.Next[O])) Stream[O] {
	side, err := sideFor(k)
	s.up.setBatchForm(batchForm{func() operators.Operator { return batch.NewTimedGroups(side, f) }, []int{0}, err})
	if k.ttl > 0 {
		return s
	}
	return s.keeps(keysWithoutTTL)
}

// setBatchForm sets the batch form of the one operator that up comes from.
func (up *upstream) setBatchForm(form batchForm) { up.job.batchForms[up.outputs[0].node] = form }

// finalReduce emits the last result of Reduce.
func finalReduce[K comparable, T any](f func(acc, v *T)) func(K, batch.Records[T], operators.Next[T]) {
	own := codec.Owner[T]()
	return func(_ K, values batch.Records[T], out operators.Next[T]) {
		var acc *T
		var last flow.Time
		for v, t := range values {
			if last = t; own != nil { // f may modify what it keeps
				own(v)
			}
			if acc == nil {
				acc = new(*v)
			} else {
				f(acc, v)
			}
		}
		out(acc, last)
	}
}

// finalFold emits the last result of Fold or GroupAggregate.
func finalFold[K comparable, T, A, O any](agg Aggregate[T, A], result func(key K, acc *A) O) func(K, batch.Records[T], operators.Next[O]) {
	return func(key K, values batch.Records[T], out operators.Next[O]) {
		var acc A
		var last flow.Time
		if agg.Create != nil {
			acc = agg.Create()
		}
		for v, t := range values {
			agg.Add(&acc, v)
			last = t
		}
		out(new(result(key, &acc)), last)
	}
}

// finalFirst emits the first record of a key.
func finalFirst[K comparable, T any](_ K, values batch.Records[T], out operators.Next[T]) {
	for v, t := range values {
		out(v, t)
		break
	}
}

// finalKept emits the record of a key that a deduplication keeps.
func finalKept[K comparable, T any](keep operators.Keep) func(K, batch.Records[T], operators.Next[Change[T]]) {
	return func(_ K, values batch.Records[T], out operators.Next[Change[T]]) {
		kept, at, first := Change[T]{Op: Insert}, flow.MinTime, true
		for v, t := range values {
			if first || keep == operators.KeepLast || keep == operators.KeepLatest && t >= at || keep == operators.KeepEarliest && t < at {
				kept.Value, at, first = *v, t, false
			}
		}
		out(&kept, at)
	}
}

// finalTop emits the top n records of a key. It holds at most twice as many.
func finalTop[K comparable, T, O any](n int, less func(a, b *T) bool,
	emit func() topEmit[T, O]) func(K, batch.Records[T], operators.Next[O]) {
	type timed struct {
		value T
		time  flow.Time
	}
	prune := func(top []*timed) []*timed {
		slices.SortStableFunc(top, func(a, b *timed) int {
			switch {
			case less(&a.value, &b.value):
				return -1
			case less(&b.value, &a.value):
				return 1
			}
			return 0
		})
		return slices.Delete(top, min(n, len(top)), len(top))
	}
	return func(_ K, values batch.Records[T], out operators.Next[O]) {
		var top []*timed
		pruned := false
		for v, t := range values {
			if pruned && !less(v, &top[n-1].value) {
				continue
			}
			if top = append(top, &timed{*v, t}); len(top)/2 >= n {
				top, pruned = prune(top), true
			}
		}
		one := emit()
		for i, r := range prune(top) {
			one(Insert, i+1, &r.value, r.time, out)
		}
	}
}

// finalJoin gives the join of s a batch form.
func finalJoin[K comparable, L, R, O any](s Stream[O], l Keyed[K, L], r Keyed[K, R], outer bool, emit func() joinEmit[L, R, O]) Stream[O] {
	left, leftErr := sideFor(l)
	right, rightErr := sideFor(r)
	make := func() operators.Operator {
		one := emit()
		return batch.NewTimedCoGroup(left, right, func(left batch.Records[L], right batch.Records[R], out operators.Next[O]) {
			for a, t := range left {
				matched := false
				for b, u := range right {
					matched = true
					one(Insert, a, b, max(t, u), out)
				}
				if !matched && outer {
					one(Insert, a, nil, t, out)
				}
			}
		})
	}
	s.up.setBatchForm(batchForm{make, []int{0, 1}, firstOf(leftErr, rightErr)})
	if l.ttl > 0 && r.ttl > 0 {
		return s
	}
	return s.keeps(everyRecord)
}

// inTimeOrder gives the window operator of up, whose input has records of type T, a batch form. Without a codec for them it
// stays a streaming operator, and holds all windows until the end of the input.
func inTimeOrder[T any](up *upstream) {
	if records, err := codec.For[T](); err == nil { // the streaming operator gives the same result
		window := up.outputs[0].node.New
		up.setBatchForm(batchForm{make: func() operators.Operator { return batch.NewInTimeOrder(records, window()) }, collects: []int{0}})
	}
}
