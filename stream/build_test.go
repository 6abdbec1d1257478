package stream_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/stream"
)

// sale is a record of the tests.
type sale struct {
	User   string
	Amount int64
}

func userOf(v *sale) string   { return v.User }
func sumOf(acc, v *sale)      { acc.Amount += v.Amount }
func count(acc *int, _ *sale) { *acc++ }

func salesIn(j *stream.Job) stream.Stream[sale] {
	return stream.From(j, memory.Source([]sale{{"ann", 1}}, nil), stream.Monotonous[sale]())
}

// badSink is a sink whose Check finds a mistake.
type badSink struct{ connectors.Sink[sale] }

func (badSink) Check() error { return errors.New("no directory") }

func all(*sale) bool { return true }

func coSpec() stream.CoProcessSpec[sale, sale, sale] {
	return stream.CoProcessSpec[sale, sale, sale]{
		ProcessA: func(*stream.ProcessContext[sale], *sale) {}, ProcessB: func(*stream.ProcessContext[sale], *sale) {},
	}
}

func keyedSpec() stream.KeyedCoProcessSpec[string, sale, sale, sale] {
	return stream.KeyedCoProcessSpec[string, sale, sale, sale]{
		ProcessA: func(*stream.KeyedContext[string, sale], *sale) {}, ProcessB: func(*stream.KeyedContext[string, sale], *sale) {},
	}
}

