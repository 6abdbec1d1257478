package heapsize

import (
	"math/big"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weirstream/weir/internal/blocks"
)

type holder struct {
	texts   []string
	byKey   map[string][]int64
	rows    blocks.Array
	tree    *tree
	numbers []big.Int
	shared  []*[1 << 20]byte
	other   any
	locked  *locked
	skipped *skipped
}

type tree struct {
	left, right, parent *tree
	text                string
}

type locked struct {
	sync.Mutex
	data []byte
}

type skipped struct{ data []byte }

func meter() *Meter {
	return NewMeter(Rules{
		Own:  func(pkg string) bool { return strings.HasSuffix(pkg, "/heapsize") },
		Skip: func(_, name string) bool { return name == "skipped" },
	})
}

func live() int64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}

func grow(parent *tree, depth int) *tree {
	if depth == 0 {
		return nil
	}
	t := &tree{parent: parent, text: strings.Repeat("t", 200+depth)}
	t.left, t.right = grow(t, depth-1), grow(t, depth-1)
	return t
}

func TestEstimatesAreNearTheHeap(t *testing.T) {
	const n = 50_000
	text := func(i int) string { return strings.Repeat("x", i%200) + strconv.Itoa(i) }
	for name, fill := range map[string]func(h *holder){
		"strings": func(h *holder) {
			for i := range n {
				h.texts = append(h.texts, text(i))
			}
		},
		"one hot value": func(h *holder) { h.texts = []string{"a", strings.Repeat("x", 8<<20), "b"} },
		"map": func(h *holder) {
			h.byKey = map[string][]int64{}
			for i := range n {
				h.byKey[text(i)] = make([]int64, i%16)
			}
		},
		"rows": func(h *holder) {
			h.rows = blocks.New(blocks.CellsOf(reflect.TypeFor[any](), false), new(atomic.Int32), nil)
			for i := range uint32(n) {
				h.rows.Extend(i)
				*(*any)(h.rows.Write(i)) = text(int(i))
			}
		},
		"tree with cycles": func(h *holder) { h.tree = grow(nil, 14) },
		"foreign type": func(h *holder) {
			h.numbers = make([]big.Int, n)
			for i := range h.numbers {
				h.numbers[i].Lsh(big.NewInt(1), 2000)
			}
		},
		"shared by all elements": func(h *holder) {
			one := new([1 << 20]byte)
			for range n {
				h.shared = append(h.shared, one)
			}
		},
	} {
		before, h := live(), new(holder)
		fill(h)
		want, got := live()-before, meter().Of(h)
		if got < want*7/10 || got > want*13/10 {
			t.Errorf("%s: the estimate is %d bytes, and the heap has %d", name, got, want)
		}
		runtime.KeepAlive(h)
	}
}

func TestSharedThingsAreLeftAlone(t *testing.T) {
	data := func() []byte { return make([]byte, 1<<20) }
	h := &holder{other: new(big.Int).Lsh(big.NewInt(1), 1<<23), locked: &locked{data: data()}, skipped: &skipped{data()}}
	if got := meter().Of(h); got > 1<<10 {
		t.Errorf("the estimate is %d bytes", got)
	}
}

func TestCostDoesNotGrowWithTheValue(t *testing.T) {
	m := meter()
	if m.Of(&holder{texts: make([]string, 1<<20)}); m.visits > 2*rootSamples {
		t.Errorf("%d values were visited", m.visits)
	}
}
