package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"runtime"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
)

const (
	// The goals: seconds by which a busy job may raise a 99th percentile, and the rate of a job alone against the baseline's.
	mostDelay, leastRate = 0.020, 0.98
	warmUp               = 1500 * time.Millisecond
	// patience bounds the whole benchmark.
	patience = 30 * time.Minute

	keyedSum = "SELECT k, SUM(v) FROM flood GROUP BY k"
	slowSum  = "SELECT k, SUM(ASCII(SHA2(REPEAT(CAST(v AS STRING), 20000), 512))) FROM flood GROUP BY k"
	// mostPerCore is the parallelism of the widest neighbour, for each core.
	mostPerCore = 8
)

// neighbour is a job that saturates the node.
type neighbour struct {
	name, query string
	perCore     int // its parallelism
}

var neighbours = []neighbour{{"sum", keyedSum, 1}, {"many-subtasks", keyedSum, mostPerCore}, {"slow-records", slowSum, 2}}

func (b neighbour) parallelism() int { return b.perCore * runtime.NumCPU() }

type options struct {
	binary, baseline string
	length           time.Duration
	rounds           int
	neighbours       []neighbour
}

func main() {
	var o options
	flag.StringVar(&o.binary, "node", "bin/node", "the node binary")
	flag.StringVar(&o.baseline, "baseline", "", "another node binary, to compare with")
	flag.DurationVar(&o.length, "for", 6*time.Second, "for how long each latency is measured; a rate takes half of that")
	flag.IntVar(&o.rounds, "rounds", 5, "how often a job runs alone on each binary")
	list := flag.String("neighbours", "", "some of sum, many-subtasks and slow-records, separated by commas; all by default")
	harness.Main(func(r *harness.Report) (err error) {
		o.neighbours, err = harness.Pick("neighbour", *list, neighbours, func(b neighbour) string { return b.name })
		if err != nil {
			return err
		}
		ctx, stop := harness.Interruptible()
		defer stop()
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		err = withNode(ctx, o.binary, func(n *node) error { return o.shared(ctx, r, n, "Weir") })
		if err != nil || o.baseline == "" {
			return err
		}
		err = withNode(ctx, o.baseline, func(n *node) error { return o.shared(ctx, r, n, "baseline") })
		if err != nil || o.rounds < 1 {
			return err
		}
		return o.alone(ctx, r)
	})
}

// shared measures the probes on a quiet node, and then beside each neighbour.
func (o options) shared(ctx context.Context, r *harness.Report, n *node, side string) error {
	p, err := openProbes(ctx, n)
	if err != nil {
		return err
	}
	defer p.close()
	wakeUps, err := perSecond(ctx, o.length/2, n.wakeUps)
	if err != nil {
		return err
	}
	r.Add("sharing/cost", "a trickle, wake-ups a second", side, harness.Count.Of(wakeUps))
	quiet, err := p.measure(ctx, o.length)
	if err != nil {
		return err
	}
	add := r.Table("sharing", "small job", "look-up", "checkpoint", "busy job's rows a second")
	seconds := harness.Seconds.Of
	add(side+", quiet", seconds(quiet.row), seconds(quiet.lookup), seconds(quiet.checkpoint), harness.Count.Of(0))
	for _, b := range o.neighbours {
		var got latencies
		load, err := n.beside(ctx, b, func() (err error) {
			got, err = p.measure(ctx, o.length)
			return err
		})
		if err != nil {
			return fmt.Errorf("%s, %s: %w", side, b.name, err)
		}
		name, row, lookup := side+", "+b.name, seconds(got.row), seconds(got.lookup)
		if side == "Weir" {
			row, lookup = row.AtMost(quiet.row+mostDelay), lookup.AtMost(quiet.lookup+mostDelay)
		}
		add(name, row, lookup, seconds(got.checkpoint), harness.Count.Of(load.rows))
		r.Add("sharing", name, "node's cores", harness.Count.Of(load.nodeCores))
		if load.jobCores > 0 {
			r.Add("sharing", name, "reported for the busy job", harness.Count.Of(load.jobCores))
		}
	}
	return nil
}

// alone compares the rates of the first neighbour on otherwise empty nodes.
func (o options) alone(ctx context.Context, r *harness.Report) error {
	side := func(binary string) func() (float64, error) {
		return func() (rate float64, err error) {
			err = withNode(ctx, binary, func(n *node) error {
				load, err := n.beside(ctx, o.neighbours[0], func() error { return pause(ctx, o.length/2) })
				rate = load.rows
				return err
			})
			return rate, err
		}
	}
	rates, err := harness.Rounds(o.rounds, side(o.binary), side(o.baseline))
	if err != nil {
		return err
	}
	ratios := make([]float64, o.rounds)
	for i := range ratios {
		ratios[i] = rates[0][i] / rates[1][i]
	}
	r.Table("sharing/cost", "Weir", "baseline", "ratio")(o.neighbours[0].name+" alone, rows a second",
		harness.Count.Of(rates[0]...), harness.Count.Of(rates[1]...), harness.Times.Of(ratios...).AtLeast(leastRate))
	return nil
}

func perSecond(ctx context.Context, length time.Duration, total func() (float64, error)) (float64, error) {
	if err := pause(ctx, warmUp); err != nil {
		return 0, err
	}
	from, fromErr := total()
	err := pause(ctx, length)
	to, toErr := total()
	return (to - from) / length.Seconds(), errors.Join(fromErr, err, toErr)
}

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
