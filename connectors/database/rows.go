package database

import (
	"context"
	"database/sql"
	"errors"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// DB is a connection pool for tables whose columns are known only at run time, as in SQL. It is safe for concurrent
// use.
type DB struct {
	*sql.DB
	server Server
	syntax syntax
}

// Open returns a DB that connects on first use.
func (s Server) Open() (*DB, error) {
	db, d, err := s.open()
	if err != nil {
		return nil, err
	}
	return &DB{db, s, d}, nil
}

// Steady returns a connection on which a query without ORDER BY returns an unchanged table in the same order each
// time. The caller must close it.
func (d *DB) Steady(ctx context.Context) (*sql.Conn, error) {
	c, err := d.Conn(ctx)
	if err != nil {
		return nil, err
	}
	if err := d.syntax.stabilize(ctx, c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// Check validates the URL without connecting.
func (s Server) Check() error { return s.endpoint().Check() }

// Table quotes a table's name, which may be qualified by its schema.
func (d *DB) Table(name string) string { return d.syntax.quote(name) }

// Names quotes column names and joins them with commas.
func (d *DB) Names(columns ...string) string { return d.syntax.names(columns) }

// Place returns the placeholder of argument n, counted from 1.
func (d *DB) Place(n int) string { return d.syntax.holder(n) }

// IsMySQL reports whether the server is MySQL or MariaDB.
func (d *DB) IsMySQL() bool {
	_, is := d.syntax.dialect.(mysqlDialect)
	return is
}

// Again retries work while its errors are temporary, for up to Server.GiveUp. Other errors are permanent. what
// describes the work in the error.
func (d *DB) Again(ctx context.Context, what string, work func(ctx context.Context) error) error {
	return d.server.endpoint().Retry(ctx, what, func(ctx context.Context) error {
		if err := d.InTime(ctx, 0, func(ctx context.Context) error { return d.syntax.spelling.learn(ctx, d.DB) }); err != nil {
			return err
		}
		return work(ctx)
	})
}

// InTime cancels work if the server does not answer within Server.GiveUp, plus an allowance for each of the rows.
func (d *DB) InTime(ctx context.Context, rows int, work func(ctx context.Context) error) error {
	return d.dropIdleAfter(d.server.endpoint().InTime(ctx, rows, work))
}

// Batch buffers rows for a table and writes them in one transaction.
type Batch struct {
	db    *DB
	batch batch
	// lease is connectors.WriterContext.AwaitLease, for a batch that a sink writes at once; otherwise nil.
	lease func() error
}

// NewBatch returns an empty Batch. keys has the indexes of the columns of a unique key: a row replaces the one with
// the same key. Without keys, rows are appended.
func (d *DB) NewBatch(name string, columns []string, keys []int) *Batch {
	return &Batch{db: d, batch: batch{table: &table{syntax: d.syntax, name: name, columns: columns, keys: keys}}}
}

// SetClauses is for PostgreSQL. With only, deletes spare the tables that inherit from this one. With overriding, inserts give values to
// columns that are GENERATED ALWAYS AS IDENTITY.
func (b *Batch) SetClauses(only, overriding bool) {
	b.batch.table.only, b.batch.table.overriding = only, overriding
}

// Add buffers a row, or a delete of its key. The last change of a key wins. The Batch keeps values.
func (b *Batch) Add(values []any, deletes bool) { b.batch.add(row{values: values, delete: deletes}) }

// Len returns the number of buffered rows.
func (b *Batch) Len() int { return len(b.batch.rows) }

// Write writes the rows in one transaction, with the retries of Again. It empties the Batch unless it fails.
func (b *Batch) Write(ctx context.Context) error {
	if b.Len() == 0 {
		return nil
	}
	var fenced error // not returned through Again, which would make it permanent
	err := b.db.Again(ctx, "write to "+b.batch.table.name, func(ctx context.Context) error {
		if b.lease != nil {
			fenced = b.lease()
			if fenced != nil { // it is returned below
				return nil
			}
		}
		return b.db.InTime(ctx, b.Len(), func(ctx context.Context) error { return b.batch.commit(ctx, b.db.DB, nil) })
	})
	if fenced != nil {
		return fenced
	}
	if err == nil {
		b.batch.clear()
	}
	return err
}

// dropIdleAfter closes the idle connections if err is a timeout. What has silenced one connection has usually silenced
// all.
func (d *DB) dropIdleAfter(err error) error {
	if errors.Is(err, dbserver.ErrSilent) || errors.Is(err, context.DeadlineExceeded) {
		d.SetMaxIdleConns(0)
		d.SetMaxIdleConns(dbserver.IdleConns)
	}
	return err
}
