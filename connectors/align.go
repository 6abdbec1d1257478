package connectors

import "github.com/weirstream/weir/flow"

// Aligned is a reader whose splits wait for slower ones in event time: Flink's watermark alignment. It registers by ReaderContext.Align.
// The engine tells it of the readers in other processes. Readers of one process can compare themselves directly, without that delay.
// The subtask makes all calls, between two Polls.
type Aligned interface {
	// Slowest is the event time of the slowest split that others are to wait for. It is flow.MinTime while such a split has no time
	// yet, and flow.MaxTime if there is no such split.
	Slowest() flow.Time
	// Others gives the least Slowest of the group's readers in other processes. It gives flow.MinTime while any reader of the group
	// has no time yet.
	Others(slowest flow.Time)
	// Paused reports whether a split waits for slower ones. Such a split does not turn idle, which would make its next records late.
	Paused(split string) bool
}
