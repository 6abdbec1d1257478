package overflow

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

func openStore(t *testing.T) *Store {
	o := &storeOwner{}
	ot.Open(t, ot.Setup{New: func() operators.Operator { return o }})
	return o.store
}

func set(t *testing.T, limit *int, to int) {
	before := *limit
	*limit = to
	t.Cleanup(func() { *limit = before })
}

func keysOf(x Index, from string) (keys []string) {
	for e := range x.From(from) {
		keys = append(keys, e.Key)
	}
	return keys
}

func TestReadersFindQueuedKeys(t *testing.T) {
	for seed, limit := range []int{1, 2000, 1 << 20} {
		set(t, &MaxQueuedBytes, limit)
		store, rng, models := openStore(t), rand.New(rand.NewPCG(uint64(seed), 1)), map[Index][]string{}
		for i := range 5000 {
			x := store.Index(fmt.Sprint(rng.IntN(2)), rng.IntN(2))
			key := fmt.Sprintf("shared, and longer than a head %d %d", rng.IntN(1<<rng.IntN(40)), i)[rng.IntN(200)/199*20:]
			x.Add(key)
			models[x] = append(models[x], key)
			if store.queued >= limit {
				t.Fatalf("%d bytes are queued, with a limit of %d", store.queued, limit)
			}
			if rng.IntN(300) == 0 && x.First(key) != (Entry{key, 1}) {
				t.Fatalf("seed %d: First does not find %q", seed, key)
			}
		}
		if n := len(store.Trees()); n != len(models) || store.queued != 0 {
			t.Errorf("seed %d: there are %d trees, and %d queued bytes", seed, n, store.queued)
		}
		for x, want := range models {
			slices.Sort(want)
			if got := keysOf(x, ""); !slices.Equal(got, want) {
				t.Errorf("seed %d: an index has %d keys, which differ from the %d that were added", seed, len(got), len(want))
			}
		}
	}
}

func TestQueuedKeysSharePages(t *testing.T) {
	const keys = 50_000
	store, rng := openStore(t), rand.New(rand.NewPCG(1, 1))
	for range 2 {
		for range keys {
			store.Index("key", 0).Add(fmt.Sprint(rng.Uint64()))
		}
		store.Flush()
	}
	if store.Visits > keys/10 {
		t.Errorf("twice %d random keys have read %d pages", keys, store.Visits)
	}
}

// Each round ends with a restore into another backend, mostly in the middle of a merge.
func TestAnIndexWithRunsEqualsASortedSet(t *testing.T) {
	set(t, &PageBytes, 60)
	set(t, &MinRunKeys, 8)
	for seed := range uint64(3) {
		rng, o := rand.New(rand.NewPCG(seed, 2)), &storeOwner{}
		s := ot.Setup{New: func() operators.Operator { o = &storeOwner{}; return o }, Kept: true}
		var model []string
		merging := 0
		for round := range 8 {
			s.Disk, s.Incremental = round%4 > 1, round%4 == 3
			h := ot.Open(t, s)
			x := o.store.Index("key", 1)
			for range 25 {
				for range 1 + rng.IntN(40) {
					model = append(model, fmt.Sprintf("%016x", rng.Uint64()))
					x.Add(model[len(model)-1])
				}
				o.store.Flush()
				if rng.IntN(1<<(3*seed)) == 0 {
					model = checkAndRemove(t, x, model, rng, 3)
				}
			}
			merging += len(slices.DeleteFunc(slices.Clone(x.runs()), func(r run) bool { return r.into == 0 }))
			s.Restore = []*ot.Snapshot{h.Snapshot()}
		}
		ot.Open(t, s)
		x := o.store.Index("key", 1)
		if seed == 2 && merging == 0 {
			t.Error("no snapshot was taken during a merge")
		}
		if model = checkAndRemove(t, x, model, rng, 1); seed == 1 {
			x.Drop()
		} else {
			checkAndRemove(t, x, model, rng, len(model))
		}
		if n := o.store.pages.Rows.Count(); n != 0 {
			t.Errorf("seed %d: an empty index has %d pages", seed, n)
		}
	}
}

// checkAndRemove compares an index with its keys, removes up to n neighbors, and returns the rest.
func checkAndRemove(t *testing.T, x Index, keys []string, rng *rand.Rand, n int) []string {
	t.Helper()
	slices.Sort(keys)
	n = min(n, len(keys))
	at := rng.IntN(len(keys) - n + 1)
	if got := keysOf(x, keys[at]); !slices.Equal(got, keys[at:]) {
		t.Fatalf("a scan has %d keys, which differ from the expected %d", len(got), len(keys)-at)
	}
	if first, last := x.First("").Key, x.Last().Key; first != keys[0] || last != keys[len(keys)-1] || x.First("x").N != 0 {
		t.Fatalf("the keys are from %s to %s, and not from %s to %s", first, last, keys[0], keys[len(keys)-1])
	}
	var removals []Entry
	for _, key := range keys[at:][:n] {
		removals = append(removals, Entry{Key: key})
	}
	x.RemoveAll(removals)
	return slices.Delete(keys, at, at+n)
}

// fill adds 500 keys in each step, and searches once, as a join with a changing scalar does between two checkpoints.
func fill(t *testing.T, steps int, key func(i int) int) Index {
	x := openStore(t).Index("key", 1)
	for i := range 500 * steps {
		x.Add(fmt.Sprintf("%020d", key(i)))
		if i%500 == 499 {
			x.First("")
		}
	}
	return x
}

func TestFillingAnIndexIsNotQuadratic(t *testing.T) {
	set(t, &MinRunKeys, 400)
	rng := rand.New(rand.NewPCG(1, 1))
	random := func(int) int { return rng.Int() }
	small, large := fill(t, 25, random), fill(t, 200, random)
	if a, b := small.main.store.Visits, large.main.store.Visits; b > 20*a || len(large.runs()) > 3*fanIn {
		t.Errorf("eight times the keys read %d pages instead of %d, and leave %d runs", b, a, len(large.runs()))
	}
	for range 2000 {
		large.First("")
	}
	if n := len(large.runs()); n > 0 {
		t.Errorf("%d runs are left after many searches", n)
	}
	if x := fill(t, 25, func(i int) int { return i ^ 7 }); len(x.runs()) > 0 {
		t.Error("keys that arrive roughly in order have runs")
	}
}
