package database

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Each table is checked before it is published, and again whenever the catalog changes. With CaptureConfig.StopsTables, a captured table
// that fails a check or a query stays in the position with its last definition. Its changes are skipped, and it is read again once it
// passes.

// pgHazard says why the server refuses the updates and deletes of a table while it is published. It is zero if it does not.
type pgHazard struct{ why, cure string }

// hazard returns what the server would hold against a table or one of its partitions.
func (f *pgFollower) hazard(t *pgTable) pgHazard {
	const otherIdentity = "give it a primary key without generated columns, and REPLICA IDENTITY DEFAULT"
	switch {
	case t.unidentified != pgHazard{}:
		return t.unidentified
	case f.major() < pgGeneratedSince:
	case t.virtualIdentity != "":
		return pgHazard{t.virtualIdentity + " has a virtual generated column in its replica identity", otherIdentity}
	case t.storedIdentity != "" && !t.logsStored:
		return pgHazard{
			t.storedIdentity + " has a generated column in its replica identity",
			otherIdentity + ", or run ALTER PUBLICATION " + enclose(`"`, f.Publication) + " SET (publish_generated_columns = stored)",
		}
	}
	if len(t.key) == 0 && !t.wholeRows && !t.Partitioned {
		return pgHazard{
			"the table " + t.String() + " has no primary key or other replica identity",
			"add a primary key, leave the table out, or run ALTER TABLE " + t.quoted(`"`) + " REPLICA IDENTITY FULL",
		}
	}
	return pgHazard{}
}

// checkTable says why a table cannot be captured.
func (f *pgFollower) checkTable(t *pgTable) (err error) {
	logged := !f.snapshotOnly
	switch {
	case t.child != "" && t.of.capture == nil:
		return fmt.Errorf("the table %s inherits from %s, and its changes are logged separately: make it a partition, "+
			"or detach it with NO INHERIT", t.child, t.tableName)
	case t.unlogged != "" && logged:
		return fmt.Errorf("%s is an unlogged or a foreign table, so the log lacks its changes: use ALTER TABLE … SET LOGGED, "+
			"or read %s with jdbc", t.unlogged, t.tableName)
	case t.filtered && logged:
		return fmt.Errorf("the publication %s has a row filter for %s, so the log would lack changes: remove the filter, "+
			"and use WHERE in the query", f.Publication, t.tableName)
	case len(t.Attributes) == 0:
		return fmt.Errorf("the table %s has no columns: leave it out", t.tableName)
	}
	// Changes has its own message for a table without a key.
	if h := f.hazard(t); logged && !t.published && h.why != "" && (t.of.capture != nil || len(t.key) > 0 || h == t.unidentified) {
		return fmt.Errorf("%s, and would refuse updates and deletes once it is published: %s", h.why, h.cure)
	}
	if t.of.capture == nil {
		if t.order, err = t.of.keyOrder(t.tableName, t.key, func(a, b string) bool { return a == b }); err != nil {
			return err
		}
	}
	read := t.columnsRead()
	if err := f.checkAccess(t, read); err != nil || !logged {
		return err
	}
	return f.checkIdentified(t, read)
}

// checkAccess verifies that the publication and the grants let the user read these columns of all rows.
func (f *pgFollower) checkAccess(t *pgTable, read []string) error {
	among := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(read), func(name string) bool { return !slices.Contains(names, name) })
	}
	withheld, denied := among(t.withheld), among(t.denied)
	switch {
	case len(withheld) > 0:
		return fmt.Errorf("the column list of the publication %s leaves out %s of %s, which the job needs: add that to the list, "+
			"or leave it out of the job", f.Publication, quoteAll(withheld), t.tableName)
	case !t.readable, t.SomeColumns && len(t.key) == 0: // the snapshot of a table without a key locks it, and reads system columns
		return fmt.Errorf("the user may not read %s: GRANT USAGE ON SCHEMA %s TO %s; GRANT SELECT ON %s TO %[3]s",
			t.tableName, enclose(`"`, t.Schema), f.user(), t.quoted(`"`))
	case len(denied) > 0:
		return fmt.Errorf("the user may not read all columns of %s that the job needs: leave them out, or GRANT SELECT (%s) ON %s TO %s",
			t.tableName, quoteAll(denied), t.quoted(`"`), f.user())
	case t.secured && t.of.capture != nil && f.awaitsSnapshot(t):
		return fmt.Errorf("row-level security hides rows of %s: run ALTER ROLE %s BYPASSRLS", t.tableName, f.user())
	}
	return nil
}

