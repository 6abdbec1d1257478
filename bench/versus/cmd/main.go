// Command cmd compares Weir with other engines: see package versus.
package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/bench/versus"
)

var (
	name       = flag.String("suite", "nexmark", "what to compare: "+strings.Join(versus.SuiteNames(), " or "))
	quick      = flag.Bool("quick", false, "few and short runs: less than 10 minutes")
	queries    = flag.String("queries", "", "queries, such as q0,q5; all, if empty")
	engines    = flag.String("engines", "", "engines, such as weir,flink-sql; all, if empty")
	baseline   = flag.String("baseline", "", "a checkout of another commit, which runs as the engines baseline and baseline-sql")
	cores      = flag.Int("cores", 1, "cores of the machine that each engine may use, and the parallelism")
	memory     = flag.Int64("memory", 0, "MiB of memory for each engine's heap; 0 is what the suite needs, 2048 for most")
	rounds     = flag.Int("rounds", 0, "rounds; 0 is 5, or 2 when quick")
	target     = flag.Duration("target", 0, "length of the slowest engine's runs; 0 is 12s, or 2s when quick")
	latency    = flag.Duration("latency", 0, "length of a latency run; 0 is 25s, or 8s for some queries when quick; below 0 for none")
	checkpoint = flag.Duration("checkpoint", 10*time.Second, "from one checkpoint to the next")
	rate       = flag.Int64("rate", 100_000, "events in a second of event time")
)

func main() { harness.Main(run) }

func run(r *harness.Report) error {
	suite, err := versus.SuiteOf(*name)
	if err != nil {
		return err
	}
	if *baseline != "" {
		suite.AddBaseline(*baseline)
	}
	p := &versus.Plan{Rounds: 5, Target: 12 * time.Second, Latency: 25 * time.Second, AllLatencies: true, Checkpoint: *checkpoint, Rate: *rate}
	p.Longest = 3 * time.Minute
	if *quick {
		p.Longest = 30 * time.Second
		p.Rounds, p.Target, p.Latency, p.AllLatencies = 2, 2*time.Second, 8*time.Second, false
	}
	if *rounds > 0 {
		p.Rounds = *rounds
	}
	if *target > 0 {
		p.Target = *target
	}
	if *latency != 0 {
		p.Latency = max(0, *latency)
	}
	if p.Queries, err = suite.Choose(*queries); err != nil {
		return err
	}
	if p.Engines, err = suite.ChooseEngines(*engines); err != nil {
		return err
	}
	if p.Root, err = harness.Root(); err != nil {
		return err
	}
	p.Cores, p.Heap = *cores, cmp.Or(*memory, suite.Memory, versus.DefaultMemory)<<20
	r.Notef("Rounds: %d. Each engine has %d MiB and %d of the cores.", p.Rounds, p.Heap>>20, p.Cores)
	return compare(r, suite, p)
}

func compare(r *harness.Report, suite *versus.Suite, p *versus.Plan) error {
	ctx, stop := harness.Interruptible()
	defer stop()
	for _, b := range suite.Builds {
		fmt.Fprintln(os.Stderr, "building", b.Package)
		build := exec.CommandContext(ctx, "go", "build", "-o", filepath.Join(p.Root, b.Output), b.Package)
		build.Dir, build.Stderr = cmp.Or(b.Checkout, p.Root), os.Stderr
		if err := build.Run(); err != nil {
			return fmt.Errorf("building %s: %w", b.Package, err)
		}
	}
	log, err := os.Create(filepath.Join(os.TempDir(), "weir-"+suite.Name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()
	p.Log = log
	fmt.Fprintln(os.Stderr, "what engines say goes to", log.Name())
	p.Keep = func(sofar *versus.Result) error {
		sofar.Report(r, suite)
		return r.Save()
	}
	result, err := versus.Drive(ctx, suite, p, os.Stderr)
	if result == nil {
		return err
	}
	result.Report(r, suite)
	return errors.Join(err, result.Failed())
}
