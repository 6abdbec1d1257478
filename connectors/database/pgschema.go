package database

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
)

// Capture follows the schemas of its tables. The log has no DDL, and the catalog has only the present. So the follower
// decodes with the definitions of its position for as long as the log agrees with them. It adopts the catalog's when the
// log describes a table differently, or has reached the place at which the catalog was seen to differ. Rows that are
// older than the adopted definitions are converted to them (pgrelation.go). Where the catalog leaves any doubt about the
// values of existing rows, the table is read again.

// pgHistory says how rows that were logged before Until differ from a table's definition.
type pgHistory struct {
	Until uint64 `json:"until"`
	// Former has the numbers of the columns that were renamed or dropped, by their old names.
	Former map[string]uint64 `json:"former,omitempty"`
	// Columns is the highest number of a column that all such rows have.
	Columns uint64 `json:"columns"`
	// These are for CaptureConfig.Log: the partitions that the table has lost, and the numbers of the captured columns that were dropped.
	Partitions []uint64 `json:"partitions,omitempty"`
	Dropped    []uint64 `json:"dropped,omitempty"`
}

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
func (f *pgFollower) readSchemas(ctx context.Context, tables []*pgTable) error {
	var roots []uint64
	byOID := map[uint64]*pgTable{}
	for _, t := range tables {
		t.schema, t.missing = &TableSchema{TableName: TableName(t.tableName), ID: t.OID}, map[string]*string{}
		roots, byOID[t.OID] = append(roots, t.OID), t
		for _, oid := range t.leaves {
			byOID[oid] = cmp.Or(byOID[oid], t)
		}
	}
	err := f.each(ctx, pgSchemaQuery, []string{oidArray(roots)}, func(row []*string) bool {
		t := byOID[toNumber(row[0])]
		if slices.Contains(t.withheld, *row[2]) && !slices.Contains(t.key, *row[2]) {
			return true
		}
		s := t.schema
		s.Comment, s.Columns = *row[7], append(s.Columns, ColumnSchema{
			ID: int(toNumber(row[1])), Name: *row[2], Type: *row[3], NotNull: isTrue(row[4]), Default: *row[5], Comment: *row[6],
		})
		return true
	})
	for _, t := range tables {
		for _, name := range t.key {
			t.schema.Key = append(t.schema.Key, slices.IndexFunc(t.schema.Columns, func(c ColumnSchema) bool { return c.Name == name }))
		}
	}
	if err != nil {
		return err
	}
	return f.each(ctx, pgMissingQuery, []string{oidArray(slices.Sorted(maps.Keys(byOID)))}, func(row []*string) bool {
		byOID[toNumber(row[0])].missing[*row[1]] = row[2]
		return true
	})
}

// unlessAltered returns the error of a query on a table, which may be nil. If the table no longer has the definition that
// Capture has emitted, neither that error nor the query's rows count, and the session ends.
func (f *pgFollower) unlessAltered(ctx context.Context, t *pgTable, failure error) error {
	if t.schema == nil || t.unreadable || failure != nil && (passing(failure) || !errors.As(failure, new(*pgconn.PgError))) {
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
		return errNewSession
	}
	if err != nil || failure == nil {
		return err
	}
	return f.tableFailed(ctx, t, failure)
}

// follow is reconcile for Capture.
func (f *pgFollower) follow(ctx context.Context, tables []*pgTable, now uint64) error {
	seen := []byte(f.catalog)
	for _, t := range tables { // the configuration also decides which tables pass their checks
		seen = fmt.Appendln(seen, t.OID, t.problem == nil)
	}
	digest := fmt.Sprintf("%x", sha256.Sum256(seen))
	f.adoptAt = 0
	if f.logs() && slices.ContainsFunc(tables, f.wasRepublished) { // the log may also lack the first rows of new tables
		f.at.Ages = relationAges{}
	}
	if err := f.dateRelations(ctx); err != nil {
		return err
	}
	switch {
	case digest == f.at.Catalog:
	case f.adopts || f.at.Selection == "" || f.snapshotDue():
		gone, err := f.findGone(ctx)
		if err == nil {
			err = f.findBirths(ctx, tables)
		}
		if err != nil {
			return err
		}
		f.adopt(tables, gone, now)
		f.at.Catalog, f.at.Selection, f.at.singleTable = digest, f.selections[0].name(), singleTable{}
	default:
		f.adoptAt = now
	}
	f.adopts = false
	tables = nil
	for _, id := range f.at.capturedIDs() {
		if !f.at.Captured[id].Stopped {
			tables = append(tables, f.tableAt(id))
		}
		if by := f.at.Captured[id].DroppedBy; by != 0 { // the next adoption drops it
			f.at.Catalog, f.adoptAt = "", max(f.adoptAt, by)
		}
	}
	f.index(tables)
	for _, t := range tables {
		for _, oid := range cmp.Or(t.history, &pgHistory{}).Partitions {
			if f.tables[oid] == nil && f.at.LSN < t.history.Until {
				f.tables[oid] = []*pgTable{t}
			}
		}
	}
	return nil
}

