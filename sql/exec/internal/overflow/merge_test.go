package overflow

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// storeOwner is an operator that only opens a Store.
type storeOwner struct {
	operators.Stateless
	in    operators.Input[int]
	store *Store
}

func (o *storeOwner) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, nil
}

func (o *storeOwner) Open(ctx *operators.Context) (err error) {
	o.in.Record = func(*int, flow.Time) {}
	o.store, err = Open(ctx, "pages")
	return err
}

func TestSetAllAndScansEqualASortedMap(t *testing.T) {
	defer func(bytes int) { PageBytes = bytes }(PageBytes)
	PageBytes = 16
	for seed := range uint64(4) {
		o, rng, model := &storeOwner{}, rand.New(rand.NewPCG(seed, 1)), map[string]int64{}
		ot.Open(t, ot.Setup{New: func() operators.Operator { return o }, Disk: seed == 0})
		tree := o.store.Tree("key", 1)
		keyOf := func(i int) string { return fmt.Sprintf("%04d", i) + strings.Repeat("x", i%50/49*200) }
		for range 60 {
			var changes []Entry
			n, step := rng.Int64N(3)-1, 1+rng.IntN(2)*rng.IntN(40)
			for i, end := max(0, rng.IntN(1200)-200), rng.IntN(1500); i < end; i += step {
				changes, model[keyOf(i)] = append(changes, Entry{keyOf(i), n}), n
			}
			tree.SetAll(changes)
			key := keyOf(rng.IntN(1500))
			if got := tree.Get(key); got != model[key] || tree.Set(key, 7) != got {
				t.Fatalf("seed %d: %s has %d, want %d", seed, key, got, model[key])
			}
			model[key] = 7
			maps.DeleteFunc(model, func(_ string, n int64) bool { return n == 0 })
			var want []Entry
			keys := slices.Sorted(maps.Keys(model))
			for _, k := range keys {
				want = append(want, Entry{k, model[k]})
			}
			got := slices.Collect(tree.Below(key))
			slices.Reverse(got)
			got = slices.AppendSeq(got, tree.From(key))
			each := slices.Collect(tree.FirstOfEach(slices.Values(keys)))
			if !slices.Equal(got, want) || !slices.Equal(each, want) || tree.Last() != want[len(want)-1] {
				t.Fatalf("seed %d: the scans have %d and %d entries, want %d", seed, len(got), len(each), len(want))
			}
		}
		tree.Clear()
		if n := o.store.pages.Rows.Count(); n != 0 {
			t.Errorf("seed %d: an empty tree has %d pages", seed, n)
		}
	}
}
