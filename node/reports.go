package node

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/export"
	"github.com/weirstream/weir/node/settings"
)

// outage says once that something is away and once that it is back, and counts what was lost meanwhile.
type outage struct {
	log            *slog.Logger
	reporter, what string
	away           bool
	lost           atomic.Int64
}

func (o *outage) note(err error, n int64) {
	switch {
	case err != nil:
		o.lost.Add(n)
		if !o.away {
			o.log.Warn(o.what+" cannot be sent: they are dropped until it works again", "error", err)
		}
	case o.away:
		o.log.Info(o.what+" can be sent again", "dropped", o.lost.Load())
	}
	o.away = err != nil
}

// openReporters starts to send metrics and traces to where the settings say.
func (p *process) openReporters() error {
	for _, r := range p.set.Reporters {
		if r.Kind == export.Scraped || p.worker != nil && !r.Traces {
			continue // Prometheus asks GET /metrics; a node reports the metrics of its worker processes
		}
		said := &outage{log: p.log.With("reporter", r.Name), reporter: r.Name, what: "metrics"}
		if r.Traces {
			said.what = "traces"
			to, err := export.NewOTLP(r.Options)
			if err != nil {
				return err
			}
			queue := p.traces.newQueue(said)
			p.ended.Add(1)
			go func() { // ends when the process is closed
				defer p.ended.Done()
				p.traces.export(p.ctx, queue, to)
			}()
		} else {
			password, err := passwordOf(r)
			if err != nil {
				return err
			}
			to, err := export.New(r.Options, password)
			if err != nil {
				return err
			}
			p.ended.Add(1)
			go p.report(r, to, said) // likewise
		}
		p.outages = append(p.outages, said)
	}
	return nil
}

func passwordOf(r settings.Reporter) (string, error) {
	name := r.Options["password.file"]
	if name == "" {
		return "", nil
	}
	b, err := os.ReadFile(name)
	return strings.TrimSpace(string(b)), err
}

// report sends all metrics every now and then.
func (p *process) report(r settings.Reporter, to export.Reporter, said *outage) {
	defer p.ended.Done()
	tick := time.NewTicker(r.Every)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-p.ctx.Done():
			return
		}
		ctx, cancel := context.WithTimeout(p.ctx, min(r.Every, sendTime))
		all, err := (&api{p}).gather(ctx)
		samples := int64(0)
		for _, f := range all {
			samples += int64(len(f.Samples))
		}
		if err == nil {
			err = to.Report(ctx, all, time.Now())
		}
		cancel()
		if p.ctx.Err() == nil {
			said.note(err, samples)
		}
	}
}

// addOutages tells what could not be sent.
func (p *process) addOutages(set *metrics.Set, node []metrics.Label) {
	for _, o := range p.outages {
		labels := append(node[:len(node):len(node)], metrics.Label{Name: "reporter", Value: o.reporter})
		own(set, "", "dropped_"+o.what, "Samples or spans that could not be sent to a reporter.").Add(float64(o.lost.Load()), labels)
	}
}