// TestMistakes wires jobs wrongly: Build reports that with the name of the step, and nothing panics.
func TestMistakes(t *testing.T) {
	type byPointer struct{ At *int }
	type channel struct{ C chan int }
	elsewhere := salesIn(stream.NewJob("elsewhere"))
	emit := func(_ string, n *int) int { return *n }
	fired := func(_ *stream.WindowResult[string], n *int) int { return *n }
	counting := stream.Aggregate[sale, int]{Add: count}
	text, number := stream.NewTag[string]("notes"), stream.NewTag[int]("notes")
	spec := func() stream.ProcessSpec[sale, sale] {
		return stream.ProcessSpec[sale, sale]{Process: func(c *stream.ProcessContext[sale], v *sale) {}, Sides: stream.Sides{text}}
	}
	window := func(s stream.Stream[sale], a stream.WindowAssigner) stream.Stream[int] {
		return stream.AggregateWindow(stream.KeyBy(s, userOf).Window(a), counting, fired, stream.Name("here"))
	}
	testMistakes(t, []mistake{
		{"no sink", func(s stream.Stream[sale]) {}, "source: its output is not used"},
		{"nil map", func(s stream.Stream[sale]) { discard(stream.Map[sale, int](s, nil)) }, "map: the function is nil"},
		{"nil key", func(s stream.Stream[sale]) { discard(stream.KeyBy[string](s, nil).Reduce(sumOf, stream.Name("here"))) }, "here: KeyBy: the function is nil"},
		{"pointer in key", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, func(v *sale) byPointer { return byPointer{} }).Reduce(sumOf, stream.Name("here")))
		}, "here: KeyBy: stream_test.byPointer cannot be a key"},
		{"key of any", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, func(v *sale) any { return v.User }).Reduce(sumOf))
		}, "reduce: KeyBy: interface {} cannot be a key"},
		{"time as key", func(s stream.Stream[sale]) {
			discard(stream.Window(stream.KeyBy(s, func(v *sale) time.Time { return time.Time{} }), stream.TumblingWindow(time.Second)).Reduce(sumOf))
		}, "window: KeyBy: time.Time cannot be a key"},
		{"nil reduce", func(s stream.Stream[sale]) { discard(stream.KeyBy(s, userOf).Reduce(nil, stream.Name("here"))) }, "here: the function is nil"},
		{"nil add", func(s stream.Stream[sale]) {
			discard(stream.Fold(stream.KeyBy(s, userOf), stream.Aggregate[sale, int]{}, emit, stream.Name("here")))
		}, "here: Aggregate.Add is nil"},
		{"nil emit", func(s stream.Stream[sale]) {
			discard(stream.Fold[string, sale, int, int](stream.KeyBy(s, userOf), counting, nil, stream.Name("here")))
		}, "here: the emit function is nil"},
		{"accumulator", func(s stream.Stream[sale]) {
			agg := stream.Aggregate[sale, channel]{Add: func(*channel, *sale) {}}
			discard(stream.Fold(stream.KeyBy(s, userOf), agg, func(string, *channel) int { return 0 }, stream.Name("here")))
		}, "here: its accumulators cannot be kept as state: codec: channel.C"},
		{"accumulator of a window", func(s stream.Stream[sale]) {
			agg := stream.Aggregate[sale, channel]{Add: func(*channel, *sale) {}}
			w := stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second))
			discard(stream.AggregateWindow(w, agg, func(*stream.WindowResult[string], *channel) int { return 0 }, stream.Name("here")))
		}, "here: its accumulators cannot be kept as state"},
		{"records of a buffer", func(s stream.Stream[sale]) {
			k := stream.KeyBy(stream.Map(s, func(*sale) channel { return channel{} }), func(*channel) int { return 1 })
			discard(stream.ApplyWindow(k.Window(stream.TumblingWindow(time.Second)), func(*stream.WindowResult[int], []channel, *stream.Collector[int]) {}, stream.Name("here")))
		}, "here: its records cannot be kept as state"},
		{"nil apply", func(s stream.Stream[sale]) {
			discard(stream.ApplyWindow[string, sale, int](stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)), nil))
		}, "window: the function is nil"},
		{"no merge", func(s stream.Stream[sale]) { discard(window(s, stream.SessionWindow(time.Second))) }, "here: window: operators.Session windows need an aggregate that can Merge"},
		{"no assigner", func(s stream.Stream[sale]) { discard(window(s, stream.WindowAssigner{})) }, "here: no window assigner"},
		{"size", func(s stream.Stream[sale]) { discard(window(s, stream.TumblingWindow(-time.Second))) }, "here: tumbling windows: size of -1000 ms"},
		{"cut size", func(s stream.Stream[sale]) { discard(window(s, stream.TumblingWindow(1500*time.Microsecond))) }, "here: size of 1.5ms: time is counted in whole milliseconds"},
		{"offset", func(s stream.Stream[sale]) { discard(window(s, stream.GlobalWindow().WithOffset(time.Second))) }, "here: global windows have no offset"},
		{"global without trigger", func(s stream.Stream[sale]) { discard(window(s, stream.GlobalWindow())) }, "here: window: a global window never ends"},
		{"gap of another type", func(s stream.Stream[sale]) {
			discard(window(s, stream.SessionWindowBy(func(v *int) time.Duration { return time.Second })))
		}, "is not for records of type stream_test.sale"},
		{"nil gap", func(s stream.Stream[sale]) { discard(window(s, stream.SessionWindowBy[sale](nil))) }, "here: SessionWindowBy: the function is nil"},
		{"lateness", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).AllowedLateness(-time.Second).Reduce(sumOf))
		}, "window: window: allowed lateness of -1000 ms"},
		{"trigger", func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).Trigger(stream.CountTrigger[sale](0)).Reduce(sumOf))
		}, "window: count trigger: every 0 records"},
		{"parallel WindowAll", func(s stream.Stream[sale]) {
			discard(stream.WindowAll(s, stream.TumblingWindow(time.Second)).Reduce(sumOf, stream.Parallelism(4)))
		}, "window: WindowAll runs as one subtask, not as 4"},
		{"late of a map", func(s stream.Stream[sale]) { discard(stream.Late[sale](stream.Map(s, userOf, stream.Name("here")))) },
			`here: Late: the operator has no side output "late"`},
		{"late of another type", func(s stream.Stream[sale]) {
			discard(stream.Late[int](stream.KeyBy(s, userOf).Window(stream.TumblingWindow(time.Second)).Reduce(sumOf, stream.Name("here"))))
		}, `here: Late: side output "late" has records of type stream_test.sale, not int`},
		{"nil process", func(s stream.Stream[sale]) {
			discard(stream.Process(s, func() stream.ProcessSpec[sale, int] { return stream.ProcessSpec[sale, int]{} }, stream.Name("here")))
		}, "here: Process is nil"},
		{"nil spec", func(s stream.Stream[sale]) {
			discard(stream.ProcessKeyed[string, sale, int](stream.KeyBy(s, userOf), nil, stream.Name("here")))
		}, "here: the function that makes the spec is nil"},
		{"nil side of two", func(s stream.Stream[sale]) {
			discard(stream.CoProcess(stream.Connect(s, s), func() stream.CoProcessSpec[sale, sale, int] {
				return stream.CoProcessSpec[sale, sale, int]{ProcessA: func(*stream.ProcessContext[int], *sale) {}}
			}, stream.Name("here")))
		}, "here: ProcessB is nil"},
		{"sides", func(s stream.Stream[sale]) {
			two := func() stream.ProcessSpec[sale, sale] {
				p := spec()
				p.Sides = stream.Sides{text, number}
				return p
			}
			discard(stream.Process(s, two, stream.Name("here")))
		}, `here: side output "notes" is listed twice`},
		{"zero tag", func(s stream.Stream[sale]) {
			zero := func() stream.ProcessSpec[sale, sale] {
				p := spec()
				p.Sides = stream.Sides{stream.Tag[int]{}}
				return p
			}
			discard(stream.Process(s, zero, stream.Name("here")))
		}, "here: side output 1 has no name"},
		{"side of another type", func(s stream.Stream[sale]) {
			discard(stream.SideOutput(stream.Process(s, spec, stream.Name("here")), number))
		}, `here: SideOutput: side output "notes" has records of type string, not int`},
		{"unknown side", func(s stream.Stream[sale]) {
			discard(stream.SideOutput(stream.Process(s, spec, stream.Name("here")), stream.NewTag[int]("x")))
		}, `here: SideOutput: the operator has no side output "x"`},
		{"side of a union", func(s stream.Stream[sale]) { discard(stream.SideOutput(stream.Union(s, s), text)) }, `source, source: SideOutput: a union has no side output "notes"`},
		{"two jobs", func(s stream.Stream[sale]) {
			discard(stream.CoProcessKeyed(stream.ConnectKeyed(stream.KeyBy(s, userOf), stream.KeyBy(elsewhere, userOf)), func() stream.KeyedCoProcessSpec[string, sale, sale, int] {
				return stream.KeyedCoProcessSpec[string, sale, sale, int]{
					ProcessA: func(*stream.KeyedContext[string, int], *sale) {}, ProcessB: func(*stream.KeyedContext[string, int], *sale) {},
				}
			}, stream.Name("here")))
		}, `here: its inputs belong to different jobs, "wrong" and "elsewhere"`},
		{"sink", func(s stream.Stream[sale]) { s.To(badSink{}, stream.Name("here")) }, "here: no directory"},
	})
}

