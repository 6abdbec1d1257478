package database

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

var errReplaced = errors.New("the table was dropped, renamed or replaced by another of its name: " +
	"drop the slot and the publication, empty the sink, and start the job without its state")

// prepare checks and publishes the tables, finds the slot, and brings the position up to date with the catalog.
func (f *pgFollower) prepare(ctx context.Context) error {
	c, err := f.stableCatalog(ctx)
	if err != nil {
		return err
	}
	var tables []*pgTable
	f.at.Unfit = nil
	for _, of := range f.selections {
		usable, err := f.usable(&c, of)
		if err != nil {
			return err
		}
		tables = append(tables, usable...)
	}
	var now binlogPlace
	fresh := f.at.Selection == "" && f.at.LSN == 0
	if !f.snapshotOnly {
		if tables, err = f.publishAll(ctx, &c, tables); err == nil {
			now, err = f.prepareSlot(ctx, tables)
		}
	}
	if err != nil {
		return err
	}
	f.catalog = c.fingerprint()
	if f.selections[0].capture == nil {
		f.reconcile(tables, now.Offset)
	} else if err := f.follow(ctx, tables, now.Offset); err != nil {
		return err
	}
	if fresh {
		f.at.consistentAtStart()
	}
	return f.save(ctx)
}

// prepareSlot finds the position in the slot, and returns the end of the log.
func (f *pgFollower) prepareSlot(ctx context.Context, tables []*pgTable) (binlogPlace, error) {
	fresh := f.at.LSN == 0
	created, err := f.findSlot(ctx)
	if err == nil {
		err = f.checkTimeline(ctx)
	}
	// Changes reads an old slot for its deletes, and so brings the sink of an earlier job up to date.
	reads := f.readsAlone() || slices.ContainsFunc(f.selections, func(of *selection) bool { return of.SkipSnapshot })
	f.oldSlot = fresh && !created && !f.at.Copied
	if err == nil && f.oldSlot && !reads {
		f.oldSlot = false
		err = f.skipOldChanges(ctx, tables)
	}
	if err != nil {
		return binlogPlace{}, err
	}
	return f.logEnd(ctx)
}

// readsAlone reports whether the follower is that of Changes.
func (f *pgFollower) readsAlone() bool {
	return f.selections[0].member == "" && f.selections[0].capture == nil
}

// keep returns the tables that pass a check. A table that appears while the job runs may still be waiting for its key or its
// grants. It only causes a warning.
func (f *pgFollower) keep(all []*pgTable, check func(*pgTable) error) (kept []*pgTable, _ error) {
	for _, t := range all {
		switch err := check(t); {
		case err == nil:
			kept = append(kept, t)
		case !f.at.lists(t.of) || f.knows(t) || passing(err):
			return nil, err
		default:
			f.ctx.Log.Warn("a new table matches the pattern, but cannot be captured yet", "table", t.String(), "reason", err)
			f.noteUnfit(t.tableName, err)
		}
	}
	return kept, nil
}

func namesOfTables(tables []*pgTable) (names []tableName) {
	for _, t := range tables {
		names = append(names, t.tableName)
	}
	return names
}

// knows reports whether the position has a table.
func (f *pgFollower) knows(t *pgTable) bool {
	known := f.at.Captured[t.id()]
	return known != nil && known.OID == t.OID
}

// usable returns the tables of a selection that can be captured.
func (f *pgFollower) usable(c *pgCatalog, of *selection) ([]*pgTable, error) {
	tables := slices.DeleteFunc(slices.Clone(c.tables), func(t *pgTable) bool { return t.of != of })
	first := !f.at.lists(of)
	if !of.byPattern() && !first {
		for _, old := range f.at.Captured {
			if old.Member == of.member && (len(tables) == 0 || tables[0].OID != old.OID) {
				return nil, fmt.Errorf("%s: %w", old.tableName, errReplaced)
			}
		}
	}
	if of.capture != nil && first {
		if err := errors.Join(of.capture.missing(namesOfTables(tables))...); err != nil {
			return nil, err
		}
	}
	tables, err := f.keep(tables, f.checkTable)
	switch {
	case err != nil:
		return nil, err
	case len(tables) == 0 && first:
		return nil, of.errNoTable()
	case len(tables) == 0:
		return nil, nil
	}
	return tables, of.checkColumns(func(name string) bool {
		return slices.ContainsFunc(tables, func(t *pgTable) bool { return t.has(name) })
	})
}

