package filesystem

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestPublishWithoutHardLinks(t *testing.T) {
	final := filepath.Join(t.TempDir(), "final")
	temp := StagedPath(final)
	os.WriteFile(temp, []byte("first"), 0o666)
	if err := renameNew(temp, final, syscall.ENOTSUP); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(temp); err == nil {
		t.Error("the staged file is left")
	}
	os.WriteFile(temp, []byte("second"), 0o666)
	if err := renameNew(temp, final, syscall.ENOTSUP); err == nil || !strings.Contains(err.Error(), "to its final name") {
		t.Errorf("over another file: %v", err)
	}
	if b, _ := os.ReadFile(final); string(b) != "first" {
		t.Errorf("the file has %q", b)
	}
}
