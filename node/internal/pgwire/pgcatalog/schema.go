package pgcatalog

import (
	"strings"
	"sync"
)

// definitions has the columns of the system catalogs. A word with a colon is the type of the columns that follow, and
// = gives a default. Without one, booleans are false, numbers 0, characters empty, and other values null.
//
// Most catalogs describe objects that Weir does not have. They are empty, and exist because clients join them.
var definitions = map[string]string{
	"pg_namespace": "oid: oid name: nspname oid: nspowner=10 text[]: nspacl",
	"pg_class": `oid: oid name: relname oid: relnamespace reltype reloftype relowner=10 relam relfilenode reltablespace reltoastrelid
		int4: relpages float4: reltuples=-1 char: relkind relpersistence=p relreplident=d int2: relchecks
		bool: relhasindex relisshared relhasrules relhastriggers relhassubclass relrowsecurity relforcerowsecurity relispopulated=t
		relispartition text[]: relacl reloptions text: relpartbound`,
	"pg_attribute": `oid: attrelid name: attname oid: atttypid attcollation int2: attlen attnum int4: atttypmod attndims attinhcount
		attstattarget=-1 char: attstorage=p attcompression attidentity attgenerated bool: attnotnull atthasdef atthasmissing attisdropped
		attislocal=t text[]: attacl attoptions attfdwoptions`,
	"pg_type": `oid: oid name: typname oid: typnamespace=11 typowner=10 typrelid typelem typarray typbasetype typcollation int2: typlen
		char: typtype=b typcategory typdelim=, bool: typnotnull typisdefined=t int4: typtypmod=-1 typndims text: typdefault typinput
		regproc: typreceive typsend
		text[]: typacl`,
	"pg_index": `oid: indexrelid indrelid int2: indnatts indnkeyatts bool: indisunique=t indisprimary=t indisvalid=t indisready=t indislive=t
		indimmediate=t indnullsnotdistinct indisexclusion indisclustered indisreplident int2vector: indkey indoption
		oidvector: indclass indcollation text: indexprs indpred`,
	"pg_constraint": `oid: oid name: conname oid: connamespace conrelid contypid conindid conparentid confrelid char: contype=p confupdtype
		confdeltype confmatchtype bool: condeferrable condeferred convalidated=t conislocal=t connoinherit int2[]: conkey confkey text: conbin`,
	"pg_description": "oid: objoid classoid=1259 int4: objsubid text: description",
	"pg_database": `oid: oid=5 name: datname oid: datdba=10 dattablespace int4: encoding=6 datconnlimit=-1 char: datlocprovider=c
		bool: datistemplate datallowconn=t text: datcollate=C datctype=C daticulocale text[]: datacl`,
	"pg_roles": `oid: oid=10 name: rolname bool: rolsuper rolinherit=t rolcreaterole rolcreatedb rolcanlogin=t rolreplication rolbypassrls
		int4: rolconnlimit=-1 timestamptz: rolvaliduntil`,
	"pg_user":             "name: usename oid: usesysid=10 bool: usecreatedb usesuper",
	"pg_cursors":          "text: name",
	"pg_settings":         "text: name setting unit reset_val",
	"pg_tables":           "name: schemaname tablename tableowner tablespace bool: hasindexes hasrules hastriggers rowsecurity",
	"pg_views":            "name: schemaname viewname viewowner text: definition",
	"pg_indexes":          "name: schemaname tablename indexname tablespace text: indexdef",
	"pg_stat_user_tables": "oid: relid name: schemaname relname int8: n_live_tup n_dead_tup",
	"pg_am":               "oid: oid=405 name: amname=hash char: amtype=i",

	activityView: `oid: datid=5 name: datname int4: pid int8: leader_pid oid: usesysid=10 name: usename text: application_name client_addr
		client_hostname int4: client_port timestamptz: backend_start xact_start query_start state_change text: wait_event_type wait_event
		state backend_xid backend_xmin int8: query_id text: query backend_type int8: memory_bytes temp_bytes`,

	"pg_matviews":          "name: schemaname matviewname matviewowner text: definition",
	"pg_attrdef":           "oid: oid adrelid int2: adnum text: adbin",
	"pg_auth_members":      "oid: roleid member grantor bool: admin_option",
	"pg_collation":         "oid: oid collnamespace name: collname",
	"pg_depend":            "oid: classid objid refclassid refobjid int4: objsubid refobjsubid char: deptype",
	"pg_enum":              "oid: oid enumtypid float4: enumsortorder name: enumlabel",
	"pg_extension":         "oid: oid extowner extnamespace name: extname text: extversion",
	"pg_inherits":          "oid: inhrelid inhparent int4: inhseqno bool: inhdetachpending",
	"pg_opclass":           "oid: oid opcmethod opcnamespace name: opcname bool: opcdefault",
	"pg_policy":            "oid: oid polrelid name: polname char: polcmd bool: polpermissive oid[]: polroles text: polqual polwithcheck",
	"pg_policies":          "name: schemaname tablename policyname text: permissive cmd qual with_check text[]: roles",
	"pg_proc":              "oid: oid pronamespace proowner prorettype name: proname char: prokind oidvector: proargtypes",
	"pg_publication":       "oid: oid name: pubname bool: puballtables",
	"pg_range":             "oid: rngtypid rngsubtype rngmultitypid",
	"pg_rewrite":           "oid: oid ev_class name: rulename char: ev_enabled",
	"pg_sequence":          "oid: seqrelid seqtypid int8: seqstart seqincrement seqmax seqmin seqcache bool: seqcycle",
	"pg_tablespace":        "oid: oid spcowner name: spcname",
	"pg_foreign_table":     "oid: ftrelid ftserver text[]: ftoptions",
	"pg_shdescription":     "oid: objoid classoid text: description",
	"pg_stat_wal_receiver": "int4: pid text: status",
	"pg_trigger":           "oid: oid tgrelid tgfoid tgconstraint tgparentid name: tgname char: tgenabled bool: tgisinternal",

	"pg_publication_namespace": "oid: oid pnpubid pnnspid",
	"pg_publication_rel":       "oid: oid prpubid prrelid text: prqual int2vector: prattrs",
	"pg_statistic_ext":         "oid: oid stxrelid stxnamespace name: stxname int4: stxstattarget int2vector: stxkeys char[]: stxkind",

	"information_schema.schemata": "name: catalog_name schema_name schema_owner",
	"information_schema.tables":   "name: table_catalog table_schema table_name text: table_type",
	"information_schema.views":    "name: table_catalog table_schema table_name text: view_definition",
	"information_schema.columns": `name: table_catalog table_schema table_name column_name int4: ordinal_position text: column_default
		is_nullable data_type int4: character_maximum_length numeric_precision numeric_scale datetime_precision
		name: udt_schema=pg_catalog udt_name text: is_identity=NO is_generated=NEVER`,
	"information_schema.table_constraints": "name: table_catalog table_schema table_name constraint_schema constraint_name constraint_type",
	"information_schema.key_column_usage": `name: table_catalog table_schema table_name constraint_schema constraint_name column_name
		int4: ordinal_position`,
}

// catalogOIDs are those of the catalogs that rows of other catalogs refer to.
var catalogOIDs = map[string]int64{
	"pg_type": 1247, "pg_proc": 1255, "pg_class": 1259, "pg_constraint": 2606, "pg_namespace": 2615, "pg_extension": 3079,
}

type schema struct {
	columns  []field
	defaults []any
}

var schemas = sync.OnceValue(func() map[string]*schema {
	all := map[string]*schema{}
	for name, definition := range definitions {
		s, kind := &schema{}, ""
		for _, word := range strings.Fields(definition) {
			if next, ok := strings.CutSuffix(word, ":"); ok {
				kind = next
				continue
			}
			column, value, given := strings.Cut(word, "=")
			v := when(given || kind == "char", value)
			switch kind {
			case "bool":
				v = given
			case "oid", "int2", "int4", "float4":
				if v = int64(0); given {
					v = toInt(value)
				}
			}
			s.columns, s.defaults = append(s.columns, field{name: column, oid: typeNamed(kind)}), append(s.defaults, v)
		}
		all[name] = s
	}
	return all
})
