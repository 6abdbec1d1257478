SELECT tier, count(*) AS size{{ var('edition') }} FROM {{ ref('stg_customers') }} GROUP BY tier
