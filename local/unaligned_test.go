package local_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// The tests in this file run in synctest bubbles, so all durations are virtual. Numbers such as FLINK-31963 name the
// reports about Flink's unaligned checkpoints that a case follows.

// tick is event number N. It has one of 23 keys.
type tick struct{ N, Key int64 }

func tickKey(v *tick) int64 { return v.Key }

// ticks has a watermark after each event. Every 7th event is 40 ms old, and so late for some windows.
func ticks(job *stream.Job, count int64, opts ...stream.Option) stream.Stream[tick] {
	src := generator.New(count, func(n int64, v *tick) flow.Time {
		if *v = (tick{n, n * 31 % 23}); n%7 == 6 {
			return flow.Time(1000 + n - 40)
		}
		return flow.Time(1000 + n)
	})
	return stream.From(job, src, stream.Punctuated(func(_ *tick, t stream.Time) (stream.Time, bool) { return t - 1, true }), opts...)
}

// pipe builds a job around its source. slow is to be called wherever the job should be slow.
type pipe func(job *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string]

func slowText[T any](s stream.Stream[T], slow func(), opts ...stream.Option) stream.Stream[string] {
	return stream.Map(s, func(v *T) string { slow(); return fmt.Sprint(*v) }, opts...)
}

// restarts runs one job again and again from its latest checkpoint.
type restarts struct {
	*overload
	t      *testing.T
	pipe   pipe
	count  int64
	source []stream.Option
	cfg    local.Config
	out    *memory.Collector[string]
}

const restartsCost = 10 * time.Millisecond

func withRestarts(t *testing.T, p pipe, test func(r *restarts)) {
	dir := t.TempDir()
	overloaded(t, func(t *testing.T, o *overload) {
		c := checkpoint.DefaultConfig()
		c.Interval, c.Unaligned = 400, true
		cfg := local.Config{CheckpointDir: dir, Checkpointing: &c, Debloat: operators.Debloat{Disabled: true}}
		test(&restarts{overload: o, t: t, pipe: p, count: 3000, cfg: cfg, out: memory.Collect[string]()})
	})
}

func (r *restarts) job(out *memory.Collector[string], slow func()) *stream.Job {
	job := stream.NewJob("ticks")
	r.pipe(job, ticks(job, r.count, r.source...), slow).To(out, stream.UID("out"))
	return job
}

func (r *restarts) start(parallelism int, cost time.Duration) {
	r.t.Helper()
	r.cost.Store(int64(cost))
	r.cfg.Parallelism = parallelism
	var err error
	if r.x, err = local.Start(r.job(r.out, r.work), r.cfg); err != nil {
		r.t.Fatal(err)
	}
	r.cfg.Restore = "latest"
}

// cancel ends the run, and returns its last completed checkpoint.
func (r *restarts) cancel() (last checkpoint.Stats) {
	r.t.Helper()
	r.x.Cancel()
	r.sleep(time.Millisecond) // at full speed, the job could finish before the request has reached it
	r.cost.Store(0)
	result, err := r.x.Wait()
	r.x.Close()
	if r.x = nil; err != nil || result.Status.Restarts > 0 {
		r.t.Fatalf("%d restarts: %v", result.Status.Restarts, err)
	}
	return result.Status.Last
}

// awaitCheckpoint waits for 700 ms, and then until this run has completed a checkpoint.
func (r *restarts) awaitCheckpoint() {
	r.sleep(700 * time.Millisecond)
	for i := 0; i < 100 && r.x.Status().Completed == 0; i++ {
		r.sleep(100 * time.Millisecond)
	}
}

// interrupt runs the job slowly at each parallelism. Each run must leave in-flight data behind.
func (r *restarts) interrupt(parallelisms ...int) {
	r.t.Helper()
	for _, p := range parallelisms {
		r.start(p, restartsCost)
		r.awaitCheckpoint()
		if last := r.cancel(); !last.Unaligned || last.InFlight == 0 {
			r.t.Fatalf("at parallelism %d the last checkpoint has no in-flight data: %v", p, last)
		}
	}
}

