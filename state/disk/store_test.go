package disk_test

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

const groups = 16

var all = flow.KeyGroupRange{From: 0, To: groups}

func open(t *testing.T) *disk.Store {
	t.Helper()
	s, err := disk.Open(filepath.Join(t.TempDir(), "state"), disk.MinBudget)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// rig is a table that is mostly on disk, beside a plain map that does the same.
type rig[K comparable, V comparable] struct {
	t     *testing.T
	store *disk.Store
	cold  *state.Cold
	key   codec.Key[K]
	table *state.Table[K, V]
	model map[K]V
}

func newRig[K comparable, V comparable](t *testing.T, store *disk.Store) *rig[K, V] {
	key, err := codec.KeyFor[K]()
	if err != nil {
		t.Fatal(err)
	}
	r := &rig[K, V]{t: t, store: store, key: key, model: map[K]V{}}
	r.open(nil)
	return r
}

// open makes the table anew, from a snapshot if there is one.
func (r *rig[K, V]) open(from *state.Restore) {
	r.t.Helper()
	if r.cold != nil {
		if err := r.cold.Close(); err != nil {
			r.t.Fatal(err)
		}
	}
	r.cold = r.store.Subtask()
	r.table = state.NewKeyedTable(r.key, codec.MustFor[V](), all, groups)
	r.table.Rows.Cool(r.cold)
	if err := r.table.Rows.Restore(from, "op", "sums"); err != nil {
		r.t.Fatal(err)
	}
}

// batch adds to keys as a fold does: all at once.
func (r *rig[K, V]) batch(keys []K, add func(v V) V) {
	r.t.Helper()
	hashes, at := make([]uint64, len(keys)), make([]*V, len(keys))
	r.key.HashAll(keys, hashes)
	r.cold.MakeRoom()
	fresh := r.table.UpsertBatch(hashes, keys, at)
	seen := map[K]bool{}
	for i, k := range keys {
		isNew := len(fresh) > 0 && int(fresh[0]) == i
		if isNew {
			fresh = fresh[1:]
		}
		if _, there := r.model[k]; there == isNew && !seen[k] {
			r.t.Fatalf("key %v: new is %v, and the model says %v", k, isNew, !there)
		}
		if seen[k] = true; *at[i] != r.model[k] {
			r.t.Fatalf("key %v has %v, want %v", k, *at[i], r.model[k])
		}
		*at[i] = add(*at[i])
		r.model[k] = *at[i]
	}
}

func (r *rig[K, V]) snapshot() *state.Snapshot {
	s := &state.Snapshot{}
	r.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "sums"})
	return s
}

func (r *rig[K, V]) restored(s *state.Snapshot) *state.Restore {
	r.t.Helper()
	var file bytes.Buffer
	if _, _, err := s.WriteFile(&file); err != nil {
		r.t.Fatal(err)
	}
	f, err := state.OpenSnapshot("test", bytes.NewReader(file.Bytes()), int64(file.Len()))
	if err != nil {
		r.t.Fatal(err)
	}
	return &state.Restore{Files: []*state.SnapshotFile{f}}
}

func (r *rig[K, V]) compare() {
	r.t.Helper()
	n := 0
	for at, done := 0, false; !done; {
		at, done = r.table.Read(at, 1000, func(k *K, v *V) bool {
			if n++; r.model[*k] != *v {
				r.t.Fatalf("key %v has %v, want %v", *k, *v, r.model[*k])
			}
			return true
		})
	}
	if n != len(r.model) {
		r.t.Fatalf("%d keys, want %d", n, len(r.model))
	}
}

// play does the same at random to a table and to a map: state of several times the memory, deletes, snapshots that are written while
// the table goes on, and restores.
func play[K, V comparable](t *testing.T, seed uint64, keys int, key func(i int) K, add func(v V) V) {
	rng := rand.New(rand.NewPCG(seed, 1))
	r := newRig[K, V](t, open(t))
	limit := r.store.Budget().Used()
	for step := range 150 {
		some := make([]K, 1+rng.IntN(2000))
		for i := range some {
			some[i] = key(rng.IntN(keys))
		}
		switch {
		case step%50 == 49:
			then := map[K]V{}
			for k, v := range r.model {
				then[k] = v
			}
			s := r.snapshot()
			r.batch(some, add)
			from := r.restored(s)
			r.model = then
			r.open(from)
			r.compare()
		case step%10 == 9:
			for _, k := range some {
				_, there := r.model[k]
				if got := r.table.Delete(r.key.Hash(&k), &k); got != there {
					t.Fatalf("seed %d: Delete(%v) says %v, want %v", seed, k, got, there)
				}
				delete(r.model, k)
			}
		case step%10 == 8:
			for _, k := range some {
				v, there := r.model[k]
				if got := r.table.Get(r.key.Hash(&k), &k); (got != nil) != there || there && *got != v {
					t.Fatalf("seed %d: Get(%v) differs from %v", seed, k, v)
				}
			}
		default:
			r.batch(some, add)
		}
		limit = max(limit, r.store.Budget().Used())
	}
	r.compare()
	if limit > 6<<20 {
		t.Errorf("the tables took %d bytes at once, the budget is below %d", limit, disk.MinBudget)
	}
}

