package local_test

import (
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// testdata/released was written by the first release, commit 5c0ba0e, with this flag: a savepoint of releasedJob half-way
// through its input, what the job had written by then, and how that release describes its graph. It is never written anew.
var writeReleased = flag.String("write-released", "", "write what testdata/released has to this folder")

const releasedEvents = 300

type (
	releasedEvent struct {
		User, Item int64
		Price      float64
	}
	releasedCount struct {
		User, Until int64
		N           int
	}
	// releasedTypes has the types of the library's that records of users' may be made of.
	releasedTypes struct {
		Window  stream.TimeWindow
		At      stream.Time
		Reject  stream.Reject
		Change  stream.Change[stream.Change[releasedEvent]]
		Ranked  stream.Ranked[releasedEvent]
		Timed   memory.Timed[stream.Whole]
		Op      map[int]stream.Op
		Action  []stream.TriggerAction
		Trigger stream.TriggerState
	}
)

// releasedJob has triggers, changes and sinks whose UIDs are generated. rate is records per second; 0 for no limit.
func releasedJob(rate float64) *stream.Job {
	job := stream.NewJob("released")
	in := stream.From(job, generator.New(releasedEvents, func(n int64, v *releasedEvent) stream.Time {
		*v = releasedEvent{User: n % 7, Item: n * n % 11, Price: float64(n % 13)}
		return stream.Time(n * 200)
	}, generator.Rate(rate)), stream.Monotonous[releasedEvent]().EveryRecord())
	in.To(files.CSVSink[releasedEvent]("out/events"))
	users := stream.KeyBy(in, func(v *releasedEvent) int64 { return v.User })
	count := func(name string, w stream.Windowed[int64, releasedEvent]) {
		stream.AggregateWindow(w, stream.Aggregate[releasedEvent, int]{Add: func(n *int, _ *releasedEvent) { *n++ }},
			func(w *stream.WindowResult[int64], n *int) releasedCount {
				return releasedCount{w.Key, int64(w.Window.End), *n}
			}).To(files.JSONSink[releasedCount]("out/" + name))
	}
	minute := users.Window(stream.TumblingWindow(time.Minute))
	count("counted", users.Window(stream.GlobalWindow()).Trigger(stream.Purging(stream.CountTrigger[releasedEvent](10))))
	count("at-end", minute.Trigger(stream.EventTimeTrigger[releasedEvent]()))
	count("early", minute.Trigger(stream.ContinuousEventTimeTrigger[releasedEvent](7*time.Second)))
	count("plain", minute)

	bids := stream.GroupAggregate(users, stream.Aggregate[releasedEvent, int64]{Add: func(n *int64, _ *releasedEvent) { *n++ }},
		func(user int64, n *int64) releasedCount { return releasedCount{User: user, N: int(*n / 8)} })
	bars := stream.AggregateChanges(stream.KeyBy(bids, func(c *stream.Change[releasedCount]) int { return c.Value.N }),
		stream.Aggregate[releasedCount, int64]{Add: func(n *int64, _ *releasedCount) { *n++ }, Retract: func(n, other *int64) { *n -= *other }},
		func(eights int, users *int64) releasedCount { return releasedCount{User: *users, N: eights} })
	bars.To(files.JSONSink[stream.Change[releasedCount]]("out/bars"))
	items := stream.KeyBy(in, func(v *releasedEvent) int64 { return v.Item })
	stream.TopNRanked(items, 2, func(a, b *releasedEvent) bool { return a.Price > b.Price }).To(files.JSONSink[stream.Change[stream.Ranked[releasedEvent]]]("out/top"))
	stream.KeepLast(users).To(files.JSONSink[stream.Change[releasedEvent]]("out/last"))
	releasedMore(in, users)
	return job
}

// releasedMore has the other steps that keep state. Two of the keys are the zeros of floating-point numbers.
func releasedMore(in stream.Stream[releasedEvent], users stream.Keyed[int64, releasedEvent]) {
	to := func(name string, s stream.Stream[releasedCount]) { s.To(files.JSONSink[releasedCount]("out/" + name)) }
	sum := stream.Aggregate[releasedEvent, float64]{
		Add:     func(sum *float64, v *releasedEvent) { *sum += v.Price },
		Merge:   func(sum, other *float64) { *sum += *other },
		Retract: func(sum, other *float64) { *sum -= *other },
	}
	result := func(w *stream.WindowResult[int64], sum *float64) releasedCount {
		return releasedCount{w.Key, int64(w.Window.End), int(*sum)}
	}
	to("sliding", stream.AggregateWindow(users.Window(stream.SlidingWindow(12*time.Second, 4*time.Second)), sum, result))
	to("sessions", stream.AggregateWindow(stream.KeyBy(in.Filter(func(v *releasedEvent) bool { return v.Price < 6 }), func(v *releasedEvent) int64 { return v.User }).
		Window(stream.SessionWindow(1800*time.Millisecond)), sum, result))
	halves := stream.KeyBy(in.Filter(func(v *releasedEvent) bool { return v.Item > 4 }), func(v *releasedEvent) int64 { return v.User })
	to("groups", stream.CoGroup(users, halves, stream.TumblingWindow(8*time.Second), func(w *stream.WindowResult[int64], l, r []releasedEvent, out *stream.Collector[releasedCount]) {
		out.Emit(releasedCount{w.Key, int64(w.Window.End), 100*len(l) + len(r)})
	}))
	pair := func(l, r *releasedEvent, out *stream.Collector[releasedCount]) {
		out.Emit(releasedCount{l.User, int64(100*l.Price + r.Price), int(l.Item)})
	}
	to("pairs", stream.IntervalJoin(users, halves, stream.Between(0, time.Second), pair))
	first := stream.KeepFirst(users) // rows without a match are left out below: they depend on which side is faster
	stream.LeftJoin(stream.KeyBy(first, func(v *releasedEvent) int64 { return v.User }), halves, func(l, r *releasedEvent) releasedCount {
		if r == nil {
			return releasedCount{User: l.User}
		}
		return releasedCount{l.User, r.Item, int(r.Price)}
	}).Filter(func(c *stream.Change[releasedCount]) bool { return c.Value.Until > 0 }).To(files.JSONSink[stream.Change[releasedCount]]("out/left"))
	zeros := stream.KeyBy(in, func(v *releasedEvent) float64 { return math.Copysign(float64(v.User/2), float64(v.User)-0.5) })
	stream.Fold(zeros, sum, func(key float64, sum *float64) releasedCount { return releasedCount{int64(key), 0, int(*sum)} }).To(files.JSONSink[releasedCount]("out/zeros"))
	stream.ProcessKeyed(users, func() stream.KeyedProcessSpec[int64, releasedEvent, releasedCount] {
		var seen stream.MapState[int64, float64]
		var last stream.ListState[releasedEvent]
		return stream.KeyedProcessSpec[int64, releasedEvent, releasedCount]{
			Open: func(o *stream.OpenContext) error {
				seen, last = stream.NewMapState[int64, float64](o, "seen"), stream.NewListState[releasedEvent](o, "last")
				return nil
			},
			Process: func(c *stream.KeyedContext[int64, releasedCount], v *releasedEvent) {
				seen.Put(c, v.Item, v.Price)
				last.Append(c, *v)
				c.RegisterEventTimer(c.Timestamp()/5000*5000 + 5000)
			},
			OnTimer: func(c *stream.TimerContext[int64, releasedCount], at stream.Time) {
				c.Emit(releasedCount{c.Key(), int64(at), 100*seen.Len(c) + last.Len(c)})
			},
		}
	}).To(files.JSONSink[releasedCount]("out/timers"))
}

// releasedNames has the sources, sinks, triggers and types that releasedJob does not have. It never runs.
func releasedNames() *stream.Job {
	job := stream.NewJob("names")
	all := stream.From(job, memory.Source([]releasedTypes{{}}, nil), stream.NoWatermarks[releasedTypes]())
	all.To(print.Sink[releasedTypes](os.Stdout, nil))
	all.To(blackhole.Sink[releasedTypes]())
	lines := stream.From(job, files.Lines("released_test.go"), stream.NoWatermarks[string]())
	stream.Rejects(lines).To(memory.Collect[connectors.Reject]())
	paced := stream.From(job, generator.Pace(memory.Source([]releasedEvent{{}}, nil), 1), stream.Monotonous[releasedEvent]())
	k := stream.KeyBy(paced, func(v *releasedEvent) int64 { return v.Item }).Window(stream.TumblingWindow(time.Minute))
	add := func(sum, v *releasedEvent) { sum.Price += v.Price }
	k.Trigger(stream.ProcessingTimeTrigger[releasedEvent]()).Reduce(add).To(memory.Collect[releasedEvent]())
	k.Trigger(stream.ContinuousProcessingTimeTrigger[releasedEvent](time.Second)).Reduce(add).To(memory.Collect[releasedEvent]())
	stream.GroupDistinct(stream.KeyBy(lines, func(v *string) string { return *v }), []stream.Distinct[string, stream.TimeWindow]{{Value: func(*string) stream.TimeWindow { return stream.TimeWindow{} }}},
		func(n *int, _ *string, fresh []uint32) { *n += int(fresh[0]) }, func(_ string, n *int) int { return *n }).To(memory.Collect[stream.Change[int]]())
	return job
}

func describeReleased(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	for _, job := range []*stream.Job{releasedJob(0), releasedNames()} {
		g, err := job.BuildFor(jobgraph.Options{Parallelism: 1})
		if err != nil {
			t.Fatal(err)
		}
		d, err := g.Describe()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&b, "%sfingerprint %s\n", d, g.Fingerprint)
	}
	return b.String()
}