// finish runs the job to its end, and compares all that was committed with the output of one undisturbed run.
func (r *restarts) finish(parallelism int) {
	r.t.Helper()
	r.start(parallelism, 0)
	if result, err := r.x.Wait(); err != nil || result.Status.Restarts > 0 {
		r.t.Fatalf("%d restarts: %v", result.Status.Restarts, err)
	}
	plain := memory.Collect[string]()
	if _, err := local.Run(context.Background(), r.job(plain, func() {}), local.Config{}); err != nil {
		r.t.Fatal(err)
	}
	if got, want := sorted(r.out), sorted(plain); len(want) == 0 || !slices.Equal(got, want) {
		r.t.Errorf("%d results, want %d: %s", len(got), len(want), firstDifference(got, want))
	}
}

// inOrderByKey emits a text for each event that depends on the previous events of its key.
func inOrderByKey(in stream.Stream[tick], slow func()) stream.Stream[string] {
	mix := stream.Aggregate[tick, int64]{Add: func(sum *int64, v *tick) { slow(); *sum = (*sum*31 + v.N) % 1_000_003 }}
	return stream.Fold(stream.KeyBy(in, tickKey), mix, func(key int64, sum *int64) string { return fmt.Sprint(key, " ", *sum) })
}

// oneReader makes lateness repeatable. Further readers would hold the watermark back until they hear that there is no
// split for them, and how many records pass until then varies.
var oneReader = []stream.Option{stream.Parallelism(1)}

// windowed is slow for some keys only, so that the subtasks' watermarks are far apart.
func windowed(a stream.WindowAssigner) pipe {
	return func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
		sum := stream.Aggregate[tick, int64]{Merge: func(s, o *int64) { *s += *o }, Add: func(s *int64, v *tick) {
			if *s += v.N; v.Key == 3 {
				for range 20 {
					slow()
				}
			}
		}}
		sums := stream.AggregateWindow(stream.KeyBy(in, tickKey).Window(a), sum, func(w *stream.WindowResult[int64], s *int64) string {
			return fmt.Sprint(w.Key, w.Window, *s)
		})
		return stream.Union(sums, slowText(stream.Late[tick](sums), func() {}))
	}
}

func withRules(job *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
	rules := stream.From(job, memory.Source([]int{1, 2, 3}, nil), stream.NoWatermarks[int]())
	both := stream.ConnectBroadcastKeyed(stream.KeyBy(in, tickKey), rules)
	return stream.BroadcastProcessKeyed(both, func() stream.KeyedBroadcastProcessSpec[int64, tick, int, string] {
		var seen stream.BroadcastState[int, int]
		return stream.KeyedBroadcastProcessSpec[int64, tick, int, string]{
			Open: func(o *stream.OpenContext) error { seen = stream.NewBroadcastState[int, int](o, "seen"); return nil },
			Process: func(c *stream.KeyedContext[int64, string], v *tick) {
				slow()
				c.Emit(fmt.Sprint(*v))
				c.RegisterEventTimer(1_000_000)
			},
			ProcessBroadcast: func(c *stream.BroadcastContext[string], rule *int) {
				n, _ := seen.Get(*rule)
				seen.Put(c, *rule, n+1)
			},
			OnTimer: func(c *stream.TimerContext[int64, string], _ stream.Time) {
				for rule := 1; rule <= 3; rule++ {
					n, _ := seen.Get(rule)
					c.Emit(fmt.Sprint("key ", c.Key(), " saw rule ", rule, " times: ", n))
				}
			},
		}
	})
}

