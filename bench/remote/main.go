package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/chart"
	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web/client"
)

// scenes follow each other on one job. Those with a delay come last, since they slow down the checkpoint before the next kill.
var scenes = []scene{
	{name: "catch-up", catchUp: true},
	{name: "large-disk"},
	{name: "fifth", diskShare: 5},
	{name: "catch-up+30ms", catchUp: true, delay: 30 * time.Millisecond},
	{name: "large-disk+30ms", delay: 30 * time.Millisecond},
	{name: "fifth+30ms", diskShare: 5, delay: 30 * time.Millisecond},
}

type options struct {
	binary, server, chart string
	pyflink, plugins      string
	memory                int64
	skewed                bool
	after                 time.Duration
	scenes                []scene
	rate                  float64
	rounds                int
}

func main() {
	var o options
	flag.StringVar(&o.binary, "node", "bin/node", "the node binary")
	flag.StringVar(&o.server, "s3server", "bin/s3server", "the S3 server's binary")
	flag.StringVar(&o.pyflink, "pyflink", "bin/pyflink", "a Python environment with PyFlink")
	flag.StringVar(&o.plugins, "plugins", "bin/flink-plugins", "Flink's plugins, with the one for S3")
	flag.StringVar(&o.chart, "chart", "", "an SVG file for the throughput around each recovery")
	flag.Int64Var(&o.memory, "memory", 512, "MiB of memory for state")
	flag.BoolVar(&o.skewed, "skewed", false, "update some keys far more often than others")
	flag.DurationVar(&o.after, "after", time.Minute, "for how long the job is watched after each recovery")
	flag.Float64Var(&o.rate, "rate", 2000, "the rows a second with which the scenes catch-up must catch up")
	flag.IntVar(&o.rounds, "rounds", 3, "how often these scenes restore in each way")
	sizes := flag.String("state", "5000", "MB of state, separated by commas; it needs five times as much disk")
	list := flag.String("scenes", "", "the scenes, separated by commas; all by default")
	names := flag.String("engines", "weir", "some of weir, and Flink's forst and rocksdb, separated by commas")
	harness.Main(func(r *harness.Report) error {
		engines, err := harness.Pick("engine", *names, []string{"weir", "forst", "rocksdb"}, func(s string) string { return s })
		if err != nil {
			return err
		}
		if o.scenes, err = harness.Pick("scene", *list, scenes, func(s scene) string { return s.name }); err != nil {
			return err
		}
		ctx, stop := harness.Interruptible()
		defer stop()
		return run(ctx, r, o, engines, strings.Split(*sizes, ","))
	})
}

func run(ctx context.Context, r *harness.Report, o options, engines, sizes []string) error {
	lines := chart.Lines{Title: "Recovery on an empty node", X: "seconds since the kill", Y: "rows a second"}
	outcomes := map[trial]outcome{}
	for _, size := range sizes {
		megabytes, err := strconv.ParseInt(size, 10, 64)
		if err != nil {
			return fmt.Errorf("-state: %w", err)
		}
		for _, name := range engines {
			b := &bench{options: o, name: name, input: input{max(megabytes*1e6/valueBytes/sampleEvery, 1) * sampleEvery, o.skewed}}
			if err := b.run(ctx, r, func(s scene, row string, got outcome) {
				b.report(r, row, got)
				this := trial{name, s.name, megabytes}
				outcomes[this] = got
				compare(r, row, this, outcomes)
				lines.Series = append(lines.Series, chart.LineSeries{Name: row, X: got.seconds, Y: got.rows})
			}); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
		}
	}
	r.Notef("%d MiB of memory for state. All sampled results are exact.", o.memory)
	if o.chart == "" {
		return nil
	}
	return os.WriteFile(o.chart, lines.SVG(), 0o644)
}

