package main

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"

	"github.com/weirstream/weir/bench/internal/harness"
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
	some := flag.String("cases", "", "the cases, separated by commas; all by default")
	harness.Main(func(r *harness.Report) error {
		s.records = cmp.Or(s.records, s.keys)
		switch {
		case s.keys < 20*batch || s.records < 20*batch || s.listMiB < 1 || s.largeMB < 1:
			return fmt.Errorf("-keys and -records must be %d at least, and -list and -large 1", 20*batch)
		case *one != "":
			return runOne(*one, s)
		}
		picked, err := harness.Pick("case", *some, cases, func(c benchCase) string { return c.name })
		if err != nil {
			return err
		}
		return runAll(r, s, picked)
	})
}

func runOne(name string, s sizes) (err error) {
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

func runAll(r *harness.Report, s sizes, picked []benchCase) error {
	results := map[string]map[string]result{disk.Pebble: {}, disk.Runs: {}}
	for _, c := range picked {
		var got result
		for i, backend := range backends {
			if i == 0 || c.perBackend {
				if err := harness.Child(&got, "-case", c.name, "-backend", backend); err != nil {
					return fmt.Errorf("case %s on %s: %w", c.name, backend, err)
				}
			}
			results[backend][c.name] = got
		}
	}
	r.Notef("The counters have %s keys and a budget of %d MiB. The large state has %s, and the list %d MiB.",
		harness.Count.Of(float64(s.keys)), s.budget()>>20, harness.Bytes.Of(1e6*float64(s.largeMB)), s.listMiB)
	for _, backend := range backends {
		report(func(row string, v harness.Value) { r.Add("state", row, backend, v) }, s, results[backend])
	}
	if runs, ok := results[disk.Runs]["uniform"]; ok {
		ratio := results[disk.Pebble]["uniform"].Micros / runs.Micros
		r.Add("state", "uniform keys: CPU / that of runs", disk.Pebble, harness.Times.Of(ratio).AtMost(2))
	}
	return nil
}

// report adds the figures of one backend, from the results of the cases that have run.
func report(add func(row string, v harness.Value), s sizes, r map[string]result) {
	speedup := func(name, over string) harness.Value {
		if r[name].Micros == 0 || r[over].Micros == 0 {
			return harness.Value{}
		}
		return harness.Times.Of(r[over].Micros / r[name].Micros)
	}
	bounds := func(row string, got result, budget int64) {
		add(row+": resident memory / budget", harness.Times.Of(float64(got.Resident)/float64(budget)).AtMost(1.15))
		if got.PauseMillis > 0 {
			add(row+": longest pause", harness.Seconds.Of(got.PauseMillis/1e3).AtMost(0.05))
		}
	}
	if got, ok := r["uniform"]; ok {
		add("uniform keys: CPU per record", harness.Seconds.Of(got.Micros/1e6))
		add("uniform keys: speed / Pebble's Get and Set", speedup("uniform", "plain-uniform"))
		bounds("uniform keys", got, s.budget())
	}
	if got, ok := r["zipf"]; ok {
		add("Zipf keys: CPU per record", harness.Seconds.Of(got.Micros/1e6))
		add("Zipf keys: speed / Pebble's Get and Set", speedup("zipf", "plain-zipf").AtLeast(10))
	}
	add("state that fits in memory: speed / heap", speedup("fits", "heap").AtLeast(0.8))
	if got, ok := r["checkpoints"]; ok {
		add("with checkpoints: stored per key", harness.Bytes.Of(got.Stored/float64(s.keys)))
		bounds("with checkpoints", got, s.budget())
	}
	if got, ok := r["large"]; ok {
		add("large state: uploaded when 1 % changes", harness.Percent.Of(got.Changed/got.Whole))
		add("large state: throughput with these checkpoints", harness.Percent.Of(got.PlainSeconds/got.RoundSeconds))
		add("large state: restore", harness.Seconds.Of(got.RestoreSeconds).AtMost(3))
		add("large state: restore of a third", harness.Seconds.Of(got.RescaleSeconds))
		bounds("large state", got, s.largeBudget())
	}
	if got, ok := r["list"]; ok {
		bounds("list", got, s.budget())
	}
}
