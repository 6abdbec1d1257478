package collation

import (
	"strings"
	"testing"
	"unicode"
)

func TestKeysAreStable(t *testing.T) {
	for name, want := range map[string]string{"utf8mb4_general_ci": "B!\x03F!\x02", LowerASCII: "a É ", LowerUnicode: "a é "} {
		if got := Find(name, "")("A É "); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestOfLower(t *testing.T) {
	if name, _ := OfLower(strings.ToLowerSpecial(unicode.TurkishCase, Capitals())); name != "" {
		t.Errorf("Turkish is %s", name)
	}
	if name, uncased := OfLower(strings.ReplaceAll(strings.ToLower(Capitals()), "ж", "Ж")); name != LowerUnicode || uncased != "Ж" {
		t.Errorf("got %s without %s", name, uncased)
	}
}
