package formats

import (
	"flag"
	"os"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write the reference page")

func TestReference(t *testing.T) {
	const page = root + "/docs/reference/formats.md"
	if *rewrite {
		if err := os.WriteFile(page, []byte(Reference()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(page); err != nil || string(text) != Reference() {
		t.Errorf("%s differs from the list (%v): run make docs", page, err)
	}
}
