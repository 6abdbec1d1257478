package database

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"
)

// This file has the part of Capture that is about MySQL. The log has DDL in order with the rows, so a change whose effect on
// existing rows is certain becomes an EventSchema at its place (binlog_schema.go). After any other, the table is pending: its
// rows are skipped until the log has reached the catalog's present, and it is then defined by the catalog and read again. A
// new table starts as a pending one. Events about tables are held until their transaction's position is saved.

// pending reports whether the rows of a captured table are skipped.
func (f *binlogFollower) pending(id string) bool {
	t := f.at.Captured[id]
	return t == nil || t.Definition == nil || t.Stopped || f.logs() && f.awaitsCopy(id) || !f.logs() && f.at.queued(id)
}

// scheduled reports whether a table has a pending snapshot.
func (p *logPosition) scheduled(id string) bool {
	return slices.ContainsFunc(p.Snapshots, func(s snapshot) bool { return s.Table == id })
}

// hold keeps an event about a table until the next position.
func (f *binlogFollower) hold(kind EventKind, schema, previous *TableSchema) {
	if schema != nil {
		f.held = append(f.held, event{kind: kind, from: &rowOrigin{schema: schema}, previous: previous})
	}
}

// holdGone holds the EventDrop of a table that the log shows to be dropped.
func (f *binlogFollower) holdGone(schema *TableSchema) {
	if schema != nil {
		f.held = append(f.held, event{kind: EventDrop, gone: true, from: &rowOrigin{schema: schema}})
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
	// Positions have digests, so these stay the fields that release 0.5 has printed. The details include the others.
	type printed struct {
		Name, Place, Type, Unsigned, Charset, Size, Labels, Scale, ID, Added any
	}
	columns := make([]printed, len(t.all))
	for i, c := range t.all {
		columns[i] = printed{c.Name, c.Place, c.Type, c.Unsigned, c.Charset, c.Size, c.Labels, c.Scale, 0, nil}
	}
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, columns, t.key, t.details)))
}

// reload voids the rows of a table, and schedules a snapshot for when the log has reached the present. It stops a table that is unfit.
func (f *binlogFollower) reload(ctx context.Context, name tableName, reason string) error {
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
	if reason == recopyReason {
		f.forgetGap(name)
	}
	if t := f.at.Captured[id]; t == nil {
		f.redefine(capturedTable{tableName: name})
	} else if t.Stopped {
		resumed := *t
		resumed.Stopped = false
		f.redefine(resumed)
	}
	if schema := f.at.Captured[id].Definition; schema != nil && f.logs() {
		return f.copyAgain(ctx, name, schema, reason)
	}
	waits := slices.ContainsFunc(f.at.Snapshots, func(s snapshot) bool { return s.Table == id && s.After == nil })
	if schema := f.at.Captured[id].Definition; schema != nil && (!waits || f.group != "" || slices.Contains(f.at.Read, id)) {
		f.ctx.Log.Info("a table is read again, because "+reason, "table", name.String())
		f.held = append(f.held, event{kind: EventReload, group: f.group, from: &rowOrigin{schema: schema}})
	}
	delete(f.decoders, id)
	f.at.unschedule(id)
	f.at.distrustPrepared(id)
	f.at.Read = slices.DeleteFunc(slices.Clone(f.at.Read), func(read string) bool { return read == id })
	overwrites := f.capture.overwrites(f.at.Captured[id].Definition) && f.group == ""
	f.at.schedule(snapshot{Table: id, File: end.File, NotBefore: end.Offset, Catalog: now.digest(), Overwrites: overwrites})
	return nil
}

// checkFit fails if a table cannot be captured. Otherwise it prepares the table for reading its columns.
func (f *binlogFollower) checkFit(ctx context.Context, t *mysqlTable) error {
	if err := f.checkWhole(t); err != nil {
		return err
	}
	return f.checkAccess(ctx, t)
}

// stop skips the rows of a table, and reports why. The next DDL on it, a change of privileges, a restart or a request to copy it
// reloads it. A temporary error is returned instead, and so is any error of a job that reads only snapshots, which would end incomplete.
func (f *binlogFollower) stop(name tableName, reason error) error {
	id := f.id(name)
	t := *cmp.Or(f.at.Captured[id], &capturedTable{tableName: name})
	if passing(reason) || errors.Is(reason, context.Canceled) || f.snapshotOnly && t.Definition != nil {
		return reason
	}
	if t.Definition == nil {
		f.ctx.Log.Warn("a new table is selected, but cannot be captured yet", "table", name.String(), "reason", reason)
	} else {
		f.ctx.Log.Warn("a table has stopped, because it can no longer be captured", "table", name.String(), "reason", reason)
	}
	if f.at.scheduled(id) { // the consumer must not wait for that snapshot
		f.hold(EventDrop, t.Definition, nil)
		t = capturedTable{tableName: name}
	}
	f.at.unschedule(id)
	f.at.Read = slices.DeleteFunc(slices.Clone(f.at.Read), func(read string) bool { return read == id })
	t.binlogTableState, t.Stopped = binlogTableState{}, t.Definition != nil
	f.redefine(t)
	f.noteUnfit(name, reason)
	return nil
}

