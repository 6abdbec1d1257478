package disk

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/flow"
)

// What ReadAhead has found out is a hint. Look-ups are right though keys are skipped, others are asked for, and runs come and go meanwhile.
func TestAnnouncedKeys(t *testing.T) {
	rng, a, model := rand.New(rand.NewPCG(1, 5)), smallArea(t), map[string]string{}
	key := func() []byte {
		return fmt.Append([]byte{0, byte(rng.IntN(2))}, []string{"", "a long beginning "}[rng.IntN(2)], rng.IntN(300))
	}
	for round := range 150 {
		keys := make([][]byte, rng.IntN(3*locatedKeys))
		for i := range keys {
			keys[i] = key()
		}
		a.ReadAhead(len(keys), func(i int) []byte { return keys[i] })
		for _, k := range keys {
			switch other := keys[rng.IntN(len(keys))]; rng.IntN(10) {
			case 0:
				k = other
			case 1:
				must(t, a.Delete(other))
				delete(model, string(other))
			case 2:
				must(t, a.Work())
			case 3, 4, 5:
				model[string(other)] = fmt.Sprint(rng.Int())
				must(t, a.Put(other, []byte(model[string(other)])))
			}
			var got string
			if _, err := a.Get(k, func(v []byte) error { got = string(v); return nil }); err != nil || got != model[string(k)] {
				t.Fatalf("round %d: %q has %q, %v; want %q", round, k, got, err, model[string(k)])
			}
		}
	}
}

func TestFilter(t *testing.T) {
	const keys = 50_000
	var hashes []uint64
	for i := range 2 * keys {
		hashes = append(hashes, flow.HashBytes(numbered(i)))
	}
	f, has := parseFilter(newFilter(hashes[:keys]).appendTo(nil)), [2]int{}
	for i, h := range hashes {
		if s := signatureOf(h); f.block(&s).has(&s) {
			has[i/keys]++
		}
	}
	if has[0] != keys || has[1] > keys*15/1000 {
		t.Errorf("the filter has %d of its %d keys, and %d of as many others", has[0], keys, has[1])
	}
}
