package stream_test

import (
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/connectors/print"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// click is a record of the examples: a user sees a page.
type click struct {
	User, Page string
	Second     int64 // since the epoch
}

func (c *click) at() stream.Time { return stream.Time(c.Second * 1000) }

func clicker(c *click) string { return c.User }
func pageOf(c *click) string  { return c.Page }

// clicks are in timestamp order.
func clicks(job *stream.Job) stream.Stream[click] {
	return stream.From(job, memory.Source([]click{
		{"ann", "/", 1}, {"bob", "/", 3}, {"ann", "/tea", 5}, {"ann", "/buy", 12}, {"bob", "/tea", 14}, {"ann", "/", 31},
	}, nil), stream.Monotonous[click]().WithTimestamp((*click).at).EveryRecord(), stream.Name("clicks"))
}

// run runs a job to its end, within this process.
func run(job *stream.Job) {
	if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
		fmt.Println(err)
	}
}

// textFile makes a file of lines.
func textFile(lines ...string) (path string) {
	f, err := os.CreateTemp("", "example*.json")
	if err != nil {
		panic(err)
	}
	defer f.Close()
	if _, err := f.WriteString(strings.Join(lines, "\n")); err != nil {
		panic(err)
	}
	return f.Name()
}

// Counts the words of some lines.
func ExampleKeyBy() {
	type word struct {
		Text string
		N    int
	}
	job := stream.NewJob("wordcount")
	lines := stream.From(job, memory.Source([]string{"to be or not to be"}, nil), stream.NoWatermarks[string]())
	words := stream.FlatMap(lines, func(line *string, out *stream.Collector[word]) {
		for text := range strings.FieldsSeq(*line) {
			out.Emit(word{text, 1})
		}
	})
	counts := stream.KeyBy(words, func(w *word) string { return w.Text }).Reduce(func(sum, w *word) { sum.N += w.N })
	counts.To(print.Sink[word](os.Stdout, nil))
	run(job)
	// Output:
	// {Text:to N:1}
	// {Text:be N:1}
	// {Text:or N:1}
	// {Text:not N:1}
	// {Text:to N:2}
	// {Text:be N:2}
}

// The running number of clicks of each user.
func ExampleFold() {
	job := stream.NewJob("clicks")
	count := stream.Aggregate[click, int]{Add: func(n *int, _ *click) { *n++ }}
	counts := stream.Fold(stream.KeyBy(clicks(job), clicker), count, func(user string, n *int) string { return fmt.Sprint(user, ": ", *n) })
	counts.To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Output:
	// ann: 1
	// bob: 1
	// ann: 2
	// ann: 3
	// bob: 2
	// ann: 4
}

// The result of Map keeps the timestamp of its input record.
func ExampleMap() {
	job := stream.NewJob("pages")
	stream.Map(clicks(job), func(c *click) string { return c.User + c.Page }).
		Filter(func(v *string) bool { return strings.HasSuffix(*v, "/tea") }).
		To(print.Sink(os.Stdout, func(buf []byte, v *string, t stream.Time) []byte { return fmt.Appendf(buf, "%s at %v", *v, t) }))
	run(job)
	// Output:
	// ann/tea at 1970-01-01T00:00:05.000Z
	// bob/tea at 1970-01-01T00:00:14.000Z
}

// Large results are filled in place instead of being returned.
func ExampleMapInto() {
	type visit struct {
		Who  string
		What [4]string
	}
	job := stream.NewJob("visits")
	visits := stream.MapInto(clicks(job), func(c *click, v *visit) { v.Who, v.What[0] = c.User, c.Page })
	stream.Filter(visits, func(v *visit) bool { return v.What[0] == "/buy" }).To(print.Sink[visit](os.Stdout, nil))
	run(job)
	// Output:
	// {Who:ann What:[/buy   ]}
}

// Streams of the same type are merged into one.
func ExampleUnion() {
	job := stream.NewJob("both")
	old := stream.From(job, memory.Source([]click{{"cid", "/old", 0}}, nil), stream.NoWatermarks[click](), stream.Name("old"))
	stream.Union(clicks(job), old).Filter(func(c *click) bool { return c.Page != "/" }).To(print.Sink[click](os.Stdout, nil))
	run(job)
	// Unordered output:
	// {User:ann Page:/tea Second:5}
	// {User:ann Page:/buy Second:12}
	// {User:bob Page:/tea Second:14}
	// {User:cid Page:/old Second:0}
}

