package postgres

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file lets Capture follow the schemas of its tables. Start with follow, which calls adopt, which calls alter for
// each known table.
//
// The log has no DDL, and the catalog shows only the present. So the follower decodes with the definitions in its
// position for as long as the log agrees with them. It adopts the catalog when a Relation message differs from them,
// when a snapshot is due, or when the log reaches the LSN at which a poll found the catalog changed (f.adoptAt).
//
// The log may then still have rows that are older than the adopted definitions. relation.go converts those with the
// help of the table's capture.History, which alter builds. If the catalog leaves any doubt about the values of existing
// rows, the table is read again (whyReload, reload).

const (
	// pgSignatureQuery returns a text that changes with the name, the columns or the key of a table.
	pgSignatureQuery = `SELECT c.oid, md5(concat_ws(' ', nspname, relname, relreplident,
			(SELECT string_agg(xmin::text, ' ' ORDER BY attnum) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0),
			(SELECT string_agg(indkey::text, ',' ORDER BY indisprimary) FROM pg_index
				WHERE indrelid = c.oid AND (indisprimary OR indisreplident)))), relnatts,
			COALESCE((SELECT k.oid FROM pg_constraint k WHERE conrelid = c.oid AND contype = 'p'), 0)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE c.oid = ANY ($1::oid[])`
	// pgSchemaQuery returns the fields of ColumnSchema, and the table's comment. A default refers to no column, so
	// pg_get_expr is not given the table, which it would lock.
	pgSchemaQuery = `SELECT attrelid, attnum, attname, (WITH RECURSIVE base (type, modifier, depth) AS (SELECT atttypid, atttypmod, 0
				UNION ALL SELECT typbasetype, typtypmod, depth + 1 FROM base JOIN pg_type t ON t.oid = type AND typtype = 'd')
			SELECT format_type(type, modifier) FROM base ORDER BY depth DESC LIMIT 1) || repeat('[]', attndims - 1), attnotnull,
			COALESCE((SELECT pg_get_expr(adbin, 0) FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum AND attgenerated = ''), ''),
			COALESCE(col_description(attrelid, attnum), ''), COALESCE(obj_description(attrelid, 'pg_class'), '')
		FROM pg_attribute a WHERE attrelid = ANY ($1::oid[]) AND attnum > 0 AND NOT attisdropped ORDER BY 1, 2`
	// pgMissingQuery returns the values that ADD COLUMN has given to existing rows without rewriting them.
	pgMissingQuery = `SELECT attrelid, attname, array_to_string(attmissingval, '') FROM pg_attribute
		WHERE attrelid = ANY ($1::oid[]) AND atthasmissing AND NOT attisdropped`
)

// readSchemas sets the schema of each table, and the values of its added columns. A schema lacks the columns that the publication
// withholds, except for those of the key, with which checkTable refuses the table.
func (f *follower) readSchemas(ctx context.Context, tables []*pgTable) error {
	var roots []uint64
	byOID := map[uint64]*pgTable{}
	for _, t := range tables {
		t.Definition, t.missing = &capture.TableSchema{TableName: capture.TableName(t.QualifiedName), ID: t.OID}, map[string]*string{}
		roots, byOID[t.OID] = append(roots, t.OID), t
		for _, oid := range t.leaves {
			byOID[oid] = cmp.Or(byOID[oid], t)
		}
	}
	err := f.each(ctx, pgSchemaQuery, []string{oidArray(roots)}, func(row []*string) bool {
		t := byOID[dbserver.ToNumber(row[0])]
		if slices.Contains(t.withheld, *row[2]) && !slices.Contains(t.key, *row[2]) {
			return true
		}
		s := t.Definition
		s.Comment, s.Columns = *row[7], append(s.Columns, capture.ColumnSchema{
			ID: int(dbserver.ToNumber(row[1])), Name: *row[2], Type: *row[3], NotNull: isTrue(row[4]), Default: *row[5], Comment: *row[6],
		})
		return true
	})
	for _, t := range tables {
		for _, name := range t.key {
			t.Definition.Key = append(t.Definition.Key, slices.IndexFunc(t.Definition.Columns,
				func(c capture.ColumnSchema) bool { return c.Name == name }))
		}
	}
	if err != nil {
		return err
	}
	return f.each(ctx, pgMissingQuery, []string{oidArray(slices.Sorted(maps.Keys(byOID)))}, func(row []*string) bool {
		byOID[dbserver.ToNumber(row[0])].missing[*row[1]] = row[2]
		return true
	})
}

