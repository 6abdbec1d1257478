package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// This file reads how the publication covers each table: whether the server sends its changes, under which relation's name, and with
// which row filter and column list. A column is withheld if a column list leaves it out. publish.go changes the publication.
//
// The view pg_publication_tables is not used. It locks each table from PostgreSQL 16 on, and it does not say which entries of the
// publication cover a table, by which gaps are noticed (gaps.go).

// The major versions of PostgreSQL that have added to publications.
const (
	pgListsSince     = 15 // column lists, row filters and whole schemas
	pgGeneratedSince = 18 // publish_generated_columns; a replica identity with an unpublished generated column now refuses updates
)

// pgPublication is the follower's publication, as the catalog describes it. Its OID is 0 if it does not exist.
type pgPublication struct {
	oid, version uint64
	owner        string
	complete     bool // it has inserts, updates and deletes
	truncates    bool
	allTables    bool
	viaRoot      bool
	generated    bool // it has stored generated columns, or will when the follower creates it
	made         bool // a job has created it
	standby      bool // the server is one, so the publication cannot be altered there
}

func (p *pgPublication) exists() bool { return p.oid != 0 }

// pgCover is a row of pgCoverQuery: what the publication says of a table, or of one of the tables that it is a partition of.
type pgCover struct {
	relation uint64
	// entries identify the catalog's rows that publish the relation, by name or by schema.
	entries  []string
	named    bool // one of them has its name
	bySchema bool // one of them has its schema
	filtered bool
	listed   bool     // it has a column list
	withheld []string // the columns that this list leaves out
}

const (
	pgPublicationQuery = `SELECT COALESCE(p.oid, 0), COALESCE(p.xmin::text, '0'), COALESCE(pubowner, 0), pubinsert AND pubupdate AND pubdelete,
			pubtruncate, puballtables, to_jsonb(p) ->> 'pubviaroot' = 'true', to_jsonb(p) ->> 'pubgencols' = 's',
			starts_with(obj_description(p.oid, 'pg_publication'), '` + madePublication + `'), pg_is_in_recovery()
		FROM (SELECT) one LEFT JOIN pg_publication p ON pubname = $1`
	// pgCoverQuery returns each of the tables $1, followed by its ancestors. $2 is the OID of the publication. An entry includes the
	// transactions that have attached the table to the ancestor, or moved that into its schema.
	pgCoverQuery = `WITH RECURSIVE up (member, id, depth, path) AS (SELECT o, o, 0, '' FROM unnest($1::oid[]) o
			UNION ALL SELECT member, inhparent, depth + 1, path || '.' || i.xmin::text
			FROM up JOIN pg_class c ON c.oid = id AND relispartition JOIN pg_inherits i ON inhrelid = id)
		SELECT member, id, r.oid::text || path, %s FROM up LEFT JOIN pg_publication_rel r ON prrelid = id AND prpubid = $2::oid
		ORDER BY member, depth`
	pgCoverLists = `(SELECT n.oid::text || path || '.' || d.xmin::text FROM pg_depend d
			JOIN pg_publication_namespace n ON pnnspid = refobjid AND pnpubid = $2::oid
			WHERE classid = 'pg_class'::regclass AND objid = id AND objsubid = 0 AND refclassid = 'pg_namespace'::regclass),
		prqual IS NOT NULL, CASE WHEN prattrs IS NOT NULL THEN (SELECT COALESCE(json_agg(attname), '[]') FROM pg_attribute
			WHERE attrelid = id AND attnum > 0 AND NOT attisdropped AND attnum <> ALL (prattrs::int2[])) END`
)

// major is the server's major version, or 0 if that is not known.
func (f *follower) major() int { return majorVersion(f.db.ParameterStatus("server_version")) }

func majorVersion(version string) (major int) {
	_, _ = fmt.Sscanf(version, "%d", &major) // an unknown version counts as an old one
	return major
}

// readPublication finds out how the tables of c are published. It locks none of them.
func (f *follower) readPublication(ctx context.Context, c *pgCatalog) error {
	rows, err := f.query(ctx, pgPublicationQuery, f.Publication)
	if err != nil {
		return err
	}
	row, p := rows[0], &c.publication
	*p = pgPublication{
		oid: dbserver.ToNumber(row[0]), version: dbserver.ToNumber(row[1]), owner: *row[2], complete: isTrue(row[3]), truncates: isTrue(row[4]),
		allTables: isTrue(row[5]), viaRoot: isTrue(row[6]), generated: isTrue(row[7]), made: isTrue(row[8]), standby: isTrue(row[9]),
	}
	if !p.exists() {
		p.generated = f.major() >= pgGeneratedSince
		for _, t := range c.tables {
			t.logsStored = p.generated
		}
		return nil
	}
	covers, err := f.readCovers(ctx, c)
	if err != nil {
		return err
	}
	for _, t := range c.tables {
		t.cover(p, covers, f.major() >= pgGeneratedSince)
		t.filterable = f.major() >= pgListsSince && !f.SnapshotOnly &&
			slices.ContainsFunc(t.members(), func(oid uint64) bool { return p.hidesFilter(covers[oid]) })
	}
	return nil
}