func TestUnalignedCheckpointsRestoreAtAnyParallelism(t *testing.T) {
	type tickStream = stream.Stream[tick]
	type texts = stream.Stream[string]
	for name, p := range map[string]pipe{
		"order of a key, FLINK-19801": func(_ *stream.Job, in tickStream, slow func()) texts { return inOrderByKey(in, slow) },
		"no state, FLINK-31963": func(_ *stream.Job, in tickStream, slow func()) texts {
			return slowText(slowText(in.Rebalance(), slow).Shuffle(), slow)
		},
		"global": func(_ *stream.Job, in tickStream, slow func()) texts { return slowText(in.Global(), slow) },
		"keyed and forward outputs, FLINK-38267": func(_ *stream.Job, in tickStream, slow func()) texts {
			aside := slowText(in, func() {}, stream.StartNewChain())
			return slowText(stream.Union(inOrderByKey(in, slow).Rebalance(), aside), func() {})
		},
		"keyed and broadcast inputs, FLINK-38544": withRules,
		"late for tumbling windows, FLINK-18064":  windowed(stream.TumblingWindow(25 * time.Millisecond)),
		"late for sliding windows":                windowed(stream.SlidingWindow(60*time.Millisecond, 10*time.Millisecond)),
		"late for sessions":                       windowed(stream.SessionWindow(30 * time.Millisecond)),
		"a changelog through two exchanges": func(_ *stream.Job, in tickStream, slow func()) texts {
			count := stream.Aggregate[tick, int64]{Add: func(n *int64, _ *tick) { *n++ }}
			counts := stream.GroupAggregate(stream.KeyBy(in, tickKey), count, func(key int64, n *int64) tick { return tick{*n, key} })
			mix := stream.Aggregate[stream.Change[tick], int64]{Add: func(sum *int64, c *stream.Change[tick]) {
				slow()
				*sum = (*sum*31 + c.Value.N*c.Op.Weight()) % 1_000_003
			}}
			byOtherKey := stream.KeyBy(counts, func(c *stream.Change[tick]) string { return fmt.Sprint("key ", c.Value.Key) })
			return stream.Fold(byOtherKey, mix, func(key string, sum *int64) string { return fmt.Sprint(key, " ", *sum) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			if testing.Short() && !strings.Contains(name, "sliding") && !strings.Contains(name, "order") {
				t.Skip("the full run has all cases")
			}
			withRestarts(t, p, func(r *restarts) {
				if strings.HasPrefix(name, "late") {
					r.source = oneReader
				}
				r.interrupt(3, 3, 2, 5, 1, 4)
				r.finish(2)
			})
		})
	}
}

func keyedPipe(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
	return inOrderByKey(in, slow)
}

// With equal parallelism the edge becomes a call within a chain, and the stored records have no channel.
func TestInFlightRecordsOfAnEdgeThatIsNowChained(t *testing.T) {
	withRestarts(t, func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
		return slowText(in, slow)
	}, func(r *restarts) {
		r.source = oneReader
		r.interrupt(3)
		r.finish(1)
	})
}

// One subtask has processed the end of its input while another has not: FLINK-21086.
func TestUnalignedCheckpointWithFinishedSubtasks(t *testing.T) {
	withRestarts(t, windowed(stream.SlidingWindow(60*time.Millisecond, 10*time.Millisecond)), func(r *restarts) {
		r.count, r.source = 500, oneReader
		r.start(3, restartsCost)
		r.awaitCheckpoint()
		drained := 0
		for _, s := range r.x.Subtasks() {
			if s.Subtask.Vertex == 1 && s.Phase == operators.Drained {
				drained++
			}
		}
		if last := r.cancel(); drained != 2 || last.InFlight == 0 {
			r.t.Fatalf("%d subtasks had finished, want 2 and in-flight data: %v", drained, last)
		}
		r.finish(2)
	})
}

