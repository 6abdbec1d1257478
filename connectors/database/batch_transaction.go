package database

import (
	"context"
	"database/sql"
	"errors"
	"slices"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// WriteIn writes the rows in the caller's transaction, without retries, and empties the Batch.
func (b *Batch) WriteIn(ctx context.Context, tx *sql.Conn) (err error) {
	defer b.batch.clear()
	t := b.batch.table
	if len(t.keys) == 0 {
		return t.writeInstants(ctx, tx, b.batch.compacted())
	}
	if t.indexes == nil {
		if t.indexes, err = t.syntax.uniqueIndexes(ctx, b.db.DB, t); err != nil {
			return err
		}
	}
	if _, err := tx.ExecContext(ctx, "SAVEPOINT weir_batch"); err != nil {
		return err
	}
	err = t.writeInstants(ctx, tx, b.batch.compacted())
	if violatesUnique(err) || needsOrder(err) { // see batch.commit
		if _, err = tx.ExecContext(ctx, "ROLLBACK TO SAVEPOINT weir_batch"); err == nil {
			err = t.writeInstants(ctx, tx, b.batch.inOrder())
		}
	}
	if err == nil {
		_, err = tx.ExecContext(ctx, "RELEASE SAVEPOINT weir_batch")
	}
	return err
}

// ViolatesUnique reports whether an error says that two rows would have the same values in a unique index.
func (d *DB) ViolatesUnique(err error) bool { return violatesUnique(err) }

// Refuses reports whether an error is the server's verdict on the values of a statement, or on the definition of its table. Temporary
// errors, missing privileges and a full disk are not.
func (d *DB) Refuses(err error) bool {
	var pg *pgconn.PgError
	var my *mysql.MySQLError
	switch {
	case err == nil || dbserver.Temporary(err):
		return false
	case errors.As(err, &pg):
		const insufficientPrivilege = "42501"
		classes := []string{"0A", "21", "22", "23", "27", "2B", "3F", "42", "44", "54", "55", "P0"}
		return pg.Code != insufficientPrivilege && slices.Contains(classes, pg.Code[:min(2, len(pg.Code))])
	}
	denied := []uint16{1044, 1045, 1142, 1143, 1227, 1370}
	exhausted := []uint16{3, 1021, 1026, 1030, 1037, 1038, 1041, 1114, 1180, 1197, 1206, 1461}
	interrupted := []uint16{1047, 1317, 1969, 3024}
	return errors.As(err, &my) && !slices.Contains(slices.Concat(denied, exhausted, interrupted), my.Number)
}
