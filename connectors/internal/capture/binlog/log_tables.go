package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file follows the tables of MySQL for a consumer that is a log; see capture/log.go. Each statement gives its table a schema at
// once, however far the catalog is ahead, so rows are skipped only before a first copy. A table that the log shows being created needs
// no copy.
//
// If a statement cannot be followed, the catalog tells the layout, provided that the rest of the log has no DDL on the table.
// Otherwise the table has no Layout, and its rows up to Described are left out with a warning.
//
// "The log" is the server's binary log, whereas "for a log" and the suffix ForLog refer to the consumer, such as a Kafka topic. A variable
// named then is a table as it was at the current event, and now is that table in the server's catalog, which may be far ahead.

// awaitsCopy reports whether a table's first copy is scheduled but has not begun. Its logged rows are skipped meanwhile.
func (f *follower) awaitsCopy(id string) bool {
	at := f.At.FirstCopy(id, 0)
	return at >= 0 && f.At.Copies[id] == nil && !f.At.Snapshots[at].Open
}

// settled returns the catalog's table if it has had that definition since the current event, and otherwise nil.
func (f *follower) settled(ctx context.Context, name capture.QualifiedName) (*mysqlTable, error) {
	now, err := f.describe(ctx, name)
	if err != nil || now == nil {
		return nil, err
	}
	if later, err := f.changesAhead(ctx, name); err != nil || later != nil {
		return nil, err
	}
	return now, nil
}

// createForLog starts to track the table of a CREATE TABLE, without a snapshot if possible. p has the tokens after the table's name, and
// conditional says that the statement has IF NOT EXISTS.
func (f *follower) createForLog(ctx context.Context, p *tokens, name capture.QualifiedName, conditional bool) error {
	id := f.id(name)
	if !f.selects(name) && !f.shadows(name) {
		return nil
	}
	if conditional {
		if existed, err := f.existed(ctx, name); existed || err != nil {
			return err
		}
	}
	t, err := f.declaredBy(ctx, name, p)
	switch {
	case err != nil:
		return err
	case t.Shadow && t.Layout == nil:
		return f.assume(ctx, name)
	case t.Shadow:
		f.redefine(t)
		return nil
	}
	now, err := f.describe(ctx, name)
	if err != nil {
		return err
	}
	if old := f.At.Captured[id]; old != nil { // reselect has found it ahead of the log, or its DROP TABLE was not logged
		f.holdGone(old.Definition)
		f.At.Release(id)
	}
	then := f.atPosition(&t, now)
	unfit := f.checkNew(ctx, then, now)
	if unfit == nil {
		f.adopt(then)
		return nil
	} else if dbserver.Temporary(unfit) || ctx.Err() != nil {
		return unfit
	}
	f.Context.Log.Warn("the first changes of a new table are not emitted: a snapshot takes their place, if the table can be captured",
		"table", name.String(), "reason", unfit)
	return f.reload(ctx, name, "it was created")
}

// checkNew fails if the rows of a table that has just been created as then cannot be emitted. now is the catalog's table, and may be nil.
func (f *follower) checkNew(ctx context.Context, then, now *mysqlTable) error {
	partial := now != nil && now.partial
	if now == nil { // the privileges on a table outlast it
		_, err := f.query(ctx, "SHOW CREATE TABLE "+then.Quoted("`"))
		if err != nil && dbserver.Temporary(err) {
			return err
		}
		partial = dbserver.IsMySQLError(err, errTableDenied)
	}
	switch {
	case now != nil && now.problem != nil:
		return now.problem
	case partial || then.partial:
		return errors.New("the user may not read all of its columns")
	case then.all == nil:
		return errors.New("its statement does not tell all columns of its logged rows")
	}
	return cmp.Or(f.checkWhole(then), f.checkLogged(ctx, then.QualifiedName), f.checkWholeValues(ctx, then))
}

// existed reports whether the current CREATE TABLE IF NOT EXISTS, which the server may log either way, has found its table.
func (f *follower) existed(ctx context.Context, name capture.QualifiedName) (bool, error) {
	if t := f.At.Captured[f.id(name)]; t == nil || t.Definition != nil || t.Shadow || t.Met {
		return t != nil, nil
	}
	// Only the catalog has shown the table. It is older than the statement if a changed filter has selected it.
	rows, err := f.query(ctx, "SELECT 1 FROM information_schema.tables WHERE table_schema = ? AND table_name = ? "+
		"AND UNIX_TIMESTAMP(create_time) + 1 < ?", name.Schema, name.Name, f.second)
	return len(rows) > 0, err
}

