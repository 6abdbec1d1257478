package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file creates the publication, adds the selected tables to it, and removes those that are no longer selected. Where the job may not
// do so, the error names the statement for an administrator to run.

// pgLockTimeout bounds the wait of ALTER PUBLICATION for a table's lock, during which no change is read.
const pgLockTimeout = "SET LOCAL lock_timeout = '1s'"

var errTableLocked = errors.New("the table is locked, as by a migration, and is published when that has ended")

func (f *follower) publishMode() capture.PublishMode {
	if c := f.Selections[0].Options; c != nil {
		return c.Publish
	}
	return capture.PublishOwn
}

// publishAll returns the tables that are published. All of them must have been checked, because a published table without a replica
// identity refuses updates. If it reports a change of the publication, the catalog must be read again.
func (f *follower) publishAll(ctx context.Context, c *pgCatalog, tables []*pgTable) (_ []*pgTable, changed bool, err error) {
	if !c.publication.exists() && f.At.LSN == 0 {
		return nil, true, f.createPublication(ctx, c, tables)
	}
	if !c.publication.complete {
		return nil, false, f.errIncomplete()
	}
	added := map[uint64]bool{}
	tables, err = f.keep(tables, func(t *pgTable) error {
		if t.published || t.problem != nil || added[t.OID] {
			return nil
		}
		if err := cmp.Or(f.mayPublish(t), f.mayAlter(c, f.addStatement(t))); err != nil {
			return t.Of.Blame(err)
		}
		if err := f.publish(ctx, t); err != nil {
			return t.Of.Blame(err)
		}
		added[t.OID] = true
		// After decoding a transaction that is writing to it now, older minor releases take the table for unpublished until the
		// connection ends. Such a transaction must commit before the session that follows the table's snapshot.
		if f.Turns.All && f.At.Lists(t.Of) { // that snapshot waits for it
			return nil
		}
		return f.awaitWriters(ctx, t)
	})
	return tables, len(added) > 0, err
}

// publish adds a table to the publication. One that Capture finds while it runs does not hold up the others if it is locked.
func (f *follower) publish(ctx context.Context, t *pgTable) error {
	statements, waits := []string{f.addStatement(t)}, t.Of.Options == nil || !f.At.Lists(t.Of)
	if !waits {
		statements = slices.Insert(statements, 0, pgLockTimeout)
	}
	err := f.inTransaction(ctx, statements...)
	if lockTimedOut(err) && !waits {
		f.publishDue = true
		return errTableLocked
	}
	return explainRefusal(err, f.addStatement(t))
}

func lockTimedOut(err error) bool {
	pg, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pg.Code == "55P03"
}

// explainRefusal makes the server's refusal to change the publication permanent, and names the statement for somebody who may run it.
func explainRefusal(err error, statement string) error {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && (dbserver.ReadOnly(err) || !dbserver.Temporary(err)) {
		return fmt.Errorf("%s: let the owner of the tables run %s", pg.Message, statement)
	}
	return err
}

