package local_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/stream"
)

// Errors of Open and of calls to services that no restart mends end the job.
func TestPermanentErrors(t *testing.T) {
	t.Parallel()
	type numbers = stream.Stream[int64]
	opening := func(open func(*stream.OpenContext) error) func(numbers) numbers {
		return func(in numbers) numbers {
			return stream.Process(in, func() stream.ProcessSpec[int64, int64] {
				return stream.ProcessSpec[int64, int64]{Open: open, Process: func(*stream.ProcessContext[int64], *int64) {}}
			})
		}
	}
	for want, step := range map[string]func(numbers) numbers{
		"no model":   opening(func(*stream.OpenContext) error { return connectors.Permanent(errors.New("no model")) }),
		"has no key": opening(func(o *stream.OpenContext) error { state.NewValue[int64](o, "n"); return nil }),
		"twice": func(in numbers) numbers {
			return stream.ProcessKeyed(stream.KeyBy(in, func(v *int64) int64 { return *v }), func() stream.KeyedProcessSpec[int64, int64, int64] {
				return stream.KeyedProcessSpec[int64, int64, int64]{Process: func(*stream.KeyedContext[int64, int64], *int64) {}, Open: func(o *stream.OpenContext) error {
					state.NewValue[int64](o, "twice")
					state.NewValue[string](o, "twice")
					return nil
				}}
			})
		},
		"try 1: no account": func(in numbers) numbers {
			return stream.Async(in, stream.AsyncSpec[int64, int64]{Retries: 2, Call: func(context.Context, *int64, func(int64)) error {
				return connectors.Permanent(errors.New("no account"))
			}})
		},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			job := stream.NewJob("permanent")
			step(stream.From(job, memory.Source([]int64{1}, nil), stream.NoWatermarks[int64]())).To(blackhole.Sink[int64]())
			_, err := local.Run(ctx, job, local.Config{Parallelism: 1, CheckpointInterval: time.Second})
			if err == nil || ctx.Err() != nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
		})
	}
}
