package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/weirstream/weir/bench/chart"
	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web/client"
)

// scenes follow each other on one job. Those with a delay come last, since they slow down the checkpoint before the next kill.
var scenes = []scene{
	{name: "large-disk"},
	{name: "fifth", diskShare: 5},
	{name: "large-disk+30ms", delay: 30 * time.Millisecond},
	{name: "fifth+30ms", diskShare: 5, delay: 30 * time.Millisecond},
}

type options struct {
	binary, server, chart string
	megabytes, memory     int64
	after                 time.Duration
	scenes                []scene
	closers               []func()
}

func main() {
	var o options
	flag.StringVar(&o.binary, "node", "bin/node", "the node binary")
	flag.StringVar(&o.server, "s3server", "bin/s3server", "the S3 server's binary")
	flag.StringVar(&o.chart, "chart", "", "an SVG file for the throughput around each recovery")
	flag.Int64Var(&o.megabytes, "state", 5000, "MB of state; it needs five times as much disk")
	flag.Int64Var(&o.memory, "memory", 512, "MiB of memory for state")
	flag.DurationVar(&o.after, "after", time.Minute, "for how long the job is watched after each kill")
	list := flag.String("scenes", "", "the scenes, separated by commas; all by default")
	harness.Main(func(r *harness.Report) (err error) {
		if o.scenes, err = harness.Pick("scene", *list, scenes, func(s scene) string { return s.name }); err != nil {
			return err
		}
		ctx, stop := harness.Interruptible()
		defer stop()
		return run(ctx, r, o)
	})
}

func run(ctx context.Context, r *harness.Report, o options) (err error) {
	b := &bench{options: o, keys: max(o.megabytes*1e6/valueBytes/sampleEvery, 1) * sampleEvery}
	endpoint, stop, err := s3test.Start(o.server)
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
	if b.api, err = client.New(client.Config{Addresses: []string{portblock.Address(b.Port)}}); err != nil {
		return err
	}
	defer b.api.Close()
	if err := b.load(ctx); err != nil {
		return err
	}
	size := harness.Bytes.Of(float64(b.keys * valueBytes))
	lines := chart.Lines{Title: fmt.Sprintf("Recovery of %s of state on an empty node", size), X: "seconds since the kill", Y: "rows a second"}
	add := r.Table("remote-state", "kill to first result", "remote at that time", "kill to all downloaded",
		"most on the disk", "rows a second")
	for _, s := range o.scenes {
		fmt.Fprintln(os.Stderr, s.name)
		got, err := b.recoverIn(ctx, s)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		var downloaded harness.Value
		if got.downloaded > 0 {
			downloaded = harness.Duration(got.downloaded)
		}
		add(fmt.Sprintf("%s, %s", size, s.name), harness.Duration(got.firstResult).AtMost(3), harness.Percent.Of(got.remote), downloaded,
			harness.Bytes.Of(float64(got.disk)), harness.Count.Of(got.lateThroughput()))
		lines.Series = append(lines.Series, chart.LineSeries{Name: s.name, X: got.seconds, Y: got.rows})
	}
	r.Notef("%d MiB of memory for state. All sampled results are exact.", o.memory)
	if o.chart == "" {
		return nil
	}
	return os.WriteFile(o.chart, lines.SVG(), 0o644)
}

// lateThroughput is the mean of the last samples.
func (o *outcome) lateThroughput() (mean float64) {
	const samples = 10
	late := o.rows[max(len(o.rows)-samples, 0):]
	for _, rows := range late {
		mean += rows / float64(len(late))
	}
	return mean
}
