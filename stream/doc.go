// Package stream is the Go API for writing jobs, the counterpart of Flink's DataStream API. A job is a graph of
// operators, built by applying typed functions to a [Stream] or a [Keyed] stream.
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
// In Flink's terms, [Stream] is a DataStream, [Keyed] a KeyedStream, [Change] a Row with its RowKind, and
// [ReinterpretAsKeyed] reinterpretAsKeyedStream. [Join], [LeftJoin], [JoinChanges] and [LeftJoinChanges] are regular
// joins, and [DistinctCount] and [GroupDistinct] are COUNT(DISTINCT).
//
// Defining a job does not run it; package local or a node does that. Errors in the definition never cause a panic. They
// are collected, and [Job.Build] reports each with the name of its operator. Operators downstream of a zero Stream
// belong to no job, and are only reported if they are connected to a stream that does.
//
// Some identifiers and messages call an operator a step.
//
// # Borrowed records
//
// User functions receive records as *T. The pointer is borrowed: it is valid only during the call, and the record must
// not be modified, because other operators may see the same one. To keep a record, copy it (v := *p), including any
// slices and maps inside it. Within a process, Weir does not otherwise copy or encode records.
//
// # Concurrency
//
// A function passed to [Map], [Filter] and the like is shared by all subtasks of its operator, which run concurrently.
// It must not write to variables that it captures. Functions that need their own variables are created once per
// subtask; see [Process].
//
// # Errors
//
// To report an error, call Fail on the function's [Collector] or context. Functions that have neither, such as those of
// Map, Filter and Reduce, can panic. Either way the subtask fails, and the job restarts from its last checkpoint
// according to its restart strategy. How long it retries depends on the error:
//
//   - An error wrapped in connectors.Permanent fails the job at once. Use it when a retry cannot help.
//   - A function that fails seven times on the same record fails the job, unless a restart strategy was set explicitly.
//   - Network errors, operating system errors and timeouts are retried forever.
//   - Errors returned by Open or by a call of [Async] are also retried forever, unless they are Permanent, because they
//     cannot be told apart from an outage.
//
// If a bad record should not stop the job, count it or send it to a side output.
//
// # Changelogs
//
// Some results are never final, such as those of a left join, a Top-N, or an aggregate without a window. These
// operators emit [Change] values, like Flink's changelog streams: rows are added, and may later be retracted.
// [JoinChanges], [LeftJoinChanges] and [AggregateChanges] take changelogs as input.
//
// Joins without an interval, rankings, deduplication and aggregates without a window keep the state of a key for the
// lifetime of the job. Watermarks do not remove it. If the number of keys grows without bound, use [Keyed.TimeToLive],
// windows, [IntervalJoin], or [ProcessKeyed] with state that has a [TTL].
//
// # Batch operators
//
// [SortPartition], [MapPartition], [GroupReduce], [BatchReduce], [BatchDistinct], [BatchJoin] and
// [BatchCoGroup] replace Flink's DataSet API. They emit at the end of their input, and spill to disk what exceeds the
// memory budget. Their results have no timestamps.
//
// A job with one of them is a batch job: all its sources must be bounded, and it takes no checkpoint before its end. A
// failure repeats it from the start, or with [Job.UseBlockingShuffles] only the subtasks that have failed.
//
// [Job.UseBatchMode], or the setting execution.runtime-mode, runs a job that was written for streams in the same way.
//
// # State
//
// Data that must survive a failure belongs in state. There are two kinds:
//
//   - Keyed state ([ValueState], [ListState], [MapState], [ReducingState], [AggregatingState]) is available in
//     [ProcessKeyed], [CoProcessKeyed] and [BroadcastProcessKeyed].
//   - Operator state ([OperatorListState], [UnionListState], [BroadcastState]) belongs to a subtask, and is also
//     available in [Process] and [CoProcess].
//
// When a job is restored, state is matched to operators by [UID]. Set one on every stateful operator.
//
// # Reading the source
//
// Reading order: job.go, stream.go, options.go, watermarks.go, assign.go, keyed.go, window.go, triggers.go, process.go,
// broadcast.go, state.go, changes.go, join.go, windowjoin.go, rank.go, group.go, batch.go, batchmode.go,
// operatorinput.go. The package
// runs in the user's program, before the job starts. Invariants:
//
//	I1  An edge always leads to an operator that was added later, so graphs have no cycles.
//	I2  A generated UID depends on the operator's kind, its connector's type, and the UIDs and outputs of its
//	    inputs: the shape of the graph upstream. Names, parallelism, options, functions and operators elsewhere
//	    do not change it. Inserting an operator upstream does.
//	I3  A graph can be rebuilt at any parallelism with the same UIDs, key groups and fingerprint.
package stream
