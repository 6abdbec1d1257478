package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/weirstream/weir/internal/launch"
)

// options are the command's flags.
type options struct {
	node, python    string
	rows, count     int
	interval, limit time.Duration
}

// setup is an engine with its settings.
type setup struct {
	name     string
	flink    bool
	settings []string
}

const (
	unaligned  = "execution.checkpointing.unaligned.enabled=true"
	debloating = "taskmanager.network.memory.buffer-debloat.enabled=true"
)

// pairs lists what is compared. The goal of each is that Weir is no slower.
var pairs = [][2]setup{
	{{"Weir, default", false, nil}, {"Flink, debloating", true, []string{debloating}}},
	{{"Weir, unaligned", false, []string{unaligned}}, {"Flink, unaligned", true, []string{unaligned}}},
}

func main() {
	var o options
	flag.StringVar(&o.node, "node", "bin/node", "Weir's binary")
	flag.StringVar(&o.python, "python", "", "a Python that has apache-flink; without it Flink is left out")
	flag.IntVar(&o.rows, "rows", 600_000, "rows of the input; the job must not reach their end")
	flag.IntVar(&o.count, "checkpoints", 7, "checkpoints to measure in each case")
	flag.DurationVar(&o.interval, "interval", 3*time.Second, "between checkpoints")
	flag.DurationVar(&o.limit, "limit", 55*time.Second, "longest time for one case, including its start")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, &o)
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "checkpoints:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o *options) (err error) {
	dir, err := os.MkdirTemp("", "weir-checkpoints-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	script, err := writeJob(dir, o.rows)
	if err != nil {
		return err
	}
	launcher := launch.New()
	defer launcher.Close()
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	rows, verdicts := "checkpoints under backpressure\tcompleted\tmedian\tlongest\tmedian as reported\tin flight\n", ""
	for i, pair := range pairs {
		var medians []time.Duration
		for k, s := range pair {
			if s.flink && o.python == "" {
				continue
			}
			fmt.Fprintln(os.Stderr, "running", s.name)
			m, err := measure(ctx, launcher, o, s, script, filepath.Join(dir, fmt.Sprint("case-", i, "-", k)))
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			medians = append(medians, m.median())
			rows += fmt.Sprintf("%s\t%d\t%v\t%v\t%v\t%d KB\n",
				s.name, len(m.durations), m.median(), m.longest(), m.reported[len(m.reported)/2], m.inFlight>>10)
		}
		if len(medians) == 2 {
			goal := "met"
			if medians[0] > medians[1] {
				goal = "missed"
			}
			ratio := float64(medians[0]) / float64(medians[1])
			verdicts += fmt.Sprintf("%s takes %.2f times as long as %s; the goal of at most 1 is %s\n", pair[0].name, ratio, pair[1].name, goal)
		}
	}
	if _, err := fmt.Fprint(table, rows, verdicts); err != nil {
		return err
	}
	return table.Flush()
}
