package disk_test

import (
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// Rows change, are deleted and are evicted while another goroutine writes their checkpoint, and between the steps in which the disk takes them over.
func TestChangesBesideUploads(t *testing.T) {
	const keys = 1500
	store := open(t)
	store.Shrink()
	rng, r := rand.New(rand.NewPCG(1, 9)), newRig[int64, int64](t, store)
	defer r.cold.Close()
	r.cold.FileCost = 0
	change := func(adds, deletes int) {
		for range deletes {
			k := rng.Int64N(keys)
			r.table.Delete(r.key.Hash(&k), &k)
			delete(r.model, k)
		}
		some := make([]int64, adds)
		for i := range some {
			some[i] = rng.Int64N(keys)
		}
		r.batch(some, func(v int64) int64 { return v + 1 }) // it compares them with the model
	}
	for id := flow.CheckpointID(1); id <= 40; id++ {
		store.Budget().SetLimit(1 << 30)
		change(keys, 0)
		s, written := &state.Snapshot{}, make(chan error)
		r.cold.Share(s, id, 0)
		r.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "sums"})
		// It ends with its file.
		go func() { _, _, err := s.WriteFile(io.Discard); written <- err }()
		change(20, 100)
		if err := <-written; err != nil {
			t.Fatal(err)
		}
		r.cold.Wrote(id, []state.SharedFile{{Name: fmt.Sprint(id)}})
		for range rng.IntN(20) {
			if change(50, 20); rng.IntN(8) == 0 {
				store.Budget().SetLimit(0)
			}
		}
	}
}