// placed prints which of the next operator's two subtasks gets each click.
func placed(job *stream.Job, clicks stream.Stream[click]) {
	stream.Process(clicks, func() stream.ProcessSpec[click, string] {
		var subtask int
		return stream.ProcessSpec[click, string]{
			Open: func(o *stream.OpenContext) error {
				subtask = o.Subtask
				return nil
			},
			Process: func(c *stream.ProcessContext[string], v *click) {
				c.Emit(fmt.Sprintf("%d: %s%s", subtask, v.User, v.Page))
			},
		}
	}, stream.Parallelism(2)).To(print.Sink[string](os.Stdout, nil))
	run(job)
}

// A custom partitioner.
func ExampleStream_PartitionBy() {
	job := stream.NewJob("by-length")
	placed(job, clicks(job).PartitionBy(func(c *click, n int) int { return len(c.Page) % n }))
	// Unordered output:
	// 1: ann/
	// 1: bob/
	// 0: ann/tea
	// 0: ann/buy
	// 0: bob/tea
	// 1: ann/
}

// Records are distributed round-robin.
func ExampleStream_Rebalance() {
	job := stream.NewJob("in-turn")
	placed(job, clicks(job).Rebalance())
	// Unordered output:
	// 0: ann/
	// 1: bob/
	// 0: ann/tea
	// 1: ann/buy
	// 0: bob/tea
	// 1: ann/
}

// Like Rebalance, but each source subtask sends to its own subset of subtasks. Here the only one has both.
func ExampleStream_Rescale() {
	job := stream.NewJob("shares")
	placed(job, clicks(job).Filter(func(c *click) bool { return c.Page == "/tea" }).Rescale())
	// Unordered output:
	// 0: ann/tea
	// 1: bob/tea
}

// Every subtask gets every record.
func ExampleStream_Broadcast() {
	job := stream.NewJob("to-all")
	placed(job, clicks(job).Filter(func(c *click) bool { return c.Page == "/buy" }).Broadcast())
	// Unordered output:
	// 0: ann/buy
	// 1: ann/buy
}

// The first subtask gets them all.
func ExampleStream_Global() {
	job := stream.NewJob("to-one")
	placed(job, clicks(job).Filter(func(c *click) bool { return c.User == "bob" }).Global())
	// Output:
	// 0: bob/
	// 0: bob/tea
}

// Each record goes to a random subtask, which spreads a periodic load.
func ExampleStream_Shuffle() {
	job := stream.NewJob("by-chance")
	stream.Map(clicks(job).Shuffle(), pageOf, stream.Parallelism(2)).To(print.Sink[string](os.Stdout, nil))
	run(job)
	// Unordered output:
	// /
	// /
	// /tea
	// /buy
	// /tea
	// /
}

// Records stay in the subtask with the same index. That is the default if the parallelism is equal; with Forward, Build
// refuses the job if it is not.
func ExampleStream_Forward() {
	job := stream.NewJob("straight")
	stream.Map(clicks(job).Forward(), pageOf, stream.Parallelism(2)).To(memory.Collect[string]())
	run(job)
	// Output:
	// job straight: clicks → map: Forward needs equal parallelism, not 1 and 2: use Rebalance or Rescale
}

// Options set an operator's display name, the UID of its state, and where and how it runs.
func ExampleName() {
	job := stream.NewJob("options")
	users := stream.KeyBy(clicks(job), clicker).Reduce(func(last, c *click) { *last = *c },
		stream.Name("last click"), stream.UID("last-click"), stream.Parallelism(4), stream.MaxParallelism(512))
	pages := stream.Map(users, pageOf, stream.Name("page"), stream.SlotSharingGroup("pages"))
	pages.Filter(func(p *string) bool { return *p != "/" }, stream.Name("no start"), stream.StartNewChain()).
		To(memory.Collect[string](), stream.Name("out"), stream.DisableChaining())
	graph, err := job.BuildFor(jobgraph.Options{Parallelism: 2})
	if err != nil {
		fmt.Println(err)
		return
	}
	for _, v := range graph.Vertices {
		fmt.Println(v.Name, "in", v.Parallelism, "subtasks")
	}
	// Output:
	// clicks in 2 subtasks
	// last click in 4 subtasks
	// page in 2 subtasks
	// no start in 2 subtasks
	// out in 2 subtasks
}

