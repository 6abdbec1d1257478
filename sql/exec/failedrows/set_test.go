package failedrows

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func message(row int) string {
	return fmt.Sprintf(`a / b: division by zero; the row is {"id":%d}`, row)
}

// Rows are inserted in one subtask, and all but a few are retracted in another.
func TestRemainingErrorIsFound(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, size := range []int{3, 4, 10, 100, 1000, 30_000} {
		for left := range 4 {
			var first, second, both Set
			var remaining []string
			for i := range size {
				text, copies := message(random.Int()), 1+random.Int64N(3)
				first.Add(text, copies)
				if i < size-left {
					second.Add(text, -copies)
				} else {
					remaining = append(remaining, text)
				}
			}
			if bytes := len(first.encode()); first.Example() == "" || bytes > 64<<10 {
				t.Errorf("%d rows take %d bytes, and have the example %q", size, bytes, first.Example())
			}
			for _, s := range []Set{first, second} {
				if err := both.merge(s.encode()); err != nil {
					t.Fatal(err)
				}
			}
			if left == 0 && (both.Count() != 0 || len(both.cells) > 0) || left > 0 && !slices.Contains(remaining, both.Example()) {
				t.Errorf("%d of %d rows: the count is %d, and the example %q", left, size, both.Count(), both.Example())
			}
		}
	}
}

func TestStoredSetStaysRetractable(t *testing.T) {
	const want = "042c0804a4fbfdc187a188e1b70110e8aba6ee1baa010804a4fbfdc187a188e1b70110e8aba6ee1bc6010804a4fbfdc187a188e1b70110e8aba6ee1b"
	var s Set
	s.Add("zero", 2)
	if got := hex.EncodeToString(s.encode()); got != want {
		t.Errorf("the encoding or the hash has changed: %s", got)
	}
}

func FuzzMerge(f *testing.F) {
	var s Set
	s.Add(message(1), 1)
	f.Add(s.encode())
	f.Fuzz(func(t *testing.T, body []byte) {
		var s, again Set
		if s.merge(body) == nil && (again.merge(s.encode()) != nil || again.Example() != s.Example()) {
			t.Error("the set has changed in its encoding")
		}
	})
}
