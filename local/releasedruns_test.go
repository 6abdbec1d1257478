package local_test

import (
	"archive/zip"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/files"
	_ "github.com/weirstream/weir/connectors/files/table"
	_ "github.com/weirstream/weir/connectors/format/table"
	"github.com/weirstream/weir/connectors/generator"
	_ "github.com/weirstream/weir/connectors/generator/table"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/stream"
)

// The archives in testdata/runs were written by commit 517bf7b, the first release with runs, with this file and this flag. Each has a checkpoint of a
// job at parallelism 2 that had no memory for state, and what the job had written by then. They are never written anew.
var writeRuns = flag.String("write-runs", "", "write the archives of testdata/runs to this folder")

var releasedRuns = []struct {
	name        string
	incremental bool
	// job reads its input in about so many seconds.
	job func(t *testing.T, seconds float64) *stream.Job
}{
	{"go-incremental", true, everyState}, {"go-whole", false, everyState}, {"sql-incremental", true, everySQLState},
}

// purchase is the input of everyState.
type purchase struct{ N, User, Item int64 }

func (p *purchase) time() stream.Time { return stream.Time(p.N * 100) }

func inOrder(all []purchase) []purchase {
	return slices.SortedFunc(slices.Values(all), func(a, b purchase) int { return int(a.N - b.N) })
}

// labelled is the records of s as lines.
func labelled[T any](label string, s stream.Stream[T]) stream.Stream[string] {
	return stream.Map(s, func(v *T) string { return fmt.Sprint(label, " ", *v) })
}

// everyState has each step of the Go API that keeps state by key. Its results do not depend on the parallelism.
func everyState(_ *testing.T, seconds float64) *stream.Job {
	const purchases = 400
	job, one := stream.NewJob("runs"), stream.Parallelism(1)
	in := stream.From(job, generator.New(purchases, func(n int64, v *purchase) stream.Time {
		*v = purchase{N: n, User: n * 7 % (13 + n/100), Item: n * n % 11}
		return v.time()
	}, generator.Rate(purchases/seconds), generator.Splits(1)), stream.Monotonous[purchase]().EveryRecord(), one)
	userOf := func(v *purchase) int64 { return v.User }
	users, few := stream.KeyBy(in, userOf), stream.KeyBy(in.Filter(func(v *purchase) bool { return v.Item == 0 }, one), userOf)
	sum := stream.Aggregate[purchase, int64]{Add: func(n *int64, v *purchase) { *n += v.N }, Merge: func(n, o *int64) { *n += *o }}
	total := func(user int64, n *int64) [2]int64 { return [2]int64{user, *n} }
	window := func(w stream.Windowed[int64, purchase]) stream.Stream[[3]int64] {
		return stream.AggregateWindow(w, sum, func(w *stream.WindowResult[int64], n *int64) [3]int64 {
			return [3]int64{w.Key, int64(w.Window.End), *n}
		})
	}
	pair := func(l, r *purchase, out *stream.Collector[[2]int64]) { out.Emit([2]int64{l.N, r.N}) }
	both := func(w *stream.WindowResult[int64], l, r []purchase, out *stream.Collector[string]) {
		out.Emit(fmt.Sprint(w.Key, int64(w.Window.End), inOrder(l), inOrder(r)))
	}
	tumbling, sliding := stream.TumblingWindow(31*time.Second), stream.SlidingWindow(12*time.Second, 4*time.Second)
	stream.Union(
		labelled("reduce", users.Reduce(func(acc, v *purchase) { acc.Item += v.Item })),
		labelled("fold", stream.Fold(users, sum, total)),
		labelled("group", stream.GroupAggregate(users, sum, total)),
		labelled("distinct", stream.GroupDistinct(users, []stream.Distinct[purchase, int64]{{Value: func(v *purchase) int64 { return v.Item }}},
			func(n *int64, _ *purchase, fresh []uint32) { *n += int64(fresh[0]) }, total)),
		labelled("first", stream.KeepFirst(users)),
		labelled("last", stream.KeepLast(users)),
		labelled("top", stream.TopNRanked(users, 3, func(a, b *purchase) bool { return a.Item > b.Item })),
		labelled("tumbling", window(users.Window(tumbling))),
		labelled("sliding", window(users.Window(sliding))),
		labelled("sessions", window(users.Window(stream.SessionWindow(5*time.Second)))),
		labelled("counted", window(users.Window(stream.GlobalWindow()).Trigger(stream.Purging(stream.CountTrigger[purchase](5))))),
		labelled("triggered", window(users.Window(tumbling).Trigger(stream.Purging(stream.EventTimeTrigger[purchase]())))),
		labelled("join", stream.Join(few, few, pair)),
		labelled("interval", stream.IntervalJoin(users, few, stream.Between(-4*time.Second, 4*time.Second), pair)),
		labelled("until", stream.IntervalJoinUntil(users, few, 0, func(l *purchase) stream.Time { return l.time() + stream.Time(l.Item*1000) }, pair)),
		labelled("co-group", stream.CoGroup(users, few, tumbling, both)),
		labelled("sliding co-group", stream.CoGroup(users, few, sliding, both)),
		labelled("process", stream.ProcessKeyed(users, everyDeclaredState)),
	).To(files.JSONSink[string]("out/all"))
	return job
}

