package files

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
)

func testWatchedFilesThatReturn(t *testing.T) {
	names := []string{"a.csv", "b.gz", "sub/c.csv"}
	for how, move := range map[string]func(t *testing.T, from, to string){
		"the folder is empty": func(t *testing.T, from, to string) {
			for _, name := range names {
				must(t, os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o777))
				rename(t, filepath.Join(from, name), filepath.Join(to, name))
			}
		},
		"the folder is gone": func(t *testing.T, from, to string) { rename(t, from, to) },
		"a subfolder is gone": func(t *testing.T, from, to string) {
			must(t, os.MkdirAll(to, 0o777))
			rename(t, from+"/sub", to+"/sub")
		},
		"they are copied back": func(t *testing.T, from, to string) {
			must(t, os.CopyFS(to, os.DirFS(from)))
			must(t, os.RemoveAll(from))
			must(t, os.Mkdir(from, 0o777))
		},
	} {
		for _, restored := range []bool{false, true} {
			t.Run(fmt.Sprint(how, restored), func(t *testing.T) {
				in, away := filepath.Join(t.TempDir(), "in"), filepath.Join(t.TempDir(), "away")
				must(t, os.MkdirAll(in+"/sub", 0o777))
				put(t, in, names[0], "a\n")
				put(t, in, names[1], zip("b\n"))
				put(t, in, names[2], "c\n")
				w := watch(t, in)
				w.src = Lines(in, Watch(), Recursive())
				w.restore()
				w.look(2, "a", "b", "c")
				move(t, in, away)
				for range 2 {
					if restored {
						w.restore()
					}
					w.look(3)
				}
				move(t, away, in)
				add(t, in+"/sub/c.csv", "more\n")
				w.look(4, "more")
			})
		}
	}
}

func testAnotherFileUnderAMissingName(t *testing.T) {
	dir, edge := t.TempDir(), strings.Repeat("x", printSize)
	w := watch(t, dir)
	for i, text := range []string{"1", "2"} {
		put(t, dir, "a", text+"\n")
		put(t, dir, "b.gz", zip(text+"\n"))
		long := put(t, dir, "c", edge+text+edge+"\n") // only its middle differs
		must(t, os.Chtimes(long, time.Time{}, time.Unix(int64(1000+i), 0)))
		w.look(3, text, text, edge+text+edge)
		must(t, os.RemoveAll(dir))
		must(t, os.Mkdir(dir, 0o777))
		w.look(1)
		w.restore()
	}
}

func testEmptyAndFailedListings(t *testing.T) {
	dir := t.TempDir()
	w := watch(t, dir)
	var log bytes.Buffer
	w.e.(connectors.LogSetter).SetLog(slog.New(slog.NewTextHandler(&log, nil)))
	for _, name := range []string{"a", "b"} {
		path := put(t, dir, name, name+"\n")
		w.look(2, name)
		must(t, os.Remove(path))
		w.look(2)
	}
	if n := strings.Count(log.String(), "all files of a watched path have vanished"); n != 1 {
		t.Errorf("%d warnings: %s", n, &log)
	}
	must(t, os.Remove(dir))
	w.look(maxFailedListings)
	if _, _, err := w.e.Discover(t.Context()); err == nil || !strings.Contains(err.Error(), "does not exist") {
		t.Errorf("a folder that stays away: %v", err)
	}
	if _, _, err := watch(t, dir).e.Discover(t.Context()); err == nil {
		t.Error("a folder that was never there is waited for")
	}
}

func TestRewrittenFileIsLogged(t *testing.T) {
	for _, rotates := range []bool{false, true} {
		dir := t.TempDir()
		path := put(t, dir, "a.log", "1\n2\n")
		w := watch(t, path)
		var log bytes.Buffer
		w.e.(connectors.LogSetter).SetLog(slog.New(slog.NewTextHandler(&log, nil)))
		w.e.(*enumerator).missing.warn("another warning must not suppress it")
		w.look(2, "1", "2")
		if rotates {
			must(t, os.Rename(path, path+".1"))
		}
		put(t, dir, "a.log", "1\n3\n4\n")
		w.look(2, "1", "3", "4")
		if strings.Contains(log.String(), "was rewritten") == rotates {
			t.Errorf("rotated: %v, and the log is %q", rotates, &log)
		}
	}
}

func TestMissingFilesAreForgotten(t *testing.T) {
	a := missingFiles{now: 1}
	a.update("in", 0, map[string]taken{"a": {}}, nil)
	for _, c := range []struct{ after, listed, want int }{{10 * rememberListings, 0, 1}, {rememberListings, 1, 1}, {1, 1, 0}} {
		a.now += int64(c.after)
		if a.update("in", c.listed, nil, nil); len(a.files) != c.want {
			t.Errorf("%+v: %d files", c, len(a.files))
		}
	}
	const batch = 5000
	for i := range 5 {
		gone := map[string]taken{}
		for k := range batch {
			gone[fmt.Sprint(i, "-", k)] = taken{}
		}
		a.now++
		a.update("in", batch, nil, gone)
		a.update("in", 0, gone, nil)
	}
	if _, oldest := a.files["1-0"]; len(a.files) != batch+spareMissing || oldest {
		t.Errorf("%d files are remembered; the oldest too: %v", len(a.files), oldest)
	}
}

func testSplitOfAVanishedFolderIsNotSkipped(t *testing.T) {
	dir := t.TempDir()
	path, w := put(t, dir, "a", "1\n"), watch(t, dir)
	w.look(1)
	splits, _, err := w.e.Discover(t.Context())
	must(t, err)
	must(t, os.Remove(path))
	r, err := w.src.Reader(connectors.ReaderContext{})
	must(t, err)
	if _, err := r.Open(splits[0]); err == nil || connectors.IsPermanent(err) || !strings.Contains(err.Error(), "check its mount") {
		t.Errorf("without any file: %v", err)
	}
	put(t, dir, "b", "2\n")
	s, err := r.Open(splits[0]) // now it counts as deleted, and is rejected
	must(t, err)
	must(t, s.Close())
}

func TestWatchStateOfVersion2(t *testing.T) {
	dir := t.TempDir()
	plain, packed := put(t, dir, "a", "a\nb\n"), put(t, dir, "b.gz", zip("c\n"))
	print, err := printOf(strings.NewReader("a\n"), 2)
	must(t, err)
	state := append(binary.AppendUvarint(append(appendString([]byte{2, 0, 0, 2}, plain), 4), print), 0)
	w := watch(t, dir)
	must(t, w.e.Restore(append(appendString(state, packed), 1, 0, 0)))
	rename(t, packed, filepath.Join(dir, ".away"))
	w.look(2, "b")
	rename(t, filepath.Join(dir, ".away"), packed)
	w.look(3)
}

func TestWatchStateIsCompact(t *testing.T) {
	const n = 100_000
	e := &enumerator{taken: map[string]taken{}}
	for i := range int64(n) {
		name := fmt.Sprintf("/mnt/share/orders/incoming/dt=2024-01-01/order-%d.csv", i)
		e.taken[name] = taken{size: 5000 + i, print: 1<<63 + uint64(i), modified: 1_700_000_000 + i}
	}
	state, err := e.Snapshot()
	must(t, err)
	var restored enumerator
	must(t, restored.Restore(state))
	for name, want := range e.taken {
		if restored.taken[name] != want {
			t.Fatalf("%s: %+v, want %+v", name, restored.taken[name], want)
		}
	}
	if len(state) > 30*n {
		t.Errorf("%d bytes a file", len(state)/n)
	}
}
