// Package kinesis provides a source and a sink for Amazon Kinesis Data Streams. Start with [Source] and [Sink].
//
// The enumerator makes a split of each shard. A shard is read after its parents, so the records of a key stay in order
// when the stream is resharded. A fetcher reads each shard ahead, and the reader unpacks aggregated records and decodes
// them. The sink's writer sends at most one entry for each partition key in a request, so a retry cannot reorder them,
// unless the sink is Unordered.
//
// Reading order: stream.go (the client and its errors), clock.go, aggregate.go (the Kinesis Producer Library's format),
// hashrange.go. For sources: source.go, enumerator.go, fetcher.go, reader.go. For sinks: sink.go, writer.go.
//
// The job master calls the enumerator, and subtasks call readers and writers. Each shard has a goroutine that fetches
// its records, which the split's Close stops. A writer makes its requests on the goroutine of a kit.Writer. Invariants:
//
//	I1  A shard is a split. Its position is a sequence number and how much of that record has been consumed.
//	I2  A shard is read only after a completed checkpoint includes the end of its parents. Until then it holds back
//	    the watermark. A batch job has no checkpoints: there a shard waits only for parents in the same subtask.
//	I3  Unless the sink is Unordered, a request has at most one entry per partition key, and only one request is
//	    in flight.
package kinesis
