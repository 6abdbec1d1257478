package connectors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Source produces records of type T. A Source value is only a description: all subtasks share it, so its methods must
// not modify it.
type Source[T any] interface {
	// Check reports problems that can be detected before the job runs, such as a missing path or an invalid option. The
	// error should say what is wrong, where, and how to fix it.
	Check() error
	// Bounded reports whether the input is finite.
	Bounded() bool
	// Enumerator returns an enumerator, which discovers splits. The job master creates one whenever the whole job
	// starts, including when it restores a checkpoint.
	Enumerator() (Enumerator, error)
	// Reader returns a reader of splits. One is created per subtask and attempt, and it must start with no splits.
	Reader(ctx ReaderContext) (Reader[T], error)
}

// Split is a part of the input, such as a file range or a partition. One reader reads it from its position to its end.
type Split struct {
	// ID is unique within the source and stable across restarts.
	ID string `json:"ID"`
	// State identifies the split and its read position, in the connector's own format.
	State []byte `json:"State"`
	// Watermark is the highest watermark generated from this split, or flow.MinTime if it was never read. The engine
	// sets it, so that a split keeps its watermark when it moves to another reader.
	Watermark flow.Time `json:"Watermark"`
}

// Assignment is the strategy for assigning splits to readers.
type Assignment uint8

const (
	// Pull assigns one split at a time, when a reader asks. It suits many splits of varying size that are read one
	// after another, such as files.
	Pull Assignment = iota
	// Eager distributes all splits over the readers at once, and each reader interleaves its share. It suits
	// partitions.
	Eager
)

// Enumerator discovers splits. Discover runs on a helper goroutine, one call at a time, and may block until ctx is
// done. The other methods are called between calls of Discover.
type Enumerator interface {
	// Assignment must always return the same value.
	Assignment() Assignment
	// Discover returns the splits that are new since the last call, in a stable order. done means that there will be no
	// more. Otherwise Discover is called again after the discovery interval.
	Discover(ctx context.Context) (fresh []Split, done bool, err error)
	// Snapshot returns the state that Discover needs to avoid returning the same splits again.
	Snapshot() ([]byte, error)
	// Restore is called at most once, before the first Discover, with the result of Snapshot.
	Restore(state []byte) error
	// Close is called exactly once, last, whatever the other methods returned. If the job ends during Discover, ctx is
	// cancelled, and Close is called on the same helper goroutine as soon as Discover returns.
	Close() error
}

