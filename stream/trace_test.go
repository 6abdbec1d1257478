package stream_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// tracedNumbers are their own event times. Those that are a multiple of 7 are traced.
func tracedNumbers(job *stream.Job, all ...int) stream.Stream[int] {
	times := stream.Monotonous[int]().WithTimestamp(func(n *int) stream.Time { return stream.Time(*n) })
	return stream.From(job, memory.Source(all, nil), times, stream.TraceIf(func(n *int) bool { return *n%7 == 0 }))
}

func byParity(s stream.Stream[int]) stream.Keyed[int, int] {
	return stream.KeyBy(s, func(n *int) int { return *n % 2 })
}

func addInts(sum, n *int) { *sum += *n }

func laterByTimer() stream.KeyedProcessSpec[int, int, int] {
	var last stream.ValueState[int]
	var list stream.ListState[int]
	var seen stream.MapState[int, bool]
	return stream.KeyedProcessSpec[int, int, int]{
		Open: func(o *stream.OpenContext) error {
			last, list, seen = stream.NewValueState[int](o, "v"), stream.NewListState[int](o, "l"), stream.NewMapState[int, bool](o, "m")
			return nil
		},
		Process: func(c *stream.KeyedContext[int, int], n *int) {
			last.Set(c, *n)
			list.Append(c, *n)
			seen.Put(c, *n, true)
			c.RegisterEventTimer(c.Timestamp() + 100)
		},
		OnTimer: func(c *stream.TimerContext[int, int], at stream.Time) {
			list.Clear(c)
			seen.Clear(c)
			c.Emit(int(at))
		},
	}
}

func TestTraceThroughSteps(t *testing.T) {
	type ints = stream.Stream[int]
	x, second := stream.Name("x"), stream.TumblingWindow(time.Second)
	pairs := func(_ *stream.WindowResult[int], l, r []int, out *stream.Collector[int]) { out.Emit(len(l) * len(r)) }
	session := func(start, end flow.Time, sum int) string {
		return fmt.Sprintf(`{"window":"[%v, %v)","accumulator":%d}`, start, end, sum)
	}
	values := func(s stream.Stream[stream.Change[int]]) ints {
		return stream.Map(s.Filter(func(*stream.Change[int]) bool { return false }), func(c *stream.Change[int]) int { return c.Value })
	}
	for name, c := range map[string]struct {
		step func(s ints) ints
		want string
	}{
		"filter": {func(s ints) ints { return s.Filter(func(n *int) bool { return *n != 7 }, x) }, "x"},
		"flat map": {func(s ints) ints {
			return stream.FlatMap(s, func(n *int, out *stream.Collector[int]) { out.Emit(*n); out.Emit(-*n) }, x)
		}, "x 7 -7|sink|sink"},
		"window": {func(s ints) ints { return byParity(s).Window(second).Reduce(addInts, x) }, "x [accumulator: 1 → 8]|x, result 17|sink"},
		"session": {func(s ints) ints {
			return byParity(s).Window(stream.SessionWindow(3*time.Millisecond)).Reduce(addInts, x)
		}, `x [windows: [` + session(1, 4, 1) + `] → [` + session(1, 4, 1) + `,` + session(7, 10, 7) + `]]|x, result 16|sink`},
		"co-group": {func(s ints) ints {
			return stream.CoGroup(byParity(s), byParity(s.Filter(func(n *int) bool { return *n == 2 })), second, pairs, x)
		}, "x [left: [1] → [1,7]] [right: → ]|x, result 0|sink"},
		"no match": {func(s ints) ints {
			return stream.IntervalJoin(byParity(s), byParity(s.Filter(func(n *int) bool { return *n == 2 })), stream.Between(0, time.Second), func(_, _ *int, _ *stream.Collector[int]) {}, x)
		}, "x [left: [1] → [1,7]] [right: → ]|x, no match"},
		"top n": {func(s ints) ints {
			return values(stream.TopN(byParity(s), 2, func(a, b *int) bool { return *a > *b }, x))
		},
			`x [top: [1] → [7,1]] {"Op":0,"Value":7}|filter`},
		"keep earliest": {func(s ints) ints { return values(stream.KeepEarliest(byParity(s), x)) }, "x [kept: [1] → [1]]"},
		"keep first":    {func(s ints) ints { return stream.KeepFirst(stream.KeyBy(s, func(n *int) int { return *n }), x) }, "x [seen: false → true] 7|sink"},
		"timer": {func(s ints) ints { return stream.ProcessKeyed(byParity(s), laterByTimer, x) },
			"x [v: 1 → 7] [l: [1] → [1,7]] [m: [[1,true]] → [[1,true],[7,true]]]|x, timer [v: 9 → 9] [l: → ] [m: → ] 107|sink"},
		"async": {func(s ints) ints {
			return stream.Async(s, stream.AsyncSpec[int, int]{Call: func(_ context.Context, n *int, emit func(int)) error { emit(-*n); return nil }}, x)
		}, "x|x, answer -7|sink"},
	} {
		job := stream.NewJob("traced")
		c.step(tracedNumbers(job, 1, 2, 7, 8, 9)).To(memory.Collect[int]())
		log := runTraced(job, operators.Sampling{})
		for _, s := range log.spans {
			if s.Outcome == "" || s.Outcome == flow.Untracked || name == "filter" && s.Name == "x" && s.Outcome != flow.Filtered {
				t.Errorf("%s: %s has the outcome %q", name, s.Name, s.Outcome)
			}
		}
		got := strings.ReplaceAll(log.below(flow.SpanID{}), "\n", "|")
		if !strings.HasPrefix(got, "source 7|") || !strings.HasSuffix(got, c.want+"|") {
			t.Errorf("%s: got %s, want an end of %s", name, got, c.want)
		}
	}
}

