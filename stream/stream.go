package stream

import (
	"errors"
	"reflect"
	"strings"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// Stream is a stream of records of type T, the output of one or more operators.
type Stream[T any] struct{ up upstream }

// Collector receives the records that a function emits, as in FlatMap.
//
//	Context() context.Context // carries the OpenTelemetry span of a traced record
//	Emit(v O)                 // emits v with the timestamp of the input record
//	EmitRef(v *O)             // like Emit, without a copy; v must not change during the call
//	Fail(err error)           // fails the job with err; it does not return
type Collector[O any] = operators.Collector[O]

// Reject is a piece of malformed input that a source could not parse as a record.
//
//	Source string // the file or topic
//	Offset int64  // position in the source; for files, in uncompressed bytes
//	Line int64    // line number, from 1
//	Reason string
//	Data string   // the input, truncated to MaxRejectData bytes
type Reject = connectors.Reject

func streamOf[T any](j *Job, n *jobgraph.Node, port int) Stream[T] {
	return Stream[T]{upstream{job: j, outputs: []output{{n, port}}, record: recordOf[T](), auto: true}}
}

// From returns a stream with the records of a source. The watermark strategy assigns their event time. Malformed input
// is counted and dropped, unless it is consumed with Rejects. Use FromStrict to fail the job instead.
func From[T any](j *Job, src connectors.Source[T], w WatermarkStrategy[T], opts ...Option) Stream[T] {
	return from(j, src, w, operators.Divert, opts)
}

// FromStrict is like From, but fails the job on the first malformed input.
func FromStrict[T any](j *Job, src connectors.Source[T], w WatermarkStrategy[T], opts ...Option) Stream[T] {
	return from(j, src, w, operators.FailJob, opts)
}

func from[T any](j *Job, src connectors.Source[T], w WatermarkStrategy[T], policy operators.ErrorPolicy, opts []Option) Stream[T] {
	if j == nil {
		j = strayJob()
	}
	mistake := firstOf(missing("the source", src == nil), checkWatermarks(w))
	if src == nil {
		src = noSource[T]{}
	}
	n := j.add(step{
		kind:   kindSource,
		make:   func() operators.Operator { return operators.NewSource(src, w, policy) },
		source: &jobgraph.Source{Bounded: src.Bounded(), Enumerator: src.Enumerator},
		check:  func() error { return firstOf(mistake, src.Check()) },
		format: codec.TypeName(reflect.TypeOf(connectors.Unwrap(src))),
	}, opts)
	j.batchForms[n] = batchSource(*n, opts, func() operators.Operator { return operators.NewSource(src, withoutWatermarks(w), policy) })
	if isNoWatermarks(w) {
		j.timeless = append(j.timeless, n)
	}
	return streamOf[T](j, n, 0)
}

// Rejects returns the malformed input of a source. s must be the stream that From returned.
func Rejects[T any](s Stream[T]) Stream[Reject] {
	r := Stream[Reject]{upstream{job: s.up.job, outputs: s.up.outputs, record: recordOf[Reject](), auto: true}}
	switch {
	case len(s.up.outputs) == 0:
	case len(s.up.outputs) > 1 || s.up.outputs[0].node.Source == nil:
		s.up.job.fail(s.up.from(), errors.New("Rejects: only what From returns has rejects"))
		r.up.outputs = nil
	default:
		r.up.outputs = []output{{s.up.outputs[0].node, 1}}
	}
	return r
}

// from names the upstream operators, for errors.
func (up *upstream) from() string {
	names := make([]string, len(up.outputs))
	for i, o := range up.outputs {
		names[i] = o.node.Name
	}
	return strings.Join(names, ", ")
}

// Map transforms each record into one result, which keeps the record's timestamp.
func Map[I, O any](s Stream[I], f func(v *I) O, opts ...Option) Stream[O] {
	return then[I, O](s, "map", func() operators.Operator { return operators.NewMap(f) }, missing("the function", f == nil), opts)
}

// MapInto is like Map, but f fills in *out instead of returning a value, which is faster for large results. *out still
// holds the previous result, so f must set every field that matters.
func MapInto[I, O any](s Stream[I], f func(v *I, out *O), opts ...Option) Stream[O] {
	return then[I, O](s, "map", func() operators.Operator { return operators.NewMapInto(f) }, missing("the function", f == nil), opts)
}

// FlatMap transforms each record into any number of results.
func FlatMap[I, O any](s Stream[I], f func(v *I, out *Collector[O]), opts ...Option) Stream[O] {
	return then[I, O](s, "flatmap", func() operators.Operator { return operators.NewFlatMap(f) }, missing("the function", f == nil), opts)
}

// Filter keeps the records for which keep returns true.
func (s Stream[T]) Filter(keep func(v *T) bool, opts ...Option) Stream[T] {
	return then[T, T](s, "filter", func() operators.Operator { return operators.NewFilter(keep) }, missing("the function", keep == nil), opts)
}

// Filter is the function form of Stream.Filter.
func Filter[T any](s Stream[T], keep func(v *T) bool, opts ...Option) Stream[T] {
	return s.Filter(keep, opts...)
}

// AssignTimestamps gives records new timestamps and generates watermarks from them. Upstream watermarks are discarded.
//
// A subtask that receives no records holds back event time, unless its input is idle or w has WithIdleness; a warning
// is logged after 10 s. There is one exception: a subtask whose reader has no file follows the other subtasks'
// watermarks, if the source has NoWatermarks and its records flow only to this operator, through operators without a
// key.
func (s Stream[T]) AssignTimestamps(w WatermarkStrategy[T], opts ...Option) Stream[T] {
	opts = append([]Option{StartNewChain()}, opts...)
	j, n := add(step{kind: "timestamps", check: check(checkWatermarks(w)), inputs: []feed{{0, s.up}}}, opts)
	n.New = func() operators.Operator { return operators.NewRelayedTimestamps(w, j.relaysOf(n.ID)) }
	j.batchForms[n] = batchForm{make: func() operators.Operator { return operators.NewAssignTimestamps(withoutWatermarks(w)) }}
	return streamOf[T](j, n, 0)
}

// then adds an operator with one input and one main output.
func then[I, O any](s Stream[I], kind string, make func() operators.Operator, mistake error, opts []Option) Stream[O] {
	j, n := add(step{kind: kind, make: make, check: check(mistake), inputs: []feed{{0, s.up}}}, opts)
	return streamOf[O](j, n, 0)
}

// Union merges streams of the same type. Records of different streams are not ordered.
func Union[T any](first Stream[T], others ...Stream[T]) Stream[T] {
	all := []feed{{from: first.up}}
	for _, o := range others {
		all = append(all, feed{from: o.up})
	}
	u := upstream{job: ownerOf(all...), record: first.up.record, auto: true}
	for _, f := range all {
		switch up := f.from; {
		case up.err != nil:
			u.err = up.err
		case up.job == nil || up.job.stray:
			u.err = errors.New("Union: one of the streams is the zero Stream: streams begin with From")
		case up.job != u.job:
			u.job.elsewhere("Union with "+up.from(), up.job)
		default:
			u.record = up.record
			u.outputs = append(u.outputs, up.outputs...)
		}
	}
	return Stream[T]{u}
}

// WithCodec sets the codec for records that are sent to another process. The default is codec.For, or codec.Msgpack for
// types that codec.For does not support. Records are not encoded within a process.
func (s Stream[T]) WithCodec(c flow.Codec[T]) Stream[T] {
	if c == nil {
		s.up.err = errors.New("WithCodec: the codec is nil")
		return s
	}
	s.up.record = recordBy(c)
	return s
}

func (s Stream[T]) spread(strategy operators.Strategy, route any) Stream[T] {
	s.up.strategy, s.up.auto, s.up.route = strategy, false, route
	return s
}

// Rebalance distributes records round-robin over all subtasks of the next operator.
func (s Stream[T]) Rebalance() Stream[T] { return s.spread(operators.Rebalance, nil) }

// Rescale is like Rebalance, but each subtask sends to only a subset of the next operator's subtasks.
func (s Stream[T]) Rescale() Stream[T] { return s.spread(operators.Rescale, nil) }

// Shuffle sends each record to a random subtask of the next operator.
func (s Stream[T]) Shuffle() Stream[T] { return s.spread(operators.Shuffle, nil) }

// Broadcast sends each record to every subtask of the next operator.
func (s Stream[T]) Broadcast() Stream[T] { return s.spread(operators.Broadcast, nil) }

// Forward sends each record to the downstream subtask with the same index. The next operator must have the same
// parallelism.
func (s Stream[T]) Forward() Stream[T] { return s.spread(operators.Forward, nil) }

// Global sends all records to the first subtask of the next operator.
func (s Stream[T]) Global() Stream[T] { return s.spread(operators.First, nil) }

// PartitionBy sends each record to the subtask whose index pick returns, from 0 to n-1.
func (s Stream[T]) PartitionBy(pick func(v *T, n int) int) Stream[T] {
	if pick == nil {
		s.up.err = errors.New("PartitionBy: the function is nil")
	}
	return s.spread(operators.Custom, pick)
}

// To writes the stream to a sink.
func (s Stream[T]) To(sink connectors.Sink[T], opts ...Option) {
	place := ""
	if o, ok := sink.(connectors.Owner); ok {
		place = o.Place()
	}
	add(step{
		place:   place,
		cleanUp: connectors.CleanUpOf(sink),
		kind:    kindSink,
		make:    func() operators.Operator { return operators.NewSink(sink) },
		check: func() error {
			if sink == nil {
				return missing("the sink", true)
			}
			return sink.Check()
		},
		format: codec.TypeName(reflect.TypeOf(sink)),
		inputs: []feed{{0, s.up}},
	}, opts)
}

// noSource stands in for a nil source until Build reports it.
type noSource[T any] struct{}

func (noSource[T]) Check() error                               { return nil }
func (noSource[T]) Bounded() bool                              { return true }
func (noSource[T]) Enumerator() (connectors.Enumerator, error) { return nil, errors.New("no source") }
func (noSource[T]) Reader(connectors.ReaderContext) (connectors.Reader[T], error) {
	return nil, errors.New("no source")
}

// Time is event time or processing time in milliseconds since the Unix epoch.
//
//	Add(d Time) Time // saturates instead of overflowing
//	Std() time.Time  // converts to a time.Time
type Time = flow.Time

// Feed connects s to an input of n, an operator that a package such as sql has added to j.Graph().
func Feed[T any](j *Job, n *jobgraph.Node, input int, s Stream[T]) { j.join(feed{input, s.up}, n) }

// FromStep returns the stream of an output of n, an operator that a package such as sql has added to j.Graph().
func FromStep[T any](j *Job, n *jobgraph.Node, output int) Stream[T] {
	return streamOf[T](j, n, output)
}
