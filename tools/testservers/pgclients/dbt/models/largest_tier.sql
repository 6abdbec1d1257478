SELECT max(size{{ var('edition') }}) AS size FROM {{ ref('tiers') }}