// findGone returns the IDs of the position's tables that were dropped while their names are selected.
func (f *pgFollower) findGone(ctx context.Context) (map[string]bool, error) {
	var oids []uint64
	for _, t := range f.at.Captured {
		if f.selections[0].matches(t.tableName) {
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
func (f *pgFollower) tableAt(id string) *pgTable { return f.tableOf(f.at.Captured[id]) }

func (f *pgFollower) tableOf(c *capturedTable) *pgTable {
	of := *f.selections[0]
	t := &pgTable{rowOrigin: rowOrigin{tableName: c.tableName, of: &of, schema: c.Definition}, unreadable: c.DroppedBy != 0}
	t.pgTableState, t.history = c.pgTableState, c.History
	var columns []string
	for _, column := range c.Definition.Columns {
		columns = append(columns, column.Name)
	}
	for i, at := range c.Definition.Key {
		t.key, t.order = append(t.key, columns[at]), append(t.order, i)
	}
	of.read(columns, t.key)
	t.unused = of.capture.unused(c.Definition)
	t.reloading = f.at.queued(t.id())
	return t
}

// adopt replaces the definitions of the position with those of the catalog, and emits the differences. No two tables have
// the same name at any point of these events.
func (f *pgFollower) adopt(tables []*pgTable, gone map[string]bool, now uint64) {
	kept, fresh := f.orderRenames(tables)
	captured := map[string]*capturedTable{}
	for _, t := range kept {
		captured[t.id()] = f.at.Captured[t.id()]
	}
	for _, id := range f.at.capturedIDs() {
		if captured[id] != nil {
			continue
		}
		if entry, lingers := f.lingers(id, now); lingers && gone[id] {
			captured[id] = entry
			f.at.Snapshots = slices.DeleteFunc(slices.Clone(f.at.Snapshots), func(s snapshot) bool { return s.Table == id })
			continue
		}
		f.push(event{kind: EventDrop, gone: gone[id], from: &rowOrigin{schema: f.at.Captured[id].Definition}})
		f.at.unschedule(id)
	}
	for _, t := range kept {
		captured[t.id()] = f.alter(captured[t.id()], t, now)
	}
	for _, t := range fresh {
		entry := t.captured()
		if f.at.Selection == "" && !f.at.Copied {
			f.schedule(t, snapshot{Overwrites: f.keepsDeleted(t.schema)})
		} else if f.at.Selection != "" && f.scheduleNew(t, 0, now) { // any of its columns may be newer than its first rows
			entry.History = &pgHistory{Until: now}
			for i := range t.schema.Columns {
				t.schema.Columns[i].Initial = t.missing[t.schema.Columns[i].Name]
			}
		}
		f.push(event{kind: EventSchema, from: &t.rowOrigin})
		captured[t.id()] = entry
	}
	f.at.Captured = captured
}

// orderRenames returns the tables that the position has, in an order in which each finds its name free. Tables that have
// exchanged their names are returned with the new ones, except for a log, which would lose their changes.
func (f *pgFollower) orderRenames(tables []*pgTable) (kept, fresh []*pgTable) {
	var waiting []*pgTable
	holders := map[tableName]*pgTable{}
	for _, t := range tables {
		if old := f.at.Captured[t.id()]; old == nil {
			fresh = append(fresh, t)
		} else {
			waiting, holders[old.tableName] = append(waiting, t), t
		}
	}
	for before := -1; before != len(kept); {
		before = len(kept)
		waiting = slices.DeleteFunc(waiting, func(t *pgTable) bool {
			if holder := holders[t.tableName]; holder != nil && holder != t && !f.logs() {
				return false
			}
			delete(holders, f.at.Captured[t.id()].tableName)
			kept = append(kept, t)
			return true
		})
	}
	return kept, append(fresh, waiting...)
}

// alter emits the changes of one table, and returns its new entry in the position.
func (f *pgFollower) alter(old *capturedTable, t *pgTable, now uint64) *capturedTable {
	if t.problem != nil {
		return f.stop(old, t)
	}
	history := pgHistory{Columns: old.Numbers}
	if old.History != nil && old.History.Until > f.at.LSN {
		history = *old.History
	}
	reason := cmp.Or(f.whyRepublished(old, t), t.whyReload(old, history.Former))
	for i := range t.schema.Columns {
		c := &t.schema.Columns[i]
		if was := slices.IndexFunc(old.Definition.Columns, func(o ColumnSchema) bool { return o.ID == c.ID }); was >= 0 {
			c.Initial = old.Definition.Columns[was].Initial
		} else {
			c.Initial = t.missing[c.Name]
		}
	}
	if reason != "" {
		f.reload(t, old.Definition, reason, now)
	} else if t.whyShrunk(old) != "" {
		f.push(event{kind: EventTruncate, from: &rowOrigin{schema: old.Definition}})
	}
	for _, oid := range t.partitionsNotIn(&old.pgTableState) {
		if reason == "" || f.logs() && len(t.key) > 0 && f.at.firstCopy(t.id(), 0) < 0 { // it may have been attached with rows
			f.scheduleNew(t, oid, now)
		}
	}
	if lost := old.partitionsNotIn(&t.pgTableState); lost != nil && f.logs() {
		history.Partitions, history.Until = slices.Concat(history.Partitions, lost), now
	}
	if reflect.DeepEqual(t.schema, old.Definition) {
		t.schema = old.Definition
	} else {
		f.push(event{kind: EventSchema, from: &t.rowOrigin, previous: old.Definition})
		former := map[string]uint64{}
		maps.Copy(former, history.Former)
		for name, was := range old.Attributes {
			former[name] = was.Number
		}
		maps.DeleteFunc(former, func(name string, _ uint64) bool { return t.has(name) })
		history.Former, history.Until = former, now
		if f.logs() {
			history.Dropped = slices.Concat(history.Dropped, t.droppedOf(old.Definition))
		}
	}
	entry := t.captured()
	if (reason == "" || f.logs()) && history.Until != 0 {
		entry.History = &history
	}
	return entry
}

// whyReload says why the rows that were emitted for a table may differ from those that it has now. It is empty if they do not.
func (t *pgTable) whyReload(old *capturedTable, former map[string]uint64) string {
	keyIDs := func(s *TableSchema) (ids []int) {
		for _, at := range s.Key {
			ids = append(ids, s.Columns[at].ID)
		}
		return ids
	}
	rewritten, shrunk, altered := t.rewrittenSince(old), t.whyShrunk(old), t.columnOfAlteredType(old)
	switch {
	case !slices.Equal(keyIDs(t.schema), keyIDs(old.Definition)):
		return "its key has changed"
	case old.PrimaryKey != 0 && old.PrimaryKey != t.PrimaryKey && !t.keyRetypedSince(old): // two rows may have had one key meanwhile
		return "its primary key was dropped"
	case altered != "":
		return "ALTER TYPE has changed the values of the column " + altered
	case shrunk != "" && !t.of.capture.IgnoresTruncate:
		return shrunk
	case len(t.key) == 0 && t.partitionsNotIn(&old.pgTableState) != nil:
		return "it has a new partition, and no key"
	}
	byNumber, added := map[uint64]pgAttribute{}, uint64(0)
	for _, was := range old.Attributes {
		byNumber[was.Number] = was
	}
	for _, c := range t.schema.Columns {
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
func (t *pgTable) keyRetypedSince(old *capturedTable) bool {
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
func (t *pgTable) whyShrunk(old *capturedTable) string {
	switch {
	case old.partitionsNotIn(&t.pgTableState) != nil:
		return "a partition was dropped or detached"
	case t.hidesTruncate && t.rewrittenSince(old):
		return "it may have been truncated, which its publication does not report"
	}
	return ""
}

// rewrittenSince reports whether the table, or a partition that it has kept, has a new file.
func (t *pgTable) rewrittenSince(old *capturedTable) bool {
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

// reload voids the rows of a table, and schedules a snapshot for when the log has reached now. Until then its changes are skipped.
// A log gets them all the same, if that is possible.
func (f *pgFollower) reload(t *pgTable, emitted *TableSchema, reason string, now uint64) {
	if t.unreadable {
		return
	}
	f.ctx.Log.Info("a table is read again, because "+reason, "table", t.String())
	if f.logs() {
		asked := reason == recopyReason || reason == gapReason
		later := laterCopy{snapshot: snapshot{Table: t.id(), NotBefore: now}, emitted: emitted, present: t.schema, asked: asked}
		if announcement, ok := f.scheduleLater(later); ok {
			t.reloading = true
			if announcement != nil {
				f.push(*announcement)
			}
			return
		}
	}
	f.push(event{kind: EventReload, group: f.group, from: &rowOrigin{schema: emitted}})
	f.at.unschedule(t.id())
	f.schedule(t, snapshot{NotBefore: now, Overwrites: t.of.capture.overwrites(t.schema) && f.group == ""})
	t.reloading = true
}

// reloadNow is reload for a reason that the log has given.
func (f *pgFollower) reloadNow(ctx context.Context, t *pgTable, reason string) error {
	t = f.tables[t.OID][0] // with its present schema
	if t.reloading {
		return nil
	}
	now, err := f.logEnd(ctx)
	if err == nil {
		f.show(t)
		f.reload(t, t.schema, reason, now.Offset)
	}
	return err
}
