package binlog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file manages the tables of Capture, the source that reads whole tables with their schemas. capture/table.go has
// their states.
//
// The log has DDL in order with the rows. If the effect of a statement on the existing rows is certain, it becomes an
// EventSchema at its place (schema.go). After any other statement, and for a new table, these steps follow:
//
//  1. reload schedules a snapshot for the present end of the log, and notes a digest of the table's definition in the
//     catalog. The table is now pending, which means that its logged rows are skipped.
//  2. When the log has reached that place, snapshotWhole compares the digest with the catalog. If they differ, the
//     table was altered again, and it goes back to step 1.
//  3. Otherwise the catalog describes the table as it is at the position. The table gets that definition, and is read.
//
// A table that fails its checks is unfit, and is stopped. Events about tables are held until their transaction's
// position is saved. "Whole" in a function's name marks the variant for Capture. A consumer that is a log skips fewer
// rows; see log_tables.go.

// pending reports whether the rows of a captured table are skipped.
func (f *follower) pending(id string) bool {
	t := f.At.Captured[id]
	return t == nil || t.Definition == nil || t.Stopped || f.Logs() && f.awaitsCopy(id) || !f.Logs() && f.At.Queued(id)
}

// hold keeps an event about a table until savePosition emits it together with the position. It does nothing if schema
// is nil, because the consumer has never heard of that table.
func (f *follower) hold(kind capture.EventKind, schema, previous *capture.TableSchema) {
	if schema != nil {
		f.held = append(f.held, capture.Item{Kind: kind, From: &capture.RowOrigin{Definition: schema}, Previous: previous})
	}
}

// holdGone holds the EventDrop of a table that the log shows to be dropped.
func (f *follower) holdGone(schema *capture.TableSchema) {
	if schema != nil {
		f.held = append(f.held, capture.Item{Kind: capture.EventDrop, Gone: true, From: &capture.RowOrigin{Definition: schema}})
	}
}

// digest identifies the definition of a table, which may be nil.
func (t *mysqlTable) digest() string {
	if t == nil {
		return "none"
	}
	if t.problem != nil {
		return t.problem.Error()
	}
	// Checkpoints store digests, so the hashed fields must remain those that release 0.5 has hashed. t.details covers the
	// fields that were added to Column since.
	type printed struct {
		Name, Place, Type, Unsigned, Charset, Size, Labels, Scale, ID, Added any
	}
	columns := make([]printed, len(t.all))
	for i, c := range t.all {
		columns[i] = printed{c.Name, c.Place, c.Type, c.Unsigned, c.Charset, c.Size, c.Labels, c.Scale, 0, nil}
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, columns, t.key, t.details)))
}

// reload schedules a snapshot of a table for when the log has reached its present end, and holds an EventReload, which
// tells the consumer to discard the table's rows. It also adds a table that is new, and resumes one that was stopped.
// If the table is unfit, it stops the table instead. reason completes the sentence "a table is read again, because".
func (f *follower) reload(ctx context.Context, name capture.QualifiedName, reason string) error {
	now, err := f.describe(ctx, name)
	if err != nil {
		return err
	}
	if now != nil {
		if err := f.checkFit(ctx, now); err != nil {
			return f.stop(name, err)
		}
	}
	end, _, err := f.end(ctx)
	if err != nil {
		return err
	}
	id := f.id(name)
	if reason == capture.RecopyReason {
		f.At.ForgetGap(id)
	}
	if f.At.StateOf(id) == capture.Unknown {
		f.redefine(capture.Table{QualifiedName: name})
	}
	f.At.Resume(id)
	clear(f.labels)
	if schema := f.At.Captured[id].Definition; schema != nil && f.Logs() {
		return f.copyAgain(ctx, name, schema, reason)
	}
	// No second EventReload is needed while an earlier snapshot has not begun, unless it is for a Recopy with a Group.
	waits := slices.ContainsFunc(f.At.Snapshots, func(s capture.Snapshot) bool { return s.Table == id && s.After == nil })
	if schema := f.At.Captured[id].Definition; schema != nil && (!waits || f.Group != "" || slices.Contains(f.At.Read, id)) {
		f.Context.Log.Info("a table is read again, because "+reason, "table", name.String())
		f.held = append(f.held, capture.Item{Kind: capture.EventReload, Group: f.Group, From: &capture.RowOrigin{Definition: schema}})
	}
	delete(f.decoders, id)
	distrustPrepared(&f.At, id)
	overwrites := f.Options.OverwritesTable(f.At.Captured[id].Definition) && f.Group == ""
	f.At.Reload(capture.Snapshot{Table: id, File: end.File, NotBefore: end.Offset, Catalog: now.digest(), Overwrites: overwrites})
	return nil
}

