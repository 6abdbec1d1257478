// Package timeservice provides time to the layers that must not read the wall clock: the injected Clock, the timers of
// keyed operators, the watermark strategies of sources, and the merging of watermarks.
//
// In a source, a [WatermarkStrategy] derives a watermark for each split from its records, and [SplitWatermarks] emits
// the least of them. Downstream, a [Merger] takes the least watermark of the inputs that are not idle. [Timers] in
// event time fire when that watermark reaches them, and those in processing time when the [Clock] does.
//
// In Flink's terms, the timers are the InternalTimerService, and Merger is the StatusWatermarkValve.
//
// Reading order: clock.go, timers.go (with frozen.go for snapshots, and disk.go for timers that spill to disk),
// merger.go, watermark.go.
//
// Everything runs on the goroutine of the owning subtask, with two exceptions: any goroutine may call a Clock, and a
// checkpoint's upload goroutine reads Frozen. Invariants:
//
//	I1  At most one timer is registered for each (time, key, namespace).
//	I2  Timers fire in (time, key, namespace) order, provided that they were registered before firing reached them.
//	I3  The watermarks of a strategy or a merger never decrease.
//	I4  Every timer in memory fires before every timer on disk.
package timeservice
