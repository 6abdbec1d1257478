package savepoint_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/savepoint"
	"github.com/weirstream/weir/stream"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func all[K comparable, V any](t *testing.T, s *savepoint.Savepoint, uid, name string) map[K]V {
	t.Helper()
	found := map[K]V{}
	for e, err := range savepoint.Read[K, V](s, uid, name) {
		must(t, err)
		found[e.Key] = e.Value
	}
	return found
}

// visit writes s, and runs a job from there that prints and counts up what the keys 1 to 3 have. It returns the job's last checkpoint.
func visit(t *testing.T, s *savepoint.Savepoint, uid, counter string, parallelism int) (printed string, last *savepoint.Savepoint) {
	t.Helper()
	from, checkpoints := filepath.Join(t.TempDir(), "a savepoint"), t.TempDir()
	must(t, s.Write(from))
	job, out := stream.NewJob("visits"), memory.Collect[string]()
	keys := stream.From(job, memory.Source([]int{1, 2, 3}, nil), stream.NoWatermarks[int](), stream.UID("keys"))
	stream.ProcessKeyed(stream.KeyBy(keys, func(k *int) int { return *k }), func() stream.KeyedProcessSpec[int, int, string] {
		var count stream.ValueState[int]
		var pages stream.ListState[string]
		var days stream.MapState[string, int]
		return stream.KeyedProcessSpec[int, int, string]{
			Open: func(o *stream.OpenContext) error {
				count = stream.NewValueState[int](o, counter, stream.WithTTL(stream.TTL{Duration: time.Hour}))
				pages, days = stream.NewListState[string](o, "pages"), stream.NewMapState[string, int](o, "days")
				return nil
			},
			Process: func(c *stream.KeyedContext[int, string], k *int) {
				n := count.Get(c)
				monday, _ := days.Get(c, "monday")
				c.Emit(fmt.Sprint(*k, n, pages.Len(c), monday))
				count.Set(c, n+1)
			},
		}
	}, stream.UID(uid)).To(out, stream.UID("out"))
	_, err := local.Run(t.Context(), job, local.Config{Parallelism: parallelism, Restore: from, CheckpointDir: checkpoints})
	must(t, err)
	last, err = savepoint.Open(filepath.Join(checkpoints, "visits"))
	must(t, err)
	must(t, last.DropOperator("keys")) // the next job reads them again
	must(t, last.DropOperator("out"))
	return strings.Join(slices.Sorted(slices.Values(out.Values())), ", "), last
}

// A job starts from a savepoint that was made, and the next one from one that was changed.
func TestMakeAndChange(t *testing.T) {
	s := savepoint.New("visits")
	must(t, savepoint.Fill(s, "old", "count", savepoint.Value, maps.All(map[int]int{1: 10, 2: 20, 9: 90})))
	must(t, savepoint.FillList(s, "old", "pages", maps.All(map[int][]string{1: {"a", "b"}, 2: {}})))
	must(t, savepoint.FillMap(s, "old", "days", maps.All(map[int]map[string]int{2: {"monday": 4, "friday": 5}, 3: nil})))
	if got := all[int, []string](t, s, "old", "pages"); fmt.Sprint(got) != "map[1:[a b]]" {
		t.Errorf("before Write: %v", got)
	}
	got, s := visit(t, s, "old", "count", 3)
	if want := "1 10 2 0, 2 20 0 4, 3 0 0 0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := fmt.Sprint(all[int, int](t, s, "old", "count"), all[int, map[string]int](t, s, "old", "days")); got != "map[1:11 2:21 3:1 9:90] map[2:map[friday:5 monday:4]]" {
		t.Errorf("read: %s", got)
	}
	must(t, s.RenameOperator("old", "new"))
	must(t, s.RenameState("new", "count", "total"))
	must(t, s.DropState("new", "days"))
	must(t, savepoint.FillList(s, "new", "pages", maps.All(map[int][]string{2: {"x"}, 3: {"x", "y", "z"}})))
	for _, parallelism := range []int{3, 2} {
		if got, _ := visit(t, s, "new", "total", parallelism); got != "1 11 0 0, 2 21 1 0, 3 1 3 0" {
			t.Errorf("changed, at parallelism %d: %s", parallelism, got)
		}
	}
}

// A savepoint of the first release is written again byte for byte.
func TestWriteUnchanged(t *testing.T) {
	const released = "../local/testdata/released/savepoint"
	s, err := savepoint.Open(released)
	must(t, err)
	dir := t.TempDir()
	must(t, s.Write(dir))
	files, err := os.ReadDir(released)
	must(t, err)
	for _, f := range files {
		want, _ := os.ReadFile(filepath.Join(released, f.Name()))
		if got, err := os.ReadFile(filepath.Join(dir, f.Name())); err != nil || string(got) != string(want) {
			t.Errorf("%s differs: %v", f.Name(), err)
		}
	}
}

func TestMistakes(t *testing.T) {
	s, one := savepoint.New("job"), maps.All(map[int]int{1: 1})
	must(t, savepoint.Fill(s, "a", "x", savepoint.Value, one))
	must(t, savepoint.Fill(s, "a", "y", savepoint.Reducing, one))
	must(t, savepoint.FillAccumulators(s, "b", one))
	before := s.States()
	incremental, err := savepoint.Open("../checkpoint/inspect/testdata/incremental")
	must(t, err)
	var otherType error
	for _, err := range savepoint.Read[int, string](s, "a", "x") {
		otherType = err
	}
	failed := filepath.Join(t.TempDir(), "failed")
	for want, err := range map[string]error{
		`no operator "c": it has ["a" "b"]`: s.DropOperator("c"),
		`has no state "z"`:                  s.DropState("a", "z"),
		`operator "b" already exists`:       s.RenameOperator("a", "b"),
		`already has a state "y"`:           s.RenameState("a", "x", "y"),
		"cannot be renamed":                 s.RenameState("b", "accumulators", "sums"),
		"key 1: the key occurs twice": savepoint.FillAccumulators(s, "c", func(yield func(int, int) bool) {
			_ = yield(1, 1) && yield(1, 2)
		}),
		"value was int64 and is string": otherType,
		"is not empty":                  s.Write(filepath.Dir(filepath.Dir(failed))),
		"Fill a state first":            savepoint.New("job").Write(failed),
		"take a savepoint":              incremental.Write(failed),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := os.Stat(failed); err == nil || !slices.Equal(before, s.States()) {
		t.Errorf("something is left of what failed: %v, %v", err, s.States())
	}
}