// Records that take longer than the timeout abort checkpoints whose barriers stay in the lanes: FLINK-20645.
func TestUnalignedCheckpointAfterAbortedOnes(t *testing.T) {
	withRestarts(t, keyedPipe, func(r *restarts) {
		c := r.cfg.Checkpointing
		c.Interval, c.Timeout, c.Tolerable = 50, 100, checkpoint.MaxTolerable
		r.start(2, time.Second)
		r.sleep(2500 * time.Millisecond)
		r.cost.Store(int64(restartsCost))
		r.sleep(3 * time.Second)
		if failed, last := r.x.Status().Failed, r.cancel(); failed < 10 || last.InFlight == 0 {
			r.t.Fatalf("%d checkpoints failed, want 10 and then one with in-flight data: %v", failed, last)
		}
		r.finish(3)
	})
}

// Stored records are processed although the setting is off, and aligned barriers wait for them: FLINK-40518.
func TestAlignedCheckpointAfterAnUnalignedOne(t *testing.T) {
	withRestarts(t, keyedPipe, func(r *restarts) {
		r.interrupt(2)
		r.cfg.Checkpointing.Unaligned = false
		r.start(3, time.Millisecond)
		r.sleep(100 * time.Millisecond)
		r.x.Stop()
		<-r.x.Done()
		if last := r.cancel(); last.Unaligned || last.Kind != flow.Stop {
			r.t.Fatalf("want an aligned checkpoint: %v", last)
		}
		r.finish(2)
	})
}

func TestSavepointsStayAligned(t *testing.T) {
	withRestarts(t, keyedPipe, func(r *restarts) {
		r.count = 20_000
		r.start(2, time.Millisecond)
		r.sleep(time.Second)
		at, err := r.x.Savepoint(context.Background(), "saved")
		if err != nil {
			r.t.Fatal(err)
		}
		m, err := checkpoint.LoadAt(mustStore(r.t, r.cfg.CheckpointDir), at)
		if err != nil || m.InFlight() > 0 || m.Completed-m.Started < 1000 {
			r.t.Errorf("want a savepoint that has waited for all records: %+v, %v", m, err)
		}
	})
}

// A custom partitioner's edge stays aligned unless that is forced. Then it is asked again at a restore: FLINK-35351.
func TestUnalignedCheckpointsWithCustomPartitioner(t *testing.T) {
	custom := func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
		spread := in.PartitionBy(func(v *tick, n int) int { return int(v.Key) % n })
		return stream.Process(spread, func() stream.ProcessSpec[tick, string] {
			var subtask, parallelism int
			return stream.ProcessSpec[tick, string]{
				Open: func(o *stream.OpenContext) error { subtask, parallelism = o.Subtask, o.Parallelism; return nil },
				Process: func(c *stream.ProcessContext[string], v *tick) {
					slow()
					c.Emit(fmt.Sprint(*v, " is in its subtask: ", int(v.Key)%parallelism == subtask))
				},
			}
		})
	}
	withRestarts(t, custom, func(r *restarts) {
		r.start(2, restartsCost)
		r.sleep(2 * time.Second)
		if last := r.cancel(); last.InFlight > 0 {
			r.t.Fatalf("records were overtaken: %v", last)
		}
	})
	withRestarts(t, custom, func(r *restarts) {
		r.cfg.Checkpointing.ForceUnaligned = true
		r.interrupt(2, 3)
		r.finish(4)
	})
}

// The switch to unaligned must not overtake records on edges that stay aligned: FLINK-33693.
func TestPointwiseAndBroadcastEdgesStayAligned(t *testing.T) {
	for name, spread := range map[string]func(stream.Stream[tick]) stream.Stream[tick]{
		"forward": stream.Stream[tick].Forward, "rescale": stream.Stream[tick].Rescale, "broadcast": stream.Stream[tick].Broadcast,
	} {
		t.Run(name, func(t *testing.T) {
			withRestarts(t, func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
				return slowText(spread(in), slow, stream.StartNewChain())
			}, func(r *restarts) {
				r.count, r.cfg.Debloat, r.cfg.Checkpointing.AlignedTimeout = 0, operators.Debloat{}, 10
				r.start(2, restartsCost)
				r.sleep(3 * time.Second)
				all := r.x.Checkpoints()
				for _, c := range all {
					if !c.Completed || !c.Unaligned || c.Ended-c.Started < 50 {
						r.t.Errorf("want a checkpoint that has waited for the records after its switch: %v", c)
					}
				}
				if len(all) < 2 {
					r.t.Errorf("%d checkpoints", len(all))
				}
			})
		})
	}
}