// ReaderContext gives a reader information about its subtask, and callbacks into the engine.
type ReaderContext struct {
	Job         flow.JobID
	UID         string // of the operator
	Name        string // of the operator
	Subtask     int
	Parallelism int
	Clock       timeservice.Clock
	Log         *slog.Logger
	// Attempt is as in WriterContext.
	Attempt flow.Attempt
	// Wake signals that Poll, which last returned Idle, has data again. It may be called from any goroutine.
	Wake func()
	// Reject reports malformed input. It returns an error if the job should fail because of it; return that error from
	// Poll.
	Reject func(Reject) error
	// RejectNulls says that a reader of SQL rows should also reject those that have NULL in a NOT NULL column.
	RejectNulls bool
	// Measure registers a function that reports how much of an open split has been read and how much is pending, for
	// monitoring. The subtask calls progress about once a second until it closes the split; it must not block. Measure
	// is nil if the job is not monitored.
	Measure func(split string, progress func() Progress)
	// Acknowledge registers an Acknowledged reader, since a wrapper around the reader would hide that interface. It is
	// nil if there are no checkpoints.
	Acknowledge func(a Acknowledged)
	// DeadLetter passes on the complete input that the next call of Reject refers to, and keeps its slices. It is nil
	// if dead letters are not collected. Calling it is optional: by default the letter is built from the Reject.
	DeadLetter func(DeadLetter)
	// CheckpointInterval is the time between checkpoints, or 0 if only a final one is taken.
	CheckpointInterval time.Duration
	// BeforeCheckpoint registers a function that the subtask calls at each checkpoint, between two Polls. If it returns
	// an error, the checkpoint does not complete. BeforeCheckpoint is nil if there are no checkpoints.
	BeforeCheckpoint func(flush func() error)
	// Align adds a reader to a watermark alignment group of the job. Either all subtasks of a source must call it, in
	// Source.Reader, or none. It is nil outside of a job.
	Align func(group string, a Aligned)
	// Watermark returns the watermark of an open split, or flow.MinTime before its first one. It is nil outside of a
	// job, and for a SQL table without watermarks.
	Watermark func(split string) flow.Time
	// HoldWatermark keeps the subtask's watermark at or below limit, until the next call or until no split is left to
	// assign. A reader of Pull splits calls it in Open, with a time before all records of that split and of those that
	// follow it. It is nil outside of a job.
	HoldWatermark func(limit flow.Time)
	// RequestCheckpoint asks for a checkpoint before the interval has elapsed. Call it from Poll if the reader cannot
	// continue without one. The job's minimum pause between checkpoints still applies. It is nil outside of a job.
	RequestCheckpoint func()
	// HoldCheckpoint keeps checkpoints out of a run of records that belong together, such as a transaction. Call it from
	// Poll, with true at the start of the run and false at its end. In between the reader is polled as usual, and a
	// barrier waits, as does a stop that ends the input. It reports whether one is waiting: Poll should then return as
	// soon as it has called it with false. The reader must bound the wait. It is nil outside of a job.
	HoldCheckpoint func(hold bool) (waiting bool)
	// Await orders splits across readers. Call it from Poll: it reports whether a completed checkpoint includes the end
	// of the split named earlier. If it returns false, return Idle; Poll is called again when the answer changes. Until
	// then, split holds back the watermark and is not marked idle.
	//
	// The enumerator must return earlier no later than split. A split that it never returned counts as ended. Await does
	// not wait in a batch job, which takes no checkpoint before its end. It is nil outside of a job.
	Await func(split, earlier string) bool
	// RowLimit is for readers whose records are batches of rows; see BatchRows. It is nil outside of a job.
	RowLimit func() int
	// Describe is what DescribeSplit calls. It is nil outside of a job.
	Describe func(split string, info SplitInfo)
	// Pace is what PaceInput calls. It is nil outside of a job.
	Pace func() Waves
	// ReportChange calls Changed, and ReportRetained calls Retained. They are nil outside of a job.
	Changed  func(committed flow.Time)
	Retained func(bytes int64)
}

// BatchRows returns how many rows the next batch should have, for a reader whose full batches have full rows. The
// result is smaller while downstream operators are slow, because a checkpoint waits for the batch that they are
// processing. Any goroutine may call it.
func (c *ReaderContext) BatchRows(full int) int {
	if c.RowLimit == nil {
		return full
	}
	return min(full, c.RowLimit())
}

// Reject is a piece of malformed input that a source could not parse as a record.
type Reject struct {
	Source string `json:"source"` // the file or topic
	Offset int64  `json:"offset"` // position in the source; for files, in uncompressed bytes
	Line   int64  `json:"line"`   // from 1; 0 if the input has no lines
	Reason string `json:"reason"`
	Data   string `json:"data"` // the input, truncated to MaxRejectData bytes
}

// String returns the location of the input and the reason for rejecting it.
func (r Reject) String() string {
	switch {
	case r.Line > 0:
		return fmt.Sprintf("%s, line %d: %s", r.Source, r.Line, r.Reason)
	case r.Source != "":
		return fmt.Sprintf("%s, at %d: %s", r.Source, r.Offset, r.Reason)
	}
	return r.Reason
}

// MaxRejectData is the number of bytes of rejected input that are kept.
const MaxRejectData = 1024

// Status is the outcome of a Poll.
type Status uint8

const (
	// More means that Poll should be called again soon.
	More Status = iota
	// Idle means that no data is available now. Poll is called again after Wake, when a new split arrives, or at the
	// time that it returned.
	Idle
	// SplitDone means that the split has been read to its end.
	SplitDone
)

// Reader reads splits. The subtask makes all calls, one at a time. A call must not block for long: a reader should wait
// for I/O on its own goroutine, call Wake when data arrives, and stop that goroutine in Close.
type Reader[T any] interface {
	// Open starts reading a split from the position in its State and returns the split's reader.
	Open(s Split) (SplitReader[T], error)
	Close() error
}

