package stream_test

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/stream"
)

// order is what clicks are joined with.
type order struct {
	User   string
	Item   string
	Cents  int64
	Second int64
}

func orders(job *stream.Job) stream.Stream[order] {
	return stream.From(job, memory.Source([]order{
		{"ann", "tea", 300, 13}, {"bob", "cup", 900, 15}, {"ann", "pot", 2500, 32}, {"ann", "tea", 400, 33},
	}, nil), stream.Monotonous[order]().WithTimestamp(func(o *order) stream.Time { return stream.Time(o.Second * 1000) }), stream.Name("orders"))
}

func buyer(o *order) string { return o.User }

// rows prints what is left of changes: the rows that were added and not taken away.
func rows[T comparable](job *stream.Job, changes stream.Stream[stream.Change[T]]) {
	all := memory.Collect[stream.Change[T]]()
	changes.To(all)
	run(job)
	var left []T
	for _, c := range all.Values() {
		if c.Op.Retracts() {
			i := slices.Index(left, c.Value)
			left = slices.Delete(left, i, i+1)
		} else {
			left = append(left, c.Value)
		}
	}
	for _, row := range left {
		fmt.Printf("%+v\n", row)
	}
}

// The clicks of a user in the ten seconds before an order.
func ExampleIntervalJoin() {
	job := stream.NewJob("before-orders")
	stream.IntervalJoin(stream.KeyBy(orders(job), buyer), stream.KeyBy(clicks(job), clicker),
		stream.Between(-10*time.Second, 0).LowerBoundExclusive().UpperBoundExclusive(),
		func(o *order, c *click, out *stream.Collector[string]) {
			out.Emit(o.User + ": " + o.Item + " after " + c.Page)
		}).
		To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann: tea after /tea
	// ann: tea after /buy
	// bob: cup after /tea
	// ann: pot after /
	// ann: tea after /
}

// Orders that have an end of their own: the clicks from then until the order is paid, a second for each euro.
func ExampleIntervalJoinUntil() {
	job := stream.NewJob("until")
	paid := func(o *order) stream.Time { return stream.Time(o.Second*1000 + o.Cents*10) }
	stream.IntervalJoinUntil(stream.KeyBy(orders(job), buyer), stream.KeyBy(clicks(job), clicker), -2*time.Second, paid,
		func(o *order, c *click, out *stream.Collector[string]) { out.Emit(o.User + ": " + o.Item + c.Page) }).
		To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann: tea/buy
	// bob: cup/tea
	// ann: pot/
	// ann: tea/
}

// All orders with the one address of their user.
func ExampleJoin() {
	type address struct{ User, Town string }
	job := stream.NewJob("addresses")
	addresses := stream.From(job, memory.Source([]address{{"ann", "Ulm"}}, nil), stream.NoWatermarks[address](), stream.Name("addresses"))
	stream.Join(stream.KeyBy(addresses, func(a *address) string { return a.User }).Unique(), stream.KeyBy(orders(job), buyer),
		func(a *address, o *order, out *stream.Collector[string]) { out.Emit(o.Item + " to " + a.Town) }).
		To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// tea to Ulm
	// pot to Ulm
	// tea to Ulm
}

// Pages with what their names are, and those without any as long as there is none.
func ExampleLeftJoin() {
	type name struct{ Page, Name string }
	job := stream.NewJob("named-pages")
	names := stream.From(job, memory.Source([]name{{"/tea", "green tea"}}, nil), stream.NoWatermarks[name](), stream.Name("names"))
	pages := stream.KeepFirst(stream.KeyBy(clicks(job), pageOf))
	rows(job, stream.LeftJoin(stream.KeyBy(pages, pageOf), stream.KeyBy(names, func(n *name) string { return n.Page }),
		func(c *click, n *name) string {
			if n == nil {
				return c.Page
			}
			return n.Name
		}))
	// Unordered output:
	// /
	// green tea
	// /buy
}

