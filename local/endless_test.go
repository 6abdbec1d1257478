package local_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// renewing is a trigger of a user's that asks for another time whenever it is called.
type renewing struct{ stream.Trigger[int64] }

func (renewing) OnRecord(_ *int64, t stream.Time, _ stream.TimeWindow, c *stream.TriggerContext) stream.TriggerAction {
	c.RegisterEventTime(t + 1000)
	return stream.Continue
}

func (renewing) OnEventTime(t stream.Time, _ stream.TimeWindow, c *stream.TriggerContext) stream.TriggerAction {
	c.RegisterEventTime(t + 1000)
	return stream.Fire
}

// TestTimersEndWithTheInput: what registers a timer whenever one fires does not keep a job from ending.
func TestTimersEndWithTheInput(t *testing.T) {
	count := stream.Aggregate[int64, int]{Add: func(n *int, _ *int64) { *n++ }}
	emit := func(_ *stream.WindowResult[int64], n *int) int { return *n }
	for name, step := range map[string]func(k stream.Keyed[int64, int64]) stream.Stream[int]{
		"every second": func(k stream.Keyed[int64, int64]) stream.Stream[int] {
			return stream.AggregateWindow(k.Window(stream.GlobalWindow()).Trigger(stream.ContinuousEventTimeTrigger[int64](time.Second)), count, emit)
		},
		"trigger of a user's": func(k stream.Keyed[int64, int64]) stream.Stream[int] {
			return stream.AggregateWindow(k.Window(stream.GlobalWindow()).Trigger(renewing{stream.EventTimeTrigger[int64]()}), count, emit)
		},
		"timer": func(k stream.Keyed[int64, int64]) stream.Stream[int] {
			return stream.ProcessKeyed(k, func() stream.KeyedProcessSpec[int64, int64, int] {
				return stream.KeyedProcessSpec[int64, int64, int]{
					Process: func(c *stream.KeyedContext[int64, int], _ *int64) { c.RegisterEventTimer(c.Timestamp() + 1000) },
					OnTimer: func(c *stream.TimerContext[int64, int], at stream.Time) { c.Emit(1); c.RegisterEventTimer(at + 1000) },
				}
			})
		},
		"timer at the end of time": func(k stream.Keyed[int64, int64]) stream.Stream[int] {
			return stream.ProcessKeyed(k, func() stream.KeyedProcessSpec[int64, int64, int] {
				return stream.KeyedProcessSpec[int64, int64, int]{
					Process: func(c *stream.KeyedContext[int64, int], _ *int64) { c.RegisterEventTimer(1<<63 - 1) },
					OnTimer: func(c *stream.TimerContext[int64, int], at stream.Time) { c.Emit(1); c.RegisterEventTimer(at) },
				}
			})
		},
	} {
		job, out := stream.NewJob("renewed"), memory.Collect[int]()
		s := stream.From(job, memory.Source([]int64{1000, 3000}, nil), stream.Monotonous[int64]().WithTimestamp(func(v *int64) stream.Time { return stream.Time(*v) }))
		step(stream.KeyBy(s, func(*int64) int64 { return 0 })).To(out)
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
		if n := len(out.Values()); n < 1 || n > 7 {
			t.Errorf("%s: %d results", name, n)
		}
	}
}

// A timer that is set behind the last watermark overflows, and comes again for the same time.
func TestTimerRenewedForItsOwnTime(t *testing.T) {
	job := stream.NewJob("renewed")
	keys := stream.KeyBy(stream.From(job, memory.Source([]int64{1, 2}, nil), stream.NoWatermarks[int64]()), func(v *int64) int64 { return *v })
	stream.ProcessKeyed(keys, func() stream.KeyedProcessSpec[int64, int64, int] {
		return stream.KeyedProcessSpec[int64, int64, int]{
			Process: func(c *stream.KeyedContext[int64, int], _ *int64) { c.RegisterEventTimer(1000) },
			OnTimer: func(c *stream.TimerContext[int64, int], _ stream.Time) { c.RegisterEventTimer(c.Watermark() + 1000) },
		}
	}).To(blackhole.Sink[int]())
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
		t.Fatal(err)
	}
}

