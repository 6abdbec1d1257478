SELECT /** mode('streaming') fetch_timeout_ms(500) */ * FROM {{ ref('kinds') }} WHERE kind > 2