func everyDeclaredState() stream.KeyedProcessSpec[int64, purchase, string] {
	var (
		last   stream.ValueState[int64]
		items  stream.MapState[int64, int64]
		sum    stream.ReducingState[int64]
		count  stream.AggregatingState[int64, int64, int64]
		long   stream.ListState[string]
		recent stream.ListState[purchase]
	)
	return stream.KeyedProcessSpec[int64, purchase, string]{
		Open: func(o *stream.OpenContext) error {
			last = stream.NewValueState[int64](o, "last", stream.WithTTL(stream.TTL{Duration: 100 * 365 * 24 * time.Hour}))
			items, long = stream.NewMapState[int64, int64](o, "items"), stream.NewListState[string](o, "long")
			sum = stream.NewReducingState(o, "sum", func(n, v *int64) { *n += *v })
			count = stream.NewAggregatingState(o, "count", func() int64 { return 0 }, func(n, _ *int64) { *n++ }, func(n *int64) int64 { return *n })
			recent = stream.NewListState[purchase](o, "recent", stream.WithEventTimeTTL(stream.TTL{Duration: 9 * time.Second}))
			return nil
		},
		Process: func(c *stream.KeyedContext[int64, string], v *purchase) {
			before, _ := last.Lookup(c)
			same, _ := items.Get(c, v.Item)
			total, _ := sum.Get(c)
			n, _ := count.Get(c)
			c.Emit(fmt.Sprint(v.N, before, same, total, n, strings.Fields(strings.Join(slices.Collect(long.All(c)), ""))))
			last.Set(c, v.N)
			items.Put(c, v.Item, v.N)
			sum.Add(c, v.N)
			count.Add(c, v.N)
			long.Append(c, fmt.Sprintf("%300d", v.N))
			recent.Append(c, *v)
			c.RegisterEventTimer(v.time() + 7050)
		},
		OnTimer: func(c *stream.TimerContext[int64, string], at stream.Time) {
			c.Emit(fmt.Sprint(int64(at), slices.DeleteFunc(slices.Collect(recent.All(c)), func(p purchase) bool { return p.time() > at })))
		},
	}
}

//go:embed testdata/runs/job.sql
var runsScript string

// planner is a session.Engine that only keeps the planned job.
type planner struct {
	session.Engine
	job *stream.Job
}

func (p *planner) Start(_ context.Context, j session.Job) (session.Execution, error) {
	p.job = j.Graph
	return nil, errors.ErrUnsupported
}

// everySQLState has the operators of SQL that keep state by key.
func everySQLState(t *testing.T, seconds float64) *stream.Job {
	const rows = 120
	var p planner
	s := session.New(session.Config{Store: catalog.NewMemory(), Engine: &p})
	if err := s.Run(t.Context(), strings.Replace(runsScript, "{rate}", fmt.Sprint(int(rows/seconds)), 1)); p.job == nil {
		t.Fatal(err)
	}
	p.job.Graph().Name = "runs"
	return p.job
}