// checkFit fails if a table cannot be captured. Otherwise it prepares the table for reading its columns.
func (f *follower) checkFit(ctx context.Context, t *mysqlTable) error {
	if err := f.checkWhole(t); err != nil {
		return err
	}
	return f.checkAccess(ctx, t)
}

// stop skips the rows of a table, and reports why. The next DDL on it, a change of privileges, a restart or a request to copy it
// reloads it. A temporary error is returned instead, and so is any error of a job that reads only snapshots, which would end incomplete.
func (f *follower) stop(name capture.QualifiedName, reason error) error {
	id := f.id(name)
	t := *cmp.Or(f.At.Captured[id], &capture.Table{QualifiedName: name})
	if dbserver.Temporary(reason) || errors.Is(reason, context.Canceled) || f.SnapshotOnly && t.Definition != nil {
		return reason
	}
	if t.Definition == nil {
		f.Context.Log.Warn("a new table is selected, but cannot be captured yet", "table", name.String(), "reason", reason)
	} else {
		f.Context.Log.Warn("a table has stopped, because it can no longer be captured", "table", name.String(), "reason", reason)
	}
	// The consumer must not wait for a pending snapshot. A log keeps the rows of a dropped table, and would get them twice when the table
	// returns as a new one. So for a log the table stays known, unless it has no key, which a later copy needs, and has emitted no rows.
	staysKnown := f.Logs() && t.Definition != nil && (len(t.Definition.Key) > 0 || !f.awaitsCopy(id))
	if f.At.Scheduled(id) && !staysKnown {
		f.hold(capture.EventDrop, t.Definition, nil)
		t = capture.Table{QualifiedName: name}
	}
	t.MySQLTable = capture.MySQLTable{}
	f.redefine(t)
	f.At.Stop(id)
	f.NoteUnfit(name, reason)
	return nil
}

// listNames returns the tables that a pattern or a filter selects.
func (f *follower) listNames(ctx context.Context) (names []capture.QualifiedName, err error) {
	err = f.each(ctx, "SELECT table_schema, table_name FROM information_schema.tables "+
		"WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1, 2", nil, func(row []*string) bool {
		if name := (capture.QualifiedName{Schema: *row[0], Name: *row[1]}); f.selects(name) {
			names = append(names, name)
		}
		return true
	})
	return names, err
}

// reselect compares the tables of Capture with its filter, which may have changed. It drops the tables that are no longer selected, and
// schedules snapshots of the new ones.
func (f *follower) reselect(ctx context.Context) error {
	names, err := f.listNames(ctx)
	if err != nil {
		return err
	}
	for _, id := range f.At.CapturedIDs() {
		t := f.At.Captured[id]
		sequence := t.Layout.Has("next_not_cached_value") && t.Layout.Has("cycle_count") && len(t.Layout) == 8 // from releases up to 0.5
		if !t.Shadow && !f.selects(t.QualifiedName) || sequence && !slices.Contains(names, t.QualifiedName) {
			f.hold(capture.EventDrop, t.Definition, nil)
			f.At.Release(id)
		}
	}
	for i := 0; err == nil && i < len(names); i++ {
		if f.At.Captured[f.id(names[i])] == nil {
			err = f.reload(ctx, names[i], "")
		}
	}
	return err
}

