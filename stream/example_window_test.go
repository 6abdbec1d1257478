package stream_test

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/stream"
)

// clickCount counts records, in windows of all kinds.
var clickCount = stream.Aggregate[click, int]{
	Add:     func(n *int, _ *click) { *n++ },
	Merge:   func(n, other *int) { *n += *other },
	Retract: func(n, other *int) { *n -= *other },
}

// span is a window with its times in seconds, and how many clicks of a key were in it.
func span[K comparable](w *stream.WindowResult[K], n *int) string {
	return fmt.Sprintf("%v from %d to %d: %d", w.Key, w.Window.Start/1000, w.Window.End/1000, *n)
}

// byUser counts the clicks of each user in windows, and prints the counts.
func byUser(name string, a stream.WindowAssigner) {
	job := stream.NewJob(name)
	stream.AggregateWindow(stream.KeyBy(clicks(job), clicker).Window(a), clickCount, span).To(print.Sink[string](os.Stdout, nil))
	run(job)
}

func ExampleTumblingWindow() {
	byUser("tumbling", stream.TumblingWindow(10*time.Second))
	// Unordered output:
	// ann from 0 to 10: 2
	// bob from 0 to 10: 1
	// ann from 10 to 20: 1
	// bob from 10 to 20: 1
	// ann from 30 to 40: 1
}

// Windows that are offset by five seconds from the epoch.
func ExampleWindowAssigner_WithOffset() {
	byUser("offset", stream.TumblingWindow(10*time.Second).WithOffset(5*time.Second))
	// Unordered output:
	// ann from -5 to 5: 1
	// bob from -5 to 5: 1
	// ann from 5 to 15: 2
	// bob from 5 to 15: 1
	// ann from 25 to 35: 1
}

// Each click is in the two windows that contain its timestamp.
func ExampleSlidingWindow() {
	byUser("sliding", stream.SlidingWindow(20*time.Second, 10*time.Second))
	// Unordered output:
	// ann from -10 to 10: 2
	// bob from -10 to 10: 1
	// ann from 0 to 20: 3
	// bob from 0 to 20: 2
	// ann from 10 to 30: 1
	// bob from 10 to 30: 1
	// ann from 20 to 40: 1
	// ann from 30 to 50: 1
}

// Clicks that follow each other within ten seconds are one visit.
func ExampleSessionWindow() {
	byUser("visits", stream.SessionWindow(10*time.Second))
	// Unordered output:
	// ann from 1 to 22: 3
	// bob from 3 to 13: 1
	// bob from 14 to 24: 1
	// ann from 31 to 41: 1
}

// A user who is about to buy gets a longer session gap.
func ExampleSessionWindowBy() {
	byUser("patient-visits", stream.SessionWindowBy(func(c *click) time.Duration {
		if c.Page == "/buy" {
			return 30 * time.Second
		}
		return 10 * time.Second
	}))
	// Unordered output:
	// ann from 1 to 42: 4
	// bob from 3 to 13: 1
	// bob from 14 to 24: 1
}

