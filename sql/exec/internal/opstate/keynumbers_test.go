package opstate

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

func TestKeyNumbersAgreeWithAMap(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var numbers KeyNumbers
	var buf []byte
	kept := map[string]string{} // copies from before a Reset, by their text
	for _, keys := range []int{3000, 1, 40, 20000} {
		want := map[string]int{}
		for range 3 * keys {
			k := rng.IntN(keys)
			text := strings.Repeat(strconv.Itoa(k), k%7)
			buf = append(buf[:0], text...)
			wanted, known := want[text]
			if got, found := numbers.Find(text); found != known || found && got != wanted {
				t.Fatalf("Find(%q) = %d, %t, want %d, %t", text, got, found, wanted, known)
			}
			if !known {
				wanted, want[text] = len(want), len(want)
			}
			if got, added := numbers.Add(rowdata.View(buf)); got != wanted || added == known {
				t.Fatalf("Add(%q) = %d, %t, want %d, %t", text, got, added, wanted, !known)
			}
			kept[text] = numbers.Key(wanted)
		}
		numbers.Reset()
	}
	for text, key := range kept {
		if key != text {
			t.Fatalf("the copy of %q has become %q", text, key)
		}
	}
}
