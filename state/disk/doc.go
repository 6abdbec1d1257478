// Package disk has the directory and the memory budget of the keyed state that does not fit in memory, and the backend "runs", which
// keeps that state in sorted runs with Bloom filters. The backend "pebble" is in package pebbledb.
//
//	Store      the directory and the memory budget of a process
//	area       the files of one subtask; it implements state.Disk
//	tree       the entries of one table, cut by key into partitions
//	partition  a write buffer and a few runs, about a megabyte: the unit of merging
//	run        sorted pages in a file; its index and its filter are in memory
//
// The comment of package state describes the design. Files are working storage only, so there is no write-ahead log,
// nothing is synced, and Open empties the directory.
//
// Read store.go, engine.go, area.go, tree.go, run.go, block.go, filter.go, lookups.go, merger.go, compaction.go,
// segment.go, view.go, readahead.go, temp.go and deletion.go; for checkpoints stored.go, upload.go, adopt.go,
// finder.go, transfer.go and format1.go. The folder internal has what both backends share.
//
//	I1  What a view shows does not change, and a view that is open when its subtask ends is closed by it.
//	I2  A run, and a partition's list of runs, never change: they are replaced.
//	I3  No byte of a page is used before its checksum was compared.
//	I4  After a write has failed, the area answers every call with that error.
package disk
