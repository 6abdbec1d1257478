-- Queries with the constructs by which Metabase's driver synchronizes a database, and draws charts. dbeaver.sql explains the form.
SELECT n.nspname AS "schema", c.relname AS "name", CASE c.relkind WHEN 'r' THEN 'TABLE' WHEN 'v' THEN 'VIEW' ELSE NULL END AS "type",
  d.description, NULLIF(stat.n_live_tup, 0) AS estimated_row_count
FROM pg_catalog.pg_class AS c INNER JOIN pg_catalog.pg_namespace AS n ON c.relnamespace = n.oid
LEFT JOIN pg_catalog.pg_description AS d ON (c.oid = d.objoid) AND (d.objsubid = 0) AND (d.classoid = 'pg_class'::regclass)
LEFT JOIN pg_stat_user_tables AS stat ON (n.nspname = stat.schemaname) AND (c.relname = stat.relname)
WHERE (n.nspname !~ '^pg_') AND c.relkind in ('r', 'p', 'v', 'f', 'm') AND c.relname IN ('totals') ORDER BY "type" ASC, "schema" ASC
-- → default_database|totals|TABLE|by remainder|

with table_privileges as (
  select NULL as role, t.objectname as table, pg_catalog.has_any_column_privilege(current_user,
    '"' || replace(t.schemaname, '"', '""') || '"' || '.' || '"' || t.objectname || '"', 'select') as select
  from (select schemaname, tablename as objectname from pg_catalog.pg_tables
    union select schemaname, viewname as objectname from pg_catalog.pg_views
    union select schemaname, matviewname as objectname from pg_catalog.pg_matviews) t
  where pg_catalog.has_schema_privilege(current_user, t.schemaname, 'usage'))
select t.* from table_privileges t where t.table = 'Kinds'
-- → |Kinds|t

SELECT c.column_name, CASE WHEN c.udt_schema IN ('public', 'pg_catalog') THEN FORMAT('%s', c.udt_name) END, pk.column_name IS NOT NULL,
  COL_DESCRIPTION(CAST(CAST(FORMAT('%I.%I', CAST(c.table_schema AS TEXT), CAST(c.table_name AS TEXT)) AS REGCLASS) AS OID),
    c.ordinal_position), (is_identity <> 'NO') OR (column_default LIKE '%nextval(%' AND column_default IS NOT NULL)
FROM information_schema.columns AS c LEFT JOIN (SELECT tc.table_name, kc.column_name FROM information_schema.table_constraints AS tc
  INNER JOIN information_schema.key_column_usage AS kc ON tc.constraint_name = kc.constraint_name
  WHERE tc.constraint_type = 'PRIMARY KEY') AS pk ON (c.table_name = pk.table_name) AND (c.column_name = pk.column_name)
WHERE c.table_name = 'numbers'
-- → n|int8|f|from 1|f

SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL READ UNCOMMITTED; SET SESSION TIMEZONE TO 'UTC'; show timezone -- → UTC

SELECT nspname, typname FROM pg_type t JOIN pg_namespace n ON n.oid = t.typnamespace
WHERE t.oid IN (SELECT DISTINCT enumtypid FROM pg_enum e) -- →

SELECT "c"."column_name" AS "name", "c"."ordinal_position" - 1 AS "database-position", "is_generated" = 'ALWAYS' AS "pk?", "column_default"
FROM "information_schema"."columns" AS "c" WHERE c.table_schema !~ '^information_schema|pg_' AND ("c"."table_name" IN ('totals'))
UNION ALL SELECT "a"."attname", "a"."attnum" - 1, FALSE, NULL FROM "pg_catalog"."pg_class" AS "t"
INNER JOIN "pg_catalog"."pg_attribute" AS "a" ON "a"."attrelid" = "t"."oid" WHERE "t"."relkind" = 'm' ORDER BY "database-position" ASC
-- → k|0|f| value|1|f|

SELECT "a"."attname" AS "fk-column-name" FROM "pg_constraint" AS "c" INNER JOIN "pg_attribute" AS "a" ON "c"."conrelid" = "a"."attrelid"
WHERE ("c"."contype" = 'f'::char) AND ("a"."attnum" = ANY(c.conkey)) AND ("a"."attnum" = ANY(c.confkey)) -- →

SELECT TRUE AS "_" FROM "default_database"."totals" WHERE 1 <> 1 LIMIT 0 -- →

SELECT "source"."s" FROM (SELECT SUBSTRING("default_database"."Kinds"."name", 1, 1234) AS "s" FROM "default_database"."Kinds") AS "source"
LIMIT 10000 -- → it's

SELECT DATE_TRUNC('month', "default_database"."Kinds"."ts") AS "ts", COUNT(*) AS "count" FROM "default_database"."Kinds"
GROUP BY DATE_TRUNC('month', "default_database"."Kinds"."ts") ORDER BY DATE_TRUNC('month', "default_database"."Kinds"."ts") ASC
-- → 2026-03-01 00:00:00|1

SELECT (DATE_TRUNC('week', ("instant" + INTERVAL '1 day')) + INTERVAL '-1 day'), CAST(DATE_TRUNC('quarter', "born") AS date),
  CAST(extract(dow from "ts") AS integer) + 1, CAST(CAST("instant" AS date) AS timestamptz) FROM "Kinds"
WHERE "born" < CAST((NOW() + INTERVAL '-30 day') AS date) AND "instant" >= timestamp with time zone '2026-03-01 00:00:00.000Z'
-- → 2026-03-01 00:00:00+00|1969-10-01|5|2026-03-05 00:00:00+00

SELECT FLOOR(("value" - 1499000.0) / 2000.0) * 2000.0 AS "bin", count(distinct "k"), CAST(SUM("k") AS DOUBLE PRECISION) / NULLIF(COUNT(*), 0)
FROM "totals" GROUP BY FLOOR(("value" - 1499000.0) / 2000.0) * 2000.0 ORDER BY "bin" ASC -- → 0.0|2|1.5 2000.0|1|0
