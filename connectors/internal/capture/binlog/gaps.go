package binlog

import (
	"context"
	"fmt"
	"maps"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// A new snapshot makes up for the changes that a mirror has missed. It does not for a log, or for a consumer that keeps its rows, so the
// job's status names such a table until a user has it copied again.

const unknownLayout = "DDL on it was not logged or could not be followed, and it has been altered or dropped since"

// noteGap records that the consumer does not get some changes of a table.
func (f *follower) noteGap(name capture.QualifiedName, reason string) {
	t := f.At.Captured[f.id(name)]
	if t == nil || t.Definition == nil || f.At.Gaps[t.Definition.ID] != "" || !f.Logs() && !f.Options.OverwritesTable(t.Definition) {
		return
	}
	effect := "may keep rows that were deleted"
	if f.Logs() {
		effect = "lacks changes"
	}
	all := map[uint64]string{t.Definition.ID: fmt.Sprintf("the target of %s %s at %s:%d: %s; this warning ends when you copy the table again",
		name, effect, f.here.File, f.here.Offset, reason)}
	maps.Copy(all, f.At.Gaps)
	f.At.Gaps = all
	f.Context.Log.Warn(all[t.Definition.ID])
}

func (f *follower) forgetGap(name capture.QualifiedName) {
	if t := f.At.Captured[f.id(name)]; t != nil && t.Definition != nil {
		f.At.Gaps = maps.Clone(f.At.Gaps)
		delete(f.At.Gaps, t.Definition.ID)
	}
}

// miss is lose for inserts, updates or deletes that the log lacks.
func (f *follower) miss(ctx context.Context, name capture.QualifiedName, what string) error {
	f.noteGap(name, what)
	return f.lose(ctx, name, what)
}

// reloadPartial handles an event of Capture that has only parts of its rows. Those still include the old keys.
func (f *follower) reloadPartial(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	const reason = "a session has logged only parts of its rows, by its binlog_row_image or binlog_row_value_options"
	if f.Logs() {
		f.noteGap(nameOf(e.Table), reason)
	}
	if err := f.reload(ctx, nameOf(e.Table), reason); err != nil {
		return err
	}
	return f.sendSkippedDeletes(ctx, h, e)
}
