package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file detects tables that may have been UNLOGGED for a while, so that the log lacks their changes. The server
// forbids SET UNLOGGED only for a relation that the publication names, and not for one that it covers through a parent,
// a schema or FOR ALL TABLES.
//
// The only trace is that the relation has a new file (pg_class.relfilenode), which TRUNCATE, VACUUM FULL and CLUSTER
// cause too. So a new file may hide a gap, unless one of these proves it harmless:
//
//   - The relation has kept its TOAST table, which SET LOGGED would have replaced.
//   - It has a row that is older than the last reading of the catalog. SET LOGGED would have written all rows again.
//   - The log has a TRUNCATE by the transaction that has made the file, and no row was written in that transaction
//     before the file was made.
//
// findRewrites tries the first two. The third can be decided only once the log has been read up to the new file. Until
// then the file is listed in Rewrites.Unexplained, from which noteTruncate removes it. If it is still listed then, the
// table is read again or gets a warning (whyUnlogged).

const unloggedReason = "it was rewritten, as by pg_repack or SET UNLOGGED"

// mostRowsInDoubt is the highest estimate of rows at which a table is read again because of a new file. A larger table
// only gets a warning.
const mostRowsInDoubt = 1_000_000

const (
	// pgRewriterQuery returns the name of a relation, and the transaction and the command that have made its file, or later ones. A
	// rewrite updates the rows of the relation and of all its indexes, and most other DDL only some of them.
	pgRewriterQuery = `SELECT $1::oid::regclass, xmin, cmin FROM pg_class
		WHERE oid = ANY ($1::oid || ARRAY(SELECT indexrelid FROM pg_index WHERE indrelid = $1::oid))
		ORDER BY age(xmin) DESC, cmin::text::bigint LIMIT 1`
	// pgRowAgesQuery says whether one of a relation's first rows is older than the 64-bit transaction $1, and whether one was written by
	// the transaction $2 up to its command $3.
	pgRowAgesQuery = `SELECT bool_or((next - writer) & 4294967295 > next - $1::bigint), bool_or(writer = $2::bigint AND command <= $3::bigint)
		FROM (SELECT xmin::text::bigint, cmin::text::bigint FROM ONLY %s LIMIT 10000) r (writer, command),
			txid_snapshot_xmax(txid_current_snapshot()) s (next)`
)

// findRewrites looks for relations that have got a new file since the position recorded them. It notes those that it cannot prove
// harmless in the rewrites of their tables.
func (f *follower) findRewrites(ctx context.Context, tables []*pgTable) error {
	for _, t := range tables {
		if !f.knows(t) || t.problem != nil || f.SnapshotOnly {
			continue
		}
		if err := f.findRewritesOf(ctx, f.At.Captured[t.id()], t); err != nil {
			return err
		}
	}
	return nil
}

// findRewritesOf sets t.rewrites from the table's entry in the position, old, and from the files that have changed
// since. A file that no TRUNCATE can explain is recorded with the LSN 0, so that mayHaveBeenUnlogged reports it at
// once.
func (f *follower) findRewritesOf(ctx context.Context, old *capture.Table, t *pgTable) error {
	t.rewrites = old.Rewrites
	t.rewrites.Retain(t.Storage)
	if f.mayHaveBeenUnlogged(t) {
		return nil
	}
	for oid, is := range t.Storage {
		was, known := old.Storage[oid]
		if !known || was.File == is.File || was.Toast != 0 && was.Toast == is.Toast {
			continue
		}
		xid, harmless, err := f.examineFile(ctx, t, oid)
		switch {
		case err != nil:
			return err
		case harmless:
			continue
		case xid == 0 || was.Toast != 0:
			t.rewrites.Found(oid, 0, 0)
			return nil
		}
		end, err := f.logEnd(ctx)
		if err != nil {
			return err
		}
		t.rewrites.Found(oid, xid, end.Offset)
	}
	return nil
}

// examineFile reports whether the rows of a relation prove its new file harmless. If they do not, the file is still harmless provided
// that the log has a TRUNCATE by the transaction xid. xid is 0 if no TRUNCATE can explain the file.
func (f *follower) examineFile(ctx context.Context, t *pgTable, oid uint64) (xid uint32, harmless bool, _ error) {
	rows, err := f.query(ctx, pgRewriterQuery, fmt.Sprint(oid))
	if err != nil || len(rows) == 0 {
		return 0, true, err // the next reading of the catalog finds it dropped
	}
	timeout := fmt.Sprint("SET LOCAL lock_timeout = ", max(1, 1000/len(t.Storage))) // all partitions share one second
	if err := f.execute(ctx, "BEGIN", timeout); err != nil {
		return 0, false, err
	}
	file := rows[0]
	ages, err := f.query(ctx, fmt.Sprintf(pgRowAgesQuery, *file[0]), fmt.Sprint(f.At.Reading.Oldest), *file[1], *file[2])
	switch {
	case errors.As(err, new(*pgconn.PgError)) && !f.db.IsClosed(): // after a lock or a missing privilege, only the log can tell
		xid = uint32(dbserver.ToNumber(file[1]))
	case err != nil:
		return 0, false, err
	case !isTrue(ages[0][1]):
		xid, harmless = uint32(dbserver.ToNumber(file[1])), isTrue(ages[0][0])
	}
	return xid, harmless, f.endTransaction(ctx)
}

// noteTruncate records that the current transaction truncates a relation.
func (f *follower) noteTruncate(oid uint64) {
	for _, t := range f.tables[oid] {
		if t.Storage[oid].File != 0 && !f.replaying() {
			entry := *f.At.Captured[t.id()]
			entry.Rewrites.Logged(oid, f.xid)
			f.At.Capture(t.id(), entry)
		}
	}
}

// mayHaveBeenUnlogged reports whether the log has passed a new file of a table without explaining it.
func (f *follower) mayHaveBeenUnlogged(t *pgTable) bool {
	return len(t.rewrites.Unexplained) > 0 && f.At.LSN >= t.rewrites.By
}

// whyUnlogged says why Capture must read a table again because of a new file. It is empty if it need not.
//
// Routine maintenance may have made the file, so Capture only warns where a copy would be costly or harmful: for a
// partitioned or large table, and for a table without a key whose consumer is an archive or a log.
func (f *follower) whyUnlogged(old *capture.Table, t *pgTable) string {
	if !f.mayHaveBeenUnlogged(t) {
		return ""
	}
	keepsRows := f.Logs() || t.Of.Options.OverwritesTable(t.Definition)
	if t.Partitioned || t.estimate > mostRowsInDoubt || keepsRows && len(t.key) == 0 {
		f.NoteDoubt(old, "the table or a partition was rewritten, as by pg_repack or VACUUM FULL, which is harmless unless it was changed "+
			"while UNLOGGED")
		t.rewrites.Unexplained = nil
		return ""
	}
	if keepsRows {
		f.WarnUntilCopied(old, t.String()+" was rewritten, and is read again; if it was changed while UNLOGGED, a topic gets only the "+
			"result of those changes, and an archive keeps the deleted rows")
	}
	return unloggedReason
}

func (f *follower) warnOfUnlogged(t *pgTable) {
	f.Context.Log.Warn("a table was rewritten, which is harmless after pg_repack; if it was changed while UNLOGGED, empty the sink, "+
		"and start the job without its state", "table", t.String())
}