// unlessAltered checks the outcome of a query on a table of Capture. failure is the query's error, or nil.
//
// If the table no longer has the definition that Capture has emitted, neither the rows nor the error count, and
// unlessAltered returns capture.ErrNewSession. Otherwise a permanent error of the server goes to tableFailed. It also
// rolls back the open transaction after such an error. Other errors are returned unchanged, as are those for the tables
// of other sources and for unreadable tables.
func (f *follower) unlessAltered(ctx context.Context, t *pgTable, failure error) error {
	if t.Definition == nil || t.unreadable || failure != nil && (dbserver.Temporary(failure) || !errors.As(failure, new(*pgconn.PgError))) {
		return failure
	}
	if failure != nil {
		if _, err := f.query(ctx, "ROLLBACK"); err != nil {
			return err
		}
	}
	rows, err := f.query(ctx, pgSignatureQuery, oidArray([]uint64{t.OID}))
	if err == nil && (len(rows) == 0 || *rows[0][1] != t.Signature) {
		f.adopts = true
		return capture.ErrNewSession
	}
	if err != nil || failure == nil {
		return err
	}
	return f.tableFailed(ctx, t, failure)
}

// follow compares the catalog's tables with the position at the start of a session of Capture. now is the end of the
// log. If they differ, it does the first of these that applies:
//
//   - If postponed tables can be replayed, it keeps the old definitions for that replay, because the catalog may no
//     longer have those tables. The exception is an adoption that the previous session has asked for while it was
//     itself a replay.
//   - It adopts the catalog if the previous session has asked for that, if this is the first session, or if a snapshot
//     is due.
//   - Otherwise it defers the adoption until the log has reached now.
//
// In each case, it then builds the session's tables from the position, and not from the catalog.
func (f *follower) follow(ctx context.Context, tables []*pgTable, now uint64) error {
	seen := []byte(f.catalog)
	for _, t := range tables { // the configuration also decides which tables pass their checks
		seen = fmt.Appendln(seen, t.OID, t.problem == nil)
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(seen))
	f.adoptsEarly, f.adoptAt = f.adoptAt == 0 || f.At.LSN < f.adoptAt, 0
	if f.Logs() && slices.ContainsFunc(tables, f.wasRepublished) { // the log may also lack the first rows of new tables
		f.At.Ages = capture.RelationAges{}
	}
	if err := f.dateRelations(ctx); err != nil {
		return err
	}
	free, err := f.replayable(ctx)
	if err != nil {
		return err
	}
	switch {
	case digest == f.At.Catalog:
		f.takeReading(f.reading, tables)
	case free != nil && (!f.adopts || !f.replaying()): // the catalog may lack these tables, so only their replay may ask for it
		clear(f.met)
	case f.adopts || f.At.Selection == "" || f.SnapshotDue():
		gone, err := f.findGone(ctx)
		if err == nil {
			err = f.findBirths(ctx, tables)
		}
		if err == nil {
			err = f.findRewrites(ctx, tables)
		}
		if err != nil {
			return err
		}
		f.takeReading(f.reading, tables)
		f.adopt(tables, gone, now)
		f.At.Catalog, f.At.Selection, f.At.SingleTable = digest, f.Selections[0].Name(), capture.SingleTable{}
	default:
		f.adoptAt = now
	}
	f.adopts = false
	f.beginReplay(free)
	tables = nil
	for _, id := range f.At.CapturedIDs() {
		if !f.At.Captured[id].Stopped {
			tables = append(tables, f.tableAt(id))
		}
		f.planAdoption(id)
	}
	f.index(tables)
	for _, t := range tables {
		// The log may still have changes of the partitions that the table has lost.
		for _, oid := range cmp.Or(t.history, &capture.History{}).Partitions {
			if f.tables[oid] == nil && f.At.CursorOf(t.id()).LSN < t.history.Until {
				f.tables[oid] = []*pgTable{t}
			}
		}
	}
	return nil
}

// planAdoption makes the session adopt the catalog again once the log has passed the drop of a table, or its unexplained new files.
func (f *follower) planAdoption(id string) {
	switch t := f.At.Captured[id]; {
	case t.DroppedBy != 0 && f.At.StateOf(id) != capture.Postponed:
		f.At.Catalog, f.adoptAt = "", max(f.adoptAt, t.DroppedBy)
	case t.DroppedBy == 0 && !t.Stopped && len(t.Rewrites.Unexplained) > 0:
		f.At.Catalog, f.adoptAt = "", max(f.adoptAt, t.Rewrites.By)
	}
}

