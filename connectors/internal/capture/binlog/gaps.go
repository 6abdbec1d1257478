package binlog

import (
	"context"
	"fmt"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/timeservice"
)

// This file handles changes whose rows the log lacks, or has only in part. Capture repairs such a gap by copying the table again, and
// stops a table that needs too many repairs. capture/gaps.go has the warnings.

const unknownLayout = "DDL on it was not logged or could not be followed, and it has been altered or dropped since"

// noteGap records that the consumer does not get some changes of a table.
func (f *follower) noteGap(name capture.QualifiedName, reason string) {
	f.NoteGap(f.id(name), fmt.Sprint(f.here.File, ":", f.here.Offset), reason)
}

// miss handles inserts, updates or deletes that the log lacks. It records and reports the gap, or stops a table that has had too many.
func (f *follower) miss(ctx context.Context, name capture.QualifiedName, what string) error {
	f.noteGap(name, what)
	if err := f.countRepair(name, what); err != nil {
		return f.stop(name, err)
	}
	return f.lose(ctx, name, what)
}

// reloadPartial handles an event of Capture that has only parts of its rows. Those still include the old keys.
func (f *follower) reloadPartial(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	const reason = "a session has logged only parts of its rows, by its binlog_row_image or binlog_row_value_options"
	if f.Logs() {
		f.noteGap(nameOf(e.Table), reason)
	}
	if err := f.countRepair(nameOf(e.Table), reason); err != nil {
		return f.stop(nameOf(e.Table), err)
	}
	if err := f.reload(ctx, nameOf(e.Table), reason); err != nil {
		return err
	}
	return f.sendSkippedDeletes(ctx, h, e)
}

// countRepair fails if a table has been copied too often for changes that the log lacks.
func (f *follower) countRepair(name capture.QualifiedName, reason string) error {
	if f.Options == nil || !f.selects(name) {
		return nil
	}
	return f.At.CountRepair(f.id(name), reason, timeservice.Wall{}.Now())
}
