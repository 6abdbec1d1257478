package harness

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/launch"
)

func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

func read(t *testing.T, root, name string) string {
	t.Helper()
	return string(must[[]byte](t)(os.ReadFile(filepath.Join(root, name))))
}

func TestPagesAreCurrent(t *testing.T) {
	root := must[string](t)(Root())
	files := must[map[string]string](t)(generate(root))
	for name, want := range files {
		if read(t, root, name) != want {
			t.Errorf("%s differs from %s: run go run ./bench/publish", name, resultsFile)
		}
	}
	for _, page := range pages {
		if !block.MatchString(files[page]) {
			t.Errorf("%s has no generated block", page)
		}
	}
	all := must[results](t)(readResults(root))
	for i, f := range all.Figures {
		if all.Figures.index(f.Cell) != i {
			t.Errorf("%v is in the results twice", f.Cell)
		}
	}
	for _, r := range all.Runs {
		if r.Commit == "" || r.Machine == "" || r.Command == "" || r.Date == "" {
			t.Errorf("a run lacks its commit, machine, command or date: %+v", r)
		}
	}
}

// repository makes a directory with empty results, and with a page that shows the table "t".
func repository(t *testing.T) string {
	root := t.TempDir()
	var err error
	texts := map[string]string{resultsFile: "{}", pages[1]: "before\n<!-- table: t -->\nstale\n<!-- end -->\nafter\n"}
	for _, name := range append([]string{resultsFile}, pages...) {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o755))
		err = errors.Join(err, os.WriteFile(filepath.Join(root, name), []byte(texts[name]), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestRecordingReplacesOnlyWhatWasMeasured(t *testing.T) {
	root := repository(t)
	record := func(id string, rows ...string) {
		r := &Report{Run: Run{ID: id, Command: "run " + id, Date: "today", Commit: id, Machine: "a machine"}, root: root}
		for _, row := range rows {
			r.Table("t", "speed", "empty")(row, Times.Of(float64(len(id))).AtLeast(3), Value{})
		}
		if err := errors.Join(r.Save(), r.Save()); err != nil {
			t.Fatal(err)
		}
	}
	record("a", "x")
	record("bb", "x", "y", "z")
	record("cccc", "y")
	const want = "before\n<!-- table: t -->\n\n" +
		"|  | speed, goal ≥ 3× |\n| --- | --- |\n| x | **2×** |\n| z | **2×** |\n\n" +
		"Measured with `run bb`, today, at commit bb, on a machine.\n\n" +
		"|  | speed, goal ≥ 3× |\n| --- | --- |\n| y | 4× |\n\n" +
		"Measured with `run cccc`, today, at commit cccc, on a machine.\n\n<!-- end -->\nafter\n"
	if got := read(t, root, pages[1]); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if all := must[results](t)(readResults(root)); len(all.Runs) != 2 || len(all.Figures) != 3 {
		t.Errorf("%+v", all)
	}
}

func TestMissingFiguresAreErrors(t *testing.T) {
	root := repository(t)
	if err := os.WriteFile(filepath.Join(root, pages[0]), []byte("<!-- headline: README -->\n<!-- end -->\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(Publish(root))
	if !strings.Contains(got, `no table "t"`) || !strings.Contains(got, "no figure {batch; kafka;") {
		t.Error(got)
	}
	if !strings.Contains(read(t, root, pages[1]), "stale") {
		t.Error("a page was written despite the error")
	}
}

func TestValues(t *testing.T) {
	for want, v := range map[string]Value{
		"17.7 M":                 Count.Of(17_712_345),
		"1 M":                    Count.Of(999_999),
		"0.0002":                 Count.Of(0.0002),
		"626 ms (615 ms to 2 s)": Seconds.Of(2, 0.615, 0.626),
		"2.5× (1× to 4×)":        Times.Of(1, 2, 3, 4).AtLeast(2.5),
		"**61 MB**":              Bytes.Of(61e6).AtMost(60e6),
		"**0 B**":                Bytes.Of(0).AtLeast(1),
		"23 %":                   Percent.Of(0.23),
		"79 µs":                  Duration(79 * time.Microsecond),
		"too short to measure":   Times.Of(math.Inf(1)).AtMost(1),
	} {
		if v.String() != want {
			t.Errorf("got %q, want %q", v, want)
		}
	}
	if got := GeometricMean([]float64{2, 8}); math.Abs(got-4) > 1e-9 {
		t.Error(got)
	}
}

func TestRoundsAlternate(t *testing.T) {
	calls := 0
	next := func() (int, error) { calls++; return calls, nil }
	if got := fmt.Sprint(Rounds(2, next, next)); got != "[[1 3] [2 4]] <nil>" {
		t.Error(got)
	}
}

func TestOutput(t *testing.T) {
	_, err := Output(exec.Command("sh", "-c", "echo building >&2; echo there is no Java >&2; exit 3"))
	if !errors.Is(err, ErrMissing) || !strings.HasSuffix(err.Error(), "here: there is no Java") {
		t.Error(err)
	}
	if _, err = Output(exec.Command("sh", "-c", "echo broken >&2; exit 1")); errors.Is(err, ErrMissing) ||
		!strings.Contains(fmt.Sprint(err), "broken") {
		t.Error(err)
	}
}

// A process that ends by itself fails the wait. Close then ends the others, and keeps only the logs.
func TestClusterFailure(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	c := must[*Cluster](t)(NewCluster(time.Millisecond))
	start := func(name string, args ...string) *launch.Process {
		return must[*launch.Process](t)(c.Start(name, launch.Command{Args: args}))
	}
	idle := start("idle", "sleep", "3600")
	start("broken", "sh", "-c", `touch "$0/data"; echo no port; exit 1`, c.Dir)
	err := c.Until(context.Background(), "slots", func() (bool, error) { return false, nil })
	c.Close(&err)
	if want := "waiting for slots: broken has ended (exit status 1): no port; the logs are in " + c.Dir; fmt.Sprint(err) != want {
		t.Error(err)
	}
	left := must[[]string](t)(filepath.Glob(filepath.Join(c.Dir, "*")))
	if _, ended := idle.Ended(); !ended || !slices.Equal(left, []string{c.Dir + "/broken.log", idle.Log}) {
		t.Error(ended, left)
	}
}