// run plays all scenes on a cluster and an S3 server of their own.
func (b *bench) run(ctx context.Context, r *harness.Report, measured func(s scene, row string, got outcome)) (err error) {
	endpoint, stop, err := s3test.Start(b.server)
	if err != nil {
		return err
	}
	b.endpoint, b.closers = endpoint, []func(){stop}
	defer func() {
		for _, done := range slices.Backward(b.closers) {
			done()
		}
	}()
	if b.Cluster, err = harness.NewCluster(pollEvery); err != nil {
		return err
	}
	defer b.Close(&err)
	if b.engine, err = b.newEngine(); err != nil {
		return err
	}
	size := harness.Bytes.Of(float64(b.input.keys * valueBytes))
	fmt.Fprintf(os.Stderr, "%s: loading %s\n", b.name, size)
	if err := b.load(ctx); err != nil {
		return err
	}
	for _, s := range b.scenes {
		row := fmt.Sprintf("%s, %s", size, s.name)
		if b.skewed {
			row += ", skewed"
		}
		if b.name != "weir" {
			row += ", Flink with " + b.name
		}
		if s.catchUp && b.name != "weir" {
			continue
		}
		fmt.Fprintln(os.Stderr, row)
		if s.catchUp {
			if err := b.compareRestores(ctx, r, s, row); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			continue
		}
		got, err := b.recoverIn(ctx, s)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		measured(s, row, got)
	}
	return nil
}

func (b *bench) newEngine() (engine, error) {
	if b.name != "weir" {
		return newFlink(b, b.name)
	}
	api, err := client.New(client.Config{Addresses: []string{portblock.Address(b.Port)}})
	if err != nil {
		return nil, err
	}
	b.closers = append(b.closers, func() { api.Close() })
	return weir{b, api}, nil
}

func (b *bench) report(r *harness.Report, row string, got outcome) {
	add := func(column string, v harness.Value) { r.Add("remote-state", row, column, v) }
	first := harness.Duration(got.firstResult)
	if b.name == "weir" {
		first = first.AtMost(3)
	}
	if add("kill to first result", first); got.remote >= 0 {
		add("remote at that time", harness.Percent.Of(got.remote))
	}
	add("requests until then", harness.Count.Of(float64(got.firstReads)))
	if got.downloaded > 0 {
		add("kill to all downloaded", harness.Duration(got.downloaded))
	}
	add("most on the disk", harness.Bytes.Of(float64(got.disk)))
	add("rows a second", harness.Count.Of(got.perSecond))
	add("rows per CPU-second", harness.Count.Of(got.perCPU))
	add("checkpoint", harness.Duration(got.checkpoint))
	add("requests", harness.Count.Of(float64(got.traffic.Reads.Load()+got.traffic.Writes.Load())))
	add("downloaded", harness.Bytes.Of(float64(got.traffic.Received.Load())))
	add("uploaded", harness.Bytes.Of(float64(got.traffic.Sent.Load())))
}

// trial identifies an outcome.
type trial struct {
	engine, scene string
	megabytes     int64
}

// compare adds the ratios of an outcome to earlier ones: of Weir to a tenth of the state, and of Flink to Weir.
func compare(r *harness.Report, row string, this trial, all map[trial]outcome) {
	add := func(column string, v harness.Value) { r.Add("remote-state", row, column, v) }
	got := all[this]
	if tenth, ok := all[trial{"weir", this.scene, this.megabytes / 10}]; ok && this.engine == "weir" {
		add("first result / that of a tenth", harness.Times.Of(got.firstResult.Seconds()/tenth.firstResult.Seconds()).AtMost(1.5))
	}
	if own, ok := all[trial{"weir", this.scene, this.megabytes}]; ok && this.engine != "weir" {
		first, rate := harness.Times.Of(got.firstResult.Seconds()/own.firstResult.Seconds()), harness.Times.Of(own.perCPU/got.perCPU)
		if this.engine == "forst" {
			first, rate = first.AtLeast(1), rate.AtLeast(2)
		}
		add("first result / Weir's", first)
		add("Weir's rows per CPU-second / these", rate)
	}
}
