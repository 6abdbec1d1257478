package main

import (
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// rounds is how many incremental checkpoints are taken: enough for runs and files to be merged.
const rounds = 20

type checkpointResult struct {
	// Bytes of the first checkpoint, and the mean and the most of the later ones.
	Whole, Changed, MostChanged float64
	// Stored is the bytes of all files that the last checkpoint consists of.
	Stored float64
	// Mean seconds to change 1 % of the keys, while a checkpoint is written and without any.
	RoundSeconds, PlainSeconds float64
	// Seconds from opening the checkpoint to the end of the first batch, and to open a third of the key groups.
	RestoreSeconds, RescaleSeconds float64
}

func smallCheckpoints(s sizes) result { return checkpoints[[1]int64](s, s.budget()) }

func largeCheckpoints(s sizes) result {
	s.keys = s.largeMB * 1e6 / 128
	return checkpoints[[15]int64](s, s.largeBudget())
}

// subtask checkpoints a table into a directory, as a job's subtask does.
type subtask[V counter] struct {
	*table[V]
	store   checkpoint.Store
	turns   stopwatch
	id      flow.CheckpointID
	lineage []state.SharedFile // of checkpoint id
}

func (t *subtask[V]) file() string { return checkpoint.SharedStateFile(t.id, flow.SubtaskID{}, 1) }

// checkpoint takes the next checkpoint, which another goroutine writes while n records come. It returns the bytes written.
func (t *subtask[V]) checkpoint(n int, next func() int64) float64 {
	t.id++
	snap, written := &state.Snapshot{Compress: true}, make(chan []state.SharedFile, 1)
	t.turns.time(func() {
		t.cold.Share(snap, t.id, t.id-1)
		t.Rows.Snapshot(snap, state.Section{Operator: "op", Name: "sums"})
	})
	// It ends with its file, which is waited for below.
	go func() { written <- t.write(snap) }()
	wrote := func() {
		t.lineage, written = <-written, nil
		t.turns.time(func() { t.cold.Wrote(t.id, t.lineage) })
	}
	feed(n, next, func(keys []int64) {
		if t.turns.time(func() { t.add(keys) }); len(written) > 0 {
			wrote()
		}
	})
	if written != nil {
		wrote()
	}
	return float64(t.lineage[0].Size)
}

// write writes the file of snap, and deletes those that are not needed any more.
func (t *subtask[V]) write(snap *state.Snapshot) []state.SharedFile {
	w := must(t.store.Create(t.file()))
	size, sum, err := snap.WriteFile(w)
	check(err)
	check(w.Commit())
	for _, f := range t.lineage {
		if !slices.Contains(snap.Older(), f) {
			check(t.store.Delete(path.Join(path.Dir(t.file()), f.Name)))
		}
	}
	return snap.Lineage(path.Base(t.file()), size, sum)
}

// restore forgets all, and opens some key groups of the last checkpoint. It returns when it began to.
func (t *subtask[V]) restore(on *state.Cold, own flow.KeyGroupRange) time.Time {
	check(t.cold.Close())
	t.table = newTable[V](on, own)
	start := time.Now()
	f := must(checkpoint.Recovery{Store: t.store, Groups: own}.Open(t.file()))
	defer f.Close()
	check(t.Rows.Restore(&state.Restore{Files: []*state.SnapshotFile{f.SnapshotFile}}, "op", "sums"))
	return start
}

// checkpoints changes 1 % of the keys again and again, with a checkpoint each time, and without any before and after that. It restores the last.
func checkpoints[V counter](s sizes, budget int64) (r result) {
	store := openStore(s, budget)
	defer store.Close()
	t := &subtask[V]{table: newTable[V](s.subtask(store), allGroups), store: must(checkpoint.NewDir(filepath.Join(s.dir, "checkpoints")))}
	t.checkpoint(0, nil) // as a job takes them from its start
	fill(t, s)
	next, some := uniform(s), s.keys/100
	plain := func() {
		start := time.Now()
		feed(rounds/2*some, next, t.add)
		r.PlainSeconds += time.Since(start).Seconds() / rounds
	}
	plain()
	r.Whole = t.checkpoint(some, next)
	start := time.Now()
	for range rounds {
		size := t.checkpoint(some, next)
		r.Changed, r.MostChanged = r.Changed+size/rounds, max(r.MostChanged, size)
	}
	r.RoundSeconds, r.PauseMillis = time.Since(start).Seconds()/rounds, t.turns.longest.Seconds()*1e3
	for _, f := range t.lineage {
		r.Stored += float64(f.Size)
	}
	plain() // the restore undoes it
	start = t.restore(s.subtask(store), allGroups)
	feed(batch, next, t.add)
	r.RestoreSeconds = time.Since(start).Seconds()
	expect(t.sum(), s.keys+(rounds/2+rounds)*some+batch)
	r.RescaleSeconds = time.Since(t.restore(s.subtask(store), flow.Range(1, 3, groups))).Seconds()
	return r
}