// met notes that the log has shown a table to exist before its first copy.
func (f *follower) met(id string) {
	if t := f.At.Captured[id]; f.Logs() && t != nil && t.Definition == nil && !t.Met {
		f.Context.Log.Warn("the changes of a table are emitted only from its snapshot on, because the log has not shown it being created "+
			"under a selected name", "table", t.String())
		entry := *t
		entry.Met = true
		f.At.Capture(id, entry)
	}
}

// declaredBy returns the entry of the table that the rest p of a CREATE TABLE defines. Its Layout is nil if that is not known.
func (f *follower) declaredBy(ctx context.Context, name capture.QualifiedName, p *tokens) (t capture.Table, err error) {
	elements := cmp.Or(p.group(), p)
	ahead := *elements
	if !ahead.accept("LIKE") {
		declared, versioned := declareNew(ahead), slices.ContainsFunc(slices.Concat(ahead.rest, p.rest), func(t token) bool {
			return t.is("VERSIONING")
		})
		t, err = f.created(ctx, name, elements, p)
		t.Declared = declared
		if versioned {
			t.Layout = nil
		}
		return t, err
	}
	t.QualifiedName, t.Shadow = name, !f.selects(name)
	model := ahead.table()
	if like := f.At.Captured[f.id(model)]; like != nil && like.Layout != nil && !like.Partial && like.Described == (capture.Place{}) &&
		(like.Shadow || !f.pending(f.id(model))) {
		t.Layout, t.Charset, t.Declared = like.Layout, like.Charset, declarationOf(like)
		return t, nil
	}
	for _, witness := range []capture.QualifiedName{name, model} {
		now, err := f.settled(ctx, witness)
		if err != nil {
			return t, err
		} else if now != nil && now.problem == nil && !now.partial {
			like := now.captured()
			like.Definition = now.definition(0)
			t.Layout, t.Charset, t.Declared = like.Layout, like.Charset, declarationOf(&like)
			break
		}
	}
	return t, nil
}

// alteredForLog emits the new schema of a table whose rows are being emitted, after DDL has changed its entry from before to t. doubt is
// a reason to copy the table again, or empty. now is the catalog's table, and may be nil.
func (f *follower) alteredForLog(ctx context.Context, before *capture.Table, t capture.Table, now *mysqlTable, doubt string) error {
	if t.Layout == nil || before.Layout == nil || t.Described != (capture.Place{}) {
		return f.learn(ctx, t.QualifiedName, nil, "a statement on it could not be followed")
	}
	then := f.atPosition(&t, now)
	if then.unique && doubt != "" && (now == nil || !slices.EqualFunc(now.key, then.key, strings.EqualFold)) {
		then.key, then.unique = nil, false // the index may be gone
	}
	if err := f.checkWhole(then); err != nil { // the DDL that repairs it has followed, and resumes it
		return f.stop(t.QualifiedName, err)
	}
	var schema *capture.TableSchema
	if doubt == "" {
		schema, doubt = derive(&t, before.Layout, then)
	}
	if doubt != "" {
		return f.rewritten(ctx, then, doubt)
	}
	t.Declared, t.UniqueKey = nil, then.unique
	f.define(t, schema, before.Definition)
	if err := f.deferCopies(ctx, t.QualifiedName); err != nil || now == nil {
		return err
	}
	return f.align(ctx, now)
}

// rewritten handles a table whose rows may have changed without row events. It adopts the definition in then, and schedules a later copy.
func (f *follower) rewritten(ctx context.Context, then *mysqlTable, reason string) error {
	emitted, held := f.At.Captured[f.id(then.QualifiedName)].Definition, len(f.held)
	f.adopt(then)
	schemas := slices.Clone(f.held[held:])
	f.held = f.held[:held]
	if err := f.copyAgain(ctx, then.QualifiedName, emitted, reason); err != nil {
		return err
	}
	f.held = append(f.held, schemas...) // the EventReload comes first
	return nil
}

// learn defines a table by the catalog, because the log has not told its layout. m is the map of its next rows, or nil.
func (f *follower) learn(ctx context.Context, name capture.QualifiedName, m *replication.TableMapEvent, reason string) error {
	now, err := f.settled(ctx, name)
	if err != nil {
		return err
	}
	if now != nil {
		if err := f.checkFit(ctx, now); err != nil {
			return f.stop(name, err)
		} else if m == nil || now.matches(m) {
			return f.rewritten(ctx, now, reason)
		}
	}
	end, _, err := f.end(ctx)
	if err != nil {
		return err
	}
	t := *f.At.Captured[f.id(name)]
	t.Layout, t.Declared, t.Described = nil, nil, end
	if m != nil && end.Before(f.here) {
		t.Described = f.here
	}
	renamed := *t.Definition
	renamed.TableName = capture.TableName(name)
	f.define(t, &renamed, t.Definition)
	return f.copyAgain(ctx, name, f.At.Captured[f.id(name)].Definition, reason)
}

