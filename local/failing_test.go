package local_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/stream"
)

// brokenSink panics in every commit.
type brokenSink struct{ *memory.Collector[int64] }

func (s brokenSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return s, nil }
func (brokenSink) Commit(context.Context, [][]byte) error                             { panic("no commit") }
func (brokenSink) Close() error                                                       { return nil }

// brokenSource has an enumerator that panics.
type brokenSource struct{ connectors.Source[int64] }
type brokenEnumerator struct{ connectors.Enumerator }

func (s brokenSource) Enumerator() (connectors.Enumerator, error) {
	e, err := s.Source.Enumerator()
	return brokenEnumerator{e}, err
}

func (brokenEnumerator) Discover(context.Context) ([]connectors.Split, bool, error) {
	panic("no splits")
}

// Wherever a function of the user's fails again and again, the job ends with the reason. Trouble outside is waited out.
func TestRepeatedFailures(t *testing.T) {
	three := memory.Source([]int64{0, 1, 2}, nil)
	from := func(job *stream.Job, src connectors.Source[int64]) stream.Stream[int64] {
		return stream.From(job, src, stream.NoWatermarks[int64]())
	}
	// atTwo fails at the same record of a slow source: checkpoints complete between the attempts.
	atTwo := func(fail func(try int64) error, closed func() error) func(*stream.Job) {
		return func(job *stream.Job) {
			var tries atomic.Int64
			stream.Process(from(job, generator.Pace(three, 20)), func() stream.ProcessSpec[int64, int64] {
				return stream.ProcessSpec[int64, int64]{Close: closed, Process: func(c *stream.ProcessContext[int64], v *int64) {
					if *v != 2 {
						return
					}
					if err := fail(tries.Add(1)); err != nil {
						c.Fail(err)
					}
				}}
			}).To(blackhole.Sink[int64]())
		}
	}
	outage := func(try int64) error {
		if try > 10 {
			return nil
		}
		return fmt.Errorf("database: %w", syscall.ECONNREFUSED)
	}
	for _, c := range []struct {
		name, want string // no want: the job finishes
		build      func(*stream.Job)
	}{
		{"Fail", "bad record; this happened 7 times", atTwo(func(int64) error { return errors.New("bad record") }, nil)},
		{"panics whose texts differ", "this happened 7 times", atTwo(func(try int64) error { panic(try) }, nil)},
		{"final commit", "no commit; this happened 7 times", func(job *stream.Job) { from(job, three).To(brokenSink{memory.Collect[int64]()}) }},
		{"enumerator", "no splits; this happened 7 times", func(job *stream.Job) { from(job, brokenSource{three}).To(blackhole.Sink[int64]()) }},
		{"window without timestamps", "a record has no timestamp", func(job *stream.Job) {
			stream.WindowAll(from(job, three), stream.TumblingWindow(time.Second)).Reduce(func(_, _ *int64) {}).To(blackhole.Sink[int64]())
		}},
		{"outage", "", atTwo(outage, nil)},
		{"Goexit in Close", "", atTwo(func(int64) error { return nil }, func() error { runtime.Goexit(); return nil })},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			job, restart := stream.NewJob("failing"), scheduler.DefaultRestartConfig()
			restart.InitialBackoff, restart.MaxBackoff = 1, 1
			c.build(job)
			_, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: 10 * time.Millisecond, Restart: &restart})
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
