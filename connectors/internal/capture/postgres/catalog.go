package postgres

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// The log of PostgreSQL has no DDL. The follower polls the catalog instead, and starts a new session if that changes.
//
// Start with stableCatalog. It calls readCatalog, which lists the selected tables, and completes each pgTable with a few queries for all
// tables at once. Two readings are compared by their fingerprints.

// catalogEvery is the number of status updates between two polls of the catalog.
const catalogEvery = 3

// pgTableFacts is the part of a table's catalog entry that decides whether it can be captured.
type pgTableFacts struct {
	key       []string          // the replica identity, in the order of its index
	wholeRows bool              // it has REPLICA IDENTITY FULL
	generated map[string]string // pg_attribute.attgenerated of its generated columns
	child     string            // a table that inherits from it
	unlogged  string            // it, or a partition of it, whose changes are not in the log

	readable bool     // the user may read at least one column
	denied   []string // the columns that the user may not read
	secured  bool     // row-level security applies to the user

	published  bool
	filtered   bool     // the publication has a row filter for it
	withheld   []string // the columns that the publication's column lists leave out
	logsStored bool     // the log has its stored generated columns

	unidentified pgHazard // it or a partition has no replica identity
	// These name it or a partition, if that has such a generated column in its replica identity.
	storedIdentity, virtualIdentity string
	keyedPartition                  string // a partition whose replica identity is an index
}

// pgTable is a selected table, as the catalog describes it.
type pgTable struct {
	capture.RowOrigin
	capture.PostgresTable
	pgTableFacts
	problem error // why Capture stops it

	estimate int64    // of its rows
	leaves   []uint64 // the partitions that hold rows
	// hidesTruncate says that the publication leaves out TRUNCATE of the table, or of single partitions.
	hidesTruncate bool
	// emptied says that the table or a partition has a new file without statistics, which TRUNCATE leaves and VACUUM FULL does not.
	emptied bool

	// For messages: its primary key is deferrable, and the quoted name of an index that could be its replica identity.
	deferrable bool
	candidate  string

	filterable bool             // see hidesFilter
	rewrites   capture.Rewrites // see findRewrites

	order    []int // see KeyOrder
	typeUses []pgTypeUse

	// For Capture.
	missing   map[string]*string // see pgMissingQuery
	history   *capture.History
	unused    []int // see CaptureConfig.Reads
	reloading bool  // see Position.Queued
	// For CaptureConfig.Log. births is by OID. unreadable says that rows cannot be looked up, since the table or its key is gone.
	births       map[uint64]birth
	unreadable   bool
	comparedWith int // how many tables were postponed when it was last found to share no target with them

	definitions       map[string]pgDefinition // nil until they are needed
	warnedOfGenerated bool
}

func (t *pgTable) has(column string) bool { return t.Attributes[column].Number != 0 }

// reads reports whether the selected column with this index is read.
func (t *pgTable) reads(i int) bool { return t.has(t.Of.Columns[i]) && !slices.Contains(t.unused, i) }

// members returns the OIDs of the table and its partitions.
func (t *pgTable) members() []uint64 { return append([]uint64{t.OID}, t.Partitions...) }

func (t *pgTable) fingerprint() string {
	return fmt.Sprintln(t.QualifiedName, t.PostgresTable, t.pgTableFacts)
}

// own names the table for a query, without the rows of the tables that inherit from it.
func (t *pgTable) own() string {
	if t.Partitioned {
		return t.Quoted(`"`)
	}
	return "ONLY " + t.Quoted(`"`)
}

// toPublish names the table for a publication, without the tables that inherit from it.
func (t *pgTable) toPublish() string {
	if t.child != "" {
		return t.own()
	}
	return t.Quoted(`"`)
}

// id is the table's key in Position.Captured.
func (t *pgTable) id() string {
	switch {
	case t.Of.Options != nil:
		return strconv.FormatUint(t.OID, 10)
	case t.Of.Member != "":
		return t.Of.Member + " " + t.String()
	}
	return t.String()
}

