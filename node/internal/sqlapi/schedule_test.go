package sqlapi

import (
	"testing"

	"github.com/weirstream/weir/security"
)

func TestSignatureCoversTableAndText(t *testing.T) {
	ann, tokens := security.User{Name: "ann"}, []string{"new", "old"}
	signed := sign("old", ann, "key", "text")
	if u, ok := authorOf(tokens, "key", signed); !ok || u.Name != "ann" {
		t.Errorf("got %v, %v", u, ok)
	}
	for _, c := range [][2]string{{"other", signed}, {"key", signed + "x"}, {"key", "text"}, {"key", sign("guess", ann, "key", "text")}} {
		if _, ok := authorOf(tokens, c[0], c[1]); ok {
			t.Errorf("%q is accepted", c)
		}
	}
}