func TestWriteReleasedRuns(t *testing.T) {
	if *writeRuns == "" {
		t.Skip("they were written by a release")
	}
	for _, c := range releasedRuns {
		t.Chdir(t.TempDir())
		every := checkpoint.DefaultConfig()
		every.Interval, every.Incremental, every.Retained = 3000, c.incremental, 1
		x, err := local.Start(c.job(t, 13), local.Config{Parallelism: 2, CheckpointDir: "checkpoints", Checkpointing: &every, StateDir: t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		x.LimitState(0)
		wait.During(t, x, "the job is that far", func() bool { return x.Status().Completed >= 2 })
		x.Cancel()
		_, err = x.Wait()
		x.Close()
		f, created := os.Create(filepath.Join(*writeRuns, c.name+".zip"))
		archive := zip.NewWriter(f)
		if err := errors.Join(err, created, archive.AddFS(os.DirFS(".")), archive.Close(), f.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// finalRows runs a job in the current directory, and counts the rows that its output leaves.
func finalRows(t *testing.T, job *stream.Job, cfg local.Config) map[string]int {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	if r, err := local.Run(ctx, job, cfg); err != nil || r.State != scheduler.Finished {
		t.Fatal(r, err)
	}
	rows := map[string]int{}
	for _, line := range linesOf(t, "out")["all"] {
		var change struct{ Before, After json.RawMessage }
		if json.Unmarshal([]byte(line), &change) != nil { // not of SQL
			rows[line]++
		}
		rows[string(change.Before)]--
		rows[string(change.After)]++
	}
	maps.DeleteFunc(rows, func(row string, n int) bool { return n == 0 || row == "null" })
	return rows
}

// Each kind of state that the release has had on disk leads to the results of an unbroken run: on both backends, at any parallelism.
func TestReleasedRuns(t *testing.T) {
	const quickly = 0.001 // seconds
	for _, c := range releasedRuns {
		t.Run(c.name, func(t *testing.T) {
			archive, err := zip.OpenReader(filepath.Join("testdata/runs", c.name+".zip"))
			if err != nil {
				t.Fatal(err)
			}
			defer archive.Close()
			t.Chdir(t.TempDir())
			want := finalRows(t, c.job(t, quickly), local.Config{})
			for i, cfg := range []local.Config{
				{Parallelism: 2, StateDir: "state"}, {Parallelism: 3, StateDir: "state", StateBackend: "pebble"},
				{Parallelism: 1, StateDir: "state", StateBackend: "pebble"}, {Parallelism: 3, StateDir: "state"},
				{Parallelism: 1, StateDir: "state"}, {Parallelism: 2}, {Parallelism: 3},
			} {
				if testing.Short() && i >= 2 {
					break
				}
				t.Chdir(t.TempDir())
				if err := os.CopyFS(".", archive); err != nil {
					t.Fatal(err)
				}
				cfg.CheckpointDir, cfg.Restore = "checkpoints", "latest"
				logged, err := os.Create("log")
				if err != nil {
					t.Fatal(err)
				}
				cfg.Log = slog.New(slog.NewTextHandler(logged, nil))
				got := finalRows(t, c.job(t, quickly), cfg)
				log, err := os.ReadFile("log")
				warned := strings.Contains(string(log), "set state.backend.type to runs")
				if err := errors.Join(err, logged.Close()); err != nil || warned != (c.incremental && cfg.StateBackend == "pebble") {
					t.Errorf("backend %q: warned of the conversion: %v, %v", cfg.StateBackend, warned, err)
				}
				for row, n := range want {
					if got[row] -= n; got[row] == 0 {
						delete(got, row)
					}
				}
				if len(got) > 0 || len(want) == 0 {
					t.Errorf("parallelism %d, disk %v: %d of %d rows differ: %.1000s", cfg.Parallelism, cfg.StateDir != "", len(got), len(want), fmt.Sprint(got))
				}
			}
		})
	}
}
