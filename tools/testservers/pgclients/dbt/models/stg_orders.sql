{{ config(materialized='table' if var('edition') == 2 else 'view') }}
SELECT id, customer_id, state, placed, cents{{ '::bigint * 2' if var('edition') == 2 }} AS cents FROM {{ source('shop', 'orders') }}