// listNames returns the tables that a pattern or a filter selects.
func (f *binlogFollower) listNames(ctx context.Context) (names []tableName, err error) {
	err = f.each(ctx, "SELECT table_schema, table_name FROM information_schema.tables "+
		"WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1, 2", nil, func(row []*string) bool {
		if name := (tableName{*row[0], *row[1]}); f.selects(name) {
			names = append(names, name)
		}
		return true
	})
	return names, err
}

// reselect is reconcile for Capture, whose filter may have changed.
func (f *binlogFollower) reselect(ctx context.Context) error {
	names, err := f.listNames(ctx)
	if err != nil {
		return err
	}
	for _, id := range f.at.capturedIDs() {
		t := f.at.Captured[id]
		sequence := t.Layout.has("next_not_cached_value") && t.Layout.has("cycle_count") && len(t.Layout) == 8 // from releases up to 0.5
		if !t.Shadow && !f.selects(t.tableName) || sequence && !slices.Contains(names, t.tableName) {
			f.hold(EventDrop, t.Definition, nil)
			f.at.release(id)
		}
	}
	for i := 0; err == nil && i < len(names); i++ {
		if f.at.Captured[f.id(names[i])] == nil {
			err = f.reload(ctx, names[i], "")
		}
	}
	return err
}

// checkWhole fails for a table that cannot be captured with all its columns. Otherwise it prepares the table for reading them.
func (f *binlogFollower) checkWhole(t *mysqlTable) error {
	var names []string
	for _, c := range t.all {
		names = append(names, c.Name)
	}
	columns, err := t.all.pick(names)
	if err != nil || t.problem != nil {
		return fmt.Errorf("cannot capture table %s: %w", t.tableName, cmp.Or(t.problem, err))
	}
	of := *f.selection
	of.read(names, t.key)
	t.of, t.columns, t.encodings, t.order = &of, columns, columns.encodings(), nil
	for i := range t.key {
		t.order = append(t.order, i)
	}
	return nil
}

// snapshotWhole reads the first pending snapshot, unless the table has changed since that was scheduled.
func (f *binlogFollower) snapshotWhole(ctx context.Context, s snapshot) error {
	old := f.at.Captured[s.Table]
	t, err := f.describe(ctx, old.tableName)
	switch {
	case err != nil:
		return err
	case t.digest() != s.Catalog:
		return f.postpone(ctx, old.tableName)
	case t == nil: // it is gone, and the log has not said so
		f.hold(EventDrop, old.Definition, nil)
		f.at.release(s.Table)
		return f.savePosition(ctx)
	}
	if unfit := f.checkFit(ctx, t); unfit != nil {
		if err := f.stop(t.tableName, unfit); err != nil {
			return err
		}
		return f.savePosition(ctx)
	}
	if err := f.awaitLastRows(ctx); err != nil {
		return err
	}
	if !slices.Contains(f.at.Read, s.Table) {
		f.adopt(t)
		f.at.Read = append(slices.Clip(f.at.Read), s.Table)
	} else if f.logs() { // it may have been postponed since
		f.adopt(t)
	}
	if err := f.savePosition(ctx); err != nil {
		return err
	}
	t.schema = f.at.Captured[s.Table].Definition
	return f.copyRows(ctx, t, func(ctx context.Context, failure error) error {
		now, err := f.describe(ctx, t.tableName)
		if err == nil && now.digest() != s.Catalog {
			err = cmp.Or(f.postpone(ctx, t.tableName), errNewSession)
		}
		return cmp.Or(err, failure)
	})
}

// postpone is for a table that is ahead of the log.
func (f *binlogFollower) postpone(ctx context.Context, name tableName) error {
	if f.logs() && f.at.Captured[f.id(name)].Definition != nil {
		return f.postponeForLog(ctx, name)
	}
	if err := f.reload(ctx, name, "it was altered during its snapshot"); err != nil {
		return err
	}
	return f.savePosition(ctx)
}

// awaitLastRows waits until queries see the last rows of the log, which has them a moment earlier.
func (f *binlogFollower) awaitLastRows(ctx context.Context) error {
	for {
		end, _, err := f.end(ctx)
		if err != nil || !end.before(f.lastRows) {
			return err
		}
		if _, err := f.query(ctx, "SELECT SLEEP(0.01)"); err != nil {
			return err
		}
	}
}

