// Package history keeps what a process measured in the last 24 hours, within a fixed amount of memory: Store has a ring for the
// last hour in steps of 10 s and one for the day in steps of 2 minutes, for each series.
//
// Who runs it: the node feeds it every 10 s, and reads it when somebody looks. Any goroutine may.
//
//	I1  A series takes 35 KB, and there are MaxSeries at most: those fed last.
//	I2  Steps are counted from 1970, so that what nodes measured at one time is put together.
package history