// matches reports whether the rows of a table map have the columns of t.
func (t *mysqlTable) matches(m *replication.TableMapEvent) bool {
	names := m.ColumnNameString()
	return t.all.Fits(m) && (t.partial || int(m.ColumnCount) == len(t.all)+t.hidden) &&
		(names == nil || !slices.ContainsFunc(t.all, func(c mysqltype.Column) bool { return !strings.EqualFold(names[c.Place], c.Name) }))
}

// relearn returns a decoder for rows that do not have the tracked layout, by taking the layout from the catalog. It returns nil if the
// rows are skipped, and records a gap if that is because their layout is still unknown.
func (f *follower) relearn(ctx context.Context, m *replication.TableMapEvent) (*rowDecoder, error) {
	name := nameOf(m)
	id := f.id(name)
	if t := f.At.Captured[id]; t.Layout != nil || t.Described.Before(f.here) {
		if err := f.learn(ctx, name, m, "it was altered by a statement that is not in the log"); err != nil {
			return nil, err
		}
	}
	t := f.At.Captured[id]
	if t.Layout != nil || f.pending(id) {
		return f.wholeDecoder(ctx, m)
	}
	f.noteGap(name, unknownLayout)
	if gap := fmt.Sprint(id, t.Described); !f.warned[gap] {
		f.warned[gap] = true
		f.Context.Log.Error("changes of a table are left out, because the columns that it had at their place in the log are not known: "+
			"DDL on it was not logged or could not be followed, and it has been altered or dropped since. A table with a key is copied again",
			"table", name.String(), "file", f.here.File, "offset", f.here.Offset)
	}
	return nil, nil
}

// copyAgain schedules and announces a new copy of a table whose schema the consumer has. Where possible, the table's changes are still
// emitted meanwhile. emitted is the schema of its rows so far.
func (f *follower) copyAgain(ctx context.Context, name capture.QualifiedName, emitted *capture.TableSchema, reason string) error {
	id := f.id(name)
	s, err := f.dueAtEnd(ctx, name)
	if err != nil {
		return err
	}
	announcement, ok := f.ScheduleLater(capture.LaterCopy{
		Snapshot: s, Emitted: emitted, Present: f.At.Captured[id].Definition, Asked: reason == capture.RecopyReason,
	})
	if !ok {
		if f.At.Copies[id] != nil || slices.Contains(f.At.Read, id) || f.At.FirstCopy(id, 0) < 0 || f.Group != "" {
			announcement = &capture.Item{Kind: capture.EventReload, Group: f.Group, From: &capture.RowOrigin{Definition: emitted}}
		}
		f.At.Unschedule(id)
		f.At.Schedule(s)
	}
	if announcement != nil { // also if a copy is waiting, because that may have been postponed after some of its rows
		f.Context.Log.Info("a table is read again, because "+reason, "table", name.String())
		f.held = append(f.held, *announcement)
	}
	delete(f.decoders, id)
	deferSnapshots(&f.At, s)
	return nil
}

// dueAtEnd returns a snapshot of a table that is due when the log has reached the catalog's present.
func (f *follower) dueAtEnd(ctx context.Context, name capture.QualifiedName) (capture.Snapshot, error) {
	now, err := f.describe(ctx, name)
	if err != nil {
		return capture.Snapshot{}, err
	}
	end, _, err := f.end(ctx)
	return capture.Snapshot{Table: f.id(name), File: end.File, NotBefore: end.Offset, Catalog: now.digest()}, err
}

// deferCopies lets the pending copies of a table wait until the log has reached the catalog's present.
func (f *follower) deferCopies(ctx context.Context, name capture.QualifiedName) error {
	if !slices.ContainsFunc(f.At.Snapshots, func(s capture.Snapshot) bool { return s.Table == f.id(name) }) {
		return nil
	}
	s, err := f.dueAtEnd(ctx, name)
	if err == nil {
		deferSnapshots(&f.At, s)
	}
	return err
}

// deferSnapshots makes all pending snapshots of due.Table wait for the same place in the log as due. A first copy keeps its progress,
// which its ranges describe. A later copy starts over.
func deferSnapshots(p *capture.Position, due capture.Snapshot) {
	p.Snapshots = slices.Clone(p.Snapshots)
	for i := range p.Snapshots {
		if s := &p.Snapshots[i]; s.Table == due.Table {
			s.File, s.NotBefore, s.Catalog = due.File, due.NotBefore, due.Catalog
			if s.Again {
				s.After = nil
			}
		}
	}
}

