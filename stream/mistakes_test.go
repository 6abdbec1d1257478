package stream_test

import (
	"testing"
	"time"

	"github.com/weirstream/weir/stream"
)

// windowOf counts sales in windows.
func windowOf(s stream.Stream[sale], a stream.WindowAssigner) stream.Stream[int] {
	return stream.AggregateWindow(stream.KeyBy(s, userOf).Window(a), stream.Aggregate[sale, int]{Add: count},
		func(_ *stream.WindowResult[string], n *int) int { return *n }, stream.Name("here"))
}

func TestMistakesOfFunctions(t *testing.T) {
	testMistakes(t, []mistake{
		{"nil functions have the step's name", func(s stream.Stream[sale]) {
			discard(stream.FlatMap[sale, int](s, nil, stream.Name("here")))
		}, "here: the function is nil"},
		{"nil map into", func(s stream.Stream[sale]) { discard(stream.MapInto[sale, int](s, nil, stream.Name("here"))) }, "here: the function is nil"},
		{"nil filter", func(s stream.Stream[sale]) { discard(stream.Filter(s, nil, stream.Name("here"))) }, "here: the function is nil"},
		{"nil partitioner", func(s stream.Stream[sale]) {
			discard(s.PartitionBy(nil).Filter(all, stream.Name("here")))
		}, "here: PartitionBy: the function is nil"},
		{"nil codec", func(s stream.Stream[sale]) { discard(s.WithCodec(nil).Filter(all, stream.Name("here"))) }, "here: WithCodec: the codec is nil"},
		{"nil sink", func(s stream.Stream[sale]) { s.To(nil, stream.Name("here")) }, "here: the sink is nil"},
		{"nil option", func(s stream.Stream[sale]) { discard(s.Filter(all, stream.Name("here"), nil)) }, "here: option 2 is nil"},
	})
}

func TestMistakesOfGraph(t *testing.T) {
	testMistakes(t, []mistake{
		{"name twice", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("here")).Filter(all, stream.Name("here")))
		}, "here: another operator has this name"},
		{"UID twice", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("there"), stream.UID("x")).Filter(all, stream.Name("here"), stream.UID("x")))
		}, `here: UID "x" is taken by there`},
		{"above the maximum", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("here"), stream.Parallelism(9), stream.MaxParallelism(8)))
		}, "here: parallelism 9 is above its maximum of 8"},
		{"negative parallelism", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("here"), stream.Parallelism(-1)))
		}, "here: parallelism -1: it must be at least 1"},
		{"negative maximum", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("here"), stream.MaxParallelism(-1)))
		}, "here: maximum parallelism -1: it must be at least 1"},
		{"maximum above the limit", func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("here"), stream.MaxParallelism(1<<20)))
		}, "here: maximum parallelism 1048576 is above the limit"},
		{"forward", func(s stream.Stream[sale]) {
			a := s.Filter(all, stream.Name("a"), stream.Parallelism(2))
			discard(a.Forward().Filter(all, stream.Name("b"), stream.Parallelism(3)))
		}, "a → b: Forward needs equal parallelism, not 2 and 3"},
	})
}

func TestMistakesOfTimes(t *testing.T) {
	testMistakes(t, []mistake{
		{"slide", func(s stream.Stream[sale]) { discard(windowOf(s, stream.SlidingWindow(time.Second, 0))) }, "here: sliding windows: slide of 0 ms"},
		{"negative slide", func(s stream.Stream[sale]) {
			discard(windowOf(s, stream.SlidingWindow(time.Second, -time.Second)))
		}, "here: sliding windows: slide of -1000 ms"},
		{"session gap", func(s stream.Stream[sale]) { discard(windowOf(s, stream.SessionWindow(-time.Second))) }, "here: session windows: gap of -1000 ms"},
		{"cut lateness", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).AllowedLateness(time.Microsecond).Reduce(sumOf, stream.Name("here")))
		}, "here: allowed lateness of 1µs"},
		{"purging nothing", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).Trigger(stream.Purging[sale](nil)).Reduce(sumOf, stream.Name("here")))
		}, "here: purging trigger: no trigger inside"},
		{"continuous trigger", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).Trigger(stream.ContinuousEventTimeTrigger[sale](0)).Reduce(sumOf, stream.Name("here")))
		}, "here: continuous event time"},
		{"out-of-orderness", func(s stream.Stream[sale]) {
			discard(s.AssignTimestamps(stream.BoundedOutOfOrderness[sale](-time.Second), stream.Name("here")))
		}, "here: watermarks: the bound of the out-of-orderness"},
		{"idleness", func(s stream.Stream[sale]) {
			discard(s.AssignTimestamps(stream.Monotonous[sale]().WithIdleness(-time.Second), stream.Name("here")))
		}, "here: watermarks: the idleness must not be negative"},
		{"nil punctuation", func(s stream.Stream[sale]) {
			discard(s.AssignTimestamps(stream.Punctuated[sale](nil), stream.Name("here")))
		}, "here: watermarks: the function is nil"},
		{"nil generator", func(s stream.Stream[sale]) {
			discard(s.AssignTimestamps(stream.CustomWatermarks(func() stream.WatermarkGenerator[sale] { return nil }), stream.Name("here")))
		}, "here: watermarks: the function is nil, or it makes a nil generator"},
	})
}

