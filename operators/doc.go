// Package operators implements what a subtask does with records: the operators, the chain that connects them, the input
// gate at its start, the exchange at its end, and the runner that drives them.
//
// A record takes this path through a subtask:
//
//	lanes ──> Gate ──> Chain: operator ──> operator ──> exchange ──> channels
//
// A lane is the receiving end of a channel. The [Gate] merges the watermarks of all lanes, and aligns their barriers.
// In the [Chain], each [Operator] calls the next through its [Output]. The exchange chooses a channel for each record,
// and collects batches. A source's reader takes the place of the lanes, and a sink's writer that of the exchange. The
// [TaskRunner] drives all of these, one frame, timer or snapshot at a time.
//
// In Flink's terms, Operator is a StreamOperator, Chain an OperatorChain, and TaskRunner a StreamTask. Gate aligns
// barriers, and the exchange (subtask_partition.go, subtask_exchange.go) is the StreamPartitioner with the
// RecordWriter.
//
// File names have a prefix by area ("room"): subtask_ for running a chain and its two ends, process_ for functions that
// are called per record, table_ for operators that store records or results by key, and window_ for windows. Files
// without a prefix are shared. The table_ files may use the window_ files; otherwise no area uses another (a house
// rule).
//
// Start with the runtime:
//
//  1. operator.go: the operator interface and its life cycle. context.go: an operator's context, including its state
//     (package state/keyed).
//  2. port.go: passing records from one operator to the next.
//  3. subtask_partition.go, subtask_exchange.go, subtask_bulk.go: sending records out of the subtask, singly and in
//     bulk.
//  4. subtask_gate.go: merging the watermarks and barriers of several lanes.
//  5. subtask_chain.go, subtask_runner.go: the order of execution. subtask_barriers.go: checkpoints.
//     subtask_flush.go: side output that must be written before them.
//  6. subtask_debloat.go, subtask_headroom.go: limiting a subtask's input to what it can process in a given time.
//  7. subtask_overtake.go, subtask_inflight.go, subtask_replay.go: unaligned checkpoints.
//  8. probe.go, source_insight.go: time and dropped records per operator, and the progress of sources.
//     subtask_delivery.go: the age of what is not committed yet. costlykey.go: keys whose changes read many rows.
//  9. subtask_batch.go: operators that collect an input to its end. subtask_feedback.go: iterations.
//     subtask_rounds.go: operators that use a feedback edge while their input arrives.
//     subtask_proxy.go: heads that stand for operators in another process.
//
// The operators can then be read independently:
//
//   - subtask_source.go (with source_needs.go) and subtask_sink.go are the ends of a job. subtask_timestamps.go
//     reassigns event time in between.
//   - process_map.go calls a stateless function per record. process.go, process_keyed.go, process_connect.go and
//     process_broadcast.go run user functions with side outputs, state and timers, on top of process_open.go and
//     process_timers.go.
//   - window.go defines windows, with window_assigner.go, window_trigger.go and aggregate.go. window_adapter.go is the
//     only part of a window operator that knows the types of records, accumulators and results. Below it, aligned
//     windows take the fast path: window_slices.go with window_sliding.go, or window_by_group.go under a memory budget;
//     window_snapshot.go snapshots them. Sessions and triggers use window_panes.go and window_session.go.
//   - table_pieces.go groups the input into batches of keys for table_join.go (interval and regular joins),
//     table_cogroup.go with table_cogroup_both.go (windows over two inputs), table_rank.go and table_dedup.go.
//     table_change.go defines changelogs. table_reduce.go, table_group.go and table_distinct.go aggregate by key.
//   - tracer_outcome.go says what has become of a traced record, and tracer_commit.go when readers can see it.
//   - tracer.go follows single records through a chain, and tracer_links.go and tracer_steps.go through operators that
//     buffer them. subtask_tracer_source.go selects them, tracer_state.go reads their state, and tracer_context.go
//     passes their spans to user functions. subtask_hotkeys.go finds hot keys.
//
// Everything runs on the goroutine of the owning subtask; the package has no locks and starts no goroutines. Two kinds
// of work are handed off, through Runtime.Go and Snapshot: sink commits, and writing frozen state. Operators and
// partitioners are generic, while the code around them handles untyped batches.
//
// Package operatortest runs operators as a subtask does. An operator that passes its Verify keeps these invariants:
//
//	I1  A record is borrowed: it is valid during the call, and is never modified.
//	I2  Output depends only on the order of records, watermarks and barriers, not on batch boundaries.
//	I3  A snapshot contains exactly what preceded its barrier, and later processing does not change it.
//	I4  An operator restored from a snapshot continues like the one that took it, at any parallelism.
//	I5  Watermarks never decrease. Results that a watermark completes are emitted before it.
//	I6  No record costs an allocation, a lock or a clock read. Processing-time windows and timers read the clock
//	    once per batch.
//	I7  Long work (firings, the end of the input) is divided into turns, only by the head of a chain.
package operators
