package pgcatalog

import (
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// This file has what PostgreSQL calls the system information functions.

func (r *run) isVisible(oid int64) bool {
	schema := r.load().schemas[oid]
	return schema == r.db.Schema || schema == "pg_catalog"
}

// object finds an object by its OID or its name; nil if there is no such name. kind is regclass, regtype or
// regnamespace.
func (r *run) object(v any, kind uint32) any {
	if name, ok := v.(string); ok && strings.Trim(name, "0123456789") != "" {
		if v = r.oidOf(name, kind); v == nil {
			return nil
		}
	}
	oid := toInt(v)
	if kind == regtype {
		return objectName{oid, formatType(uint32(oid), -1)}
	}
	name, known := r.load().names[oid]
	switch {
	case !known:
		return objectName{oid, toText(oid)}
	case kind == regclass && !r.isVisible(oid):
		return objectName{oid, QuoteName(r.objects.schemas[oid]) + "." + QuoteName(name)}
	}
	return objectName{oid, QuoteName(name)}
}

func (r *run) oidOf(name string, kind uint32) any {
	name = strings.TrimPrefix(name, "pg_catalog.")
	if kind == regtype {
		return when(typeNamed(name) != 0, int64(typeNamed(name)))
	}
	if oid, ok := catalogOIDs[name]; ok {
		return oid
	}
	o, path := r.load(), append([]string{toText(when(kind == regclass, r.db.Schema))}, parseName(name)...)
	return o.byName[[2]string(path[len(path)-2:])]
}

func (t *Table) keyNames() (names []any) {
	for _, k := range t.Key {
		names = append(names, QuoteName(t.Columns[k].Name))
	}
	return names
}

func defineCatalogFunctions() {
	fixed := func(names string, oid uint32, v any) { define(names, oid, 0, 4, func(*run, []any) any { return v }) }
	// The catalogs list only the tables that the user may use.
	fixed("pg_type_is_visible pg_function_is_visible pg_collation_is_visible", boolean, true)
	define("has_table_privilege has_schema_privilege has_database_privilege has_column_privilege has_any_column_privilege", boolean, 2, 4,
		func(r *run, a []any) any {
			return !r.db.OnlyReads || r.matches(a[len(a)-1], `(?i)(^|,)\s*(select|usage|connect)\s*(,|$)`)
		})
	define("pg_get_keywords", text, 0, 0, func(*run, []any) any { return arrayFrom(slices.Sorted(maps.Keys(reserved))) })
	fixed("pg_is_in_recovery pg_relation_is_publishable pg_is_other_temp_schema", boolean, false)
	fixed("pg_my_temp_schema", pgtype.OIDOID, int64(0))
	fixed("pg_encoding_to_char", pgtype.NameOID, "UTF8")
	fixed("pg_table_size pg_relation_size pg_total_relation_size pg_database_size pg_stat_get_numscans", bigint, nil)
	fixed("pg_partition_ancestors", regclass, nil)
	fixed("pg_advisory_unlock_all pg_get_serial_sequence pg_get_partkeydef shobj_description pg_tablespace_location", text, nil)
	// Clients call these on nulls, or on the rows of empty catalogs.
	for _, name := range strings.Fields(`pg_get_expr pg_get_statisticsobjdef_columns pg_get_function_result pg_get_function_arguments
		pg_get_ruledef pg_get_triggerdef pg_size_pretty json_build_object`) {
		define(name, text, 0, maxTokens, func(*run, []any) any { panic(Errorf("0A000", "function %s is not supported", name)) })
	}

	define("version", text, 0, 0, func(r *run, _ []any) any { return "PostgreSQL " + r.db.Settings["server_version"] })
	define("user current_user session_user current_role", pgtype.NameOID, 0, 1, func(r *run, _ []any) any { return r.db.User })
	defineOwners()
	define("current_database current_catalog", pgtype.NameOID, 0, 0, func(r *run, _ []any) any { return r.db.Name })
	define("current_schema", pgtype.NameOID, 0, 0, func(r *run, _ []any) any { return r.db.Schema })
	define("current_schemas", pgtype.NameArrayOID, 1, 1, func(r *run, a []any) any {
		return withoutNulls([]any{when(isTrue(a[0]), "pg_catalog"), r.db.Schema})
	})
	define("pg_sleep", text, 1, 1, sleep)
	define("pg_backend_pid", integer, 0, 0, func(r *run, _ []any) any { return int64(r.db.ProcessID) })
	define("current_setting", text, 1, 2, func(r *run, a []any) any {
		value, known := r.db.Settings[strings.ToLower(toText(a[0]))]
		if !known && !isTrue(append(a, false)[1]) {
			fail("42704", "unrecognized configuration parameter %.80q", toText(a[0]))
		}
		return when(known, value)
	})
	define("set_config", text, 3, 3, func(r *run, a []any) any {
		value, err := r.db.Set(strings.ToLower(toText(a[0])), toText(a[1]), isTrue(a[2]))
		check(err)
		return value
	})

	define("to_regtype", regtype, 1, 1, func(r *run, a []any) any { return r.object(a[0], regtype) })
	define("to_regclass", regclass, 1, 1, func(r *run, a []any) any { return r.object(a[0], regclass) })
	define("pg_table_is_visible", boolean, 1, 1, func(r *run, a []any) any { return r.isVisible(toInt(a[0])) })
	define("format_type", text, 2, 2, func(_ *run, a []any) any {
		if a[0] == nil {
			return nil
		}
		return formatType(uint32(toInt(a[0])), toInt(append(withoutNulls(a), int64(-1))[1]))
	})
	ofTable := func(name string, least int, of func(t *Table, a []any) any) {
		define(name, text, least, 3, func(r *run, a []any) any {
			if t := r.load().tables[toInt(r.cast(a[0], regclass))]; t != nil {
				return of(t, a)
			}
			return nil
		})
	}
	ofTable("obj_description", 1, func(t *Table, _ []any) any { return when(t.Comment != "", t.Comment) })
	ofTable("pg_get_viewdef", 1, func(t *Table, _ []any) any { return when(t.Query != "", t.Query) })
	ofTable("pg_get_constraintdef", 1, func(t *Table, _ []any) any { return "PRIMARY KEY (" + joined(t.keyNames(), ", ") + ")" })
	ofTable("col_description", 2, func(t *Table, a []any) any {
		if n := toInt(a[1]); n >= 1 && n <= int64(len(t.Columns)) && t.Columns[n-1].Comment != "" {
			return t.Columns[n-1].Comment
		}
		return nil
	})
	define("pg_get_indexdef", text, 1, 3, indexDefinition)
}