func TestChangedJobRefusesInFlightRecords(t *testing.T) {
	withRestarts(t, func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
		return slowText(in.Rebalance(), slow, stream.UID("text"))
	}, func(r *restarts) {
		r.source = []stream.Option{stream.UID("ticks")}
		r.interrupt(2)
		for want, changed := range map[string]pipe{
			"record type or partitioning": func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
				return slowText(stream.Map(in, tickKey).Rebalance(), slow, stream.UID("text"))
			},
			`has state of "text"`: func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
				return slowText(in.Rebalance(), slow, stream.UID("renamed"))
			},
		} {
			job := stream.NewJob("ticks")
			changed(job, ticks(job, r.count, r.source...), func() {}).To(r.out, stream.UID("out"))
			if _, err := local.Run(context.Background(), job, r.cfg); err == nil || !strings.Contains(err.Error(), want) {
				r.t.Errorf("%v, want an error with %q", err, want)
			}
		}
	})
}

func TestUnalignedCheckpointsAreFastUnderBackpressure(t *testing.T) {
	const cost = 100 * time.Millisecond
	for _, exchanges := range []int{0, 1, 3} {
		for _, disabled := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d exchanges, debloating disabled: %v", exchanges, disabled), func(t *testing.T) {
				overloaded(t, func(t *testing.T, o *overload) {
					begin := time.Now()
					o.start(t, cost, exchanges, local.Config{Parallelism: 2, UnalignedCheckpoints: true, Debloat: operators.Debloat{Disabled: disabled}})
					o.sleep(14 * time.Second)
					if d := o.longest(t, begin); d > 3*cost {
						t.Errorf("a checkpoint took %v, want the time of a few records", d)
					}
					o.cost.Store(0)
				})
			})
		}
	}
}

// The barrier waits in the producer's outbox when the timeout comes: FLINK-27251. The statistics say which checkpoints
// have switched: FLINK-31588.
func TestAlignedCheckpointTimeout(t *testing.T) {
	withRestarts(t, keyedPipe, func(r *restarts) {
		r.count, r.cfg.Checkpointing.AlignedTimeout = 30_000, 300
		r.start(2, restartsCost)
		r.sleep(time.Second)
		if c := r.x.Status().Last; !c.Unaligned || c.InFlight == 0 || c.Ended-c.Started < 300 || c.Ended-c.Started > 350 {
			r.t.Errorf("want a switch after 300 ms: %v", c)
		}
		r.cost.Store(0)
		if result, err := r.x.Wait(); err != nil || result.Status.Last.Unaligned || len(r.out.Values()) != 30_000 {
			r.t.Errorf("want 30000 results, and an aligned last checkpoint: %d, %v, %v", len(r.out.Values()), result.Status.Last, err)
		}
	})
}

// The producer waits for its outbox inside the user's function, and has to complete that call first.
func TestUnalignedCheckpointOfABlockedFlatMap(t *testing.T) {
	withRestarts(t, func(_ *stream.Job, in stream.Stream[tick], slow func()) stream.Stream[string] {
		return inOrderByKey(stream.FlatMap(in, func(v *tick, out *stream.Collector[tick]) {
			for i := range int64(3000) {
				out.Emit(tick{v.N + i, i % 23})
			}
		}), slow)
	}, func(r *restarts) {
		r.count, r.cfg.Debloat = 6, operators.Debloat{}
		r.interrupt(1, 2)
		r.finish(3)
	})
}
