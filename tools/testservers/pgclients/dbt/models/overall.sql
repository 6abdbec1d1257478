SELECT SUM(total) AS total FROM {{ ref('by_remainder') }} WHERE k >= {{ var('least') }}
