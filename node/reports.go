package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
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

// reporters are those that a process runs.
type reporters struct {
	mu      sync.Mutex // guards running
	running []*reporter
}

// reporter sends metrics or traces to one place, until stop is called or the process ends.
type reporter struct {
	settings.Reporter
	said  *outage // nil for one that is scraped
	stop  context.CancelFunc
	ended chan struct{}
}

// openReporters starts to send metrics and traces to where the settings say.
func (p *process) openReporters() error { return p.reopenReporters(p.set) }

// reopenReporters stops the reporters that set does not have, and starts those that do not run. Calls must not overlap.
func (p *process) reopenReporters(set *settings.Settings) error {
	var kept []*reporter
	for _, old := range p.reporters.list() {
		if slices.ContainsFunc(set.Reporters, old.is) {
			kept = append(kept, old)
		} else {
			old.stop()
			<-old.ended // its port may be needed again
		}
	}
	var errs []error
	for _, r := range set.Reporters {
		// A node reports the metrics of its worker processes.
		if p.worker != nil && !r.Traces || slices.ContainsFunc(kept, func(old *reporter) bool { return old.is(r) }) {
			continue
		}
		started, err := p.startReporter(r)
		if errs = append(errs, err); started != nil {
			kept = append(kept, started)
		}
	}
	p.reporters.mu.Lock()
	defer p.reporters.mu.Unlock()
	p.reporters.running = kept
	return errors.Join(errs...)
}

func (r *reporter) is(other settings.Reporter) bool { return reflect.DeepEqual(r.Reporter, other) }

func (all *reporters) list() []*reporter {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.running
}

// startReporter returns nil for a reporter that this process goes without.
func (p *process) startReporter(r settings.Reporter) (*reporter, error) {
	started := &reporter{Reporter: r, ended: make(chan struct{})}
	var run func(ctx context.Context)
	if r.Kind == report.Scraped {
		run = p.openScrapePort(r)
	} else {
		said := &outage{log: p.log.With("reporter", r.Name), reporter: r.Name, what: "metrics"}
		if started.said = said; r.Traces {
			said.what = "traces"
		}
		var err error
		// A node must start in any environment, and a program without the exporters must run on any node.
		if run, err = p.openReporter(r, said); err != nil && r.FromEnv() || p.worker != nil && errors.Is(err, report.ErrNotLinked) {
			said.log.Warn("this process sends no "+said.what, "error", err)
			return nil, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s.reporter.%s: %w", said.what, r.Name, err)
		}
		if r.FromEnv() {
			said.log.Info("the OTEL_* variables send "+said.what+" to a collector", "endpoint", secret.Hide("", r.Options["exporter.endpoint"]))
		}
	}
	if run == nil {
		return nil, nil
	}
	var ctx context.Context
	ctx, started.stop = context.WithCancel(p.ctx)
	p.ended.Go(func() {
		defer close(started.ended)
		run(ctx)
	})
	return started, nil
}

// closeReporter bounds what a reporter may still do when it is stopped: send its last spans, and close.
const closeReporter = 2 * time.Second

// openReporter returns the function that sends until its context ends.
func (p *process) openReporter(r settings.Reporter, said *outage) (run func(ctx context.Context), _ error) {
	if r.Kind != report.OTel {
		password, err := passwordOf(r)
		if err != nil {
			return nil, err
		}
		to, err := report.New(r.Options, password)
		return func(ctx context.Context) { p.report(ctx, r, to, said) }, err
	}
	to, err := report.NewCollector(r.Options, r.Signal())
	if err != nil {
		return nil, err
	}
	var queue *spanQueue
	if r.Traces {
		queue = p.traces.newQueue(said)
	}
	return func(ctx context.Context) {
		if r.Traces {
			p.traces.export(ctx, queue, to, r.Timeout)
		} else {
			p.report(ctx, r, to, said)
		}
		closing, cancel := context.WithTimeout(context.Background(), closeReporter)
		defer cancel()
		_ = to.Close(closing) // it has nothing left to send
	}, nil
}

// openScrapePort opens the first free port of a Prometheus reporter, and returns the function that serves it. Without
// a free port it returns nil, and the node goes on, as Flink's do.
func (p *process) openScrapePort(r settings.Reporter) (serve func(ctx context.Context)) {
	host, _, _ := net.SplitHostPort(p.set.HTTP.Bind)
	ports, err := r.Options.Ports()
	for _, port := range ports {
		var l net.Listener
		if l, err = net.Listen("tcp", net.JoinHostPort(host, strconv.Itoa(port))); err == nil {
			p.log.Info("metrics for Prometheus", "reporter", r.Name, "address", l.Addr().String())
			return func(ctx context.Context) {
				defer context.AfterFunc(ctx, func() { _ = l.Close() })()
				if err := p.http.ServeMetrics(l); err != nil && ctx.Err() == nil {
					p.log.Warn("the port for Prometheus has failed", "reporter", r.Name, "error", err)
				}
			}
		}
	}
	p.log.Warn("no port for Prometheus: set a range such as 9249-9259, or scrape /metrics "+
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

// report sends all metrics every now and then.
func (p *process) report(running context.Context, r settings.Reporter, to report.Reporter, said *outage) {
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
		all, err := (&api{p}).gather(ctx)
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
func (p *process) addOutages(set *metrics.Set, node []metrics.Label) {
	for _, r := range p.reporters.list() {
		o := r.said
		if o == nil {
			continue
		}
		labels := append(node[:len(node):len(node)], metrics.Label{Name: "reporter", Value: o.reporter})
		own(set, "", "dropped_"+o.what, "Samples or spans that could not be sent to a reporter.").Add(float64(o.lost.Load()), labels)
	}
}
