// Command cmd breaks a cluster of nodes on purpose while a job runs on it that checks itself. It ends with status 0 when
// every result came exactly once, with 1 when not, and with 2 when it could not begin.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/weirstream/weir/chaos"
)

// What -short is.
const (
	shortFaults   = 60
	shortDuration = 2 * time.Minute
	shortRound    = 20 * time.Second
)

func main() { os.Exit(run()) }

func run() int {
	o, keep, err := options(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		return 2
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	if o.Node == "" {
		if o.Node, err = build(ctx); err != nil {
			fmt.Fprintln(os.Stderr, "error:", err)
			return 2
		}
	}
	fmt.Printf("seed %d; logs, data and output: %s\n", o.Seed, o.Dir)
	report, err := chaos.Do(ctx, *o)
	if err != nil {
		fmt.Fprintln(os.Stderr, "error:", err)
		return 2
	}
	if err := report.Write(os.Stdout); err != nil {
		return 1
	}
	switch {
	case !report.Right():
		return 1
	case ctx.Err() != nil:
		fmt.Println("interrupted")
		return 1
	case !keep:
		if err := os.RemoveAll(o.Dir); err != nil {
			fmt.Fprintln(os.Stderr, "error:", err)
		}
	}
	return 0
}

func options(args []string) (o *chaos.Options, keep bool, err error) {
	f := flag.NewFlagSet("chaos", flag.ContinueOnError)
	o = &chaos.Options{Out: os.Stdout}
	f.StringVar(&o.Node, "node", "", "the node binary; without it, bin/node is built")
	f.StringVar(&o.Dir, "dir", "", "empty or new directory of logs, data, checkpoints and output; without it, one below the system's for temporary files")
	f.IntVar(&o.Faults, "faults", 300, "how many faults")
	f.DurationVar(&o.Duration, "duration", 10*time.Minute, "over which time they are spread")
	f.Uint64Var(&o.Seed, "seed", 0, "of the plan and of the records; 0 draws one")
	f.IntVar(&o.Nodes, "nodes", 5, "nodes of the cluster; three of them can lead")
	f.IntVar(&o.Slots, "slots", 2, "slots of each node")
	kinds := f.String("kinds", "", "kinds of faults, or how they begin, separated by commas; see -list")
	f.StringVar(&o.Network, "network", chaos.NetAuto, "auto, netns (as root), proxy, or plain for no faults of the network")
	f.Int64Var(&o.Rate, "rate", 3000, "records a second")
	f.Int64Var(&o.Keys, "keys", 200, "keys of the records")
	f.DurationVar(&o.Round, "round", time.Minute, "how long one job would run if nothing failed; then its output is compared, and the next begins")
	f.Func("D", "a setting of all nodes, key=value; can be given again", func(v string) error {
		o.Settings = append(o.Settings, v)
		return nil
	})
	f.BoolVar(&o.Programs, "programs", true, "hand every other job to the cluster as a program, instead of running the one of the nodes")
	f.StringVar(&o.Jar, "jar", "", "run the class Ledger of this Flink jar in every round; see make chaos-jars")
	f.BoolVar(&o.Disk, "disk", true, "give half of the jobs more state than there is memory for, on disk, with incremental checkpoints; nodes recover from local copies")
	f.BoolVar(&o.Unaligned, "unaligned", false, "give two thirds of the jobs a slow sink and unaligned checkpoints")
	f.BoolVar(&o.Secure, "secure", false, "give the cluster a secret and encryption at rest, and call it as a user with a named token")
	f.BoolVar(&o.Damage, "damage", false, "also damage stored files, clone nodes, block logs, and run an operator's commands")
	f.BoolVar(&o.Tables, "tables", false, "also run statements on materialized tables and queries, and check the tables at the end")
	short := f.Bool("short", false, fmt.Sprintf("%d faults over %v, rounds of %v", shortFaults, shortDuration, shortRound))
	f.BoolVar(&keep, "keep", false, "keep the directory even when all went right")
	list := f.Bool("list", false, "list the kinds of faults")
	if err := f.Parse(args); err != nil {
		return nil, false, err
	}
	if f.NArg() > 0 {
		return nil, false, fmt.Errorf("it takes flags only, and got %s", strings.Join(f.Args(), " "))
	}
	if *list {
		for _, k := range chaos.Kinds() {
			fmt.Printf("%-24s %s\n", k.Name, k.Doc)
		}
		return nil, false, flag.ErrHelp
	}
	given := map[string]bool{}
	f.Visit(func(f *flag.Flag) { given[f.Name] = true })
	if *short {
		o.Faults, o.Duration, o.Round = either(given["faults"], o.Faults, shortFaults), either(given["duration"], o.Duration, shortDuration), either(given["round"], o.Round, shortRound)
	}
	if *kinds != "" {
		o.Kinds = strings.Split(*kinds, ",")
	}
	for o.Seed == 0 {
		o.Seed = uint64(rand.Uint32())
	}
	return o, keep, directory(o)
}

// either is what was given, else the value of -short.
func either[T any](given bool, value, short T) T {
	if given {
		return value
	}
	return short
}

// directory makes o.Dir, which must be empty: what is in it is removed in the end.
func directory(o *chaos.Options) (err error) {
	if o.Dir == "" {
		o.Dir, err = os.MkdirTemp("", "weir-chaos-")
		return err
	}
	if err := os.MkdirAll(o.Dir, 0o755); err != nil {
		return err
	}
	entries, err := os.ReadDir(o.Dir)
	if err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty", o.Dir)
	}
	return err
}

// build makes bin/node.
func build(ctx context.Context) (string, error) {
	node, err := filepath.Abs(filepath.Join("bin", "node"))
	if err != nil {
		return "", err
	}
	c := exec.CommandContext(ctx, "go", "build", "-trimpath", "-o", node, "github.com/weirstream/weir/cmd/node")
	c.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := c.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building the node: %w\n%s", err, out)
	}
	return node, nil
}
