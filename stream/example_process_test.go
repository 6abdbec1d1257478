package stream_test

import (
	"fmt"
	"os"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/stream"
)

// Finds users who reached the checkout and viewed no page in the next ten seconds.
func ExampleProcessKeyed() {
	job := stream.NewJob("gone")
	gone := stream.ProcessKeyed(stream.KeyBy(clicks(job), clicker), func() stream.KeyedProcessSpec[string, click, string] {
		var bought stream.ValueState[stream.Time]
		return stream.KeyedProcessSpec[string, click, string]{
			Open: func(o *stream.OpenContext) error {
				bought = stream.NewValueState[stream.Time](o, "bought")
				return nil
			},
			Process: func(c *stream.KeyedContext[string, string], v *click) {
				if v.Page == "/buy" {
					bought.Set(c, c.Timestamp())
					c.RegisterEventTimer(c.Timestamp() + 10_000)
				} else if c.Timestamp() < bought.Get(c)+10_000 {
					bought.Clear(c)
				}
			},
			OnTimer: func(c *stream.TimerContext[string, string], t stream.Time) {
				if _, ok := bought.Lookup(c); ok {
					c.Emit(c.Key() + " has gone by " + t.String())
				}
			},
		}
	})
	gone.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann has gone by 1970-01-01T00:00:22.000Z
}

// Invalid records go to a side output, with the reason.
func ExampleSideOutput() {
	job := stream.NewJob("checked")
	wrong := stream.NewTag[string]("wrong")
	good := stream.Process(clicks(job), func() stream.ProcessSpec[click, click] {
		return stream.ProcessSpec[click, click]{
			Sides: stream.Sides{wrong},
			Process: func(c *stream.ProcessContext[click], v *click) {
				if v.Page == "/" {
					wrong.Emit(c, v.User+" has seen no page")
					return
				}
				c.EmitRef(v)
			},
		}
	})
	good.To(print.Sink[click](os.Stdout, nil), stream.Name("good"))
	stream.SideOutput(good, wrong).To(print.Sink[string](os.Stdout, nil), stream.Name("wrong"))
	run(job)
	// Unordered output:
	// ann has seen no page
	// bob has seen no page
	// {User:ann Page:/tea Second:5}
	// {User:ann Page:/buy Second:12}
	// {User:bob Page:/tea Second:14}
	// ann has seen no page
}

// The handles of keyed state, all scoped to the user of the current click.
func ExampleNewMapState() {
	job := stream.NewJob("states")
	facts := stream.ProcessKeyed(stream.KeyBy(clicks(job), clicker), func() stream.KeyedProcessSpec[string, click, string] {
		var path stream.ListState[string]
		var seen stream.MapState[string, int]
		var first stream.ReducingState[int64]
		var pause stream.AggregatingState[int64, [2]int64, int64]
		return stream.KeyedProcessSpec[string, click, string]{
			Open: func(o *stream.OpenContext) error {
				path = stream.NewListState[string](o, "path")
				seen = stream.NewMapState[string, int](o, "times seen")
				first = stream.NewReducingState(o, "first", func(into, v *int64) { *into = min(*into, *v) })
				pause = stream.NewAggregatingState(o, "longest pause", nil,
					func(a *[2]int64, v *int64) { a[0], a[1] = *v, max(a[1], *v-a[0]) },
					func(a *[2]int64) int64 { return a[1] })
				return nil
			},
			Process: func(c *stream.KeyedContext[string, string], v *click) {
				path.Append(c, v.Page)
				n, _ := seen.Get(c, v.Page)
				seen.Put(c, v.Page, n+1)
				first.Add(c, v.Second)
				pause.Add(c, v.Second)
				if n == 1 {
					since, _ := first.Get(c)
					longest, _ := pause.Get(c)
					c.Emit(fmt.Sprint(c.Key(), " is on ", v.Page, " again, after ", path.Len(c), " clicks in ", v.Second-since, " s with a pause of ", longest, " s"))
				}
			},
		}
	})
	facts.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann is on / again, after 4 clicks in 30 s with a pause of 19 s
}

