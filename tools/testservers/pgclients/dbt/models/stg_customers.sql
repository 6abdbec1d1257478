{{ config(materialized='view') }}
SELECT profile ->> 'tier' AS tier
{% for column in adapter.get_columns_in_relation(source('shop', 'customers')) if column.data_type != 'jsonb' %}
  , {{ column.quoted }}
{% endfor %}
FROM {{ source('shop', 'customers') }}