// mistake is a job that is wired wrongly, and what Build is to say of it.
type mistake struct {
	name string
	wire func(s stream.Stream[sale])
	want string
}

func testMistakes(t *testing.T, all []mistake) {
	for _, c := range all {
		t.Run(c.name, func(t *testing.T) {
			j := stream.NewJob("wrong")
			c.wire(salesIn(j))
			_, err := j.Build()
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Build says %v, want %q", err, c.want)
			}
		})
	}
}

// discard ends a stream.
func discard[T any](s stream.Stream[T]) { s.To(memory.Collect[T]()) }

// TestMistakesOfJobs are those that are in no step.
func TestMistakesOfJobs(t *testing.T) {
	noSource := stream.NewJob("wrong")
	discard(stream.From[sale](noSource, nil, stream.Monotonous[sale](), stream.Name("here")))
	unnamed := new(stream.Job)
	discard(salesIn(unnamed))
	one, other := stream.NewJob("one"), stream.NewJob("other")
	discard(stream.CoProcess(stream.Connect(salesIn(one), salesIn(other)), coSpec, stream.Name("here")))
	for want, j := range map[string]*stream.Job{
		"here: the source is nil":                             noSource,
		`the name "" must not be empty`:                       unnamed,
		`the name "a b" must not be empty or contain`:         stream.NewJob("a b"),
		"the job has no operators":                            stream.NewJob("empty"),
		`job one: here: its inputs belong to different jobs`:  one,
		`job other: here: its inputs belong to different job`: other, // whichever of the two is built says so
	} {
		if _, err := j.Build(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Build says %v, want %q", err, want)
		}
	}
}

