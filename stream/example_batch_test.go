package stream_test

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"os"

	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// The orders from the most expensive to the cheapest.
func ExampleSortPartition() {
	job := stream.NewJob("by-price")
	sorted := stream.SortPartition(orders(job), func(a, b *order) int { return cmp.Compare(b.Cents, a.Cents) }, stream.Parallelism(1))
	stream.Map(sorted, func(o *order) int64 { return o.Cents }).To(print.Sink[int64](os.Stdout, nil))
	run(job)
	// Output:
	// 2500
	// 900
	// 400
	// 300
}

// The share of each order in the total, which takes two passes.
func ExampleMapPartition() {
	job := stream.NewJob("shares")
	stream.MapPartition(orders(job), func(all iter.Seq[*order], out *stream.Collector[string]) {
		total := int64(0)
		for o := range all {
			total += o.Cents
		}
		for o := range all {
			out.Emit(fmt.Sprintf("%s %d%%", o.Item, 100*o.Cents/total))
		}
	}, stream.Parallelism(1)).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// tea 7%
	// cup 21%
	// pot 60%
	// tea 9%
}

// What each user has spent. The combiner adds up orders before they are shuffled.
func ExampleGroupReduce() {
	job := stream.NewJob("spent")
	byUser := stream.KeyBy(orders(job), buyer).WithCombiner(func(acc, o *order) { acc.Cents += o.Cents })
	stream.GroupReduce(byUser, func(user string, group iter.Seq[*order], out *stream.Collector[string]) {
		cents := int64(0)
		for o := range group {
			cents += o.Cents
		}
		out.Emit(fmt.Sprint(user, " ", cents))
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann 3200
	// bob 900
}

// The most expensive order of each user.
func ExampleBatchReduce() {
	job := stream.NewJob("dearest")
	dearest := stream.BatchReduce(stream.KeyBy(orders(job), buyer), func(acc, o *order) {
		if o.Cents > acc.Cents {
			*acc = *o
		}
	})
	stream.Map(dearest, func(o *order) string { return o.User + " " + o.Item }).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann pot
	// bob cup
}

// The pages that were seen.
func ExampleBatchDistinct() {
	job := stream.NewJob("pages")
	stream.Map(stream.BatchDistinct(stream.KeyBy(clicks(job), pageOf)), pageOf).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// /
	// /tea
	// /buy
}

// Items that were bought without being seen, and pages that sold nothing.
func ExampleBatchJoin() {
	job := stream.NewJob("unmatched")
	bought := stream.KeyBy(orders(job), func(o *order) string { return "/" + o.Item })
	seen := stream.KeyBy(stream.BatchDistinct(stream.KeyBy(clicks(job), pageOf)), pageOf)
	stream.BatchJoin(bought, seen, stream.FullOuter, func(o *order, c *click, out *stream.Collector[string]) {
		switch {
		case c == nil:
			out.Emit("unseen: " + o.Item)
		case o == nil:
			out.Emit("unsold: " + c.Page)
		}
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// unseen: cup
	// unseen: pot
	// unsold: /
	// unsold: /buy
}

// The number of clicks and orders of each user.
func ExampleBatchCoGroup() {
	job := stream.NewJob("activity")
	stream.BatchCoGroup(stream.KeyBy(clicks(job), clicker), stream.KeyBy(orders(job), buyer),
		func(user string, seen iter.Seq[*click], bought iter.Seq[*order], out *stream.Collector[string]) {
			var views, sales int
			for range seen {
				views++
			}
			for range bought {
				sales++
			}
			out.Emit(fmt.Sprint(user, " ", views, " ", sales))
		}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann 4 3
	// bob 2 1
}

// A job with a parallelism of 8 runs in one slot.
func ExampleJob_UseBlockingShuffles() {
	job := stream.NewJob("users")
	job.UseBlockingShuffles()
	users := stream.BatchDistinct(stream.KeyBy(clicks(job), clicker))
	stream.Map(users, clicker, stream.Parallelism(1)).To(print.Sink[string](os.Stdout, nil), stream.Parallelism(1))
	if _, err := local.Run(context.Background(), job, local.Config{Parallelism: 8, Slots: 1}); err != nil {
		fmt.Println(err)
	}
	// Unordered output:
	// ann
	// bob
}

// In batch mode Reduce emits only the final result of each key.
func ExampleJob_UseBatchMode() {
	job := stream.NewJob("total")
	job.UseBatchMode()
	all := stream.KeyBy(orders(job), func(*order) bool { return true })
	total := all.Reduce(func(sum, o *order) { sum.Cents += o.Cents })
	stream.Map(total, func(o *order) int64 { return o.Cents }).To(print.Sink[int64](os.Stdout, nil))
	run(job)
	// Output:
	// 4100
}
