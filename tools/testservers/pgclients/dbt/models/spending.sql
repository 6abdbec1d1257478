SELECT c.id, name, coalesce(sum(cents), 0) AS total
FROM {{ ref('stg_customers') }} c LEFT JOIN {{ ref('sales') }} s ON s.customer_id = c.id
GROUP BY 1, 2
