package operators

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/weirstream/weir/flow"
)

// HotKey is a key that many of a subtask's recent records have.
type HotKey struct {
	// Key is JSON, cut off.
	Key string
	// Share of the records, 0 to 1, as a sample shows it.
	Share float64
}

const (
	// keySamples is how many of the newest sampled keys are kept. A share is then right to some 4 % of all records.
	keySamples = 512
	// samplesPerLook is how many records are sampled from one call of HotKeys to the next, which is a second,
	// or ten if the subtask is nearly idle.
	samplesPerLook = 64
	// leastSamples of one key make it hot: fewer come by chance.
	leastSamples = 4
	// MaxHotKeys is how many keys a subtask names.
	MaxHotKeys = 5
)

// keySampler looks at the keys of a few records that come in. It costs a subtraction a batch otherwise.
type keySampler struct {
	random rand.PCG
	skip   int // records until the next sample
	stride int // the mean distance of samples, less one
	taken  int // since the last look
	seen   int
	keys   []string // a ring
	next   int
}

// sample takes a batch of n records, or of n rows if it has bundles.
func (s *keySampler) sample(b flow.Batch, n int, bundles bool, key KeyTexter) {
	for s.seen += n; s.skip < n; s.skip += 1 + int(s.random.Uint64()%uint64(2*s.stride+1)) {
		text := key.KeyText(rowAt(b, s.skip, bundles))
		if len(s.keys) < keySamples {
			s.keys = append(s.keys, text)
		} else {
			s.keys[s.next], s.next = text, (s.next+1)%keySamples
		}
		if s.taken++; s.taken%(2*samplesPerLook) == 0 { // more records come than expected
			s.stride = 8*s.stride + 1
		}
	}
	s.skip -= n
}

// rowAt is record i of a batch, or row i of its bundles.
func rowAt(b flow.Batch, i int, bundles bool) any {
	if !bundles {
		return recordAt(b, i)
	}
	for at := 0; ; at++ {
		bundle := recordAt(b, at).(Bundle)
		if i < bundle.RowCount() {
			return bundle.Cut(i, i+1)
		}
		i -= bundle.RowCount()
	}
}

// keyCounts are empty maps for HotKeys.
var keyCounts = sync.Pool{New: func() any { return map[string]int{} }}

// HotKeys are the most frequent keys of the recent records, the busiest first. It is called about once a second. A subtask without a
// Tracer has none.
func (t *TaskRunner) HotKeys() []HotKey {
	s := &t.keys
	s.stride = s.seen / samplesPerLook
	s.skip, s.seen, s.taken = min(s.skip, 2*s.stride), 0, 0
	counts := keyCounts.Get().(map[string]int)
	defer keyCounts.Put(counts)
	defer clear(counts)
	for _, k := range s.keys {
		counts[k]++
	}
	var hot []HotKey
	for k, n := range counts {
		if n >= leastSamples && k != "" {
			hot = append(hot, HotKey{k, float64(n) / float64(len(s.keys))})
		}
	}
	slices.SortFunc(hot, func(a, b HotKey) int { return cmp.Or(cmp.Compare(b.Share, a.Share), cmp.Compare(a.Key, b.Key)) })
	return hot[:min(len(hot), MaxHotKeys)]
}