// Malformed input goes to a separate stream.
func ExampleRejects() {
	job := stream.NewJob("numbers")
	path := textFile("1", `"zwei"`, "3")
	defer os.Remove(path)
	numbers := stream.From(job, files.JSON[int](path), stream.NoWatermarks[int]())
	numbers.To(memory.Collect[int](), stream.Name("numbers"))
	stream.Rejects(numbers).To(print.Sink(os.Stdout, func(buf []byte, r *stream.Reject, _ stream.Time) []byte {
		return fmt.Appendf(buf, "line %d: %s: %s", r.Line, r.Reason, r.Data)
	}), stream.Name("rejects"))
	run(job)
	// Output:
	// line 2: a JSON string does not fit int: "zwei"
}

// The job fails on the first malformed input.
func ExampleFromStrict() {
	job := stream.NewJob("numbers")
	path := textFile("1", `"zwei"`, "3")
	defer os.Remove(path)
	stream.FromStrict(job, files.JSON[int](path), stream.NoWatermarks[int](), stream.Name("numbers")).To(memory.Collect[int]())
	_, err := local.Run(context.Background(), job, local.Config{})
	fmt.Println(strings.ReplaceAll(err.Error(), path, "numbers.json"))
	// Output:
	// job numbers failed: numbers: numbers.json: line 2, byte 2: a JSON string does not fit int
}

// Records that leave the source without a timestamp get one later. Downstream windows use the new timestamps.
func ExampleStream_AssignTimestamps() {
	type sale struct{ At, Cents int64 }
	job := stream.NewJob("sales")
	lines := stream.From(job, memory.Source([]string{"1000 30", "2000 50", "61000 70"}, nil), stream.NoWatermarks[string]())
	sales := stream.Map(lines, func(l *string) (s sale) {
		fmt.Sscan(*l, &s.At, &s.Cents)
		return s
	}).AssignTimestamps(stream.BoundedOutOfOrderness[sale](5 * time.Second).WithTimestamp(func(s *sale) stream.Time { return stream.Time(s.At) }))
	stream.WindowAll(sales, stream.TumblingWindow(time.Minute)).Reduce(func(sum, s *sale) { sum.Cents += s.Cents }).
		To(print.Sink[sale](os.Stdout, nil))
	run(job)
	// Output:
	// {At:1000 Cents:80}
	// {At:61000 Cents:70}
}

// Errors are reported when the job is built, with the name of the operator.
func ExampleJob_Build() {
	job := stream.NewJob("wrong")
	stream.KeyBy(clicks(job), clicker).Window(stream.TumblingWindow(0)).
		Reduce(func(acc, v *click) {}, stream.Name("none")).To(memory.Collect[click]())
	_, err := job.Build()
	fmt.Println(err)
	// Output:
	// job wrong: none: tumbling windows: size of 0 ms: it must be above 0 and at most 1152921504606846976
}

func ExampleJob_Graph() {
	job := stream.NewJob("pages")
	stream.Map(clicks(job), func(c *click) string { return c.Page }).To(memory.Collect[string]())
	for _, step := range job.Graph().Nodes {
		fmt.Println(step.Kind)
	}
	// Output:
	// source
	// map
	// sink
}

// A record that no retry can process fails the job, and the error says why.
func ExampleCollector() {
	job := stream.NewJob("roots")
	numbers := stream.From(job, memory.Source([]float64{9, 4, -1}, nil), stream.NoWatermarks[float64]())
	stream.FlatMap(numbers, func(v *float64, out *stream.Collector[float64]) {
		if *v < 0 {
			out.Fail(connectors.Permanent(fmt.Errorf("no root of %v", *v)))
		}
		out.Emit(math.Sqrt(*v))
	}).To(print.Sink[float64](io.Discard, nil))
	_, err := local.Run(context.Background(), job, local.Config{})
	fmt.Println(strings.Contains(err.Error(), "no root of -1"))
	// Output: true
}

// A package with its own operators connects them to streams, as package sql does.
func ExampleFromStep() {
	job := stream.NewJob("lengths")
	in := clicks(job)
	step := job.Graph().AddNode(&jobgraph.Node{Kind: "length", Name: "length", UID: "length", New: func() operators.Operator {
		return operators.NewMap(func(c *click) int { return len(c.Page) })
	}, Check: func() error { return nil }})
	stream.Feed(job, step, 0, in)
	stream.FromStep[int](job, step, 0).Filter(func(n *int) bool { return *n > 1 }).To(print.Sink[int](os.Stdout, nil))
	run(job)
	// Output:
	// 4
	// 4
	// 4
}
