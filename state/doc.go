// Package state keeps what operators know between records, and writes and reads it in snapshots.
//
// Types end at thin faces: Table, Value, List, Map, Reducing, Aggregating are generic and do nothing but forget their types.
// What is below them is compiled once, not for each type of each job, and sees values and keys as memory: a ValueLayout and a
// KeyLayout say all that is known of their types.
//
// Read in this order: snapshot.go, snapshotfile.go, compress.go (the file of one subtask), table.go, valuelayout.go,
// keylayout.go, rawtable.go, batch.go, words.go, shard.go, rowlayout.go, index.go, pool.go, arena.go, hashtable.go
// (keyed values in memory), cold.go, budget.go, coldtable.go, eviction.go, coldsnapshot.go, coldbackend.go,
// longlist.go, longmap.go, largesection.go, space.go, timers.go, timerdisk.go (those on disk), shared.go,
// storedtable.go, sharedrows.go, sharedbackend.go, tablesections.go, layers.go (incremental checkpoints), evolve.go,
// dryrun.go (types that change), pieces.go (long lists without their codecs), frozen.go with image.go (how they are
// written); backend.go, directory.go, column.go, value.go, list.go, map.go, reducing.go, aggregating.go, ttl.go (the
// handles of user functions); operatorstates.go, operatorlist.go, broadcast.go (state without keys). keys.go is for
// operators that work without types themselves.
//
// Everything here runs on the goroutine of the subtask that owns it, but for what Snapshot.Add was given, which runs on
// an upload's goroutine and reads only what was frozen. The one thing both touch is the count of holders of a table.
//
//	I1  A snapshot has the state as it was when it was taken, whatever is written meanwhile.
//	I2  What a snapshot wrote is read back over any other ranges of key groups, each key once.
//	I3  A block of rows that a Frozen holds is copied before it is written to.
//	I4  No call stops the world to grow: at most one segment of an index is rehashed, one block of rows allocated, at a
//	    time; Reserve allocates maxCleared bytes at most.
//	I5  Bytes of an arena are never overwritten.
//	I6  The order of rows, and so of everything that is written or visited, follows from the calls alone.
//	I7  A row in memory that is neither dirty nor being saved is on the disk as it is.
package state
