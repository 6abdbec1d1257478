-- What Metabase and DBeaver ask before they show a table, in the same constructs as their sources.
SELECT n.nspname AS "schema", c.relname AS "name", CASE c.relkind WHEN 'r' THEN 'TABLE' WHEN 'v' THEN 'VIEW' ELSE NULL END AS "type",
  d.description, NULLIF(stat.n_live_tup, 0) AS estimated_row_count
FROM pg_catalog.pg_class AS c INNER JOIN pg_catalog.pg_namespace AS n ON c.relnamespace = n.oid
LEFT JOIN pg_catalog.pg_description AS d ON (c.oid = d.objoid) AND (d.objsubid = 0) AND (d.classoid = 'pg_class'::regclass)
LEFT JOIN pg_stat_user_tables AS stat ON (n.nspname = stat.schemaname) AND (c.relname = stat.relname)
WHERE (n.nspname !~ '^pg_') AND c.relkind in ('r', 'p', 'v', 'f', 'm') AND c.relname IN ('totals') ORDER BY "type" ASC, "schema" ASC;

with table_privileges as (
  select NULL as role, t.objectname as table, pg_catalog.has_any_column_privilege(current_user,
    '"' || replace(t.schemaname, '"', '""') || '"' || '.' || '"' || t.objectname || '"', 'select') as select
  from (select schemaname, tablename as objectname from pg_catalog.pg_tables
    union select schemaname, viewname as objectname from pg_catalog.pg_views
    union select schemaname, matviewname as objectname from pg_catalog.pg_matviews) t
  where pg_catalog.has_schema_privilege(current_user, t.schemaname, 'usage'))
select t.* from table_privileges t where t.table = 'Kinds';

SELECT c.column_name, CASE WHEN c.udt_schema IN ('public', 'pg_catalog') THEN FORMAT('%s', c.udt_name) END, pk.column_name IS NOT NULL,
  COL_DESCRIPTION(CAST(CAST(FORMAT('%I.%I', CAST(c.table_schema AS TEXT), CAST(c.table_name AS TEXT)) AS REGCLASS) AS OID),
    c.ordinal_position), (is_identity <> 'NO') OR (column_default LIKE '%nextval(%' AND column_default IS NOT NULL)
FROM information_schema.columns AS c LEFT JOIN (SELECT tc.table_name, kc.column_name FROM information_schema.table_constraints AS tc
  INNER JOIN information_schema.key_column_usage AS kc ON tc.constraint_name = kc.constraint_name
  WHERE tc.constraint_type = 'PRIMARY KEY') AS pk ON (c.table_name = pk.table_name) AND (c.column_name = pk.column_name)
WHERE c.table_name = 'numbers';

SELECT n.nspname, d.description FROM (SELECT n.oid AS id, n.* FROM pg_catalog.pg_namespace n) n
LEFT OUTER JOIN pg_catalog.pg_description d ON d.objoid = n.id AND d.objsubid = 0 AND d.classoid = 'pg_namespace'::regclass
WHERE nspname <> 'pg_catalog';

SELECT c.relname, pg_catalog.pg_get_expr(c.relpartbound, c.oid) as partition_expr, pg_catalog.pg_get_partkeydef(c.oid) as partition_key
FROM pg_catalog.pg_class c
LEFT OUTER JOIN pg_catalog.pg_description d ON d.objoid = c.oid AND d.objsubid = 0 AND d.classoid = 'pg_class'::regclass
WHERE c.relkind not in ('i', 'c') AND relname = 'large_totals';

select string_agg(word, ',') from pg_catalog.pg_get_keywords() where word <> ALL ('{all,and}'::text[]) AND word < 'as';