// readCovers returns the rows of pgCoverQuery for each table of c, and for each partition.
func (f *follower) readCovers(ctx context.Context, c *pgCatalog) (map[uint64][]pgCover, error) {
	covers := map[uint64][]pgCover{}
	for _, t := range c.tables {
		for _, oid := range t.members() {
			covers[oid] = nil
		}
	}
	lists := "NULL, false, NULL"
	if f.major() >= pgListsSince {
		lists = pgCoverLists
	}
	rows, err := f.query(ctx, fmt.Sprintf(pgCoverQuery, lists), oidArray(slices.Sorted(maps.Keys(covers))), fmt.Sprint(c.publication.oid))
	for _, row := range rows {
		// An entry for the schema overrides a row filter.
		cover := pgCover{relation: dbserver.ToNumber(row[1]), filtered: isTrue(row[4]) && row[3] == nil, listed: row[5] != nil}
		cover.named, cover.bySchema = row[2] != nil, row[3] != nil
		for _, entry := range row[2:4] {
			if entry != nil {
				cover.entries = append(cover.entries, *entry)
			}
		}
		if cover.listed && err == nil {
			err = json.Unmarshal([]byte(*row[5]), &cover.withheld)
		}
		covers[dbserver.ToNumber(row[0])] = append(covers[dbserver.ToNumber(row[0])], cover)
	}
	return covers, err
}

// effective returns the relation under whose name, row filter and column list the log has the changes of chain[0]. The others of chain
// are its ancestors. It reports false if the log lacks these changes.
func (p *pgPublication) effective(chain []pgCover) (pgCover, bool) {
	for _, cover := range slices.Backward(chain) {
		switch {
		case !p.allTables && cover.entries == nil:
		case p.viaRoot:
			return cover, true
		default:
			return chain[0], true
		}
	}
	return pgCover{}, false
}

// cover sets how a table is published. A column that is withheld from one partition is withheld from the table. listsGenerated says
// that a column list can have generated columns.
func (t *pgTable) cover(p *pgPublication, covers map[uint64][]pgCover, listsGenerated bool) {
	members, published, entries := t.members(), map[uint64]bool{}, map[uint64][]string{}
	t.logsStored, t.hidesTruncate = p.generated, !p.truncates
	for _, oid := range members {
		cover, logged := p.effective(covers[oid])
		_, isPartition := slices.BinarySearch(t.Partitions, cover.relation)
		published[oid] = logged && (isPartition || cover.relation == t.OID)
		t.filtered, t.withheld = t.filtered || cover.filtered, append(t.withheld, cover.withheld...)
		t.logsStored = t.logsStored || cover.listed && listsGenerated
		t.hidesTruncate = t.hidesTruncate || logged && cover.relation != oid
		for _, cover := range covers[oid] {
			if cover.named && cover.relation == oid { // the server refuses to make it UNLOGGED
				delete(t.Storage, oid)
			}
			if cover.entries != nil && (oid == t.OID || entries[t.OID] == nil) { // those of the table cover all its partitions
				entries[oid] = append(entries[oid], cover.entries...)
			}
		}
	}
	slices.Sort(t.withheld)
	t.withheld = slices.Compact(t.withheld)
	t.published = published[t.OID] || len(t.leaves) > 0 && !slices.ContainsFunc(t.leaves, func(oid uint64) bool { return !published[oid] })
	t.Publishing = capture.Publishing{OID: p.oid, Version: p.version, Settings: fmt.Sprint(p.owner, " ", p.generated), Entries: entries}
}

// unlessWithheld ends the session if the publication now leaves out a column that is read of t. Otherwise snapshots and look-ups would
// fetch that from the table. more are partitions that t may not have yet.
func (f *follower) unlessWithheld(ctx context.Context, t *pgTable, more ...uint64) error {
	if f.major() < pgListsSince {
		return nil
	}
	lists, err := f.query(ctx, "SELECT FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid "+
		"WHERE pubname = $1 AND prattrs IS NOT NULL LIMIT 1", f.Publication)
	if err != nil || len(lists) == 0 {
		return err
	}
	now := &pgTable{
		PostgresTable: capture.PostgresTable{OID: t.OID, Partitions: slices.Sorted(slices.Values(slices.Concat(t.Partitions, more)))},
	}
	if err := f.readPublication(ctx, &pgCatalog{tables: []*pgTable{now}}); err != nil {
		return err
	}
	for i, name := range t.Of.Columns {
		if t.reads(i) && slices.Contains(now.withheld, name) {
			f.adopts = true
			return capture.ErrNewSession
		}
	}
	return nil
}

// checkPage implements TableScan.Check. It ends the session if the table was altered, or if a column that the page has read is now
// withheld.
func (f *follower) checkPage(ctx context.Context, t *pgTable, failure error) error {
	if err := f.unlessAltered(ctx, t, failure); err != nil {
		return err
	}
	if err := f.unlessRearranged(ctx, t); err != nil {
		return err
	}
	return f.unlessWithheld(ctx, t)
}

// checkLogged ends the session if a column that the job reads is missing from a Relation message because the publication now withholds
// it. logged has the message's columns. The server describes a relation again after each change of its publication.
func (f *follower) checkLogged(ctx context.Context, t *pgTable, oid uint64, logged []string) error {
	for i, name := range t.Of.Columns {
		if !t.reads(i) || slices.Contains(logged, name) {
			continue
		}
		if err := f.awaitVisible(ctx); err != nil {
			return err
		}
		return f.unlessWithheld(ctx, t, oid)
	}
	return nil
}

// quoteAll returns a list of names for a statement.
func quoteAll(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = dbserver.Enclose(`"`, name)
	}
	return strings.Join(quoted, ", ")
}