func TestMergedTracesAreLinked(t *testing.T) {
	job := stream.NewJob("traced")
	byParity(tracedNumbers(job, 7, 21)).Window(stream.TumblingWindow(time.Second)).Reduce(addInts, stream.Name("x")).To(memory.Collect[int]())
	byName := map[string]flow.Span{}
	for _, s := range runTraced(job, operators.Sampling{}).spans {
		byName[s.Name] = s
	}
	result, merged := byName["x, result"], byName["x, merged"]
	if len(result.Links) != 1 || result.Links[0].ID != merged.Trace || merged.Into.Span != result.ID || byName["sink, visible"].Trace != result.Trace {
		t.Errorf("%+v", byName)
	}
}

// joinLog says when a record has come to the step "join".
type joinLog struct {
	spanLog
	arrived func()
}

func (l *joinLog) Report(s flow.Span) {
	if l.spanLog.Report(s); s.Name == "join" {
		l.arrived()
	}
}

// TestTraceWaitsInAJoin: the trace goes on with the pair of the traced record, not with another of its key.
func TestTraceWaitsInAJoin(t *testing.T) {
	job, held := stream.NewJob("traced"), make(chan struct{})
	left := tracedNumbers(job, 1, 7)
	right := stream.Async(tracedNumbers(job, 101), stream.AsyncSpec[int, int]{Timeout: time.Hour, Call: func(_ context.Context, n *int, emit func(int)) error {
		<-held
		emit(*n)
		return nil
	}})
	joined := stream.Join(byParity(left), byParity(right), func(l, r *int, out *stream.Collector[int]) { out.Emit(*l * *r) }, stream.Name("join"))
	stream.ReinterpretAsKeyed(joined, func(n *int) int { return *n % 2 }).Reduce(addInts).To(memory.Collect[int]())
	log := &joinLog{spanLog{sampling: operators.Sampling{PerSecond: 10}}, sync.OnceFunc(func() { close(held) })}
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Tracing: log}); err != nil {
		t.Fatal(err)
	}
	if got, want := log.below(flow.SpanID{}), "source 7\njoin [left: [1] → [1,7]] [right: → ]\njoin, match 707\nreduce [accumulator: 101 → 808] 808\nsink\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

// TestTraceByKey: a record that has the text elsewhere than in its key is not taken.
func TestTraceByKey(t *testing.T) {
	job := stream.NewJob("traced")
	pairs := stream.From(job, memory.Source([][2]int{{1, 42}, {421, 2}, {42, 3}}, nil), stream.NoWatermarks[[2]int]())
	stream.KeyBy(pairs, func(p *[2]int) int { return p[0] }).Reduce(func(_, _ *[2]int) {}).To(memory.Collect[[2]int]())
	log := runTraced(job, operators.Sampling{Search: &operators.Search{Key: "42", Taken: func(flow.TraceID) {}}})
	if got, want := log.below(flow.SpanID{}), "source [42,3]\nreduce [accumulator: → [42,3]] [42,3]\nsink\n"; got != want || len(log.spans) != 4 {
		t.Errorf("%d spans:\n%swant\n%s", len(log.spans), got, want)
	}
}

func TestTraceByComputedKey(t *testing.T) {
	job := stream.NewJob("traced")
	byParity(tracedNumbers(job, 2, 4, 5, 6)).Reduce(addInts).To(memory.Collect[int]())
	log := runTraced(job, operators.Sampling{Search: &operators.Search{Key: "1", Taken: func(flow.TraceID) {}}})
	if got, want := log.below(flow.SpanID{}), "source 5\nreduce [accumulator: → 5] 5\nsink\n"; got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}

func TestTraceOptionOfAnotherType(t *testing.T) {
	job := stream.NewJob("traced")
	stream.From(job, memory.Source([]int{1}, nil), stream.NoWatermarks[int](), stream.TraceIf(func(*string) bool { return true })).To(memory.Collect[int]())
	if _, err := job.Build(); err == nil || !strings.Contains(err.Error(), "TraceIf is for a source of string") {
		t.Error(err)
	}
}