// checkWhole fails for a table that cannot be captured with all its columns. Otherwise it prepares the table for reading them.
func (f *follower) checkWhole(t *mysqlTable) error {
	var names []string
	for _, c := range t.all {
		names = append(names, c.Name)
	}
	columns, err := t.all.Pick(names)
	if err != nil || t.problem != nil {
		return fmt.Errorf("cannot capture table %s: %w", t.QualifiedName, cmp.Or(t.problem, err))
	}
	of := *f.Selection
	of.Read(names, t.key)
	t.Of, t.columns, t.Encodings, t.order = &of, columns, columns.Encodings(), nil
	for i := range t.key {
		t.order = append(t.order, i)
	}
	return nil
}

// readAs sets the schema of a table's rows, in which the columns that the consumer does not read are NULL. checkWhole must be called
// first.
func (t *mysqlTable) readAs(schema *capture.TableSchema) {
	t.Definition, t.columns = schema, slices.Clone(t.columns)
	for _, at := range t.Of.Options.Unused(schema) {
		t.columns[at].Place = -1
	}
}

// snapshotWhole reads the first pending snapshot, unless the table has changed since that was scheduled.
func (f *follower) snapshotWhole(ctx context.Context, s capture.Snapshot) error {
	old := f.At.Captured[s.Table]
	t, err := f.describe(ctx, old.QualifiedName)
	switch {
	case err != nil:
		return err
	case t.digest() != s.Catalog:
		return f.postpone(ctx, old.QualifiedName)
	case t == nil: // it is gone, and the log has not said so
		f.hold(capture.EventDrop, old.Definition, nil)
		f.At.Release(s.Table)
		return f.savePosition(ctx)
	}
	if unfit := f.checkFit(ctx, t); unfit != nil {
		if err := f.stop(t.QualifiedName, unfit); err != nil {
			return err
		}
		return f.savePosition(ctx)
	}
	if err := f.awaitLastRows(ctx); err != nil {
		return err
	}
	if !slices.Contains(f.At.Read, s.Table) {
		f.adopt(t)
		f.At.Read = append(slices.Clip(f.At.Read), s.Table)
	} else if f.Logs() { // it may have been postponed since
		f.adopt(t)
	}
	if err := f.savePosition(ctx); err != nil {
		return err
	}
	t.readAs(f.At.Captured[s.Table].Definition)
	return f.copyRows(ctx, t, func(ctx context.Context, failure error) error {
		now, err := f.describe(ctx, t.QualifiedName)
		if err == nil && now.digest() != s.Catalog {
			err = cmp.Or(f.postpone(ctx, t.QualifiedName), capture.ErrNewSession)
		}
		return cmp.Or(err, failure)
	})
}

// postpone delays the snapshot of a table that was altered after the snapshot was scheduled, until the log has caught up with the
// catalog.
func (f *follower) postpone(ctx context.Context, name capture.QualifiedName) error {
	if f.Logs() && f.At.Captured[f.id(name)].Definition != nil {
		return f.postponeForLog(ctx, name)
	}
	if err := f.reload(ctx, name, "it was altered during its snapshot"); err != nil {
		return err
	}
	return f.savePosition(ctx)
}

// awaitLastRows waits until queries see the last rows of the log, which has them a moment earlier.
func (f *follower) awaitLastRows(ctx context.Context) error {
	for {
		end, _, err := f.end(ctx)
		if err != nil || !end.Before(f.lastRows) {
			return err
		}
		if _, err := f.query(ctx, "SELECT SLEEP(0.01)"); err != nil {
			return err
		}
	}
}

