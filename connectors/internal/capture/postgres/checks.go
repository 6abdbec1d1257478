package postgres

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/timeservice"
)

// Each table is checked before it is published, and again whenever the catalog changes. With CaptureConfig.StopsTables, a captured table
// that fails a check or a query stays in the position with its last definition. Its changes are skipped, and it is read again once it
// passes.

// pgHazard says why the server refuses the updates and deletes of a table while it is published. It is zero if it does not.
type pgHazard struct{ why, cure string }

// hazard says why publishing a table would make updates and deletes fail on it or on one of its partitions, and how to prevent that.
func (f *follower) hazard(t *pgTable) pgHazard {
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
			otherIdentity + ", or run ALTER PUBLICATION " + dbserver.Enclose(`"`, f.Publication) + " SET (publish_generated_columns = stored)",
		}
	}
	if len(t.key) == 0 && !t.wholeRows && !t.Partitioned {
		return t.missingIdentity()
	}
	return pgHazard{}
}

// missingIdentity is the hazard of a table without a replica identity.
func (t *pgTable) missingIdentity() pgHazard {
	h := pgHazard{"the table " + t.String() + " has no primary key or other replica identity", "add a primary key"}
	if t.deferrable {
		h = pgHazard{"the table " + t.String() + " has a deferrable primary key, which is no replica identity", "make the key NOT DEFERRABLE"}
	}
	identity := "FULL"
	if t.candidate != "" && !t.Of.Keyless {
		identity = "USING INDEX " + t.candidate
	}
	h.cure += ", leave the table out, or run ALTER TABLE " + t.Quoted(`"`) + " REPLICA IDENTITY " + identity
	return h
}