func (t *pgTable) captured() *capture.Table {
	return &capture.Table{QualifiedName: t.QualifiedName, PostgresTable: t.PostgresTable, Member: t.Of.Member, Definition: t.Definition}
}

// pgCatalog is the part of the catalog that concerns a follower.
type pgCatalog struct {
	tables      []*pgTable
	publication pgPublication
	reading     pgReading
}

func (c *pgCatalog) fingerprint() string {
	var b strings.Builder
	for _, t := range c.tables {
		b.WriteString(t.fingerprint())
	}
	return fmt.Sprint(b.String(), c.publication)
}

// None of these queries locks a table. $1 is an array of OIDs in all but the first.
const (
	pgTablesQuery = `SELECT c.oid, nspname, relname, has_any_column_privilege(c.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE'),
			has_table_privilege(c.oid, 'SELECT'), row_security_active(c.oid)
		FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p') AND `
	pgTreeQuery = `WITH RECURSIVE tree (root, id) AS (SELECT o, o FROM unnest($1::oid[]) o
		UNION ALL SELECT root, inhrelid FROM pg_inherits JOIN tree ON inhparent = id)
		SELECT root, id, id::regclass::text, relfilenode, root <> id AND NOT relispartition, relkind = 'r' AND relreplident = 'n',
			COALESCE((SELECT string_agg(attgenerated::text, '' ORDER BY attnum) FROM pg_attribute WHERE attrelid = id AND attgenerated <> ''
				AND NOT attisdropped AND (relreplident = 'f' OR attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]))), ''),
			relkind = 'f' OR relkind = 'r' AND relpersistence = 'u', relkind = 'p',
			indexrelid IS NOT NULL,
			relkind = 'r' AND relfilenode <> id AND (reltuples < 0 OR relpages = 0 AND current_setting('server_version_num')::int < 140000),
			relreplident = 'f', CASE relkind WHEN 'r' THEN GREATEST(reltuples, 0) ELSE 0 END::bigint,
			COALESCE((SELECT i.xmin::text FROM pg_inherits i WHERE inhrelid = id ORDER BY inhseqno LIMIT 1), '0'), reltoastrelid,
			EXISTS (SELECT FROM pg_index k WHERE k.indrelid = id AND k.indisprimary AND NOT k.indimmediate),
			(SELECT min(quote_ident(x.relname)) FROM pg_index u JOIN pg_class x ON x.oid = u.indexrelid WHERE pg_index.indexrelid IS NULL
				AND u.indrelid = id AND u.indisunique AND u.indimmediate AND u.indisvalid AND u.indpred IS NULL AND u.indexprs IS NULL
				AND NOT EXISTS (SELECT FROM pg_attribute WHERE attrelid = id AND attnum = ANY (u.indkey) AND NOT attnotnull))
		FROM tree JOIN pg_class c ON c.oid = id LEFT JOIN pg_index ON indrelid = id AND indimmediate AND indisvalid
			AND CASE relreplident WHEN 'i' THEN indisreplident WHEN 'd' THEN indisprimary END ORDER BY 2`
	pgKeyQuery = `SELECT c.oid, attname FROM pg_class c JOIN pg_index i ON indrelid = c.oid,
		unnest((indkey::int2[])[0:indnkeyatts - 1]) WITH ORDINALITY k (number, place), pg_attribute
		WHERE c.oid = ANY ($1::oid[]) AND attrelid = c.oid AND attnum = number AND indimmediate
		AND CASE relreplident WHEN 'i' THEN indisreplident WHEN 'n' THEN false ELSE indisprimary END ORDER BY place`
	pgColumnsQuery = `SELECT attrelid, attname, attnum, xmin, atttypid, atttypmod::bigint & 4294967295, attgenerated,
			has_column_privilege(attrelid, attnum, 'SELECT')
		FROM pg_attribute WHERE attrelid = ANY ($1::oid[]) AND attnum > 0 AND NOT attisdropped ORDER BY 1, 3`
)

func isTrue(v *string) bool { return v != nil && *v == "t" }

