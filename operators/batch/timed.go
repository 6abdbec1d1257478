package batch

import (
	"encoding/binary"
	"errors"
	"iter"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// Records are those of a group, with their timestamps.
type Records[T any] = iter.Seq2[*T, flow.Time]

// withTimes adds the timestamps to the records that g.take has returned.
func (g *groups[K, T]) withTimes(values iter.Seq[*T]) Records[T] {
	return func(yield func(*T, flow.Time) bool) {
		for v := range values {
			if !yield(v, g.group.time) {
				return
			}
		}
	}
}

// NewTimedGroups is NewGroupReduce for records and results that have timestamps.
func NewTimedGroups[K comparable, T, O any](side Side[K, T], f func(K, Records[T], operators.Next[O])) operators.Operator {
	side.timed = true
	return newGrouping(side, func(o *operator[O], g *groups[K, T]) func(K, iter.Seq[*T]) {
		return func(key K, values iter.Seq[*T]) { f(key, g.withTimes(values), o.next) }
	})
}

// NewTimedCoGroup is NewCoGroup for records and results that have timestamps.
func NewTimedCoGroup[K comparable, L, R, O any](left Side[K, L], right Side[K, R],
	f func(Records[L], Records[R], operators.Next[O])) operators.Operator {
	left.timed, right.timed = true, true
	return newCoGrouping(left, right, func(o *operator[O], l *groups[K, L], r *groups[K, R]) func(K, iter.Seq[*L], iter.Seq[*R]) {
		return func(_ K, left iter.Seq[*L], right iter.Seq[*R]) { f(l.withTimes(left), r.withTimes(right), o.next) }
	})
}

// watermarkRecords is after how many records inTimeOrder advances event time.
const watermarkRecords = 256

// inTimeOrder sorts the input of a streaming operator by timestamp.
type inTimeOrder[T any] struct {
	operators.Operator
	traces
	ctx    *operators.Context
	codec  flow.Codec[T]
	in     operators.Input[T]
	space  *scratch.Space
	sorter *scratch.RecordSorter // nil after the end of the input
}

// NewInTimeOrder returns a batch operator that runs op, which has one input. At the end of that, op gets the records in the
// order of their timestamps, with watermarks for which none is late. So op holds the state of one point in time only.
func NewInTimeOrder[T any](c flow.Codec[T], op operators.Operator) operators.Operator {
	return &inTimeOrder[T]{Operator: op, codec: c}
}

// Ports implements operators.Operator.
func (o *inTimeOrder[T]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	_, out := o.Operator.Ports()
	return []operators.InputPort{&o.in}, out
}

// Open implements operators.Operator.
func (o *inTimeOrder[T]) Open(ctx *operators.Context) error {
	o.ctx, o.space = ctx, ctx.OpenScratch()
	o.sorter = new(scratch.NewRecordSorter(o.space, -1))
	var buf []byte
	o.in.Record = func(v *T, t flow.Time) {
		if o.sorter == nil {
			ctx.Fail(errAfterEnd)
		}
		buf = encode(o.codec, o.appendMark(binary.BigEndian.AppendUint64(buf[:0], uint64(t)^signBit)), v)
		o.sorter.Add(buf, timeBytes)
	}
	return o.Operator.Open(ctx)
}

// Watermark implements operators.Operator.
func (o *inTimeOrder[T]) Watermark(w flow.Watermark) bool {
	if w.Time != flow.MaxTime {
		return true
	}
	if o.sorter != nil {
		o.replay()
	}
	return o.Operator.Watermark(w)
}

func (o *inTimeOrder[T]) replay() {
	inputs, _ := o.Operator.Ports()
	in, sorted := inputs[0].(*operators.Input[T]), o.sorter.Sorted()
	o.sorter = nil
	v, passed := new(T), flow.MinTime
	for n := 1; ; n++ {
		r, ok := sorted.Next()
		if !ok {
			break
		}
		t := flow.Time(binary.BigEndian.Uint64(bytesOf(r.Key())) ^ signBit)
		if n%watermarkRecords == 0 {
			if o.space.Check(); t > passed+1 {
				for passed = t - 1; !o.Operator.Watermark(flow.Watermark{Time: passed}); {
					o.space.Check()
				}
			}
		}
		decode(o.codec, o.cutMark(bytesOf(r.Value())), v)
		if o.read == nil {
			in.Record(v, t)
			continue
		}
		o.resume("sorted by time", func() {
			if op, ok := o.Operator.(operators.Traceable); ok {
				op.Trace(o.ctx.Tracer, 0, v, t)
			}
			in.Record(v, t)
		})
	}
	_ = o.space.Close() // nothing is read from the file any more
}

// Snapshot implements operators.Operator.
func (o *inTimeOrder[T]) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	if err := operators.BatchSnapshot(b); err != nil {
		return err
	}
	return o.Operator.Snapshot(s, b)
}

// Close implements operators.Operator.
func (o *inTimeOrder[T]) Close() error { return errors.Join(o.Operator.Close(), o.space.Close()) }

// An encoded timestamp has timeBytes bytes. With signBit flipped, they compare as the timestamps do.
const (
	timeBytes = 8
	signBit   = 1 << 63
)

// bytesOf returns the memory of s, which must not be modified.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }
