SELECT n % 3 AS k, SUM(n) AS total FROM {{ source('weir', 'numbers') }} GROUP BY n % 3
