package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
)

var errReplaced = errors.New("the table was dropped, renamed or replaced by another of its name: " +
	"drop the slot and the publication, empty the sink, and start the job without its state")

// prepare checks and publishes the tables, finds the slot, and brings the position up to date with the catalog.
func (f *pgFollower) prepare(ctx context.Context) error {
	tables, err := f.publishedTables(ctx)
	var now binlogPlace
	fresh := f.at.Selection == "" && f.at.LSN == 0
	if err == nil && !f.snapshotOnly {
		now, err = f.prepareSlot(ctx, tables)
	}
	if err != nil {
		return err
	}
	if f.selections[0].capture == nil {
		f.reconcile(tables, now.Offset)
	} else if err := f.follow(ctx, tables, now.Offset); err != nil {
		return err
	}
	if f.selections[0].capture != nil {
		f.warnOf(tables)
		f.tidyAfter = now.Offset
	}
	if fresh {
		f.at.consistentAtStart()
	}
	return f.save(ctx)
}

// publishedTables checks the selected tables and publishes them. It returns them as the catalog has them after that.
func (f *pgFollower) publishedTables(ctx context.Context) ([]*pgTable, error) {
	for {
		c, err := f.stableCatalog(ctx)
		if err != nil {
			return nil, err
		}
		var tables []*pgTable
		f.at.Unfit, f.catalog, f.publishDue = nil, c.fingerprint(), false
		for _, of := range f.selections {
			usable, err := f.usable(&c, of)
			if err != nil {
				return nil, err
			}
			tables = append(tables, usable...)
		}
		if f.snapshotOnly {
			return tables, nil
		}
		if tables, changed, err := f.publishAll(ctx, &c, tables); err != nil || !changed {
			return tables, err
		}
	}
}

// prepareSlot finds the position in the slot, and returns the end of the log.
func (f *pgFollower) prepareSlot(ctx context.Context, tables []*pgTable) (binlogPlace, error) {
	fresh := f.at.LSN == 0
	if err := f.checkTimeline(ctx); err != nil {
		return binlogPlace{}, err
	}
	created, err := f.findSlot(ctx)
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
	tables, err := f.keep(tables, func(t *pgTable) error { return cmp.Or(f.checkTable(t), f.failureOf(t)) })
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

// user is the quoted name of the connection's role.
func (f *pgFollower) user() string {
	return enclose(`"`, f.db.ParameterStatus("session_authorization"))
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
	if f.hasGap(old, t) {
		f.push(f.gap(t.of, t.tableName, "the publication "+f.Publication+" was altered, or the server upgraded, so changes may be missing"))
		if !t.of.SkipSnapshot { // for a job that tolerates bad records
			f.schedule(t, snapshot{NotBefore: now})
		}
	}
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
