package stream_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// spanLog takes the place of a node, which would send spans to a collector.
type spanLog struct {
	sampling operators.Sampling
	mu       sync.Mutex // guards spans
	spans    []flow.Span
}

func (l *spanLog) Sampling(flow.JobID) operators.Sampling { return l.sampling }
func (l *spanLog) Wall() int64                            { return 1 }

func (l *spanLog) Report(s flow.Span) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spans = append(l.spans, s)
}

// below has a line for each span below parent, up to the sinks.
func (l *spanLog) below(parent flow.SpanID) string {
	var all []string
	for _, s := range l.spans {
		if s.Parent != parent || strings.HasSuffix(s.Name, "visible") {
			continue
		}
		line := s.Name
		for _, c := range s.State {
			line += fmt.Sprintf(" [%s: %s → %s]", c.Name, c.Before, c.After)
		}
		all = append(all, strings.Join(strings.Fields(line+" "+s.Out), " ")+"\n"+l.below(s.ID))
	}
	slices.Sort(all)
	return strings.Join(all, "")
}

func runTraced(job *stream.Job, s operators.Sampling) *spanLog {
	s.PerSecond = 1e6
	log := &spanLog{sampling: s}
	if _, err := local.Run(context.Background(), job, local.Config{Parallelism: 1, Tracing: log}); err != nil {
		panic(err)
	}
	return log
}

func ExampleTraceIf() {
	job := stream.NewJob("sums")
	amounts := stream.From(job, memory.Source([]int{1, 2, 500, 3}, nil), stream.NoWatermarks[int](),
		stream.TraceIf(func(n *int) bool { return *n > 100 }))
	cents := stream.Map(amounts, func(n *int) int { return 100 * *n })
	stream.KeyBy(cents, func(*int) string { return "all" }).Reduce(func(sum, n *int) { *sum += *n }).To(memory.Collect[int]())

	fmt.Print(runTraced(job, operators.Sampling{}).below(flow.SpanID{}))
	// Output:
	// source 500
	// map 50000
	// reduce [accumulator: 300 → 50300] 50300
	// sink
}

func ExampleTraceParent() {
	type order struct{ Item, Context string }
	orders := []order{{"tea", ""}, {"ink", "00-000102030405060708090a0b0c0d0e0f-a0a1a2a3a4a5a6a7-01"}}
	job := stream.NewJob("orders")
	stream.From(job, memory.Source(orders, nil), stream.NoWatermarks[order](),
		stream.TraceParent(func(o *order) string { return o.Context })).To(memory.Collect[order]())

	for _, s := range runTraced(job, operators.Sampling{}).spans {
		if s.Name == "source" {
			fmt.Println("trace", s.Trace, "below span", s.Parent)
		}
	}
	// Output: trace 000102030405060708090a0b0c0d0e0f below span a0a1a2a3a4a5a6a7
}
