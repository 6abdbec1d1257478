package graph_test

import (
	"context"
	"math/bits"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/graph"
	"github.com/weirstream/weir/internal/testing/wait"
	harness "github.com/weirstream/weir/iterate/superstep/supersteptest"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// runEndless feeds the edges of s to a job that never ends, with a failure and a rescale on the way. It returns when the committed
// results satisfy complete.
func runEndless[T any](t *testing.T, s sample, parallelism int, f func(stream.Stream[edge], ...stream.Option) stream.Stream[T],
	complete func(results []T) bool) []T {
	cfg := local.Config{Parallelism: parallelism, Slots: 4, CheckpointInterval: 10 * time.Millisecond}
	x, out, err := harness.Start(cfg, func(job *stream.Job) stream.Stream[T] {
		ticks := generator.New(0, func(n int64, v *int64) stream.Time { *v = n; return 0 }, generator.Rate(2000), generator.Splits(4))
		return f(stream.FlatMap(stream.From(job, ticks, stream.NoWatermarks[int64]()), func(n *int64, out *stream.Collector[edge]) {
			if *n < int64(len(s.edges)) {
				out.Emit(s.edges[*n])
			}
		}))
	})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	awaitResults(t, out, func(results []T) bool { return len(results) > 20 })
	harness.FailSubtask(x)
	awaitResults(t, out, func(results []T) bool { return len(results) > 200 && x.Status().Restarts > 0 })
	if err := x.Rescale(context.Background(), 5-parallelism); err != nil {
		t.Fatal(err)
	}
	return awaitResults(t, out, complete)
}

func awaitResults[T any](t *testing.T, out *memory.Collector[T], enough func(results []T) bool) []T {
	t.Helper()
	var results []T
	wait.Until(t, "the results are the expected ones", func() bool {
		results = out.Values()
		return enough(results)
	})
	return results
}

func TestRunningDegrees(t *testing.T) {
	s := randomSample(7, 100, 600)
	for _, parallelism := range []int{1, 4} {
		results := runEndless(t, s, parallelism, graph.RunningDegrees[int64, float64], func(all []graph.Vertex[int64, graph.Degree]) bool {
			return len(all) >= 2*len(s.edges)
		})
		latest := map[int64]graph.Degree{}
		for _, v := range results {
			if old := latest[v.ID]; v.Value.In+v.Value.Out != old.In+old.Out+1 {
				t.Fatalf("vertex %d has the degrees %v after %v", v.ID, v.Value, old)
			}
			latest[v.ID] = v.Value
		}
		var got []fact
		for _, id := range s.ids {
			got = append(got, fact{name(id, 0), float64(latest[id].In)}, fact{name(id, 1), float64(latest[id].Out)})
		}
		algorithms["degrees"].check(t, s, got, nil)
	}
}

func TestRunningComponents(t *testing.T) {
	s, want := randomSample(8, 900, 600), facts{}
	algorithms["components"].want(s, want)
	for _, id := range s.ids { // so that all vertices appear
		s.edges = append(s.edges, edge{From: id, To: id})
	}
	for _, parallelism := range []int{1, 4} {
		results := runEndless(t, s, parallelism, graph.RunningComponents[int64, float64], func(all []graph.Membership[int64]) bool {
			latest, names := map[int64]graph.Membership[int64]{}, map[float64]int64{}
			for _, m := range all {
				if m.Size > latest[m.Vertex].Size {
					latest[m.Vertex] = m
				}
			}
			for id, m := range latest {
				if want[name(id)] != want[name(m.Component)] {
					t.Fatalf("%d and %d are not connected", id, m.Component)
				}
				names[want[name(id)]] = m.Component
			}
			for id, m := range latest {
				if names[want[name(id)]] != m.Component {
					return false
				}
			}
			return len(latest) == len(s.ids)
		})
		records, seen := map[int64]int{}, map[[2]int64]bool{}
		for _, m := range results {
			records[m.Vertex]++
			if key := [2]int64{m.Vertex, m.Size}; seen[key] || records[m.Vertex] > bits.Len(uint(len(s.ids))) {
				t.Fatalf("%+v is repeated, or one of too many", m)
			}
			seen[[2]int64{m.Vertex, m.Size}] = true
		}
	}
}
