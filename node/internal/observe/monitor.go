package observe

import (
	"context"
	"math"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/node/history"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// Monitor is the instruments that each process has. Any goroutine may use it.
type Monitor struct {
	*proc.Scope
	Tracer    *Tracer
	Events    *Events
	Reporters *Reporters

	env     *actors.Env
	workers *host.Workers
	usage   usageMeter
}

// NewMonitor returns a Monitor, and connects env to it.
func NewMonitor(scope *proc.Scope, env *actors.Env, workers *host.Workers) *Monitor {
	tracer := newTracer(scope.Set)
	m := &Monitor{
		Scope: scope, Tracer: tracer, Events: newEvents(scope, env, tracer), Reporters: &Reporters{Scope: scope, tracer: tracer},
		env: env, workers: workers,
	}
	env.Events, env.Tracing, env.Usage = m.Events.Add, tracer, m.usageOf
	return m
}

// Configure applies changed live settings to this process and its worker processes. Calls must not overlap.
func (m *Monitor) Configure(set *settings.Settings) {
	m.SetCurrent(set)
	m.Tracer.configure(set)
	if err := m.Reporters.reopen(set); err != nil {
		m.Log.Error("a reporter cannot be started", "error", err)
	}
	host.AskWorkers[struct{}](m.Ctx, m.workers, host.CallSettings, set) // programs of earlier releases keep their settings
}

// usageOf is what this process tells of itself with each heartbeat: actors.Env.Usage.
func (m *Monitor) usageOf() actors.Usage {
	u := m.usage.read(m.Clock)
	return actors.Usage{
		Cores: u.cores, Load: u.load, Machine: int64(u.limit), MachineFree: u.free, Taken: int64(u.committed), Heap: int64(u.heap),
		Collections: int64(u.collections), CollectionMs: int64(u.collecting * 1e3), Threads: int64(u.threads),
	}
}

// Process implements web.Watching.
func (m *Monitor) Process() web.TaskManager {
	u := m.usageOf()
	return web.TaskManager{
		Cores: u.Cores, Load: u.Load, MemoryTotal: u.Machine, MemoryUsed: u.Taken, HeapUsed: u.Heap, Collections: u.Collections,
		CollectionMs: u.CollectionMs,
	}
}

// tick updates the meters of users' functions, and returns the subtasks of this process.
func (m *Monitor) tick() []actors.Task {
	tasks, now := m.env.Stats.Tasks(), time.Duration(m.Clock.Nanos())
	for i := range tasks {
		for _, c := range tasks[i].Steps {
			c.User.Tick(now)
		}
	}
	return tasks
}

// WorkerStacks implements web.Watching.
func (m *Monitor) WorkerStacks(ctx context.Context) []web.Stacks {
	all, failed := host.AskEachWorker[web.Stacks](ctx, m.workers, host.CallStacks, struct{}{})
	for _, w := range failed {
		const missing = "no stacks: the process hangs, or was built with release 0.5 or earlier: "
		all = append(all, web.Stacks{PID: w.PID, Text: missing + w.Err.Error()})
	}
	return all
}

// Traces implements web.Watching.
func (m *Monitor) Traces(ctx context.Context, q web.TraceQuery) (out web.SpanList, err error) {
	if q.Sample != "" {
		if out.Spans, err = m.Tracer.watch(q); err != nil {
			return out, err
		}
	} else if q.Request != "" {
		if out.Found, err = m.Tracer.look(q); err != nil {
			return out, err
		}
	} else {
		for _, s := range m.Tracer.of(q.Job, q.Trace) {
			out.Spans = append(out.Spans, spanOf(&s))
		}
	}
	for _, part := range host.AskWorkers[web.SpanList](ctx, m.workers, host.CallTraces, q) {
		out.Add(part)
	}
	for i := range out.Spans {
		out.Spans[i].Member = m.Name
	}
	return out, nil
}

// Recent answers host.CallRecent: the newest samples for the history, by series.
func (m *Monitor) Recent() map[string]history.Sample {
	all := map[string]history.Sample{}
	recentOf(m.tick(), m.Clock.Now(), func(name string, s history.Sample) { all[name] = s })
	return all
}

// WorkerMetrics is what /metrics tells of a worker process.
type WorkerMetrics struct {
	Families       []*metrics.Family
	Sent, Received int64 // bytes of the exchange
}

func fitsJSON(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// WorkerMetrics answers host.CallMetrics. labels are those of the node. The caller adds the bytes of the exchange.
func (m *Monitor) WorkerMetrics(labels []metrics.Label) (out WorkerMetrics) {
	var set metrics.Set
	tasks := m.env.Stats.Tasks()
	for i := range tasks {
		addTask(&set, labels, &tasks[i], m.Clock.Now())
	}
	worker := append(labels[:len(labels):len(labels)], metrics.Label{Name: "worker", Value: m.Name})
	m.Reporters.addOutages(&set, worker)
	addTraffic(&set, taskManagerScope, worker)
	out.Families = set.Families()
	for _, f := range out.Families {
		finite := f.Samples[:0]
		for _, s := range f.Samples {
			if h := s.Spread; h != nil && !fitsJSON(h.Min+h.Max+h.StdDev) {
				s.Spread = nil
			}
			if fitsJSON(s.Value) {
				finite = append(finite, s)
			}
		}
		f.Samples = finite
	}
	return out
}
