{{ config(materialized='view') }}
SELECT total FROM {{ ref('overall') }}
