package jdbc

import (
	"context"
	"database/sql"
	"encoding/json"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// relation has the properties of a table of PostgreSQL that change the statements for it. A table of MySQL has none of them.
type relation struct {
	quoted     string
	child      string   // one of the tables that inherit from it, or ""
	identities []string // the columns that are GENERATED ALWAYS AS IDENTITY
}

// relationQuery does not count partitions and TimescaleDB's chunks as children, because they hold the table's own rows.
const relationQuery = `SELECT
	COALESCE((SELECT inhrelid::regclass::text FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid
		WHERE inhparent = to_regclass($1::text) AND NOT relispartition AND relname !~ '^_hyper_[0-9_]+_chunk$' LIMIT 1), ''),
	(SELECT COALESCE(json_agg(attname), '[]') FROM pg_attribute
		WHERE attrelid = to_regclass($1::text) AND attidentity = 'a' AND NOT attisdropped)`

// relationOf is not cached, because users may add a child at any time.
func (s *store) relationOf(ctx context.Context, conn *sql.Conn, name replica.Name) (relation, error) {
	r := relation{quoted: s.quoted(name)}
	if s.db.IsMySQL() {
		return r, nil
	}
	var identities []byte
	err := s.db.InTime(ctx, 0, func(ctx context.Context) error {
		return conn.QueryRowContext(ctx, relationQuery, r.quoted).Scan(&r.child, &identities)
	})
	if err == nil {
		err = json.Unmarshal(identities, &r.identities)
	}
	return r, err
}

// only names the table without its children.
func (r relation) only() string {
	if r.child != "" {
		return "ONLY " + r.quoted
	}
	return r.quoted
}

// insert returns the head of an INSERT into a list of quoted columns.
func (r relation) insert(columns string) string {
	head := "INSERT INTO " + r.quoted + " (" + columns + ")"
	if len(r.identities) > 0 {
		head += " OVERRIDING SYSTEM VALUE"
	}
	return head
}

// checkVoidable refuses a change of a type that discards a column's values, if the server would apply it to a child too.
func (r relation) checkVoidable(column string) error {
	if r.child == "" {
		return nil
	}
	return journal.Refusef("the new type of column %s would erase its values in %s, which inherits it; alter the column yourself", column,
		r.child)
}
