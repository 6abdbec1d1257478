package observe

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/report"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
)

// outage says once that something is away and once that it is back, and counts what was lost meanwhile.
type outage struct {
	log            *slog.Logger
	reporter, what string
	away, warned   bool
	lost           atomic.Int64
}

func (o *outage) note(err error, n int64) {
	dropped, counted := errors.AsType[*report.DroppedError](err)
	if counted {
		n = dropped.Count
	}
	switch {
	case counted && n == 0:
		if !o.warned {
			o.log.Warn("the collector accepts "+o.what+" with a warning", "warning", err)
		}
		o.warned, err = true, nil
	case err != nil:
		o.lost.Add(n)
		if !o.away {
			o.log.Warn(o.what+" cannot be sent: they are dropped until the reporter recovers", "error", err)
		}
	case o.away:
		o.log.Info(o.what+" can be sent again", "dropped", o.lost.Load())
	}
	o.away = err != nil
}

// Reporters send the metrics and traces of a process to where the settings say. One of the Start methods is called
// once, before the settings change.
type Reporters struct {
	*proc.Scope
	tracer *Tracer
	// open returns the service of a reporter, without its name, or nil if the process goes without that reporter.
	open func(r settings.Reporter, said *outage) (*proc.Loop, error)

	mu      sync.Mutex // guards running
	running []*reporter
}

// Gatherer reads all metrics of a node.
type Gatherer func(context.Context) ([]*metrics.Family, error)

// StartForNode starts the reporters of a node. serve answers the scrapes at a port.
func (all *Reporters) StartForNode(gather Gatherer, serve func(net.Listener) error) error {
	all.open = func(r settings.Reporter, said *outage) (*proc.Loop, error) {
		switch {
		case r.Kind == report.Scraped:
			return all.openScrapePort(r, serve), nil
		case r.Traces:
			return all.openTraces(r, said)
		}
		return openMetrics(r, gather, said)
	}
	return all.reopen(all.Set)
}

// StartForWorker starts the reporters of a worker process. It sends only traces, because its node reports its metrics.
func (all *Reporters) StartForWorker() error {
	all.open = func(r settings.Reporter, said *outage) (*proc.Loop, error) {
		if !r.Traces {
			return nil, nil
		}
		loop, err := all.openTraces(r, said)
		if errors.Is(err, report.ErrNotLinked) { // a program without the exporters must run on any node
			said.log.Warn("this process sends no traces", "error", err)
			return nil, nil
		}
		return loop, err
	}
	return all.reopen(all.Set)
}

// reporter sends metrics or traces to one place, until stop is called or the process ends.
type reporter struct {
	settings.Reporter
	said *outage
	stop func()
}

// reopen stops the reporters that set does not have, and starts those that do not run. Calls must not overlap.
func (all *Reporters) reopen(set *settings.Settings) error {
	var kept []*reporter
	for _, old := range all.list() {
		if slices.ContainsFunc(set.Reporters, old.is) {
			kept = append(kept, old)
		} else {
			old.stop() // it waits, because the port may be needed again
		}
	}
	var errs []error
	for _, r := range set.Reporters {
		if slices.ContainsFunc(kept, func(old *reporter) bool { return old.is(r) }) {
			continue
		}
		started, err := all.start(r)
		if errs = append(errs, err); started != nil {
			kept = append(kept, started)
		}
	}
	all.mu.Lock()
	defer all.mu.Unlock()
	all.running = kept
	return errors.Join(errs...)
}

func (r *reporter) is(other settings.Reporter) bool { return reflect.DeepEqual(r.Reporter, other) }

func (all *Reporters) list() []*reporter {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.running
}

// start returns nil for a reporter that this process goes without.
func (all *Reporters) start(r settings.Reporter) (*reporter, error) {
	said := &outage{log: all.Log.With("reporter", r.Name), reporter: r.Name, what: "metrics"}
	if r.Traces {
		said.what = "traces"
	}
	loop, err := all.open(r, said)
	switch {
	case err != nil && r.FromEnv(): // a node must start in any environment
		said.log.Warn("this process sends no "+said.what, "error", err)
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%s.reporter.%s: %w", said.what, r.Name, err)
	case loop == nil:
		return nil, nil
	case r.FromEnv():
		said.log.Info("the OTEL_* variables send "+said.what+" to a collector", "endpoint", secret.Hide("", r.Options["exporter.endpoint"]))
	}
	loop.Name = said.what + "-" + url.PathEscape(r.Name)
	return &reporter{Reporter: r, said: said, stop: all.StartLoop(*loop)}, nil
}