// findGone returns the IDs of the position's tables that were dropped while their names are selected.
func (f *follower) findGone(ctx context.Context) (map[string]bool, error) {
	var oids []uint64
	for _, t := range f.At.Captured {
		if f.Selections[0].Matches(t.QualifiedName) {
			oids = append(oids, t.OID)
		}
	}
	const text = "SELECT o FROM unnest($1::oid[]) o WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = o)"
	gone := map[string]bool{}
	err := f.each(ctx, text, []string{oidArray(oids)}, func(row []*string) bool {
		gone[*row[0]] = true
		return true
	})
	return gone, err
}

// tableAt returns a table as the position defines it.
func (f *follower) tableAt(id string) *pgTable { return f.tableOf(f.At.Captured[id]) }

// tableOf builds a table from an entry of the position. The table gets its own copy of the selection, with its columns
// and its key.
func (f *follower) tableOf(c *capture.Table) *pgTable {
	of := *f.Selections[0]
	t := &pgTable{
		RowOrigin: capture.RowOrigin{QualifiedName: c.QualifiedName, Of: &of, Definition: c.Definition}, unreadable: c.DroppedBy != 0,
	}
	t.PostgresTable, t.history = c.PostgresTable, c.History
	var columns []string
	for _, column := range c.Definition.Columns {
		columns = append(columns, column.Name)
	}
	for i, at := range c.Definition.Key {
		t.key, t.order = append(t.key, columns[at]), append(t.order, i)
	}
	of.Read(columns, t.key)
	t.unused = of.Options.Unused(c.Definition)
	t.reloading = f.At.Queued(t.id())
	return t
}

// adopt replaces the definitions of the position with those of the catalog, and emits the differences: first the drops,
// then the changes of known tables, and then the new tables. With this order, a mirror or an archive never has two
// tables of the same name. gone is the result of findGone, and now is the end of the log.
func (f *follower) adopt(tables []*pgTable, gone map[string]bool, now uint64) {
	kept, fresh := f.orderRenames(tables)
	captured := map[string]*capture.Table{}
	for _, t := range kept {
		captured[t.id()] = f.At.Captured[t.id()]
	}
	for _, id := range f.At.CapturedIDs() {
		if captured[id] != nil {
			continue
		}
		if gone[id] {
			f.noteUncopied(id)
		}
		if entry := f.lingers(id, gone[id], kept, now); entry != nil {
			captured[id] = entry
			// A new table with the same name or target waits for the adoption that releases this one, unless the consumer is a
			// log.
			fresh = slices.DeleteFunc(fresh, func(t *pgTable) bool { return !f.Logs() && f.succeeds(t, entry) })
			f.abandonSnapshots(id)
			continue
		}
		f.Push(capture.Item{Kind: capture.EventDrop, Gone: gone[id], From: &capture.RowOrigin{Definition: f.At.Captured[id].Definition}})
		f.abandonPostponed(id)
		f.At.Release(id)
	}
	for _, t := range kept {
		captured[t.id()] = f.alter(captured[t.id()], t, now)
	}
	for _, t := range fresh {
		entry := t.captured()
		if f.At.Selection == "" && !f.At.Copied {
			f.schedule(t, capture.Snapshot{Overwrites: f.KeepsDeleted(t.Definition)})
		} else if f.At.Selection != "" && f.scheduleNew(t, 0, now) { // any of its columns may be newer than its first rows
			entry.History = &capture.History{Until: now}
			for i := range t.Definition.Columns {
				t.Definition.Columns[i].Initial = t.missing[t.Definition.Columns[i].Name]
			}
		}
		f.Push(capture.Item{Kind: capture.EventSchema, From: &t.RowOrigin})
		captured[t.id()] = entry
	}
	f.At.Captured = captured
}

