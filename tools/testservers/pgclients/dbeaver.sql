-- Queries with the catalogs, columns and constructs that DBeaver uses to connect, to fill its navigator, and to open a table.
-- An arrow precedes each answer, as pgSession.expect takes it.
SELECT reset_val FROM pg_settings WHERE name = 'search_path' -- → default_database

SELECT current_schema(),session_user -- → default_database|weir

SELECT db.oid,db.* FROM pg_catalog.pg_database db WHERE datallowconn AND NOT datistemplate ORDER BY db.datname -- → ~5|5|

select * from pg_catalog.pg_settings where name='standard_conforming_strings' -- → ~|on|

select description from pg_shdescription where objoid=5 and classoid='pg_database'::regclass -- →

select string_agg(word, ',') from pg_catalog.pg_get_keywords() where word <> ALL ('{all,and}'::text[]) AND word < 'as' -- → any,array

SELECT * FROM pg_catalog.pg_enum WHERE 1<>1 LIMIT 1; SELECT reltype FROM pg_catalog.pg_class WHERE 1<>1 LIMIT 1 -- →

SELECT n.oid,n.*,d.description FROM pg_catalog.pg_namespace n
LEFT OUTER JOIN pg_catalog.pg_description d ON d.objoid=n.oid AND d.objsubid=0 AND d.classoid='pg_namespace'::regclass
ORDER BY nspname -- → ~|default_database|

SELECT t.oid,t.*,c.relkind,format_type(nullif(t.typbasetype, 0), t.typtypmod) FROM pg_type t
LEFT OUTER JOIN pg_type e ON e.oid=t.typelem LEFT OUTER JOIN pg_class c ON c.oid=t.typrelid
WHERE (c.relkind IS NULL OR c.relkind = 'c') AND (e.typcategory IS NULL OR e.typcategory <> 'C') -- → ~20|20|int8|

SELECT c.oid,c.*,d.description,pg_catalog.pg_get_expr(c.relpartbound, c.oid), pg_catalog.pg_get_partkeydef(c.oid) FROM pg_class c
LEFT OUTER JOIN pg_description d ON d.objoid=c.oid AND d.objsubid=0 AND d.classoid='pg_class'::regclass
WHERE c.relkind not in ('i','I','c') -- → ~|by remainder||

select relname,pg_total_relation_size(c.oid),pg_relation_size(c.oid) FROM pg_class c WHERE c.oid='totals'::regclass -- → totals||

SELECT a.*,pg_get_expr(f.adbin, f.adrelid, true),d.description,p.objid FROM pg_attribute a
LEFT OUTER JOIN pg_attrdef f ON (a.attrelid=f.adrelid AND a.attnum = f.adnum)
LEFT OUTER JOIN pg_description d ON (a.attrelid=d.objoid AND a.attnum = d.objsubid)
LEFT OUTER JOIN pg_depend p on p.refobjid = a.attrelid AND p.deptype = 'i' and p.refobjsubid = a.attnum and p.classid = p.refclassid
WHERE NOT a.attisdropped AND a.attrelid='numbers'::regclass ORDER BY a.attnum -- → ~|from 1|

SELECT c.oid,c.*, case when c.contype='c' then "substring"(pg_get_constraintdef(c.oid), 7) else null end source FROM pg_constraint c
LEFT OUTER JOIN pg_description d ON d.objoid=c.oid AND d.classoid='pg_constraint'::regclass ORDER BY c.oid -- → ~|totals_pkey|

SELECT i.*,c.relnamespace FROM pg_inherits i,pg_class c WHERE c.oid=i.inhparent ORDER BY i.inhseqno -- →

SELECT i.*,i.indkey as keys,c.relname,c.relam,c.reltablespace,pg_get_expr(i.indpred, i.indrelid),pg_relation_size(i.indexrelid),
pg_catalog.pg_stat_get_numscans(i.indexrelid) FROM pg_index i INNER JOIN pg_class c ON c.oid=i.indexrelid -- → ~|1|totals_pkey|

SELECT am.oid,am.* FROM pg_am am ORDER BY am.oid -- → ~405|405|hash

SELECT a.oid,a.*,d.description FROM pg_roles a left join pg_shdescription d on a.oid = d.objoid ORDER BY a.rolname -- → ~10|10|weir

SELECT t.oid,t.*,pg_tablespace_location(t.oid) loc FROM pg_tablespace t ORDER BY t.oid -- →

SELECT x.*,p.pronamespace FROM pg_trigger x LEFT OUTER JOIN pg_proc p ON p.oid=x.tgfoid WHERE NOT x.tgisinternal -- →

SELECT r.*, pg_get_ruledef(r.oid) FROM pg_rewrite r WHERE r.ev_class='totals'::regclass AND r.rulename <> '_RETURN'::name -- →

select * from pg_catalog.pg_policies where schemaname='default_database' and tablename='totals' -- →

SELECT t.* FROM default_database.totals AS t ORDER BY t.value DESC LIMIT 1 -- → 0|1501500
