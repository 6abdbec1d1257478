{{ config(materialized='view', type='streaming') }}
SELECT MOD(ABS(id), 3) AS kind FROM {{ source('shop', 'clicks') }}
