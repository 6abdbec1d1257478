package local_test

import (
	"sync"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// arrivals records the input of the last operator of a job, in virtual time.
type arrivals struct {
	mu             sync.Mutex
	made, received int
	instants       map[int64]bool // at which records have arrived, in milliseconds
	slowest        time.Duration
}

// trickle starts a job in which records pass three exchanges. Each is the time at which it was made.
func trickle(t *testing.T, budget time.Duration, count int64, opts ...generator.Option) (*local.Execution, *arrivals) {
	a, job := &arrivals{instants: map[int64]bool{}}, stream.NewJob("trickle")
	s := stream.From(job, generator.New(count, func(_ int64, v *int64) flow.Time {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.made++
		*v = time.Now().UnixMilli()
		return flow.Time(*v)
	}, append(opts, generator.Splits(2))...), stream.Monotonous[int64]())
	for stage := range 3 {
		s = stream.Process(s.Rebalance(), func() stream.ProcessSpec[int64, int64] {
			return stream.ProcessSpec[int64, int64]{Process: func(c *stream.ProcessContext[int64], v *int64) {
				if stage < 2 {
					c.Emit(*v)
					return
				}
				a.mu.Lock()
				defer a.mu.Unlock()
				now := time.Now().UnixMilli()
				a.received, a.instants[now], a.slowest = a.received+1, true, max(a.slowest, time.Duration(now-*v)*time.Millisecond)
			}}
		})
	}
	s.To(blackhole.Sink[int64]())
	// Debloating allows only small batches at these rates, and a full one does not wait for a wave.
	x, err := local.Start(job, local.Config{Parallelism: 2, BufferTimeout: budget, Debloat: operators.Debloat{Disabled: true}})
	if err != nil {
		t.Fatal(err)
	}
	return x, a
}

func TestBufferTimeoutIsSpentOnce(t *testing.T) {
	const ms = time.Millisecond
	rate, period := generator.Rate, generator.Period
	for _, c := range []struct {
		name   string
		budget time.Duration
		count  int64
		opts   []generator.Option
		// The least and the most instants at which records arrive in 3 s, and the longest that one may take.
		least, most int
		slowest     time.Duration
	}{
		{"default", 0, 0, []generator.Option{rate(500)}, 39, 43, 75 * ms},
		{"short", 20 * ms, 0, []generator.Option{rate(500)}, 195, 203, 15 * ms},
		{"endless", time.Hour, 0, []generator.Option{rate(50)}, 3, 5, time.Second},
		{"off", local.NoBufferTimeout, 0, []generator.Option{rate(500)}, 500, 3000, 0},
		{"after quiet periods", 0, 0, []generator.Option{rate(10)}, 13, 30, 0},
		{"bounded", 0, 1 << 40, []generator.Option{rate(500)}, 500, 3000, 0},
		{"full batches", time.Hour, 0, []generator.Option{rate(100_000)}, 30, 3001, 200 * ms},
		{"paced by the reader", 0, 0, []generator.Option{rate(500), period(10 * ms)}, 39, 43, 0},
		{"paced by the reader, off", local.NoBufferTimeout, 0, []generator.Option{rate(500), period(10 * ms)}, 295, 303, 0},
	} {
		bubble.Run(t, c.name, func(t *testing.T) {
			x, a := trickle(t, c.budget, c.count, c.opts...)
			defer x.Close()
			wait.Elapse(3 * time.Second) // the records of so much virtual time are counted
			x.Stop()
			if _, err := x.Wait(); err != nil {
				t.Fatal(err)
			}
			if n := len(a.instants); n < c.least || n > c.most || a.slowest > c.slowest || a.received != a.made {
				t.Errorf("%d of %d records have arrived at %d instants, within %v; want all, at %d to %d instants, within %v",
					a.received, a.made, n, a.slowest, c.least, c.most, c.slowest)
			}
		})
	}
}

func TestStopDoesNotWaitForAWave(t *testing.T) { bubble.Test(t, testStopDoesNotWaitForAWave) }

func testStopDoesNotWaitForAWave(t *testing.T) {
	x, a := trickle(t, time.Hour, 0, generator.Rate(200))
	defer x.Close()
	wait.Until(t, "records wait for the next wave", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return len(a.instants) > 1 && a.made > a.received+4
	})
	asked := time.Now()
	x.Stop()
	if _, err := x.Wait(); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(asked); took > 100*time.Millisecond || a.received != a.made {
		t.Errorf("the stop took %v, and %d of %d records have arrived", took, a.received, a.made)
	}
}
