package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file finds DDL that was undone between two polls of the catalog, for the sources whose consumers keep a copy of a table: a
// partition that came and went, and a column's name that belonged to another column for a while. Such DDL matters only if rows were
// logged or read meanwhile, so the checks run for each Relation message, and after each page of a snapshot.

// pgIsRecent says whether the catalog row with the alias r may be newer than the changes that the slot $1 has yet to send. The age of a
// frozen row may have wrapped around.
const pgIsRecent = `COALESCE(age(r.xmin) BETWEEN 0 AND (SELECT age(catalog_xmin) FROM pg_replication_slots WHERE slot_name = $1), true)`

const (
	// pgFormerPartitionQuery has a row if the relation $2 may have been a partition of the table $3, when it had the columns $4. It must
	// be gone or recently altered, as by DETACH, and must have had all older columns of that table. The row has its version.
	pgFormerPartitionQuery = `SELECT COALESCE((SELECT xmin::text FROM pg_class WHERE oid = $2::oid), '')
		WHERE NOT EXISTS (SELECT FROM pg_class r WHERE oid = $2::oid AND NOT ` + pgIsRecent + `)
		AND NOT EXISTS (SELECT FROM pg_attribute r WHERE attrelid = $3::oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
			AND NOT $4::jsonb ? attname::text AND NOT ` + pgIsRecent + `)`
	// pgAttributesQuery returns the fields of pgAttribute for the relation $2.
	pgAttributesQuery = `SELECT attname, xmin, attisdropped, attgenerated <> '', ` + pgIsRecent + `
		FROM pg_attribute r WHERE attrelid = $2::oid AND attnum > 0 ORDER BY attnum`
	// pgNumbersQuery returns the columns of the table $1 with their numbers, and the partitions that its members $2 lack with the number 0.
	pgNumbersQuery = `SELECT attname::text, attnum FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped
		UNION ALL SELECT '', 0 FROM pg_inherits WHERE inhparent = ANY ($2::oid[]) AND inhrelid <> ALL ($2::oid[])`
)

// pgAttribute is a row of pg_attribute. recent is pgIsRecent.
type pgAttribute struct {
	name, version              string
	dropped, generated, recent bool
}

// pgDoubt is a version of a relation or of its column, for which a table has been read again.
type pgDoubt struct {
	table           string
	relation        uint64
	column, version string
}

// unlessRearranged ends the session if a table has a partition that the position lacks, or if the name of a selected column has passed to
// another. The next session records that, and so notices when it is undone.
func (f *follower) unlessRearranged(ctx context.Context, t *pgTable) error {
	if !t.Of.Reloads {
		return nil
	}
	rows, err := f.query(ctx, pgNumbersQuery, fmt.Sprint(t.OID), oidArray(t.members()))
	for _, row := range rows {
		known, selected := t.Attributes[*row[0]]
		if number := dbserver.ToNumber(row[1]); number == 0 || selected && number != known.Number {
			return capture.ErrNewSession
		}
	}
	return err
}

// checkFormerPartition handles a relation of the log that is not captured. It reads the tables again of which that may have been a
// partition, because a snapshot may have its rows. With publish_via_partition_root, its changes also arrive as those of the table.
func (f *follower) checkFormerPartition(ctx context.Context, oid uint64, d pgDescription) error {
	for _, id := range f.At.CapturedIDs() {
		if !f.At.Captured[id].Partitioned {
			continue
		}
		t := f.pendingTable(&capture.Snapshot{Table: id})
		if !t.Of.Reloads || f.awaitsNewCopy(t) {
			continue
		}
		names, _ := json.Marshal(slices.Concat([]string{""}, d.names, t.withheld)) // strings cannot fail
		rows, err := f.query(ctx, pgFormerPartitionQuery, f.Slot, fmt.Sprint(oid), fmt.Sprint(t.OID), string(names))
		if err == nil && len(rows) > 0 {
			err = f.readAgainOnce(ctx, t, pgDoubt{table: id, relation: oid, version: *rows[0][0]}, d.String()+" may have been its partition")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkColumnNames reads a table again if a selected name may stand for another column in the description of the table or a partition.
func (f *follower) checkColumnNames(ctx context.Context, t *pgTable, oid uint64, d pgDescription) error {
	if f.awaitsNewCopy(t) {
		return nil
	}
	if err := f.awaitVisible(ctx); err != nil {
		return err
	}
	rows, err := f.query(ctx, pgAttributesQuery, f.Slot, fmt.Sprint(oid))
	if err != nil {
		return err
	}
	var attributes []pgAttribute
	logged := slices.Clone(d.names)
	for _, row := range rows {
		a := pgAttribute{*row[0], *row[1], isTrue(row[2]), isTrue(row[3]), isTrue(row[4])}
		if !a.dropped && (a.generated || slices.Contains(t.withheld, a.name)) { // the publication decides whether it is logged
			logged = slices.DeleteFunc(logged, func(name string) bool { return name == a.name })
		} else if !a.dropped || a.recent {
			attributes = append(attributes, a)
		}
	}
	for i, a := range attributes {
		if slices.Contains(t.Of.Columns, a.name) && mayBeAnother(attributes, i, logged) {
			doubt := pgDoubt{t.id(), oid, a.name, a.version}
			return f.readAgainOnce(ctx, t, doubt, "the name "+a.name+" may have belonged to another of its columns")
		}
	}
	return nil
}

// mayBeAnother reports whether the name of attributes[i] may stand for another column among the logged names. Both lists are in the order
// of the columns' numbers, and attributes includes the columns that were recently dropped.
//
// A column that has lost its name and got it back is recent. Its place among the logged names follows from the columns before it, unless
// one of those has been dropped. In that case, only a list that no later DDL can have restored counts as proof.
func mayBeAnother(attributes []pgAttribute, i int, logged []string) bool {
	at := slices.Index(logged, attributes[i].name)
	if at < 0 || !attributes[i].recent {
		return false
	}
	if !slices.ContainsFunc(attributes[:i], func(a pgAttribute) bool { return a.dropped }) {
		return at != i
	}
	var present []string
	for _, a := range attributes {
		if !a.dropped {
			present = append(present, a.name)
		}
	}
	return !slices.Equal(present, logged) || slices.ContainsFunc(attributes[i+1:], func(a pgAttribute) bool { return a.recent && !a.dropped })
}

// awaitsNewCopy reports whether the consumer has no rows of a table, and gets none before a snapshot that has not begun.
func (f *follower) awaitsNewCopy(t *pgTable) bool {
	return f.At.Queued(t.id()) && (t.Of.Keyless || f.At.AwaitsFirst(t.id()))
}

// readAgainOnce is readAgain, unless that was done for the same doubt. A version stays recent for some time after the new snapshot.
func (f *follower) readAgainOnce(ctx context.Context, t *pgTable, doubt pgDoubt, why string) error {
	if f.doubts[doubt] {
		return nil
	}
	err := f.readAgain(ctx, t, why)
	f.doubts[doubt] = err == nil
	return err
}
