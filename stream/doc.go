// Package stream is how a job is written: typed functions over Stream[T] and Keyed[K, T], wired into a graph.
//
//	type Word struct {
//		Text string
//		N    int
//	}
//
//	func main() {
//		job := stream.NewJob("wordcount")
//		lines := stream.From(job, files.Lines("input"), stream.NoWatermarks[string]())
//		words := stream.FlatMap(lines, func(line *string, out *stream.Collector[Word]) {
//			for _, text := range strings.Fields(*line) {
//				out.Emit(Word{text, 1})
//			}
//		})
//		counts := stream.KeyBy(words, func(w *Word) string { return w.Text }).Reduce(func(sum, w *Word) { sum.N += w.N })
//		counts.To(print.Sink[Word](os.Stdout, nil))
//		if _, err := local.Run(context.Background(), job, local.Config{}); err != nil {
//			log.Fatal(err)
//		}
//	}
//
// A job is data until package local or a node runs it. Mistakes in the wiring are collected, and Job.Build reports them
// with the name of the step: nothing panics at run time because of them. A Job must be built: steps behind a zero Stream
// are in no job, and only noticed where they meet those of one.
//
// # Borrowed records
//
// User functions get records as *T. Such a pointer is borrowed: it is valid during the call, and the record must not be
// changed, because others may be looking at it. Copy what is to be kept (v := *p; mind slices and maps inside). Inside a
// process nothing else is copied or encoded.
//
// # One function, many subtasks
//
// Functions given to Map, Filter and the like are shared by all subtasks of the step, which run at the same time: they
// must not write to variables that they capture. Functions with state are made per subtask; see Process.
//
// # When a function fails
//
// A function that cannot go on calls Fail of its Collector or context with an error; one that has neither (of Map, Filter, Reduce)
// panics. Both fail the subtask: the job goes back to its last checkpoint and tries again, as its restart strategy says. An error
// that trying again cannot mend is wrapped in connectors.Permanent, and ends the job. A function that fails seven times at the same
// record ends it too, unless a restart strategy was asked for. Errors of the network and the operating system, and time-outs, are tried
// for ever. So are the errors that Open and the calls of Async return, unless they are Permanent: a service that is away looks the same.
// A bad record that should not stop the job is better counted, or sent to a side output.
//
// # Changes
//
// Some results are never final: a left join's, the first records of a key, an aggregate without a window. Such a step emits
// Change[T], as Flink's changelog streams: rows that are added, and rows that are taken away again. JoinChanges,
// LeftJoinChanges and AggregateChanges take them in.
//
// Joins without an interval, ranks, deduplication and such aggregates keep the state of a key for as long as the job lives. No watermark and
// no time to live ends it. Where there are ever more keys, take windows, IntervalJoin, or ProcessKeyed with
// state that has a TTL.
//
// # State
//
// What has to survive a failure is kept in state: keyed state (ValueState, ListState, MapState, ReducingState,
// AggregatingState) by the functions of ProcessKeyed, CoProcessKeyed and BroadcastProcessKeyed, and state of the subtask
// (OperatorListState, UnionListState, BroadcastState) by those of Process and CoProcess as well. It is found by the step's
// UID when the job is restored: set one on each step with state.
//
// Read in this order: job.go, stream.go, options.go, watermarks.go, assign.go, keyed.go, window.go, triggers.go, process.go, broadcast.go,
// state.go, changes.go, join.go, windowjoin.go, rank.go, group.go.
//
// It runs in the user's program, before anything else does.
//
//	I1  An edge leads to a step that was made later: graphs have no cycles.
//	I2  Without a UID of the user's, a step's UID is made of its kind, of the type of its connector, and of the UIDs and
//	    outputs that its inputs come from: of the shape of the graph before it. Names, parallelism, options, functions, and steps elsewhere in the graph
//	    do not change it; a step put in before it does.
//	I3  A graph can be built again at any parallelism: UIDs, key groups and fingerprint stay as they are.
package stream