func TestTableOnDisk(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprintf("ints/seed=%d", seed), func(t *testing.T) {
			play(t, seed, 120_000, func(i int) int64 { return int64(i) }, func(v int64) int64 { return v + 1 })
		})
		t.Run(fmt.Sprintf("texts/seed=%d", seed), func(t *testing.T) {
			play(t, seed, 20_000, func(i int) string { return fmt.Sprint("key ", i) },
				func(v string) string { return v[:min(len(v), 90)] + strings.Repeat("x", 10) })
		})
	}
}

// TestUnwrittenSnapshot ends a subtask whose snapshot nobody has written.
func TestUnwrittenSnapshot(t *testing.T) {
	r := newRig[int64, int64](t, open(t))
	keys := make([]int64, 200_000)
	for i := range keys {
		keys[i] = int64(i)
	}
	for at := 0; at < len(keys); at += 1000 {
		r.batch(keys[at:at+1000], func(v int64) int64 { return v + 1 })
	}
	s := r.snapshot()
	if err := r.cold.Close(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.WriteFile(&bytes.Buffer{}); err == nil || !strings.Contains(err.Error(), "the subtask has ended") {
		t.Errorf("writing it afterwards: %v", err)
	}
	r.cold = nil
}

func TestTooLittleMemory(t *testing.T) {
	if _, err := disk.Open(t.TempDir(), 1000); err == nil || !strings.Contains(err.Error(), "1000 bytes of memory") {
		t.Error(err)
	}
}

// TestReadInPieces reads a table that is on the disk as paused windows do, and frees what has expired there.
func TestReadInPieces(t *testing.T) {
	store := open(t)
	r := newRig[int64, int64](t, store)
	r.cold = store.SubtaskWith(state.NewBudget(0))
	r.table = state.NewKeyedTable(r.key, codec.MustFor[int64](), all, groups)
	r.table.Rows.Cool(r.cold)
	keys := make([]int64, 5000)
	for i := range keys {
		keys[i] = int64(i)
	}
	r.batch(keys, func(v int64) int64 { return v + 3 })
	r.cold.MakeRoom()
	seen, calls := map[int64]bool{}, 0
	for at, done := 0, false; !done; calls++ {
		n := 0
		at, done = r.table.Read(at, 700, func(k, v *int64) bool {
			if n++; *v != 3 || seen[*k] {
				t.Fatalf("key %d has %d, seen before: %v", *k, *v, seen[*k])
			}
			seen[*k] = true
			return n < 300
		})
		r.cold.MakeRoom()
	}
	if len(seen) != len(keys) || calls < len(keys)/300 {
		t.Errorf("%d keys in %d calls", len(seen), calls)
	}
	clock := timeservice.NewManual(0)
	b := state.NewBackend(r.key, all, groups, clock)
	b.Cool(r.cold)
	w := &sweeper{b: &b.Backend}
	v := state.NewValue[int64](w, "v", state.WithTTL(state.TTL{Duration: time.Second}))
	for i := range keys {
		b.At(&w.scope, r.key.Hash(&keys[i]), &keys[i])
		v.Set(w, 1)
	}
	r.cold.MakeRoom()
	for range 20 {
		b.Sweep(1000)
	}
}

type sweeper struct {
	b     *state.Backend
	scope state.Scope
}

func (s *sweeper) StateBackend() *state.Backend { return s.b }
func (s *sweeper) StateScope() *state.Scope     { return &s.scope }

// TestOnePercent: when one key of a hundred has changed, a snapshot has a small part of the bytes of a whole one.
func TestOnePercent(t *testing.T) {
	const keys = 200_000
	store, err := disk.Open(filepath.Join(t.TempDir(), "state"), disk.MinBudget)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	cold := store.Subtask()
	defer cold.Close()
	key, err := codec.KeyFor[int64]()
	if err != nil {
		t.Fatal(err)
	}
	table := state.NewKeyedTable(key, codec.MustFor[int64](), flow.KeyGroupRange{To: groups}, groups)
	table.Rows.Cool(cold)
	touch := func(each int64) {
		for k := int64(0); k < keys; k += each {
			v, _ := table.Upsert(key.Hash(&k), &k)
			*v++
			cold.MakeRoom()
		}
	}
	touch(1)
	var sizes []int64
	for id := flow.CheckpointID(1); id <= 4; id++ {
		s := &state.Snapshot{}
		cold.Share(s, id, id-1)
		table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "rows"})
		size, sum, err := s.WriteFile(io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		cold.Wrote(id, s.Lineage("file", size, sum))
		sizes = append(sizes, size)
		touch(100)
	}
	t.Log("bytes of four snapshots:", sizes)
	for _, size := range sizes[1:] {
		if size > sizes[0]/40 {
			t.Errorf("%d bytes were written of %d", size, sizes[0])
		}
	}

	// A snapshot that is not shared is whole: nothing of it is in older files.
	s := &state.Snapshot{}
	table.Rows.SnapshotBehind(s, state.Section{Operator: "op", Name: "rows"}, []byte("head"), groups)
	if _, _, err := s.WriteFile(io.Discard); err != nil || len(s.Older()) > 0 {
		t.Errorf("a whole snapshot builds on %v, %v", s.Older(), err)
	}
}