// State that expires an hour after it was written. Expired state is never returned, and its memory is freed later.
func ExampleWithTTL() {
	job := stream.NewJob("new-users")
	news := stream.ProcessKeyed(stream.KeyBy(clicks(job), clicker), func() stream.KeyedProcessSpec[string, click, string] {
		var known stream.ValueState[string]
		return stream.KeyedProcessSpec[string, click, string]{
			Open: func(o *stream.OpenContext) error {
				known = stream.NewValueState[string](o, "known", stream.WithTTL(stream.TTL{Duration: time.Hour}),
					stream.WithStateCodec(codec.Msgpack[string]()))
				return nil
			},
			Process: func(c *stream.KeyedContext[string, string], v *click) {
				if _, ok := known.Lookup(c); !ok {
					c.Emit(c.Key() + " is new")
				}
				known.Set(c, v.Page)
			},
		}
	})
	news.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann is new
	// bob is new
}

// A user is forgotten when the watermark is 5 seconds past their last click, however fast the clicks are read.
func ExampleWithEventTimeTTL() {
	job := stream.NewJob("visits")
	visits := stream.ProcessKeyed(stream.KeyBy(clicks(job), clicker), func() stream.KeyedProcessSpec[string, click, string] {
		var here stream.ValueState[bool]
		return stream.KeyedProcessSpec[string, click, string]{
			Open: func(o *stream.OpenContext) error {
				here = stream.NewValueState[bool](o, "here", stream.WithEventTimeTTL(stream.TTL{Duration: 5 * time.Second}))
				return nil
			},
			Process: func(c *stream.KeyedContext[string, string], v *click) {
				if !here.Get(c) {
					c.Emit(c.Key() + " arrives at " + v.Page)
				}
				here.Set(c, true)
			},
		}
	})
	visits.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann arrives at /
	// bob arrives at /
	// bob arrives at /tea
}

// Operator state belongs to a subtask, not to a key. When the job is restored at a different parallelism, an operator
// list is redistributed, while every subtask gets all of a union list.
func ExampleNewOperatorListState() {
	job := stream.NewJob("buffered")
	pairs := stream.Process(clicks(job), func() stream.ProcessSpec[click, string] {
		var waiting stream.OperatorListState[string]
		var pages stream.UnionListState[string]
		return stream.ProcessSpec[click, string]{
			Open: func(o *stream.OpenContext) error {
				waiting = stream.NewOperatorListState[string](o, "waiting")
				pages = stream.NewUnionListState[string](o, "pages")
				return nil
			},
			Process: func(c *stream.ProcessContext[string], v *click) {
				waiting.Append(v.User)
				pages.Append(v.Page)
				if waiting.Len() == 3 {
					all := ""
					for user := range waiting.All() {
						all += user + " "
					}
					waiting.Clear()
					c.Emit(fmt.Sprint(all, pages.Len()))
				}
			},
		}
	})
	pairs.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann bob ann 3
	// ann bob ann 6
}

// One operator consumes two streams of different types, and counts both.
func ExampleConnect() {
	job := stream.NewJob("both")
	lines := stream.From(job, memory.Source([]string{"to be", "or not"}, nil), stream.NoWatermarks[string](), stream.Name("lines"))
	total := stream.CoProcess(stream.Connect(clicks(job), lines), func() stream.CoProcessSpec[click, string, int] {
		n := 0
		add := func(c *stream.ProcessContext[int]) {
			if n++; n == 8 {
				c.Emit(n)
			}
		}
		return stream.CoProcessSpec[click, string, int]{
			ProcessA: func(c *stream.ProcessContext[int], _ *click) { add(c) },
			ProcessB: func(c *stream.ProcessContext[int], _ *string) { add(c) },
		}
	})
	total.To(print.Sink[int](os.Stdout, nil))
	run(job)
	// Output:
	// 8
}

// Matches orders and payments by order number. Whichever arrives first waits in state for the other.
func ExampleConnectKeyed() {
	type payment struct{ Order, Cents int64 }
	type order struct {
		Number int64
		Item   string
	}
	job := stream.NewJob("paid")
	orders := stream.From(job, memory.Source([]order{{1, "tea"}, {2, "cup"}}, nil), stream.NoWatermarks[order](), stream.Name("orders"))
	payments := stream.From(job, memory.Source([]payment{{2, 900}, {1, 300}}, nil), stream.NoWatermarks[payment](), stream.Name("payments"))
	both := stream.ConnectKeyed(
		stream.KeyBy(orders, func(o *order) int64 { return o.Number }),
		stream.KeyBy(payments, func(p *payment) int64 { return p.Order }))
	paid := stream.CoProcessKeyed(both, func() stream.KeyedCoProcessSpec[int64, order, payment, string] {
		var item stream.ValueState[string]
		var cents stream.ValueState[int64]
		return stream.KeyedCoProcessSpec[int64, order, payment, string]{
			Open: func(o *stream.OpenContext) error {
				item, cents = stream.NewValueState[string](o, "item"), stream.NewValueState[int64](o, "cents")
				return nil
			},
			ProcessA: func(c *stream.KeyedContext[int64, string], v *order) {
				if paid, ok := cents.Lookup(c); ok {
					c.Emit(fmt.Sprint(v.Item, " for ", paid))
				}
				item.Set(c, v.Item)
			},
			ProcessB: func(c *stream.KeyedContext[int64, string], v *payment) {
				if what, ok := item.Lookup(c); ok {
					c.Emit(fmt.Sprint(what, " for ", v.Cents))
				}
				cents.Set(c, v.Cents)
			},
		}
	})
	paid.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// tea for 300
	// cup for 900
}