// postponeForLog delays the copies of a table whose definition in the catalog is ahead of the log, until the log has caught up.
func (f *follower) postponeForLog(ctx context.Context, name capture.QualifiedName) error {
	if s := f.At.Snapshots[0]; !s.Again && s.After != nil && f.At.Copies[s.Table] == nil { // an earlier release has read its pages
		f.startOver(s)
	}
	if err := f.deferCopies(ctx, name); err != nil {
		return err
	}
	return f.savePosition(ctx)
}

// startOver replaces the first pending snapshot s, which cannot continue, by one from the first row.
func (f *follower) startOver(s capture.Snapshot) {
	f.hold(capture.EventReload, f.At.Captured[s.Table].Definition, nil)
	f.At.Unschedule(s.Table)
	s.After = nil
	f.At.Snapshots = slices.Insert(f.At.Snapshots, 0, s)
}

// movedForLog handles the renaming of a table to a selected name. online says that from is the working table of an online schema change.
// It reports false if the caller must handle the renaming as for any other consumer.
func (f *follower) movedForLog(ctx context.Context, from, to capture.QualifiedName, online bool) (handled bool, _ error) {
	old, replaced := f.At.Captured[f.id(from)], f.At.Captured[f.id(to)]
	switch {
	case online && old == nil && !f.pending(f.id(to)):
		return true, f.learn(ctx, to, nil, "it was replaced by a table whose columns were not tracked")
	case online || old == nil || old.Definition == nil:
		return false, nil
	case replaced != nil && replaced != old: // reselect has found it in the catalog, ahead of the log
		f.holdGone(replaced.Definition)
		f.At.Release(f.id(to))
	}
	renameCopies(&f.At, f.id(from), f.id(to))
	if replaced != old {
		f.At.Release(f.id(from))
	}
	delete(f.decoders, f.id(from))
	t := *old
	t.QualifiedName = to
	f.redefine(t)
	return true, f.altered(ctx, to, old, "")
}

// renameCopies moves the snapshots of a table, and what they have seen, to another key of Captured.
func renameCopies(p *capture.Position, from, to string) {
	p.Snapshots, p.Read = slices.Clone(p.Snapshots), slices.Clone(p.Read)
	for i, s := range p.Snapshots {
		if s.Table == from {
			p.Snapshots[i].Table = to
		}
	}
	if at := slices.Index(p.Read, from); at >= 0 {
		p.Read[at] = to
	}
	p.Copies, p.ReadAt = alsoUnder(p.Copies, from, to), alsoUnder(p.ReadAt, from, to)
}

// alsoUnder returns a map in which the value of one key, if it has any, is also that of another.
func alsoUnder[V any](all map[string]V, key, other string) map[string]V {
	if value, found := all[key]; found {
		all = maps.Clone(all)
		all[other] = value
	}
	return all
}

// voidPlaces forgets, after a failover, up to which places the snapshots have seen the log, because those places are valid only on the
// previous server. It records a warning for each table that may therefore get changes twice.
func (f *follower) voidPlaces() {
	if !f.Logs() {
		return
	}
	if len(f.At.Copies)+len(f.At.ReadAt) > 0 || f.At.Within != nil {
		f.Context.Log.Warn("the server has failed over during a snapshot or a transaction, so some changes may be emitted " +
			"although the consumer has their rows: readers that keep rows by key are not affected")
	}
	for id, t := range f.At.Captured {
		if _, read := f.At.ReadAt[id]; t.Definition != nil && (read || f.At.Copies[id] != nil || f.At.Within != nil) {
			gaps := map[uint64]string{t.Definition.ID: fmt.Sprintf("the target of %s may have some changes twice, because the server has "+
				"failed over during a snapshot or a transaction; this warning ends when you copy the table again", t.QualifiedName)}
			maps.Copy(gaps, f.At.Gaps)
			f.At.Gaps = gaps
		}
	}
	f.At.Copies, f.At.ReadAt = maps.Clone(f.At.Copies), maps.Clone(f.At.ReadAt)
	maps.DeleteFunc(f.At.ReadAt, func(id string, _ capture.Place) bool { return !f.At.Scheduled(id) }) // the others start over
	for id, c := range f.At.Copies {
		f.At.Copies[id] = &capture.CopiedRanges{Order: c.Order, Ranges: []capture.ReadRange{{}}}
	}
}
