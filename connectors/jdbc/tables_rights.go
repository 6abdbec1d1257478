package jdbc

import (
	"context"
	"fmt"

	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// MissingRights returns an error for each privilege that the user lacks to create or write some targets and the table of entries.
// It changes nothing. It is for package pipeline.
func (s *tablesServer) MissingRights(ctx context.Context, targets []replica.Name) (missing []error, _ error) {
	db, err := s.Server.Open()
	if err != nil {
		return nil, err
	}
	defer db.Close() // it has only read
	st := &store{tablesServer: s, db: db}
	lacks := st.postgresLacks
	if db.IsMySQL() {
		lacks = st.mysqlLacks
	}
	for _, name := range append([]replica.Name{{Table: journal.Table}}, targets...) {
		var grant string
		if err := db.InTime(ctx, 0, func(ctx context.Context) (err error) {
			grant, err = lacks(ctx, s.Place(name))
			return err
		}); err != nil {
			return missing, fmt.Errorf("cannot check the privileges for %s in %s: %w", s.Place(name), s, err)
		}
		if grant != "" {
			missing = append(missing, fmt.Errorf("the sink's user may not create or write its tables: run GRANT %s", grant))
		}
	}
	return missing, nil
}

// pgGrantQuery returns the rest of the GRANT that the user needs for the table $2 in the schema $1, or an empty string.
const pgGrantQuery = `SELECT COALESCE(CASE
		WHEN n.oid IS NULL THEN CASE WHEN NOT has_database_privilege(current_database(), 'CREATE')
			THEN format('CREATE ON DATABASE %I', current_database()) END
		WHEN c.oid IS NULL AND NOT (has_schema_privilege(n.oid, 'USAGE') AND has_schema_privilege(n.oid, 'CREATE'))
			THEN format('USAGE, CREATE ON SCHEMA %I', nspname)
		WHEN NOT has_schema_privilege(n.oid, 'USAGE') THEN format('USAGE ON SCHEMA %I', nspname)
		WHEN NOT (has_any_column_privilege(c.oid, 'SELECT') AND has_any_column_privilege(c.oid, 'INSERT')
			AND has_any_column_privilege(c.oid, 'UPDATE') AND has_table_privilege(c.oid, 'DELETE'))
			THEN format('SELECT, INSERT, UPDATE, DELETE ON %I.%I', nspname, relname)
		END || format(' TO %I', current_user), '')
	FROM (SELECT) one LEFT JOIN pg_namespace n ON nspname = $1::text LEFT JOIN pg_class c ON relnamespace = n.oid AND relname = $2::text`

func (s *store) postgresLacks(ctx context.Context, name replica.Name) (grant string, err error) {
	err = s.db.QueryRowContext(ctx, pgGrantQuery, name.Database, name.Table).Scan(&grant)
	return grant, err
}

// mysqlLacks prepares statements without running them, because the catalog does not show the privileges that come from roles.
// The server checks privileges before it looks for the table, so other errors than a denial say nothing.
func (s *store) mysqlLacks(ctx context.Context, name replica.Name) (grant string, err error) {
	stored, err := s.Describe(ctx, name)
	if err != nil && !dbserver.LacksPrivilege(err) {
		return "", err
	}
	table, privileges := s.quoted(name), "SELECT, INSERT, UPDATE, DELETE"
	probes := []string{"SELECT * FROM " + table, "INSERT INTO " + table + " VALUES () ON DUPLICATE KEY UPDATE c = 0", "DELETE FROM " + table}
	if stored == nil {
		probes, privileges = append(probes, "CREATE TABLE "+table+" (c INT)"), "CREATE, "+privileges
	}
	for _, text := range probes {
		statement, err := s.db.PrepareContext(ctx, text)
		if err == nil {
			_ = statement.Close() // the connection is closed next
		} else if dbserver.LacksPrivilege(err) && !dbserver.IsMySQLError(err, dbserver.ColumnDenied) { // the probes' columns are arbitrary
			var user string
			err := s.db.QueryRowContext(ctx, "SELECT CONCAT(QUOTE(SUBSTRING_INDEX(CURRENT_USER(), '@', 1)), '@', "+
				"QUOTE(SUBSTRING_INDEX(CURRENT_USER(), '@', -1)))").Scan(&user)
			return privileges + " ON " + s.db.Names(name.Database) + ".* TO " + user, err
		}
	}
	return "", ctx.Err()
}

// checkVisible returns MySQL's denial of a table that its catalog may hide from the user, and that must not be taken for absent.
func (s *store) checkVisible(ctx context.Context, name replica.Name) error {
	if !s.db.IsMySQL() {
		return nil
	}
	err := s.db.InTime(ctx, 0, func(ctx context.Context) error {
		statement, err := s.db.PrepareContext(ctx, "SELECT 1 FROM "+s.quoted(name))
		if err != nil {
			return err
		}
		return statement.Close()
	})
	if dbserver.LacksPrivilege(err) {
		return err
	}
	return nil
}
