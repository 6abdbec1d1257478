// Package disk has the directory and the memory budget of the keyed state that does not fit in memory, and the backend "runs", which
// keeps that state in sorted runs with Bloom filters. The backend "pebble" is in package pebbledb.
//
//	Store      the directory and the memory budget of a process
//	area       the files of one subtask; it implements state.Disk
//	tree       the entries of one table, cut by key into partitions
//	partition  a write buffer and a few runs, about a megabyte: the unit of merging
//	run        sorted pages in a file; its index and its filter are in memory
//
// A look-up reads one page. The subtask's goroutine writes and merges, one partition at a time, so a slow disk slows the subtask and nothing
// piles up. Nothing here outlives the process: what a job must not lose is in its checkpoints. So there is no log, nothing is synced, and
// Open empties the directory.
//
// An incremental checkpoint takes the runs that no earlier one has, as they are. A restore adopts them: it links their files or fetches them, and reads
// their indexes and no entries.
//
// Read store.go, engine.go, area.go, tree.go, run.go, block.go, filter.go, lookups.go, merger.go, compaction.go, segment.go, fs.go,
// view.go, readahead.go, temp.go, deletion.go, encrypted.go; for checkpoints stored.go, upload.go, sharing.go, adopt.go, transfer.go,
// format1.go.
//
//	I1  What a view shows does not change, and a view that is open when its subtask ends is closed by it.
//	I2  A run, and a partition's list of runs, never change: they are replaced.
//	I3  No byte of a page is used before its checksum was compared.
//	I4  After a write has failed, the area answers every call with that error.
package disk
