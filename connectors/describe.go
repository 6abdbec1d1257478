package connectors

import (
	"context"

	"github.com/weirstream/weir/flow"
)

// This file has the optional ways in which a connector describes its work to users. None of it affects results.

// SplitInfo describes an open split. Every field is optional. The subtask calls the functions between two Polls, or after a Poll has
// panicked; they must not block.
type SplitInfo struct {
	// Remaining is how much of the split is still to be read, in the unit of the enumerator's Sizer.
	Remaining func() int64
	// Name and Unit word the position of a record that failed the job, as in "topic orders, partition 2" and "offset".
	Name, Unit string
	// Offset is the position of the record that is being emitted, or else of the last one.
	Offset func() int64
	// RowOffsets replaces Offset for a reader whose records are batches. It has the position of each row of the current batch.
	RowOffsets func() []int64
}

// DescribeSplit registers the description of a split that is being opened. It holds until the split is closed.
func (c *ReaderContext) DescribeSplit(split string, info SplitInfo) {
	if c.Describe != nil {
		c.Describe(split, info)
	}
}

// ReportChange is for a reader of a database's changes. Call it from Poll, before emitting a change that the database has committed at a
// time; flow.MinTime stands for now. The job's commit lag then counts from that time. One call for the oldest change of a Poll is enough.
func (c *ReaderContext) ReportChange(committed flow.Time) {
	if c.Changed != nil {
		c.Changed(committed)
	}
}

// ReportRetained reports how many bytes of its log the server keeps for this reader. Any goroutine may call it.
func (c *ReaderContext) ReportRetained(bytes int64) {
	if c.Retained != nil {
		c.Retained(bytes)
	}
}

// Sizer is an Enumerator of a bounded source that knows the sizes of its splits. The job's progress is then measured by size, provided
// that the readers set SplitInfo.Remaining. Otherwise it is measured by the number of splits.
type Sizer interface {
	// Remaining is how much of a split lies after its position, in any unit, such as bytes. It must only decode the split's State.
	Remaining(s Split) int64
}

// WriterInfo describes a writer. Every field is optional.
type WriterInfo struct {
	// Destination names where records go, without secrets: "table orders at postgres://db:5432/shop".
	Destination string
	// HeldUntil is for a writer that holds output back over several checkpoints. It returns the processing time after which the next
	// checkpoint commits the oldest of it; 0 if there is none. The subtask calls it about once a second.
	HeldUntil func() flow.Time
}

// DescribeWriter registers the description of the writer that is being made.
func (c *WriterContext) DescribeWriter(info WriterInfo) {
	if c.Describe != nil {
		c.Describe(info)
	}
}

type retryReportsKey struct{}

// WithRetryReports returns a context under which ReportRetry calls report, on any goroutine. The engine passes one to a Committer.
func WithRetryReports(ctx context.Context, report func(error)) context.Context {
	return context.WithValue(ctx, retryReportsKey{}, report)
}

// ReportRetry shows users an error after which a Committer tries again by itself. ctx derives from that of Commit or Recover; under any
// other context it does nothing. kit.Retry calls it.
func ReportRetry(ctx context.Context, err error) {
	if report, ok := ctx.Value(retryReportsKey{}).(func(error)); ok {
		report(err)
	}
}
