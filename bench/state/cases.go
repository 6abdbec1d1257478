package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/heapgoal"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	_ "github.com/weirstream/weir/state/disk/pebbledb" // registers the backend
	"github.com/weirstream/weir/timeservice"
)

// result is what a case has measured.
type result struct {
	Micros      float64 // for each record
	PauseMillis float64 // of the longest batch
	Resident    int64   // bytes at the peak, above what the process began with
	checkpointResult
}

type benchCase struct {
	name       string
	perBackend bool
	run        func(s sizes) result
}

var cases = []benchCase{
	{"plain-uniform", false, func(s sizes) result { return onPlainPebble(s, uniform(s)) }},
	{"uniform", true, func(s sizes) result { return onDisk(s, s.budget(), uniform(s)) }},
	{"plain-zipf", false, func(s sizes) result { return onPlainPebble(s, zipf(s)) }},
	{"zipf", true, func(s sizes) result { return onDisk(s, s.budget(), zipf(s)) }},
	{"heap", false, func(s sizes) result { return count(newTable[[1]int64](nil, allGroups), s, uniform(s)) }},
	{"fits", true, func(s sizes) result { return onDisk(s, 16*s.budget(), uniform(s)) }},
	{"checkpoints", true, smallCheckpoints},
	{"large", true, largeCheckpoints},
	{"list", true, longList},
}

func measure(run func(s sizes) result, s sizes) result {
	before := harness.PeakResident()
	r := run(s)
	r.Resident = harness.PeakResident() - before
	return r
}

// stopwatch times the turns of a subtask.
type stopwatch struct{ longest time.Duration }

func (w *stopwatch) time(turn func()) {
	start := time.Now()
	cpu := harness.CPUOf(turn)
	// The clock also counts other processes, and processor time also counts other threads: the lesser is nearer to the pause.
	w.longest = max(w.longest, min(cpu, time.Since(start)))
}

func uniform(s sizes) func() int64 {
	r := rand.New(rand.NewPCG(1, 2))
	return func() int64 { return r.Int64N(int64(s.keys)) }
}

// zipf scatters the ranks over the keys: frequent keys are no neighbours.
func zipf(s sizes) func() int64 {
	const prime = 2654435761
	z := rand.NewZipf(rand.New(rand.NewPCG(1, 2)), 1.1, 1, uint64(s.keys-1))
	return func() int64 { return int64(z.Uint64() * prime % uint64(s.keys)) }
}

// feed gives n keys to take, in batches.
func feed(n int, next func() int64, take func(keys []int64)) {
	for keys := make([]int64, batch); n > 0; n -= batch {
		keys = keys[:min(n, batch)]
		for i := range keys {
			keys[i] = next()
		}
		take(keys)
	}
}

// fill creates the keys a few key groups at a time, which is the quickest way onto a disk.
func fill(c counters, s sizes) {
	const together = 8 // key groups
	k, pass := int64(-1), 0
	feed(s.keys, func() int64 {
		for {
			if k++; k == int64(s.keys) {
				k, pass = 0, pass+1
			}
			if flow.KeyGroup(intKey.Hash(&k), groups)/together == pass {
				return k
			}
		}
	}, c.create)
}

func expect(got int64, want int) {
	if got != int64(want) {
		panic(fmt.Sprintf("the state counts %d records of %d", got, want))
	}
}

// count fills c, warms it up with half as many records as are timed, and times them.
func count(c counters, s sizes, next func() int64) result {
	fill(c, s)
	feed(s.records/2, next, c.add)
	var turns stopwatch
	total := harness.CPUOf(func() { // of all threads, so flushes, compactions and the collector count
		feed(s.records, next, func(keys []int64) { turns.time(func() { c.add(keys) }) })
	})
	total -= harness.CPUOf(func() { feed(s.records, next, func([]int64) {}) })
	expect(c.sum(), s.keys+s.records/2+s.records)
	return result{Micros: total.Seconds() * 1e6 / float64(s.records), PauseMillis: turns.longest.Seconds() * 1e3}
}

func onPlainPebble(s sizes, next func() int64) result {
	db := openBare(s)
	defer db.Close()
	s.records /= 20
	return count(db, s, next)
}

func openStore(s sizes, budget int64) *disk.Store {
	heapgoal.Set() // as a node does
	return must(disk.Open(filepath.Join(s.dir, "state"), budget))
}

func (s sizes) subtask(store *disk.Store) *state.Cold { return must(store.SubtaskOn(s.backend)) }

func onDisk(s sizes, budget int64, next func() int64) result {
	store := openStore(s, budget)
	defer store.Close()
	return count(newTable[[1]int64](s.subtask(store), allGroups), s, next)
}

// save writes a snapshot into a file.
func save(s sizes, snap *state.Snapshot) (f *os.File, size int64) {
	f = must(os.CreateTemp(s.dir, "snapshot"))
	size, _, err := snap.WriteFile(f)
	check(err)
	return f, size
}

// function is a process function with one key and a list of 128 bytes an element.
type function struct {
	*state.KeyedBackend[int64]
	scope state.Scope
	key   int64
	list  state.List[[16]int64]
}

func (f *function) StateBackend() *state.Backend { return &f.Backend }
func (f *function) StateScope() *state.Scope     { return &f.scope }

func (f *function) record() *function {
	f.At(&f.scope, intKey.Hash(&f.key), &f.key)
	return f
}

func openFunction(cold *state.Cold, from *state.Restore) *function {
	f := &function{KeyedBackend: state.NewBackend(intKey, allGroups, groups, timeservice.Wall{})}
	f.Cool(cold)
	check(f.Restore(from, "op"))
	f.list = state.NewList[[16]int64](f, "list")
	check(f.Err())
	return f
}

// longList appends to the list of one key, takes a checkpoint, restores it, and reads the list.
func longList(s sizes) (r result) {
	store := openStore(s, s.budget())
	defer store.Close()
	cold, n := s.subtask(store), s.listMiB<<20/128
	f := openFunction(cold, nil)
	r.Micros = harness.CPUOf(func() {
		for i := range int64(n) {
			f.list.Append(f.record(), [16]int64{i})
		}
	}).Seconds() * 1e6 / float64(n)
	snap := &state.Snapshot{Compress: true}
	f.Snapshot(snap, "op")
	file, size := save(s, snap)
	defer file.Close()
	check(cold.Close())
	f = openFunction(s.subtask(store), &state.Restore{Files: []*state.SnapshotFile{must(state.OpenSnapshot("list", file, size))}})
	read := 0
	for e := range f.list.All(f.record()) {
		expect(e[0], read)
		read++
	}
	expect(int64(read), n)
	return r
}