// wholeDecoder returns the decoder for the rows of a table map, or nil if they are skipped.
func (f *binlogFollower) wholeDecoder(ctx context.Context, m *replication.TableMapEvent) (*rowDecoder, error) {
	name := nameOf(m)
	id := f.id(name)
	if f.at.Captured[id] == nil { // it was created without being logged
		if err := f.reload(ctx, name, ""); err != nil {
			return nil, err
		}
	}
	if f.pending(id) {
		f.met(id)
		return nil, nil
	}
	t, names := *f.at.Captured[id], m.ColumnNameString()
	if f.logs() && t.Layout == nil {
		return f.relearn(ctx, m)
	}
	hidden := int(m.ColumnCount) - len(t.Layout)
	explained, err := f.explains(ctx, &t, hidden)
	if err != nil {
		return nil, err
	}
	if !explained || !t.Layout.fits(m) || t.Hidden != nil && hidden != *t.Hidden || names != nil &&
		slices.ContainsFunc(t.Layout, func(c mysqlColumn) bool { return !strings.EqualFold(names[c.Place], c.Name) }) {
		if f.logs() {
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
		f.at.capture(id, t)
	}
	described := &mysqlTable{rowOrigin: rowOrigin{tableName: name, schema: t.Definition}, all: t.Layout, key: t.Definition.keyNames()}
	if err := f.checkWhole(described); err != nil {
		return nil, err
	}
	return &rowDecoder{described.rowOrigin, id, m.TableID, described.columns}, nil
}

// sendWhole emits a change of a row.
func (f *binlogFollower) sendWhole(ctx context.Context, d *rowDecoder, e event) error {
	if f.logs() {
		return f.sendToLog(ctx, d, e)
	}
	keyed := len(d.of.keyAt) > 0
	if !keyed && f.countRow(d.schema.ID) {
		return nil
	}
	for _, row := range [][]*string{e.before, e.row} {
		if row != nil && keyed && f.txn.revocable {
			f.txn.touch(d.id, rowKey(row, d.of.keyAt))
		}
	}
	e.from, e.whole, e.undivided = &d.rowOrigin, e.before != nil, !keyed
	replayed := f.at.Behind || f.repeats || f.txn.revocable || len(f.at.Prepared) > 0
	e.replaces = e.kind == EventUpdate || e.kind == EventInsert && keyed && replayed
	return f.send(ctx, e)
}

// repairable returns a table whose rolled-back rows can be read again. Otherwise it reloads the table, and returns nil.
func (f *binlogFollower) repairable(ctx context.Context, id string, keys [][]string) (*mysqlTable, error) {
	captured := f.at.Captured[id]
	t, err := f.describe(ctx, captured.tableName)
	switch {
	case err != nil:
		return nil, err
	case keys == nil || t == nil || len(t.key) == 0 || f.pending(id) || f.checkWhole(t) != nil ||
		!slices.EqualFunc(t.all, captured.Layout, sameColumn) || !slices.Equal(t.key, captured.Definition.keyNames()):
		return nil, f.reload(ctx, captured.tableName, "the log does not tell what a transaction has made of its rows")
	}
	t.schema = captured.Definition
	return t, nil
}

// describeMySQL is DescribeCapture for MySQL.
func describeMySQL(ctx context.Context, r *changeReader) (plan CapturePlan, err error) {
	f := &binlogFollower{follower: newFollower(r, "", &logPosition{}), selection: r.selections[0], warned: map[string]bool{}}
	err = r.Server.again(ctx, "describe the tables", func(ctx context.Context) error {
		if err := f.connect(); err != nil {
			return err
		}
		defer f.pool.Close()
		names, err := f.listNames(ctx)
		if err != nil {
			return err
		}
		plan = CapturePlan{Problems: append([]error{f.tryLog(ctx)}, f.capture.missing(names)...)}
		if len(names) == 0 && len(plan.Problems) == 1 {
			plan.Problems = append(plan.Problems, errNothingSelected)
		}
		for i, name := range names {
			t, err := f.describe(ctx, name)
			if t != nil {
				err = f.checkFit(ctx, t)
			}
			if t != nil && t.all != nil {
				plan.Tables = append(plan.Tables, t.definition(uint64(i+1)))
			}
			plan.Problems = append(plan.Problems, err)
		}
		plan.Problems = slices.DeleteFunc(plan.Problems, func(err error) bool { return err == nil })
		if at := slices.IndexFunc(plan.Problems, passing); at >= 0 {
			return plan.Problems[at]
		}
		plan.Warnings, err = f.cascadeWarnings(ctx)
		return err
	})
	return plan, err
}

// tryLog checks the server's settings, and that the user may read its log.
func (f *binlogFollower) tryLog(ctx context.Context) error {
	if err := f.checkServer(ctx); err != nil {
		return err
	}
	end, _, err := f.end(ctx)
	if err == nil {
		err = f.read(ctx, end, nil, func(context.Context, *replication.BinlogEvent) error { return errNewSession })
	}
	if errors.Is(err, errNewSession) {
		return nil
	}
	return fmt.Errorf("cannot read the log; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %s: %w", enclose("`", f.config.User), err)
}