func oidArray(oids []uint64) string {
	return "{" + strings.ReplaceAll(strings.Trim(fmt.Sprint(oids), "[]"), " ", ",") + "}"
}

// listTables returns the tables of a selection with only their names, OIDs and privileges.
func (f *follower) listTables(ctx context.Context, of *capture.Selection) (tables []*pgTable, _ error) {
	text, args := pgTablesQuery+"NOT relispartition AND relpersistence <> 't' ORDER BY 2, 3", []string(nil)
	if !of.ByPattern() {
		name := dbserver.Enclose(`"`, of.Table)
		if qualified, ok := of.Qualified(); ok {
			name = qualified.Quoted(`"`)
		}
		text, args = pgTablesQuery+"c.oid = to_regclass($1)", []string{name}
	}
	err := f.each(ctx, text, args, func(row []*string) bool {
		if name := (capture.QualifiedName{Schema: *row[1], Name: *row[2]}); !of.ByPattern() || of.Matches(name) {
			t := &pgTable{pgTableFacts: pgTableFacts{readable: isTrue(row[3]), secured: isTrue(row[5]), generated: map[string]string{}}}
			t.SomeColumns, t.Storage = !isTrue(row[4]), map[uint64]capture.Storage{}
			t.QualifiedName, t.Of, t.OID, t.Attributes = name, of, dbserver.ToNumber(row[0]), map[string]capture.Attribute{}
			for _, column := range of.Columns {
				t.Attributes[column] = capture.Attribute{}
			}
			tables = append(tables, t)
		}
		return true
	})
	return tables, cmp.Or(err, of.Matcher.Err())
}

// readCatalog returns an entry for each table of each selection.
func (f *follower) readCatalog(ctx context.Context) (c pgCatalog, err error) {
	c.reading, err = f.beginReading(ctx)
	if err != nil {
		return c, err
	}
	byOID := map[uint64][]*pgTable{}
	for _, of := range f.Selections {
		tables, err := f.listTables(ctx, of)
		if err != nil {
			return c, err
		}
		for _, t := range tables {
			c.tables, byOID[t.OID] = append(c.tables, t), append(byOID[t.OID], t)
		}
	}
	describe := func(text string, add func(t *pgTable, row []*string)) {
		if err == nil {
			err = f.each(ctx, text, []string{oidArray(slices.Sorted(maps.Keys(byOID)))}, func(row []*string) bool {
				for _, t := range byOID[dbserver.ToNumber(row[0])] {
					add(t, row)
				}
				return true
			})
		}
	}
	describe(pgTreeQuery, (*pgTable).addMember)
	describe(pgColumnsQuery, (*pgTable).addColumn)
	describe(pgTypesQuery, (*pgTable).addType)
	describe(pgKeyQuery, func(t *pgTable, row []*string) {
		if !t.Of.Keyless { // it may have got a key since
			t.key = append(t.key, *row[1])
		}
	})
	if f.Selections[0].Options != nil {
		describe(pgSignatureQuery, func(t *pgTable, row []*string) {
			t.Signature, t.Numbers, t.PrimaryKey = *row[1], dbserver.ToNumber(row[2]), dbserver.ToNumber(row[3])
		})
	}
	if err != nil {
		return c, err
	}
	return c, f.readPublication(ctx, &c)
}

// addColumn takes a row of pgColumnsQuery.
func (t *pgTable) addColumn(row []*string) {
	name, a := *row[1], capture.Attribute{Number: dbserver.ToNumber(row[2]), Version: dbserver.ToNumber(row[3])}
	if t.Of.Options != nil {
		a.Type, a.Modifier, a.Generated, a.Virtual = dbserver.ToNumber(row[4]), dbserver.ToNumber(row[5]), *row[6] != "", *row[6] == "v"
	} else if _, captured := t.Attributes[name]; !captured {
		return
	}
	t.Attributes[name] = a
	if *row[6] != "" {
		t.generated[name] = *row[6]
	}
	if !isTrue(row[7]) {
		t.denied = append(t.denied, name)
	}
}