// TestZeroStreams: nothing panics, whatever is done with them.
func TestZeroStreams(t *testing.T) {
	var zero stream.Stream[sale]
	discard(stream.Rejects(zero))
	discard(stream.SideOutput(zero, stream.NewTag[int]("x")))
	discard(stream.Union(zero, zero.Rebalance()).Broadcast())
	discard(stream.KeyBy(zero, userOf).Window(stream.TumblingWindow(time.Second)).Reduce(sumOf))
	discard(stream.Keyed[string, sale]{}.Reduce(sumOf))
	discard(stream.ProcessKeyed[string, sale, int](stream.Keyed[string, sale]{}, nil))
	discard(stream.CoProcess(stream.Connected[sale, sale]{}, coSpec))
	discard(stream.CoProcessKeyed(stream.KeyedConnected[string, sale, sale]{}, keyedSpec))
	discard(stream.BroadcastProcess[sale, sale, int](stream.WithBroadcast[sale, sale]{}, nil))
	discard(stream.BroadcastProcessKeyed[string, sale, sale, int](stream.KeyedWithBroadcast[string, sale, sale]{}, nil))
	zero.To(nil)
}

// TestMistakesOfParallelism are seen only once the parallelism is known.
func TestMistakesOfParallelism(t *testing.T) {
	for want, wire := range map[string]func(s stream.Stream[sale]){
		"job wrong: a → b: Forward needs equal parallelism, not 2 and 3": func(s stream.Stream[sale]) {
			discard(s.Filter(all, stream.Name("a")).Forward().Filter(all, stream.Name("b"), stream.Parallelism(3)))
		},
		"job wrong: b: parallelism 2 is above its maximum of 1": func(s stream.Stream[sale]) {
			discard(stream.KeyBy(s, userOf).Reduce(sumOf, stream.Name("b"), stream.MaxParallelism(1)))
		},
	} {
		j := stream.NewJob("wrong")
		wire(salesIn(j))
		if _, err := j.Build(); err != nil {
			t.Errorf("Build says %v, want no mistake yet", err)
			continue
		}
		if _, err := j.BuildFor(jobgraph.Options{Parallelism: 2}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("BuildFor says %v, want %q", err, want)
		}
	}
}

// TestAllMistakesAtOnce: one Build reports every mistake.
func TestAllMistakesAtOnce(t *testing.T) {
	j := stream.NewJob("wrong")
	s := salesIn(j)
	discard(stream.KeyBy[string](s, nil).Reduce(nil, stream.Name("first")))
	discard(stream.KeyBy(s, userOf).Window(stream.GlobalWindow()).Reduce(sumOf, stream.Name("second")))
	s.Filter(nil)
	_, err := j.Build()
	for _, want := range []string{"job wrong", "first: KeyBy", "second: window", "filter: the function is nil"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Build says %v, want %q in it", err, want)
		}
	}
}