// inTransaction executes all statements, or none.
func (f *follower) inTransaction(ctx context.Context, statements ...string) error {
	err := f.execute(ctx, slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"})...)
	if errors.As(err, new(*pgconn.PgError)) && !f.db.IsClosed() {
		return cmp.Or(f.execute(ctx, "ROLLBACK"), err)
	}
	return err
}

// errIncomplete returns the error for a publication that is missing, or omits some kind of change. For a Capture with state the error is
// temporary, because the publication may be about to return.
func (f *follower) errIncomplete() error {
	problem := "the publication " + f.Publication + " is gone, or leaves out inserts, updates or deletes: "
	switch {
	case f.At.LSN == 0:
		return fmt.Errorf("%srun ALTER PUBLICATION %s SET (publish = 'insert, update, delete, truncate')", problem,
			dbserver.Enclose(`"`, f.Publication))
	case f.Selections[0].Options != nil:
		return errSlotBusy(problem + "restore it, and the job copies its tables again")
	}
	return errors.New(problem + "drop it and the slot, and start the job without its state")
}

func (f *follower) addStatement(t *pgTable) string {
	return "ALTER PUBLICATION " + dbserver.Enclose(`"`, f.Publication) + " ADD TABLE " + t.toPublish()
}

// createStatement creates the publication. With publish_via_partition_root, the log would leave out the TRUNCATE of a partition.
func (f *follower) createStatement(tables []*pgTable) string {
	var names []string
	for _, t := range tables {
		names = append(names, t.toPublish())
	}
	slices.Sort(names)
	text := "CREATE PUBLICATION " + dbserver.Enclose(`"`, f.Publication) + " FOR TABLE " + strings.Join(slices.Compact(names), ", ")
	if f.major() >= pgGeneratedSince {
		text += " WITH (publish_generated_columns = stored)"
	}
	return text
}

// createPublication also records in the publication's comment what DropSlot may drop.
func (f *follower) createPublication(ctx context.Context, c *pgCatalog, tables []*pgTable) error {
	create := f.createStatement(tables)
	if err := f.mayAlter(c, create); err != nil {
		return err
	}
	slots, err := f.query(ctx, "SELECT FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	if err != nil {
		return err
	}
	f.At.Reading = c.reading.CatalogReading // the next reading finds the new entries before the statistics count them
	comment := madePublication
	if len(slots) == 0 {
		comment = madeWithSlot + f.Slot
	}
	return explainRefusal(f.inTransaction(ctx, create, "COMMENT ON PUBLICATION "+dbserver.Enclose(`"`, f.Publication)+" IS '"+comment+"'"),
		create)
}

// mayAlter refuses a statement that creates or alters the publication, if the configuration or the server rules that out.
func (f *follower) mayAlter(c *pgCatalog, statement string) error {
	switch {
	case f.publishMode() == capture.PublishNever:
		return errors.New("the job is configured not to create or alter its publication: run " + statement)
	case c.publication.standby:
		return errors.New("the server is a standby, which cannot create or alter a publication: on the primary, run " + statement)
	}
	return nil
}

// mayPublish refuses to add a table to a publication that has lost it, or that the user or another source manages.
func (f *follower) mayPublish(t *pgTable) error {
	switch {
	case f.knows(t) && t.Of.Options != nil:
		return fmt.Errorf("%s was removed from the publication %s, so changes are missing: to have it copied again, run %s",
			t.QualifiedName, f.Publication, f.addStatement(t))
	case f.knows(t):
		return fmt.Errorf("%s was removed from the publication %s, so changes may be missing: drop the slot and the publication, "+
			"empty the sink, and start the job without its state", t.QualifiedName, f.Publication)
	case !t.Of.ByPattern() && t.Of.Member == "" || f.Publication != f.Slot && f.publishMode() == capture.PublishOwn:
		return fmt.Errorf("the publication %s does not have the changes of %s: give each job a slot and a publication of its own, "+
			"or run %s", f.Publication, t.QualifiedName, f.addStatement(t))
	}
	return nil
}

// pgUnselectedQuery returns the tables in the publication $1 that are not among $2. It spares the entries that somebody has given a
// column list or a row filter.
const pgUnselectedQuery = `SELECT prrelid::regclass FROM pg_publication_rel r WHERE prpubid = $1::oid AND prrelid <> ALL ($2::oid[])
	AND to_jsonb(r) ->> 'prattrs' IS NULL AND to_jsonb(r) ->> 'prqual' IS NULL`

// unpublishUnselected removes the tables that Capture no longer selects from the publication that it has made, because a published table
// refuses updates whenever it has no key. It waits for a completed checkpoint without them, since a restored job would need their changes.
func (f *follower) unpublishUnselected(ctx context.Context, c *pgCatalog) error {
	if f.tidyAfter == 0 || f.Durable.Load() <= f.tidyAfter {
		return nil
	}
	f.tidyAfter = 0
	if !c.publication.made || f.Publication != f.Slot || f.mayAlter(c, "") != nil {
		return nil
	}
	var selected []uint64
	for _, t := range c.tables {
		selected = append(selected, t.members()...)
	}
	rows, err := f.query(ctx, pgUnselectedQuery, fmt.Sprint(c.publication.oid), oidArray(selected))
	for _, row := range rows {
		statement := "ALTER PUBLICATION " + dbserver.Enclose(`"`, f.Publication) + " DROP TABLE ONLY " + *row[0]
		switch err := f.inTransaction(ctx, pgLockTimeout, statement); {
		case err == nil:
			f.Context.Log.Info("a table that is no longer selected was removed from the publication", "table", *row[0])
		case lockTimedOut(err): // the next poll continues
			f.tidyAfter = f.At.LSN
			return nil
		case dbserver.Temporary(err) && !dbserver.ReadOnly(err):
			return err
		default:
			f.Context.Log.Warn("a table that is no longer selected stays in the publication", "reason", explainRefusal(err, statement))
		}
	}
	return err
}