// One result for every two clicks, and none for a remainder, because a global window never ends.
func ExampleGlobalWindow() {
	job := stream.NewJob("pairs")
	pairs := stream.KeyBy(clicks(job), clicker).Window(stream.GlobalWindow()).Trigger(stream.Purging(stream.CountTrigger[click](2)))
	stream.ApplyWindow(pairs, func(w *stream.WindowResult[string], c []click, out *stream.Collector[string]) {
		out.Emit(fmt.Sprint(w.Key, ": ", c[0].Page, " then ", c[1].Page))
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann: / then /tea
	// bob: / then /tea
	// ann: /buy then /
}

// Windows over all records, without a key. Reduce keeps one record per window, here the last.
func ExampleWindowAll() {
	job := stream.NewJob("last")
	stream.WindowAll(clicks(job), stream.TumblingWindow(10*time.Second)).
		Reduce(func(last, c *click) { *last = *c }).To(print.Sink[click](os.Stdout, nil))
	run(job)
	// Output:
	// {User:ann Page:/tea Second:5}
	// {User:bob Page:/tea Second:14}
	// {User:ann Page:/ Second:31}
}

// Like Reduce, with a result that includes the window.
func ExampleReduceWindow() {
	job := stream.NewJob("first")
	windows := stream.Window(stream.KeyBy(clicks(job), clicker), stream.TumblingWindow(time.Minute))
	stream.ReduceWindow(windows, func(first, c *click) {}, func(w *stream.WindowResult[string], first *click) string {
		return fmt.Sprintf("%s came to %s in the minute of %v", w.Key, first.Page, w.Window.Start)
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann came to / in the minute of 1970-01-01T00:00:00.000Z
	// bob came to / in the minute of 1970-01-01T00:00:00.000Z
}

// The function sees all records of a window at once.
func ExampleApplyWindow() {
	job := stream.NewJob("paths")
	visits := stream.KeyBy(clicks(job), clicker).Window(stream.SessionWindow(10 * time.Second))
	stream.ApplyWindow(visits, func(w *stream.WindowResult[string], clicks []click, out *stream.Collector[string]) {
		path := w.Key + ":"
		for i := range clicks {
			path += " " + clicks[i].Page
		}
		out.Emit(path)
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// ann: / /tea /buy
	// bob: /
	// bob: /tea
	// ann: /
}

// stragglers are out of order: the click of second 8 arrives at event time 12 s, and that of second 9 at 25 s.
func stragglers(job *stream.Job) stream.Keyed[string, click] {
	return stream.KeyBy(stream.From(job, memory.Source([]click{
		{"ann", "/", 1}, {"ann", "/tea", 12}, {"ann", "/late", 8}, {"ann", "/buy", 25}, {"ann", "/later", 9},
	}, nil), stream.Monotonous[click]().WithTimestamp((*click).at).EveryRecord()), clicker)
}

// A window that has ended fires again for a record that is less than AllowedLateness late. Later records go to the
// stream that Late returns.
func ExampleLate() {
	job := stream.NewJob("late")
	windows := stragglers(job).Window(stream.TumblingWindow(10 * time.Second)).AllowedLateness(10 * time.Second)
	counts := stream.AggregateWindow(windows, clickCount, span)
	counts.To(print.Sink[string](os.Stdout, nil), stream.Name("counts"))
	stream.Late[click](counts).To(print.Sink[click](os.Stdout, nil), stream.Name("late"))
	run(job)
	// Unordered output:
	// ann from 0 to 10: 1
	// ann from 0 to 10: 2
	// ann from 10 to 20: 1
	// {User:ann Page:/later Second:9}
	// ann from 20 to 30: 1
}

// The accumulator is updated record by record, which suits long windows.
func ExampleAggregateWindow() {
	type pages struct{ N, Longest int }
	job := stream.NewJob("pages")
	longest := stream.Aggregate[click, pages]{Add: func(p *pages, c *click) { p.N, p.Longest = p.N+1, max(p.Longest, len(c.Page)) }}
	stream.AggregateWindow(stream.WindowAll(clicks(job), stream.TumblingWindow(time.Hour)), longest,
		func(w *stream.WindowResult[stream.Whole], p *pages) pages { return *p }).To(print.Sink[pages](os.Stdout, nil))
	run(job)
	// Output:
	// {N:6 Longest:4}
}

// triggered counts all clicks in windows of 40 seconds, which fire when t decides.
func triggered(t stream.Trigger[click]) {
	job := stream.NewJob("triggered")
	stream.AggregateWindow(stream.WindowAll(clicks(job), stream.TumblingWindow(40*time.Second)).Trigger(t), clickCount,
		func(w *stream.WindowResult[stream.Whole], n *int) string { return fmt.Sprint(*n, " clicks") }).
		To(print.Sink[string](os.Stdout, nil))
	run(job)
}

// The default trigger of event-time windows.
func ExampleEventTimeTrigger() {
	triggered(stream.EventTimeTrigger[click]())
	// Output:
	// 6 clicks
}

func ExampleCountTrigger() {
	triggered(stream.CountTrigger[click](4))
	// Output:
	// 4 clicks
}

// Emits a result every ten seconds of event time, and at the end of the window. The click that advances event time past
// such a point is already counted.
func ExampleContinuousEventTimeTrigger() {
	triggered(stream.ContinuousEventTimeTrigger[click](10 * time.Second))
	// Output:
	// 4 clicks
	// 6 clicks
	// 6 clicks
	// 6 clicks
}

// Each result has only the records since the previous firing. A window without new records emits nothing.
func ExamplePurging() {
	triggered(stream.Purging(stream.ContinuousEventTimeTrigger[click](10 * time.Second)))
	// Output:
	// 4 clicks
	// 2 clicks
}

// onBuy is a custom trigger: it fires on clicks on /buy, and purges the window.
type onBuy struct{ stream.Trigger[click] }

func (onBuy) OnRecord(c *click, _ stream.Time, _ stream.TimeWindow, _ *stream.TriggerContext) stream.TriggerAction {
	if c.Page == "/buy" {
		return stream.FireAndPurge
	}
	return stream.Continue
}

// A trigger that embeds another one implements only the methods that differ.
func ExampleWindowed_Trigger() {
	triggered(onBuy{stream.CountTrigger[click](1)})
	// Output:
	// 4 clicks
}

// Emits a result every ten minutes of processing time, and at the end of the window. If the input ends earlier, as it
// does here, the pending results are dropped and counted.
func ExampleContinuousProcessingTimeTrigger() {
	job := stream.NewJob("by-the-clock")
	hours := stream.KeyBy(clicks(job), clicker).Window(stream.TumblingWindow(1000 * time.Hour).ProcessingTime())
	for name, t := range map[string]stream.Trigger[click]{
		"end": stream.ProcessingTimeTrigger[click](), "minutes": stream.ContinuousProcessingTimeTrigger[click](1000 * time.Hour),
	} {
		stream.AggregateWindow(hours.Trigger(t), clickCount, span, stream.Name(name)).To(print.Sink[string](os.Stdout, nil))
	}
	run(job)
	// Output:
}

// Counts the distinct users of each page.
func ExampleDistinctCount() {
	job := stream.NewJob("users")
	pages := stream.KeyBy(clicks(job), pageOf).Window(stream.SlidingWindow(40*time.Second, 20*time.Second))
	stream.AggregateWindow(pages, stream.DistinctCount(clicker), func(w *stream.WindowResult[string], users *stream.DistinctSet[string]) string {
		return fmt.Sprintf("%s until %d: %d", w.Key, w.Window.End/1000, users.Len())
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// / until 20: 2
	// /tea until 20: 2
	// /buy until 20: 1
	// / until 40: 2
	// /tea until 40: 2
	// /buy until 40: 1
	// / until 60: 1
}

// The records themselves signal the progress of event time, here by a click on the start page.
func ExamplePunctuated() {
	job := stream.NewJob("marks")
	marked := stream.Punctuated(func(c *click, t stream.Time) (stream.Time, bool) { return t, c.Page == "/" })
	watermarks(job, marked)
	// Output:
	// ann/ min
	// ann/tea 1
	// ann/late 1
	// ann/ 1
	// ann/later 25
}

// Event time is two seconds behind the latest click.
func ExampleBoundedOutOfOrderness() {
	job := stream.NewJob("bounded")
	watermarks(job, stream.BoundedOutOfOrderness[click](2*time.Second).EveryRecord())
	// Output:
	// ann/ min
	// ann/tea -1
	// ann/late 9
	// ann/ 9
	// ann/later 22
}

// slow is a generator that uses only every second click.
type slow struct{ n, latest stream.Time }

func (s *slow) OnRecord(_ *click, t stream.Time) (stream.Time, bool) {
	s.n++
	s.latest = max(s.latest, t)
	return s.latest, s.n%2 == 0
}

func (s *slow) OnPeriodic() stream.Time { return s.latest }

func ExampleCustomWatermarks() {
	job := stream.NewJob("custom")
	watermarks(job, stream.CustomWatermarks(func() stream.WatermarkGenerator[click] { return new(slow) }))
	// Output:
	// ann/ min
	// ann/tea min
	// ann/late 12
	// ann/ 12
	// ann/later 25
}

// watermarks prints the current watermark, in seconds, as each of a few clicks arrives.
func watermarks(job *stream.Job, w stream.WatermarkStrategy[click]) {
	c := stream.From(job, memory.Source([]click{
		{"ann", "/", 1}, {"ann", "/tea", 12}, {"ann", "/late", 8}, {"ann", "/", 25}, {"ann", "/later", 9},
	}, nil), w.WithTimestamp((*click).at).WithIdleness(time.Minute))
	stream.Process(c, func() stream.ProcessSpec[click, string] {
		return stream.ProcessSpec[click, string]{Process: func(c *stream.ProcessContext[string], v *click) {
			at := strings.TrimSuffix(c.Watermark().String(), "Z")
			if c.Watermark() > -3_600_000 {
				at = fmt.Sprint(int64(c.Watermark() / 1000))
			}
			c.Emit(v.User + v.Page + " " + at)
		}}
	}).To(print.Sink[string](os.Stdout, nil))
	run(job)
}