// addMember records a row of pgTreeQuery, which describes the table itself, a partition, or a table that inherits from it. Its columns
// are:
//
//   - 0 to 3: the OID of the root table, and the member's OID, name and file number.
//   - 4 and 5: whether the member is a child by INHERITS, and whether it has REPLICA IDENTITY NOTHING.
//   - 6: the kinds of the generated columns in its replica identity, "s" for stored and "v" for virtual.
//   - 7 to 9: whether it is foreign or unlogged, whether it is partitioned, and whether its replica identity is an index.
//   - 10 and 11: whether it has a new file without statistics, and whether it has REPLICA IDENTITY FULL.
//   - 12 to 14: its estimated rows, the transaction that has attached it, and the OID of its TOAST table.
//   - 15 and 16: whether its primary key is deferrable, and an index that could become its replica identity.
func (t *pgTable) addMember(row []*string) {
	if t.Of.Options != nil && isTrue(row[4]) { // for Capture, a child by INHERITS is a table of its own
		t.child = *row[2]
		return
	}
	if oid := dbserver.ToNumber(row[1]); oid == t.OID {
		t.Partitioned, t.wholeRows = isTrue(row[8]), isTrue(row[11])
		t.deferrable, t.candidate = isTrue(row[15]), *cmp.Or(row[16], new(""))
	} else {
		t.Partitions, t.Attachments = append(t.Partitions, oid), append(t.Attachments, dbserver.ToNumber(row[13]))
		if !isTrue(row[8]) {
			t.leaves = append(t.leaves, oid)
		}
	}
	if (t.Of.Options != nil || t.Of.Reloads) && dbserver.ToNumber(row[1]) != t.OID {
		t.PartitionFiles = append(t.PartitionFiles, dbserver.ToNumber(row[3]))
	}
	t.emptied, t.estimate = t.emptied || isTrue(row[10]), t.estimate+int64(dbserver.ToNumber(row[12]))
	name, isLeaf := *row[2], dbserver.ToNumber(row[1]) != t.OID && !isTrue(row[8])
	t.Files += dbserver.ToNumber(row[3])
	t.Storage[dbserver.ToNumber(row[1])] = capture.Storage{File: dbserver.ToNumber(row[3]), Toast: dbserver.ToNumber(row[14])}
	switch {
	case isTrue(row[4]):
		t.child = name
	case isTrue(row[7]):
		t.unlogged = name
	case isTrue(row[5]):
		t.unidentified = pgHazard{name + " has REPLICA IDENTITY NOTHING", "set its replica identity to DEFAULT"}
	case isLeaf && isTrue(row[9]):
		t.keyedPartition = name
	case isLeaf && !isTrue(row[11]):
		t.unidentified = pgHazard{
			"the partition " + name + " has no replica identity",
			"add a primary key to " + t.String() + ", or run ALTER TABLE " + name + " REPLICA IDENTITY FULL",
		}
	}
	if strings.Contains(*row[6], "s") {
		t.storedIdentity = name
	}
	if strings.Contains(*row[6], "v") {
		t.virtualIdentity = name
	}
}

// stableCatalog reads the catalog until two readings agree, so that concurrent DDL is seen whole or not at all.
func (f *follower) stableCatalog(ctx context.Context) (pgCatalog, error) {
	// The planner overestimates the recursive queries, and would spend seconds compiling them at each poll. PostgreSQL 10 has no JIT.
	if _, err := f.query(ctx, "SELECT set_config('jit', 'off', false) WHERE current_setting('jit', true) = 'on'"); err != nil {
		return pgCatalog{}, err
	}
	c, err := f.readCatalog(ctx)
	for err == nil {
		if f.Selections[0].Options != nil {
			if err := f.readSchemas(ctx, c.tables); err != nil {
				return c, err
			}
		}
		var again pgCatalog
		if again, err = f.readCatalog(ctx); err == nil && again.fingerprint() == c.fingerprint() {
			break
		}
		c = again
	}
	return c, err
}
