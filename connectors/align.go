package connectors

import "github.com/weirstream/weir/flow"

// Aligned is implemented by readers whose splits wait for slower splits in event time, as in Flink's watermark
// alignment. A reader registers with ReaderContext.Align, and the engine then tells it about readers in other
// processes. Readers in the same process can compare progress directly, without that delay. The subtask makes all
// calls, between two Polls.
type Aligned interface {
	// Slowest returns the event time of the slowest split that others should wait for. It is flow.MinTime while such a
	// split has no time yet, and flow.MaxTime if there is no such split.
	Slowest() flow.Time
	// Others passes in the minimum of Slowest over the group's readers in other processes. It is flow.MinTime while any
	// reader of the group has no time yet.
	Others(slowest flow.Time)
	// Paused reports whether a split is waiting for slower ones. A paused split is never marked idle, because that
	// would make its next records late.
	Paused(split string) bool
}