// Acknowledged is implemented by readers that need to know of completed checkpoints, for example to commit offsets to
// an external system. splits holds this reader's positions in the checkpoint, including the splits that it finished
// since the previous checkpoint. The call must not block for long.
type Acknowledged interface {
	Completed(id flow.CheckpointID, splits []Split)
}

// SplitReader reads one split. A Reader may have several open at once; they are polled in turn.
type SplitReader[T any] interface {
	// Poll emits at most max records, in order, and returns the split's status. With Idle, next is the latest
	// processing time at which to poll again, or flow.MaxTime to wait for Wake. An error fails the job.
	//
	// v is borrowed for the duration of the call to emit, so one T can be reused for all records. The data that *v
	// refers to (strings, slices, maps) must never be modified afterwards, because copies of *v outlive the call. t is
	// the record's own timestamp if the source has one, and flow.MinTime otherwise.
	Poll(max int, emit func(v *T, t flow.Time)) (status Status, next flow.Time, err error)
	// Position returns the State from which a reader resumes after the last emitted record.
	Position() []byte
	Close() error
}

// Permanent marks an error that a retry cannot fix, such as an unreadable record where none may be skipped. The job
// fails with it, regardless of its restart strategy.
func Permanent(err error) error { return &permanent{err} }

// IsPermanent reports whether err, or any error that it wraps, was created by Permanent.
func IsPermanent(err error) bool { return errors.As(err, new(*permanent)) }

type permanent struct{ err error }

func (p *permanent) Error() string { return p.err.Error() }
func (p *permanent) Unwrap() error { return p.err }

// BatchReader is a SplitReader that can write records directly into the engine's batch, which saves two calls and a
// copy per record.
type BatchReader[T any] interface {
	SplitReader[T]
	// PollBatch is like Poll, but writes n records to values and their timestamps to times. Both slices have the same
	// length, at least 1, and hold leftovers of earlier records. Returning More with n = 0 is allowed.
	PollBatch(values []T, times []flow.Time) (n int, status Status, next flow.Time, err error)
}

// Progress describes how far a split has been read.
type Progress struct {
	// Records and Bytes count what was read since the split was opened, including rejects.
	Records, Bytes int64
	// Pending is the number of records after the current position, or -1 if that is unknown, or Unreachable.
	Pending int64
}

// Unreachable is the value of Progress.Pending while the source's server does not respond. The web UI and "node why"
// report it.
const Unreachable = -2

// Sink writes records of type T to an external system.
type Sink[T any] interface {
	// Check reports problems that can be detected before the job runs.
	Check() error
	// Writer returns the writer of a subtask. states is this subtask's share of the writer snapshots in the restored
	// checkpoint or savepoint, and is empty for a fresh start. They may come from an earlier Run.
	Writer(ctx WriterContext, states [][]byte) (Writer[T], error)
	// Committer returns the committer that makes committables visible, or nil if the sink has no committables.
	Committer(ctx WriterContext) (Committer, error)
}

// Owner is implemented by sinks whose destination should be written by only one job, because readers could not tell the
// results of two jobs apart.
type Owner interface {
	// Place returns the destination as an absolute path or a URL, or "" for none. Sinks with equal places write to the
	// same destination.
	Place() string
}

// WriterContext gives a writer or committer information about its subtask.
type WriterContext struct {
	Job         flow.JobID
	UID         string
	Name        string
	Subtask     int
	Parallelism int
	Attempt     flow.Attempt
	// Run distinguishes executions of a job that share an output. It is new for every submission, even one that starts
	// from a checkpoint or savepoint of another Run, and stays the same across restarts of that submission. Attempt
	// increases within a Run and may start over in the next, so only (Run, UID, Subtask, Attempt) identifies a writer
	// uniquely.
	Run string
	// Fresh means that no checkpoint was restored, so nothing from earlier attempts of this Run is needed.
	Fresh bool
	// Restored is the state that a Recoverer receives. Unlike the states of a writer, it is not divided among subtasks.
	// It may be nil if there is none.
	Restored *Recovery
	// CheckpointInterval is the time between checkpoints, and so the time that written data waits to be committed. It
	// is 0 if only a final checkpoint is taken.
	CheckpointInterval time.Duration
	Clock              timeservice.Clock
	Log                *slog.Logger
	// Span, called during Write, returns the sink's span if the record is traced and spans go to a collector, and the
	// zero value otherwise. A writer can propagate it as a W3C traceparent. Span may be nil.
	Span func() flow.Trace
	// Describe is what DescribeWriter calls. It is nil outside of a job.
	Describe func(info WriterInfo)
	// Reject counts a record that the destination has refused and that the writer drops on purpose. It may be nil.
	Reject func(Reject)
	// Lease is what AwaitLease calls. It is nil outside of a cluster.
	Lease func() error
}