// wholeDecoder returns the decoder for the rows of a table map, or nil if they are skipped.
//
// It also checks the map against the tracked layout. If they differ, the table was altered by a statement that is not
// in the log, and is reloaded. If the catalog still agrees with the layout, a reload would not help, so the table is
// stopped.
func (f *follower) wholeDecoder(ctx context.Context, m *replication.TableMapEvent) (*rowDecoder, error) {
	name := nameOf(m)
	id := f.id(name)
	if f.At.Captured[id] == nil { // it was created without being logged
		if err := f.reload(ctx, name, ""); err != nil {
			return nil, err
		}
	}
	if f.pending(id) {
		f.met(id)
		return nil, nil
	}
	t, names := *f.At.Captured[id], m.ColumnNameString()
	if f.Logs() && t.Layout == nil {
		return f.relearn(ctx, m)
	}
	hidden := int(m.ColumnCount) - len(t.Layout)
	explained, err := f.explains(ctx, &t, hidden)
	if err != nil {
		return nil, err
	}
	if !explained || !t.Layout.Fits(m) || t.Hidden != nil && hidden != *t.Hidden || names != nil &&
		slices.ContainsFunc(t.Layout, func(c mysqltype.Column) bool { return !strings.EqualFold(names[c.Place], c.Name) }) {
		if f.Logs() {
			return f.relearn(ctx, m)
		}
		now, err := f.describe(ctx, name)
		if err != nil {
			return nil, err
		} else if now != nil && now.problem == nil && !now.partial && slices.EqualFunc(now.all, t.Layout, sameColumn) {
			return nil, f.stop(name, errors.New("its logged rows do not have the columns of its definition: copy it again"))
		}
		return nil, f.reload(ctx, name, "it was altered by a statement that is not in the log")
	}
	if t.Hidden == nil {
		t.Hidden = &hidden
		f.At.Capture(id, t)
	}
	described := &mysqlTable{RowOrigin: capture.RowOrigin{QualifiedName: name}, all: t.Layout, key: capture.KeyNames(t.Definition)}
	if err := f.checkWhole(described); err != nil {
		return nil, err
	}
	described.readAs(t.Definition)
	return &rowDecoder{described.RowOrigin, id, m.TableID, described.columns}, nil
}

// sendWhole emits one row's change for Capture. In a table without a key, it skips a change that an earlier session has emitted.
func (f *follower) sendWhole(ctx context.Context, d *rowDecoder, e capture.Item) error {
	if f.Logs() {
		return f.sendToLog(ctx, d, e)
	}
	keyed := len(d.Of.KeyAt) > 0
	if !keyed && f.countRow(d.Definition.ID) {
		return nil
	}
	for _, row := range [][]*string{e.Before, e.Row} {
		if row != nil && keyed && f.txn.revocable {
			f.txn.touch(d.id, capture.RowKey(row, d.Of.KeyAt))
		}
	}
	e.From, e.Whole, e.Undivided = &d.RowOrigin, e.Before != nil, !keyed
	// An insert may find its key at the consumer if a query has read the row ahead of the log, if an earlier session has
	// emitted it, or if the consumer may have rows that were rolled back.
	replayed := f.At.Behind || f.repeats || f.txn.revocable || len(f.At.Prepared) > 0
	e.Replaces = e.Kind == capture.EventUpdate || e.Kind == capture.EventInsert && keyed && replayed
	return f.Send(ctx, e)
}

// repairable returns the catalog's table, from which repair (transaction.go) can read the rows with these keys. That
// needs a list of keys, and a table that is not pending and still has the tracked columns and key. Otherwise repairable
// reloads the table, and returns nil.
func (f *follower) repairable(ctx context.Context, id string, keys [][]string) (*mysqlTable, error) {
	captured := f.At.Captured[id]
	t, err := f.describe(ctx, captured.QualifiedName)
	switch {
	case err != nil:
		return nil, err
	case keys == nil || t == nil || len(t.key) == 0 || f.pending(id) || f.checkWhole(t) != nil ||
		!slices.EqualFunc(t.all, captured.Layout, sameColumn) || !slices.Equal(t.key, capture.KeyNames(captured.Definition)):
		return nil, f.reload(ctx, captured.QualifiedName, "the log does not tell what a transaction has made of its rows")
	}
	t.readAs(captured.Definition)
	return t, nil
}
