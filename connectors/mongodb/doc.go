// Package mongodb reads and writes MongoDB: [Source] scans a collection in parallel, [Changes] reads a snapshot and
// then the change stream, [Lookup] finds documents by key, and [Sink] upserts and deletes. Records are converted with
// the driver's bson package, so struct fields take its tags.
//
// A scan divides the _id index into ranges, which are its splits. For changes, a follower notes the cluster time, reads
// the snapshot in pages, and reads the change stream from that time. It runs ahead of its split, which emits the
// documents and keeps the position for checkpoints. For pipelines, a captureFollower adds the list of collections and a
// state for each. The sink sends batches in the background, and waits for their acknowledgements at each barrier.
//
// Reading order: server.go (connections and errors), silence.go, scan.go (reading a range of the _id index), source.go,
// changes.go, follower.go (the snapshot and the change stream), pacer.go, shardkey.go, sink.go, lookup.go. [Capture], the source of
// pipelines, is in capture.go, capture_rows.go, capture_states.go, capture_pending.go, capture_snapshot.go,
// capture_turns.go, capture_failures.go, capture_gaps.go, capture_follower.go, capture_log.go and capture_split.go.
//
// The job master calls the enumerators, and subtasks call readers and writers. Each split and each writer has one
// goroutine, which its Close stops. Invariants:
//
//	I1  Ranges of _id are index bounds, never comparisons, which would match only values of one BSON type.
//	I2  The change stream starts at a cluster time that every read of the snapshot includes, so applying all changes by
//	    key reproduces the collection.
//	I3  Sending a batch again has no further effect: the sink assigns an _id before the first attempt.
//	I4  A checkpoint completes only after the server has acknowledged all writes before it.
package mongodb