// Every subtask knows all rules. The streams are not ordered, so a click that arrives before its rule waits for it.
func ExampleConnectBroadcast() {
	type rule struct{ Page, Name string }
	job := stream.NewJob("names")
	rules := stream.From(job, memory.Source([]rule{{"/tea", "green tea"}}, nil), stream.NoWatermarks[rule](), stream.Name("rules"))
	tea := clicks(job).Filter(func(c *click) bool { return c.Page == "/tea" })
	named := stream.BroadcastProcess(stream.ConnectBroadcast(tea, rules), func() stream.BroadcastProcessSpec[click, rule, string] {
		var names stream.BroadcastState[string, string]
		var waiting stream.OperatorListState[click]
		return stream.BroadcastProcessSpec[click, rule, string]{
			Open: func(o *stream.OpenContext) error {
				names = stream.NewBroadcastState[string, string](o, "names")
				waiting = stream.NewOperatorListState[click](o, "waiting")
				return nil
			},
			Process: func(c *stream.ProcessContext[string], v *click) {
				if name, ok := names.Get(v.Page); ok {
					c.Emit(v.User + " looks at " + name)
				} else {
					waiting.Append(*v)
				}
			},
			ProcessBroadcast: func(c *stream.BroadcastContext[string], r *rule) {
				names.Put(c, r.Page, r.Name)
				for v := range waiting.All() {
					c.Emit(v.User + " looks at " + r.Name)
				}
				waiting.Clear()
			},
		}
	})
	named.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann looks at green tea
	// bob looks at green tea
}

// Like ConnectBroadcast, with keyed state for the main stream. The click limit is broadcast to all subtasks.
func ExampleConnectBroadcastKeyed() {
	job := stream.NewJob("limits")
	limits := stream.From(job, memory.Source([]int{2}, nil), stream.NoWatermarks[int](), stream.Name("limits"))
	all := stream.ConnectBroadcastKeyed(stream.KeyBy(clicks(job), clicker), limits)
	over := stream.BroadcastProcessKeyed(all, func() stream.KeyedBroadcastProcessSpec[string, click, int, string] {
		var clicks stream.ValueState[int]
		var limit stream.BroadcastState[string, int]
		return stream.KeyedBroadcastProcessSpec[string, click, int, string]{
			Open: func(o *stream.OpenContext) error {
				clicks, limit = stream.NewValueState[int](o, "clicks"), stream.NewBroadcastState[string, int](o, "limit")
				return nil
			},
			Process: func(c *stream.KeyedContext[string, string], _ *click) {
				clicks.Set(c, clicks.Get(c)+1)
				c.RegisterEventTimer(60_000) // by then the limit is known
			},
			ProcessBroadcast: func(c *stream.BroadcastContext[string], v *int) { limit.Put(c, "", *v) },
			OnTimer: func(c *stream.TimerContext[string, string], _ stream.Time) {
				if most, _ := limit.Get(""); clicks.Get(c) > most {
					c.Emit(fmt.Sprint(c.Key(), " has clicked ", clicks.Get(c), " times"))
				}
			},
		}
	})
	over.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann has clicked 4 times
}

// After a keyed operator, records are already partitioned by that key, so another operator with the same key can run in
// the same subtask. Records that do leave the process are encoded with a custom codec.
func ExampleReinterpretAsKeyed() {
	job := stream.NewJob("again")
	last := stream.KeyBy(clicks(job).WithCodec(codec.Msgpack[click]()), clicker).Reduce(func(last, c *click) { *last = *c })
	stream.KeepFirst(stream.ReinterpretAsKeyed(last, clicker)).To(print.Sink[click](os.Stdout, nil))
	run(job)
	// Output:
	// {User:ann Page:/ Second:1}
	// {User:bob Page:/ Second:3}
}
