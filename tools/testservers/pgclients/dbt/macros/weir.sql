{# Copy this file into the folder macros of a project for dbt-postgres. docs/sql/postgres.md describes it. #}

{# Materializations. dbt's own build a copy and rename it. These change a table or a view in place. #}

{% materialization table, adapter='postgres' %}{{ return(weir_build('table', sql)) }}{% endmaterialization %}
{% materialization incremental, adapter='postgres' %}{{ return(weir_build('table', sql)) }}{% endmaterialization %}
{% materialization materialized_view, adapter='postgres' %}{{ return(weir_build('table', sql)) }}{% endmaterialization %}
{% materialization materialized_table, adapter='postgres' %}{{ return(weir_build('table', sql)) }}{% endmaterialization %}
{% materialization view, adapter='postgres' %}{{ return(weir_build('view', sql)) }}{% endmaterialization %}
{% materialization seed, adapter='postgres' %}{{ return(weir_build('view', weir_seed_query())) }}{% endmaterialization %}

{% materialization snapshot, adapter='postgres' %}
  {{ exceptions.raise_compiler_error('Weir has no writable tables: run the snapshot on PostgreSQL, and read it as a source') }}
{% endmaterialization %}

{# Weir maintains the whole query of an incremental model. #}
{% macro is_incremental() %}{{ return(false) }}{% endmacro %}

{% macro weir_build(type, query) %}
  {% set relation = this.incorporate(type=type) %}
  {% for ignored in ['grants', 'persist_docs'] if config.get(ignored) %}
    {% do exceptions.warn('Weir ignores the ' ~ ignored ~ ' of ' ~ this.identifier) %}
  {% endfor %}
  {% do run_hooks(pre_hooks, inside_transaction=false) %}
  {% do run_hooks(pre_hooks) %}
  {% if config.get('contract').enforced %}{% do get_assert_columns_equivalent(query) %}{% endif %}
  {% do weir_table(query) if type == 'table' else weir_view(query) %}
  {% do run_hooks(post_hooks) %}
  {% do adapter.commit() %}
  {% do run_hooks(post_hooks, inside_transaction=false) %}
  {{ return({'relations': [relation]}) }}
{% endmacro %}

{% macro weir_view(query) %}
  {% if weir_show('MATERIALIZED TABLES', this) %}
    {% do weir_column_names(query) %} {# a mistake in the query must not cost the table #}
    {% do weir_drop_table() %}
  {% endif %}
  {% call statement('main') %}CREATE OR REPLACE VIEW {{ this }} AS {{ query }}{% endcall %}
{% endmacro %}

{% macro weir_table(query) %}
  {% if weir_show('VIEWS', this) %}
    {% do weir_column_names(query) %}
    {% do run_query('DROP VIEW ' ~ this) %}
  {% elif weir_show('TABLES', this) %}
    {% set kept = weir_column_names(query) %}
    {% set lost = adapter.get_columns_in_relation(this) | map(attribute='name') | reject('in', kept) | list %}
    {% if should_full_refresh() or lost and weir_rebuilds_readers() %}{% do weir_drop_table() %}{% endif %}
  {% endif %}
  {# A calendar that ends today has no input to follow. With this freshness, Weir refreshes it on a schedule. #}
  {% set is_calendar = not model.depends_on.nodes and modules.re.search('(?i)now\\(|current_(date|timestamp)', query) %}
  {% set seconds = config.get('freshness_seconds', 1800 if is_calendar else 10) %}
  {% call statement('main') -%}
    CREATE OR ALTER MATERIALIZED TABLE {{ this }} FRESHNESS = INTERVAL '{{ seconds }}' SECOND AS {{ query }}
  {% endcall %}
  {% for index in config.get('indexes', []) %}
    {% set columns = index.columns | join(', ') %}
    {% do run_query('CREATE INDEX IF NOT EXISTS dbt_' ~ local_md5(this ~ columns) ~ ' ON ' ~ this ~ ' (' ~ columns ~ ')') %}
  {% endfor %}
  {% if var('weir_fill_seconds', 1) != 0 %}{% do weir_await_rows() %}{% endif %}
{% endmacro %}

{# Without CASCADE, Weir refuses to drop a table that has readers, and names them. #}
{% macro weir_drop_table() %}
  {% do run_query('DROP MATERIALIZED TABLE IF EXISTS ' ~ this ~ (' CASCADE' if weir_rebuilds_readers() else '')) %}
{% endmacro %}

{# Returns whether the project has tables downstream of this model, and this run has selected and may refresh them all. #}
{% macro weir_rebuilds_readers() %}
  {% if config.get('full_refresh') is sameas false %}{{ return(false) }}{% endif %}
  {% set models = graph.nodes.values() | selectattr('resource_type', 'eq', 'model') | list %}
  {% set reached, tables = [model.unique_id], [] %}
  {% for input in reached %} {# the list grows meanwhile #}
    {% for reader in models if input in reader.depends_on.nodes and reader.unique_id not in reached %}
      {% if reader.config.full_refresh is sameas false %}{{ return(false) }}{% endif %}
      {% do reached.append(reader.unique_id) %}
      {% if reader.config.materialized not in ['view', 'ephemeral'] %}{% do tables.append(reader.unique_id) %}{% endif %}
    {% endfor %}
  {% endfor %}
  {{ return(tables and not tables | reject('in', selected_resources) | list) }}
{% endmacro %}

{# A model succeeds only when its table is complete, so that its tests see its rows. #}
{% macro weir_await_rows() %}
  {% set now = modules.datetime.datetime.now %}
  {% set deadline = now().timestamp() + var('weir_fill_seconds', 3600) %}
  {% for attempt in range(1, 100000) %}
    {% set table = weir_show('MATERIALIZED TABLES', this)[0] %}
    {% if table['state'] in ['RUNNING', 'FINISHED', 'SCHEDULED'] %}
      {{ return(none) }}
    {% elif table['state'] in ['FAILED', 'SUSPENDED'] or now().timestamp() > deadline %}
      {% do exceptions.raise_database_error(this.identifier ~ ' is ' ~ table['state'] ~ ': ' ~ table['error']) %}
    {% elif attempt % 30 == 0 %}
      {% do log(this.identifier ~ ' is still ' ~ table['state'] ~ ': ' ~ table['error'], info=true) %}
    {% endif %}
    {% do run_query("SELECT pg_sleep('" ~ [attempt / 10, 3] | min ~ "')") %}
  {% endfor %}
{% endmacro %}

{# Seeds. Their rows become the text of a view. #}

{% macro weir_seed_query() %}
  {% set seed = load_agate_table() %}
  {% do store_result('agate_table', response='OK', agate_table=seed) %}
  {% if var('weir_attached_seeds', false) %}{{ return('SELECT * FROM ' ~ weir_attached(this, required=true)) }}{% endif %}
  {% set query -%}
    SELECT {% for name in seed.column_names -%}
      column{{ loop.index }}::{{ config.get('column_types', {}).get(name) or adapter.convert_type(seed, loop.index0) }}
      AS {{ adapter.quote_seed_column(name, config.get('quote_columns')) }}{{ ', ' if not loop.last }}
    {%- endfor %}
    FROM (VALUES {% for row in seed.rows or [[none] * seed.column_names | length] -%}
      ({% for value in row -%}
        {{ 'NULL' if value is none else "'" ~ value | replace("'", "''") ~ "'" }}{{ ',' if not loop.last }}
      {%- endfor %}){{ ',' if not loop.last }}
    {%- endfor %}) AS seed {{ 'WHERE false' if not seed.rows }}
  {%- endset %}
  {% if query | length > 50000 %}
    {% do exceptions.raise_compiler_error('the seed has over 50 KB: load the seeds into PostgreSQL, and set weir_attached_seeds') %}
  {% endif %}
  {{ return(query) }}
{% endmacro %}

{# Sources. One that names no database, and that Weir does not have, is a table of an attached database. #}

{% macro source(source_name, table_name) %}{{ return(weir_source(builtins.source(source_name, table_name))) }}{% endmacro %}

{% macro postgres__collect_freshness(source, loaded_at_field, filter) %}
  {{ return(dbt.default__collect_freshness(weir_source(source), loaded_at_field, filter)) }}
{% endmacro %}

{% macro weir_source(relation) %}
  {% set is_resolved = not execute or not relation.schema or relation.database != target.database or weir_exists(relation) %}
  {{ return(relation if is_resolved else weir_attached(relation)) }}
{% endmacro %}

{% macro weir_attached(relation, required=false) %}
  {% set found = [] %}
  {% for catalog in run_query('SHOW CATALOGS').columns[0] if catalog != 'default_catalog' %}
    {% set candidate = relation.replace_path(database=catalog) %}
    {% if weir_exists(candidate) %}{% do found.append(candidate) %}{% endif %}
  {% endfor %}
  {% if found | length > 1 %}
    {% do exceptions.raise_compiler_error(relation.identifier ~ ' may be ' ~ found | join(' or ') ~ ': set the database of its source') %}
  {% elif required and not found %}
    {% do exceptions.raise_compiler_error('no attached database has ' ~ relation.include(database=false)) %}
  {% endif %}
  {{ return(found[0] if found else relation) }}
{% endmacro %}

{# Metadata. Unlike the system catalogs, SHOW and DESCRIBE cover attached databases, and do not plan every view. #}

{% macro weir_catalog(relation) %}
  {{ return(adapter.quote('default_catalog' if relation.database in [none, target.database] else relation.database)) }}
{% endmacro %}

{# Returns the rows of SHOW for a schema, or for one relation. #}
{% macro weir_show(what, relation) %}
  {% set pattern = modules.re.sub('([_%\\\\])', '\\\\\\1', relation.identifier) | replace("'", "''") if relation.identifier else '%' %}
  {% set schema = weir_catalog(relation) ~ '.' ~ adapter.quote(relation.schema) %}
  {{ return(run_query('SHOW ' ~ what ~ ' FROM ' ~ schema ~ " LIKE '" ~ pattern ~ "'").rows | list) }}
{% endmacro %}

{% macro weir_has_schema(relation) %}
  {% set schemas = run_query('SHOW DATABASES FROM ' ~ weir_catalog(relation)).columns[0].values() %}
  {{ return(relation.schema in schemas or relation.schema == 'public' and 'default_database' in schemas) }}
{% endmacro %}

{% macro weir_exists(relation) %}{{ return(weir_has_schema(relation) and weir_show('TABLES', relation)) }}{% endmacro %}

{% macro postgres__list_relations_without_caching(schema_relation) %}
  {% set schema, relations = schema_relation.without_identifier(), [] %}
  {% if weir_has_schema(schema) %}
    {% set views = weir_show('VIEWS', schema) | map('first') | list %}
    {% for name in weir_show('TABLES', schema) | map('first') %}
      {% do relations.append([schema.database, name, schema.schema, 'view' if name in views else 'table']) %}
    {% endfor %}
  {% endif %}
  {{ return(relations) }}
{% endmacro %}

{% macro postgres__get_columns_in_relation(relation) %}
  {% set relation, columns = weir_source(relation), [] %} {# unit tests do not call source #}
  {% if not relation.schema or weir_exists(relation) %}
    {% for row in run_query('DESCRIBE ' ~ relation.render()) %}{% do columns.append(weir_column(row[0], row[1])) %}{% endfor %}
  {% endif %}
  {{ return(columns) }}
{% endmacro %}

{% macro weir_column(name, described) %}
  {% set kind = modules.re.match('\\w+', described)[0] %}
  {% set sizes = modules.re.findall('\\d+', described) | map('int') | list %}
  {% set type = {
    'TINYINT': 'smallint', 'INT': 'integer', 'DECIMAL': 'numeric', 'FLOAT': 'real', 'DOUBLE': 'double precision',
    'STRING': 'text', 'VARCHAR': 'character varying', 'CHAR': 'character', 'BYTES': 'bytea', 'BINARY': 'bytea', 'VARBINARY': 'bytea',
    'TIME': 'time without time zone', 'TIMESTAMP': 'timestamp without time zone', 'TIMESTAMP_LTZ': 'timestamp with time zone',
    'PG_JSON': 'json', 'PG_JSONB': 'jsonb', 'MAP': 'json', 'ROW': 'json', 'ARRAY': 'ARRAY',
  }.get(kind, kind | lower) %}
  {% if kind == 'DECIMAL' %}{{ return(api.Column(name, type, none, sizes[0], sizes[1])) }}{% endif %}
  {{ return(api.Column(name, type, sizes[0] if kind in ['CHAR', 'VARCHAR'] else none)) }}
{% endmacro %}

{# Plans a query without running it. #}
{% macro weir_column_names(query) %}
  {% do run_query('CREATE TEMPORARY VIEW dbt_planned AS ' ~ query) %}
  {% set names = run_query('DESCRIBE dbt_planned').columns[0].values() %}
  {% do run_query('DROP TEMPORARY VIEW dbt_planned') %}
  {{ return(names) }}
{% endmacro %}

{# Unit tests create an empty temporary table to find a model's types, and store_failures a permanent one. Both become views. #}

{% macro postgres__create_table_as(temporary, relation, sql) -%}
  CREATE {{ 'TEMPORARY' if temporary }} VIEW {{ relation }} AS {{ sql }}
{%- endmacro %}

{% macro postgres__drop_table(relation) -%}
  DROP {{ 'TEMPORARY VIEW' if not relation.schema else 'VIEW' if weir_show('VIEWS', relation) else 'MATERIALIZED TABLE' }}
  IF EXISTS {{ relation }}
{%- endmacro %}
