package binlog

import (
	"context"
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// A shared source reads one binary log for several SQL tables, which are its members. Each member has a Selection: the table and the
// columns that it reads (shared.go).
//
// A member that is added later knows its table only as it is now, while the source's position may precede DDL on that table. It could not
// decode the rows from before that DDL, so it skips the log up to the last such statement, whose place MySQLTable.Joined records. The
// statement has waited for all earlier writers, so the member's snapshot has their rows.
//
// Only the copy of an attached table (Selection.Reloads) skips events, because it starts empty. A sink that already has rows needs the
// deletes in that part of the log.

// skipEarlierLayouts is for a new member whose table has just been described. It reads ahead in the log, from the source's position to
// the place of that description, and records the place of the last DDL on the table.
func (f *follower) skipEarlierLayouts(ctx context.Context, name capture.QualifiedName) error {
	t, from := *f.At.Captured[f.id(name)], f.At.Place()
	if !f.Reloads || from.File == "" || !from.Before(t.Described) {
		return nil
	}
	ahead := f.lookout()
	err := ahead.scan(ctx, from, nil, t.Described, func(e *replication.BinlogEvent) error {
		x, ok := e.Event.(*replication.QueryEvent)
		if !ok {
			return nil
		}
		s, err := f.statementOf(ctx, x)
		names, _ := s.tokens().redefined()
		names = slices.DeleteFunc(names, func(n capture.QualifiedName) bool { return !f.covers(n, name) })
		// CREATE TABLE IF NOT EXISTS, and a statement on the whole database, may not have waited for the table's writers.
		if len(names) > 0 && !s.tokens().accept("CREATE", "TABLE", "IF") && names[0].Name != "" {
			t.Joined = capture.Place{File: ahead.here.File, Offset: uint64(e.Header.LogPos)}
		}
		return err
	})
	f.At.Capture(f.id(name), t)
	f.lastJoined = nil
	return err
}

// forEachJoined calls work with each selection as the current one, except for members that still skip the log at the current event.
func (f *follower) forEachJoined(work func() error) error {
	if f.lastJoined == nil {
		f.lastJoined = f.findLastJoined()
	}
	if f.lastJoined.Before(f.here) {
		return f.forEach(work)
	}
	return f.forEach(func() error {
		t := f.At.Captured[f.id(f.single(f.Selection))]
		if t != nil && t.Joined.File != "" && !t.Joined.Before(f.here) {
			return nil
		}
		return work()
	})
}

// findLastJoined returns the place in the log after which no member skips events.
func (f *follower) findLastJoined() *capture.Place {
	var last capture.Place
	for _, t := range f.At.Captured {
		if last.Before(t.Joined) {
			last = t.Joined
		}
	}
	return &last
}
