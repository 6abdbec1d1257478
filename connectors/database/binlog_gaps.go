package database

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"
)

// A new snapshot makes up for the changes that a mirror has missed. It does not for a log, or for a consumer that keeps its rows, so the
// job's status names such a table until a user has it copied again.

const unknownLayout = "DDL on it was not logged or could not be followed, and it has been altered or dropped since"

// noteGap records that the consumer does not get some changes of a table.
func (f *binlogFollower) noteGap(name tableName, reason string) {
	t := f.at.Captured[f.id(name)]
	if t == nil || t.Definition == nil || f.at.Gaps[t.Definition.ID] != "" || !f.logs() && !f.capture.overwrites(t.Definition) {
		return
	}
	effect := "may keep rows that were deleted"
	if f.logs() {
		effect = "lacks changes"
	}
	all := map[uint64]string{t.Definition.ID: fmt.Sprintf("the target of %s %s at %s:%d: %s; this warning ends when you copy the table again",
		name, effect, f.here.File, f.here.Offset, reason)}
	maps.Copy(all, f.at.Gaps)
	f.at.Gaps = all
	f.ctx.Log.Warn(all[t.Definition.ID])
}

func (f *binlogFollower) forgetGap(name tableName) {
	if t := f.at.Captured[f.id(name)]; t != nil && t.Definition != nil {
		f.at.Gaps = maps.Clone(f.at.Gaps)
		delete(f.at.Gaps, t.Definition.ID)
	}
}

// gapWarnings returns those of the tables that are still captured.
func (p *logPosition) gapWarnings() (warnings []string) {
	if len(p.Gaps) == 0 {
		return nil
	}
	for _, t := range p.Captured {
		if t.Definition != nil && p.Gaps[t.Definition.ID] != "" {
			warnings = append(warnings, p.Gaps[t.Definition.ID])
		}
	}
	slices.Sort(warnings)
	return warnings
}

// miss is lose for inserts, updates or deletes that the log lacks.
func (f *binlogFollower) miss(ctx context.Context, name tableName, what string) error {
	f.noteGap(name, what)
	return f.lose(ctx, name, what)
}

// reloadPartial handles an event of Capture that has only parts of its rows. Those still include the old keys.
func (f *binlogFollower) reloadPartial(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent) error {
	const reason = "a session has logged only parts of its rows, by its binlog_row_image or binlog_row_value_options"
	if f.logs() {
		f.noteGap(nameOf(e.Table), reason)
	}
	if err := f.reload(ctx, nameOf(e.Table), reason); err != nil {
		return err
	}
	return f.sendSkippedDeletes(ctx, h, e)
}
