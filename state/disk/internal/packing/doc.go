// Package packing puts the runs of a disk backend into the files of incremental checkpoints, and finds them there again.
// A run is any immutable sorted file: a run of the backend "runs", or an sstable of "pebble". The backend chooses the
// bytes of its runs and of its directories. This package tracks which checkpoint file has each run.
//
// Read upload.go (the phases of a checkpoint), files.go (where runs are), rewrite.go (which older files are kept)
// and read.go.
//
//	I1  A Ref names a checkpoint file only after that file has been written completely.
//	I2  A checkpoint refers only to its own file and to the older files that it lists.
package packing
