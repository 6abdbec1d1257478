// Package history keeps a process's measurements of the last 24 hours in a fixed amount of memory. For each series,
// Store has one ring buffer for the last hour at a resolution of 10 s, and one for the day at 2 minutes.
//
// The node adds samples every 10 s, and reads them on request. A Store is safe for concurrent use. Invariants:
//
//	I1  A series takes 35 KB. At most MaxSeries are kept, few of them idle. A new one never replaces one that is still updated.
//	I2  Intervals are aligned to the Unix epoch, so that the measurements of different nodes can be combined.
package history