func TestWriteReleased(t *testing.T) {
	if *writeReleased == "" {
		t.Skip("it was written by the first release")
	}
	names := describeReleased(t)
	t.Chdir(*writeReleased)
	if err := os.WriteFile("graphs.txt", []byte(names), 0o644); err != nil {
		t.Fatal(err)
	}
	x, err := local.Start(releasedJob(200), local.Config{Parallelism: 1, CheckpointDir: "checkpoints"})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	wait.Elapse(3 * time.Second / 4) // the job gets part of the way
	if _, err := x.StopWithSavepoint(t.Context(), "savepoint", false); err != nil {
		t.Fatal(err)
	}
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
}

// linesOf is all that is in the files of each folder of out, sorted.
func linesOf(t *testing.T, out string) map[string][]string {
	t.Helper()
	lines := map[string][]string{}
	found, err := filepath.Glob(filepath.Join(out, "*", "part-*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range found {
		b, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		dir := filepath.Base(filepath.Dir(f))
		written := strings.Split(strings.TrimSpace(string(b)), "\n")
		if filepath.Ext(f) == ".csv" {
			written = written[1:] // the header
		}
		lines[dir] = append(lines[dir], written...)
	}
	for dir := range lines {
		slices.Sort(lines[dir])
	}
	return lines
}

// TestReleasedNames: what a job's steps and records are known by does not change with the names of types in this code.
func TestReleasedNames(t *testing.T) {
	want, err := os.ReadFile("testdata/released/graphs.txt")
	if err != nil {
		t.Fatal(err)
	}
	got, old := strings.Split(describeReleased(t), "\n"), strings.Split(string(want), "\n")
	for i := range max(len(got), len(old)) {
		if i >= len(got) || i >= len(old) || got[i] != old[i] {
			t.Fatalf("line %d differs from the first release's: a job that runs there cannot go on here\ngot  %s\nwant %s", i+1, at(got, i), at(old, i))
		}
	}
}

func at(lines []string, i int) string {
	if i < len(lines) {
		return lines[i]
	}
	return "nothing"
}

// TestReleasedSavepoint goes on from the savepoint of the first release. All results are there, those before it and those behind.
func TestReleasedSavepoint(t *testing.T) {
	release, err := filepath.Abs("testdata/released")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	t.Chdir(dir)
	if err := os.CopyFS(".", os.DirFS(release)); err != nil {
		t.Fatal(err)
	}
	if _, err := local.Run(t.Context(), releasedJob(0), local.Config{CheckpointDir: "checkpoints", Restore: filepath.Join(dir, "savepoint")}); err != nil {
		t.Fatal(err)
	}
	got := linesOf(t, "out")
	t.Chdir(t.TempDir())
	if _, err := local.Run(t.Context(), releasedJob(0), local.Config{}); err != nil {
		t.Fatal(err)
	}
	want := linesOf(t, "out")
	for name := range want {
		if !slices.Equal(got[name], want[name]) {
			t.Errorf("%s: %d lines, and %d without the savepoint", name, len(got[name]), len(want[name]))
		}
	}
}
