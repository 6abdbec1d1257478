package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// A transient table is one that was created and dropped before the job saw it in the catalog. A log gets its changes all the same. The
// Relation messages define it, and it lingers in the position like any dropped table.
//
// Those messages do not tell a partition from a table. Under its own name, a partition would escape the selection, the routes and the
// transforms of its table. So a relation is left out if it has the columns of a partitioned table.
//
// The log ignores privileges, and the grants of the table are gone. So it is also left out unless the user may read new tables by default.

// repackSchema has the copies that pg_repack makes of any table, whether that is selected or not.
const repackSchema = "repack"

const (
	// pgTransientQuery has a row if the relation $1 is gone, and no partitioned table can have had the columns $2. A column of such a table
	// that was added, altered or dropped since its creation may stand for any. The publication $3 must have had the relation from the start.
	// $4 is its schema.
	pgTransientQuery = `SELECT FROM pg_publication p LEFT JOIN pg_namespace n ON nspname = $4
		WHERE pubname = $3 AND (puballtables OR %s) AND (` + pgReadsNewTables + `)
		AND NOT EXISTS (SELECT FROM pg_class WHERE oid = $1::oid)
		AND NOT EXISTS (SELECT FROM pg_partitioned_table JOIN pg_attribute birth ON birth.attrelid = partrelid AND birth.attnum = -1
			JOIN pg_attribute a ON a.attrelid = partrelid AND a.attnum > 0 GROUP BY partrelid HAVING count(*) >= jsonb_array_length($2::jsonb)
			AND bool_and($2::jsonb ? a.attname::text OR a.attgenerated <> '' OR NOT a.xmin = birth.xmin))`
	pgPublishesSchemas = "EXISTS (SELECT FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = n.oid)"
	// pgReadsNewTables says whether the user may read any table. Default privileges depend on a table's owner, who is no longer known.
	pgReadsNewTables = `EXISTS (SELECT FROM pg_roles r
			WHERE rolname = current_user AND rolsuper OR rolname = 'pg_read_all_data' AND pg_has_role(r.oid, 'USAGE'))`
)

// admitTransient adds a new relation to the position if it is a transient table, and reports whether it is.
func (f *follower) admitTransient(ctx context.Context, oid uint64, d pgDescription) (bool, error) {
	if len(d.names) == 0 || d.Schema == repackSchema || f.fitsDroppedParent(d) {
		return false, nil
	}
	schemas := "false"
	if f.major() >= pgListsSince {
		schemas = pgPublishesSchemas
	}
	names, _ := json.Marshal(d.names) // strings cannot fail
	rows, err := f.query(ctx, fmt.Sprintf(pgTransientQuery, schemas), fmt.Sprint(oid), string(names), f.Publication, d.Schema)
	if err != nil || len(rows) == 0 {
		return false, err
	}
	end, err := f.logEnd(ctx)
	if err != nil {
		return false, err
	}
	return true, f.defineTransient(ctx, capture.Table{PostgresTable: capture.PostgresTable{OID: oid}, DroppedBy: end.Offset}, d)
}

// warnOfTransient warns if a relation that is not captured is a transient table, whose rows an archive would have kept.
func (f *follower) warnOfTransient(ctx context.Context, oid uint64, d pgDescription) error {
	of, schema := f.Selections[0], &capture.TableSchema{TableName: capture.TableName(d.QualifiedName), ID: oid}
	for i, logged := range d.columns {
		schema.Columns = append(schema.Columns, capture.ColumnSchema{ID: i + 1, Name: d.names[i]})
		if logged.inKey {
			schema.Key = append(schema.Key, i)
		}
	}
	if of.Options == nil || !of.Matches(d.QualifiedName) || !of.Options.OverwritesTable(schema) {
		return nil
	}
	if err := f.awaitVisible(ctx); err != nil {
		return err
	}
	rows, err := f.query(ctx, "SELECT FROM pg_class WHERE oid = $1::oid", fmt.Sprint(oid))
	if err == nil && len(rows) == 0 {
		f.NoteMissed(d.QualifiedName, schema, f.committed)
	}
	return err
}

// fitsDroppedParent reports whether a captured partitioned table that is gone has had most of the columns of a description.
func (f *follower) fitsDroppedParent(d pgDescription) bool {
	for _, t := range f.At.Captured {
		if !t.Partitioned || t.DroppedBy == 0 {
			continue
		}
		others := slices.DeleteFunc(slices.Clone(d.names), func(name string) bool { return t.Attributes[name].Number != 0 })
		if 2*len(others) <= len(d.names) {
			return true
		}
	}
	return false
}

// defineTransient gives the entry of a transient table the definition of a description, and emits that if it is new. Columns are
// identified by their names. With REPLICA IDENTITY FULL, the description does not have the key.
func (f *follower) defineTransient(ctx context.Context, entry capture.Table, d pgDescription) error {
	schema, attributes := &capture.TableSchema{TableName: capture.TableName(d.QualifiedName), ID: entry.OID}, map[string]capture.Attribute{}
	for i, logged := range d.columns {
		declared, err := f.typeName(ctx, logged)
		if err != nil {
			return err
		}
		name, inKey := d.names[i], logged.inKey && d.identity != 'f'
		number := entry.Attributes[name].Number
		if number == 0 {
			entry.Numbers++
			number = entry.Numbers
		}
		attributes[name] = capture.Attribute{Number: number, Type: logged.typ, Modifier: logged.modifier}
		schema.Columns = append(schema.Columns, capture.ColumnSchema{ID: int(number), Name: name, Type: declared, NotNull: inKey})
		if inKey {
			schema.Key = append(schema.Key, i)
		}
	}
	previous := entry.Definition
	if reflect.DeepEqual(schema, previous) {
		return nil
	}
	entry.QualifiedName, entry.Definition, entry.Attributes, entry.Transient = d.QualifiedName, schema, attributes, true
	t := f.tableOf(&entry)
	f.At.Capture(t.id(), entry)
	f.tables[t.OID] = []*pgTable{t}
	f.planAdoption(t.id())
	f.Push(capture.Item{Kind: capture.EventSchema, From: &t.RowOrigin, Previous: previous})
	return nil
}

func (f *follower) isTransient(oid uint64) bool {
	return f.tables[oid] != nil && f.At.Captured[f.tables[oid][0].id()].Transient
}

// describeTransient handles a Relation message of a transient table. The message becomes the table's definition, since the catalog has
// none.
func (f *follower) describeTransient(ctx context.Context, oid uint64, d pgDescription) error {
	f.relations[oid] = nil
	if !f.Selections[0].Matches(d.QualifiedName) || len(d.names) == 0 {
		return nil
	}
	t := f.tables[oid][0]
	if !f.skips(t) {
		if err := f.defineTransient(ctx, *f.At.Captured[t.id()], d); err != nil {
			return err
		}
		t = f.tables[oid][0]
	}
	f.relations[oid] = []pgRelation{{oid: oid, table: t, names: d.names, places: tuplePlaces(t.Of.Columns, d.names), logged: d.columns}}
	return nil
}