// What came of each user in the same ten seconds.
func ExampleCoGroup() {
	job := stream.NewJob("together")
	stream.CoGroup(stream.KeyBy(clicks(job), clicker), stream.KeyBy(orders(job), buyer), stream.TumblingWindow(10*time.Second),
		func(w *stream.WindowResult[string], c []click, o []order, out *stream.Collector[string]) {
			out.Emit(fmt.Sprintf("%s from %d: %d clicks, %d orders", w.Key, w.Window.Start/1000, len(c), len(o)))
		}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann from 0: 2 clicks, 0 orders
	// bob from 0: 1 clicks, 0 orders
	// ann from 10: 1 clicks, 1 orders
	// bob from 10: 1 clicks, 1 orders
	// ann from 30: 1 clicks, 2 orders
}

// Every click with every order of the same ten seconds.
func ExampleWindowJoin() {
	job := stream.NewJob("pairs")
	pairs := stream.WindowJoin(stream.KeyBy(clicks(job), clicker), stream.KeyBy(orders(job), buyer), stream.TumblingWindow(10*time.Second),
		func(w *stream.WindowResult[string], c *click, o *order, out *stream.Collector[string]) {
			out.Emit(w.Key + ": " + c.Page + " and " + o.Item)
		})
	pairs.To(print.Sink[string](os.Stdout, nil), stream.Name("pairs"))
	stream.LateLeft[click](pairs).To(print.Sink[click](os.Stdout, nil), stream.Name("late clicks"))
	stream.LateRight[order](pairs).To(print.Sink[order](os.Stdout, nil), stream.Name("late orders"))
	run(job)
	// Unordered output:
	// ann: /buy and tea
	// bob: /tea and cup
	// ann: / and pot
	// ann: / and tea
}

// The two most expensive orders of each user.
func ExampleTopN() {
	job := stream.NewJob("top")
	rows(job, stream.TopN(stream.KeyBy(orders(job), buyer), 2, dearer))
	// Unordered output:
	// {User:ann Item:pot Cents:2500 Second:32}
	// {User:ann Item:tea Cents:400 Second:33}
	// {User:bob Item:cup Cents:900 Second:15}
}

func dearer(a, b *order) bool { return a.Cents > b.Cents }

// The changes of the best two, with their ranks.
func ExampleTopNRanked() {
	job := stream.NewJob("ranked")
	top := stream.TopNRanked(stream.KeyBy(orders(job), buyer), 2, dearer)
	stream.Map(top, func(c *stream.Change[stream.Ranked[order]]) string {
		return fmt.Sprint(c.Op, " ", c.Value.Rank, ". of ", c.Value.Value.User, ": ", c.Value.Value.Item, " for ", c.Value.Value.Cents)
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// +I 1. of ann: tea for 300
	// +I 1. of bob: cup for 900
	// -U 1. of ann: tea for 300
	// +U 1. of ann: pot for 2500
	// +I 2. of ann: tea for 300
	// -U 2. of ann: tea for 300
	// +U 2. of ann: tea for 400
}

// The last click of each user, in the order in which they come.
func ExampleKeepLast() {
	job := stream.NewJob("last")
	rows(job, stream.KeepLast(stream.KeyBy(clicks(job), clicker)))
	// Output:
	// {User:bob Page:/tea Second:14}
	// {User:ann Page:/ Second:31}
}

// The latest click of each user by event time: a late one does not count.
func ExampleKeepLatest() {
	job := stream.NewJob("latest")
	rows(job, stream.KeepLatest(stragglers(job)))
	// Output:
	// {User:ann Page:/buy Second:25}
}

// The earliest click of each page by event time.
func ExampleKeepEarliest() {
	job := stream.NewJob("earliest")
	rows(job, stream.KeepEarliest(stream.KeyBy(clicks(job), pageOf)))
	// Output:
	// {User:ann Page:/ Second:1}
	// {User:ann Page:/tea Second:5}
	// {User:ann Page:/buy Second:12}
}

// The first click of each user. Nothing is taken away again.
func ExampleKeepFirst() {
	job := stream.NewJob("first")
	stream.KeepFirst(stream.KeyBy(clicks(job), clicker)).To(print.Sink[click](os.Stdout, nil))
	run(job)
	// Output:
	// {User:ann Page:/ Second:1}
	// {User:bob Page:/ Second:3}
}

// A user's click passes if it is their first, or if they have not clicked for an hour.
func ExampleKeyed_TimeToLive() {
	job := stream.NewJob("visits")
	stream.KeepFirst(stream.KeyBy(clicks(job), clicker).TimeToLive(time.Hour)).To(print.Sink[click](os.Stdout, nil))
	run(job)
	// Output:
	// {User:ann Page:/ Second:1}
	// {User:bob Page:/ Second:3}
}

// tally counts what may be taken away again.
func tally[T any]() stream.Aggregate[T, int64] {
	return stream.Aggregate[T, int64]{Add: func(n *int64, _ *T) { *n++ }, Retract: func(n, less *int64) { *n -= *less }}
}

// What each user has spent.
func ExampleGroupAggregate() {
	job := stream.NewJob("spent")
	sums := stream.GroupAggregate(stream.KeyBy(orders(job), buyer),
		stream.Aggregate[order, int64]{Add: func(sum *int64, o *order) { *sum += o.Cents }},
		func(user string, sum *int64) string { return fmt.Sprint(user, ": ", *sum) })
	stream.Map(sums, func(c *stream.Change[string]) string { return c.Op.String() + " " + c.Value }).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// +I ann: 300
	// +I bob: 900
	// -U ann: 300
	// +U ann: 2800
	// -U ann: 2800
	// +U ann: 3200
}

// What each user has spent, for who reads the result and not how it came to be.
func ExampleKeyed_MiniBatch() {
	job := stream.NewJob("spent-at-last")
	rows(job, stream.GroupAggregate(stream.KeyBy(orders(job), buyer).MiniBatch(),
		stream.Aggregate[order, int64]{Add: func(sum *int64, o *order) { *sum += o.Cents }},
		func(user string, sum *int64) string { return fmt.Sprint(user, ": ", *sum) }))
	// Unordered output:
	// ann: 3200
	// bob: 900
}

// How many users have how many orders: a count for each user, and of those counts, as they change, a count again.
func ExampleAggregateChanges() {
	type total struct{ Orders, Users int64 }
	job := stream.NewJob("totals")
	counts := stream.GroupAggregate(stream.KeyBy(orders(job), buyer), tally[order](), func(_ string, n *int64) int64 { return *n })
	rows(job, stream.AggregateChanges(stream.KeyBy(counts, func(c *stream.Change[int64]) int64 { return c.Value }), tally[int64](),
		func(orders int64, users *int64) total { return total{orders, *users} }))
	// Unordered output:
	// {Orders:1 Users:1}
	// {Orders:3 Users:1}
}

// Orders with how many clicks their user has made so far: a join of results that change. Users without any order have none.
func ExampleJoinChanges() {
	type clicked struct {
		User string
		N    int64
	}
	job := stream.NewJob("clicks-of-orders")
	counts := stream.GroupAggregate(stream.KeyBy(clicks(job), clicker), tally[click](), func(user string, n *int64) clicked { return clicked{user, *n} })
	last := stream.KeepLast(stream.KeyBy(orders(job), buyer))
	rows(job, stream.JoinChanges(
		stream.KeyBy(last, func(o *stream.Change[order]) string { return o.Value.User }),
		stream.KeyBy(counts, func(c *stream.Change[clicked]) string { return c.Value.User }),
		func(o *order, c *clicked) string { return fmt.Sprint(o.Item, " after ", c.N, " clicks") }))
	// Unordered output:
	// cup after 2 clicks
	// tea after 4 clicks
}

// As JoinChanges, with a row for those of the left that have nothing on the right.
func ExampleLeftJoinChanges() {
	job := stream.NewJob("all-users")
	users := stream.Inserts(stream.KeepFirst(stream.KeyBy(clicks(job), clicker)))
	dear := stream.TopN(stream.KeyBy(orders(job).Filter(func(o *order) bool { return o.Cents > 1000 }), buyer), 1, dearer)
	rows(job, stream.LeftJoinChanges(
		stream.KeyBy(users, func(c *stream.Change[click]) string { return c.Value.User }),
		stream.KeyBy(dear, func(o *stream.Change[order]) string { return o.Value.User }),
		func(c *click, o *order) string {
			if o == nil {
				return c.User + " has bought nothing dear"
			}
			return c.User + " has bought a " + o.Item
		}))
	// Unordered output:
	// ann has bought a pot
	// bob has bought nothing dear
}

// How many users have seen each page so far.
func ExampleGroupDistinct() {
	type seen struct {
		Page  string
		Users int
	}
	job := stream.NewJob("users")
	rows(job, stream.GroupDistinct(stream.KeyBy(clicks(job), pageOf), []stream.Distinct[click, string]{{Value: clicker}},
		func(n *int, _ *click, fresh []uint32) { *n += int(fresh[0]) },
		func(page string, n *int) seen { return seen{page, *n} }))
	// Unordered output:
	// {Page:/ Users:2}
	// {Page:/tea Users:2}
	// {Page:/buy Users:1}
}
