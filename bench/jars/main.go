package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/bench/recovery"
)

// The goals for Flink's time divided by Weir's.
const meanGoal, queryGoal, recoveryGoal = 1, 0.8, 3

// extremeGoals are those of the queries that are not in the mean.
var extremeGoals = map[string]float64{"large": 1, "shuffles": 1 / 1.3}

const (
	node, jar, class = "bin/node", "bench/flink/target/bench-flink.jar", "io.weirstream.bench.run.JarJob"
	// The young generation is fixed, because the page faults of one that grows would dominate a short job.
	javaOptions = "-XX:+UseG1GC -Xms2g -Xmx8g -Xmn256m"
	// smallHeap is a fifth of the state of the query large, whose events reach 2.7 million keys with 500 bytes each.
	smallHeap = "-XX:+UseG1GC -Xms256m -Xmx256m -XX:MaxDirectMemorySize=1g"
)

// query has events for about a minute, so that it seldom has to run again with more.
type query struct {
	name         string
	events, keys int64
}

var queries = []query{
	{"q0", 680e6, 0}, {"q1", 620e6, 0}, {"q2", 680e6, 0}, {"q3", 280e6, 0}, {"q5", 16e6, 0}, {"q7", 75e6, 0}, {"q8", 360e6, 0},
	{"q11", 38e6, 0}, {"q18", 16e6, 0}, {"q19", 13e6, 0},
	{"source", 4.5e9, 1000}, {"stateless", 2e9, 1000}, {"sum", 130e6, 100_000}, {"tumbling", 55e6, 100_000},
	{"sliding5", 26e6, 10_000}, {"sliding60", 3e6, 1000}, {"session", 5e6, 100_000},
	{"large", 4e6, 5e6}, {"shuffles", 2e6, 1000},
}

// engines returns the commands of Weir and of Flink, without the program's arguments.
func (q query) engines() [2][]string {
	options := javaOptions
	if q.name == "large" {
		options = smallHeap
	}
	return [2][]string{
		{node, "run", "--local", "-Denv.java.opts.taskmanager=" + options, "-c", class, jar},
		strings.Fields("java " + options + " -cp " + jar + ":bench/flink/target/lib/* " + class),
	}
}

func main() {
	names := flag.String("queries", "", "the queries, such as q0,sum; all if empty, and none if -scale is 0")
	scale := flag.Float64("scale", 1, "multiplies the number of events")
	seconds := flag.Float64("seconds", 60, "a query gets more events until it takes Weir so long")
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
			err = compareSpeed(ctx, r, picked, *scale, *seconds)
		}
		if *kills > 0 {
			err = errors.Join(err, compareRecovery(ctx, r, root, *kills))
		}
		return err
	})
}

func compareSpeed(ctx context.Context, r *harness.Report, picked []query, scale, seconds float64) error {
	if _, err := harness.Output(exec.CommandContext(ctx, "sh", "bench/flink/run.sh", "build")); err != nil {
		return err
	}
	start, err := measureStart(ctx)
	if err != nil {
		return err
	}
	r.Notef("One run each, at the same time. A job with one event took %.1f CPU-seconds on Weir and %.1f on Flink, which are subtracted.",
		start[0], start[1])
	add := r.Table("jars", "Weir, events per CPU-second", "Flink", "ratio", "Weir's run", "Flink's run")
	var ratios []float64
	var failed error
	for _, q := range picked {
		q.events = int64(float64(q.events) * scale)
		events, onWeir, onFlink, err := measure(ctx, q, seconds)
		weir, flink := events/(onWeir.cpu-start[0]), events/(onFlink.cpu-start[1])
		if err == nil && min(weir, flink) < 0 {
			err = fmt.Errorf("%s is too short to be measured: raise -seconds", q.name)
		}
		if failed = errors.Join(failed, err); err != nil {
			continue
		}
		goal, extreme := extremeGoals[q.name]
		if !extreme {
			goal, ratios = queryGoal, append(ratios, weir/flink)
		}
		add(q.name, harness.Count.Of(weir), harness.Count.Of(flink), harness.Times.Of(weir/flink).AtLeast(goal),
			harness.Seconds.Of(onWeir.seconds), harness.Seconds.Of(onFlink.seconds))
	}
	if len(ratios) == len(queries)-len(extremeGoals) {
		r.Add("jars", "geometric mean", "ratio", harness.Times.Of(harness.GeometricMean(ratios)).AtLeast(meanGoal))
	}
	return failed
}

// measureStart returns the least CPU-seconds of a job with one event. The first run also reads the jars from the disk.
func measureStart(ctx context.Context) ([2]float64, error) {
	const runs = 3
	least := [2]float64{math.Inf(1), math.Inf(1)}
	for range runs {
		_, weir, flink, err := measure(ctx, query{"source", 1, 1}, 0)
		if err != nil {
			return least, err
		}
		least = [2]float64{min(least[0], weir.cpu), min(least[1], flink.cpu)}
	}
	return least, nil
}

// outcome is that of one run. The CPU-seconds of a process include the children that it has waited for.
type outcome struct {
	result       string
	cpu, seconds float64
}

func (q query) run(ctx context.Context, engine []string) (o outcome, err error) {
	dir, err := os.MkdirTemp("", "weir-bench-")
	if err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	c, begun := exec.CommandContext(ctx, engine[0], engine[1:]...), time.Now()
	c.Args = append(c.Args, q.name, fmt.Sprint(q.events), fmt.Sprint(q.keys), dir)
	result, err := harness.Output(c)
	if err != nil {
		return o, fmt.Errorf("%s: %w", q.name, err)
	}
	return outcome{result, (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds(), time.Since(begun).Seconds()}, nil
}

// runBoth runs the engines at the same time. The speed of a shared host drifts from minute to minute by more than they differ.
func (q query) runBoth(ctx context.Context) (weir, flink outcome, err error) {
	var running sync.WaitGroup
	var flinkErr error
	running.Go(func() { flink, flinkErr = q.run(ctx, q.engines()[1]) })
	weir, err = q.run(ctx, q.engines()[0])
	running.Wait()
	return weir, flink, errors.Join(err, flinkErr)
}

// measure adds events to the query until it takes Weir so many seconds.
func measure(ctx context.Context, q query, seconds float64) (events float64, weir, flink outcome, err error) {
	// About warmUp seconds of a run do not grow with its events. The margin usually spares a third run.
	const warmUp, margin = 6, 1.2
	weir, flink, err = q.runBoth(ctx)
	for err == nil && weir.seconds < seconds {
		q.events = int64(math.Ceil(float64(q.events) * margin * seconds / max(weir.seconds-warmUp, weir.seconds/3)))
		weir, flink, err = q.runBoth(ctx)
	}
	if err == nil && (weir.result != flink.result || weir.result == "") {
		err = fmt.Errorf("%s: Weir reports %q, and Flink %q", q.name, weir.result, flink.result)
	}
	if err == nil {
		fmt.Fprintf(os.Stderr, "%s, %d events: %.1f CPU-seconds on Weir, %.1f on Flink\n", q.name, q.events, weir.cpu, flink.cpu)
	}
	return float64(q.events), weir, flink, err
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
