// Package state stores what operators remember between records, and writes it to snapshots and restores it from them.
//
// In Flink's terms, Backend is the heap's StateBackend, Cold takes the place of RocksDB, and operatorlist.go has
// operator state.
//
// # Tiers
//
// A subtask's keyed state has two tiers. Memory has decoded rows, and the disk has encoded entries. The backend "heap"
// has only the first tier. With "pebble" and "runs", memory is a write-back cache of the disk.
//
//	Value, List, Map, ...      Table             windows, joins, timers
//	          |                  |                          |
//	       Backend ---------> RawTable                    Cache         memory, limited by the
//	                  one shard for each key group          |           Budget of the process
//	                       |           ^                    |
//	 - - - - - - - - evict | - - - - - | miss - - - - - - Space - - - - Cold, one for each subtask
//	                       v           |                    |
//	                     Disk: write buffers -> sorted runs -> compaction     package disk or pebbledb
//	                                                |
//	 - - - - - - - - - - - - - - - - - - - - upload | adopt - - - - - - - - - -
//	                                                |
//	                        checkpoint files: the only durable copy
//
// The handles are generic, and only erase their types. The code below them is compiled once, and sees keys and values
// as memory that a KeyLayout and a ValueLayout describe.
//
// A look-up that misses in memory reads the disk and caches the row. A write changes only the row, and marks it dirty.
// On the disk a table's keys begin with their hash, so each key group is one range. State that has its own structure in
// memory implements Cache, and spills to a Space: a sorted table on the same disk. Long lists and large maps keep their
// older elements there in chunks. The disk is working storage, without a write-ahead log.
//
// # Eviction
//
// All tables of a process share one Budget. When it is exceeded, each table that has more than an equal share evicts.
// The unit is a shard, and shards take turns, without regard to recency: the dirty rows are written, and then all rows
// of the shard are dropped. Writing begins in small steps before the budget is reached, which keeps pauses short.
// The subtask evicts between calls of operators (Cold.MakeRoom), so pointers to rows stay valid during a call.
//
// # Snapshots
//
// At a barrier the subtask freezes its tables, which copies no rows. Another goroutine writes the Snapshot, while the
// subtask copies each frozen block of rows before it changes it (copy-on-write). A snapshot is one file of sections.
//
//	canonical    has the encoded entries of each key group, from both tiers. Any backend restores it entry by entry.
//	             Savepoints have this form, and so do small states in any checkpoint.
//	native       has all runs of the disk as they are, and the dirty rows as new runs (Cold.Native).
//	incremental  is native, but refers to older files for the runs that these have (Cold.Share). The disk then ingests
//	             the new runs, and their rows become clean. So a change is sorted once and uploaded once.
//
// A restore adopts runs without decoding them, clipped to the subtask's key groups. It copies entries if the backend or
// the state's type has changed. RunTarget.Keep limits the older files: one that is about two thirds garbage is given
// up, and small ones are merged. Their live runs are uploaded again, a bounded amount in each checkpoint. A RemoteDisk
// reads adopted runs in the store until it has downloaded them, or for good if the local disk is too small.
//
// An incremental checkpoint still writes a table in full if it fits in memory, and is small or has changed in more than
// an eighth to a third of its rows. The same holds for the memory of a Cache, which spills if it is mostly idle.
//
// Timers and SQL's indexes are sorted by time, and cannot be clipped by key group. After a rescale, a subtask inherits
// their whole tables and hides the entries of other key groups, which take space until they are due. Until then, the
// number of keys that wait in a SQL operator is an estimate.
//
// # Compaction
//
// Whatever a compaction rewrites, the next incremental checkpoint must upload again. The backend "pebble" uses Pebble's
// leveled compaction in the background, and reads trigger none.
//
// The backend "runs" cuts each table into partitions by key range, and compacts one at a time on the subtask's own
// goroutine, so a slow disk causes backpressure. Its policy is size-tiered. When a partition has more than six runs, the
// newest ones of similar size are merged. When it has doubled in size or is mostly tombstones, all are merged, and
// the result is split into new partitions. Each new byte earns the credit to rewrite two uploaded bytes. Without credit
// a compaction waits, until the partition has so many runs or bytes that writes stall.
//
// The subtask does all of that between batches. After an incremental checkpoint it also does so while it has no input (Cold.CatchUp),
// and asks for another checkpoint if that has rewritten much. So a burst pays for its own merges and uploads, and not the next change.
//
// # Files
//
//	snapshot files   snapshot.go, snapshotfile.go, compress.go, frozen.go, image.go
//	memory tier      table.go, valuelayout.go, keylayout.go, rawtable.go, batch.go, words.go, shard.go, rowlayout.go,
//	                 index.go, pool.go, arena.go, hashtable.go, keys.go
//	disk tier        cold.go, budget.go, coldtable.go, eviction.go, coldsnapshot.go, coldbackend.go, longlist.go,
//	                 longmap.go, largesection.go, space.go, timers.go, timerdisk.go
//	incremental      shared.go, storedtable.go, sharedrows.go, sharedbackend.go, tablesections.go, layers.go, remote.go
//	changed types    evolve.go, dryrun.go, pieces.go
//	handles          backend.go, directory.go, column.go, value.go, list.go, map.go, reducing.go, aggregating.go, ttl.go
//	without keys     operatorstates.go, operatorlist.go, broadcast.go
//
// # Concurrency and invariants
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
