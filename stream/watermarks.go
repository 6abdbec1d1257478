package stream

import (
	"errors"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// WatermarkStrategy says what time records have and how far event time has come. The functions below make the usual ones;
// WithTimestamp takes the records' times from the records, WithIdleness keeps a split that gives nothing from holding back
// the others, and EveryRecord emits watermarks record by record.
//
// Each split of a source has its own watermark, and the source's is the least of them.
//
// A record is late if the watermark has passed its window before it comes. Watermarks go out behind batches, and records of several splits
// or subtasks come in any order, so that which records are late may differ from run to run, and with the parallelism. Two set-ups are
// deterministic. With a bound that covers the disorder over all splits, no record is late. With EveryRecord, one split and one source subtask,
// the same records are late in each run.
//
//	Timestamp func(v *T) Time        // the event time of a record
//	Delay Time                       // how much later than a later record one may come, in milliseconds
//	New func() WatermarkGenerator[T] // the generator of one split
//	Idleness Time                    // for how long a split may give nothing before it stops to hold back the others
//	PerRecord bool                   // emits a watermark behind every record that moves it on, instead of once a batch
//	EveryRecord() WatermarkStrategy[T]
//	Periodic() bool
//	Time(v *T, t Time) Time
//	WithIdleness(d time.Duration) WatermarkStrategy[T]
//	WithTimestamp(f func(v *T) Time) WatermarkStrategy[T]
type WatermarkStrategy[T any] = timeservice.WatermarkStrategy[T]

// WatermarkGenerator makes the watermarks of one split of a source; see CustomWatermarks.
//
//	OnRecord(v *T, t Time) (w Time, ok bool) // sees every record
//	OnPeriodic() Time                        // asked behind every batch
type WatermarkGenerator[T any] = timeservice.WatermarkGenerator[T]

// Monotonous is for times that never go back within a split of the source.
func Monotonous[T any]() WatermarkStrategy[T] { return timeservice.Monotonous[T]() }

// BoundedOutOfOrderness is for records that are out of order by at most d.
func BoundedOutOfOrderness[T any](d time.Duration) WatermarkStrategy[T] {
	if d < 0 || d%time.Millisecond != 0 {
		return WatermarkStrategy[T]{Delay: mistakenDelay}
	}
	return timeservice.BoundedOutOfOrderness[T](d)
}

// Punctuated is for records that say themselves how far event time has come: mark is called with every record and returns
// a watermark, or false.
func Punctuated[T any](mark func(v *T, t Time) (Time, bool)) WatermarkStrategy[T] {
	if mark == nil {
		return CustomWatermarks[T](nil)
	}
	return timeservice.Punctuated(mark)
}

// CustomWatermarks is for generators of your own. make is called once for each split, and once when the job is wired.
func CustomWatermarks[T any](make func() WatermarkGenerator[T]) WatermarkStrategy[T] {
	if make == nil {
		make = func() WatermarkGenerator[T] { return nil }
	}
	return timeservice.Custom(make)
}

// NoWatermarks is for jobs that do not use event time: the only watermark comes at the end of the input.
func NoWatermarks[T any]() WatermarkStrategy[T] {
	return timeservice.Custom(func() WatermarkGenerator[T] { return noWatermarks[T]{} })
}

// mistakenDelay stands in for a delay that cannot be meant.
const mistakenDelay flow.Time = -1

// checkWatermarks looks for mistakes in a strategy.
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
