package stream_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// Calls wait for each other here, so that the job only ends if as many as are allowed are under way at a time, and no more are.
func TestAsyncSideBySide(t *testing.T) {
	const limit, n = 20, 400
	numbers := make([]int, n)
	for i := range numbers {
		numbers[i] = i
	}
	var under, most atomic.Int64
	meet := make([]chan struct{}, n/2) // neighbors meet, so that a batch of odd size leaves only its last call waiting
	for i := range meet {
		meet[i] = make(chan struct{})
	}
	job := stream.NewJob("async")
	source := stream.From(job, memory.Source(numbers, nil), stream.NoWatermarks[int]())
	answers := stream.Async(source, stream.AsyncSpec[int, int]{Limit: limit, Call: func(ctx context.Context, v *int, emit func(int)) error {
		most.Store(max(most.Load(), under.Add(1)))
		defer under.Add(-1)
		pair := meet[*v/2]
		if *v%2 == 0 {
			select {
			case pair <- struct{}{}:
			case <-ctx.Done():
				return ctx.Err()
			}
		} else {
			select {
			case <-pair:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		emit(*v * 10)
		return nil
	}})
	got := memory.Collect[int]()
	answers.To(got)
	if _, err := local.Run(t.Context(), job, local.Config{CheckpointInterval: 5 * time.Millisecond}); err != nil {
		t.Fatal(err)
	}
	for i := range numbers {
		numbers[i] *= 10
	}
	if values := got.Values(); !slices.Equal(values, numbers) {
		t.Errorf("%d answers, want %d in order: %v", len(values), n, values)
	}
	if m := most.Load(); m < 2 || m > limit {
		t.Errorf("%d calls were under way at a time, want 2 to %d", m, limit)
	}
}

func TestAsyncRetries(t *testing.T) {
	var tries atomic.Int64
	job := stream.NewJob("async")
	source := stream.From(job, memory.Source([]string{"x"}, nil), stream.NoWatermarks[string]())
	got := memory.Collect[string]()
	stream.Async(source, stream.AsyncSpec[string, string]{Retries: 2, Pause: time.Millisecond, Call: func(_ context.Context, v *string, emit func(string)) error {
		emit(*v)
		if tries.Add(1) < 3 {
			return errors.New("not yet")
		}
		return nil
	}}).To(got)
	if _, err := local.Run(t.Context(), job, local.Config{}); err != nil || !slices.Equal(got.Values(), []string{"x"}) || tries.Load() != 3 {
		t.Errorf("%q after %d tries, %v", got.Values(), tries.Load(), err)
	}
}

func TestAsyncMistakes(t *testing.T) {
	job := stream.NewJob("async")
	source := stream.From(job, memory.Source([]func(){nil}, nil), stream.NoWatermarks[func()]())
	stream.Async(source, stream.AsyncSpec[func(), string]{Limit: -1}).To(memory.Collect[string]())
	_, err := job.Build()
	for _, want := range []string{"Call is missing"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