// checkTable says why a table cannot be captured.
func (f *follower) checkTable(t *pgTable) (err error) {
	logged := !f.SnapshotOnly
	switch {
	case t.child != "" && t.Of.Options == nil:
		return fmt.Errorf("the table %s inherits from %s, and its changes are logged separately: make it a partition, "+
			"or detach it with NO INHERIT", t.child, t.QualifiedName)
	case t.unlogged != "" && logged:
		return fmt.Errorf("%s is an unlogged or a foreign table, so the log lacks its changes: use ALTER TABLE … SET LOGGED, "+
			"or read %s with jdbc", t.unlogged, t.QualifiedName)
	case t.filtered && logged:
		return fmt.Errorf("the publication %s has a row filter for %s, so the log would lack changes: remove the filter, "+
			"and use WHERE in the query", f.Publication, t.QualifiedName)
	case len(t.Attributes) == 0:
		return fmt.Errorf("the table %s has no columns: leave it out", t.QualifiedName)
	}
	needsKey := t.Of.Options == nil && !t.Of.Keyless // KeyOrder has the message for a table without one
	if needsKey && len(t.key) == 0 && t.deferrable {
		return capture.ErrDeferrableKey(t.QualifiedName)
	}
	if h := f.hazard(t); logged && !t.published && h.why != "" && (!needsKey || len(t.key) > 0 || h == t.unidentified) {
		return fmt.Errorf("%s, and would refuse updates and deletes once it is published: %s", h.why, h.cure)
	}
	if t.Of.Options == nil {
		if t.order, err = t.Of.KeyOrder(t.QualifiedName, t.key, func(a, b string) bool { return a == b }); err != nil {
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
func (f *follower) checkAccess(t *pgTable, read []string) error {
	among := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(read), func(name string) bool { return !slices.Contains(names, name) })
	}
	withheld, denied := among(t.withheld), among(t.denied)
	switch {
	case len(withheld) > 0:
		return fmt.Errorf("the column list of the publication %s leaves out %s of %s, which the job needs: add that to the list, "+
			"or leave it out of the job", f.Publication, quoteAll(withheld), t.QualifiedName)
	case !t.readable, t.SomeColumns && len(t.key) == 0: // the snapshot of a table without a key locks it, and reads system columns
		return fmt.Errorf("the user may not read %s: GRANT USAGE ON SCHEMA %s TO %s; GRANT SELECT ON %s TO %[3]s",
			t.QualifiedName, dbserver.Enclose(`"`, t.Schema), f.user(), t.Quoted(`"`))
	case len(denied) > 0:
		return fmt.Errorf("the user may not read all columns of %s that the job needs: leave them out, or GRANT SELECT (%s) ON %s TO %s",
			t.QualifiedName, quoteAll(denied), t.Quoted(`"`), f.user())
	case t.secured && t.Of.Options != nil && f.awaitsSnapshot(t):
		return fmt.Errorf("row-level security hides rows of %s: run ALTER ROLE %s BYPASSRLS", t.QualifiedName, f.user())
	}
	return nil
}

// awaitsSnapshot reports whether Capture would begin with a snapshot of a table.
func (f *follower) awaitsSnapshot(t *pgTable) bool {
	if f.knows(t) {
		return f.At.StateOf(t.id()) == capture.Stopped
	}
	return f.At.Lists(t.Of) || !t.Of.SkipSnapshot
}

// checkIdentified verifies that the changes in the log identify their rows.
func (f *follower) checkIdentified(t *pgTable, read []string) error {
	if len(t.key) == 0 && slices.ContainsFunc(read, t.lacksInLog) {
		return fmt.Errorf("the table %s has a generated column, which the log lacks, and no key to look it up by: add a primary key, "+
			"or leave the table out", t.QualifiedName)
	}
	// A captured table may only be appended to. It gets a warning until the log has such a change.
	why := t.whyUnidentified()
	if why != "" && (!f.knows(t) || t.Of.Keyless || f.At.Captured[t.id()].Stopped || f.unidentified[t.OID] && f.stopsTables()) {
		return errors.New(why)
	}
	delete(f.unidentified, t.OID)
	return nil
}

// reloadUnidentified schedules a new snapshot after a change that does not identify its row. It also marks the table, so that
// checkIdentified can stop it in the next session if later changes would have the same defect.
func (f *follower) reloadUnidentified(ctx context.Context, t *pgTable) error {
	if f.unidentified == nil {
		f.unidentified = map[uint64]bool{}
	}
	f.unidentified[t.OID] = true
	return f.repair(ctx, t, "the log has a change that does not identify its row")
}

// repair reads a table again for changes that cannot be applied, or stops it if that has happened too often.
func (f *follower) repair(ctx context.Context, t *pgTable, reason string) error {
	if f.isDropped(t) {
		f.NoteMissed(t.QualifiedName, t.Definition, f.committed)
		return nil
	}
	if err := f.At.CountRepair(t.id(), reason, timeservice.Wall{}.Now()); err != nil && f.stopsTables() {
		return f.tableFailed(ctx, t, err)
	}
	return f.reloadNow(ctx, t, reason)
}

// whyUnidentified says why the log's changes of a table would not say which row they concern. It is empty if they do.
func (t *pgTable) whyUnidentified() string {
	if at := slices.IndexFunc(t.key, t.lacksInLog); at >= 0 {
		return fmt.Sprintf("the key of %s has the generated column %s, which the log lacks, so its changes cannot be applied: give it another "+
			"key, or publish its generated columns (PostgreSQL 18)", t.QualifiedName, t.key[at])
	}
	if len(t.key) == 0 && t.keyedPartition != "" {
		return fmt.Sprintf("the table %s has no primary key, and its partition %s logs only a key of its own, so its updates and deletes cannot "+
			"be applied: add a primary key to the table, or set REPLICA IDENTITY FULL on each partition", t.QualifiedName, t.keyedPartition)
	}
	return ""
}

// lacksInLog reports whether a column is generated, and not published.
func (t *pgTable) lacksInLog(column string) bool {
	return t.generated[column] == "v" || t.generated[column] == "s" && !t.logsStored
}

// columnsRead returns the columns of a table that the job needs.
func (t *pgTable) columnsRead() (names []string) {
	if t.Of.Options == nil {
		return slices.DeleteFunc(slices.Clone(t.Of.Columns), func(name string) bool { return !t.has(name) })
	}
	unused := t.Of.Options.Unused(t.Definition)
	for i, c := range t.Definition.Columns {
		if !slices.Contains(unused, i) {
			names = append(names, c.Name)
		}
	}
	return names
}

// warningsOf names the tables of Capture whose publication makes statements of the application fail, or will, and those whose changes
// cannot be applied.
func (f *follower) warningsOf(tables []*pgTable) (warnings []string) {
	if f.SnapshotOnly {
		return nil
	}
	for _, t := range tables {
		if h := f.hazard(t); h.why != "" && t.published {
			warnings = append(warnings, h.why+", and refuses updates and deletes because it is published: "+h.cure)
		} else if t.Partitioned && t.PrimaryKey == 0 {
			warnings = append(warnings, fmt.Sprintf("the table %s has no primary key, so a new partition of it refuses updates and deletes "+
				"until it gets a replica identity: add a primary key, or set REPLICA IDENTITY on each new partition", t.QualifiedName))
		}
		if why := t.whyUnidentified(); why != "" && f.knows(t) && t.problem == nil {
			warnings = append(warnings, why)
		}
	}
	return warnings
}

// reportWarnings passes the warnings to the job's status, and logs the new ones.
func (f *follower) reportWarnings() {
	warnings, before := slices.Concat(f.warnings, f.serverWarnings()), f.Queue.Warned()
	for _, warning := range warnings {
		if !slices.Contains(before, warning) {
			f.Context.Log.Warn(warning)
		}
	}
	f.Queue.SetWarnings(warnings)
}

// stopsTables reports whether a problem of one captured table stops only that table.
func (f *follower) stopsTables() bool {
	c := f.Selections[0].Options
	return c != nil && c.StopsTables && !f.SnapshotOnly
}

// keep returns the tables that pass a check, and the captured ones that are stopped because they do not. A table that appears while the
// job runs may still be waiting for its key or its grants. It only causes a warning.
func (f *follower) keep(all []*pgTable, check func(*pgTable) error) (kept []*pgTable, _ error) {
	for _, t := range all {
		switch err := check(t); {
		case err == nil:
			kept = append(kept, t)
		case !f.At.Lists(t.Of) || f.knows(t) && !f.stopsTables() || dbserver.Temporary(err):
			return nil, err
		case f.knows(t) && f.At.Captured[t.id()].QualifiedName == t.QualifiedName: // under another name, it counts as no longer selected
			t.problem, kept = err, append(kept, t)
			f.NoteUnfit(t.QualifiedName, err)
		default:
			if !errors.Is(err, errTableLocked) { // that is tried at each poll
				f.Context.Log.Warn("a new table matches the pattern, but cannot be captured yet", "table", t.String(), "reason", err)
			}
			f.NoteUnfit(t.QualifiedName, err)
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
func (f *follower) failureOf(t *pgTable) error {
	if failure := f.failures[t.OID]; failure.fingerprint == t.fingerprint() {
		return failure.err
	}
	delete(f.failures, t.OID)
	return nil
}

// tableFailed handles a permanent error of a query on a table of Capture. If the catalog has changed, as by a revoked grant, the next
// session adopts it and checks the table again. Otherwise the error is recorded so that the next session stops the table. If the
// configuration does not allow that, the error is returned.
func (f *follower) tableFailed(ctx context.Context, t *pgTable, failure error) error {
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
			fmt.Errorf("cannot read %s: %w; it is tried again when the table is altered or the job restarts", t.QualifiedName, failure),
			now.tables[at].fingerprint(),
		}
	}
	f.adopts = true
	return capture.ErrNewSession
}

// stop stops a table that has a problem, and returns its new entry in the position.
func (f *follower) stop(old *capture.Table, t *pgTable) *capture.Table {
	if !old.Stopped {
		f.Context.Log.Error("a table is stopped, and is copied again once the cause is removed", "table", t.String(), "reason", t.problem)
	}
	f.At.Stop(t.id())
	return f.At.Captured[t.id()]
}
