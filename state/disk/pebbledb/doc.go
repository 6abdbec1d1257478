// Package pebbledb is the state backend "pebble": one Pebble database for each subtask, below the write-back cache of package state.
// Importing it registers the backend. Package local and the node do so unless they are built with -tags weir_lean.
//
// The databases are working storage only, because checkpoints hold what a job must not lose. So there is no write-ahead log, nothing is
// synced, and manifests stay in memory. All databases of a process share one block cache, which counts toward the state budget.
//
// Writes collect in a buffer for each table. A background task sorts a full buffer and ingests it as an sstable; a small one goes to
// the memtable. A checkpoint uploads the sstables that no earlier checkpoint has. A restore ingests them as external files, clipped to
// the subtask's key groups, and reads no entries.
//
// The local disk is a cache of the checkpoint store. A restore leaves large tables there and downloads them in the background, and
// sstables that a completed checkpoint has are evicted when the disk reaches its limit. Such remote sstables are read block by block.
//
// Read engine.go (memory and options), database.go (state.Disk), table.go, tasks.go, write.go, lookups.go, direct.go, index.go,
// view.go, files.go, tablefile.go and stripes.go; for checkpoints directory.go, upload.go, install.go, restore.go and
// stored.go; for remote sstables adoption.go, remote.go, extents.go, remotelookups.go, probes.go, download.go,
// priority.go and limit.go. pace.go has the backpressure.
//
//	I1  Tasks run one at a time, in the order in which the subtask queued them. Only tasks write to the database.
//	I2  A write is in a buffer that Get searches, or in the database, or behind the task that the table waits for.
//	I3  The subtask never waits without a bound for a write: a failure or a stalled disk ends the wait.
//	I4  After the first error, every call returns that error.
//	I5  Pebble snapshots are never used, so an sstable has one version of a key, and can be ingested with a new sequence number.
//	I6  When a checkpoint that replaces earlier ones has been written, each sstable has a source in it, or is local and has no source.
//	    So a remote sstable is in the last completed checkpoint, whether or not the pending one completes.
package pebbledb