// awaitsSnapshot reports whether Capture would begin with a snapshot of a table.
func (f *pgFollower) awaitsSnapshot(t *pgTable) bool {
	if f.knows(t) {
		return f.at.Captured[t.id()].Stopped
	}
	return f.at.lists(t.of) || !t.of.SkipSnapshot
}

// checkIdentified verifies that the changes in the log identify their rows.
func (f *pgFollower) checkIdentified(t *pgTable, read []string) error {
	if len(t.key) == 0 && slices.ContainsFunc(read, t.lacksInLog) {
		return fmt.Errorf("the table %s has a generated column, which the log lacks, and no key to look it up by: add a primary key, "+
			"or leave the table out", t.tableName)
	}
	// A captured table may only be appended to. It gets a warning until the log has such a change.
	if why := t.whyUnidentified(); why != "" && (!f.knows(t) || f.at.Captured[t.id()].Stopped || f.unidentified[t.OID] && f.stopsTables()) {
		return errors.New(why)
	}
	delete(f.unidentified, t.OID)
	return nil
}

// reloadUnidentified handles a change that does not identify its row. If further changes would not either, the session that is to read the
// table again stops it instead.
func (f *pgFollower) reloadUnidentified(ctx context.Context, t *pgTable) error {
	if f.unidentified == nil {
		f.unidentified = map[uint64]bool{}
	}
	f.unidentified[t.OID] = true
	return f.reloadNow(ctx, t, "the log has a change that does not identify its row")
}

// whyUnidentified says why the log's changes of a table would not say which row they concern. It is empty if they do.
func (t *pgTable) whyUnidentified() string {
	if at := slices.IndexFunc(t.key, t.lacksInLog); at >= 0 {
		return fmt.Sprintf("the key of %s has the generated column %s, which the log lacks, so its changes cannot be applied: give it another "+
			"key, or publish its generated columns (PostgreSQL 18)", t.tableName, t.key[at])
	}
	if len(t.key) == 0 && t.keyedPartition != "" {
		return fmt.Sprintf("the table %s has no primary key, and its partition %s logs only a key of its own, so its updates and deletes cannot "+
			"be applied: add a primary key to the table, or set REPLICA IDENTITY FULL on each partition", t.tableName, t.keyedPartition)
	}
	return ""
}

// lacksInLog reports whether a column is generated, and not published.
func (t *pgTable) lacksInLog(column string) bool {
	return t.generated[column] == "v" || t.generated[column] == "s" && !t.logsStored
}

// columnsRead returns the columns of a table that the job needs.
func (t *pgTable) columnsRead() (names []string) {
	if t.of.capture == nil {
		return slices.DeleteFunc(slices.Clone(t.of.columns), func(name string) bool { return !t.has(name) })
	}
	unused := t.of.capture.unused(t.schema)
	for i, c := range t.schema.Columns {
		if !slices.Contains(unused, i) {
			names = append(names, c.Name)
		}
	}
	return names
}

// unused returns the indexes of the columns that the consumer does not read.
func (c *CaptureConfig) unused(s *TableSchema) (all []int) {
	if c.Reads == nil {
		return nil
	}
	for i, read := range c.Reads(s) {
		if !read && !slices.Contains(s.Key, i) {
			all = append(all, i)
		}
	}
	return all
}

