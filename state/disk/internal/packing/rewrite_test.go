package packing

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/state"
)

// fakeTables has runs of one size, and counts their bytes without writing them.
type fakeTables struct {
	Tables
	runs    []*Ref
	written int64
}

const runBytes = 8 << 20

func (f *fakeTables) Seal() ([]*Ref, error) { return f.runs, nil }

func (f *fakeTables) Pack(w *Writer) ([][]byte, error) {
	f.written = 0
	for _, r := range f.runs {
		if e, isNew := w.Place(r); isNew {
			e.Data.Size, f.written = runBytes, f.written+runBytes
		}
	}
	return nil, nil
}

// Each checkpoint replaces a few random runs, until the first file, which had all state, is garbage.
func TestUploadsDoNotGrowWithTheState(t *testing.T) {
	for _, c := range []struct{ runs, changed int }{{100, 1}, {100, 10}, {1000, 2}, {1000, 10}, {1000, 100}} {
		tables, rng := new(fakeTables), rand.New(rand.NewPCG(1, 2))
		for range c.runs {
			tables.runs = append(tables.runs, new(Ref))
		}
		var files []state.SharedFile
		for n := range 3 * c.runs / c.changed {
			u := NewUpload(tables, 0, 0)
			_, older, _ := u.Write(state.RunTarget{Older: files, MaxFiles: 32})
			files = append([]state.SharedFile{{Name: fmt.Sprint(n), Size: tables.written}}, older...)
			u.Written(files[0])
			var stored int64
			for _, f := range files {
				stored += f.Size
			}
			changed := int64(c.changed) * runBytes
			if n > 0 && tables.written > changed+max(changed, 2*largeFile)+runBytes || stored > 3*int64(c.runs)*runBytes {
				t.Fatalf("%+v: checkpoint %d uploads %d MiB, and has %d MiB in %d files", c, n, tables.written>>20, stored>>20, len(files))
			}
			for range c.changed {
				tables.runs[rng.IntN(c.runs)] = new(Ref)
			}
		}
		if slices.ContainsFunc(files, func(f state.SharedFile) bool { return f.Name == "0" }) || len(files) > c.runs/2 {
			t.Errorf("%+v: left are the files %v", c, files)
		}
	}
}

// A subtask that takes over from four others has more files than any of them had.
func TestScalingInUploadsNothing(t *testing.T) {
	tables, restored, to := new(fakeTables), new(Restored), state.RunTarget{MaxFiles: 32}
	for n := range 4 * to.MaxFiles {
		file, run := state.SharedFile{Name: fmt.Sprint(n), Size: largeFile}, new(Ref)
		restored.Add(run, state.RunFile{Shared: file}, Extent{Data: Range{Size: file.Size}})
		tables.runs, to.Older = append(tables.runs, run), append(to.Older, file)
	}
	if _, older, _ := NewUpload(tables, 0, 0).Write(to); tables.written > 0 || len(older) != len(to.Older) {
		t.Errorf("it builds on %d files of %d", len(older), len(to.Older))
	}
}

// A burst turns most of each file into garbage. The checkpoints that free them say that more is to come, and the last one does not.
func TestPostponedRewritingIsReported(t *testing.T) {
	tables := new(fakeTables)
	for range 100 {
		tables.runs = append(tables.runs, new(Ref))
	}
	var files []state.SharedFile
	checkpoint := func(name string) (postponed bool) {
		u := NewUpload(tables, 0, 0)
		_, older, _ := u.Write(state.RunTarget{Older: files, MaxFiles: 32, Postponed: func() { postponed = true }})
		files = append([]state.SharedFile{{Name: name, Size: tables.written}}, older...)
		u.Written(files[0])
		return postponed
	}
	checkpoint("first")
	tables.runs = tables.runs[:30]
	for n := 0; checkpoint(fmt.Sprint(n)); n++ {
		if n > len(tables.runs) {
			t.Fatal("the rewriting does not end")
		}
	}
	tables.runs[0] = new(Ref)
	if checkpoint("change") || tables.written != runBytes {
		t.Errorf("one changed run uploads %d MiB", tables.written>>20)
	}
}
