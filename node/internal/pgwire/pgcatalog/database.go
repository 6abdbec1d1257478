package pgcatalog

import (
	"cmp"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// Database is the view of the catalog for one query.
type Database struct {
	// Schema is the current one.
	Name, User, Schema string
	ProcessID          int
	// OnlyReads says that the user has no other privilege than to select.
	OnlyReads bool
	// HasOwners says that tables may belong to other roles than User.
	HasOwners bool
	// Settings are by their names in lower case. Initial has the values that RESET restores.
	Settings, Initial map[string]string
	// Set changes a setting, for the transaction if local is true, and returns its value.
	Set func(name, value string, local bool) (string, error)
	// Load lists what the user may see. It is called at most once.
	Load func() (schemas []string, tables []Table, err error)
	// Backends lists the connections and queries that the user may see. Signal cancels the statement of one, or terminates it.
	Backends func() []Backend
	Signal   func(pid int, terminate bool) (found bool, err error)
	// Cursors are the names of those that the connection has open.
	Cursors []string
	// Grow is told about how many bytes a large query holds. Its error ends the query. It may be nil.
	Grow func(bytes int64) error
}

// Table is a table, or a view if it has a Query.
type Table struct {
	Schema, Name, Comment, Query string
	Columns                      []Column
	// Key has the positions of the primary key's columns, from 0.
	Key     []int
	Indexes []Index
	// Owner is "" for none. The session's user is shown then.
	Owner string
}

// Column is a column of a table or of a result.
type Column struct {
	Name, Comment string
	// OID is that of the type. Modifier is its length or precision, or -1.
	OID      uint32
	Modifier int32
	NotNull  bool
}

// objects are the rows of all catalogs, and what functions need to know of an OID.
type objects struct {
	rows           map[string][][]any
	names, schemas map[int64]string // of relations; a schema has only a name
	tables         map[int64]*Table // also by the OIDs of their indexes
	indexes        map[int64]Index
	byName         map[[2]string]any // OIDs, by schema and name
}

// add appends a row to a catalog. columns has the names of the values.
func (o *objects) add(catalog, columns string, values ...any) {
	s := schemas()[catalog]
	row := slices.Clone(s.defaults)
	for i, name := range strings.Fields(columns) {
		if n, ok := values[i].(int); ok {
			values[i] = int64(n)
		}
		row[slices.IndexFunc(s.columns, func(f field) bool { return f.name == name })] = values[i]
	}
	o.rows[catalog] = append(o.rows[catalog], row)
}

// newOID derives an OID from a name, so that it is the same in the next query and on every node.
func (o *objects) newOID(schema, name string) int64 {
	const firstUserOID = 16384
	oid := firstUserOID + int64(crc32.ChecksumIEEE([]byte(schema+"\x00"+name))>>2)
	for o.names[oid] != "" {
		oid++
	}
	o.names[oid], o.schemas[oid], o.byName[[2]string{schema, name}] = name, schema, oid
	return oid
}

// systemSchema is the OID of pg_catalog.
const systemSchema = 11

func newObjects(db *Database) *objects {
	o := &objects{
		rows: map[string][][]any{}, names: map[int64]string{systemSchema: "pg_catalog"}, schemas: map[int64]string{},
		tables: map[int64]*Table{}, byName: map[[2]string]any{{"", "pg_catalog"}: int64(systemSchema)},
	}
	o.add("pg_database", "datname", db.Name)
	o.add("pg_roles", "rolname", db.User)
	o.add("pg_user", "usename", db.User)
	o.add("pg_am", "")
	o.add("pg_am", "oid amname", btreeOID, "btree")
	for _, name := range slices.Sorted(maps.Keys(db.Settings)) {
		o.add("pg_settings", "name setting reset_val", name, db.Settings[name], db.Initial[name])
	}
	for _, t := range dataTypes {
		const columns = "oid typname typlen typcategory typinput typreceive typsend "
		o.add("pg_type", columns+"typarray", int(t.oid), t.name, int(t.size), t.category, t.name+"in", t.function("recv"), t.function("send"),
			int(t.array))
		o.add("pg_type", columns+"typelem", int(t.array), "_"+t.name, -1, "A", "pg_catalog.array_in",
			objectName{arrayRecv, "array_recv"}, objectName{arrayRecv + 1, "array_send"}, int(t.oid))
	}
	return o
}

func (r *run) rowsOf(catalog string) [][]any {
	if catalog == activityView {
		return r.activityRows()
	}
	if catalog == "pg_cursors" {
		rows := make([][]any, len(r.db.Cursors))
		for i, name := range r.db.Cursors {
			rows[i] = []any{name}
		}
		return rows
	}
	// Drivers read the types when they connect, which should not plan all views.
	if r.objects == nil && (catalog != "pg_roles" || !r.db.HasOwners) {
		if rows := newObjects(r.db).rows[catalog]; rows != nil {
			return rows
		}
	}
	return r.load().rows[catalog]
}

func (r *run) load() *objects {
	if r.objects != nil {
		return r.objects
	}
	names, tables, err := r.db.Load()
	check(err)
	o, oids := newObjects(r.db), map[string]int64{}
	o.add("pg_namespace", "oid nspname", systemSchema, "pg_catalog")
	for name, oid := range catalogOIDs {
		o.names[oid], o.schemas[oid] = name, "pg_catalog"
	}
	for _, name := range names {
		oids[name] = o.newOID("", name)
		o.add("pg_namespace", "oid nspname", oids[name], name)
		o.add("information_schema.schemata", "catalog_name schema_name schema_owner", r.db.Name, name, r.db.User)
	}
	for i := range tables {
		o.addTable(r.db, &tables[i], oids[tables[i].Schema])
	}
	r.objects = o
	return o
}

func (o *objects) addTable(db *Database, t *Table, schema int64) {
	inform := func(view, columns string, values ...any) {
		values = append(values, db.Name, t.Schema, t.Name)
		o.add("information_schema."+view, columns+" table_catalog table_schema table_name", values...)
	}
	oid, kind, owner := o.newOID(t.Schema, t.Name), "r", cmp.Or(t.Owner, db.User)
	if o.tables[oid] = t; t.Query != "" {
		kind = "v"
		inform("tables", "table_type", "VIEW")
		inform("views", "view_definition", t.Query)
		o.add("pg_views", "schemaname viewname viewowner definition", t.Schema, t.Name, owner, t.Query)
	} else {
		inform("tables", "table_type", "BASE TABLE")
		o.add("pg_tables", "schemaname tablename tableowner hasindexes", t.Schema, t.Name, owner, t.hasIndex())
		o.add("pg_stat_user_tables", "relid schemaname relname", oid, t.Schema, t.Name)
	}
	o.add("pg_class", "oid relname relnamespace relkind relhasindex relowner", oid, t.Name, schema, kind, t.hasIndex(), o.role(db, owner))
	if t.Comment != "" {
		o.add("pg_description", "objoid description", oid, t.Comment)
	}
	for i, c := range t.Columns {
		o.addAttribute(oid, i+1, c)
		nullable, n, of := "YES", int(c.Modifier)-modifierOffset, typeOf(c.OID)
		if c.NotNull {
			nullable = "NO"
		}
		dataType := formatType(c.OID, -1)
		if element := ElementOf(c.OID); element != 0 {
			dataType, of.name = "ARRAY", "_"+typeOf(element).name
		}
		inform("columns", `column_name ordinal_position is_nullable data_type udt_name character_maximum_length numeric_precision
			numeric_scale datetime_precision`, c.Name, i+1, nullable, dataType, of.name, when(of.category == "S" && n > 0, n),
			when(c.OID == pgtype.NumericOID, n>>16), when(c.OID == pgtype.NumericOID, n&0xffff), when(of.category == "D", int(max(c.Modifier, 0))))
	}
	for _, x := range t.Indexes {
		o.addIndex(t, oid, schema, x)
	}
	if t.Key == nil {
		return
	}
	name := t.Name + "_pkey"
	index, key := o.addIndex(t, oid, schema, Index{Name: name, Text: joined(t.keyNames(), ", "), Columns: t.Key, primary: true})
	for i, k := range t.Key {
		inform("key_column_usage", "constraint_schema constraint_name column_name ordinal_position", t.Schema, name, t.Columns[k].Name, i+1)
	}
	inform("table_constraints", "constraint_schema constraint_name constraint_type", t.Schema, name, "PRIMARY KEY")
	o.add("pg_constraint", "oid conname connamespace conrelid conindid conkey", index, name, schema, oid, index, []any(key))
}

func (o *objects) addAttribute(relation int64, number int, c Column) {
	o.add("pg_attribute", "attrelid attname attnum atttypid attlen atttypmod attnotnull attndims",
		relation, c.Name, number, int(c.OID), int(TypeSize(c.OID)), int(c.Modifier), c.NotNull, int(min(ElementOf(c.OID), 1)))
	if c.Comment != "" {
		o.add("pg_description", "objoid objsubid description", relation, number, c.Comment)
	}
}
