package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/bench/recovery"
)

// The goals for Flink's time divided by Weir's.
const meanGoal, queryGoal, recoveryGoal = 0.7, 0.5, 3

const (
	node, jar, class = "bin/node", "bench/flink/target/bench-flink.jar", "io.weirstream.bench.run.JarJob"
	// The young generation is fixed, because the page faults of one that grows would dominate a short job.
	javaOptions = "-XX:+UseG1GC -Xms2g -Xmx2g -Xmn256m"
)

// query has enough events to outweigh the start of Flink, which varies by seconds.
type query struct {
	name         string
	events, keys int
}

var queries = []query{
	{"q0", 40e6, 0}, {"q1", 30e6, 0}, {"q2", 100e6, 0}, {"q3", 30e6, 0}, {"q5", 1.5e6, 0}, {"q7", 4e6, 0}, {"q8", 25e6, 0},
	{"q11", 1e6, 0}, {"q18", 1e6, 0}, {"q19", 500e3, 0},
	{"source", 160e6, 1000}, {"stateless", 80e6, 1000}, {"sum", 3e6, 100_000}, {"tumbling", 2e6, 100_000},
	{"sliding5", 1e6, 10_000}, {"sliding60", 150e3, 1000}, {"session", 500e3, 100_000},
}

// engines are the commands of Weir and of Flink, without the program's arguments.
var engines = [2][]string{
	{node, "run", "--local", "-Denv.java.opts.taskmanager=" + javaOptions, "-c", class, jar},
	strings.Fields("java " + javaOptions + " -cp " + jar + ":bench/flink/target/lib/* " + class),
}

func main() {
	names := flag.String("queries", "", "the queries, such as q0,sum; all if empty, and none if -scale is 0")
	scale := flag.Float64("scale", 1, "multiplies the number of events")
	kills := flag.Int("kills", 1, "how often a worker of each engine is killed")
	harness.Main(func(r *harness.Report) error {
		picked, err := harness.Pick("query", *names, queries, func(q query) string { return q.name })
		root, rootErr := harness.Root()
		if err := errors.Join(err, rootErr, os.Chdir(root)); err != nil {
			return err
		}
		ctx, stop := harness.Interruptible()
		defer stop()
		if *scale > 0 {
			err = compareSpeed(ctx, r, picked, *scale)
		}
		if *kills > 0 {
			err = errors.Join(err, compareRecovery(ctx, r, root, *kills))
		}
		return err
	})
}

func compareSpeed(ctx context.Context, r *harness.Report, picked []query, scale float64) error {
	if _, err := harness.Output(exec.CommandContext(ctx, "sh", "bench/flink/run.sh", "build")); err != nil {
		return err
	}
	start, err := measureStart(ctx)
	if err != nil {
		return err
	}
	r.Notef("One run each. A job with one event took %.1f CPU-seconds on Weir and %.1f on Flink, which are subtracted.", start[0], start[1])
	add := r.Table("jars", "Weir, events per CPU-second", "Flink", "ratio")
	var ratios []float64
	var failed error
	for _, q := range picked {
		q.events = int(float64(q.events) * scale)
		cpu, err := measure(ctx, q)
		weir, flink := float64(q.events)/(cpu[0]-start[0]), float64(q.events)/(cpu[1]-start[1])
		if err == nil && min(weir, flink) < 0 {
			err = fmt.Errorf("%s is too short to be measured: raise -scale", q.name)
		}
		if failed = errors.Join(failed, err); err != nil {
			continue
		}
		ratios = append(ratios, weir/flink)
		add(q.name, harness.Count.Of(weir), harness.Count.Of(flink), harness.Times.Of(weir/flink).AtLeast(queryGoal))
	}
	if len(ratios) == len(queries) {
		r.Add("jars", "geometric mean", "ratio", harness.Times.Of(harness.GeometricMean(ratios)).AtLeast(meanGoal))
	}
	return failed
}

// measureStart returns the least CPU-seconds of a job with one event. The first run also reads the jars from the disk.
func measureStart(ctx context.Context) ([2]float64, error) {
	const runs = 3
	least := [2]float64{math.Inf(1), math.Inf(1)}
	for range runs {
		cpu, err := measure(ctx, query{"source", 1, 1})
		if err != nil {
			return least, err
		}
		least = [2]float64{min(least[0], cpu[0]), min(least[1], cpu[1])}
	}
	return least, nil
}

// measure returns the CPU-seconds of each engine. Those of a process include the children that it has waited for.
func measure(ctx context.Context, q query) (cpu [2]float64, err error) {
	dir, err := os.MkdirTemp("", "weir-bench-")
	if err != nil {
		return cpu, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	var results [2]string
	for i, engine := range engines {
		c := exec.CommandContext(ctx, engine[0], engine[1:]...)
		c.Args = append(c.Args, q.name, strconv.Itoa(q.events), strconv.Itoa(q.keys), dir)
		if results[i], err = harness.Output(c); err != nil {
			return cpu, fmt.Errorf("%s: %w", q.name, err)
		}
		cpu[i] = (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds()
	}
	if results[0] != results[1] || results[0] == "" {
		return cpu, fmt.Errorf("%s: Weir reports %q, and Flink %q", q.name, results[0], results[1])
	}
	fmt.Fprintf(os.Stderr, "%s: %.1f CPU-seconds on Weir, %.1f on Flink\n", q.name, cpu[0], cpu[1])
	return cpu, nil
}

func compareRecovery(ctx context.Context, r *harness.Report, root string, kills int) error {
	result, err := recovery.Drive(ctx, &recovery.Plan{
		Engines: recovery.JarEngines(root, node), Scenes: recovery.Scenes()[:1], Rounds: kills, Settle: time.Second,
	}, os.Stderr)
	if err != nil {
		return err
	}
	if err := result.Failed(); err != nil {
		return err
	}
	weir := harness.Seconds.Of(result.Engines[0].Samples[recovery.KillToNew]...)
	flink := harness.Seconds.Of(result.Engines[1].Samples[recovery.KillToNew]...)
	r.Table("jars/recovery", "Weir", "Flink", "ratio")("kill -9 of the active worker, to the first new result", weir, flink,
		harness.Times.Of(flink.Median/weir.Median).AtLeast(recoveryGoal))
	return nil
}
