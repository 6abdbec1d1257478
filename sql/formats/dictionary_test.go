package formats

import (
	"strings"
	"testing"
	"unsafe"
)

func TestDictionaryInternsUntilItIsFull(t *testing.T) {
	var d dictionary
	intern := func(s, after string) string {
		return d.intern((*[32]byte)([]byte(s+strings.Repeat(after, 32))), len(s))
	}
	for n := range longestInterned + 1 {
		for _, s := range []string{strings.Repeat("\x00", n), (strings.Repeat("\x00", n) + "\xff")[1:]} {
			if a, b := intern(s, "a"), intern(s, "b"); a != s || b != s || unsafe.StringData(a) != unsafe.StringData(b) {
				t.Fatalf("%q: got %q and %q, or two copies", s, a, b)
			}
		}
	}
	if intern("last", "a") != "last" || d.off || intern("too many", "a") != "too many" || !d.off {
		t.Errorf("with %d strings, off is %v", d.used, d.off)
	}
}