// closeReporter bounds what a reporter may still do when it is stopped: send its last spans, and close.
const closeReporter = 2 * time.Second

func closeCollector(c report.Collector) {
	ctx, cancel := context.WithTimeout(context.Background(), closeReporter)
	defer cancel()
	_ = c.Close(ctx) // it has nothing left to send
}

func (all *Reporters) openTraces(r settings.Reporter, said *outage) (*proc.Loop, error) {
	to, err := report.NewCollector(r.Options, r.Signal())
	if err != nil {
		return nil, err
	}
	queue := all.tracer.newQueue(said)
	return &proc.Loop{
		Run: func(ctx context.Context) { all.tracer.export(ctx, queue, to, r.Timeout) },
		Close: func() {
			all.tracer.dropQueue(queue)
			closeCollector(to)
		},
	}, nil
}

func openMetrics(r settings.Reporter, gather Gatherer, said *outage) (*proc.Loop, error) {
	if r.Kind == report.OTel {
		to, err := report.NewCollector(r.Options, r.Signal())
		return &proc.Loop{Run: func(ctx context.Context) { sendMetrics(ctx, r, gather, to, said) }, Close: func() { closeCollector(to) }}, err
	}
	password, err := passwordOf(r)
	if err != nil {
		return nil, err
	}
	to, err := report.New(r.Options, password)
	return &proc.Loop{Run: func(ctx context.Context) { sendMetrics(ctx, r, gather, to, said) }}, err
}

// openScrapePort opens the first free port of a Prometheus reporter, and returns its service. Without
// a free port it returns nil, and the node goes on, as Flink's do.
func (all *Reporters) openScrapePort(r settings.Reporter, serve func(net.Listener) error) *proc.Loop {
	host, _, _ := net.SplitHostPort(all.Set.HTTP.Bind) // the settings have checked it
	ports, err := r.Options.Ports()
	for _, port := range ports {
		var l net.Listener
		if l, err = all.Network.Listen(net.JoinHostPort(host, strconv.Itoa(port))); err == nil {
			all.Log.Info("metrics for Prometheus", "reporter", r.Name, "address", l.Addr().String())
			return new(proc.PortLoop("", l, func(ctx context.Context, l net.Listener) {
				if err := serve(l); err != nil && ctx.Err() == nil {
					all.Log.Warn("the port for Prometheus has failed", "reporter", r.Name, "error", err)
				}
			}))
		}
	}
	all.Log.Warn("no port for Prometheus: set a range such as 9249-9259, or scrape /metrics "+
		"at the HTTP port", "reporter", r.Name, "error", err)
	return nil
}

func passwordOf(r settings.Reporter) (string, error) {
	name := r.Options["password.file"]
	if name == "" {
		return r.Password, nil
	}
	if secret.IsReference(name) {
		return secretref.ResolveSetting(name)
	}
	b, err := os.ReadFile(name)
	return strings.TrimSpace(string(b)), err
}

// sendMetrics sends all metrics every now and then.
func sendMetrics(running context.Context, r settings.Reporter, gather Gatherer, to report.Reporter, said *outage) {
	filter, _ := r.Options.Filter() // the settings have checked it
	tick := time.NewTicker(r.Every)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-running.Done():
			return
		}
		ctx, cancel := context.WithTimeout(running, r.Timeout)
		all, err := gather(ctx)
		all = filter.Apply(all)
		samples := int64(0)
		for _, f := range all {
			samples += int64(len(f.Samples))
		}
		if err == nil {
			err = to.Report(ctx, all, time.Now())
		}
		cancel()
		if running.Err() == nil {
			said.note(err, samples)
		}
	}
}

// addOutages tells what could not be sent.
func (all *Reporters) addOutages(set *metrics.Set, node []metrics.Label) {
	for _, r := range all.list() {
		o := r.said
		if r.Kind == report.Scraped {
			continue
		}
		labels := append(node[:len(node):len(node)], metrics.Label{Name: "reporter", Value: o.reporter})
		own(set, "", "dropped_"+o.what, "Samples or spans that could not be sent to a reporter.").Add(float64(o.lost.Load()), labels)
	}
}