// publishAll returns the tables that are or could be published. All of them must have been checked, because a published
// table without a replica identity refuses updates.
func (f *pgFollower) publishAll(ctx context.Context, c *pgCatalog, tables []*pgTable) ([]*pgTable, error) {
	if !c.hasPublication && f.at.LSN == 0 {
		if err := f.createPublication(ctx, c, tables); err != nil {
			return nil, err
		}
	}
	if !c.complete {
		return nil, f.errIncomplete()
	}
	return f.keep(tables, func(t *pgTable) error {
		if t.published {
			return nil
		}
		if err := f.mayPublish(t); err != nil {
			return err
		}
		_, err := f.query(ctx, "ALTER PUBLICATION "+enclose(`"`, f.Publication)+" ADD TABLE "+t.toPublish())
		for _, same := range c.tables {
			same.published = same.published || same.OID == t.OID && err == nil
		}
		if err != nil {
			return err
		}
		// After decoding a transaction that is writing to it now, older minor releases take the table for unpublished until the
		// connection ends. Such a transaction must commit before the session that follows the table's snapshot.
		return f.awaitWriters(ctx, t)
	})
}

func (f *pgFollower) errIncomplete() error {
	return fmt.Errorf("the publication %s is gone, or leaves out inserts, updates or deletes: drop it and the slot, "+
		"and start the job without its state", f.Publication)
}

func (f *pgFollower) checkTable(t *pgTable) (err error) {
	logged := !f.snapshotOnly
	switch {
	case t.child != "" && t.of.capture == nil:
		return fmt.Errorf("the table %s inherits from %s, and its changes are logged separately: make it a partition, "+
			"or detach it with NO INHERIT", t.child, t.tableName)
	case t.unlogged != "" && logged:
		return fmt.Errorf("%s is an unlogged or a foreign table, so the log lacks its changes: use ALTER TABLE … SET LOGGED, "+
			"or read %s with jdbc", t.unlogged, t.tableName)
	case t.unsafe != "" && !t.published && logged:
		return errors.New(t.unsafe)
	case t.filtered && logged:
		return fmt.Errorf("the publication %s has a row filter for %s, so the log would lack changes: remove the filter, "+
			"and use WHERE in the query", f.Publication, t.tableName)
	case !t.readable:
		return fmt.Errorf("the user may not read %s: GRANT USAGE ON SCHEMA %s TO %s; GRANT SELECT ON %s TO %[3]s",
			t.tableName, enclose(`"`, t.Schema), f.user(), t.quoted(`"`))
	case t.of.capture == nil:
		t.order, err = t.of.keyOrder(t.tableName, t.key, func(a, b string) bool { return a == b })
	case len(t.Attributes) == 0:
		return fmt.Errorf("the table %s has no columns: leave it out", t.tableName)
	case len(t.key) > 0 || !logged:
	case !t.wholeRows && !t.Partitioned && !t.published:
		return fmt.Errorf("the table %s has no primary key, and would refuse updates and deletes once it is published: add a primary key, "+
			"leave the table out, or run ALTER TABLE %s REPLICA IDENTITY FULL", t.tableName, t.quoted(`"`))
	case slices.ContainsFunc(slices.Collect(maps.Values(t.Attributes)), func(a pgAttribute) bool { return a.Generated }):
		return fmt.Errorf("the table %s has a generated column, which the log lacks, and no key to look it up by: add a primary key, "+
			"or leave the table out", t.tableName)
	}
	return err
}

// user is the quoted name of the connection's role.
func (f *pgFollower) user() string {
	return enclose(`"`, f.db.ParameterStatus("session_authorization"))
}

// createStatement creates the publication. With publish_via_partition_root, the log would leave out the TRUNCATE of a partition.
func (f *pgFollower) createStatement(tables []*pgTable) string {
	var names []string
	for _, t := range tables {
		names = append(names, t.toPublish())
	}
	slices.Sort(names)
	return "CREATE PUBLICATION " + enclose(`"`, f.Publication) + " FOR TABLE " + strings.Join(slices.Compact(names), ", ")
}

