package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file warns of row filters that may have hidden changes between two readings of the catalog. An entry is a row of
// pg_publication_rel, which adds one relation to one publication.
//
// A partition that is published through its table can get an entry of its own with a row filter, and lose it again.
// Neither the catalog nor the log shows that afterwards, but the server's statistics count the inserts and deletes of
// pg_publication_rel. So each reading compares two pairs of numbers:
//
//   - Counted has the inserts and deletes according to the statistics.
//   - Expected has those that the job can account for, because it has seen the entries appear or disappear.
//
// For example, both are 5 inserts and 1 delete at one reading. The next reading finds one new entry, so it expects 6
// and 1. If the statistics have 7 and 2, another entry has come and gone. That entry may have been of any table and any
// publication, so the tables that could have been affected only get a warning.

// settleSeconds is how long the statistics may lag. A difference that lasts longer has another cause, such as a rollback.
const settleSeconds = 60

// pgReadingQuery returns the oldest running transaction, the number of entries, the highest OID that they have had, the
// inserts and deletes in the statistics, the number of new entries, and the time. $1 is the highest OID of the previous
// reading.
const pgReadingQuery = `SELECT txid_snapshot_xmin(txid_current_snapshot()), count(*), GREATEST(max(oid::bigint), $1::bigint),
		pg_stat_get_tuples_inserted('pg_publication_rel'::regclass), pg_stat_get_tuples_deleted('pg_publication_rel'::regclass),
		count(*) FILTER (WHERE oid::bigint > $1::bigint), extract(epoch FROM now())::bigint
	FROM pg_publication_rel`

// pgReading has the counts of entries at one reading of the catalog. missedEntry says that an entry seems to have been added and removed
// since the reading that the position has.
type pgReading struct {
	capture.CatalogReading
	missedEntry bool
}

// beginReading counts the entries, and compares them with the reading in the position. It must precede the other
// queries of a reading, so that CatalogReading.Oldest holds for all of them.
func (f *follower) beginReading(ctx context.Context) (pgReading, error) {
	rows, err := f.query(ctx, pgReadingQuery, fmt.Sprint(f.At.Reading.Newest))
	if err != nil {
		return pgReading{}, err
	}
	row := rows[0]
	count := func(i int) int64 { return int64(dbserver.ToNumber(row[i])) }
	return compareReadings(f.At.Reading, capture.CatalogReading{
		Oldest: dbserver.ToNumber(row[0]), Entries: count(1), Newest: dbserver.ToNumber(row[2]),
		Counted: capture.RowCounts{Inserted: count(3), Deleted: count(4)}, Since: count(6),
	}, count(5)), nil
}

// compareReadings sets Expected in the new reading, is, from the previous one, was. added is the number of new entries.
// An entry was missed if the server has counted both more inserts and more deletes than expected. Expected then takes
// the counted values, so that each missed entry is reported once.
//
// The statistics lag behind the catalog by some seconds, so a difference is carried over to the next reading. It is
// forgotten when nothing has changed for settleSeconds.
func compareReadings(was, is capture.CatalogReading, added int64) pgReading {
	added = max(added, is.Entries-was.Entries) // OIDs wrap around
	counted, seen := is.Counted, capture.RowCounts{Inserted: added, Deleted: was.Entries + added - is.Entries}
	switch {
	case was.Oldest == 0:
		is.Expected = counted
	case counted.Inserted < was.Counted.Inserted || counted.Deleted < was.Counted.Deleted: // they were reset, as by a crash
		is.Expected = capture.RowCounts{Inserted: min(seen.Inserted, counted.Inserted), Deleted: min(seen.Deleted, counted.Deleted)}
	case counted == was.Counted && seen == capture.RowCounts{}:
		is.Expected = was.Expected
		if is.Since-was.Since > settleSeconds {
			is.Expected = counted
		}
		is.Since = was.Since
	default:
		is.Expected = capture.RowCounts{Inserted: was.Expected.Inserted + seen.Inserted, Deleted: was.Expected.Deleted + seen.Deleted}
	}
	missed := counted.Inserted > is.Expected.Inserted && counted.Deleted > is.Expected.Deleted
	if missed {
		is.Expected = counted
	}
	return pgReading{is, missed}
}

// takeReading stores a reading in the position, and warns of the tables that may have had a row filter since the previous one.
func (f *follower) takeReading(r pgReading, tables []*pgTable) {
	f.At.Reading = r.CatalogReading
	for _, t := range tables {
		if r.missedEntry && t.filterable && f.knows(t) && !f.wasRepublished(t) {
			f.warnOfFilter(t)
		}
	}
}

// hidesFilter reports whether the partition chain[0] could have had a row filter without gaps.go noticing: the filter would apply, while
// the entry of an ancestor stays unchanged. The rest of chain has the partition's ancestors.
func (p *pgPublication) hidesFilter(chain []pgCover) bool {
	if p.allTables || p.viaRoot || len(chain) == 0 || chain[0].bySchema {
		return false
	}
	return slices.ContainsFunc(chain[1:], func(c pgCover) bool { return c.entries != nil })
}

func (f *follower) warnOfFilter(t *pgTable) {
	if t.Of.Options != nil {
		f.NoteDoubt(f.At.Captured[t.id()], "a table was added to some publication and removed again, which is harmless unless it was a "+
			"partition of this table with a row filter in the publication "+f.Publication)
		return
	}
	f.Context.Log.Warn("a publication has had an entry for a while; if that was a row filter on a partition of this table, empty the sink, "+
		"and start the job without its state", "table", t.String(), "publication", f.Publication)
}
