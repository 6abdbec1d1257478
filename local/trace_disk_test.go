package local_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

// stateCounter counts the spans whose key had state before the record came.
type stateCounter struct{ found atomic.Int64 }

func (*stateCounter) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 100, PerSecond: 1e6}
}

func (*stateCounter) Wall() int64 { return 1 }

func (c *stateCounter) Report(s flow.Span) {
	if slices.ContainsFunc(s.State, func(x flow.StateChange) bool { return x.Before != "" }) {
		c.found.Add(1)
	}
}

// TestTracesReadStateOnDisk: each key comes twice, with more than the memory's worth of others in between. The second trace of a key shows
// its state, and looking at it changes no result.
func TestTracesReadStateOnDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("four jobs fill their memory for state")
	}
	const size = 1 << 10
	const keys = 2 * disk.MinBudget / size / 100 * 100
	type item struct {
		N    int64
		Text string
	}
	type items = stream.Stream[item]
	byKey := func(s items) stream.Keyed[int64, item] {
		return stream.KeyBy(s, func(v *item) int64 { return v.N % keys })
	}
	half := func(s items, which int64) stream.Keyed[int64, item] {
		return byKey(s.Filter(func(v *item) bool { return v.N/keys == which }))
	}
	for name, step := range map[string]func(s items) items{
		"join": func(s items) items {
			return stream.Join(half(s, 0), half(s, 1), func(l, _ *item, out *stream.Collector[item]) { out.Emit(*l) })
		},
		"co-group": func(s items) items {
			return stream.CoGroup(half(s, 0), half(s, 1), stream.TumblingWindow(time.Hour),
				func(_ *stream.WindowResult[int64], l, r []item, out *stream.Collector[item]) {
					out.Emit(item{N: min(l[0].N, r[0].N)})
				})
		},
		"session": func(s items) items {
			return byKey(s).Window(stream.SessionWindow(time.Hour)).Reduce(func(_, _ *item) {})
		},
		"deduplication": func(s items) items {
			return stream.Map(stream.KeepEarliest(byKey(s)), func(c *stream.Change[item]) item { return c.Value })
		},
	} {
		job, got, spans := stream.NewJob("traced"), memory.Collect[int64](), &stateCounter{}
		all := stream.From(job, generator.New(2*keys, func(n int64, v *item) flow.Time {
			*v = item{n, strings.Repeat("x", size)}
			return flow.Time(n)
		}, generator.Splits(1)), stream.Monotonous[item]())
		stream.Map(step(all), func(v *item) int64 { return v.N }).To(got)
		if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Tracing: spans, StateDir: t.TempDir(), StateMemory: disk.MinBudget}); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if firsts := got.Values(); len(firsts) != keys || slices.Max(firsts) != keys-1 || spans.found.Load() != keys/100 {
			t.Errorf("%s: %d results and %d spans with state, want %d and %d", name, len(firsts), spans.found.Load(), keys, keys/100)
		}
	}
}
