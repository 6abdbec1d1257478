package batch_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

type timedItem struct {
	Key, ID int
	At      stream.Time
	IDs     []int
}

// row is a change of a result. Results with the same slot replace each other.
type row struct {
	Slot, Text string
	Weight     int
}

// modeJob applies all operators that have a batch form to items. The results of each operator have a prefix of their own.
func modeJob(items []timedItem, w stream.WatermarkStrategy[timedItem]) (*stream.Job, *memory.Collector[row]) {
	job, sink := stream.NewJob("modes"), memory.Collect[row]()
	w = w.WithTimestamp(func(v *timedItem) stream.Time { return v.At })
	all := stream.From(job, memory.Source(items, nil), w, stream.Parallelism(1)) // so that the order of arrival is fixed
	key := func(v *timedItem) int { return v.Key }
	k, few := stream.KeyBy(all, key), stream.KeyBy(all.Filter(func(v *timedItem) bool { return v.ID%97 == 1 }), key)
	sum := stream.Aggregate[timedItem, int]{
		Create: func() int { return 0 }, Add: func(n *int, v *timedItem) { *n += v.ID }, Merge: func(n, m *int) { *n += *m },
	}
	pair := func(key int, n *int) string { return fmt.Sprint(key, " ", *n) }
	inWindow := func(w *stream.WindowResult[int], n *int) row {
		return row{"", fmt.Sprint("window ", w.Key, w.Window, *n), 1}
	}
	less := func(a, b *timedItem) bool { return a.ID%7 < b.ID%7 }
	joined := func(l, r *timedItem, out *stream.Collector[timedItem]) {
		out.Emit(timedItem{Key: l.ID % 3, ID: l.ID * r.ID})
	}
	reduced := k.Reduce(func(acc, v *timedItem) { acc.ID, acc.IDs[0] = (acc.ID*31+v.ID)%1009, acc.IDs[0]+v.IDs[0] })
	stream.Union(
		stream.Map(reduced, func(v *timedItem) row { return row{fmt.Sprint("reduce ", v.Key), fmt.Sprint("reduce ", *v), 1} }),
		stream.Fold(k, sum, func(key int, n *int) row { return row{fmt.Sprint("fold ", key), "fold " + pair(key, n), 1} }),
		stream.Map(stream.KeepFirst(k), func(v *timedItem) row { return row{"", fmt.Sprint("first ", *v), 1} }),
		rowsOf("group", stream.GroupAggregate(k, sum, pair)),
		rowsOf("last", stream.KeepLast(k)), rowsOf("latest", stream.KeepLatest(k)), rowsOf("earliest", stream.KeepEarliest(k)),
		rowsOf("top", stream.TopN(k, 1, less)), rowsOf("ranked", stream.TopNRanked(k, 3, less)),
		rowsOf("left", stream.LeftJoin(k, few, func(l, r *timedItem) string { return fmt.Sprint(l.ID, r) })),
		stream.AggregateWindow(k.Window(stream.SlidingWindow(time.Second, time.Second/2)), sum, inWindow),
		stream.AggregateWindow(k.Window(stream.SessionWindow(20*time.Millisecond)), sum, inWindow),
		// This window goes by the timestamps of the join's results.
		stream.AggregateWindow(stream.KeyBy(stream.Join(k, few, joined), key).Window(stream.TumblingWindow(time.Second)), sum, inWindow),
	).To(sink)
	return job, sink
}

func rowsOf[T any](name string, changes stream.Stream[stream.Change[T]]) stream.Stream[row] {
	return stream.Map(changes, func(c *stream.Change[T]) row { return row{"", fmt.Sprint(name, " ", c.Value), int(c.Op.Weight())} })
}

// finalRows applies the changes.
func finalRows(changes []row) (all []string) {
	slots, counts := map[string]string{}, map[string]int{}
	for _, r := range changes {
		if r.Slot != "" {
			slots[r.Slot] = r.Text
		} else {
			counts[r.Text] += r.Weight
		}
	}
	for text, n := range counts {
		all = append(all, slices.Repeat([]string{text}, n)...)
	}
	return slices.Sorted(slices.Values(slices.AppendSeq(all, maps.Values(slots))))
}

// Batch mode emits exactly the final results of streaming mode, although its watermark strategy would make most records late.
func TestBatchModeEmitsFinalResults(t *testing.T) {
	rng, items := rand.New(rand.NewPCG(1, 2)), make([]timedItem, 1200)
	for i := range items {
		items[i] = timedItem{Key: i % 2 * rng.IntN(200), ID: i, At: stream.Time(rng.IntN(400)*10 - 1000), IDs: []int{i}}
	}
	job, sink := modeJob(items, stream.NoWatermarks[timedItem]())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
	want := finalRows(sink.Values())
	for _, cfg := range []local.Config{{}, {Parallelism: 2, StateMemory: 1}, {Parallelism: 2, Slots: 1}} {
		job, sink := modeJob(items, stream.Monotonous[timedItem]().EveryRecord())
		if job.UseBatchMode(); cfg.Slots > 0 {
			job.UseBlockingShuffles()
		}
		cfg.SpillDir = filepath.Join(t.TempDir(), "spill")
		if _, err := local.Run(t.Context(), job, cfg); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range sink.Values() {
			got = append(got, r.Text)
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			missing := slices.DeleteFunc(slices.Clone(want), func(s string) bool { _, ok := slices.BinarySearch(got, s); return ok })
			t.Errorf("%+v: %d rows, want %d, among them %q", cfg, len(got), len(want), missing[:min(5, len(missing))])
		}
		if left, err := os.ReadDir(cfg.SpillDir); len(left) > 0 || (err == nil) != (cfg.StateMemory == 1) {
			t.Errorf("%+v: the spill directory has %v: %v", cfg, left, err)
		}
	}
}

func TestBatchModeNeedsBoundedSources(t *testing.T) {
	job := stream.NewJob("endless")
	job.UseBatchMode()
	endless := generator.New(0, func(int64, *batchItem) stream.Time { return 0 })
	stream.From(job, endless, stream.NoWatermarks[batchItem](), stream.Name("numbers")).To(memory.Collect[batchItem]())
	if _, err := job.Build(); err == nil || !strings.Contains(err.Error(), "numbers: batch mode needs bounded sources") {
		t.Errorf("got %v", err)
	}
}
