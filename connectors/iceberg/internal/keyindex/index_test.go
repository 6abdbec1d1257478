package keyindex

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// An index of many times its memory keeps only the first keys of its pages there.
func TestSpill(t *testing.T) {
	const keys, memory = 30_000, 64 << 10
	x := New(memory)
	defer x.Close()
	for _, sequence := range []int64{2, 3, 1} {
		for i := 0; i < keys; i += int(sequence) {
			if err := x.Add(fmt.Append(nil, "key", i), sequence); err != nil || x.used > memory {
				t.Fatal(x.used, err)
			}
		}
	}
	if err := x.Seal(t.Context()); err != nil || x.recent != nil || len(x.firstKeys) > keys/50 {
		t.Fatal(len(x.recent), len(x.firstKeys), err)
	}
	for i := range keys {
		want := []int64{3, 1, 2, 3, 2, 1}[i%6]
		if got, err := x.Lookup(fmt.Append(nil, "key", i)); got != want || err != nil {
			t.Fatalf("key %d: got %d, want %d; %v", i, got, want, err)
		}
	}
	for _, absent := range []string{"", "a", "key", "key10x", "z"} {
		if got, err := x.Lookup([]byte(absent)); got != 0 || err != nil {
			t.Errorf("%q: %d, %v", absent, got, err)
		}
	}
}

func TestSpillWithoutDisk(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("TMPDIR", file)
	x := New(1 << 10)
	defer x.Close()
	var err error
	for i := 0; i < 1_000_000 && err == nil; i++ {
		err = x.Add(fmt.Append(nil, i), 1)
	}
	if err == nil || !strings.Contains(err.Error(), "cannot spill") {
		t.Errorf("got %v", err)
	}
}
