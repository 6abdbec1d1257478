package batch_test

import (
	"iter"
	"slices"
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

// traceEnds keeps the outcome and the input of the spans with which traces reach a sink, or end before it.
type traceEnds struct {
	mu   sync.Mutex // guards ends
	ends []string
}

func (*traceEnds) Sampling(flow.JobID) operators.Sampling { return operators.Sampling{PerSecond: 1000} }
func (*traceEnds) Wall() int64                            { return 1 }

func (e *traceEnds) Report(s flow.Span) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if s.Outcome == flow.Written || s.Children == 0 && s.Outcome != flow.Committed {
		e.ends = append(e.ends, strings.TrimSpace(string(s.Outcome)+" "+s.In))
	}
}

// Of the numbers below 20,000, 7001 is traced. The keys of byTens are their last digits.
func TestTraceContinuesWithItsResult(t *testing.T) {
	type ints = stream.Stream[int]
	var job *stream.Job
	byTens := func(s ints) stream.Keyed[int, int] { return stream.KeyBy(s, func(n *int) int { return *n % 10 }) }
	largest := func(acc, n *int) { *acc = max(*acc, *n) }
	joinWith := func(other int) func(ints) ints {
		return func(s ints) ints {
			right := stream.From(job, memory.Source([]int{other}, nil), stream.NoWatermarks[int]())
			return stream.BatchJoin(byTens(s), byTens(right), stream.Inner, func(l, r *int, out *stream.Collector[int]) { out.Emit(*l + *r) })
		}
	}
	negate := func(all iter.Seq[*int], out *stream.Collector[int]) {
		for n := range all {
			out.Emit(-*n)
		}
	}
	numbers := make([]int, 20_000)
	for i := range numbers {
		numbers[i] = i
	}
	for name, c := range map[string]struct {
		apply func(ints) ints
		want  string
	}{
		"sort":      {func(s ints) ints { return stream.SortPartition(s, func(a, b *int) int { return *a%3 - *b%3 }) }, "written 7001"},
		"partition": {func(s ints) ints { return stream.MapPartition(s, negate) }, "written -7001"},
		"combine":   {func(s ints) ints { return stream.BatchReduce(byTens(s), largest) }, "written 19991"},
		"reduce":    {func(s ints) ints { return byTens(s).Reduce(largest) }, "written 19991"},
		"window":    {func(s ints) ints { return byTens(s).Window(stream.TumblingWindow(time.Second)).Reduce(largest) }, "written 7991"},
		"not read":  {func(s ints) ints { return stream.KeepFirst(byTens(s)) }, "consumed"},
		"match":     {joinWith(11), "written 7012"},
		"no match":  {joinWith(12), "consumed"},
	} {
		for _, cfg := range []local.Config{{Parallelism: 1}, {Parallelism: 2, Slots: 1, StateMemory: 1}} {
			job = stream.NewJob("traced")
			job.UseBatchMode()
			if cfg.Slots > 0 {
				job.UseBlockingShuffles()
			}
			times := stream.Monotonous[int]().WithTimestamp(func(n *int) stream.Time { return stream.Time(*n) })
			traced := stream.TraceIf(func(n *int) bool { return *n == 7001 })
			c.apply(stream.From(job, memory.Source(numbers, nil), times, traced, stream.Parallelism(1))).To(memory.Collect[int]())
			log := &traceEnds{}
			cfg.Tracing = log
			if _, err := local.Run(t.Context(), job, cfg); err != nil || !slices.Equal(log.ends, []string{c.want}) {
				t.Errorf("%s with parallelism %d: got %q, want %s: %v", name, cfg.Parallelism, log.ends, c.want, err)
			}
		}
	}
}
