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
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/weirstream/weir/state/disk"
)

// sizes says how large the cases are.
type sizes struct {
	keys, records    int
	listMiB, largeMB int
	dir, backend     string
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
	flag.IntVar(&s.records, "records", 0, "records that are timed (default: one for each key; plain Pebble takes a twentieth)")
	flag.IntVar(&s.listMiB, "list", 1024, "MiB of list state under one key")
	flag.IntVar(&s.largeMB, "large", 5000, "MB of state for incremental checkpoints and restarts, in keys and values of 128 bytes; it needs four times as much disk")
	flag.StringVar(&s.dir, "dir", os.TempDir(), "directory for state and checkpoints")
	flag.StringVar(&s.backend, "backend", disk.Pebble, "with -case: the state backend")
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

var backends = []string{disk.Pebble, disk.Runs}

func runAll(s sizes) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	results := map[string]map[string]result{disk.Pebble: {}, disk.Runs: {}}
	for _, c := range cases {
		var r result
		for i, backend := range backends {
			if i == 0 || c.perBackend {
				cmd := exec.Command(self, slices.Concat(os.Args[1:], []string{"-case", c.name, "-backend", backend})...)
				cmd.Stderr = os.Stderr
				out, err := cmd.Output()
				if err = errors.Join(err, json.Unmarshal(out, &r)); err != nil {
					return fmt.Errorf("case %s on %s: %w", c.name, backend, err)
				}
			}
			results[backend][c.name] = r
		}
	}
	return report(os.Stdout, s, results)
}

// byCase is the results of one backend.
type byCase = map[string]result

// line is a line of the report. A goal of 0 is none.
type line struct {
	what     string
	value    func(r byCase) float64
	relation string
	goal     float64
}

func lines(s sizes) []line {
	large := fmt.Sprintf("%.1f GB", float64(s.largeMB)/1e3)
	micros := func(name string) func(byCase) float64 { return func(r byCase) float64 { return r[name].Micros } }
	speedup := func(name, over string) func(byCase) float64 {
		return func(r byCase) float64 { return r[over].Micros / r[name].Micros }
	}
	resident := func(name string, budget int64) func(byCase) float64 {
		return func(r byCase) float64 { return float64(r[name].Resident) / float64(budget) }
	}
	pause := func(name string) func(byCase) float64 { return func(r byCase) float64 { return r[name].PauseMillis } }
	return []line{
		{what: "uniform keys, CPU µs per record", value: micros("uniform")},
		{what: "Zipf 1.1, CPU µs per record", value: micros("zipf")},
		{what: "uniform keys, speed / plain Get and Set", value: speedup("uniform", "plain-uniform")},
		{"Zipf 1.1, speed / plain Get and Set", speedup("zipf", "plain-zipf"), "≥", 10},
		{"state that fits, speed / heap", speedup("fits", "heap"), "≥", 0.8},
		{what: "checkpoint bytes per key", value: func(r byCase) float64 { return r["checkpoints"].Stored / float64(s.keys) }},
		{what: "uploaded when 1 % of " + large + " changes, %",
			value: func(r byCase) float64 { return 100 * r["large"].Changed / r["large"].Whole }},
		{what: "throughput with these checkpoints, %",
			value: func(r byCase) float64 { return 100 * r["large"].PlainSeconds / r["large"].RoundSeconds }},
		{"restore of " + large + ", s", func(r byCase) float64 { return r["large"].RestoreSeconds }, "≤", 3},
		{what: "restore of a third of it, s", value: func(r byCase) float64 { return r["large"].RescaleSeconds }},
		{"resident memory / budget, " + large, resident("large", s.largeBudget()), "≤", 1.15},
		{"resident memory / budget, uniform keys", resident("uniform", s.budget()), "≤", 1.15},
		{"resident memory / budget, checkpoints", resident("checkpoints", s.budget()), "≤", 1.15},
		{fmt.Sprintf("resident memory / budget, list of %d MiB", s.listMiB), resident("list", s.budget()), "≤", 1.15},
		{"longest pause, uniform keys, ms", pause("uniform"), "≤", 50},
		{"longest pause, checkpoints, ms", pause("checkpoints"), "≤", 50},
		{"longest pause, " + large + ", ms", pause("large"), "≤", 50},
	}
}

func report(out io.Writer, s sizes, results map[string]byCase) error {
	fmt.Fprintf(out, "%d int64 keys, a budget of %d MiB\n", s.keys, s.budget()>>20)
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(w, "what\t%s\tgoal\n", strings.Join(backends, "\t"))
	for _, l := range lines(s) {
		fmt.Fprint(w, l.what)
		for _, backend := range backends {
			got := l.value(results[backend])
			if fmt.Fprintf(w, "\t%.2f", got); l.relation == "≥" && got < l.goal || l.relation == "≤" && got > l.goal {
				fmt.Fprint(w, " missed")
			}
		}
		if fmt.Fprint(w, "\t"); l.goal > 0 {
			fmt.Fprint(w, l.relation, " ", l.goal)
		}
		fmt.Fprintln(w)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "With uniform keys, pebble takes %.2f times the CPU of runs.\n",
		results[disk.Pebble]["uniform"].Micros/results[disk.Runs]["uniform"].Micros)
	return err
}
