package packing

import (
	"encoding/binary"

	"github.com/weirstream/weir/internal/writebuf"
	"github.com/weirstream/weir/state"
)

// Tables is a backend's part of one checkpoint. The methods are in the order of the phases.
type Tables interface {
	// Freeze is that of state.DiskUpload. The subtask calls it at the barrier.
	Freeze(table int) error

	// Flush writes changed rows as the newest runs of a frozen table. The upload's goroutine calls it, and the next three.
	Flush(table int, rows *writebuf.Buffer) error
	// Seal waits until all frozen entries are in runs, and returns these.
	Seal() ([]*Ref, error)
	// Pack places each run with w, and returns a directory for each frozen table.
	Pack(w *Writer) (directories [][]byte, err error)
	// Release is that of state.DiskUpload.
	Release()

	// InstallSome and Abandon are those of state.StepwiseUpload. The subtask calls them.
	InstallSome(current state.CurrentKeys) (done bool, err error)
	Abandon()
}

// upload implements state.StepwiseUpload. The upload's goroutine owns it from the first Add until Write returns.
type upload struct {
	Tables
	rowBytes int
	slack    int64
	rows     writebuf.Buffer // added, and not flushed yet
	table    int             // of those rows
	writer   Writer
}

// NewUpload begins a checkpoint of t. Changed rows are flushed about rowBytes at a time. An older file is not given up
// for slack bytes of garbage.
func NewUpload(t Tables, rowBytes int, slack int64) state.StepwiseUpload {
	return &upload{Tables: t, rowBytes: rowBytes, slack: slack, writer: Writer{own: new(sharedFile), added: map[*Ref]*location{}}}
}

// Add implements state.DiskUpload.
func (u *upload) Add(key, value []byte, deleted bool) error {
	table, key := int(binary.BigEndian.Uint16(key)), key[2:]
	if table != u.table || u.rows.Size() >= u.rowBytes {
		if err := u.flush(); err != nil {
			return err
		}
	}
	u.table = table
	if deleted {
		u.rows.Add(key, writebuf.Tombstone, nil)
	} else {
		u.rows.Add(key, writebuf.Value, value)
	}
	return nil
}

func (u *upload) flush() error {
	if u.rows.Empty() {
		return nil
	}
	defer u.rows.Reset()
	return u.Flush(u.table, &u.rows)
}

// Write implements state.DiskUpload.
func (u *upload) Write(to state.RunTarget) (directories [][]byte, older []state.SharedFile, err error) {
	err = u.flush()
	u.rows.Release()
	if err != nil {
		return nil, nil, err
	}
	runs, err := u.Seal()
	if err != nil {
		return nil, nil, err
	}
	u.writer.to, u.writer.plan = to, planRewrite(to, runs, u.slack)
	if u.writer.plan.draining != (state.SharedFile{}) && to.Postponed != nil {
		to.Postponed()
	}
	directories, err = u.Pack(&u.writer)
	return directories, u.writer.plan.keep, err
}

// Written implements state.StepwiseUpload (I1).
func (u *upload) Written(file state.SharedFile) {
	own := u.writer.own
	*own = sharedFile{SharedFile: file, share: file.Size}
	for r, at := range u.writer.added {
		if !r.Uploaded() {
			own.added += at.Size()
		}
	}
	for r, at := range u.writer.added {
		r.at.Store(at)
	}
	u.writer = Writer{}
}

// Install implements state.DiskUpload.
func (u *upload) Install(file state.SharedFile, current state.CurrentKeys) error {
	defer u.Abandon()
	u.Written(file)
	for {
		if done, err := u.InstallSome(current); done || err != nil {
			return err
		}
	}
}