// createPublication also records in the publication's comment what DropSlot may drop.
func (f *pgFollower) createPublication(ctx context.Context, c *pgCatalog, tables []*pgTable) error {
	slots, err := f.query(ctx, "SELECT FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	comment := madePublication
	if len(slots) == 0 {
		comment = madeWithSlot + f.Slot
	}
	for _, text := range []string{
		"BEGIN", f.createStatement(tables), "COMMENT ON PUBLICATION " + enclose(`"`, f.Publication) + " IS '" + comment + "'", "COMMIT",
	} {
		if err == nil {
			_, err = f.query(ctx, text)
		}
	}
	for _, t := range tables {
		t.published = true
	}
	c.hasPublication, c.complete = true, true
	return err
}

// mayPublish refuses to add a table to a publication that has lost it, or that the user or another source manages.
func (f *pgFollower) mayPublish(t *pgTable) error {
	switch {
	case f.knows(t):
		return fmt.Errorf("%s was removed from the publication %s, so changes may be missing: drop the slot and the publication, "+
			"empty the sink, and start the job without its state", t.tableName, f.Publication)
	case !t.of.byPattern() && t.of.member == "" || f.Publication != f.Slot:
		return fmt.Errorf("the publication %s does not have the changes of %s: give each job a slot and a publication of its own, "+
			"or run ALTER PUBLICATION %s ADD TABLE %s", f.Publication, t.tableName, enclose(`"`, f.Publication), t.toPublish())
	}
	return nil
}

// schedule adds a snapshot of a whole table.
func (f *pgFollower) schedule(t *pgTable, s snapshot) {
	s.Table = t.id()
	f.at.schedule(s)
	f.at.EstimatedRows += t.estimate
}

// reconcile compares the tables with those of the position. It reports lost rows, and schedules snapshots of new ones.
// now is the end of the log.
func (f *pgFollower) reconcile(tables []*pgTable, now uint64) {
	f.index(tables)
	for _, id := range f.at.capturedIDs() {
		old := f.at.Captured[id]
		if slices.ContainsFunc(f.tables[old.OID], func(t *pgTable) bool { return t.OID == old.OID && t.id() == id }) {
			continue
		}
		f.at.release(id)
		for _, of := range f.selections {
			if of.member == old.Member && of.byPattern() && of.matches(old.tableName) {
				f.push(f.gap(of, old.tableName, "the table was dropped, renamed or replaced"))
			}
		}
	}
	captured := map[string]*capturedTable{}
	for _, t := range tables {
		id := t.id()
		switch old := f.at.Captured[id]; {
		case f.at.Selection == "" && f.saved.LSN != 0 && f.splitID != t.of.name() && f.splitID != id:
			f.schedule(t, snapshot{NotBefore: now}) // the single-table state is that of another table
		case f.at.Selection == "" && f.oldSlot && !t.of.SkipSnapshot:
			f.schedule(t, snapshot{NotBefore: now, First: true})
		case f.at.Selection == "":
			f.scheduleFirst(t.of, id, t.order)
			f.at.EstimatedRows += t.estimate
		case old != nil && f.snapshotOnly: // its rows are inserts, which must not be repeated
		case old != nil:
			f.compare(old, t, now)
		case t.of.member == "" || !t.of.SkipSnapshot || f.at.lists(t.of):
			joins := t.of.member != "" && !f.at.lists(t.of)
			f.schedule(t, snapshot{NotBefore: now, First: joins, Yields: joins && len(f.at.Members) > 0})
		}
		captured[id] = t.captured()
	}
	f.at.Selection, f.at.Members, f.at.Captured, f.at.singleTable = f.selections[0].name(), nil, captured, singleTable{}
	for _, of := range f.selections {
		if of.member != "" {
			f.at.Selection, f.at.Members = sharedSelection, append(f.at.Members, of.member)
		}
	}
}

// compare handles the changes to a table's partitions and columns since the position last saw it.
func (f *pgFollower) compare(old *capturedTable, t *pgTable, now uint64) {
	for _, oid := range t.partitionsNotIn(&old.pgTableState) { // it may have been attached with rows
		f.at.schedule(snapshot{Table: t.id(), Partition: oid, NotBefore: now})
	}
	altered := t.columnOfAlteredType(old)
	for _, name := range t.of.columns {
		was, known := old.Attributes[name]
		if is := t.Attributes[name]; known && (name == altered || is.Number != was.Number || is.Version != was.Version && t.Files != old.Files) {
			f.scheduleAgain(t.of, snapshot{Table: t.id(), NotBefore: now}, name)
			break
		}
	}
	if t.hidesTruncate && t.Files != old.Files && slices.Equal(t.Partitions, old.Partitions) {
		if t.emptied && t.Partitioned {
			f.push(f.gap(t.of, t.tableName, "a partition of the table was truncated"))
			return
		}
		f.ctx.Log.Warn("a table or one of its partitions was rewritten or truncated, and the publication does not report TRUNCATE: "+
			"truncated rows stay downstream; let the publication publish truncate, and turn publish_via_partition_root off",
			"table", t.String(), "publication", f.Publication)
	}
	if old.partitionsNotIn(&t.pgTableState) != nil {
		f.push(f.gap(t.of, t.tableName, "a partition of the table was dropped or detached"))
	}
}
