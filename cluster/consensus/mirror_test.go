package consensus

import (
	"errors"
	"log/slog"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
)

type memoryFile struct {
	mu     sync.Mutex // guards the fields below
	data   []byte
	broken error
}

func (f *memoryFile) Load() ([]byte, error) { return f.data, nil }

func (f *memoryFile) Save(b []byte) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken == nil {
		f.data = b
	}
	return f.broken
}

func TestMirror(t *testing.T) { bubble.Test(t, testMirror) }

func testMirror(t *testing.T) {
	file := new(memoryFile)
	mirrored := func(id string) Config {
		cfg := config(t, id, 1)
		cfg.Mirror = NewMirror(file, newTally())
		return cfg
	}
	var want []string
	var last Leadership
	for _, id := range []string{"a", "b", "c"} { // each has an empty directory
		s := start(t, mirrored(id))
		l := s.await(t, "leadership", func(l Leadership) bool { return l.IsLeader })
		if s.sm.waitFor(t, want...); l.Term <= last.Term {
			t.Errorf("term %d follows term %d", l.Term, last.Term)
		}
		if _, err := s.Propose(patient(t), []byte(id)); err != nil {
			t.Fatal(err)
		}
		want, last = append(want, id), l
		file.mu.Lock()
		file.broken = errors.New("fenced")
		file.mu.Unlock()
		if _, err := s.Propose(patient(t), []byte("lost")); err == nil {
			t.Error("an entry is committed without its copy")
		}
		s.Close()
		s.sm.waitFor(t, want...)
		file.broken = nil
	}
	file.data[mirrorHeader] ^= 1
	cfg := mirrored("d")
	cfg.Machine, cfg.Log = newTally(), slog.New(slog.DiscardHandler)
	if _, err := Start(cfg); err == nil || !strings.Contains(err.Error(), "damaged") {
		t.Errorf("got %v", err)
	}
}
