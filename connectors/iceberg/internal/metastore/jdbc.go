package metastore

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/jdbc"
)

// JDBC keeps a catalog in two tables of PostgreSQL or MySQL.
type JDBC struct {
	Server jdbc.Config
	// Catalog tells apart the catalogs that share the tables.
	Catalog, Warehouse string
	// Namespace has the databases.
	Namespace []string
	// NoInit forbids creating the two tables.
	NoInit bool

	db *database.DB
	// typed says that iceberg_tables has the column iceberg_type, and so may have views.
	typed bool
}

var jdbcTables = [][2]string{
	{"iceberg_tables", `catalog_name VARCHAR(255) NOT NULL, table_namespace VARCHAR(255) NOT NULL, table_name VARCHAR(255) NOT NULL,
		metadata_location VARCHAR(1000), previous_metadata_location VARCHAR(1000), iceberg_type VARCHAR(5),
		PRIMARY KEY (catalog_name, table_namespace, table_name)`},
	{"iceberg_namespace_properties", `catalog_name VARCHAR(255) NOT NULL, namespace VARCHAR(255) NOT NULL, property_key VARCHAR(255),
		property_value VARCHAR(1000), PRIMARY KEY (catalog_name, namespace, property_key)`},
}

// Close implements Store.
func (j *JDBC) Close() {
	if j.db != nil {
		_ = j.db.Close() // nothing is pending
		j.db = nil
	}
}

func (j *JDBC) open(ctx context.Context) (err error) {
	if j.db != nil {
		return nil
	}
	if j.db, err = j.Server.Connect(); err != nil {
		return connectors.Permanent(err)
	}
	j.db.SetConnMaxIdleTime(10 * time.Second) // every subtask has a Store, and most use it rarely
	for _, table := range jdbcTables {
		// Asking first spares a reader the right to create tables.
		if err = j.inspect(ctx, table[0]); connectors.IsPermanent(err) && !j.NoInit {
			_, refused := j.exec(ctx, "CREATE TABLE IF NOT EXISTS "+table[0]+" ("+table[1]+")")
			if err = j.inspect(ctx, table[0]); err != nil { // or somebody else was faster
				err = cmp.Or(refused, err)
			}
		}
		if err != nil {
			j.Close()
			return err
		}
	}
	return nil
}

func (j *JDBC) inspect(ctx context.Context, table string) error {
	return j.run(ctx, "SELECT * FROM "+table+" WHERE 1 = 0", func(ctx context.Context, statement string) error {
		rows, err := j.db.QueryContext(ctx, statement)
		if err != nil {
			return err
		}
		columns, err := rows.Columns()
		j.typed = j.typed || slices.Contains(columns, "iceberg_type")
		return errors.Join(err, rows.Close())
	})
}

// noViews stands in a statement for the condition that excludes views.
const noViews = " AND {no views}"

// run completes a statement, which has ? for its parameters.
func (j *JDBC) run(ctx context.Context, statement string, f func(ctx context.Context, statement string) error) error {
	if err := j.open(ctx); err != nil {
		return err
	}
	condition := ""
	if j.typed {
		condition = " AND (iceberg_type = 'TABLE' OR iceberg_type IS NULL)"
	}
	parts := strings.Split(strings.Replace(statement, noViews, condition, 1), "?")
	for i := range parts[1:] {
		parts[i] += j.db.Place(i + 1)
	}
	return j.db.Again(ctx, "the JDBC catalog", func(ctx context.Context) error {
		return j.db.InTime(ctx, 0, func(ctx context.Context) error { return f(ctx, strings.Join(parts, "")) })
	})
}

func (j *JDBC) exec(ctx context.Context, statement string, args ...any) (changed int64, err error) {
	err = j.run(ctx, statement, func(ctx context.Context, statement string) error {
		result, err := j.db.ExecContext(ctx, statement, args...)
		if err == nil {
			changed, err = result.RowsAffected()
		}
		return err
	})
	return changed, err
}

// change is exec that returns ifNone if no row has changed.
func (j *JDBC) change(ctx context.Context, ifNone error, statement string, args ...any) error {
	if changed, err := j.exec(ctx, statement, args...); err != nil || changed == 0 {
		return cmp.Or(err, ifNone)
	}
	return nil
}

func (j *JDBC) query(ctx context.Context, statement string, args ...any) (values []string, err error) {
	err = j.run(ctx, statement, func(ctx context.Context, statement string) error {
		rows, err := j.db.QueryContext(ctx, statement, args...)
		if err != nil {
			return err
		}
		defer rows.Close()
		for values = nil; rows.Next(); {
			var v sql.NullString
			if err := rows.Scan(&v); err != nil {
				return err
			}
			values = append(values, v.String)
		}
		return rows.Err()
	})
	return values, err
}

func (j *JDBC) namespace(name string) string {
	return strings.Join(append(slices.Clip(j.Namespace), name), ".")
}

const (
	inNamespace         = " WHERE catalog_name = ? AND table_namespace = ?"
	atTable             = inNamespace + " AND table_name = ?" + noViews
	namespaceProperties = " FROM iceberg_namespace_properties WHERE catalog_name = ? AND namespace = ?"
)

