// Package keyed has the containers in which operators keep state by key. It is the seam between operators and the state backend: an
// operator opens containers in the Store of its Context, and uses them in the same way on the heap and with a disk below.
//
// The Store restores each container when it is opened, and adds it to every snapshot. There are three families of containers. Tables
// map a key to one value, as for an aggregate. Records and Windows keep whole input records by key, as for a join. Panes keep an
// accumulator for each key and window, and find the windows that are due.
//
// Read in this order: store.go (tables, timers, the states of process functions), derived.go (indexes that spare a scan at a restore),
// slices.go (a table for each slice of time); records.go, side.go, pool.go, expiry.go, retractions.go (whole records by key), windows.go,
// windowssnapshot.go (the same by window), recordtable.go (the keys of both, in memory and on disk), otherkey.go (a changed key function);
// ages.go (times to live); panes.go, paneslab.go, panesdue.go, calendar.go,
// panesaway.go, panessnapshot.go (accumulators by key and window, for sessions and triggers).
//
// Everything runs on the goroutine of the subtask, but for the writing of what a snapshot has frozen.
//
//	I1  A container that was opened has what was restored, and is in each snapshot of its Store.
//	I2  Only containers decide which keys are in memory. A look-up finds a key wherever it is.
//	I3  Pointers and row numbers are valid no longer than the current call of the operator, or up to Store.Trim.
package keyed
