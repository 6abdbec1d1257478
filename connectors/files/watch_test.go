package files

import (
	"context"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// watched drives a source that watches, look by look.
type watched struct {
	t   testing.TB
	src connectors.Source[string]
	e   connectors.Enumerator
	ids map[string]bool
}

func watch(t testing.TB, path string) *watched {
	t.Helper()
	w := &watched{t: t, src: Lines(path, Watch()), ids: map[string]bool{}}
	var err error
	if w.e, err = w.src.Enumerator(); err != nil {
		t.Fatal(err)
	}
	return w
}

// look discovers n times, and checks what lines come of it.
func (w *watched) look(n int, want ...string) {
	w.t.Helper()
	got := []string{}
	for range n {
		splits, done, err := w.e.Discover(context.Background())
		if err != nil || done {
			w.t.Fatalf("done %v, %v", done, err)
		}
		for _, s := range splits {
			if w.ids[s.ID] {
				w.t.Fatalf("split %s comes twice", s.ID)
			}
			w.ids[s.ID] = true
		}
		got = append(got, pollAll(w.t, w.src, splits)...)
	}
	if !reflect.DeepEqual(got, append([]string{}, want...)) {
		w.t.Fatalf("%q, want %q", got, want)
	}
}

// restore goes on from a snapshot.
func (w *watched) restore() {
	w.t.Helper()
	state, err := w.e.Snapshot()
	if err != nil {
		w.t.Fatal(err)
	}
	if w.e, err = w.src.Enumerator(); err != nil {
		w.t.Fatal(err)
	}
	if err := w.e.Restore(state); err != nil {
		w.t.Fatal(err)
	}
}

func add(t testing.TB, path, text string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteString(text); err != nil {
		t.Fatal(err)
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
}

func rename(t testing.TB, from, to string) {
	t.Helper()
	if err := os.Rename(from, to); err != nil {
		t.Fatal(err)
	}
}

func TestWatchedFileThatGrows(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	w := watch(t, filepath.Dir(path))
	add(t, path, "a\nb\nhal")
	w.look(2, "a", "b")
	add(t, path, "f\nc\n")
	w.look(3, "half", "c")
	w.restore()
	w.look(2)
	add(t, path, "d\nlast")
	w.look(1, "d")
	w.look(settledLooks - 1)
	w.look(2, "last")
	add(t, path, "\ne\n")
	w.look(2, "", "e")
}

// A user lets a job finish by resuming it without Watch.
func TestSourceThatStopsWatchingReadsOnlyTheRest(t *testing.T) {
	dir := t.TempDir()
	w := watch(t, dir)
	add(t, filepath.Join(dir, "1.log"), "a\n")
	add(t, filepath.Join(dir, "2.log"), "b\nhal")
	w.look(2, "a", "b")
	add(t, filepath.Join(dir, "2.log"), "f")
	add(t, filepath.Join(dir, "3.log"), "c\nd")
	w.src = Lines(dir)
	w.restore()
	splits, done, err := w.e.Discover(t.Context())
	if got := pollAll(t, w.src, splits); err != nil || !done || !reflect.DeepEqual(got, []string{"half", "c", "d"}) {
		t.Errorf("%q, done %v, %v", got, done, err)
	}
}

func TestWatchedFileThatIsNeverStill(t *testing.T) {
	path := filepath.Join(t.TempDir(), "app.log")
	w := watch(t, filepath.Dir(path))
	for range busyLooks {
		add(t, path, "a\n")
		w.look(1)
	}
	add(t, path, "b\n")
	w.look(1, "a", "a", "a", "a", "a", "b")
	add(t, path, "c\n")
	w.look(1, "c")
}

func testWatchedLogsThatAreRotated(t *testing.T) {
	for name, c := range map[string]struct {
		pattern string
		rotate  func(t *testing.T, dir string)
	}{
		"all names are watched": {"", func(t *testing.T, dir string) {
			rename(t, filepath.Join(dir, "app.log"), filepath.Join(dir, "app.log.1"))
			add(t, filepath.Join(dir, "app.log.1"), "late\n")
		}},
		"one file is watched": {"app.log", func(t *testing.T, dir string) {
			rename(t, filepath.Join(dir, "app.log"), filepath.Join(dir, "app.log.1"))
			add(t, filepath.Join(dir, "app.log.1"), "late\n")
		}},
		"copied and cut": {"*.log*", func(t *testing.T, dir string) {
			add(t, filepath.Join(dir, "app.log"), "late\n")
			b, err := os.ReadFile(filepath.Join(dir, "app.log"))
			if err != nil {
				t.Fatal(err)
			}
			put(t, dir, "app.log.1", string(b))
			if err := os.Truncate(filepath.Join(dir, "app.log"), 0); err != nil {
				t.Fatal(err)
			}
		}},
	} {
		for _, restored := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				dir := t.TempDir()
				put(t, dir, "app.log", "a\nb\n")
				w := watch(t, filepath.Join(dir, c.pattern))
				w.look(2, "a", "b")
				c.rotate(t, dir)
				add(t, filepath.Join(dir, "app.log"), "new\n")
				if restored {
					w.restore()
				}
				w.look(1, "late")
				w.look(2, "new")
				add(t, filepath.Join(dir, "app.log"), "newer\n")
				w.look(3, "newer")
			})
		}
	}
}

