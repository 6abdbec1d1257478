{{ config(materialized='incremental', indexes=[{'columns': ['customer_id']}]) }}
SELECT o.*, label FROM {{ ref('stg_orders') }} o JOIN {{ ref('states') }} USING (state) WHERE counts
{% if is_incremental() %} AND id > (SELECT max(id) FROM {{ this }}) {% endif %}
