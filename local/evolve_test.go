package local_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// versioned is a record in one version of a program.
type versioned[T any] interface {
	of(user, cents int64) T
	parts() (user, cents int64)
}

type firstVersion struct {
	User, Cents int32
	Note        string
}

type secondVersion struct {
	Tags   []string
	Amount int64 `weir:"Cents"`
	User   int64
}

func (firstVersion) of(u, c int64) firstVersion   { return firstVersion{int32(u), int32(c), "note"} }
func (v firstVersion) parts() (int64, int64)      { return int64(v.User), int64(v.Cents) }
func (secondVersion) of(u, c int64) secondVersion { return secondVersion{Amount: c, User: u} }
func (v secondVersion) parts() (int64, int64)     { return v.User, v.Amount }

// evolvingJob keeps its records, by keys of type K, in state of each kind.
func evolvingJob[K int32 | int64, T versioned[T]](out *memory.Collector[string], rate float64, made func(n int64)) *stream.Job {
	job := stream.NewJob("evolving")
	in := stream.From(job, generator.New(6000, func(n int64, v *T) stream.Time {
		made(n)
		*v = (*v).of(n%5-2, n*n%97)
		return stream.Time(n * 100)
	}, generator.Rate(rate)), stream.Monotonous[T]().EveryRecord(), stream.UID("in"), stream.Parallelism(1))
	users := stream.KeyBy(in, func(v *T) K { user, _ := (*v).parts(); return K(user) })
	cents := func(all ...T) (sum int64) {
		for _, v := range all {
			_, c := v.parts()
			sum += c
		}
		return sum
	}
	add := func(sum, v *T) { user, _ := (*v).parts(); *sum = (*v).of(user, cents(*sum, *v)) }
	window := func(w *stream.WindowResult[K], v *T) string { return fmt.Sprint("window ", w.Key, w.Window, cents(*v)) }
	stream.Union(
		stream.Map(users.Reduce(add, stream.UID("sums")), func(v *T) string { return fmt.Sprint((*v).parts()) }),
		stream.ReduceWindow(users.Window(stream.SlidingWindow(time.Minute, 20*time.Second)), add, window),
		stream.ReduceWindow(users.Window(stream.SessionWindow(time.Minute)), add, window),
		stream.CoGroup(users, users, stream.TumblingWindow(time.Minute), func(w *stream.WindowResult[K], l, r []T, out *stream.Collector[string]) {
			out.Emit(fmt.Sprint("both ", w.Key, cents(l...), cents(r...)))
		}),
		stream.Map(stream.KeepLast(users), func(c *stream.Change[T]) string { return fmt.Sprint("last ", c.Op, cents(c.Value)) }),
		stream.ProcessKeyed(users, func() stream.KeyedProcessSpec[K, T, string] {
			var all stream.ListState[T]
			var first stream.MapState[K, T]
			return stream.KeyedProcessSpec[K, T, string]{
				Open: func(o *stream.OpenContext) error {
					all, first = stream.NewListState[T](o, "all", stream.WithTTL(stream.TTL{Duration: time.Hour})), stream.NewMapState[K, T](o, "first")
					return nil
				},
				Process: func(c *stream.KeyedContext[K, string], v *T) {
					if all.Append(c, *v); first.Len(c) == 0 {
						first.Put(c, -1, *v)
						c.RegisterEventTimer(1 << 40)
					}
				},
				OnTimer: func(c *stream.TimerContext[K, string], _ stream.Time) {
					v, ok := first.Get(c, -1)
					c.Emit(fmt.Sprint("timer ", c.Key(), ok, cents(v), cents(slices.Collect(all.All(c))...)))
				},
			}
		}),
	).To(out, stream.UID("out"))
	return job
}

// A job goes on with other types for its keys and records, and gives what it gives without a stop. Types that would lose values are refused.
func TestTypesEvolve(t *testing.T) {
	whole := memory.Collect[string]()
	if _, err := local.Run(t.Context(), evolvingJob[int64, secondVersion](whole, 0, func(int64) {}), local.Config{}); err != nil {
		t.Fatal(err)
	}
	for _, stateDir := range []string{"", t.TempDir()} {
		out, begun, dir := memory.Collect[string](), make(chan struct{}), t.TempDir()
		once := sync.OnceFunc(func() { close(begun) })
		x, err := local.Start(evolvingJob[int32, firstVersion](out, 50, func(n int64) {
			if n > 15 {
				once()
			}
		}), local.Config{Parallelism: 2, CheckpointDir: dir})
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		<-begun
		at, err := x.StopWithSavepoint(t.Context(), "saved", false)
		if err == nil {
			_, err = x.Wait()
		}
		if err != nil {
			t.Fatal(err)
		}
		if !filepath.IsAbs(at) {
			at = filepath.Join(dir, at)
		}
		cfg := local.Config{Parallelism: 3, CheckpointDir: t.TempDir(), CheckpointInterval: time.Minute, Restore: at, StateDir: stateDir}
		if _, err := local.Run(t.Context(), evolvingJob[int64, secondVersion](out, 0, func(int64) {}), cfg); err != nil {
			t.Fatal(err)
		}
		if got, want := slices.Sorted(slices.Values(out.Values())), slices.Sorted(slices.Values(whole.Values())); !slices.Equal(got, want) {
			t.Errorf("%d results differ from the %d of a job without a stop", len(got), len(want))
		}
		cfg.Restore = "latest"
		_, err = local.Run(t.Context(), evolvingJob[int32, firstVersion](out, 0, func(int64) { t.Error("a refused job reads") }), cfg)
		if err == nil || !strings.Contains(err.Error(), "Cents was int64 and is int32") {
			t.Errorf("back to narrower numbers: %v", err)
		}
	}
}