// TestFailsForGood: what comes again at every attempt fails the job with its reason, though nobody has limited its restarts.
func TestFailsForGood(t *testing.T) {
	for name, f := range map[string]func(v *int64) int64{
		"this happened 7 times in a row": func(v *int64) int64 {
			if *v == 20 {
				panic("cannot take 20")
			}
			return *v
		},
		"ended its goroutine": func(v *int64) int64 {
			if *v == 20 {
				runtime.Goexit()
			}
			return *v
		},
	} {
		job := stream.NewJob("hopeless")
		in := stream.From(job, generator.New(0, func(n int64, v *int64) stream.Time { *v = n; return 0 }, generator.Rate(1000)), stream.NoWatermarks[int64]())
		stream.Map(in, f).To(blackhole.Sink[int64]())
		_, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: 20 * time.Millisecond})
		if err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("got %v, want %s", err, name)
		}
	}
}

// slowSink commits until its subtask is stopped, and a moment longer. Nothing of it may be used twice at once.
type slowSink struct {
	*blackhole.Hole[int64]
	inUse, closedEarly atomic.Int32
	begun              chan struct{}
}

func (s *slowSink) Writer(c connectors.WriterContext, states [][]byte) (connectors.Writer[int64], error) {
	w, err := s.Hole.Writer(c, states)
	return preparing{w}, err
}

func (s *slowSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return s, nil }

func (s *slowSink) Commit(ctx context.Context, _ [][]byte) error {
	if s.inUse.Add(1) > 1 {
		s.closedEarly.Add(1)
	}
	defer s.inUse.Add(-1)
	select {
	case s.begun <- struct{}{}:
	default:
	}
	<-ctx.Done()
	for range 1000 {
		runtime.Gosched()
	}
	return errors.New("stopped")
}

func (s *slowSink) Close() error {
	s.closedEarly.Add(s.inUse.Load())
	return nil
}

type preparing struct{ connectors.Writer[int64] }

func (p preparing) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	return [][]byte{{1}}, nil
}

// TestCloseWaitsForCommit: a committer is not closed, and the next attempt does not commit, while a commit is under way.
func TestCloseWaitsForCommit(t *testing.T) {
	sink := &slowSink{Hole: blackhole.Sink[int64](), begun: make(chan struct{}, 1)}
	job := stream.NewJob("slow")
	var fail atomic.Bool
	in := stream.From(job, generator.New(0, func(n int64, v *int64) stream.Time { *v = n; return 0 }, generator.Rate(1000)), stream.NoWatermarks[int64]())
	stream.Map(in, func(v *int64) int64 {
		if fail.Swap(false) {
			panic("once")
		}
		return *v
	}).To(sink)
	x, err := local.Start(job, local.Config{CheckpointInterval: 10 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	for range 3 {
		<-sink.begun
		fail.Store(true)
	}
	x.Cancel()
	if n := sink.closedEarly.Load(); n > 0 {
		t.Errorf("the committer was used %d times while it committed", n)
	}
}

// TestOneRecordOfMany: what a record is expanded to waits for those who take it, instead of in memory.
func TestOneRecordOfMany(t *testing.T) {
	type wide [64]int64
	const many, enough = 400_000, 64 << 20 // of 512 bytes
	job := stream.NewJob("wide")
	in := stream.From(job, memory.Source([]int{1}, nil), stream.NoWatermarks[int]())
	all := stream.FlatMap(in, func(_ *int, out *stream.Collector[wide]) {
		for i := range int64(many) {
			out.Emit(wide{i})
		}
	})
	var peak atomic.Uint64
	var seen atomic.Int64
	stream.Filter(all.Rebalance(), func(v *wide) bool {
		if seen.Add(1)%20_000 == 0 {
			var m runtime.MemStats
			runtime.ReadMemStats(&m)
			peak.Store(max(peak.Load(), m.HeapAlloc))
		}
		return false
	}).To(blackhole.Sink[wide]())
	// The garbage of earlier tests must not count. Pools take two collections to empty.
	runtime.GC()
	runtime.GC()
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 2}); err != nil {
		t.Fatal(err)
	}
	if seen.Load() != many || peak.Load() > enough {
		t.Errorf("%d records with up to %d MB in memory, want %d with %d", seen.Load(), peak.Load()>>20, many, enough>>20)
	}
}

// TestCleansUp: what a killed process has left half-written is gone when the job runs again.
func TestCleansUp(t *testing.T) {
	dir := t.TempDir()
	left := filepath.Join(dir, "killed", "chk-7", "0-0-1.state")
	if err := os.MkdirAll(filepath.Dir(left), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(left, []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	job := stream.NewJob("killed")
	in := stream.From(job, generator.New(100, func(n int64, v *int64) stream.Time { return 0 }), stream.NoWatermarks[int64]())
	in.To(blackhole.Sink[int64]())
	if _, err := local.Run(t.Context(), job, local.Config{CheckpointDir: dir}); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(left); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s is still there: %v", left, err)
	}
}
