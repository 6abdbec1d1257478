package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file is the dry run of Capture. It lists the selected tables, and the problems with them, the server or the user's privileges that
// a job would meet. It creates neither a slot nor a publication.

// Describe implements capture.Backend.
func (Backend) Describe(ctx context.Context, r *capture.Reader) (plan capture.CapturePlan, err error) {
	err = inspect(ctx, r, "describe the tables", func(ctx context.Context, f *follower) error {
		catalog, err := f.stableCatalog(ctx)
		if err != nil {
			return err
		}
		plan = capture.CapturePlan{Problems: r.Selections[0].Options.Missing(namesOfTables(catalog.tables))}
		if len(catalog.tables) == 0 && plan.Problems == nil {
			plan.Problems = append(plan.Problems, capture.ErrNothingSelected)
		}
		var fit []*pgTable
		for _, t := range catalog.tables {
			problem := f.checkTable(t)
			plan.Tables, plan.Problems = append(plan.Tables, t.Definition), append(plan.Problems, problem)
			if problem == nil {
				fit = append(fit, t)
			}
		}
		if err := f.checkSynchronous(ctx); err != nil {
			return err
		}
		plan.Warnings = append(f.warningsOf(fit), f.serverWarnings()...)
		server, err := f.serverProblems(ctx)
		if err != nil {
			return err
		}
		rights, err := f.rightsProblems(ctx, &catalog)
		plan.Problems = slices.DeleteFunc(slices.Concat(server, plan.Problems, rights), func(err error) bool { return err == nil })
		return err
	})
	return plan, err
}

// pgServerQuery returns what serverProblems checks. $1 is the slot. Amazon RDS grants replication through a role.
const pgServerQuery = `SELECT current_setting('wal_level'),
		(SELECT rolsuper OR rolreplication FROM pg_roles WHERE rolname = current_user)
			OR EXISTS (SELECT FROM pg_roles WHERE rolname = 'rds_replication' AND pg_has_role(oid, 'MEMBER')),
		slot_name IS NULL AND (SELECT count(*) FROM pg_replication_slots) >= current_setting('max_replication_slots')::int,
		slot_name IS NOT NULL AND (plugin IS DISTINCT FROM 'pgoutput' OR database <> current_database()),
		to_jsonb(s) ->> 'wal_status' = 'lost', active_pid
	FROM (SELECT) one LEFT JOIN pg_replication_slots s ON slot_name = $1`

func (f *follower) serverProblems(ctx context.Context) (problems []error, _ error) {
	if f.SnapshotOnly {
		return nil, nil
	}
	rows, err := f.query(ctx, pgServerQuery, f.Slot)
	if err != nil {
		return nil, err
	}
	row := rows[0]
	if *row[0] != "logical" {
		problems = append(problems, fmt.Errorf("the server's wal_level is %s: run ALTER SYSTEM SET wal_level = logical, and restart it", *row[0]))
	}
	if !isTrue(row[1]) {
		problems = append(problems, fmt.Errorf("the user may not replicate: run ALTER ROLE %s REPLICATION", f.user()))
	}
	switch {
	case isTrue(row[2]):
		problems = append(problems, errors.New("the server has no free replication slot: drop one that is unused with "+
			"pg_drop_replication_slot, or raise max_replication_slots"))
	case isTrue(row[3]):
		problems = append(problems, fmt.Errorf("the slot %s belongs to another database, or does not use pgoutput: choose another name", f.Slot))
	case isTrue(row[4]):
		if !f.renewsSlot() {
			problems = append(problems, f.errSlotLost())
		}
	case row[5] != nil:
		problems = append(problems, capture.SlotInUseError(slotInUse(f.Slot, *row[5])))
	}
	problem, err := f.standbyProblem(ctx)
	if problem != nil {
		problems = append(problems, problem)
	}
	return problems, err
}

// pgRightsQuery says for each table whether the user may publish it in $2.
const pgRightsQuery = `SELECT oid, pg_has_role(relowner, 'USAGE') AND COALESCE(
		(SELECT pg_has_role(pubowner, 'USAGE') FROM pg_publication WHERE pubname = $2), has_database_privilege(current_database(), 'CREATE'))
	FROM pg_class WHERE oid = ANY ($1::oid[])`

// rightsProblems checks that the tables can be published.
func (f *follower) rightsProblems(ctx context.Context, c *pgCatalog) (problems []error, _ error) {
	if f.SnapshotOnly {
		return nil, nil
	}
	// No advice publishes a table with another problem than its grants: without a replica identity, it would then refuse updates.
	var unpublished []*pgTable
	var oids []uint64
	for _, t := range c.tables {
		granted := *t
		granted.readable, granted.denied, granted.SomeColumns, granted.secured = true, nil, false, false
		if !t.published && f.checkTable(&granted) == nil {
			unpublished, oids = append(unpublished, t), append(oids, t.OID)
		}
	}
	publishable := map[uint64]bool{}
	err := f.each(ctx, pgRightsQuery, []string{oidArray(oids), f.Publication}, func(row []*string) bool {
		publishable[dbserver.ToNumber(row[0])] = isTrue(row[1])
		return true
	})
	switch create := f.createStatement(unpublished); {
	case c.publication.exists() && !c.publication.complete:
		problems = append(problems, f.errIncomplete())
	case c.publication.exists():
	case slices.ContainsFunc(unpublished, func(t *pgTable) bool { return !publishable[t.OID] }):
		return []error{errors.New("the user may not publish the tables: let their owner run " + create)}, err
	case len(unpublished) > 0:
		return []error{f.mayAlter(c, create)}, err
	}
	for _, t := range unpublished {
		if publishable[t.OID] {
			problems = append(problems, cmp.Or(f.mayPublish(t), f.mayAlter(c, f.addStatement(t))))
		} else {
			problems = append(problems, fmt.Errorf("the user may not publish %s: let its owner run %s", t.QualifiedName, f.addStatement(t)))
		}
	}
	return problems, err
}