// orderRenames divides the catalog's tables into those that the position has, kept, and the new ones, fresh. kept is
// ordered so that each renamed table finds its new name free: if a became b and b became c, the former b comes first.
//
// Tables that have exchanged their names have no such order. They count as fresh, so they are dropped and copied again.
// A log would lose their changes that way, so for a log all known tables are kept, in any order.
func (f *follower) orderRenames(tables []*pgTable) (kept, fresh []*pgTable) {
	var waiting []*pgTable
	holders := map[capture.QualifiedName]*pgTable{}
	for _, t := range tables {
		if old := f.At.Captured[t.id()]; old == nil {
			fresh = append(fresh, t)
		} else {
			waiting, holders[old.QualifiedName] = append(waiting, t), t
		}
	}
	for before := -1; before != len(kept); {
		before = len(kept)
		waiting = slices.DeleteFunc(waiting, func(t *pgTable) bool {
			if holder := holders[t.QualifiedName]; holder != nil && holder != t && !f.Logs() {
				return false
			}
			delete(holders, f.At.Captured[t.id()].QualifiedName)
			kept = append(kept, t)
			return true
		})
	}
	return kept, append(fresh, waiting...)
}

// alter emits the changes from a table's entry in the position, old, to its state in the catalog, t, and returns the
// new entry. It schedules a snapshot if the table must be read again, or has a new partition. The entry's History
// describes the older rows that the log may have up to the LSN now.
func (f *follower) alter(old *capture.Table, t *pgTable, now uint64) *capture.Table {
	if t.problem != nil {
		return f.stop(old, t)
	}
	history := capture.History{Columns: old.Numbers}
	if old.History != nil && old.History.Until > f.At.CursorOf(t.id()).LSN {
		history = *old.History
	}
	reason := cmp.Or(f.whyRepublished(old, t), t.whyReload(old, history.Former))
	if reason == "" {
		reason = f.whyUnlogged(old, t)
	}
	for i := range t.Definition.Columns {
		c := &t.Definition.Columns[i]
		if was := slices.IndexFunc(old.Definition.Columns, func(o capture.ColumnSchema) bool { return o.ID == c.ID }); was >= 0 {
			c.Initial = old.Definition.Columns[was].Initial
		} else {
			c.Initial = t.missing[c.Name]
		}
	}
	if reason != "" {
		f.reload(t, old.Definition, reason, now)
	} else if t.whyShrunk(old) != "" {
		f.Push(capture.Item{Kind: capture.EventTruncate, From: &capture.RowOrigin{Definition: old.Definition}})
	}
	for _, oid := range t.PartitionsNotIn(&old.PostgresTable) {
		if reason == "" || f.Logs() && len(t.key) > 0 && f.At.FirstCopy(t.id(), 0) < 0 { // it may have been attached with rows
			f.scheduleNew(t, oid, now)
		}
	}
	if lost := old.PartitionsNotIn(&t.PostgresTable); lost != nil && (f.Logs() || t.Of.Options.OverwritesTable(t.Definition)) {
		history.Partitions, history.Until = slices.Concat(history.Partitions, lost), now
	}
	if reflect.DeepEqual(t.Definition, old.Definition) {
		t.Definition = old.Definition
	} else {
		f.Push(capture.Item{Kind: capture.EventSchema, From: &t.RowOrigin, Previous: old.Definition})
		former := map[string]uint64{}
		maps.Copy(former, history.Former)
		for name, was := range old.Attributes {
			former[name] = was.Number
		}
		maps.DeleteFunc(former, func(name string, _ uint64) bool { return t.has(name) })
		history.Former, history.Until = former, now
		if f.Logs() {
			history.Dropped = slices.Concat(history.Dropped, t.droppedOf(old.Definition))
		}
	}
	entry := t.captured()
	entry.Rewrites = t.rewrites
	if reason != "" {
		entry.Rewrites.Unexplained = nil
	}
	if (reason == "" || f.Logs()) && history.Until != 0 {
		entry.History = &history
	}
	return entry
}

