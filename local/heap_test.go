package local_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

type wide struct {
	ID   int64
	Text string
}

type wideContext = *stream.KeyedContext[int64, wide]

// keyedKeeper keeps each record by the function that open returns.
func keyedKeeper(in stream.Keyed[int64, wide], open func(*stream.OpenContext) func(wideContext, *wide)) stream.Stream[wide] {
	return stream.ProcessKeyed(in, func() stream.KeyedProcessSpec[int64, wide, wide] {
		var keep func(*stream.KeyedContext[int64, wide], *wide)
		return stream.KeyedProcessSpec[int64, wide, wide]{
			Open:    func(o *stream.OpenContext) error { keep = open(o); return nil },
			Process: func(c *stream.KeyedContext[int64, wide], v *wide) { keep(c, v) },
		}
	})
}

// Every kind of state is accounted to its job, within a factor of two.
func TestHeapStateIsAccounted(t *testing.T) {
	const records, width = 4000, 1000
	first := func(_, _ *wide) {}
	byID := func(in stream.Stream[wide]) stream.Keyed[int64, wide] {
		return stream.KeyBy(in, func(v *wide) int64 { return v.ID })
	}
	hot := func(in stream.Stream[wide]) stream.Keyed[int64, wide] {
		return stream.KeyBy(in, func(*wide) int64 { return 0 })
	}
	for name, keep := range map[string]func(in stream.Stream[wide]) stream.Stream[wide]{
		"reduce": func(in stream.Stream[wide]) stream.Stream[wide] { return byID(in).Reduce(first) },
		"window": func(in stream.Stream[wide]) stream.Stream[wide] {
			return byID(in).Window(stream.TumblingWindow(time.Hour)).Reduce(first)
		},
		"session": func(in stream.Stream[wide]) stream.Stream[wide] {
			return byID(in).Window(stream.SessionWindow(time.Hour)).Reduce(first)
		},
		"join": func(in stream.Stream[wide]) stream.Stream[wide] {
			return stream.Join(byID(in), hot(in.Filter(func(*wide) bool { return false })), func(_, _ *wide, _ *stream.Collector[wide]) {})
		},
		"value": func(in stream.Stream[wide]) stream.Stream[wide] {
			return keyedKeeper(byID(in), func(o *stream.OpenContext) func(wideContext, *wide) {
				s := stream.NewValueState[wide](o, "s")
				return func(c wideContext, v *wide) { s.Set(c, *v) }
			})
		},
		"list of one key": func(in stream.Stream[wide]) stream.Stream[wide] {
			return keyedKeeper(hot(in), func(o *stream.OpenContext) func(wideContext, *wide) {
				s := stream.NewListState[wide](o, "s")
				return func(c wideContext, v *wide) { s.Append(c, *v) }
			})
		},
		"map of one key": func(in stream.Stream[wide]) stream.Stream[wide] {
			return keyedKeeper(hot(in), func(o *stream.OpenContext) func(wideContext, *wide) {
				s := stream.NewMapState[int64, string](o, "s")
				return func(c wideContext, v *wide) { s.Put(c, v.ID, v.Text) }
			})
		},
		"operator list": func(in stream.Stream[wide]) stream.Stream[wide] {
			return keyedKeeper(byID(in), func(o *stream.OpenContext) func(wideContext, *wide) {
				s := stream.NewOperatorListState[wide](o, "s")
				return func(_ wideContext, v *wide) { s.Append(*v) }
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var made atomic.Int64
				job := stream.NewJob("keeping")
				keep(stream.From(job, generator.New(0, func(n int64, v *wide) stream.Time {
					made.Add(1)
					*v = wide{n, strings.Repeat("x", width)}
					return 0
				}, generator.Rate(records)), stream.Monotonous[wide]())).To(blackhole.Sink[wide]())
				x, err := local.Start(job, local.Config{Parallelism: 2})
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
				synctest.Wait()
				x.HeapBytes()
				synctest.Wait()
				if got, want := x.HeapBytes(), made.Load()*width; got < want/2 || got > want*2 || want < records*width/2 {
					t.Errorf("%d bytes are accounted, and the job keeps %d", got, want)
				}
				x.Cancel()
				<-x.Done()
				x.Close()
				time.Sleep(time.Minute) // Proto.Actor's throttle of dead letters ends
			})
		})
	}
}