// warningsOf names the tables of Capture whose publication makes statements of the application fail, or will, and those whose changes
// cannot be applied.
func (f *pgFollower) warningsOf(tables []*pgTable) (warnings []string) {
	if f.snapshotOnly {
		return nil
	}
	for _, t := range tables {
		if h := f.hazard(t); h.why != "" && t.published {
			warnings = append(warnings, h.why+", and refuses updates and deletes because it is published: "+h.cure)
		} else if t.Partitioned && t.PrimaryKey == 0 {
			warnings = append(warnings, fmt.Sprintf("the table %s has no primary key, so a new partition of it refuses updates and deletes "+
				"until it gets a replica identity: add a primary key, or set REPLICA IDENTITY on each new partition", t.tableName))
		}
		if why := t.whyUnidentified(); why != "" && f.knows(t) && t.problem == nil {
			warnings = append(warnings, why)
		}
	}
	return warnings
}

// warnOf passes the warnings to the job's status, and logs the new ones.
func (f *pgFollower) warnOf(tables []*pgTable) {
	warnings, before := f.warningsOf(tables), f.queue.warned()
	for _, warning := range warnings {
		if !slices.Contains(before, warning) {
			f.ctx.Log.Warn(warning)
		}
	}
	f.queue.setWarnings(warnings)
}

// stopsTables reports whether a problem of one captured table stops only that table.
func (f *pgFollower) stopsTables() bool {
	c := f.selections[0].capture
	return c != nil && c.StopsTables && !f.snapshotOnly
}

// keep returns the tables that pass a check, and the captured ones that are stopped because they do not. A table that appears while the
// job runs may still be waiting for its key or its grants. It only causes a warning.
func (f *pgFollower) keep(all []*pgTable, check func(*pgTable) error) (kept []*pgTable, _ error) {
	for _, t := range all {
		switch err := check(t); {
		case err == nil:
			kept = append(kept, t)
		case !f.at.lists(t.of) || f.knows(t) && !f.stopsTables() || passing(err):
			return nil, err
		case f.knows(t) && f.at.Captured[t.id()].tableName == t.tableName: // under another name, it counts as no longer selected
			t.problem, kept = err, append(kept, t)
			f.noteUnfit(t.tableName, err)
		default:
			if !errors.Is(err, errTableLocked) { // that is tried at each poll
				f.ctx.Log.Warn("a new table matches the pattern, but cannot be captured yet", "table", t.String(), "reason", err)
			}
			f.noteUnfit(t.tableName, err)
		}
	}
	return kept, nil
}

// pgFailure is the error of a query that has stopped a table. It counts until the table is altered, or the job restarts.
type pgFailure struct {
	err         error
	fingerprint string
}

// failureOf returns the error that has stopped a table, or nil.
func (f *pgFollower) failureOf(t *pgTable) error {
	if failure := f.failures[t.OID]; failure.fingerprint == t.fingerprint() {
		return failure.err
	}
	delete(f.failures, t.OID)
	return nil
}

// tableFailed handles a permanent error of a query on a table of Capture. A change of the catalog may explain it, such as a revoked grant.
func (f *pgFollower) tableFailed(ctx context.Context, t *pgTable, failure error) error {
	now, err := f.readCatalog(ctx)
	if err != nil {
		return err
	}
	if f.adoptAt == 0 && now.fingerprint() == f.catalog {
		at := slices.IndexFunc(now.tables, func(other *pgTable) bool { return other.OID == t.OID })
		if at < 0 || !f.stopsTables() {
			return failure
		}
		if f.failures == nil {
			f.failures = map[uint64]pgFailure{}
		}
		f.failures[t.OID] = pgFailure{
			fmt.Errorf("cannot read %s: %w; it is tried again when the table is altered or the job restarts", t.tableName, failure),
			now.tables[at].fingerprint(),
		}
	}
	f.adopts = true
	return errNewSession
}

// stop returns the position's entry for a table that has a problem.
func (f *pgFollower) stop(old *capturedTable, t *pgTable) *capturedTable {
	if !old.Stopped {
		f.ctx.Log.Error("a table is stopped, and is copied again once the cause is removed", "table", t.String(), "reason", t.problem)
	}
	f.at.unschedule(t.id())
	stopped := *old
	stopped.Stopped = true
	return &stopped
}
