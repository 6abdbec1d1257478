package actors

import (
	"bytes"
	"crypto/sha256"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
)

// This file lets an idle subtask acknowledge an incremental checkpoint with the file of the previous one. A job of hundreds of materialized
// tables would otherwise write hundreds of files for each changed row.
//
// The subtask takes its snapshot as always, and the upload compares the bytes with those of the previous file. So an operator may change
// its state at any time, also without input. Being idle only decides whether the comparison is worth its cost.

// maxReusedFile is the size in bytes up to which a file is kept in memory for that comparison. Idle state that is larger is stored as
// runs, which incremental checkpoints share anyway.
const maxReusedFile = 4 << 20

// reusableFile is the state file with which a subtask has acknowledged a checkpoint. The zero value stands for none.
type reusableFile struct {
	checkpoint flow.CheckpointID
	attempt    flow.Attempt
	name       string // relative to the job's directory
	digest     [sha256.Size]byte
}

// servesFor reports whether the checkpoint of barrier b may name the file. The store keeps only the files of b.Since for it.
func (f reusableFile) servesFor(b flow.Barrier, attempt flow.Attempt) bool {
	return f.name != "" && f.checkpoint == b.Since && b.Since < b.Checkpoint && f.attempt == attempt
}

// delayedFile is a file of the store that is only created when it outgrows maxReusedFile, or is committed.
type delayedFile struct {
	store checkpoint.Store
	name  string
	held  bytes.Buffer
	w     checkpoint.Writer // nil until the file is created
}

func (f *delayedFile) create() (err error) {
	if f.w, err = f.store.Create(f.name); err != nil {
		return err
	}
	_, err = f.held.WriteTo(f.w)
	return err
}

// Write implements checkpoint.Writer.
func (f *delayedFile) Write(b []byte) (int, error) {
	if f.w == nil && f.held.Len()+len(b) > maxReusedFile {
		if err := f.create(); err != nil {
			return 0, err
		}
	}
	if f.w == nil {
		return f.held.Write(b)
	}
	return f.w.Write(b)
}

// digest identifies all that was written. It reports false if the file has been created.
func (f *delayedFile) digest() (_ [sha256.Size]byte, known bool) {
	return sha256.Sum256(f.held.Bytes()), f.w == nil
}

// Commit implements checkpoint.Writer.
func (f *delayedFile) Commit() error {
	if f.w == nil {
		if err := f.create(); err != nil {
			return err
		}
	}
	return f.w.Commit()
}

// Abort implements checkpoint.Writer.
func (f *delayedFile) Abort() {
	if f.w != nil {
		f.w.Abort()
	}
}
