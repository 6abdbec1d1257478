{# dbt's own materializations build a copy and rename it. These change a table or a view in place. #}

{% materialization materialized_table, adapter='postgres' %}
  {% set relation = this.incorporate(type='table') %}
  {{ run_hooks(pre_hooks) }}
  {% call statement('main') %}
    {% if load_cached_relation(this) %}
    ALTER MATERIALIZED TABLE {{ relation }} AS {{ sql }}
    {% else %}
    CREATE MATERIALIZED TABLE {{ relation }}
    FRESHNESS = INTERVAL '{{ config.get("freshness_seconds", 10) }}' SECOND AS {{ sql }}
    {% endif %}
  {% endcall %}
  {{ run_hooks(post_hooks) }}
  {{ adapter.commit() }}
  {{ return({'relations': [relation]}) }}
{% endmaterialization %}

{% materialization view, adapter='postgres' %}
  {% set relation = this.incorporate(type='view') %}
  {{ run_hooks(pre_hooks) }}
  {% call statement('main') %}
    CREATE OR REPLACE VIEW {{ relation }} AS {{ sql }}
  {% endcall %}
  {{ run_hooks(post_hooks) }}
  {{ adapter.commit() }}
  {{ return({'relations': [relation]}) }}
{% endmaterialization %}
