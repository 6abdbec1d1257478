package jars

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/secret"
)

func TestGraphIsEncryptedAndItsKeyIsMasked(t *testing.T) {
	dir, plain := t.TempDir(), bytes.Repeat([]byte("hunter2"), 10_000)
	path := filepath.Join(dir, "graph.zip")
	os.WriteFile(path, plain, 0o600)
	for _, given := range []File{{Path: path}, {Content: plain}} {
		f, err := given.encrypted()
		uploaded := f.Content
		if uploaded == nil {
			uploaded, _ = os.ReadFile(f.Path)
		}
		if err != nil || bytes.Contains(uploaded, plain[:7]) || fileOf("", uploaded).Digest != f.Digest {
			t.Fatalf("the upload is readable, or has another digest: %v", err)
		}
		text, _ := (&plan{Graph: f}).encode()
		fetch := func(_ string, _ int64, to io.Writer) error { _, err := to.Write(uploaded); return err }
		var stored, shown plan
		stored.decode(string(text))
		copied, err := stored.Graph.local(fetch, filepath.Join(dir, "copy"))
		if got, _ := os.ReadFile(copied); !bytes.Equal(got, plain) {
			t.Errorf("a node cannot read the graph: %v", err)
		}
		shown.decode(secret.Hide("plan", string(text)))
		if _, err := shown.Graph.local(fetch, copied); err == nil || !strings.Contains(err.Error(), "lacks the key") {
			t.Errorf("with the plan that the API shows: %v", err)
		}
	}
}

// A job of release 0.4 keeps running after an upgrade, and its submission may be repeated.
func TestPlanWithoutEncryption(t *testing.T) {
	file := `{"path":"a","size":1,"sha256":"` + strings.Repeat("0", 64) + `"}`
	old := `{"version":2,"flink":"1.20","jar":` + file + `,"graph":` + file + `}`
	p, err := parsePlan(old)
	if err != nil {
		t.Fatal(err)
	}
	if path, err := p.Graph.local(nil, ""); path != "a" {
		t.Errorf("the graph is at %q: %v", path, err)
	}
	p.Version, p.Graph.Secret = planVersion, "00"
	if now, _ := p.encode(); Identity(string(now)) != Identity(old) {
		t.Error("the identity of the plan has changed")
	}
}