func TestMistakesOfZeroStreams(t *testing.T) {
	testMistakes(t, []mistake{
		{"rejects of a filter", func(s stream.Stream[sale]) {
			discard(stream.Rejects(s.Filter(all, stream.Name("here"))))
		}, "here: Rejects: only what From returns has rejects"},
		{"zero Keyed", func(s stream.Stream[sale]) {
			both := stream.ConnectKeyed(stream.KeyBy(s, userOf), stream.Keyed[string, sale]{})
			discard(stream.CoProcessKeyed(both, keyedSpec, stream.Name("here")))
		}, "here: the zero Keyed was used"},
		{"zero Windowed", func(s stream.Stream[sale]) {
			discard(stream.Union(s, stream.Windowed[string, sale]{}.Reduce(sumOf)).Filter(all, stream.Name("here")))
		}, "here: Union: one of the streams is the zero Stream"},
		{"zero first of a union", func(s stream.Stream[sale]) {
			discard(stream.Union(stream.Stream[sale]{}, s).Filter(all, stream.Name("here")))
		}, "here: Union: one of the streams is the zero Stream"},
		{"zero first of two", func(s stream.Stream[sale]) {
			discard(stream.CoProcess(stream.Connect(stream.Stream[sale]{}, s), coSpec, stream.Name("here")))
		}, "here: one of its inputs is the zero Stream"},
		{"behind a zero stream", func(s stream.Stream[sale]) {
			discard(stream.CoProcess(stream.Connect(s, stream.Stream[sale]{}.Filter(all)), coSpec, stream.Name("here")))
		}, "here: one of its inputs is the zero Stream"},
		{"source of no job", func(s stream.Stream[sale]) {
			discard(stream.CoProcess(stream.Connect(s, salesIn(nil)), coSpec, stream.Name("here")))
		}, "here: one of its inputs is the zero Stream"},
	})
}

func TestMistakesOfBroadcast(t *testing.T) {
	testMistakes(t, []mistake{
		{"union of two jobs", func(s stream.Stream[sale]) {
			discard(stream.Union(s, salesIn(stream.NewJob("elsewhere"))))
		}, `Union with source: its inputs belong to different jobs, "wrong" and "elsewhere"`},
		{"nil broadcast function", func(s stream.Stream[sale]) {
			discard(stream.BroadcastProcess(stream.ConnectBroadcast(s, s), func() stream.BroadcastProcessSpec[sale, sale, int] {
				return stream.BroadcastProcessSpec[sale, sale, int]{Process: func(*stream.ProcessContext[int], *sale) {}}
			}, stream.Name("here")))
		}, "here: ProcessBroadcast is nil"},
		{"nil keyed broadcast spec", func(s stream.Stream[sale]) {
			both := stream.ConnectBroadcastKeyed(stream.KeyBy(s, userOf), s)
			discard(stream.BroadcastProcessKeyed[string, sale, sale, int](both, nil, stream.Name("here")))
		}, "here: the function that makes the spec is nil"},
		{"broadcast by nil key", func(s stream.Stream[sale]) {
			both := stream.ConnectBroadcastKeyed(stream.KeyBy[string](s, nil), s)
			discard(stream.BroadcastProcessKeyed[string, sale, sale, int](both, nil, stream.Name("here")))
		}, "here: KeyBy: the function is nil"},
	})
}