// A split that was found before its file was renamed is read from under the new name.
func TestSplitOfARotatedLog(t *testing.T) {
	dir := t.TempDir()
	put(t, dir, "app.log", "a\nb\n")
	src := Lines(dir, Watch())
	e, err := src.Enumerator()
	if err != nil {
		t.Fatal(err)
	}
	var splits []connectors.Split
	for range 2 {
		if splits, _, err = e.Discover(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	rename(t, filepath.Join(dir, "app.log"), filepath.Join(dir, "app.log.1"))
	put(t, dir, "app.log", "something else\n")
	if got := pollAll(t, src, splits); !reflect.DeepEqual(got, []string{"a", "b"}) {
		t.Errorf("%q", got)
	}
}

// A compressed file that is still copied when it is found is read on as it grows.
func TestCompressedFileThatIsStillCopied(t *testing.T) {
	want := make([]string, 20_000)
	for i := range want {
		want[i] = fmt.Sprint(i * i)
	}
	whole := zip(strings.Join(want, "\n"))
	path := put(t, t.TempDir(), "in.gz", whole[:len(whole)/2])
	src := Lines(path, Watch())
	e, err := src.Enumerator()
	if err != nil {
		t.Fatal(err)
	}
	var splits []connectors.Split
	for range 2 {
		if splits, _, err = e.Discover(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	reader, err := src.Reader(connectors.ReaderContext{Clock: timeservice.NewManual(0), Reject: func(r connectors.Reject) error { return fmt.Errorf("%+v", r) }})
	if err != nil {
		t.Fatal(err)
	}
	s, err := reader.Open(splits[0])
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var got []string
	idle := 0
	for status := connectors.More; status != connectors.SplitDone; {
		if status, _, err = s.Poll(1000, func(v *string, _ flow.Time) { got = append(got, *v) }); err != nil {
			t.Fatal(err)
		}
		if status == connectors.Idle {
			if idle++; idle == 3 {
				put(t, filepath.Dir(path), "in.gz", whole)
			}
		}
	}
	if idle < 3 || !reflect.DeepEqual(got, want) {
		t.Errorf("%d lines after %d waits, want %d", len(got), idle, len(want))
	}
}

func TestFileThatIsReplacedWhileItIsRead(t *testing.T) {
	lines := strings.Repeat("a\n", 1000)
	path := put(t, t.TempDir(), "in", lines)
	src := Lines(path, SplitSize(1000))
	splits, err := connectortest.Splits(src)
	if err != nil {
		t.Fatal(err)
	}
	put(t, filepath.Dir(path), "in", strings.ReplaceAll(lines, "a", "b"))
	reader, err := src.Reader(connectors.ReaderContext{})
	if err != nil {
		t.Fatal(err)
	}
	_, err = reader.Open(splits[1])
	if err == nil || !strings.Contains(err.Error(), "has been replaced") || !connectors.IsPermanent(err) {
		t.Errorf("%v", err)
	}
}

// Both are only read: these have "a\nb\n" in them.
func TestBzip2AndXZ(t *testing.T) {
	for name, packed := range map[string]string{
		"bzip2": "425a68393141592653593c854112000001410000103000200030cc0c7a8271772453850903c8541120",
		"xz":    "fd377a585a000004e6d6b4460200210116000000742fe5a3010003610a620a00448e2cb5ada0cdac00011c046f2c9cc11fb6f37d010000000004595a",
	} {
		content, err := hex.DecodeString(packed)
		if err != nil {
			t.Fatal(err)
		}
		got, err := connectortest.ReadAll(Lines(put(t, t.TempDir(), name, string(content))))
		if err != nil || !reflect.DeepEqual(got.Values(), []string{"a", "b"}) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}
