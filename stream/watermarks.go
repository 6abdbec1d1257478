package stream

import (
	"errors"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// WatermarkStrategy assigns timestamps to records and generates watermarks. Start from Monotonous,
// BoundedOutOfOrderness, Punctuated, CustomWatermarks or NoWatermarks. Then WithTimestamp extracts timestamps from the
// records, WithIdleness keeps an idle split from holding back the others, and EveryRecord emits watermarks after each
// record instead of each batch.
//
// Each split of a source has its own watermark. The source's watermark is their minimum.
//
// A record is late if the watermark has passed the end of its window before it arrives. Watermarks are emitted after
// batches, and records of different splits or subtasks interleave arbitrarily, so the set of late records can vary
// between runs and with the parallelism. Lateness is deterministic in two cases:
//
//   - If the bound covers the disorder across all splits, no record is late.
//   - With EveryRecord, one split and one source subtask, the same records are late in every run.
//
// Its members are:
//
//	Timestamp func(v *T) Time        // returns the event time of a record
//	Delay Time                       // maximum out-of-orderness, in milliseconds
//	New func() WatermarkGenerator[T] // creates the generator of one split
//	Idleness Time                    // a split without records for this long no longer holds back the others
//	PerRecord bool                   // emit a watermark after every record that advances it, not once per batch
//	EveryRecord() WatermarkStrategy[T]
//	Periodic() bool
//	Time(v *T, t Time) Time
//	WithIdleness(d time.Duration) WatermarkStrategy[T]
//	WithTimestamp(f func(v *T) Time) WatermarkStrategy[T]
type WatermarkStrategy[T any] = timeservice.WatermarkStrategy[T]

// WatermarkGenerator generates the watermarks of one split of a source; see CustomWatermarks.
//
//	OnRecord(v *T, t Time) (w Time, ok bool) // called for every record
//	OnPeriodic() Time                        // called after every batch
type WatermarkGenerator[T any] = timeservice.WatermarkGenerator[T]

// Monotonous returns a strategy for timestamps that never decrease within a split.
func Monotonous[T any]() WatermarkStrategy[T] { return timeservice.Monotonous[T]() }

// BoundedOutOfOrderness returns a strategy for records that are out of order by at most d.
func BoundedOutOfOrderness[T any](d time.Duration) WatermarkStrategy[T] {
	if d < 0 || d%time.Millisecond != 0 {
		return WatermarkStrategy[T]{Delay: mistakenDelay}
	}
	return timeservice.BoundedOutOfOrderness[T](d)
}

// Punctuated returns a strategy for streams whose records signal the progress of event time. mark is called for every
// record, and returns a watermark or false.
func Punctuated[T any](mark func(v *T, t Time) (Time, bool)) WatermarkStrategy[T] {
	if mark == nil {
		return CustomWatermarks[T](nil)
	}
	return timeservice.Punctuated(mark)
}

// CustomWatermarks returns a strategy that uses your own generator. make is called once per split, and once while the
// job is defined.
func CustomWatermarks[T any](make func() WatermarkGenerator[T]) WatermarkStrategy[T] {
	if make == nil {
		make = func() WatermarkGenerator[T] { return nil }
	}
	return timeservice.Custom(make)
}

// NoWatermarks returns a strategy for jobs that do not use event time. The only watermark is emitted at the end of the
// input.
func NoWatermarks[T any]() WatermarkStrategy[T] {
	return timeservice.Custom(func() WatermarkGenerator[T] { return noWatermarks[T]{} })
}

// mistakenDelay marks an invalid delay.
const mistakenDelay flow.Time = -1

// checkWatermarks validates a strategy.
func checkWatermarks[T any](w WatermarkStrategy[T]) error {
	switch {
	case w.New == nil && w.Delay < 0:
		return errors.New("watermarks: the bound of the out-of-orderness must be 0 or more whole milliseconds")
	case w.Idleness < 0:
		return errors.New("watermarks: the idleness must not be negative")
	case w.New != nil && w.New() == nil:
		return errors.New("watermarks: the function is nil, or it makes a nil generator")
	}
	return nil
}