// whyReload says why the rows that were emitted for a table may differ from those that it has now. It is empty if they
// do not. former is the table's History.Former.
func (t *pgTable) whyReload(old *capture.Table, former map[string]uint64) string {
	keyIDs := func(s *capture.TableSchema) (ids []int) {
		for _, at := range s.Key {
			ids = append(ids, s.Columns[at].ID)
		}
		return ids
	}
	rewritten, shrunk, altered := t.rewrittenSince(old), t.whyShrunk(old), cmp.Or(t.columnsOfAlteredTypes(old)...)
	switch {
	case !slices.Equal(keyIDs(t.Definition), keyIDs(old.Definition)):
		return "its key has changed"
	case old.PrimaryKey != 0 && old.PrimaryKey != t.PrimaryKey && !t.keyRetypedSince(old): // two rows may have had one key meanwhile
		return "its primary key was dropped"
	case altered != "":
		return "ALTER TYPE has changed the values of the column " + altered
	case shrunk != "" && !t.Of.Options.IgnoresTruncate:
		return shrunk
	case len(t.key) == 0 && t.PartitionsNotIn(&old.PostgresTable) != nil:
		return "it has a new partition, and no key"
	}
	byNumber, added := map[uint64]capture.Attribute{}, uint64(0)
	for _, was := range old.Attributes {
		byNumber[was.Number] = was
	}
	for _, c := range t.Definition.Columns {
		is := t.Attributes[c.Name]
		was, existed := byNumber[is.Number]
		switch {
		case cmp.Or(old.Attributes[c.Name].Number, former[c.Name], is.Number) != is.Number:
			return "the name " + c.Name + " has passed to another column"
		case is.Version != was.Version && (rewritten || is.Virtual || !existed && is.Generated), existed && !printsAlike(was.Type, is.Type):
			return "the values of the column " + c.Name + " were computed or converted"
		case !existed:
			added++
		}
	}
	if added > 0 && added != t.Numbers-old.Numbers {
		return "columns were added and dropped again"
	}
	return ""
}

// keyRetypedSince reports whether a column of the key has another type. The server then replaces the key's constraint.
func (t *pgTable) keyRetypedSince(old *capture.Table) bool {
	for _, was := range old.Attributes {
		for _, name := range t.key {
			if is := t.Attributes[name]; is.Number == was.Number && (is.Type != was.Type || is.Modifier != was.Modifier) {
				return true
			}
		}
	}
	return false
}

// whyShrunk says why a table may have lost rows that the log does not list. It is empty if it has not.
func (t *pgTable) whyShrunk(old *capture.Table) string {
	switch {
	case old.PartitionsNotIn(&t.PostgresTable) != nil:
		return "a partition was dropped or detached"
	case t.hidesTruncate && t.rewrittenSince(old):
		return "it may have been truncated, which its publication does not report"
	}
	return ""
}

// rewrittenSince reports whether the table, or a partition that it has kept, has a new file.
func (t *pgTable) rewrittenSince(old *capture.Table) bool {
	if !t.Partitioned || len(old.PartitionFiles) != len(old.Partitions) {
		return t.Files != old.Files
	}
	for i, oid := range t.Partitions {
		if was, kept := slices.BinarySearch(old.Partitions, oid); kept && old.PartitionFiles[was] != t.PartitionFiles[i] {
			return true
		}
	}
	return false
}

// printsAlike reports whether a value has the same text in two types, between which a column was altered without a rewrite.
func printsAlike(a, b uint64) bool {
	const text, varchar = 25, 1043
	return a == b || (a == text || a == varchar) && (b == text || b == varchar)
}

// reload voids the rows of a table, and schedules a snapshot for when the log has reached now. Until then its changes
// are skipped. emitted is the definition that the consumer has. If the consumer is a log, reload first tries
// ScheduleLater, which voids nothing and skips no change.
func (f *follower) reload(t *pgTable, emitted *capture.TableSchema, reason string, now uint64) {
	if t.unreadable {
		return
	}
	f.Context.Log.Info("a table is read again, because "+reason, "table", t.String())
	if f.Logs() {
		asked := reason == capture.RecopyReason || reason == gapReason
		later := capture.LaterCopy{
			Snapshot: capture.Snapshot{Table: t.id(), NotBefore: now}, Emitted: emitted, Present: t.Definition, Asked: asked,
		}
		if announcement, ok := f.ScheduleLater(later); ok {
			t.reloading = true
			if announcement != nil {
				f.Push(*announcement)
			}
			return
		}
	}
	f.Push(capture.Item{Kind: capture.EventReload, Group: f.Group, From: &capture.RowOrigin{Definition: emitted}})
	f.At.EstimatedRows += t.estimate
	f.At.Reload(capture.Snapshot{Table: t.id(), NotBefore: now, Overwrites: t.Of.Options.OverwritesTable(t.Definition) && f.Group == ""})
	t.reloading = true
}

// reloadNow schedules a new snapshot of a table for when the log has reached its present end, unless one is already queued. It is called
// while the log is being decoded.
func (f *follower) reloadNow(ctx context.Context, t *pgTable, reason string) error {
	t = f.tables[t.OID][0] // with its present schema
	if t.reloading {
		return nil
	}
	now, err := f.logEnd(ctx)
	if err == nil {
		f.show(t)
		f.reload(t, t.Definition, reason, now.Offset)
	}
	return err
}
