package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime/pprof"
	"text/tabwriter"
)

// sizes says how large the cases are.
type sizes struct {
	keys, records    int
	listMiB, largeMB int
	dir              string
}

// keyBytes is the memory that an int64 key with an int64 value takes on the heap.
const keyBytes = 30

// budget is memory for a quarter of the keys, in bytes.
func (s sizes) budget() int64 { return max(int64(s.keys)*keyBytes/4, 4<<20) }

// largeBudget is memory for a tenth of the large state, in bytes: for 5 GB about a node's default.
func (s sizes) largeBudget() int64 { return max(int64(s.largeMB)*1e6/10, 4<<20) }

func main() {
	var s sizes
	flag.IntVar(&s.keys, "keys", 10_000_000, "number of int64 keys; there is memory for a quarter of them")
	flag.IntVar(&s.records, "records", 0, "records that are timed (default: one for each key; bare Pebble takes a twentieth)")
	flag.IntVar(&s.listMiB, "list", 1024, "MiB of list state under one key")
	flag.IntVar(&s.largeMB, "large", 5000, "MB of state for incremental checkpoints and restarts, in keys and values of 128 bytes; it needs four times as much disk")
	flag.StringVar(&s.dir, "dir", os.TempDir(), "directory for state and checkpoints")
	one := flag.String("case", "", "run this case alone and print it as JSON")
	profile := flag.String("cpuprofile", "", "with -case: write a CPU profile to this file")
	flag.Parse()
	if s.records == 0 {
		s.records = s.keys
	}
	var err error
	switch {
	case s.keys < 20*batch || s.records < 20*batch || s.listMiB < 1 || s.largeMB < 1:
		err = fmt.Errorf("-keys and -records must be %d at least, and -list and -large 1", 20*batch)
	case *one != "":
		err = runOne(*one, s, *profile)
	default:
		err = runAll(s)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench-state:", err)
		os.Exit(1)
	}
}

func runOne(name string, s sizes, profile string) (err error) {
	if profile != "" {
		f, err := os.Create(profile)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := pprof.StartCPUProfile(f); err != nil {
			return err
		}
		defer pprof.StopCPUProfile()
	}
	var names []string
	for _, c := range cases {
		if names = append(names, c.name); c.name != name {
			continue
		}
		if s.dir, err = os.MkdirTemp(s.dir, "bench-state-"); err != nil {
			return err
		}
		defer os.RemoveAll(s.dir)
		return json.NewEncoder(os.Stdout).Encode(measure(c.run, s))
	}
	return fmt.Errorf("there is no case %q: take one of %q", name, names)
}

func runAll(s sizes) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	results := map[string]result{}
	for _, c := range cases {
		cmd := exec.Command(self, append([]string{"-case", c.name}, os.Args[1:]...)...)
		cmd.Stderr = os.Stderr
		var r result
		out, err := cmd.Output()
		if err = errors.Join(err, json.Unmarshal(out, &r)); err != nil {
			return fmt.Errorf("case %s: %w", c.name, err)
		}
		results[c.name] = r
	}
	return report(os.Stdout, s, results)
}

func report(out io.Writer, s sizes, r map[string]result) error {
	const mib = 1 << 20
	budget := float64(s.budget()) / mib
	fmt.Fprintf(out, "%d int64 keys, a budget of %.0f MiB; µs are processor time, s and ms the clock's\n", s.keys, budget)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "what\tmeasured\tresult\tgoal\t")
	row := func(what, measured string, got float64, unit, relation string, goal float64) {
		verdict := "met"
		if relation == "≥" && got < goal || relation == "≤" && got > goal {
			verdict = "missed"
		}
		fmt.Fprintf(w, "%s\t%s\t%.2f %s\t%s %g\t%s\n", what, measured, got, unit, relation, goal, verdict)
	}
	rate := func(what string, ours, other, goal float64) {
		row(what, fmt.Sprintf("%.3f against %.3f µs a record", ours, other), other/ours, "×", "≥", goal)
	}
	resident := func(what, name string) {
		took := float64(r[name].Resident) / mib
		row("resident memory / budget, "+what, fmt.Sprintf("%.0f MiB", took), took/budget, "×", "≤", 1.15)
	}
	rate("uniform keys / bare Pebble", r["uniform"].Micros, r["pebble-uniform"].Micros, 5)
	rate("Zipf 1.1 / bare Pebble", r["zipf"].Micros, r["pebble-zipf"].Micros, 20)
	rate("state that fits / heap", r["fits"].Micros, r["heap"].Micros, 0.8)
	c, large := r["large"], fmt.Sprintf("%.1f GB", float64(s.largeMB)/1e3)
	row("uploaded when 1 % of "+large+" has changed", fmt.Sprintf("%.0f of %.0f MiB, at most %.0f", c.Changed/mib, c.Whole/mib, c.MostChanged/mib), 100*c.Changed/c.Whole, "%", "≤", 5)
	row("throughput with these checkpoints", fmt.Sprintf("%.2f against %.2f s for 1 %%", c.RoundSeconds, c.PlainSeconds), 100*c.PlainSeconds/c.RoundSeconds, "%", "≥", 90)
	row("restart with "+large+", to the first batch", fmt.Sprintf("a third of it: %.2f s", c.RescaleSeconds), c.RestoreSeconds, "s", "≤", 3)
	row("resident memory / budget, "+large, fmt.Sprintf("%d of %d MiB", c.Resident/mib, s.largeBudget()/mib), float64(c.Resident)/float64(s.largeBudget()), "×", "≤", 1.15)
	resident("uniform keys", "uniform")
	resident("checkpoints and restore", "checkpoints")
	resident(fmt.Sprintf("a list of %d MiB", s.listMiB), "list")
	row("longest pause, uniform keys", fmt.Sprintf("a batch of %d records", batch), r["uniform"].PauseMillis, "ms", "≤", 20)
	row("longest pause, checkpoints", "a batch, a barrier or the end of an upload", r["checkpoints"].PauseMillis, "ms", "≤", 20)
	row("longest pause, "+large, "the same", c.PauseMillis, "ms", "≤", 20)
	return w.Flush()
}
