package overflow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

func openStore(t *testing.T) *Store {
	o := &storeOwner{}
	ot.Open(t, ot.Setup{New: func() operators.Operator { return o }})
	return o.store
}

func TestReadersFindQueuedKeys(t *testing.T) {
	defer func(bytes int) { MaxQueuedBytes = bytes }(MaxQueuedBytes)
	for seed, limit := range []int{1, 2000, 1 << 20} {
		MaxQueuedBytes = limit
		store, rng, models := openStore(t), rand.New(rand.NewPCG(uint64(seed), 1)), map[Tree][]Entry{}
		for i := range 5000 {
			tree := store.Tree(fmt.Sprint(rng.IntN(2)), rng.IntN(2))
			key := fmt.Sprintf("shared, and longer than a head %d %d", rng.IntN(1<<rng.IntN(40)), i)[rng.IntN(200)/199*20:]
			tree.Add(key)
			models[tree] = append(models[tree], Entry{key, 1})
			if store.queued >= limit {
				t.Fatalf("%d bytes are queued, with a limit of %d", store.queued, limit)
			}
			if rng.IntN(300) == 0 && (tree.Set(key, 0) != 1 || tree.Set(key, 1) != 0) {
				t.Fatalf("seed %d: Set does not find %q", seed, key)
			}
		}
		if n := len(store.Trees()); n != len(models) || store.queued != 0 {
			t.Errorf("seed %d: there are %d trees, and %d queued bytes", seed, n, store.queued)
		}
		for tree, want := range models {
			slices.SortFunc(want, func(a, b Entry) int { return strings.Compare(a.Key, b.Key) })
			if got := slices.Collect(tree.From("")); !slices.Equal(got, want) {
				t.Errorf("seed %d: a tree has %d entries, which differ from the %d that were added", seed, len(got), len(want))
			}
		}
	}
}

func TestQueuedKeysSharePages(t *testing.T) {
	const keys = 50_000
	store, rng := openStore(t), rand.New(rand.NewPCG(1, 1))
	for range 2 {
		for range keys {
			store.Tree("key", 0).Add(fmt.Sprint(rng.Uint64()))
		}
		store.Flush()
	}
	if store.Visits > keys/10 {
		t.Errorf("twice %d random keys have read %d pages", keys, store.Visits)
	}
}