// Databases implements Store. A nested namespace has dots in its name.
func (j *JDBC) Databases(ctx context.Context) (names []string, err error) {
	all, err := j.query(ctx, "SELECT table_namespace FROM iceberg_tables WHERE catalog_name = ? "+
		"UNION SELECT namespace FROM iceberg_namespace_properties WHERE catalog_name = ?", j.Catalog, j.Catalog)
	for _, namespace := range all {
		if name, ok := strings.CutPrefix(namespace, j.namespace("")); ok && name != "" {
			names = append(names, name)
		}
	}
	return names, err
}

// CreateDatabase implements Store.
func (j *JDBC) CreateDatabase(ctx context.Context, name string, properties map[string]string) error {
	statement := "INSERT INTO iceberg_namespace_properties (catalog_name, namespace, property_key, property_value) VALUES (?, ?, ?, ?)"
	args := []any{j.Catalog, j.namespace(name), "exists", "true"}
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		statement, args = statement+", (?, ?, ?, ?)", append(args, j.Catalog, j.namespace(name), key, properties[key])
	}
	_, err := j.exec(ctx, statement, args...)
	if connectors.IsPermanent(err) {
		if all, failed := j.Databases(ctx); failed != nil || slices.Contains(all, name) {
			return cmp.Or(failed, ErrExist)
		}
	}
	return err
}

// DropDatabase implements Store.
func (j *JDBC) DropDatabase(ctx context.Context, name string) error {
	if left, err := j.query(ctx, "SELECT table_name FROM iceberg_tables"+inNamespace, j.Catalog, j.namespace(name)); err != nil {
		return err
	} else if len(left) > 0 {
		return fmt.Errorf("it is not empty: it has %s", left[0])
	}
	// A namespace that only its tables had has no row.
	return j.change(ctx, nil, "DELETE"+namespaceProperties, j.Catalog, j.namespace(name))
}

// Directory implements Store.
func (j *JDBC) Directory(ctx context.Context, name string) (string, error) {
	own, err := j.query(ctx, "SELECT property_value"+namespaceProperties+" AND property_key = 'location'", j.Catalog, j.namespace(name))
	return cmp.Or(append(own, below(j.Warehouse, strings.ReplaceAll(j.namespace(name), ".", "/")))...), err
}

// Tables implements Store.
func (j *JDBC) Tables(ctx context.Context, name string) ([]string, error) {
	return j.query(ctx, "SELECT table_name FROM iceberg_tables"+inNamespace+noViews, j.Catalog, j.namespace(name))
}

// Metadata implements Store.
func (j *JDBC) Metadata(ctx context.Context, n Name) (string, error) {
	switch found, err := j.query(ctx, "SELECT metadata_location FROM iceberg_tables"+atTable, j.Catalog, j.namespace(n.Database), n.Table); {
	case err != nil || len(found) == 0:
		return "", cmp.Or(err, fmt.Errorf("%w under the catalog name %s", ErrNotExist, j.Catalog))
	case found[0] == "":
		return "", errNotIceberg
	default:
		return found[0], nil
	}
}

// Create implements Store.
func (j *JDBC) Create(ctx context.Context, e Entry) error {
	if err := j.open(ctx); err != nil {
		return err
	}
	rest := ") VALUES (?, ?, ?, ?)"
	if j.typed {
		rest = ", iceberg_type) VALUES (?, ?, ?, ?, 'TABLE')"
	}
	_, err := j.exec(ctx, "INSERT INTO iceberg_tables (catalog_name, table_namespace, table_name, metadata_location"+rest,
		j.Catalog, j.namespace(e.Database), e.Table, e.Metadata)
	return j.orExists(ctx, e.Name, err)
}

// orExists explains the refusal to add a name.
func (j *JDBC) orExists(ctx context.Context, n Name, err error) error {
	if connectors.IsPermanent(err) {
		if _, failed := j.Metadata(ctx, n); !errors.Is(failed, ErrNotExist) {
			return cmp.Or(failed, ErrExist)
		}
	}
	return err
}

// Swap implements Store.
func (j *JDBC) Swap(ctx context.Context, e Entry) error {
	const update = "UPDATE iceberg_tables SET metadata_location = ?, previous_metadata_location = ?" + atTable + " AND metadata_location = ?"
	return j.change(ctx, ErrConflict, update, e.Metadata, e.Previous, j.Catalog, j.namespace(e.Database), e.Table, e.Previous)
}

// Rename implements Store.
func (j *JDBC) Rename(ctx context.Context, from, to Name, _ bool) error {
	if all, err := j.Databases(ctx); !slices.Contains(all, to.Database) {
		return cmp.Or(err, fmt.Errorf("database %s: %w", to.Database, ErrNotExist))
	}
	return j.orExists(ctx, to, j.change(ctx, ErrNotExist, "UPDATE iceberg_tables SET table_namespace = ?, table_name = ?"+atTable,
		j.namespace(to.Database), to.Table, j.Catalog, j.namespace(from.Database), from.Table))
}

// Drop implements Store.
func (j *JDBC) Drop(ctx context.Context, n Name) error {
	return j.change(ctx, ErrNotExist, "DELETE FROM iceberg_tables"+atTable, j.Catalog, j.namespace(n.Database), n.Table)
}