// Writer writes records. The subtask makes all calls, one at a time.
type Writer[T any] interface {
	// Write writes one record. v is borrowed.
	Write(v *T, t flow.Time) error
	// Flush is called when the subtask is idle. It should send out buffered output that someone may be waiting for.
	Flush() error
	// Prepare is called at a checkpoint barrier. It makes everything written so far durable, and returns the
	// committables to commit once the checkpoint completes. last means that no more records follow. Commits run in the
	// order of the Prepare calls.
	Prepare(id flow.CheckpointID, last bool) (committables [][]byte, err error)
	// Snapshot is called after Prepare. It returns the state that a new writer needs to resume.
	Snapshot() (states [][]byte, err error)
	Close() error
}

// Settler is implemented by writers that make data durable asynchronously: Prepare only notes what must become durable,
// and the subtask keeps processing.
//
// Settle is called after each Prepare. It returns nil, or a function that runs on another goroutine and waits until
// everything is durable; the checkpoint is acknowledged only after that. The function must also wait for work that
// earlier Prepare calls left in progress, because a checkpoint also commits what aborted checkpoints before it have
// prepared. If the function fails, so does the checkpoint, and the writer must return the error from its next Prepare.
// Close must make the function return.
type Settler interface {
	Settle() func() error
}

// Deferrer is implemented by writers whose Flush may hold back records to form larger batches. FlushDue is called after
// each Flush. It returns the processing time at which to call Flush again, or flow.MaxTime if nothing is waiting.
type Deferrer interface {
	FlushDue() flow.Time
}

// CommitHearer is implemented by writers that need to know when committables have been committed. They may be those of
// another attempt.
type CommitHearer interface {
	Committed(committables [][]byte)
}

// WatermarkHearer is implemented by writers that need watermarks. At the end of the input it receives flow.MaxTime,
// even in a job without event time.
type WatermarkHearer interface {
	Watermark(w flow.Watermark)
}

// Recoverer is implemented by committers that clean up after failed attempts, for example by aborting their open
// transactions. Recover is called before the first Commit, on the same goroutine, and is retried until it succeeds.
type Recoverer interface {
	Recover(ctx context.Context, r Recovery) error
}

// Recovery is a sink's state in the restored checkpoint; it is empty for a fresh start. If the parallelism is
// unchanged, it holds the state of the old subtask with the same index. Otherwise it holds the state of all old
// subtasks, so that subtask i of p can clean up for the old subtasks i, i+p, i+2p, and so on.
type Recovery struct {
	States       [][]byte // as returned by Writer.Snapshot
	Committables [][]byte // this or another subtask will commit them: do not discard them
}

// Committer commits what writers have prepared. It runs on a helper goroutine, one call at a time.
//
// A committable is committed only after a checkpoint that contains it has completed. The commit is retried, across
// restarts too, until Commit returns nil. A savepoint taken while the job keeps running does not trigger commits: it
// stores the committables, and any job that starts from it commits them. Two jobs that start from the same savepoint
// may therefore commit the same committable, even concurrently.
//
// The engine never goes back past a completed checkpoint on its own, with one exception: the checkpoint's files are
// damaged, and either execution.checkpointing.on-damage is fall-back or the job was started from "latest". Data that
// was already committed stays, and another attempt writes the records between the two checkpoints again, in new
// committables. A sink that identifies output by content, such as a key or row id, still delivers exactly once. A sink
// that names output by writer, like the files sink, has those records twice. This is reported in the log and in the
// job's exceptions.
type Committer interface {
	// Commit must be idempotent: after a restore it is called again with committables that may already be committed.
	// Identify them by their content, not by the WriterContext, which describes the current Run and Attempt. Commit is
	// retried until it returns nil or has failed often enough to fail the job. A Permanent error fails the job at once.
	Commit(ctx context.Context, committables [][]byte) error
	Close() error
}
